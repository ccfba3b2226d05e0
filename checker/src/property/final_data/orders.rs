//! Runs clients serially, and caches the final data of each sequence.

use overtake_sim::program::ProgramError;
use overtake_sim::world::{Ending, Ignored, ServerData, Solo};
use rustc_hash::FxHashMap;

use super::check::with_log;
use super::compare::Contents;

/// A client that polls this often in vain, with nothing pending, waits for another client.
const PATIENCE: u32 = 128;

/// One element of a serial order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum Turn {
    /// The client at this slot runs to its end.
    Run(usize),
    /// Time passes until this number of milliseconds after the start.
    WaitUntil(u64),
}

pub(super) struct Orders {
    solo: Solo,
    ignored: Ignored,
    /// The first is the initial data.
    outcomes: Vec<(ServerData, Contents)>,
    indices: FxHashMap<ServerData, usize>,
    /// `None` if the client does not end.
    edges: FxHashMap<(usize, Turn), Option<usize>>,
    /// The slot of the first client that did not end, and why.
    pub first_hang: Option<(usize, String)>,
}

impl Orders {
    pub fn new(solo: Solo, initial: ServerData, ignored: Ignored) -> Self {
        let (outcomes, indices, edges) = Default::default();
        let mut orders =
            Self { solo: solo.with_patience(PATIENCE), ignored, outcomes, indices, edges, first_hang: None };
        orders.intern(initial);
        orders
    }

    /// Returns the final data of the turns, or `None` if a client does not end.
    pub fn outcome(&mut self, turns: &[Turn]) -> Result<Option<&Contents>, ProgramError> {
        let mut at = 0;
        for &turn in turns {
            if !self.edges.contains_key(&(at, turn)) {
                let next = self.take(at, turn)?.map(|data| self.intern(data));
                self.edges.insert((at, turn), next);
            }
            let Some(next) = self.edges[&(at, turn)] else { return Ok(None) };
            at = next;
        }
        Ok(Some(&self.outcomes[at].1))
    }

    fn take(&mut self, from: usize, turn: Turn) -> Result<Option<ServerData>, ProgramError> {
        let data = &self.outcomes[from].0;
        let (slot, run) = match turn {
            Turn::WaitUntil(time) => return Ok(Some(data.clone().at(time))),
            Turn::Run(slot) => (slot, self.solo.run(slot, data)?),
        };
        let why = match run.ending {
            Ending::Ended(_) => return Ok(Some(run.data)),
            Ending::Hangs(why) => why,
            Ending::Cut => format!("it is still running after {} steps", Solo::MAX_STEPS),
        };
        self.first_hang.get_or_insert_with(|| (slot, with_log(why, &run.logged)));
        Ok(None)
    }

    fn intern(&mut self, data: ServerData) -> usize {
        *self.indices.entry(data).or_insert_with_key(|data| {
            self.outcomes.push((data.clone(), Contents::new(data, &self.ignored)));
            self.outcomes.len() - 1
        })
    }
}
