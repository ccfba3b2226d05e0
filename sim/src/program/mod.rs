//! Programs as automata: what a client's code has observed is all that it can be.
//!
//! A [`Program`] is the `async fn` of one client. It sees the world through its [`Context`] only, so it
//! is a function of its history of observations. The [`Automaton`] runs it once for each history that
//! is new, hash-conses the outcomes into numbered nodes, and answers every later visit from a table.

mod automaton;
mod beside;
mod bind;
mod canonical_end;
mod classes;
mod client;
mod context;
mod history;
pub mod machine;
mod node;
mod ops;
mod panics;
mod run;
mod stores;
mod stuck;
mod table;
mod uuids;
mod wake;

use std::fmt;
use std::future::Future;
use std::pin::Pin;
use std::sync::Arc;

pub use automaton::{Automaton, Step, local_ops};
pub use bind::{Bind, OWN};
pub use classes::Effort;
pub use client::{SimWatch, SimZooKeeper};
pub use context::{Context, JoinHandle, SimResource};
pub use node::{Mark, NodeKey, Obs, OpView, Outcome, Unread};
pub use stores::{SimDocuments, SimHashTable, SimQueues, SimSearch};
pub use table::{End, Faults, Naming, NodeId};

use self::stores::Service;
use crate::heap::Captured;
use crate::stores::{Redis, Stores};

/// What a program ends with: nothing, or a result whose error is reported as a failure.
pub trait ProgramResult {
    /// `Err` carries the reason why the program gave up.
    fn into_outcome(self) -> Result<(), String>;
}

impl ProgramResult for () {
    fn into_outcome(self) -> Result<(), String> {
        Ok(())
    }
}

impl<E: fmt::Display> ProgramResult for Result<(), E> {
    fn into_outcome(self) -> Result<(), String> {
        self.map_err(|e| e.to_string())
    }
}

type Body = dyn Fn(Context) -> Pin<Box<dyn Future<Output = Result<(), String>>>> + Send + Sync;

/// The code of one client, ready to be run from its start as often as needed.
#[derive(Clone)]
pub struct Program {
    name: Arc<str>,
    body: Arc<Body>,
    captured: Arc<Captured>,
    connected: bool,
    absent: u8,
    redis: usize,
    fails_over: bool,
    nodes: usize,
    deployment: stores::Deployment,
    machine: Option<machine::Machine>,
    /// What was learnt of how to run it.
    learnt: Arc<machine::Learnt>,
}

impl Program {
    /// Wraps an `async fn(Context)`.
    pub fn new<F, Fut>(name: impl Into<Arc<str>>, body: F) -> Self
    where
        F: Fn(Context) -> Fut + Send + Sync + 'static,
        Fut: Future + 'static,
        Fut::Output: ProgramResult,
    {
        let body = Arc::new(body);
        Self {
            name: name.into(),
            captured: Arc::new(Captured::of(&*body)),
            body: Arc::new(move |ctx| {
                let future = body(ctx);
                Box::pin(async move { future.await.into_outcome() })
            }),
            connected: true,
            absent: 0,
            redis: 0,
            fails_over: false,
            nodes: 0,
            deployment: stores::Deployment::default(),
            machine: None,
            learnt: Arc::default(),
        }
    }

    /// There is no ZooKeeper for it.
    pub fn without_zookeeper(self) -> Self {
        self.without(Service::ZooKeeper, true).unconnected()
    }

    pub(crate) fn has_zookeeper(&self) -> bool {
        self.absent & 1 << Service::ZooKeeper as u8 == 0
    }

    /// Knows which stores there are, and whether calls to them may be sent again.
    pub(crate) fn with_stores(mut self, stores: &Stores, repeats: bool, duplicates: bool) -> Self {
        self.redis = stores.redis.len();
        self.fails_over = stores.redis.iter().any(Redis::has_replica);
        self.nodes = stores.dht.as_ref().map_or(0, |table| table.nodes().len());
        self.deployment = stores::Deployment::new(stores, repeats, duplicates);
        self.without(Service::HashTable, stores.dht.is_none())
            .without(Service::Documents, stores.documents.is_none())
            .without(Service::Queues, stores.messages.is_none())
            .without(Service::Search, stores.search.is_none())
            .without(Service::Redis, stores.redis.is_empty())
    }

    fn without(mut self, service: Service, absent: bool) -> Self {
        self.absent |= u8::from(absent) << service as u8;
        self
    }

    /// Starts without a session; the program opens one itself.
    pub fn unconnected(mut self) -> Self {
        self.connected = false;
        self
    }

    /// Runs on a machine of its own, with a runtime and libraries.
    pub fn on(self, machine: machine::Machine) -> Self {
        Self { machine: Some(machine), ..self }
    }

    /// Whether it matters in which order its hash maps are: each client then has an order of its own.
    pub fn orders_maps(&self) -> bool {
        self.learnt.has_turned()
    }

    /// Whether it was seen to draw random numbers other than ids. Then each client needs a program of its own, since each draws others.
    pub fn draws_numbers(&self) -> bool {
        self.learnt.draws()
    }

    /// The same program with other random numbers from now on, if it was seen to draw any.
    pub fn draw_others(&self) {
        self.learnt.stream.fetch_add(1, std::sync::atomic::Ordering::Relaxed);
    }

    /// An independent copy that draws from this stream of random numbers; `None` if the program has drawn none.
    #[doc(hidden)]
    pub fn with_stream(&self, stream: u64) -> Option<Self> {
        if !self.learnt.has_drawn() && !self.learnt.draws() {
            return None;
        }
        let copy = Self { learnt: Arc::default(), ..self.clone() };
        copy.learnt.learn_draws();
        copy.learnt.stream.store(stream, std::sync::atomic::Ordering::Relaxed);
        Some(copy)
    }

    /// Whether a background task was seen to write after the program had returned.
    pub fn writes_after_its_end(&self) -> bool {
        self.learnt.writes_late.load(std::sync::atomic::Ordering::Relaxed)
    }

    /// Whether the program finds a session open when it starts.
    pub fn starts_connected(&self) -> bool {
        self.connected
    }

    /// The name that messages use.
    pub fn name(&self) -> &str {
        &self.name
    }

    fn start(&self, ctx: Context) -> Pin<Box<dyn Future<Output = Result<(), String>>>> {
        match self.machine {
            None => (self.body)(ctx),
            Some(machine) => {
                let body = self.body.clone();
                machine(ctx, Box::new(move |ctx| body(ctx)))
            }
        }
    }
}

impl fmt::Debug for Program {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Program").field(&self.name).finish()
    }
}

/// A program that breaks the rules under which a table may stand for it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ProgramError {
    /// Two runs on one history ended differently.
    NotDeterministic {
        /// The program.
        program: String,
        /// The last observation of the history.
        observation: String,
        /// What the first run did.
        first: String,
        /// What the second run did.
        second: String,
    },
    /// The program changes what its closure has captured.
    ChangesCaptured {
        /// The program.
        program: String,
    },
    /// The program goes on differently with another clock or other random numbers.
    DependsOnSurroundings {
        /// The program.
        program: String,
        /// The last observation of the history.
        observation: String,
        /// It has looked at the clock.
        clock: bool,
        /// What the first run did.
        first: String,
        /// What the second run did.
        second: String,
    },
    /// The program looks at more of a name than equality and order.
    LooksIntoNames {
        /// The program.
        program: String,
        /// The last observation of the history.
        observation: String,
        /// What it did with the numbers of the first run.
        first: String,
        /// What it did with other numbers in the same order.
        second: String,
    },
    /// The check was to end: its time is over, or it was interrupted.
    Stopped,
    /// Something was learnt of a program, by which it has to be run from now on: search again.
    LearntMore {
        /// The program.
        program: String,
    },
    /// The program needs more than a world can hold.
    Limit {
        /// The program.
        program: String,
        /// Of what.
        what: String,
    },
    /// The program asks for a service that the world does not have.
    Absent {
        /// The program.
        program: String,
        /// Which, and what to do.
        what: String,
    },
    /// A client opened more sessions than a world can name.
    TooManySessions {
        /// The program.
        program: String,
    },
    /// A thread on which no program runs has woken one.
    WokenFromOutside {
        /// The program.
        program: String,
    },
    /// The program went on and on without waiting for anything.
    NeverRests {
        /// The program.
        program: String,
        /// The last observation of the history.
        observation: String,
    },
}

impl fmt::Display for ProgramError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::NotDeterministic { program, observation, first, second } => write!(
                f,
                "program {program:?} is not deterministic: after {observation} one run did {first}, the same run again did {second}; \
                 clients may share nothing but the world (statics, channels, an Arc that several hold), and take time, randomness and ids from \
                 the Context"
            ),
            Self::DependsOnSurroundings { program, observation, clock, first, second } => write!(
                f,
                "program {program:?} depends on {}: after {observation} it did {first}, and {second} with another; {}",
                if *clock {
                    "the machine's clock or the process id"
                } else {
                    "random numbers, or on the order of a hash map or of addresses"
                },
                if *clock {
                    "take time from the Context (sleep), so that the search decides when it is over"
                } else {
                    "take ids and choices from the Context, sort what comes out of a hash map, and say `biased;` in tokio's select! (on other systems than \
                     Linux on x86-64 also select_biased! for that of futures); if it takes its own ids to pieces, say literal_owners() in the scenario"
                }
            ),
            Self::LooksIntoNames { program, observation, first, second } => write!(
                f,
                "program {program:?} depends on more than the order of sequence numbers and zxids and the equality of owners: after {observation} it did {first}, \
                 with other numbers in the same order it did {second}; compare names only, or say literal_numbers() or literal_owners() (and zxids() if it reads them) in the scenario"
            ),
            Self::ChangesCaptured { program } => write!(
                f,
                "program {program:?} is not deterministic: it changes a value that its closure has captured (an atomic, a mutex, a OnceLock), which all runs of all its \
                 clients share; make the value inside the closure or finish it beforehand, and show facts to properties with marks"
            ),
            Self::Stopped => write!(f, "the check was to end"),
            Self::LearntMore { program } => {
                write!(f, "something was learnt of program {program:?}, by which it has to be run: search again")
            }
            Self::Limit { program, what } => write!(f, "program {program:?} came to a limit of the checker: {what}"),
            Self::Absent { program, what } => write!(f, "program {program:?} asks for {what} to the scenario"),
            Self::TooManySessions { program } => write!(
                f,
                "program {program:?} opens more than 15 sessions in one run; put a bound on the loop in which it connects"
            ),
            Self::WokenFromOutside { program } => write!(
                f,
                "program {program:?} was woken by another thread, whose steps nobody controls; let it use tasks \
                 (Context::spawn_task), or check threads with overtake::threads"
            ),
            Self::NeverRests { program, observation } => write!(
                f,
                "program {program:?} goes on forever without waiting for anything after {observation}; let it await something in its loop"
            ),
        }
    }
}

impl std::error::Error for ProgramError {}
