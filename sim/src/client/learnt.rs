//! Facts that earlier runs have revealed about a program. They decide how later runs are set up.

use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

/// What was learnt of a program, by which it is run from then on.
#[derive(Debug, Default)]
pub(crate) struct Learnt {
    draws: AtomicBool,
    starts: AtomicBool,
    /// Whether it was given random numbers that are no ids.
    has_drawn: AtomicBool,
    /// Whether a timer of its own ran while it waited for an answer.
    has_hurried: AtomicBool,
    /// Whether it waited for a write after all but its background tasks had ended.
    pub writes_late: AtomicBool,
    /// Whether what a process draws once, for all of its life, is there.
    has_begun: AtomicBool,
    /// The texts in the form of a random UUID that it has sent, each with the random numbers that it was given then.
    uuids: Mutex<Vec<(String, u64)>>,
    /// Those that are the same with other random numbers.
    constants: Mutex<Vec<String>>,
    /// How many of its runs were given hash maps in another order, and whether that showed.
    turned: AtomicU64,
    has_turned: AtomicBool,
    /// Which stream of random numbers it is given.
    pub stream: AtomicU64,
}

impl Learnt {
    /// It makes something of random numbers that cannot be renamed, so each client is given others.
    pub fn draws(&self) -> bool {
        self.draws.load(Ordering::Relaxed)
    }

    /// It matters with which branch a `select!` begins, so that is a choice of the search.
    pub fn starts(&self) -> bool {
        self.starts.load(Ordering::Relaxed)
    }

    /// Whether it draws random numbers that are no ids, whatever it makes of them.
    pub fn has_drawn(&self) -> bool {
        self.has_drawn.load(Ordering::Relaxed)
    }

    /// Whether it would have done something else if an answer had taken longer.
    pub fn has_hurried(&self) -> bool {
        self.has_hurried.load(Ordering::Relaxed)
    }

    pub fn note_hurry(&self) {
        self.has_hurried.store(true, Ordering::Relaxed);
    }

    pub fn note_drawn(&self) {
        self.has_drawn.store(true, Ordering::Relaxed);
    }

    /// Whether this is the first time that it is asked.
    pub fn begins(&self) -> bool {
        !self.has_begun.swap(true, Ordering::Relaxed)
    }

    /// How many of the ids that it has sent are not made of random numbers.
    pub fn constants(&self) -> usize {
        self.constants.lock().expect("constants").len()
    }

    pub fn is_drawn(&self, uuid: &str, numbers: u64) -> bool {
        let mut constants = self.constants.lock().expect("constants");
        if constants.iter().any(|known| known == uuid) {
            return false;
        }
        let mut uuids = self.uuids.lock().expect("ids");
        match uuids.iter().find(|known| known.0 == uuid) {
            Some(known) if known.1 != numbers => {
                constants.push(uuid.into());
                false
            }
            Some(_) => true,
            None => {
                uuids.push((uuid.into(), numbers));
                true
            }
        }
    }

    /// Whether its hash maps are still to be tried in another order.
    pub fn turns_maps(&self) -> bool {
        const MOST: u64 = 60;
        self.turned.fetch_add(1, Ordering::Relaxed) < MOST
    }

    /// Whether it matters in which order its hash maps are.
    pub fn has_turned(&self) -> bool {
        self.has_turned.load(Ordering::Relaxed)
    }

    /// It does, so each client is given another one.
    pub fn learn_orders(&self) {
        self.has_turned.store(true, Ordering::Relaxed);
        self.learn_draws();
    }

    pub fn learn_draws(&self) {
        self.draws.store(true, Ordering::Relaxed);
    }

    pub fn learn_starts(&self) {
        self.starts.store(true, Ordering::Relaxed);
    }
}
