//! Records what the processes of a simulated run are given, and what they do.
//!
//! A world runs many drivers, and caches what they report. So each driver logs its place on its tape, and the log of a
//! step tells which turns belong to it.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::task::Poll;

use overtake_platform::sandbox;
use overtake_sim::program::machine::log;

use crate::instance::Launch;
use crate::turn::{Reaction, Turn};
use crate::{Command, Role};

const PREFIX: &str = "\0tape ";

/// One process, from its start.
#[derive(Clone)]
pub(super) struct Life {
    pub command: Command,
    pub launch: Launch,
    pub turns: Vec<(Turn, Arc<Reaction>)>,
}

struct Tapes {
    /// `None` unless a recording is under way.
    lives: Option<Vec<Life>>,
    /// The last start of each setup and check. A scenario runs its setup once, maybe before the recording.
    auxiliaries: Vec<(Command, Launch)>,
}

fn tapes() -> MutexGuard<'static, Tapes> {
    overtake_platform::internal_static! {
        static TAPES: Mutex<Tapes> = Mutex::new(Tapes { lives: None, auxiliaries: Vec::new() });
    }
    TAPES.lock().unwrap_or_else(PoisonError::into_inner)
}

/// While this exists, every process is recorded. Logs and outcomes then have no meaning, so no check may run.
#[non_exhaustive]
pub struct Recording;

impl Recording {
    /// Starts to record.
    pub fn start() -> Self {
        tapes().lives = Some(Vec::new());
        Self
    }

    /// The life of a client up to the step in which it has logged these lines.
    pub(super) fn life(&self, logged: &[String]) -> Option<Life> {
        let (index, len) = logged.iter().rev().find_map(|line| line.strip_prefix(PREFIX))?.split_once(' ')?;
        let mut life = tapes().lives.as_ref()?.get(index.parse::<usize>().ok()?)?.clone();
        life.turns.truncate(len.parse().ok()?);
        Some(life)
    }

    pub(super) fn auxiliary(&self, role: &Role) -> Option<(Command, Launch)> {
        tapes().auxiliaries.iter().find(|(command, _)| command.role == *role).cloned()
    }
}

impl Drop for Recording {
    fn drop(&mut self) {
        tapes().lives = None;
    }
}

/// The recorder of one driver.
pub struct Tape {
    index: usize,
    len: usize,
}

impl Tape {
    /// Returns `None` unless a recording is under way.
    pub fn start(command: &Command, launch: &Launch) -> Option<Self> {
        let mut tapes = tapes();
        if command.role != Role::Client {
            tapes.auxiliaries.retain(|(known, _)| known.role != command.role);
            tapes.auxiliaries.push((command.clone(), launch.clone()));
            return None;
        }
        let lives = tapes.lives.as_mut()?;
        lives.push(Life { command: command.clone(), launch: launch.clone(), turns: Vec::new() });
        Some(Self { index: lives.len() - 1, len: 0 })
    }

    pub fn push(&mut self, turn: Turn, reaction: Arc<Reaction>) {
        self.len += 1;
        sandbox::outside(|| {
            if let Some(life) = tapes().lives.as_mut().and_then(|lives| lives.get_mut(self.index)) {
                life.turns.push((turn, reaction));
            }
        });
    }

    /// Logs the place on the tape at the end of a poll.
    pub fn mark(&self, poll: Poll<Result<(), String>>) -> Poll<Result<(), String>> {
        let place = format!("{} {}", self.index, self.len);
        log(format!("{PREFIX}{place}"));
        // Histories with the same outcome would end in one state, which has only one log.
        poll.map(|_| Err(place))
    }
}
