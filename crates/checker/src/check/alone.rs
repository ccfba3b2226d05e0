//! Follows each client alone before a search. That takes linear time, and shows how far the search has to go.

use overtake_platform::Refusal;
use overtake_platform::panics::{self, Unwind};
use overtake_platform::refusal::Cause;
use overtake_sim::bounds::SOLO_STALL_THRESHOLD;
use overtake_sim::program::{End, Outcome, ProgramError};
use overtake_sim::world::{Config, Ending, ServerData, Solo, SoloRun};
use rustc_hash::FxHashMap;

use crate::property::final_data::with_log;
use crate::scenario::Scenario;

/// What the clients do without concurrency and faults.
#[derive(Debug, Default)]
pub(super) struct Alone {
    /// By slot, the most observations that the client has needed to end; `None` for an endless worker.
    pub lengths: Vec<Option<u16>>,
    /// The most idle instants in a row in a run that has ended.
    pub idle: u32,
    /// How a client fails, whether it runs before the others or after them.
    pub failure: Option<String>,
    /// Why a client cannot be checked.
    pub error: Option<ProgramError>,
    /// Whether a client declares an effect.
    pub has_effects: bool,
    /// The [count](Scenario::corrected_ids) at the time of these runs.
    pub corrected_ids: usize,
}

impl Alone {
    /// Runs each group of clients on the initial data, and again after all other clients.
    pub fn follow(scenario: &Scenario, setup: &Config, end: End) -> Self {
        let solo = Solo::measuring(setup.clone(), scenario.policy().max_growth);
        let mut runs = Runs {
            solo: solo.with_stall_threshold(SOLO_STALL_THRESHOLD.get()).until(Some(end)),
            known: FxHashMap::default(),
        };
        let (lengths, corrected_ids) = (vec![None; setup.clients.len()], scenario.corrected_ids());
        let mut alone = Self { lengths, corrected_ids, ..Self::default() };
        alone.error = alone.measure(&scenario.first_of_group(), setup, &mut runs).err();
        alone
    }

    /// `leaders` has, by slot, the first slot of the client's group.
    fn measure(&mut self, leaders: &[usize], setup: &Config, runs: &mut Runs) -> Result<(), ProgramError> {
        let initial = ServerData::initial(setup.zookeeper.clone(), setup.stores.clone());
        let mut groups = leaders.to_vec();
        groups.dedup();
        let mut firsts = FxHashMap::default();
        for &group in &groups {
            let run = runs.run(group, &initial)?.filter(|run| run.ending != Ending::Cut);
            run.iter().for_each(|run| self.note(leaders, group, run));
            firsts.extend(run.map(|run| (group, run)));
        }
        for group in groups {
            let others: Vec<_> = leaders.iter().filter(|it| **it != group && firsts.contains_key(it)).collect();
            // A run that is cut is expensive, and leaves the data as it is.
            let runs_again = if firsts.contains_key(&group) { usize::MAX } else { others.len().min(1) };
            let own: Vec<_> = leaders.iter().filter(|it| **it == group).take(runs_again).collect();
            let mut data = initial.clone();
            for (at, &&leader) in others.iter().chain(&own).enumerate() {
                let Some(run) = runs.run(leader, &data)? else { continue };
                self.note(leaders, leader, &run);
                if at == others.len() && self.failure.is_none() && failure(setup, group, &run).is_some() {
                    self.failure = firsts.get(&group).and_then(|first| failure(setup, group, first));
                }
                if matches!(run.ending, Ending::Ended(_)) {
                    data = run.data.rewound();
                }
            }
        }
        Ok(())
    }

    fn note(&mut self, leaders: &[usize], group: usize, run: &SoloRun) {
        self.has_effects |= !run.output.effects.is_empty();
        if matches!(run.ending, Ending::Ended(_)) {
            self.idle = self.idle.max(run.measures.idle);
            let lengths = self.lengths.iter_mut().zip(leaders).filter(|(_, leader)| **leader == group);
            lengths.for_each(|(length, _)| *length = (*length).max(Some(run.measures.steps)));
        }
    }

    /// The slots of the clients that have never ended.
    pub fn endless(&self) -> impl Iterator<Item = usize> {
        (0..self.lengths.len()).filter(|slot| self.lengths[*slot].is_none())
    }
}

struct Runs {
    solo: Solo,
    known: FxHashMap<(usize, ServerData), Option<SoloRun>>,
}

impl Runs {
    /// `None` if the client goes on until it exceeds a limit of the checker, which a bounded search may never reach.
    fn run(&mut self, slot: usize, data: &ServerData) -> Result<Option<SoloRun>, ProgramError> {
        let key = (slot, data.clone());
        if let Some(known) = self.known.get(&key) {
            return Ok(known.clone());
        }
        let run = match panics::catch(|| self.solo.run(slot, data)) {
            Ok(Err(error)) if is_exhaustion(&error) => None,
            Ok(run) => Some(run?),
            Err(Unwind::Refused(refusal)) if refusal.cause == Cause::Limit => None,
            Err(unwind) => unwind.resume(),
        };
        self.known.insert(key, run.clone());
        Ok(run)
    }
}

fn is_exhaustion(error: &ProgramError) -> bool {
    match error {
        ProgramError::Limit { what, .. } => what.lines().next() == Refusal::limit("", "").to_string().lines().next(),
        error => matches!(error, ProgramError::TooManySessions { .. }),
    }
}

fn failure(setup: &Config, slot: usize, run: &SoloRun) -> Option<String> {
    let client = &setup.clients[slot];
    let how = match &run.ending {
        // Its own calls are rivals.
        _ if setup.programs[usize::from(client.program)].has_stand_ins() => return None,
        Ending::Ended(Outcome::Failed(error)) if !client.may_fail => format!("ends with the error “{error}”"),
        Ending::Ended(Outcome::Panicked(message)) => format!("panics with “{message}”"),
        _ => return None,
    };
    let sentence = format!("{} fails even when it runs alone and without faults: it {how}", client.name);
    Some(with_log(sentence, &run.logged))
}
