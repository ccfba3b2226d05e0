//! Scenarios: clients, servers, fault bounds, properties and the expected verdict.

mod auxiliary;
mod background;
mod error;
mod faults;
mod final_data;
mod properties;
mod requirements;
mod runners;
mod setup;
mod stores;
mod time;
#[doc(hidden)]
pub mod time_flags;
mod validate;
mod world;

use std::fmt;

use overtake_platform::advice::Source;
use overtake_recipes::CreateMode;
use overtake_sim::program::machine::Machine;
use overtake_sim::program::{Context, Naming, Program, ProgramResult};
use overtake_sim::runner::Shortcuts;
use overtake_sim::world::ClientSetup;
use overtake_sim::zookeeper::ensemble::Quirks;

use self::error::Mistake;
pub(crate) use self::error::ScenarioError;
use self::faults::FaultSettings;
use self::final_data::FinalDataSettings;
use self::setup::SetupSettings;
use self::stores::StoreSettings;
pub(crate) use self::time::TimeSettings;
#[doc(hidden)]
pub use crate::plan::bounds::Policy;
use crate::plan::bounds::experiment;
use crate::property::{Property, no_program_fails, no_program_panics};

/// Starts building a scenario. It has no clients and no faults yet, and checks only that no program panics or fails.
pub fn scenario(name: impl Into<String>) -> Scenario {
    experiment::start();
    let properties = vec![no_program_panics(), no_program_fails()];
    Scenario { name: name.into(), servers: 1, properties, subject: "scenarios", ..Scenario::default() }
}

/// The maximum number of ZooKeeper servers in a scenario.
pub const MOST_SERVERS: usize = 5;

/// How many properties every scenario has: those that say how programs end.
const EVERYWHERE: usize = 2;

/// The verdict that a scenario is expected to get.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum Expected {
    /// Every property holds within the bounds.
    #[default]
    Proved,
    /// The named property is violated.
    Falsified(&'static str),
}

impl Expected {
    /// Whether the named property is expected to be violated.
    pub fn is_violated(&self, property: &str) -> bool {
        matches!(self, Self::Falsified(violated) if *violated == property)
    }
}

/// `proved` or `falsified: PROPERTY`.
impl fmt::Display for Expected {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Proved => f.write_str("proved"),
            Self::Falsified(property) => write!(f, "falsified: {property}"),
        }
    }
}

/// Clients that run the same program.
#[derive(Clone, Debug)]
struct Group {
    count: usize,
    program: Program,
    setup: ClientSetup,
    /// The program keeps its runner, whichever servers the scenario has.
    has_own_runner: bool,
    is_background: bool,
}

impl Group {
    fn new(count: usize, program: Program, setup: ClientSetup) -> Self {
        Self { count, program, setup, has_own_runner: false, is_background: false }
    }
}

/// Clients, servers, fault bounds, properties and the expected verdict. Start with [`scenario`], since
/// `Scenario::default()` has no server and cannot be checked.
///
/// Builder calls may come in any order, and the last call for a setting wins. Only methods that change what was added
/// before them, such as [`may_fail`](Self::may_fail), depend on their position. Mistakes are reported by the check.
#[derive(Clone, Debug, Default)]
pub struct Scenario {
    name: String,
    about: String,
    source: String,
    groups: Vec<Group>,
    tree: Vec<(String, CreateMode, Option<i32>)>,
    faults: FaultSettings,
    time: TimeSettings,
    is_strict: bool,
    denies_warnings: bool,
    denies_notices: bool,
    is_read_only: bool,
    policy: Policy,
    tracks_locks: bool,
    /// Production code runs without the shared clock.
    is_clockless: bool,
    /// Those that the runs of the clients may take.
    shortcuts: Shortcuts,
    naming: Naming,
    calls_are_steps: bool,
    zxids: bool,
    servers: usize,
    quirks: Quirks,
    resource: bool,
    stores: StoreSettings,
    setup: SetupSettings,
    final_data: FinalDataSettings,
    /// Runs the closures of a scenario for production code.
    host_runtime: Option<Machine>,
    /// Runs them in processes instead. A runtime of the user's has no such counterpart.
    fork: Option<fn(&Program) -> Program>,
    is_in_processes: bool,
    may_grow: bool,
    properties: Vec<Property>,
    /// The index of the property added last.
    last_property: Option<usize>,
    /// The names of properties that may hold vacuously.
    optional: Vec<&'static str>,
    /// The first builder call that had nothing to apply to.
    misuse: Option<Mistake>,
    /// Something was asked for that must be kept.
    judged: bool,
    expected: Expected,
    fixed_by: Option<String>,
    only_bounds_help: bool,
    subject: &'static str,
    wording: Source,
}

impl Scenario {
    /// Sets the description that `overtake list` and traces show.
    pub fn about(mut self, about: impl Into<String>) -> Self {
        self.about = about.into();
        self
    }

    /// Renames the scenario.
    pub fn called(mut self, name: impl Into<String>) -> Self {
        self.name = name.into();
        self
    }

    /// Records where the scenario comes from, such as a link to a bug report.
    pub fn source(mut self, source: impl Into<String>) -> Self {
        self.source = source.into();
        self
    }

    /// Adds a persistent ZooKeeper node to the initial state.
    pub fn node(mut self, path: impl Into<String>) -> Self {
        self.tree.push((path.into(), CreateMode::Persistent, Some(0)));
        self
    }

    /// Adds a persistent node to the initial state, whose children's sequence numbers start at `counter`. Use with
    /// [`literal_numbers`](Self::literal_numbers); otherwise only the order of the numbers is kept.
    pub fn node_with_counter(mut self, path: impl Into<String>, counter: i32) -> Self {
        self.tree.push((path.into(), CreateMode::Persistent, Some(counter)));
        self
    }

    /// Removes all nodes added so far from the initial state.
    pub fn without_nodes(mut self) -> Self {
        self.tree.clear();
        self
    }

    /// Adds a ZooKeeper container node to the initial state.
    pub fn container(mut self, path: impl Into<String>) -> Self {
        self.tree.push((path.into(), CreateMode::Container, None));
        self
    }

    /// Sets the first sequence number for children of the most recently added node. Use with
    /// [`literal_numbers`](Self::literal_numbers).
    pub fn counting_from(mut self, counter: i32) -> Self {
        match self.tree.last_mut() {
            Some(node) => node.2 = Some(counter),
            None => self.record_misuse("counting_from", "node"),
        }
        self
    }

    /// Adds `count` clients that run `program`. Clients are named `client 1`, `client 2` … across all groups.
    pub fn clients<F, Fut>(self, count: usize, program: F) -> Self
    where
        F: Fn(Context) -> Fut + Send + Sync + 'static,
        Fut: Future + 'static,
        Fut::Output: ProgramResult,
    {
        self.client("client", program).last_group("clients", |group| group.count = count)
    }

    /// Adds one client with the given name.
    pub fn client<F, Fut>(mut self, name: impl Into<String>, program: F) -> Self
    where
        F: Fn(Context) -> Fut + Send + Sync + 'static,
        Fut: Future + 'static,
        Fut::Output: ProgramResult,
    {
        let name = name.into();
        let program = Program::new(name.clone(), program);
        self.groups.push(Group::new(1, program, ClientSetup::new(name, 0)));
        self
    }

    fn last_group(mut self, method: &'static str, change: impl FnOnce(&mut Group)) -> Self {
        match self.groups.last_mut() {
            Some(group) => change(group),
            None => self.record_misuse(method, "clients"),
        }
        self
    }

    /// Allows the most recently added clients to return an error, since faults may make their task impossible.
    /// Otherwise an error violates `no program fails`, because a failed program would pass other checks vacuously.
    pub fn may_fail(self) -> Self {
        self.last_group("may_fail", |group| group.setup.may_fail = true)
    }

    /// Exempts the most recently added clients from faults.
    pub fn spared(self) -> Self {
        self.last_group("spared", |group| group.setup.victim = false)
    }

    /// Injects faults into the most recently added clients only while they carry `mark`, for example while they hold
    /// the lock. Interrupts are not restricted, since the program decides where they can occur.
    pub fn hit_while(self, mark: &'static str) -> Self {
        self.last_group("hit_while", |group| group.setup.hit_while = Some(mark))
    }

    /// Starts the most recently added clients without a ZooKeeper session.
    pub fn unconnected(self) -> Self {
        self.last_group("unconnected", |group| group.program = group.program.clone().unconnected())
    }

    /// Stops the most recently added clients from registering their watches again when they reconnect.
    pub fn without_set_watches(self) -> Self {
        self.last_group("without_set_watches", |group| group.setup.resends_watches = false)
    }

    /// Sets the server that the most recently added clients connect to first: 0 is the leader, and followers are
    /// numbered from 1.
    pub fn attached_to(self, server: u8) -> Self {
        self.last_group("attached_to", |group| group.setup.server = server)
    }

    /// Makes the most recently added clients always reconnect to the same server.
    pub fn stays(self) -> Self {
        self.last_group("stays", |group| group.setup.roams = false)
    }

    /// Lets the most recently added clients expire their session by their own clock while disconnected. This may happen
    /// before or after the server expires it.
    pub fn expires_locally(self) -> Self {
        self.last_group("expires_locally", |group| group.setup.expires_locally = true)
    }

    /// Sets the number of ZooKeeper servers: one leader, and followers that may lag behind it. The default is 1.
    pub fn servers(mut self, servers: usize) -> Self {
        self.servers = servers;
        self
    }

    /// Enables known bugs of the ZooKeeper server or its client library.
    pub fn quirks(mut self, quirks: Quirks) -> Self {
        self.quirks = quirks;
        self
    }

    /// Adds a shared resource for the lock to protect. Clients reach it through [`Context::resource`].
    pub fn resource(mut self) -> Self {
        self.resource = true;
        self
    }

    /// Keeps the durations of timers, so that the scenario can be simulated in virtual time.
    pub fn timed(mut self) -> Self {
        self.naming.timed = true;
        self
    }

    /// Tracks zxids, for programs that read the czxid, mzxid or pzxid of a `Stat`.
    pub fn zxids(mut self) -> Self {
        self.zxids = true;
        self
    }

    /// Declares that programs depend on the values of sequence numbers and zxids, not only on their order.
    pub fn literal_numbers(mut self) -> Self {
        self.naming.literal_numbers = true;
        self
    }

    /// Declares that programs depend on the values of session ids or unique ids, for example by sorting them. Clients
    /// are then not interchangeable, so symmetry reduction does not apply.
    pub fn literal_owners(mut self) -> Self {
        self.naming.literal_owners = true;
        self
    }

    /// Counts each client's requests since its last event, as `requests_while_blocked_at_most` requires.
    pub fn count_requests(mut self) -> Self {
        self.naming.count_requests = true;
        self
    }

    /// Makes each call (request, effect and reply) and each expiry one atomic step, as models for other checkers do.
    pub fn calls_are_steps(mut self) -> Self {
        self.calls_are_steps = true;
        self
    }

    /// Declares that the named property is expected to be violated.
    pub fn expect_violation(mut self, property: &'static str) -> Self {
        self.expected = Expected::Falsified(property);
        self
    }

    /// Names the scenario that has the fixed program. That scenario must be proved.
    pub fn fixed_by(mut self, scenario: impl Into<String>) -> Self {
        self.fixed_by = Some(scenario.into());
        self
    }

    /// Declares that no program can satisfy the property within these bounds, and names a scenario that satisfies it
    /// within narrower ones.
    pub fn kept_within_bounds_of(mut self, scenario: impl Into<String>) -> Self {
        self.only_bounds_help = true;
        self.fixed_by(scenario)
    }

    /// Allows program memory to grow without bound, as with a log or an unread counter. The search explores some of the
    /// states that differ only there and assumes that the rest are equivalent; a proof reports how many.
    pub fn memory_may_grow(mut self) -> Self {
        self.may_grow = true;
        self
    }

    /// Whether [`memory_may_grow`](Self::memory_may_grow) was called.
    pub fn may_grow(&self) -> bool {
        self.may_grow
    }

    /// Sets the number of clients in the largest group.
    pub fn with_clients(mut self, count: usize) -> Self {
        if let Some(group) = self.groups.iter_mut().max_by_key(|g| (!g.is_background, g.count)) {
            group.count = count;
        }
        self
    }

    /// The scenario's name.
    pub fn name(&self) -> &str {
        &self.name
    }

    /// The text given to [`about`](Self::about).
    pub fn description(&self) -> &str {
        &self.about
    }

    /// The text given to [`source`](Self::source).
    pub fn link(&self) -> &str {
        &self.source
    }

    /// The expected verdict.
    pub fn expected(&self) -> &Expected {
        &self.expected
    }

    /// The scenario name given to [`fixed_by`](Self::fixed_by).
    pub fn repair(&self) -> Option<&str> {
        self.fixed_by.as_deref()
    }

    /// Sets the topic, in a word or two, under which summaries group the scenario.
    pub fn subject(mut self, subject: &'static str) -> Self {
        self.subject = subject;
        self
    }

    /// Makes messages name settings as they are written in this source.
    #[doc(hidden)]
    pub fn worded_for(self, wording: Source) -> Self {
        Self { wording, ..self }
    }

    /// Like [`worded_for`](Self::worded_for), but in place.
    #[doc(hidden)]
    pub fn set_wording(&mut self, wording: Source) {
        self.wording = wording;
    }

    pub(crate) fn wording(&self) -> Source {
        self.wording
    }

    /// The topic given to [`subject`](Self::subject).
    pub fn subject_name(&self) -> &'static str {
        self.subject
    }

    /// Whether the fix needs narrower bounds; see [`kept_within_bounds_of`](Self::kept_within_bounds_of).
    pub fn only_bounds_help(&self) -> bool {
        self.only_bounds_help
    }

    /// The total number of clients.
    pub fn size(&self) -> usize {
        self.groups.iter().map(|g| g.count).sum()
    }
}
