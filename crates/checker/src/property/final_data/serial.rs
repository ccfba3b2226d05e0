//! Judges a final state by the serial orders of its clients: leniently for the verdict, and strictly for warnings.

use std::collections::{BTreeMap, BTreeSet};

use overtake_platform::Diagnostic;
use overtake_platform::advice::{Setting, Source};
use overtake_sim::program::{End, Outcome, ProgramError};
use overtake_sim::world::identified::Identified;
use overtake_sim::world::{ClientView, Config, Fault, Ignored, Interleavings, ServerData, View, World};
use rustc_hash::FxHashMap;

use super::compare::{Contents, Guesses, Losses};
use super::groups::{
    Group, any_order, contended, foreground_size, foreground_turns, groups, has_struck, has_succeeded, is_complete,
    names, turns,
};
use super::orders::{Aspect, Breadth, Serial, Turn, delayed};
use super::printed::{self, Lines, Template};
use super::reference::{Candidate, Found, Query, Reference, Timing};
use super::results::{self, Returned};
use super::writers::Writers;
use super::{Judgement, explain};
use crate::plan::bounds::final_data::{MAX_SERIAL_OVERTAKES, SHORT_DELAY};
use crate::property::leniency::Leniency;

/// How many names of each kind of data that was left out a message has.
const MAX_NAMES: usize = 4;

/// All that the verdict on a final state depends on.
#[derive(Clone, PartialEq, Eq, Hash)]
struct Case {
    data: ServerData,
    /// Every client that has succeeded is required.
    strict: Vec<Group>,
    /// Without declared results, only those that have also left a write.
    lenient: Vec<Group>,
    /// If results are declared, those of each client that has succeeded, by its slot.
    results: Option<Vec<(usize, Vec<String>)>>,
    /// The same with the identity of their ids.
    identified: Vec<Vec<Identified>>,
    losses: Losses,
    contended: BTreeSet<String>,
    reorderings: u8,
}

impl Case {
    /// Asks for a plain order with every leniency.
    fn query<'a>(&'a self, setup: &'a Config, actual: &'a Contents) -> Query<'a> {
        let (losses, groups, timing) = (self.losses, &self.lenient[..], Timing::whole(actual));
        Query { setup, actual, losses, groups, breadths: &[None], forbidden: &[], timing }
    }
}

/// The leniencies with which the first serial order that fits a case does so.
#[derive(Clone, Default)]
struct Fit {
    leaves_out: bool,
    /// It fits only with another order of a client's own requests.
    interleaves: bool,
    guesses: Guesses,
    losses: Losses,
    /// The records whose timestamps differ, and by how much they were allowed to.
    timestamps: BTreeSet<String>,
    slack: u64,
}

pub(crate) struct SerialOrders {
    ignored: Ignored,
    compares_output: bool,
    has_check: bool,
    reference: Reference,
    /// The orders without the time after each client's last write or result.
    trimmed: Reference,
    writers: Writers,
    known: FxHashMap<Case, Result<Fit, String>>,
    known_strictly: FxHashMap<(Case, Leniency), Option<String>>,
    known_output: FxHashMap<(Vec<Group>, Vec<Lines>), Option<String>>,
    /// The leniencies that a final state has needed.
    pub needed: Vec<Leniency>,
    left_out: BTreeSet<(&'static str, String)>,
    has_left_clients_out: bool,
    has_results: bool,
    /// What the clients return in the complete serial orders that fit a run.
    pub serial_results: BTreeSet<String>,
    wording: Source,
}

impl SerialOrders {
    pub fn new(
        world: &World,
        ignored: Ignored,
        skew: u64,
        compares_output: bool,
        has_check: bool,
        end: Option<End>,
        wording: Source,
    ) -> Self {
        let orders = |aspect| Reference::new(world, ignored.clone(), skew, end.clone(), aspect);
        Self {
            reference: orders(Aspect::DataAndResults),
            trimmed: orders(Aspect::Trimmed),
            writers: Writers::new(world, ignored.clone(), end),
            ignored,
            compares_output,
            has_check,
            known: FxHashMap::default(),
            known_strictly: FxHashMap::default(),
            known_output: FxHashMap::default(),
            needed: Vec::new(),
            left_out: BTreeSet::new(),
            has_left_clients_out: false,
            has_results: false,
            serial_results: BTreeSet::new(),
            wording,
        }
    }

    /// Why no serial order fits the state, however lenient the comparison is.
    pub(super) fn judge(&mut self, view: &View<'_>) -> Judgement {
        let (case, actual) = self.case(view)?;
        let fit = match self.fit(view.world().config(), &case, &actual)? {
            Ok(fit) => fit,
            Err(violation) => return Ok(Some(violation)),
        };
        for leniency in Leniency::ALL {
            if !self.needed.contains(&leniency) && self.warning(view, (&case, &actual, &fit), leniency)?.is_some() {
                self.needed.push(leniency);
            }
        }
        Ok(None)
    }

    /// Why a serial order fits the state only with this leniency.
    pub(super) fn judge_without(&mut self, view: &View<'_>, leniency: Leniency) -> Judgement {
        let (case, actual) = self.case(view)?;
        match self.fit(view.world().config(), &case, &actual)? {
            Ok(fit) => self.warning(view, (&case, &actual, &fit), leniency),
            Err(_) => Ok(None),
        }
    }

    fn case(&mut self, view: &View<'_>) -> Result<(Case, Contents), ProgramError> {
        let mut succeeded = Vec::new();
        for client in view.clients().filter(has_succeeded) {
            if !self.writers.is_empty_poll(view, &client)? {
                succeeded.push(client.slot());
            }
        }
        let has_succeeded = |client: &ClientView<'_>| succeeded.contains(&client.slot());
        let (data, losses, strict) = (ServerData::of(view), losses(view), groups(view, has_succeeded));
        let mut actual = Contents::new(&data, self.reference.plain.initial(), &self.ignored);
        let declared = |client: ClientView<'_>| client.output().map_or(Vec::new(), |output| output.results.clone());
        let has_results = view.clients().any(|it| !declared(it).is_empty()) || self.have_serial_results(&strict)?;
        self.has_results |= has_results;
        let callers = view.clients().filter(|client| has_succeeded(client) && !client.is_background());
        let results = callers.map(|client| (client.slot(), declared(client)));
        let results = has_results.then(|| results.collect::<Vec<_>>());
        let leader = |slot: &usize| strict.iter().find(|it| it.slots.contains(slot)).map_or(*slot, |it| it.slots[0]);
        let slots = || results.iter().flatten().map(|(slot, _)| slot);
        let identified: Vec<_> = slots().map(|slot| view.client(*slot).declared().results).collect();
        actual.results = slots().zip(&identified).map(|(slot, texts)| Returned::new(leader(slot), texts)).collect();
        actual.contended = if view.world().config().stores.has_real() { contended(view) } else { BTreeSet::new() };
        let has_written = |client: &ClientView<'_>| {
            let lasts = |(group, is_lasting)| is_lasting || actual.has_transient_data(group, losses);
            view.written_by(client.slot()).any(lasts)
        };
        let lenient = groups(view, |client| has_succeeded(client) && (has_results || has_written(client)));
        let (contended, reorderings) = (actual.contended.clone(), view.reorderings());
        Ok((Case { data, strict, lenient, results, identified, losses, contended, reorderings }, actual))
    }

    /// Whether a client declares a result in the first serial order that ends.
    fn have_serial_results(&mut self, groups: &[Group]) -> Result<bool, ProgramError> {
        let mut has_results = false;
        any_order(groups, &mut Vec::new(), &mut |order| {
            let outcomes = self.reference.plain.outcomes(&turns(groups, order), None)?;
            has_results = outcomes.iter().flat_map(|it| &it.runs).any(|run| !run.output.results.is_empty());
            Ok(!outcomes.is_empty())
        })?;
        Ok(has_results)
    }

    fn fit(&mut self, setup: &Config, case: &Case, actual: &Contents) -> Result<Result<Fit, String>, ProgramError> {
        if let Some(known) = self.known.get(case) {
            return Ok(known.clone());
        }
        let near = |overtakes| Some(Interleavings::near_sending_order(overtakes));
        let widest = Some(Interleavings::new(MAX_SERIAL_OVERTAKES.get(), case.reorderings));
        let breadths = [None, near(0), near(1), near(MAX_SERIAL_OVERTAKES.get()), narrow(), widest];
        let groups = &case.lenient[..];
        let mut query = Query { breadths: &breadths, ..case.query(setup, actual) };
        let mut found = self.reference.find(query)?;
        // An absent key is the last resort, so that a violation names it among its differences.
        if matches!(found, Found::Nearest(_)) && !query.losses.cleanup {
            query.losses.absence = true;
            found = Some(self.reference.find(query)?).filter(|it| matches!(it, Found::Fit(_))).unwrap_or(found);
        }
        let fit = match found {
            Found::Fit(Candidate { order, comparison, breadth, slack, contents }) => {
                let timestamps = comparison.timestamps();
                self.left_out.extend(comparison.left_out);
                let (turns, clients) = (foreground_turns(groups, &order), foreground_size(groups));
                self.has_left_clients_out |= turns < clients || order.len() < setup.clients.len();
                if case.results.is_some() && turns == clients {
                    self.serial_results.insert(results::in_turn(&contents.results, turns));
                }
                Ok(Fit {
                    leaves_out: !is_complete(&case.strict, &order),
                    interleaves: breadth.is_some(),
                    guesses: comparison.guesses,
                    losses: query.losses,
                    timestamps,
                    slack,
                })
            }
            Found::Nearest(nearest) => {
                let order = names(setup, groups, &nearest.order);
                Err(explain::violation(setup, case.results.as_deref(), &order, &nearest, self.wording))
            }
            Found::Nothing => return Err(self.no_order_ends(setup)),
        };
        self.known.insert(case.clone(), fit.clone());
        Ok(fit)
    }

    fn warning(&mut self, view: &View<'_>, judged: (&Case, &Contents, &Fit), leniency: Leniency) -> Judgement {
        let (setup, (case, actual, fit)) = (view.world().config(), judged);
        let (names, has_results) = (fit.guesses.of(leniency), case.results.is_some());
        let is_suspect = match leniency {
            Leniency::Output if self.compares_output && !has_results => return self.output(view),
            Leniency::OutputBesideResults if self.compares_output && has_results => return self.output(view),
            Leniency::OwnConcurrency if self.is_one_concurrent_client(setup) => {
                return Ok(Some(explain::only_client(&setup.clients[0].name)));
            }
            Leniency::OwnConcurrency => return Ok(fit.interleaves.then(explain::interleaved)),
            Leniency::Overwrite => {
                let groups = self.writers.overwritten(view)?;
                return Ok((!groups.is_empty()).then(|| explain::guess(leniency, &groups)));
            }
            // No order has fitted without it.
            Leniency::AbsentKey => return Ok(names.map(|names| explain::guess(leniency, names))),
            Leniency::LeftOut => fit.leaves_out,
            Leniency::Timestamp => !fit.timestamps.is_empty() && !fit.interleaves,
            Leniency::Expiry => names.is_some() && !fit.interleaves && !case.losses.cleanup,
            _ => names.is_some(),
        };
        if !is_suspect {
            return Ok(None);
        }
        let key = (case.clone(), leniency);
        if let Some(known) = self.known_strictly.get(&key) {
            return Ok(known.clone());
        }
        let query = Query { losses: fit.losses, ..case.query(setup, actual) };
        let strict = Query { breadths: &[None, narrow()], forbidden: &[leniency], ..query };
        let is_needed = match leniency {
            Leniency::Timestamp => self.is_hidden_by_slack(query, fit)?,
            // Writing a key that may have expired counts as no write, so the lenient groups may require nobody.
            Leniency::Expiry if !fit.leaves_out => self.is_hidden_by_expiry(Query { groups: &case.strict, ..query })?,
            Leniency::Expiry => self.is_hidden_by_expiry(query)?,
            Leniency::LeftOut => true,
            _ => !self.reference.has_fit(strict)?,
        };
        let warning = match leniency {
            _ if !is_needed => None,
            Leniency::LeftOut => self.left_out_client(Query { groups: &case.strict, ..strict }, fit)?,
            _ => Some(explain::guess(leniency, names.unwrap_or(&fit.timestamps))),
        };
        self.known_strictly.insert(key, warning.clone());
        Ok(warning)
    }

    /// Says how the run differs from the orders of the query, which have every successful client.
    fn left_out_client(&mut self, query: Query<'_>, fit: &Fit) -> Judgement {
        let forbidden = if fit.guesses.has_any(&[Leniency::Random]) { &[][..] } else { &[Leniency::Random] };
        Ok(match self.reference.find(Query { forbidden, ..query })? {
            Found::Fit(_) => None,
            Found::Nearest(nearest) => Some(explain::left_out(Some(&nearest.comparison))),
            Found::Nothing => Some(explain::left_out(None)),
        })
    }

    /// Whether timestamps fit only because they may have been rounded although they have a fraction of a second, or
    /// because of the time that passes after the clients' last writes and results.
    ///
    /// That is no violation: the run does match a serial order, and a state does not say when its last write was. The
    /// serial runs stand in for that, which they cannot do after a fault or a failure.
    fn is_hidden_by_slack(&mut self, query: Query<'_>, fit: &Fit) -> Result<bool, ProgramError> {
        let mut is_hidden = !self.reference.has_fit(Query { timing: Timing::precise(query.actual), ..query })?;
        if !is_hidden && !query.losses.cleanup && self.reference.plain.has_tails {
            let timing = Timing::trimmed(query.actual, self.trimmed.shortest_tail(query.setup, query.groups)?);
            let mut fits = |timing| self.trimmed.has_fit(Query { timing, ..query });
            // A trimmed order may differ in more than its timestamps, as when a key has not expired yet.
            is_hidden = !fits(timing)? && fits(timing.with_slack(fit.slack))?;
        }
        Ok(is_hidden)
    }

    /// Whether keys fit only because they may have expired on one side. Less expires in a trimmed order.
    fn is_hidden_by_expiry(&mut self, query: Query<'_>) -> Result<bool, ProgramError> {
        let query = Query { forbidden: &[Leniency::Expiry], ..query };
        let fits = self.reference.has_fit(query)? || self.reference.plain.has_tails && self.trimmed.has_fit(query)?;
        Ok(!fits)
    }

    fn output(&mut self, view: &View<'_>) -> Judgement {
        let mut actual: Vec<_> = view.clients().filter_map(|client| Some(client.output()?.printed.clone())).collect();
        if actual.iter().all(Lines::is_empty) {
            return Ok(None);
        }
        actual.sort_unstable();
        let key = (groups(view, |_| false), actual);
        if !self.known_output.contains_key(&key) {
            let excess = self.excess(&key.0, &key.1)?;
            self.known_output.insert(key.clone(), excess);
        }
        Ok(self.known_output[&key].clone())
    }

    fn excess(&mut self, groups: &[Group], actual: &[Lines]) -> Judgement {
        let total = printed::sum(actual.iter());
        let mut all = Vec::new();
        any_order(groups, &mut Vec::new(), &mut |order| {
            all.push(turns(groups, order));
            Ok(false)
        })?;
        let mut serial = Vec::new();
        for breadth in [None, narrow()] {
            for turns in &all {
                let lines = self.lines(turns, breadth)?;
                if lines.iter().any(|lines| printed::covers(lines, &total)) {
                    return Ok(None);
                }
                serial.extend(lines);
            }
            if printed::excess(actual, &serial, &[]).is_none() {
                return Ok(None);
            }
        }
        let mut templates = Vec::new();
        for turns in &all {
            let later = self.lines(&delayed(turns, SHORT_DELAY.get()), None)?;
            templates.extend(self.lines(turns, None)?.iter().zip(&later).flat_map(|(a, b)| Template::between(a, b)));
        }
        Ok(printed::excess(actual, &serial, &templates))
    }

    /// What each outcome of the turns prints.
    fn lines(&mut self, turns: &[Turn], breadth: Breadth) -> Result<Vec<Lines>, ProgramError> {
        let sum = |outcome: &Serial| printed::sum(outcome.runs.iter().map(|run| &run.output.printed));
        Ok(self.reference.plain.outcomes(turns, breadth)?.iter().map(sum).collect())
    }

    fn is_one_concurrent_client(&self, setup: &Config) -> bool {
        setup.clients.len() == 1
            && !setup.programs[0].has_stand_ins()
            && self.reference.plain.measures.get(&0).is_some_and(|it| it.is_concurrent && it.writes)
    }

    fn no_order_ends(&self, setup: &Config) -> ProgramError {
        let (slot, why) = self.reference.plain.first_hang.clone().unwrap_or_default();
        let client = &setup.clients[slot];
        let check = self.wording.name(Setting::Check);
        let without = self.wording.name(Setting::Without("serial"));
        let help = match self.wording.is_rust() {
            true if self.has_results => {
                format!("declare no results, and state what must hold with {check} instead of `.serializable()`")
            }
            true => format!("state what must hold with `--check CMD` or {check} instead of `.serializable()`"),
            false if self.has_check => {
                format!("results are compared even beside a check; turn that off with {without}")
            }
            false if self.has_results => format!("use {without}, and state what must hold with {check} instead"),
            false => format!("state what must hold with {check} instead"),
        };
        let diagnostic = Diagnostic::new(
            "no serial order ends",
            format!("in every order, a client cannot end without the others; {} does not because {why}", client.name),
            help,
        );
        let program = setup.programs[usize::from(client.program)].name().into();
        ProgramError::Limit { program, what: diagnostic.to_string() }
    }

    pub(super) fn left_out(&self, setup: &Config) -> Vec<String> {
        let mut kinds = BTreeMap::<_, Vec<_>>::new();
        self.left_out.iter().for_each(|(kind, name)| kinds.entry(*kind).or_default().push(name.as_str()));
        let kinds = kinds.into_iter().map(|(kind, mut names)| {
            if names.len() > MAX_NAMES {
                names.splice(MAX_NAMES.., ["…"]);
            }
            format!("{kind} ({})", names.join(", "))
        });
        let patterns = self.ignored.patterns().iter().map(|pattern| format!("{pattern:?}"));
        let clients = if self.has_results {
            "clients that failed or skipped"
        } else {
            "clients that failed, skipped or left no write"
        };
        let clients = self.has_left_clients_out.then(|| clients.into());
        let output = match setup.programs.iter().any(|it| it.is_production_closure()) {
            _ if self.has_results => None,
            true => Some("what clients print or return".into()),
            false => (!self.compares_output).then(|| "what clients print".into()),
        };
        patterns
            .chain(kinds)
            .chain(clients)
            .chain(output)
            .chain(["TTLs, versions and ephemeral nodes".into()])
            .collect()
    }
}

/// The orders of a client's own requests that cost little.
fn narrow() -> Breadth {
    Some(Interleavings::new(0, 0))
}

fn losses(view: &View<'_>) -> Losses {
    let eviction = [Fault::Eviction, Fault::NodeLoss, Fault::NodeRestart].iter().any(|it| has_struck(view, *it) > 0);
    let has_failed = view.clients().any(|client| client.outcome() != Some(&Outcome::Finished));
    let has_fault = Fault::ALL.into_iter().any(|fault| has_struck(view, fault) > 0);
    let early_expiry = has_struck(view, Fault::KeyExpiry) > 0;
    Losses { early_expiry, eviction, cleanup: has_failed || has_fault, has_fault, absence: false }
}
