//! Finds the two steps whose order decides a violation, by moving steps of the counterexample until it disappears.
//!
//! This is failure-inducing schedule isolation (Choi and Zeller 2002), with two bisections for one *actor*:
//!
//! 1. All its steps from some request on are postponed until the others have ended. If the violation disappears when
//!    they are postponed from one request on, but not from the next, that request is the first of the two steps.
//! 2. That request is moved past more and more steps of the others. The step that it must pass is the second.
//!
//! The result is two runs that differ in the order of these steps, of which only one has the violation. The number of
//! trials is logarithmic in the length of the run, and most of their steps are in the caches of the search.

mod actor;
mod run;
mod trial;

use std::cmp::Reverse;
use std::ops::Range;
use std::time::Duration;

use overtake_sim::world::{Selection, World};

use self::actor::Suspect;
use self::run::Run;
use self::trial::Trials;
use super::replay::{Taken, allow_rare_steps};
use crate::check::guarded;
use crate::plan::bounds::{TRIAL_OBSERVATIONS, TRIAL_OBSERVATIONS_PER_STEP};
use crate::property::Property;

/// What the trials have shown. A trial that cannot be judged leaves its question open.
#[derive(Default)]
pub(crate) struct Tested {
    pub race: Option<Race>,
    pub late_starts: Vec<LateStart>,
}

/// Two requests, by their indices in the counterexample. The first has not seen the effect of the second.
#[derive(Clone, Copy)]
pub(crate) struct Race {
    pub first: usize,
    pub second: usize,
    /// Whether it is enough that the first waits for the second. Otherwise an earlier step has taken its snapshot, or
    /// further clients have the same race.
    pub is_enough: bool,
}

/// A client without whose late start the violation disappears.
pub(crate) struct LateStart {
    pub slot: usize,
    /// How late it starts, or else how late it is when the run ends.
    pub time: Duration,
    pub has_started: bool,
}

/// Tests a finite counterexample in a world with a clock. `writes` says for each step whether it writes. That only
/// decides which race is preferred, and which request stands for a snapshot.
pub(crate) fn test(world: &World, taken: &[Taken], property: &Property, because: &str, writes: &[bool]) -> Tested {
    let Some(searched) = world.selection().filter(|_| world.error().is_none()) else { return Tested::default() };
    allow_rare_steps(world, &Vec::from_iter(taken.iter().map(|taken| taken.text.clone())));
    let mut selection = Selection::clone(&world.selection().expect("the world has a clock"));
    let budget = TRIAL_OBSERVATIONS.get() + TRIAL_OBSERVATIONS_PER_STEP.get() * taken.len() as u64;
    selection.max_observed = world.automaton().observed() + budget;
    world.select(selection);
    // A trial may meet an operation that is refused. The counterexample stands without its cause.
    let tested = guarded(|| {
        let (trials, original) = (Trials::new(world, property, because, taken.len()), Run::of(world, taken));
        let mut search = Search { trials, original: &original, writes };
        Ok(Tested { late_starts: search.late_starts(), race: search.race() })
    });
    world.select(Selection::clone(&searched));
    tested.unwrap_or_default()
}

struct Search<'s, 'w> {
    trials: Trials<'w>,
    original: &'s Run<'w>,
    writes: &'s [bool],
}

/// What postponing a suspect has shown.
enum Postponed<'w> {
    /// The violation remains although the suspect comes last, as in this run.
    Remains(Run<'w>),
    /// It disappears. There is no race if the step that decides is no request of the counterexample.
    Disappears(Option<Race>),
}

/// A place, and the run that it gives.
type Probe<'w> = (usize, Run<'w>);

/// Narrows two places, of which only one has the violation, down to neighbours.
fn bisect<'w>(mut ends: [Probe<'w>; 2], mut run: impl FnMut(usize) -> Option<Run<'w>>) -> Option<[Probe<'w>; 2]> {
    while ends[1].0 - ends[0].0 > 1 {
        let middle = ends[0].0.midpoint(ends[1].0);
        let run = run(middle)?;
        let end = usize::from(run.violates == ends[1].1.violates);
        ends[end] = (middle, run);
    }
    Some(ends)
}

impl<'w> Search<'_, 'w> {
    fn late_starts(&mut self) -> Vec<LateStart> {
        let (run, len) = (self.original, self.original.steps.len());
        let late_start = |slot: usize| {
            let has_started = |steps: usize| run.view(steps).client(slot).has_started();
            let is_hold = |at: &usize| run.steps[*at].client() == Some(slot) && !has_started(at + 1);
            // Beside background workers, the first such step only lets them warm up.
            let has_workers = run.view(0).clients().any(|client| client.is_background());
            let hold = (0..len).filter(is_hold).nth(has_workers.into())?;
            let start = (hold..len).find(|at| has_started(at + 1));
            let time = run.view(start.map_or(len, |start| start + 1)).now() - run.view(hold).now();
            let is_cause = !time.is_zero() && !self.trials.on_time(run, hold, start)?.violates;
            is_cause.then_some(LateStart { slot, time, has_started: start.is_some() })
        };
        (0..run.view(0).clients().count()).filter_map(late_start).collect()
    }

    fn race(&mut self) -> Option<Race> {
        // The actor that ends last is the likeliest to have acted on a stale read.
        let rank = |suspect: &Suspect| Reverse(suspect.requests.last().copied());
        let original = self.original;
        let all = 0..original.view(0).clients().count();
        let mut slots: Vec<_> = all.clone().collect();
        slots.sort_by_cached_key(|slot| rank(&Suspect::client(original, *slot)));
        let mut run = original.clone();
        while slots.len() > 1 {
            let suspects: Vec<_> = slots.iter().map(|slot| Suspect::client(&run, *slot)).collect();
            match self.among(&run, &suspects)? {
                Postponed::Disappears(race) => {
                    return race.map(|race| Race { is_enough: race.is_enough && slots.len() == all.len(), ..race });
                }
                // The other clients race without the first suspect.
                Postponed::Remains(rest) => run = rest,
            }
            self.trials.last.push(slots.remove(0));
        }
        self.trials.last.clear();
        let mut tasks: Vec<_> = all.flat_map(|slot| Suspect::tasks(original, slot)).collect();
        tasks.sort_by_key(rank);
        match self.among(original, &tasks)? {
            Postponed::Disappears(race) => race,
            Postponed::Remains(_) => None,
        }
    }

    /// The most telling race of these suspects: that in which a read misses a write, and then the earliest.
    fn among(&mut self, run: &Run<'w>, suspects: &[Suspect]) -> Option<Postponed<'w>> {
        let (mut remains, mut races, mut disappears) = (None, Vec::new(), false);
        for suspect in suspects.iter().filter(|suspect| !suspect.requests.is_empty()) {
            match self.postpone(run, suspect) {
                Some(Postponed::Disappears(race)) => {
                    disappears = true;
                    races.extend(race);
                }
                Some(Postponed::Remains(run)) => _ = remains.get_or_insert(run),
                None if disappears => break,
                None => return None,
            }
            // The rival cannot have missed an earlier write if this suspect has made none in the meantime.
            let is_clear = |race: &Race| {
                self.is_stale_read(race) && self.first_write(race.first, race.first..race.second).is_none()
            };
            if races.last().is_some_and(is_clear) {
                break;
            }
        }
        let best = races.into_iter().min_by_key(|race| (!self.is_stale_read(race), race.second));
        if disappears { Some(Postponed::Disappears(best)) } else { remains.map(Postponed::Remains) }
    }

    fn is_stale_read(&self, race: &Race) -> bool {
        !self.writes[race.first] && self.writes[race.second]
    }

    /// The first write in these steps by the client of the step at `of`.
    fn first_write(&self, of: usize, mut steps: Range<usize>) -> Option<usize> {
        let client = |at: usize| self.original.steps[at].client();
        steps.find(|at| self.writes[*at] && client(*at) == client(of))
    }

    fn postpone(&mut self, run: &Run<'w>, suspect: &Suspect) -> Option<Postponed<'w>> {
        let requests = &suspect.requests;
        let mut from = |at: usize| self.trials.postponing(run, suspect.at(run, requests[at]), requests[at], None);
        let last = from(0)?;
        if last.violates {
            return Some(Postponed::Remains(last));
        }
        let [(place, good), (_, bad)] = bisect([(0, last), (requests.len(), run.clone())], from)?;

        // Both runs are the same as `run` before this request.
        let (first, actor) = (requests[place], suspect.at(run, requests[place]));
        // Postponing a write, such as that of a lock, mostly shows that a fault then misses its moment.
        let in_original = |run: &Run<'w>, at: usize| run.counterpart(at, self.original);
        let has_fault = run.steps.iter().any(|step| step.is_fault());
        let Some(own) = in_original(&bad, first).filter(|own| !has_fault || !self.writes[*own]) else {
            return Some(Postponed::Disappears(None));
        };
        let (_, rivals) = actor.split(&bad, first);
        let until = |at: usize| Some(rivals.get(at).copied().unwrap_or(bad.steps.len()));
        let past = |at: usize| self.trials.postponing(&bad, actor.clone(), first, until(at));
        let [(passed, last_bad), (_, good)] = bisect([(0, bad.clone()), (rivals.len() + 1, good)], past)?;

        // A fault has its own sentence. A reply stands for its request.
        let second = rivals.get(passed).filter(|at| !bad.steps[**at].is_fault()).and_then(|at| bad.request_until(*at));
        let race = second.and_then(|at| in_original(&bad, at)).filter(|second| own < *second).map(|second| {
            let (own_here, mut others) = actor.split(&last_bad, first);
            let (own_there, mut others_there) = actor.split(&good, first);
            let rival = self.original.steps[second].client();
            others.retain(|at| last_bad.steps[*at].client() == rival);
            others_there.retain(|at| good.steps[*at].client() == rival);
            let observers = [(own_here, own_there), (others, others_there)].map(|(here, there)| {
                last_bad.first_other_reply(&here, &good, &there).and_then(|at| in_original(&last_bad, at))
            });
            self.observed([own, second], observers)
        });
        Some(Postponed::Disappears(race))
    }

    /// The race of two steps. `observers` has for each side the first request whose reply depends on their order.
    ///
    /// If that is neither of them, a step that does not write has only fixed a snapshot or a time, as the first step of
    /// a transaction does. The request that shows the effect then stands for it.
    fn observed(&self, steps: [usize; 2], observers: [Option<usize>; 2]) -> Race {
        let run = self.original;
        let is_direct = observers[0] == Some(steps[0]) || observers[1] == Some(steps[1]);
        let [first, second] = [0, 1].map(|side| {
            let at = steps[side];
            match is_direct || self.writes[at] || run.is_partial(at) {
                true => at,
                false => observers[side].or_else(|| self.first_write(at, at..run.steps.len())).unwrap_or(at),
            }
        });
        Race { first, second, is_enough: [first, second] == steps }
    }
}
