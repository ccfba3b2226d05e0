//! What the search needs to know about a runner.

/// When two runs end in the same state.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Identity {
    /// When their heap snapshots are equal. A loop then returns to a known state.
    Snapshot,
    /// When their histories are equal. The state of a client with a loop never repeats.
    History,
}

/// The cost of one run, compared with that of visiting one state.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Cost {
    /// Microseconds.
    Cheap,
    /// Milliseconds or more.
    Expensive,
}

/// The capabilities of a runner.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Profile {
    /// When two runs end in the same state.
    pub identity: Identity,
    /// The cost of one run.
    pub cost: Cost,
    /// The client has a clock and timers of its own. It may store timestamps, and an interrupt is a pause.
    pub own_clock: bool,
    /// The runner can [spawn](super::Runner::spawn) clients whose clock the search sets.
    pub shared_clock: bool,
    /// The runner gives each client its own stream of random numbers and its own hash keys.
    pub own_randomness: bool,
    /// The client uses real client libraries over connections, which close when it exits.
    pub wire_protocols: bool,
    /// The runner can deliver several observations before it polls the client.
    pub coalesces_wakeups: bool,
    /// The search can choose the branch with which a `select!` starts.
    pub controls_select: bool,
    /// The client is hosted in this process, whose statics all clients and runs share.
    pub shares_statics: bool,
    /// Reports contain what the client logs.
    pub captures_logs: bool,
    /// The client is an operating-system process. Its runtime always reads the clock and draws random numbers, so only
    /// a replay shows whether the client depends on them. Each other seed or start time costs a start of the runtime.
    pub is_process: bool,
}

impl Profile {
    /// A runner with cheap runs and no optional capability.
    pub const BASIC: Self = Self {
        identity: Identity::History,
        cost: Cost::Cheap,
        own_clock: false,
        shared_clock: false,
        own_randomness: false,
        wire_protocols: false,
        coalesces_wakeups: false,
        controls_select: false,
        shares_statics: false,
        captures_logs: false,
        is_process: false,
    };

    /// Whether the client's state is known only through its history.
    pub fn is_opaque(self) -> bool {
        self.identity == Identity::History
    }

    /// Whether a run costs as much as many states.
    pub fn is_expensive(self) -> bool {
        self.cost == Cost::Expensive
    }
}
