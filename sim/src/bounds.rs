//! The constants of this crate that can affect a verdict. The checker's `plan::bounds` lists those of all crates.
//!
//! The bounds that differ between the searches of a check travel in a [`Selection`](crate::world::Selection). These are
//! the same in every world, including that of a replay, whose trace stores only the bounds that its scenario states.
//! Times are milliseconds.

const HOUR: u64 = 3_600_000;

overtake_platform::bounds! {
    "Lengths of waits" {
        /// The longest pause, and the longest margin that is tried, unless a length is stated; it outlasts the usual
        /// leases and session timeouts.
        DEFAULT_PAUSE: u64 = 120_000;
        /// Work of unstated length may always end after this long, which outlasts the usual lease, and later only
        /// when a timer makes an instant busy.
        DEFAULT_WORK: u64 = 60_000;
        /// The latest start during such work unless a window is stated, which is longer than the usual lease and
        /// shorter than the usual window of a rate limiter.
        START_DURING_WORK: u64 = 45_000;
        /// A `work()` step can end at this many evenly spaced instants, which find thresholds that no timer reveals.
        MAX_PROBES: u64 = 16;
        /// Those instants are at least this far apart, so that short work gets few of them.
        MIN_PROBE_SPACING: u64 = 1_000;
        /// A search records this many of the earliest wake-ups and deadlines, whose pairs yield further start times.
        MAX_RECORDED_TIMES: usize = 24;
    }
    "Idle instants" {
        /// A client that takes more steps in one instant is not merely polling, so the instant is busy.
        MAX_STEPS_PER_IDLE_INSTANT: usize = 64;
        /// This many idle instants cost as much as one observation, so that polling also spends the budgets.
        INSTANTS_PER_OBSERVATION: u32 = 8;
        /// The most idle instants before the test for a stall or in a free wait, which at a heartbeat each second is
        /// a quarter of an hour.
        MAX_STALL_THRESHOLD: u32 = 1_024;
        /// A run is cut after this many idle instants in a row, which leaves room for a second test for a stall.
        MAX_IDLE: u32 = 2 * MAX_STALL_THRESHOLD.declared();
        /// The same for a client that runs alone, whose single run is cheap.
        MAX_IDLE_ALONE: u32 = 8 * MAX_IDLE.declared();
        /// Any run is cut after this many, so that a long stated wait beside a fast poller ends too.
        MAX_BOUNDED_IDLE: u32 = 1 << 17;
    }
    "The test for a stall" {
        /// The most idle instants that the test looks ahead, which at a heartbeat each second covers the longest timer
        /// of Node.
        MAX_STALL_LOOKAHEAD: u32 = 2_500_000;
        /// A periodic timer can catch up on this many ticks at little cost, so the first jump skips no more.
        MAX_MISSED_TICKS: u32 = 4_096;
        /// The shortest jump into the future, so that a fast poller does not hide the usual timeouts.
        MIN_JUMP: u64 = HOUR;
        /// The longest jump, which exceeds any time that a scenario can state.
        MAX_JUMP: u64 = 366 * 24 * HOUR;
        /// After this jump, every client of ZooKeeper has missed its heartbeats for longer than its session lasts.
        MISSED_SESSION: u64 = 120_000;
        /// After a far jump the clients are followed for at least this many instants, because a timer may start a
        /// series of short waits before it has a visible effect.
        INSTANTS_AFTER_JUMP: usize = 8;
        /// They are also followed for this long, because a JVM with open sockets polls for 300 ms before it exits.
        TIME_AFTER_JUMP: u64 = 1_000;
        /// They are followed for at most this many instants, so that a fast poller keeps the test cheap.
        MAX_INSTANTS_AFTER_JUMP: usize = 128;
    }
    "Clients that run alone" {
        /// A run is cut after this many steps, two for each request, because the client may be an endless worker.
        MAX_SOLO_STEPS: usize = 10_000;
        /// A client that polls this often with nothing pending has shown what its polls contain, and does not end
        /// without another client.
        SOLO_STALL_THRESHOLD: u32 = 128;
        /// The search for a client's outcomes ends after this many branching states, because its tasks can interleave
        /// in exponentially many ways.
        MAX_SOLO_BRANCHES: usize = 20_000;
        /// A setup with more steps in one instant, or requests in one call, is served without a copy of each state.
        MAX_SHORT_SERIES: usize = 64;
        /// The bytes that a setup may fill if no limit is known, so that an endless one is refused.
        DEFAULT_SETUP_MEMORY: usize = 4 << 30;
    }
    "Orders of a client's own calls" {
        /// This many connections that a client opens or closes at once do so in any order. More than that are a pool,
        /// whose connections are interchangeable.
        MAX_UNORDERED_CONNECTIONS: usize = 3;
    }
    "Running a client" {
        /// Starting a client costs as much as this many observations, so that short replays also spend the budgets.
        START_COST: u64 = 16;
        /// A model that is polled this often after one observation never becomes quiescent.
        MAX_POLLS: usize = 10_000;
        /// A process gets this many streams of random numbers, because each one repeats the whole search.
        PROCESS_STREAMS: u64 = 2;
    }
    "Detecting nondeterminism" {
        /// The first leaves share this many replays under further perturbations, because a dependence on the order of
        /// a hash map or a list recurs in all.
        EXTRA_REPLAYS: usize = 12;
        /// A longer history is too expensive for those replays.
        MAX_EXTRA_DEPTH: usize = 48;
        /// This many further leaves are replayed with the second ready task or branch first, which neither the usual
        /// order nor its reverse covers.
        SECOND_REPLAYS: usize = 64;
        /// A history is replayed with this many orders of hash maps, because one may happen to equal the original.
        HASH_ORDERS: u16 = 4;
        /// Only this many histories are replayed so, because a dependence on that order recurs.
        MAX_HASH_ORDER_ATTEMPTS: u64 = 60;
        /// The effect of a coalesced wake-up can show late, so this many continuations of its history are compared.
        MAX_CONTINUATIONS: usize = 12;
        /// Each has at most this many observations, because their number grows exponentially.
        MAX_CONTINUATION_DEPTH: usize = 4;
    }
    "Detecting hidden state" {
        /// This many merged histories are extended, because state outside a snapshot could distinguish them.
        MAX_MERGED_SAMPLES: usize = 1_000;
        /// This many of them continue with a walk, because such state may show only later.
        MERGED_WALKS: usize = 100;
        /// Each walk has this many observations, enough for several rounds of a typical loop.
        MERGED_WALK_LENGTH: usize = 24;
        /// This many of the longest histories are replayed on new threads, which exposes state in thread-locals.
        MAX_FRESH_THREAD_SAMPLES: usize = 32;
        /// This many models are suspended while as many others run, so the cost is quadratic.
        MAX_SUSPENDED_SAMPLES: usize = 8;
        /// This many leaves are replayed beside a parked client with a mark, which exposes a static count of holders.
        MAX_PARKED_SAMPLES: usize = 4;
    }
    "Learning classes of model states" {
        /// If states never repeat, only this many members of a class are explored, so that learning ends.
        MAX_EXPLORED_MEMBERS: usize = 8;
        /// If a state's ids have more placements, all are treated as live, which is sound but merges less.
        MAX_PLACEMENTS: usize = 48;
        /// Beyond this many replayed observations, states never repeat or learning costs more than it saves.
        MAX_OBSERVED: u64 = 250_000;
        /// The same for expensive runners, which start a whole runtime for each run.
        MAX_OBSERVED_EXPENSIVE: u64 = 60_000;
        /// The same for thorough learning, whose caller wants the smallest state space.
        MAX_OBSERVED_THOROUGH: u64 = 500_000;
        /// Refinement visits at most this many edges, because its cost does not show in the observations.
        MAX_VISITS: usize = 30_000_000;
    }
    "Symmetry" {
        /// A property's declared symmetry is tested on this many permutations, and then only on a sample, because the
        /// test multiplies the cost of a state.
        SYMMETRY_TRIALS: u64 = 20_000;
    }
}
