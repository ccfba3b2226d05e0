//! The default bounds and the budgets of a check of production code.

use overtake_sim::bounds::MAX_MISSED_TICKS;

overtake_platform::bounds! {
    /// How far a check of production code goes where its scenario states no bound.
    ///
    /// Costs are counted in observations of clients, so every check ends and repeats.
    #[derive(Clone, Debug, PartialEq, Eq)]
    #[non_exhaustive]
    pub struct Policy;

    "Depth" {
        /// A client is followed for this many observations beyond those that it needs to end alone, which leaves room
        /// for retries.
        depth: u16 = 16;
        /// The depth is never raised beyond this, because every new transition replays its whole history.
        max_depth: u16 = 2_048;
        /// The highest depth that must be covered with long waits, which multiply the histories of an endless client.
        max_required_depth: u16 = 48;
        /// A process counts as at least this long, because a lock of Curator needs more than the depth to show its
        /// late write.
        min_process_length: u16 = 16;
        /// The data may grow by this many bytes, summed over its states, while a client is followed alone, so that an
        /// endless writer does not exhaust the memory.
        max_growth: usize = 32 << 20;
    }
    "Waits and start times" {
        /// Until a later stage, a wait without a stated bound spans this many idle instants, because each costs a step
        /// of its poller.
        short_wait: u32 = 64;
        /// The stall threshold until that stage: a run is tested for a stall after this many idle instants, so that an
        /// endless poller is cheap.
        short_patience: u32 = 32;
        /// The stall lookahead unless a violation depends on it, which is as far as one cheap jump goes.
        short_foresight: u32 = MAX_MISSED_TICKS.declared();
        /// The last stages allow this many long waits: first a pair, then enough for every client of a usual scenario.
        more_long_waits: [u8; 2] = [2, 8];
        /// This many of the earliest wake-up times select further start times, because their pairs grow quadratically.
        max_wake_ups: usize = 6;
        /// This many of their differences become start times, because each one multiplies the required search.
        max_start_offsets: usize = 6;
        /// A side search has this many start times, because it may be abandoned.
        max_aligned_offsets: usize = 32;
    }
    "Budgets of searches" {
        /// The default bounds must be covered within this cost, so that a check ends as inconclusive instead of never.
        required_budget: u64 = 1_000_000;
        /// If its own depth costs more than this, an endless process gets that of a closure, so that it has a verdict.
        endless_budget: u64 = 48_000;
        /// Cut runs are followed further while less than this is spent, because an endless client is always cut.
        depth_budget: u64 = 12_000;
        /// Other bounds are raised while less than this is spent, so that only cheap checks pay for them.
        stage_budget: u64 = 8_000;
        /// Further instants are searched if the default bounds have cost less than this, because they raise no bound.
        /// Such a search may cost twice as much. It is also the budget of a search for overtakes that cannot complete.
        side_budget: u64 = 3_000;
        /// A search beyond the default bounds is abandoned at this cost, or at that of all earlier ones if that is
        /// more, because the verdict does not need it.
        optional_budget: u64 = 16_000;
        /// All streams of random numbers share this budget for the search with one overtaking request, which is tried
        /// whenever a client has concurrent requests, because a pass without it has a warning.
        first_overtake_budget: u64 = 64_000;
        /// More overtaking requests are tried while less than this is spent, because most bugs need only one.
        overtake_budget: u64 = 16_000;
        /// The budget of processes in the second search of a pass, which has `INFO` as a step and rarely finds more.
        process_recheck_budget: u64 = 2_000;
        /// Processes get another stream of random numbers, and any pass its search with true statistics, if the last
        /// search has cost at most this much, because each repeats it.
        resample_budget: u64 = 8_000;
        /// A cheap pass may spend this much on waits of random lengths, which find thresholds that no timer reveals.
        instants_budget: u64 = 2_000;
    }
    "Weights of costs" {
        /// The stage that combines a pause with long waits gets this multiple of its budgets, because leases fail that
        /// way. So does the side search of a stated start window.
        combined_factor: u64 = 3;
        /// Estimated extra runs per overtaking point of a ZooKeeper session, which predict whether a search is
        /// affordable.
        runs_per_overtake: u64 = 3;
        /// The budgets for raising bounds are divided by this for processes, whose observations are more expensive.
        process_cost: u64 = 4;
        /// `resample_budget` is divided by this for a JVM, which is slow to start again.
        jvm_cost: u64 = 4;
        /// This many states cost as much as one observation, so that a search of cached transitions ends too.
        states_per_observation: u64 = 8;
    }
    "Cheap schedules" {
        /// With processes or a real server, cheap schedules come first if the product of the two longest clients' steps
        /// is at least this. Below it, the exhaustive search is about as fast, and finds the shortest counterexample.
        long_grid: u64 = 400;
        /// The same for closures on simulated servers, whose steps are much cheaper.
        long_grid_of_closures: u64 = 40_000;
    }
    "Random runs" {
        /// Random runs begin when the states of one search, or the observations of all, have cost this much, because a
        /// breadth-first search reaches a deep bug last.
        random_runs_after: u64 = 8_000;
        /// All streams of random numbers together have this many runs, because every expensive pass pays for them.
        random_runs: u64 = 12;
        /// This many of those streams are used by no search, so the runs also try other random numbers.
        fresh_streams: usize = 2;
        /// The depth of a random run, whose cost is only linear in it.
        random_depth: u16 = 256;
        /// No further run begins when the runs have cost this much, so they cost less than the search before them.
        random_budget: u64 = 6_000;
    }
    "Counterexamples" {
        /// Shrinking the counterexample of a random run may cost this much, because a longer one is valid too.
        shrink_budget: u64 = 4_000;
        /// The search for the shortest counterexample has no partial-order reduction, so it is abandoned when it has
        /// this many states more than four times those of the search that has found the violation.
        shortest_states: usize = 100_000;
    }
    "The moving clock" {
        /// This many runs with a moving clock follow the pass of a client that can tell the time, because the search
        /// freezes the clock within an instant.
        moving_runs: usize = 24;
        /// No further one begins when they have cost this much, because different times let them share few histories.
        moving_budget: u64 = 1_000;
    }
}

impl Policy {
    /// The same for a check whose counterexample must be the shortest.
    pub(crate) fn only_shortest(self) -> Self {
        let (long_grid, long_grid_of_closures) = (u64::MAX, u64::MAX);
        Self { random_runs_after: u64::MAX, shortest_states: usize::MAX, long_grid, long_grid_of_closures, ..self }
    }

    /// The same for a second search that can only add a counterexample to a pass.
    pub(crate) fn for_recheck(self, has_processes: bool) -> Self {
        let budget = if has_processes { self.process_recheck_budget } else { self.optional_budget };
        let random_runs_after = if has_processes { u64::MAX } else { self.random_runs_after };
        Self {
            required_budget: budget,
            endless_budget: budget,
            first_overtake_budget: budget,
            random_runs_after,
            instants_budget: 0,
            moving_runs: 0,
            ..self
        }
    }
}
