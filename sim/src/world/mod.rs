//! Worlds: a service, clients that run programs, the wires between them, and the faults still allowed.
//!
//! A state is a short row of numbers: the budget, the service, one number per client. Each number stands
//! for an interned value, and what a step does to a value is worked out once and then looked up.

mod arrival;
mod calls;
mod client;
mod clock;
mod detail;
mod engine;
mod fairness;
mod imagined;
mod intern;
pub mod resource;
mod serve;
mod server_data;
mod services;
mod solo;
mod stable_hash;
mod started_waits;
mod step;
mod symmetry_and_renumbering;
mod view;

use std::any::Any;
use std::sync::{Arc, Mutex};

use overtake_platform::Refusal;

pub use crate::base::access_log as looks;
pub use crate::base::fault::{Budget, Fault};
#[doc(hidden)]
pub use crate::base::record::{Ignored, Life, Record, Shape};
pub use client::{CRASHED, Client, Flight, Frame, LateCall, Link};
#[doc(hidden)]
pub use clock::{Cuts, Selection, TimeBounds, seconds};
pub use detail::{Action, Detail, NODE_FIRST, UNPOLLED, Unanswered, server_name};
pub use engine::{Engine, EngineStats, StepFacts};
pub use imagined::Imagined;
pub use intern::{Interner, Memo, prefetch};
#[doc(hidden)]
pub use server_data::ServerData;
#[doc(hidden)]
pub use solo::{Ending, Solo, SoloRun};
pub use step::{Step, StepKind};
pub use view::{ClientView, View};

use crate::names::who;
use crate::program::{Automaton, Effort, Faults, Naming, Program, ProgramError};
use crate::stores::{Inner, Stores};
use crate::zookeeper::ZooKeeper;
use crate::zookeeper::ensemble::{Ensemble, Quirks};
pub use services::Services;

/// Stands, where the engine is asked for marks, for "the program has panicked".
pub const PANICKED: &str = "(panicked)";
/// Stands, where the engine is asked for marks, for "the program has ended with an error".
pub const FAILED: &str = "(failed)";

/// Most clients in one world.
pub const MOST_CLIENTS: usize = 12;

/// A client of a world.
#[derive(Clone, Debug)]
pub struct ClientSetup {
    /// The name in stories.
    pub name: String,
    /// Number of its program.
    pub program: u16,
    /// Whether faults may hit it.
    pub victim: bool,
    /// The mark that a client carries while faults may hit it; `None`: all the time. A dead process carries none and may be
    /// started again all the same.
    pub hit_while: Option<&'static str>,
    /// Whether its library registers its watches again on reconnecting (Java and Curator do, kazoo does not).
    pub resends_watches: bool,
    /// The server that it is attached to at the start.
    pub server: u8,
    /// Whether it may come back to another server than its first.
    pub roams: bool,
    /// Whether its library gives a session up by its own clock while it is disconnected (Curator, Java from 3.9.3, Rust),
    /// which may come before or after the server's.
    pub expires_locally: bool,
    /// Whether its program may end with an error: what it was asked to do may be impossible under the faults.
    pub may_fail: bool,
}

impl ClientSetup {
    /// A client like most: faults may hit it, it starts at the only server or the leader, and its library is Java's.
    pub fn new(name: impl Into<String>, program: u16) -> Self {
        Self {
            name: name.into(),
            program,
            victim: true,
            hit_while: None,
            resends_watches: true,
            server: 0,
            roams: true,
            expires_locally: false,
            may_fail: false,
        }
    }
}

/// What a world is made of.
#[derive(Clone, Debug)]
pub struct Setup {
    /// The service, without sessions.
    pub zookeeper: ZooKeeper,
    /// Servers beside the leader.
    pub followers: usize,
    /// What is wrong with servers and client libraries.
    pub quirks: Quirks,
    /// Whether there is a resource that the lock protects.
    pub resource: bool,
    /// The stores for data.
    pub stores: Stores,
    /// The programs.
    pub programs: Vec<Program>,
    /// The clients.
    pub clients: Vec<ClientSetup>,
    /// The faults.
    pub budget: Budget,
    /// What programs may do with names.
    pub naming: Naming,
    /// A call is one step (request, apply, reply), expiry is one step, as in the models of other checkers.
    pub calls_are_steps: bool,
    /// Whether zxids are kept. Without, nobody may look at them and nobody may reconnect.
    pub zxids: bool,
}

impl Setup {
    /// How often a client can see what only faults bring about. An expiry cuts the connection, too; the first attempt to connect again may
    /// fail like the connection; and a session can also end by the library's own clock.
    fn observable_faults(&self) -> Faults {
        let Budget { expiries, disconnects, elections, interrupts, timeouts, node_losses, node_restarts, .. } =
            self.budget;
        let many = u8::MAX;
        let cut = if self.followers > 0 { many } else { 2 * (expiries + disconnects + elections) };
        let by_itself = if self.clients.iter().any(|client| client.expires_locally) { cut } else { 0 };
        Faults {
            disconnected: cut,
            expired: expiries.saturating_add(by_itself),
            interrupted: interrupts,
            unanswered: if node_losses + node_restarts > 0 { many } else { timeouts },
        }
    }

    /// Whether a standalone server may still take writes whose connection is gone. Until a process has reached the server again, that
    /// makes a difference only if it can do something that others see: in a store or the resource, or by another life.
    pub fn takes_adrift(&self) -> bool {
        let Budget { disconnects, restarts, .. } = self.budget;
        let is_seen = restarts > 0 || disconnects > 0 && (self.resource || self.stores.any());
        is_seen && self.followers == 0 && !self.calls_are_steps
    }

    /// Whether there are stores, and no client has a session.
    pub fn only_stores(&self) -> bool {
        self.stores.any() && !self.programs.iter().any(Program::starts_connected)
    }
}

/// What may be left out of a search without changing a verdict.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Reductions {
    /// Names that only matter by order are renumbered.
    pub renumber: bool,
    /// Clients that run the same program are interchangeable.
    pub symmetry: bool,
    /// A silent delivery whose only effect is inside its client goes first, at once.
    pub deliver_first: bool,
    /// A name that has left the service is one constant. Sound only where calls are steps.
    pub forget_gone: bool,
}

impl Reductions {
    /// None: every state as it is.
    pub const NONE: Self = Self { renumber: false, symmetry: false, deliver_first: false, forget_gone: false };
    /// All that are sound in every world.
    pub const ALL: Self = Self { renumber: true, symmetry: true, deliver_first: true, forget_gone: false };
    /// Those under which the number of steps to a state stays what it was.
    pub const EXACT: Self = Self { renumber: true, symmetry: true, deliver_first: false, forget_gone: false };
}

/// A world, with the tables that its searches share.
#[derive(Debug)]
pub struct World {
    setup: Setup,
    automaton: Automaton,
    services: Interner<Services>,
    clients: Interner<Client>,
    frames: Interner<Frame>,
    outcomes: intern::Shared<engine::SharedOutcome>,
    initial: Vec<u32>,
    /// Set if clients and servers share a clock.
    timekeeping: Option<clock::Timekeeping>,
    /// The numbers of the `services` that no search has reached, because they are [`Imagined`].
    imagined_services: Mutex<Vec<u32>>,
    /// What the properties keep for as long as this world exists.
    attachment: Option<Arc<dyn Any + Send + Sync>>,
}

impl World {
    /// Builds the world and starts every program.
    ///
    /// # Panics
    /// When there are more than [`MOST_CLIENTS`] clients or none, or when faults that break a connection are
    /// allowed in a world without zxids.
    pub fn new(setup: Setup) -> Self {
        Self::build(setup, None)
    }

    /// Like [`new`](Self::new), with one clock for clients and servers. Every program's runner must support that.
    #[doc(hidden)]
    pub fn with_clock(mut setup: Setup, bounds: TimeBounds) -> Self {
        let declared = setup.stores.clone();
        setup.stores.start_clocks(clock::START);
        let mut world = Self::build(setup, Some(bounds));
        world.setup.stores = declared;
        let start = clock::Clock::new(world.setup.clients.len());
        world.initial.push(world.timekeeping().clocks.intern(start));
        world
    }

    fn build(setup: Setup, bounds: Option<TimeBounds>) -> Self {
        assert!(
            (1..=MOST_CLIENTS).contains(&setup.clients.len()),
            "a world has 1 to {MOST_CLIENTS} clients, this one has {}",
            setup.clients.len()
        );
        assert!(
            setup.zxids || setup.budget.disconnects + setup.budget.elections == 0,
            "connections can break in this world, so zxids must be kept"
        );
        let process_faults = setup.budget.crashes + setup.budget.timeouts + setup.budget.duplicates;
        if process_faults > 0 && setup.calls_are_steps && setup.stores.any() {
            Refusal::invalid_scenario(
                "an atomic call cannot be lost, late or duplicated",
                "remove `.calls_are_steps()`",
            )
            .raise();
        }
        let restarts = setup.budget.restarts > 0;
        let (dht, faults) = (setup.stores.dht.clone(), setup.observable_faults());
        let duplicates = setup.budget.duplicates > 0;
        let repeats = setup.budget.timeouts + setup.budget.duplicates + setup.budget.node_losses > 0;
        let programs =
            setup.programs.iter().map(|it| it.clone().with_stores(&setup.stores, repeats, duplicates)).collect();
        let new = if bounds.is_some() { Automaton::with_shared_clock } else { Automaton::new };
        let automaton = new(programs, setup.naming, restarts, dht, faults);
        Self { timekeeping: bounds.map(clock::Timekeeping::new), ..Self::with(setup, automaton) }
    }

    /// The same world, with states of programs that are known to go on in the same way taken for one. `None` when it could
    /// not be found out: a program's memory never repeats, or a program was caught breaking a rule.
    pub fn learnt(&self, effort: Effort, takes_alike: bool) -> Option<Self> {
        let automaton = self.automaton.learnt(effort, takes_alike)?;
        Some(Self::with(self.setup.clone(), automaton))
    }

    /// Whether a client has observed something of which nothing had been learnt, so that a search decides nothing yet.
    pub fn met_news(&self) -> bool {
        self.automaton.met_news()
    }

    fn with(setup: Setup, automaton: Automaton) -> Self {
        let followers = setup.followers;
        if followers > 0 && setup.calls_are_steps {
            Refusal::invalid_scenario("calls can be atomic only with one server", "remove `.calls_are_steps()`")
                .raise();
        }
        if setup.budget.elections > 0 && setup.calls_are_steps {
            Refusal::invalid_scenario("the server cannot restart when calls are atomic", "remove `.calls_are_steps()`")
                .raise();
        }
        let mut ensemble = Ensemble::new(setup.zookeeper.clone(), followers);
        let (services, clients) = (Interner::default(), Interner::default());
        let mut words = Vec::new();
        for (slot, client) in setup.clients.iter().enumerate() {
            if usize::from(client.server) > followers {
                let evidence = format!("{} is attached to server {}, which does not exist", client.name, client.server);
                Refusal::invalid_scenario(evidence, format!("add `.servers({})`", usize::from(client.server) + 1))
                    .raise();
            }
            if automaton.starts_connected(client.program) {
                ensemble.seed_session(who(slot, 1), client.server);
            }
            words.push(clients.intern(Client::start(&automaton, client.program, slot, 1, 0, client.server)));
        }
        let resource = setup.resource.then(Box::default);
        let (budget, faults) = setup.budget.pack();
        let stores = setup.stores.clone();
        let mut initial = vec![budget, services.intern(Services { ensemble, resource, stores, faults })];
        initial.extend(words);
        let (frames, outcomes) = Default::default();
        Self {
            setup,
            automaton,
            services,
            clients,
            frames,
            outcomes,
            initial,
            timekeeping: None,
            imagined_services: Mutex::default(),
            attachment: None,
        }
    }

    /// Keeps a value for the properties, which find it through their view.
    #[doc(hidden)]
    pub fn attach(&mut self, value: impl Any + Send + Sync) {
        self.attachment = Some(Arc::new(value));
    }

    /// The [attached](Self::attach) value.
    #[doc(hidden)]
    pub fn attachment<T: Any>(&self) -> Option<&T> {
        self.attachment.as_ref()?.downcast_ref()
    }

    /// Whether some state had a key in a store that may expire.
    pub fn ever_had_keys_that_expire(&self) -> bool {
        let expires = |inner: &Inner| inner.fault() == Some(Fault::KeyExpiry);
        let imagined = self.imagined_services.lock().expect("imagined services");
        let mut reached = (0..self.services.len() as u32).filter(|at| imagined.binary_search(at).is_err());
        reached.any(|at| self.services.get(at).stores.inner().iter().any(expires))
    }

    /// What the world is made of.
    pub fn setup(&self) -> &Setup {
        &self.setup
    }

    /// The programs as a table.
    pub fn automaton(&self) -> &Automaton {
        &self.automaton
    }

    /// The first rule that a program was caught breaking, if any.
    pub fn error(&self) -> Option<&ProgramError> {
        self.automaton.error()
    }

    /// The state at the start.
    pub fn initial(&self) -> &[u32] {
        &self.initial
    }

    /// A state as values.
    pub fn view<'a>(&'a self, words: &'a [u32]) -> View<'a> {
        View::new(self, words)
    }

    /// Bytes held by the tables that all searches share, roughly.
    pub fn bytes(&self) -> usize {
        let service = 4 * size_of::<Services>() + 1536;
        let client = 2 * size_of::<Client>() + 128;
        self.services.len() * service + self.clients.len() * client + self.automaton.bytes()
    }

    /// Number of distinct values of (services, clients).
    pub fn values(&self) -> (usize, usize) {
        (self.services.len(), self.clients.len())
    }
}
