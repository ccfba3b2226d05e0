//! Looks for a serial order of the clients that leaves the same data as a run.
//!
//! Plain orders cost little, because the search has explored their histories already. Other random numbers and other
//! start times need new runs, and are tried only when no plain order fits.

use std::collections::{BTreeMap, BTreeSet};

use overtake_platform::Diagnostic;
use overtake_sim::program::{Outcome, ProgramError};
use overtake_sim::world::{ClientView, Fault, Ignored, ServerData, Setup, Solo, View, World};
use rustc_hash::FxHashMap;

use super::Judgement;
use super::compare::{Comparison, Contents, Losses};
use super::orders::{Orders, Turn};

/// The mark of a client that has rightly done nothing.
const SKIPPED: &str = "skipped";
/// A stream of random numbers that no search uses.
const OTHER_STREAM: u64 = 200;
/// A shorter random word may be an amount, whose sum must be right.
const MIN_TOKEN_LEN: usize = 8;
/// How many differences, and how many names of each kind of data that was left out, a message has.
const MAX_DIFFERENCES: usize = 8;
const MAX_NAMES: usize = 4;

/// Clients that run the same program, and are therefore interchangeable.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Group {
    slots: Vec<usize>,
    /// How many runs a serial order must have, and how many it may have.
    required: usize,
    allowed: usize,
}

/// All that the verdict on a final state depends on.
#[derive(Clone, PartialEq, Eq, Hash)]
struct Case {
    data: ServerData,
    groups: Vec<Group>,
    losses: Losses,
}

/// How much freedom a serial order has.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Stage {
    Plain,
    /// Words that change with the random numbers match any word.
    Random,
    /// Also, the clients from some point on start as late as the run has ended, and words that change with the start
    /// time match any word.
    Late,
}

pub(crate) struct SerialOrders {
    ignored: Ignored,
    skew: u64,
    plain: Orders,
    /// The same with other random numbers.
    random: Option<Orders>,
    known: FxHashMap<Case, Option<String>>,
    left_out: BTreeSet<(&'static str, String)>,
    has_left_clients_out: bool,
}

impl SerialOrders {
    pub fn new(world: &World, ignored: Ignored, skew: u64) -> Self {
        let plain = Orders::new(Solo::beside(world), initial_data(world.setup()), ignored.clone());
        // Without a shared clock, each client has its own time.
        let skew = if world.has_clock() { skew } else { u32::MAX.into() };
        let (known, left_out) = Default::default();
        Self { ignored, skew, plain, random: None, known, left_out, has_left_clients_out: false }
    }

    pub(super) fn judge(&mut self, view: &View<'_>) -> Judgement {
        let data = ServerData::of(view);
        let (actual, losses) = (Contents::new(&data, &self.ignored), losses(view));
        let case = Case { data, groups: groups(view, &actual, losses), losses };
        if let Some(known) = self.known.get(&case) {
            return Ok(known.clone());
        }
        let violation = self.search(view.world().setup(), &case, &actual)?;
        self.known.insert(case, violation.clone());
        Ok(violation)
    }

    fn search(&mut self, setup: &Setup, case: &Case, actual: &Contents) -> Judgement {
        let (now, clients) = (case.data.now(), setup.clients.len());
        let draws = setup.programs.iter().any(|program| program.draws_numbers());
        let stages = [Some(Stage::Plain), draws.then_some(Stage::Random), (now > 0).then_some(Stage::Late)];
        let (mut nearest, mut has_complete_order) = (None::<(Vec<usize>, Comparison)>, false);
        for stage in stages.into_iter().flatten() {
            let mut fits = |order: &[usize]| {
                for turns in schedules(&case.groups, order, (stage == Stage::Late).then_some(now)) {
                    let Some(expected) = self.expected(setup, &turns, stage, now)? else { continue };
                    has_complete_order |= order.len() >= clients;
                    let comparison = actual.compare(&expected, case.losses, self.skew);
                    if comparison.differences.is_empty() {
                        self.left_out.extend(comparison.left_out);
                        self.has_left_clients_out |= order.len() < clients;
                        return Ok(true);
                    }
                    if nearest.as_ref().is_none_or(|(_, best)| comparison.differences.len() < best.differences.len()) {
                        nearest = Some((order.into(), comparison));
                    }
                }
                Ok(false)
            };
            if any_order(&case.groups, &mut Vec::new(), &mut fits)? {
                return Ok(None);
            }
        }
        match nearest.filter(|_| has_complete_order) {
            Some((order, comparison)) => Ok(Some(explain(&names(setup, &case.groups, &order), &comparison))),
            None => Err(self.no_order_ends(setup)),
        }
    }

    /// What the turns leave, as a pattern; `None` if a client does not end.
    fn expected(
        &mut self,
        setup: &Setup,
        turns: &[Turn],
        stage: Stage,
        now: u64,
    ) -> Result<Option<Contents>, ProgramError> {
        let Some(mut expected) = self.plain.outcome(turns)?.cloned() else { return Ok(None) };
        if stage >= Stage::Random && setup.programs.iter().any(|program| program.draws_numbers()) {
            let random = self.random.get_or_insert_with(|| {
                let programs =
                    setup.programs.iter().map(|it| it.with_stream(OTHER_STREAM).unwrap_or_else(|| it.clone()));
                let solo = Solo::new(Setup { programs: programs.collect(), ..setup.clone() });
                Orders::new(solo, initial_data(setup), self.ignored.clone())
            });
            random.outcome(turns)?.into_iter().for_each(|twin| expected.blur(twin, MIN_TOKEN_LEN));
        }
        if stage == Stage::Late && !turns.iter().any(|turn| matches!(turn, Turn::WaitUntil(_))) {
            let later = [&[Turn::WaitUntil(now)], turns].concat();
            self.plain.outcome(&later)?.into_iter().for_each(|twin| expected.blur(twin, 1));
        }
        Ok(Some(expected))
    }

    fn no_order_ends(&self, setup: &Setup) -> ProgramError {
        let (slot, why) = self.plain.first_hang.clone().unwrap_or_default();
        let client = &setup.clients[slot];
        let diagnostic = Diagnostic::new(
            "no serial order ends",
            format!("in every order, a client cannot end without the others; {} does not because {why}", client.name),
            "state what must hold with `--check CMD` or `.final_check(…)` instead of `.serializable()`",
        );
        let program = setup.programs[usize::from(client.program)].name().into();
        ProgramError::Limit { program, what: diagnostic.to_string() }
    }

    pub(super) fn left_out(&self) -> Vec<String> {
        let mut kinds = BTreeMap::<_, Vec<_>>::new();
        self.left_out.iter().for_each(|(kind, name)| kinds.entry(*kind).or_default().push(name.as_str()));
        let kinds = kinds.into_iter().map(|(kind, mut names)| {
            if names.len() > MAX_NAMES {
                names.splice(MAX_NAMES.., ["…"]);
            }
            format!("{kind} ({})", names.join(", "))
        });
        let patterns = self.ignored.patterns().iter().map(|pattern| format!("{pattern:?}"));
        let clients = self.has_left_clients_out.then(|| "clients that failed, skipped or left no write".into());
        patterns.chain(kinds).chain(clients).chain(["TTLs, versions and ephemeral nodes".into()]).collect()
    }
}

fn initial_data(setup: &Setup) -> ServerData {
    ServerData::initial(setup.zookeeper.clone(), setup.stores.clone())
}

fn has_struck(view: &View<'_>, fault: Fault) -> usize {
    (view.world().setup().budget.get(fault) - view.budget().get(fault)).into()
}

fn losses(view: &View<'_>) -> Losses {
    let eviction = [Fault::Eviction, Fault::NodeLoss, Fault::NodeRestart].iter().any(|it| has_struck(view, *it) > 0);
    let has_failed = view.clients().any(|client| client.outcome() != Some(&Outcome::Finished));
    let cleanup = has_failed || Fault::ALL.into_iter().any(|fault| has_struck(view, fault) > 0);
    Losses { early_expiry: has_struck(view, Fault::KeyExpiry) > 0, eviction, cleanup }
}

fn groups(view: &View<'_>, actual: &Contents, losses: Losses) -> Vec<Group> {
    let is_required = |client: &ClientView<'_>| {
        let lasts = |(group, is_lasting)| is_lasting || actual.has_transient_data(group, losses);
        client.outcome() == Some(&Outcome::Finished)
            && !client.is_marked(SKIPPED)
            && view.written_by(client.slot()).any(lasts)
    };
    // A client that was restarted may have done its work before, too.
    let allowed = has_struck(view, Fault::Restart);
    let mut groups = BTreeMap::new();
    for (client, setup) in view.clients().zip(&view.world().setup().clients) {
        let group = groups.entry(setup.program).or_insert(Group { slots: Vec::new(), required: 0, allowed });
        group.slots.push(client.slot());
        group.required += usize::from(is_required(&client));
        group.allowed += 1;
    }
    groups.into_values().collect()
}

/// Tests each sequence of groups that extends `order` and has the required runs, before any of its prefixes.
fn any_order(
    groups: &[Group],
    order: &mut Vec<usize>,
    test: &mut impl FnMut(&[usize]) -> Result<bool, ProgramError>,
) -> Result<bool, ProgramError> {
    let runs = |order: &[usize], group: usize| order.iter().filter(|it| **it == group).count();
    for (at, group) in groups.iter().enumerate() {
        if runs(order, at) < group.allowed {
            order.push(at);
            if any_order(groups, order, test)? {
                return Ok(true);
            }
            order.pop();
        }
    }
    Ok(groups.iter().enumerate().all(|(at, group)| runs(order, at) >= group.required) && test(order)?)
}

/// The turns of an order, and with `late` also those in which one client and its successors start at that time.
fn schedules(groups: &[Group], order: &[usize], late: Option<u64>) -> Vec<Vec<Turn>> {
    let plain: Vec<_> = order.iter().map(|group| Turn::Run(groups[*group].slots[0])).collect();
    let delayed = |time, at| [&plain[..at], &[Turn::WaitUntil(time)], &plain[at..]].concat();
    let delayed = late.into_iter().flat_map(|time| (0..order.len()).map(move |at| delayed(time, at)));
    std::iter::once(plain.clone()).chain(delayed).collect()
}

fn names<'a>(setup: &'a Setup, groups: &[Group], order: &[usize]) -> Vec<&'a str> {
    let name = |(at, group): (usize, &usize)| {
        let (slots, earlier) = (&groups[*group].slots, order[..at].iter().filter(|it| *it == group).count());
        setup.clients[slots[earlier % slots.len()]].name.as_str()
    };
    order.iter().enumerate().map(name).collect()
}

fn explain(order: &[&str], comparison: &Comparison) -> String {
    let order = match order {
        [] => "that in which no client runs".into(),
        [client] => format!("{client} alone"),
        clients => clients.join(", then "),
    };
    let mut text = format!("no serial order leaves this data; the nearest is {order}:");
    for (name, values) in comparison.differences.iter().take(MAX_DIFFERENCES) {
        let [actual, serial] =
            values.each_ref().map(|it| if it.is_empty() { "absent".into() } else { it.join(" and ") });
        text += &format!("\n  {name} is {actual}, and would be {serial}");
    }
    if let Some(more @ 1..) = comparison.differences.len().checked_sub(MAX_DIFFERENCES) {
        text += &format!("\n  and {more} more");
    }
    text + "\nif that is intended, leave data out with `--ignore PATTERN` (`.ignoring`),\n\
            set the mark \"skipped\" in a client that gives up,\n\
            or state what must hold with `--check CMD` (`.final_check`)"
}
