//! The transition system: servers, clients, the messages in flight between them, and the remaining fault budget.
//!
//! A state is a short row of integers. The servers and each client are interned *values*, so the effect of a step on a
//! value is computed once and then cached. The files here define the values and what a step does to them. `engine/`
//! decides which steps and faults are enabled, applies them to rows, and has its own map. The rules of the servers are
//! in [`zookeeper`](crate::zookeeper) and in the crate `overtake-stores`.
//!
//! | subject | file |
//! |---|---|
//! | **States** | |
//! | the layout of a row, and its accessors | `state.rs` |
//! | the value of a client: its program's state and its calls in flight | `client.rs` |
//! | a client's connection to ZooKeeper, and its messages in flight | `connection.rs` |
//! | the value of all servers | `server_state.rs` |
//! | the fenced resource, and the history of calls, which are parts of that value | `resource.rs`, `call_log.rs` |
//! | the configuration; the initial state and [`Reductions`] | `config.rs`; this file |
//! | the interners, and the hash tables of the engine's caches | `intern.rs` |
//! | **Steps** | |
//! | the kinds of step, their arguments, which are faults, and their fairness classes | `step.rs` |
//! | how a request to ZooKeeper, a reconnect or a write to the resource changes the values | `zookeeper_effects.rs` |
//! | how a call to a store, its timeout or its duplicate changes the values | `store_effects.rs` |
//! | the inputs that can reach a client before it is polled | `arrival.rs` |
//! | the clock's value, its events, and how far time advances | `clock/` |
//! | the canonical order of clients, and the renumbering of ids | `symmetry_and_renumbering.rs` |
//! | whether a cycle satisfies a fairness class or renews a lease | `fairness.rs` |
//! | the waits that a step starts, for simulations in virtual time | `started_waits.rs` |
//! | **Reading states and steps** | |
//! | what a property can read | `view.rs`, `view/` |
//! | the text of a step in a trace | `trace_line.rs`; for the clock's steps, `clock/describe.rs` |
//! | the facts in that text, which are read from the state | `step_details.rs` |
//! | hashes that are the same in every run | `stable_hash.rs` |
//! | the servers' data without connections; the data that any step has changed | `server_data.rs`; `changes.rs` |
//! | **Runs outside a search** | |
//! | one client alone: setups, final checks and serial orders | `solo/` |
//! | repeating a run on a real server | `audit.rs` |
//! | randomised states, to detect vacuous properties | `random_states.rs` |

pub(crate) mod arrival;
mod audit;
pub(crate) mod call_log;
mod changes;
pub(crate) mod client;
pub(crate) mod clock;
mod config;
pub(crate) mod connection;
mod engine;
mod fairness;
mod intern;
mod random_states;
pub mod resource;
mod server_data;
pub(crate) mod server_state;
mod solo;
mod stable_hash;
mod started_waits;
pub(crate) mod state;
mod step;
mod step_details;
mod store_effects;
mod symmetry_and_renumbering;
mod trace_line;
mod view;
mod zookeeper_effects;

use std::any::Any;
use std::sync::{Arc, Mutex};

use overtake_platform::Refusal;

pub use client::CRASHED;
#[doc(hidden)]
pub use client::{AbandonedCall, CallStatus};
#[doc(hidden)]
pub use clock::Ticks;
pub use clock::{Cuts, Selection, TimeBounds, seconds};
#[doc(hidden)]
pub use config::Config;
pub use config::{ClientSetup, Setup};
pub use connection::{Frame, Link};
pub use engine::{Engine, EngineStats, StepFacts};
pub use intern::{Interner, Memo, prefetch};
pub use overtake_base::access_log as looks;
pub use overtake_base::fault::{Budget, Fault};
#[doc(hidden)]
pub use overtake_base::identified;
#[doc(hidden)]
pub use overtake_base::record::{ANY_ID, Ignored, Life, Record, Sequence, Shape, UUID_TAIL};
pub use random_states::Imagined;
#[doc(hidden)]
pub use server_data::ServerData;
#[doc(hidden)]
pub use solo::{Ending, Interleavings, Measures, Solo, SoloRun};
pub use step::{Step, StepKind};
pub use trace_line::{Action, Detail, NODE_FIRST, UNPOLLED, Unanswered, server_name};
pub use view::{ClientView, View};

use crate::names::who;
use crate::program::{Automaton, Effort, End, ProgramError};
pub use crate::released::{Client, Flight, LateCall, Services};
use crate::zookeeper::ensemble::Ensemble;
use client::ClientState;
use overtake_stores::HashTable;
use overtake_stores::server::AnyEvent;
use server_state::ServerState;
use state::{Row, new_row};

/// A pseudo-mark that the engine reports for a program that has panicked.
pub const PANICKED: &str = "(panicked)";
/// A pseudo-mark that the engine reports for a program that has returned an error.
pub const FAILED: &str = "(failed)";

/// The maximum number of clients in a world.
pub const MOST_CLIENTS: usize = 12;

/// The state-space reductions of a search. They do not change its verdict.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Reductions {
    /// Renumbers ids of which only the order matters.
    pub renumber: bool,
    /// Symmetry reduction: clients that run the same program are interchangeable.
    pub symmetry: bool,
    /// Partial-order reduction: an invisible delivery that affects only its own client precedes all other steps.
    pub deliver_first: bool,
    /// Replaces the names of deleted nodes with one constant. This is sound only if calls are atomic steps.
    pub forget_gone: bool,
}

impl Reductions {
    /// No reductions.
    pub const NONE: Self = Self { renumber: false, symmetry: false, deliver_first: false, forget_gone: false };
    /// All reductions that are sound in every world.
    pub const ALL: Self = Self { renumber: true, symmetry: true, deliver_first: true, forget_gone: false };
    /// The reductions that preserve the number of steps to each state.
    pub const EXACT: Self = Self { renumber: true, symmetry: true, deliver_first: false, forget_gone: false };
}

/// A transition system, with the tables that its searches share.
#[derive(Debug)]
pub struct World {
    setup: Config,
    automaton: Automaton,
    services: Interner<ServerState>,
    clients: Interner<ClientState>,
    frames: Interner<Frame>,
    outcomes: engine::Outcomes,
    initial: Vec<u32>,
    /// Set if clients and servers share a clock.
    timekeeping: Option<clock::Timekeeping>,
    workers: clock::Workers,
    /// The ids of the `services` that no search has reached, because they are [`Imagined`].
    imagined_services: Mutex<Vec<u32>>,
    /// What the properties keep for as long as this world exists.
    attachment: Option<Arc<dyn Any + Send + Sync>>,
    /// The data that clients have changed, if that is collected.
    changes: Option<Box<changes::Changes>>,
}

// An unoptimised check has some 200 copies of a world in its frames, and a test's thread has a stack of 2 MiB.
const _: () = assert!(size_of::<World>() <= 4096);

impl World {
    /// Builds the world and starts every program.
    ///
    /// # Panics
    /// If there are more than [`MOST_CLIENTS`] clients or none, or if faults that break a connection are
    /// allowed in a world without zxids.
    pub fn new(setup: Setup) -> Self {
        Self::configured(setup.into())
    }

    /// Like [`new`](Self::new), with any kind of server.
    #[doc(hidden)]
    pub fn configured(config: Config) -> Self {
        Self::build(config, None, None)
    }

    /// Like [`new`](Self::new), with one clock for clients and servers. Every program's runner must support that.
    #[doc(hidden)]
    pub fn with_clock(setup: Setup, bounds: TimeBounds) -> Self {
        Self::with_clock_until(setup.into(), bounds, None)
    }

    /// Like [`with_clock`](Self::with_clock). The end applies to the starts of the programs, too.
    #[doc(hidden)]
    pub fn with_clock_until(mut setup: Config, bounds: TimeBounds, end: Option<End>) -> Self {
        let declared = setup.stores.clone();
        setup.stores.start_clocks(clock::START);
        let mut world = Self::build(setup, Some(bounds), end);
        world.setup.stores = declared;
        let (untimed, count) = (&world.initial, world.client_count());
        let start = world.timekeeping().clocks.intern(clock::Clock::new(count));
        world.initial = new_row(untimed.budget(), untimed.services(), untimed.clients(count), Some(start));
        if world.setup.ticks.are_on() {
            world.initial = Engine::new(&world, Reductions::NONE).initial_at(Ticks::START_TIME);
        }
        world
    }

    fn build(setup: Config, bounds: Option<TimeBounds>, end: Option<End>) -> Self {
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
        if process_faults > 0 && setup.calls_are_steps && setup.has_stores() {
            Refusal::invalid_scenario(
                "an atomic call cannot be lost, late or duplicated",
                "remove `.calls_are_steps()`",
            )
            .raise();
        }
        let restarts = setup.budget.restarts > 0;
        let (dht, faults) = (setup.stores.of::<HashTable>().cloned(), setup.observable_faults());
        let duplicates = setup.budget.duplicates > 0;
        let repeats = setup.budget.timeouts + setup.budget.duplicates + setup.budget.node_losses > 0;
        let programs =
            setup.programs.iter().map(|it| it.clone().with_stores(&setup.stores, repeats, duplicates)).collect();
        let new = if bounds.is_some() { Automaton::with_shared_clock } else { Automaton::new };
        let automaton = new(programs, setup.naming, restarts, dht, faults);
        end.into_iter().for_each(|end| automaton.ends(end));
        let timekeeping = bounds.map(Selection::unlimited).map(clock::Timekeeping::new);
        Self { timekeeping, ..Self::with(setup, automaton) }
    }

    /// Returns a copy of the world in which equivalent client states are merged. Returns `None` if the equivalence
    /// could not be established, because a program's state never repeats or a program is not checkable.
    pub fn learnt(&self, effort: Effort, takes_alike: bool) -> Option<Self> {
        let automaton = self.automaton.learnt(effort, takes_alike)?;
        Some(Self::with(self.setup.clone(), automaton))
    }

    /// Whether a client has made an observation that the learnt classes do not cover. The search is then not
    /// conclusive.
    pub fn met_news(&self) -> bool {
        self.automaton.met_news()
    }

    fn with(setup: Config, automaton: Automaton) -> Self {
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
        let mut client_ids = Vec::new();
        for (slot, client) in setup.clients.iter().enumerate() {
            if usize::from(client.server) > followers {
                let evidence = format!("{} is attached to server {}, which does not exist", client.name, client.server);
                Refusal::invalid_scenario(evidence, format!("add `.servers({})`", usize::from(client.server) + 1))
                    .raise();
            }
            if automaton.starts_connected(client.program) {
                ensemble.seed_session(who(slot, 1), client.server);
            }
            client_ids.push(clients.intern(ClientState::start(&automaton, client.program, slot, 1, 0, client.server)));
        }
        let resource = setup.resource.then(Box::default);
        let (budget, faults) = setup.budget.pack();
        let (mut stores, call_log) = (setup.stores.clone(), setup.records_calls.then(Box::default));
        let overseer = automaton.overseer();
        stores.iter_mut().for_each(|server| server.oversee(&overseer));
        let servers = ServerState {
            ensemble,
            resource,
            stores,
            faults,
            footprints: Default::default(),
            call_log,
            view: Default::default(),
        };
        let initial = new_row(budget, services.intern(servers), &client_ids, None);
        Self {
            workers: clock::Workers::of(&setup),
            setup,
            automaton,
            services,
            clients,
            frames: Interner::default(),
            outcomes: engine::Outcomes::default(),
            initial,
            timekeeping: None,
            imagined_services: Mutex::default(),
            attachment: None,
            changes: None,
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

    /// Whether any state visited so far had a key that can expire.
    pub fn ever_had_keys_that_expire(&self) -> bool {
        let expires = |event: &AnyEvent| event.fault() == Some(Fault::KeyExpiry);
        let imagined = self.imagined_services.lock().expect("imagined services");
        let mut reached = (0..self.services.len() as u32).filter(|at| imagined.binary_search(at).is_err());
        reached.any(|at| self.services.get(at).stores.events().iter().any(expires))
    }

    /// The world's configuration.
    pub fn setup(&self) -> &Setup {
        &self.setup
    }

    /// Like [`setup`](Self::setup), with every kind of server.
    #[doc(hidden)]
    pub fn config(&self) -> &Config {
        &self.setup
    }

    #[inline]
    pub(crate) fn client_count(&self) -> usize {
        self.setup.clients.len()
    }

    /// The cache of the clients' transitions.
    pub fn automaton(&self) -> &Automaton {
        &self.automaton
    }

    /// The first reason found why a program cannot be checked, if any.
    pub fn error(&self) -> Option<&ProgramError> {
        self.automaton.error()
    }

    /// The initial state.
    pub fn initial(&self) -> &[u32] {
        &self.initial
    }

    /// Returns a view of a state.
    pub fn view<'a>(&'a self, row: &'a [u32]) -> View<'a> {
        View::new(self, row)
    }

    /// The approximate size in bytes of the tables that all searches share.
    pub fn bytes(&self) -> usize {
        let service = 4 * size_of::<ServerState>() + 1536;
        let client = 2 * size_of::<ClientState>() + 128;
        self.services.len() * service + self.clients.len() * client + self.automaton.bytes()
    }

    /// The number of distinct server states and of distinct client states.
    pub fn values(&self) -> (usize, usize) {
        (self.services.len(), self.clients.len())
    }
}
