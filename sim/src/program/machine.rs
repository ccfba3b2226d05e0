//! Programs that run on a machine of their own: production code with its runtime and its libraries.
//!
//! The machine itself is in the crate `overtake-host`. Here is what it needs of the simulator.

use std::cell::RefCell;
use std::pin::Pin;
use std::rc::Rc;
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use overtake_recipes::Environment;

use super::context::Context;
use super::ops::Inner;
pub use super::panics::take_panic;
use super::uuids;
pub use crate::heap::{STILL, Variables, days_ahead, is_on_machine, other_start, pass};

/// What a program comes to.
pub type Ends = Pin<Box<dyn Future<Output = Result<(), String>>>>;

/// The code of a program, to be called on the machine.
pub type Code = Box<dyn FnOnce(Context) -> Ends>;

/// Runs the code of a program until nothing moves, each time it is polled.
pub type Machine = fn(Context, Code) -> Ends;

/// What was learnt of a program, by which it is run from then on.
#[derive(Debug, Default)]
pub(super) struct Learnt {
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

/// Where real servers are.
#[derive(Clone, Debug, Default)]
pub struct RealServers {
    /// URLs of Redis servers.
    pub redis: Vec<String>,
    /// `host:port` of ZooKeeper servers, with commas between.
    pub zookeeper: Option<String>,
    /// The URL of a MongoDB server.
    pub mongodb: Option<String>,
    /// `host:port` of memcached servers.
    pub memcached: Vec<String>,
}

impl RealServers {
    /// What a program is given that runs outside of all worlds, with its own runtime, against these servers: the code is the same.
    /// Marks are kept for nobody, and work takes no time.
    pub fn host(self) -> Context {
        Context::new(Rc::new(RefCell::new(Inner { real: Some(self), ..Inner::default() })))
    }
}

/// Puts unique ids of its client in place of the UUIDs that the program on this thread has made of random numbers, in what it sends or shows.
pub fn inside(frame: &mut [u8]) {
    if let Some(inner) = RUNNING.with_borrow(Clone::clone) {
        uuids::inside(&inner, frame);
    }
}

/// Puts the program's own UUIDs back into what it is told.
pub fn outside(frame: &mut [u8]) {
    RUNNING.with_borrow(|running| running.iter().for_each(|inner| uuids::outside(&inner.borrow(), frame)));
}

/// Keeps a line that the program's code has logged, for whoever tells what happened.
pub fn log(line: String) {
    RUNNING.with_borrow(|running| running.iter().for_each(|inner| inner.borrow_mut().logged.push(line.clone())));
}

thread_local! {
    /// The run that goes on on this thread.
    static RUNNING: RefCell<Option<Rc<RefCell<Inner>>>> = const { RefCell::new(None) };
}

/// While it lives, ids are drawn from the run.
pub(super) struct Running;

impl Running {
    pub fn new(inner: Rc<RefCell<Inner>>) -> Self {
        RUNNING.set(Some(inner));
        Self
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        RUNNING.take();
    }
}

/// A unique id as bytes, the last first: a UUID that the crate `uuid` makes of them has the text of [`Environment::unique_id`].
pub(super) fn unique_bytes() -> [u8; 16] {
    let inner = RUNNING.with_borrow(Clone::clone).expect("a program runs");
    let id = Context::new(inner).unique_id().replace('-', "");
    std::array::from_fn(|at| u8::from_str_radix(&id[30 - 2 * at..][..2], 16).expect("hexadecimal digits"))
}
