//! Every default bound and budget of a check of production code.

/// How far a check of production code goes where its scenario states no bound.
///
/// Costs are counted in observations of clients, so every check ends and repeats.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Policy {
    /// The observations for which a client is followed beyond its length, that is, those that it needs to end alone.
    pub depth: u16,
    /// The highest such depth.
    pub max_depth: u16,
    /// The highest depth that must be covered with long waits, which multiply the histories of an endless client.
    pub max_required_depth: u16,
    /// The least length of a process. A lock of Curator needs more than the depth to show its late write.
    pub min_process_length: u16,
    /// By how many bytes, summed over its states, the data may grow while a client is followed alone.
    pub max_growth: usize,

    /// How many idle instants a wait without a stated bound spans, until the stage that raises that.
    pub short_wait: u32,
    /// After how many idle instants a run is tested for a stall, until that stage.
    pub short_patience: u32,
    /// How many idle instants that test looks ahead, unless a violation depends on it.
    pub short_foresight: u32,
    /// The bounds on long waits in the last stages.
    pub more_long_waits: [u8; 2],
    /// How many wake-up times select further start times.
    pub max_wake_ups: usize,
    /// How many of their differences do.
    pub max_start_offsets: usize,
    /// How many start times a side search has.
    pub max_aligned_offsets: usize,

    /// The default bounds must be covered within this cost.
    pub required_budget: u64,
    /// An endless process is followed for the depth of a closure if its own costs more than this.
    pub endless_budget: u64,
    /// Runs that were cut are followed further while less than this is spent.
    pub depth_budget: u64,
    /// Other bounds are raised while less than this is spent.
    pub stage_budget: u64,
    /// Further instants are searched if the default bounds have cost less than this.
    pub side_budget: u64,
    /// Leases fail by a pause together with a rival at the right moment, so that stage gets a multiple of its budgets.
    pub combined_factor: u64,
    /// The search with one overtaking request is always tried. All streams of random numbers share this budget for it.
    pub first_overtake_budget: u64,
    /// More of them are tried while less than this is spent.
    pub overtake_budget: u64,
    /// How many runs each point is expected to add at which a ZooKeeper session can overtake another.
    pub runs_per_overtake: u64,
    /// A search beyond the default bounds is abandoned when it has cost this much.
    pub optional_budget: u64,
    /// The same for processes in the second search of a pass, which has `INFO` as a step.
    pub process_recheck_budget: u64,
    /// Processes get another stream of random numbers if the last one has cost at most this much.
    pub resample_budget: u64,
    /// That budget is divided by this for a JVM.
    pub jvm_cost: u64,
    /// The budgets for raising bounds are divided by this for processes, whose observations are more expensive.
    pub process_cost: u64,
    /// This many states cost as much as one observation.
    pub states_per_observation: u64,

    /// Random runs begin when the states of one search, or the observations of all, have cost this much.
    pub random_runs_after: u64,
    /// How many runs there are, in all streams of random numbers together.
    pub random_runs: u64,
    /// How many of those streams are used by no search.
    pub fresh_streams: usize,
    /// The depth of a random run.
    pub random_depth: u16,
    /// No further run begins when the runs have cost this much.
    pub random_budget: u64,
    /// What shrinking their counterexample may cost.
    pub shrink_budget: u64,
    /// The search for the shortest counterexample has no partial-order reduction, and is abandoned when it has this
    /// many states more than four times those of the search that has found the violation.
    pub shortest_states: usize,

    /// What a cheap pass may spend on waits of random lengths.
    pub instants_budget: u64,
    /// How many runs with a moving clock follow the pass of a client that can tell the time.
    pub moving_runs: usize,
    /// No further one begins when they have cost this much.
    pub moving_budget: u64,
}

impl Default for Policy {
    fn default() -> Self {
        Self {
            depth: 16,
            max_depth: 2048,
            max_required_depth: 48,
            min_process_length: 16,
            max_growth: 32 << 20,
            short_wait: 64,
            short_patience: 32,
            short_foresight: 4096,
            more_long_waits: [2, 8],
            max_wake_ups: 6,
            max_start_offsets: 6,
            max_aligned_offsets: 32,
            required_budget: 1_000_000,
            endless_budget: 48_000,
            depth_budget: 12_000,
            stage_budget: 8_000,
            side_budget: 3_000,
            combined_factor: 3,
            first_overtake_budget: 64_000,
            overtake_budget: 16_000,
            runs_per_overtake: 3,
            optional_budget: 16_000,
            process_recheck_budget: 2_000,
            resample_budget: 8_000,
            jvm_cost: 4,
            process_cost: 4,
            states_per_observation: 8,
            random_runs_after: 8_000,
            random_runs: 12,
            fresh_streams: 2,
            random_depth: 256,
            random_budget: 6_000,
            shrink_budget: 4_000,
            shortest_states: 100_000,
            instants_budget: 2_000,
            moving_runs: 24,
            moving_budget: 1_000,
        }
    }
}

impl Policy {
    /// The same for a check whose counterexample must be the shortest.
    pub(crate) fn only_shortest(self) -> Self {
        Self { random_runs_after: u64::MAX, shortest_states: usize::MAX, ..self }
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
