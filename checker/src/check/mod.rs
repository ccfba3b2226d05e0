//! Checking a scenario: proof or shortest stories, and never more than was seen.

mod guard;
pub(crate) mod learn;
mod many;
mod stopped;
pub(crate) mod vacuity;

use std::time::{Duration, Instant};

pub use guard::guarded;
pub use many::check_all;
use stopped::{broken, what_grows, why_stopped};

use overtake_sim::program::ProgramError;
use overtake_sim::world::{Budget, Engine, Reductions, World};

use crate::finding::replay::{LASSO, Taken, follow, judge, replay, take};
use crate::finding::trace::Trace;
use crate::property::{Kind, Property, everybody_is_done};
use crate::scenario::Scenario;
use crate::search::space::{MOST_PROPERTIES, WorldSpace};
use crate::search::table::collision_odds;
use crate::search::{Limits, Seen, fair_liveness, shortest};

/// Why nothing can be told of a violation that was seen.
pub(crate) const LOST: &str = "a violation was seen that is not there when the same state is looked at again: a property may depend \
                               on its view alone; if yours do, a reduction is at fault, please report it";

/// How the reason begins where the properties hold vacuously, and what it says of a kind of fault that had no part in that.
pub(crate) const VACUOUS: &str = "all states seen, but";
pub(crate) const NEVER_STRUCK: &str = "ever struck, so the bounds promise more than was seen";

/// How to check.
#[derive(Clone, Debug)]
pub struct Options {
    /// What may be left out.
    pub reductions: Reductions,
    /// Threads, memory, time.
    pub limits: Limits,
}

impl Default for Options {
    fn default() -> Self {
        Self { reductions: Reductions::ALL, limits: Limits::default() }
    }
}

impl Options {
    /// The same for what is done after the rest has taken its time.
    fn since(&self, start: Instant) -> Self {
        Self { limits: self.limits.since(start), ..self.clone() }
    }
}

/// A violated property with its shortest story.
#[derive(Clone, Debug)]
pub struct Finding {
    /// Name of the property.
    pub property: &'static str,
    /// How it is violated, in a sentence.
    pub because: String,
    /// The trace, as it goes into a file.
    pub trace: Trace,
    /// The steps in the world without reductions.
    pub taken: Vec<Taken>,
    /// How many of the last steps repeat for ever; 0 for all but properties about what happens at last.
    pub cycle: usize,
}

/// What is known of a scenario after a check, with what was found.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Verdict<F = Vec<Finding>> {
    /// Every state within the bounds was visited, every property holds in all of them, and every `sometimes` was
    /// reached.
    Proved,
    /// No violation was seen, but that is no proof: why.
    Inconclusive(String),
    /// Properties are violated.
    Falsified(F),
    /// A program broke the rules under which it can be checked: which and how.
    NotCheckable(String),
}

/// The outcome of a check.
#[derive(Debug)]
pub struct Checked {
    /// The verdict.
    pub verdict: Verdict,
    /// What was seen.
    pub seen: Seen,
    /// The world, for stories.
    pub world: World,
    /// The world that was searched, where what had been learnt of the programs made it smaller.
    classes: Option<World>,
    /// The odds that a state was taken for another: n²/2⁶⁵.
    pub collision_odds: f64,
    /// Runs of programs that filled the table.
    pub program_runs: u64,
    /// How long these took, all in all.
    pub run_time: Duration,
    /// States of programs whose memory never repeats that were taken to be like others. Where there are any, a scenario is proved only if
    /// it allows that ([`Scenario::memory_may_grow`]).
    pub taken_to_be_alike: usize,
}

impl Checked {
    /// The world that was searched last: its states are those that were counted.
    pub fn searched(&self) -> &World {
        self.classes.as_ref().unwrap_or(&self.world)
    }
}

impl<F> Verdict<F> {
    /// Why it is neither a proof nor a finding.
    pub fn why(&self) -> Option<&str> {
        match self {
            Verdict::Inconclusive(why) | Verdict::NotCheckable(why) => Some(why),
            Verdict::Proved | Verdict::Falsified(_) => None,
        }
    }

    /// One word.
    pub fn word(&self) -> &'static str {
        match self {
            Verdict::Proved => "proved",
            Verdict::Inconclusive(_) => "inconclusive",
            Verdict::Falsified(_) => "falsified",
            Verdict::NotCheckable(_) => "not checkable",
        }
    }
}

/// Searches the world as `visit` does, without the reductions that leave out what the properties look at. Answers what was seen, and the
/// space that knows what was looked at.
pub(crate) fn search<'w>(
    world: &'w World,
    reductions: Reductions,
    properties: &'w [Property],
    threads: usize,
    most_observed: u64,
    visit: impl Fn(&WorldSpace<'w>) -> Seen,
) -> (Seen, WorldSpace<'w>) {
    let space = WorldSpace::new(world, reductions, properties).for_threads(threads).observing_at_most(most_observed);
    let seen = visit(&space);
    if !space.leaves_out(seen.reached) {
        return (seen, space);
    }
    let reductions = Reductions { deliver_first: false, ..reductions };
    let space = WorldSpace::new(world, reductions, properties).for_threads(threads).observing_at_most(most_observed);
    (visit(&space), space)
}

/// Checks a scenario.
///
/// # Errors
/// A sentence, when the scenario makes no world, or allows faults that can never strike.
pub fn check(scenario: &Scenario, options: &Options) -> Result<Checked, String> {
    let start = Instant::now();
    let mut checked = guard::caught(|| decide(scenario, options))?;
    // The search for runs that never come to an end, and for shortest stories, takes its time as well.
    checked.seen.time = start.elapsed();
    Ok(checked)
}

fn decide(scenario: &Scenario, options: &Options) -> Result<Checked, String> {
    let says_what_happens = scenario.all_properties().iter().any(Property::is_sometimes);
    let judged = (!says_what_happens).then(|| scenario.clone().property(everybody_is_done()));
    let scenario = judged.as_ref().unwrap_or(scenario);
    let mut streams = 1;
    let start = Instant::now();
    loop {
        let checked = decide_as_known(scenario, &options.since(start), false)?;
        match checked.world.error() {
            // What is learnt of a program is learnt once.
            Some(ProgramError::LearntMore { .. }) => continue,
            None if streams < scenario.streams()
                && matches!(checked.verdict, Verdict::Proved)
                && scenario.draws_numbers() =>
            {
                scenario.draws_others();
                streams += 1;
            }
            _ => return Ok(looked_at_again(scenario, checked, &options.since(start))),
        }
    }
}

/// Looks at a small proof once more, with all that is otherwise tried only where it seems to matter: sequence numbers as the server gives them (renumbering
/// keeps their order, but not how far apart those under different parents are, nor which property minds the number 5), lists in any order, and
/// any number of answers that come before a program looks.
fn looked_at_again(scenario: &Scenario, checked: Checked, options: &Options) -> Checked {
    const SMALL: usize = 2_000;
    let is_small = matches!(checked.verdict, Verdict::Proved) && checked.seen.states <= SMALL;
    // A run on a machine costs more than many states, and a memory that never repeats comes to an end only where what is alike was learnt.
    let is_dear = checked.world.automaton().has_machines() || checked.classes.is_some();
    if !is_small || is_dear || !options.reductions.renumber {
        return checked;
    }
    let limits = Limits { states: Some(8 * SMALL), ..options.limits.clone() };
    let reductions = Reductions { renumber: false, ..options.reductions };
    match decide_as_known(scenario, &Options { reductions, limits }, true) {
        Ok(again) if matches!(again.verdict, Verdict::Falsified(_)) => again,
        _ => checked,
    }
}

/// `all`: also what is otherwise tried only where a program was seen to go on differently.
fn decide_as_known(scenario: &Scenario, options: &Options, all: bool) -> Result<Checked, String> {
    scenario.faults_can_strike()?;
    let properties = scenario.all_properties();
    if !scenario.is_judged() {
        return Err(format!("scenario {:?} has no property to check: add one with .property(…)", scenario.name()));
    }
    if properties.len() > MOST_PROPERTIES {
        return Err(format!(
            "scenario {:?} has {} properties; a search judges {MOST_PROPERTIES} at most: check them in two scenarios",
            scenario.name(),
            properties.len()
        ));
    }
    let start = Instant::now();
    let plain = scenario.world()?;
    plain.automaton().ends(options.limits.end());
    if all {
        plain.automaton().coalesce();
        plain.automaton().list_in_any_order();
    }
    let mut alike = 0;
    let (seen, verdict, classes) = learn::learning(&plain, properties, options, |over, seen, space| {
        alike = over.world().automaton().taken_to_be_alike();
        judge_space(scenario, &plain, over.world(), &options.since(start), seen, space, all)
    });
    let odds = collision_odds(seen.states);
    let (program_runs, run_time) = (plain.automaton().runs(), plain.automaton().run_time());
    Ok(Checked {
        verdict,
        seen,
        world: plain,
        classes,
        collision_odds: odds,
        program_runs,
        run_time,
        taken_to_be_alike: alike,
    })
}

/// The verdict of a search; `None` where it met a violation that the programs themselves do not come to. `plain` is the world in which
/// each memory of a program is a state of its own, `world` the one that was searched.
fn judge_space(
    scenario: &Scenario,
    plain: &World,
    world: &World,
    options: &Options,
    seen: &Seen,
    space: &WorldSpace<'_>,
    all: bool,
) -> Option<Verdict> {
    if let Some(error) = world.error() {
        return Some(broken(error, seen, options));
    }
    let properties = scenario.all_properties();
    if seen.violated != 0 {
        return match findings(scenario, plain, world, options, seen.violated) {
            Ok(findings) => findings.map(Verdict::Falsified),
            // Numbers that were renumbered may have met where no real ones do.
            Err(why) if why == LOST && !world.automaton().names_return() => {
                world.automaton().let_names_return();
                None
            }
            Err(why) => Some(Verdict::NotCheckable(why)),
        };
    }
    if let Some(stopped) = seen.stopped {
        return Some(Verdict::Inconclusive(why_stopped(stopped, seen, options) + &what_grows(plain)));
    }
    let lassos = lassos(scenario, plain, world, options);
    if let Some(error) = world.error() {
        return Some(broken(error, seen, options));
    }
    match lassos {
        Ok(Some(findings)) if findings.is_empty() => {}
        Ok(findings) => return findings.map(Verdict::Falsified),
        Err(why) => return Some(Verdict::Inconclusive(why)),
    }
    if all {
        // The rest was asked the first time.
        return Some(Verdict::Proved);
    }
    let mut vacuous = vacuity::never_was(properties, world, seen, space);
    let idle = vacuity::never_struck(world, space);
    vacuous.extend(idle.iter().map(|fault| {
        let (one, many) = scenario.fault_names(*fault);
        format!("no {one} {NEVER_STRUCK}: allow 0 {many}")
    }));
    if scenario.pauses_without_expiries() && world.ever_had_keys_that_expire() {
        vacuous.push("a process may stand still for two minutes, and no key of it expires meanwhile: allow as many .key_expiries as .pauses".into());
    }
    if scenario.leaves_key_expiries_open() && world.ever_had_keys_that_expire() {
        vacuous.push(
            "time never ended anything in Redis (a key that expires, an entry that counts as forgotten): say how often it may, with \
             .key_expiries(1), or .key_expiries(0) for never while its process lives"
                .into(),
        );
    }
    if scenario.leaves_pauses_open() && plain.automaton().has_hurried() {
        vacuous.push(
            "every answer came before a time-out or another timer of the program ran out: say how often one may come too late, or a process \
             stand still, with .pauses(1), or .pauses(0) for never"
                .into(),
        );
    }
    vacuous.extend(vacuity::of_clients(world));
    if !vacuous.is_empty() {
        return Some(Verdict::Inconclusive(format!("{VACUOUS} {}", vacuous.join("; "))));
    }
    let alike = world.automaton().taken_to_be_alike();
    if alike > 0 && !scenario.may_grow() {
        return Some(Verdict::Inconclusive(format!(
            "every state seen, but a program's memory never repeats (a counter, a log that grows): {alike} of its states were taken to be \
             like others; put a bound on what grows, or allow it with .memory_may_grow()"
        )));
    }
    plain.automaton().run_again();
    Some(plain.error().map_or(Verdict::Proved, |error| broken(error, seen, options)))
}

/// A run of the searched world as the programs themselves take it. `None`: they do not.
fn taken_again(plain: &World, taken: &[Taken], cycle: usize, property: &Property) -> Option<(Vec<Taken>, String)> {
    let texts: Vec<String> = taken.iter().map(|step| step.text.clone()).collect();
    let taken = replay(plain, &texts).ok()?;
    let because = judge(plain, &taken, cycle, property)?;
    Some((taken, because))
}

/// The reductions under which a shortest path is a shortest story, from the strongest to none at all.
pub(crate) fn exact(reductions: Reductions) -> [Reductions; 3] {
    let exact = Reductions { deliver_first: false, ..reductions };
    [exact, Reductions { symmetry: false, ..exact }, Reductions::NONE]
}

/// The shortest story of each violation; `None` where the programs do not come to one.
fn findings(
    scenario: &Scenario,
    plain: &World,
    world: &World,
    options: &Options,
    violated: u64,
) -> Result<Option<Vec<Finding>>, String> {
    let properties = scenario.all_properties();
    // Without deliveries that go first there are some times as many states.
    let limits = Limits { states: options.limits.states.map(|most| 4 * most), ..options.limits.clone() };
    let mut findings = Vec::new();
    let mut open = violated;
    for reductions in exact(options.reductions) {
        let space = WorldSpace::new(world, reductions, properties);
        let paths = shortest(&space, open, &limits).map_err(|stopped| {
            format!("a violation was found, but its shortest story was not: {stopped:?}; raise --memory or --time")
        })?;
        for (id, path) in paths {
            let property = &properties[id];
            let Some(taken) = follow(world, reductions, &path, property) else {
                continue;
            };
            if judge(world, &taken, 0, property).is_none() {
                continue;
            }
            let Some((taken, because)) = taken_again(plain, &taken, 0, property) else {
                return Ok(None);
            };
            open &= !(1 << id);
            findings.push(finding(scenario, property, because, taken, 0));
        }
        if open == 0 {
            findings.sort_by_key(|f| (f.taken.len(), f.property));
            return Ok(Some(findings));
        }
    }
    Err(LOST.into())
}

/// The budget as traces name it.
pub fn named_faults(budget: Budget) -> Vec<(String, u8)> {
    budget.iter().filter(|(_, n)| *n > 0).map(|(fault, n)| (fault.name().to_owned(), n)).collect()
}

/// What a trace says of the repair: the scenario with the repaired program, or the one with smaller bounds.
pub(crate) fn repair(scenario: &Scenario) -> (String, String) {
    let name = scenario.repair().unwrap_or_default().to_owned();
    if scenario.only_bounds_help() { (String::new(), name) } else { (name, String::new()) }
}

pub(crate) fn finding(
    scenario: &Scenario,
    property: &Property,
    because: String,
    taken: Vec<Taken>,
    cycle: usize,
) -> Finding {
    let texts: Vec<String> = taken.iter().map(|t| t.text.clone()).collect();
    let (steps, repeated) = texts.split_at(taken.len() - cycle);
    let (fixed_by, holds_within) = repair(scenario);
    let trace = Trace {
        title: format!("{}: {because}", scenario.name()),
        source: scenario.link().into(),
        scenario: scenario.name().into(),
        clients: scenario.size(),
        faults: named_faults(scenario.budget()),
        violates: property.name.into(),
        because: because.clone(),
        fixed_by,
        holds_within,
        steps: steps.to_vec(),
        cycle: repeated.to_vec(),
        ..Trace::default()
    };
    Finding { property: property.name, because, trace, taken, cycle }
}

/// Looks for fair runs that miss the goal of an `eventually` property.
fn lassos(
    scenario: &Scenario,
    plain: &World,
    world: &World,
    options: &Options,
) -> Result<Option<Vec<Finding>>, String> {
    let mut findings = Vec::new();
    for property in scenario.all_properties() {
        if let Some((taken, cycle, _)) = lasso(world, property, options.reductions, &options.limits)? {
            let Some((taken, because)) = taken_again(plain, &taken, cycle, property) else { return Ok(None) };
            findings.push(finding(scenario, property, because, taken, cycle));
        }
    }
    Ok(Some(findings))
}

/// A fair run that misses the goal of the property: its steps, how many of them repeat for ever, and why it misses it.
/// `None` when there is none, and where the property is not an `eventually`.
pub(crate) fn lasso(
    world: &World,
    property: &Property,
    reductions: Reductions,
    limits: &Limits,
) -> Result<Option<(Vec<Taken>, usize, String)>, String> {
    let Kind::Eventually(goal) = &property.kind else { return Ok(None) };
    let reductions = Reductions { renumber: LASSO.renumber && reductions.renumber, ..LASSO };
    let space = WorldSpace::new(world, reductions, &[]);
    let answer = fair_liveness(&space, &|row| goal(&world.view(row)), limits).map_err(|stopped| {
        format!("{:?} is not decided, stopped: {stopped:?}; raise --memory or --time", property.name)
    })?;
    let Some(lasso) = answer.lasso else { return Ok(None) };
    let cycle = lasso.cycle.len();
    let steps = lasso.stem.into_iter().chain(lasso.cycle);
    let mut plain = Engine::new(world, Reductions::NONE);
    let taken = take(&mut plain, world.initial(), steps).ok_or("a lasso could not be followed: please report it")?;
    let because = judge(world, &taken, cycle, property).ok_or("a lasso does not judge as one: please report it")?;
    Ok(Some((taken, cycle, because)))
}
