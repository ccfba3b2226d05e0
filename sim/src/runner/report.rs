//! The output of a run.

use overtake_platform::environment::Usage;
use smallvec::SmallVec;

use super::history::History;
use super::live_client::LocalTime;
use super::snapshot::Value;
use super::state::ProgramState;
use crate::names::who;

/// The state in which a run ended, with the concrete ids that the run used.
#[derive(Clone, Debug, PartialEq)]
pub struct RunReport {
    pub(crate) key: ProgramState,
    /// The positions, among the key's operations, of the requests sent since the last observation.
    pub(crate) sent: SmallVec<[u8; 2]>,
    /// How many local operations (timers, work, choices) were started since the last observation.
    pub(crate) made: u8,
    /// The lines logged since the last observation.
    pub(crate) logged: Vec<String>,
    /// For each operation that was pending when the last observation arrived, its position now.
    pub(crate) places: Vec<Option<u8>>,
    /// The inputs that the client used besides its observations.
    pub(crate) usage: Usage,
    pub(crate) time: LocalTime,
}

impl RunReport {
    pub(super) fn new(key: ProgramState, sent: SmallVec<[u8; 2]>, made: u8) -> Self {
        Self {
            key,
            sent,
            made,
            logged: Vec::new(),
            places: Vec::new(),
            usage: Usage::default(),
            time: LocalTime::default(),
        }
    }

    /// Adds every id that the client may know by now, whether or not it was found in the snapshot.
    pub(crate) fn with_names(mut self, history: &History) -> Self {
        let seqs = history.seq.iter().map(|v| Value::Seq(*v as i32));
        let zxids = history.zxid.iter().map(|v| Value::Zxid(*v as u32));
        let owners = history.who.iter().map(|slot| Value::OwnerId(who((*slot).into(), 0)));
        let all = seqs.chain(zxids).chain(owners).enumerate().map(|(at, name)| (at as u64 | 5 << 32, name));
        self.key.memory.iter_mut().for_each(|memory| memory.names.extend(all.clone()));
        self
    }

    /// The part of the report that the world can observe.
    pub(crate) fn seen(&self) -> Self {
        Self::new(self.key.seen(), self.sent.clone(), self.made)
    }
}
