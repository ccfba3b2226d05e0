//! The bounds of the checker's searches that are the same for every scenario.

overtake_platform::bounds! {
    "Background workers" {
        /// They are idle after this many milliseconds without a change, which exceeds the usual intervals of polls.
        DEFAULT_IDLE_TIME: u64 = 10_000;
    }
    "Lengths in random runs" {
        /// Each free wait gets this many further lengths in one run, because each one is an instant to stop at.
        SAMPLED_LENGTHS: usize = 3;
        /// An endless worker is assumed to take this many observations, because the scheduler needs a run's length.
        ENDLESS_LENGTH: u16 = 64;
    }
    "Searches with drawn instants" {
        /// One search adds this many lengths to each pause and each `work()`, because each one multiplies its runs.
        DRAWN_LENGTHS: u32 = 4;
        /// A pass has at most this many such searches, so that a check that costs almost nothing ends soon too.
        MAX_DRAWN_SEARCHES: u32 = 12;
        /// The same if the only free waits are late starts, whose range is only the length of a run.
        MAX_DRAWN_SEARCHES_OF_STARTS: u32 = 2;
        /// The shortest length is the range of its wait, halved this often, which is about 0.1 s of the default pause.
        DRAWN_OCTAVES: u32 = 10;
    }
    "Checks after a search" {
        /// A proof with at most this many states is searched again without its shortcuts, which multiplies them.
        MAX_STATES_TO_RECHECK: usize = 2_000;
        /// A property must fail in one of this many randomised states, because one that cannot fail tests nothing.
        RANDOMISED_STATES: usize = 20_000;
        /// A pass repeats this many sampled runs on its real servers, without restores, and no memo makes them cheap.
        AUDITED_RUNS: u64 = 8;
        /// One search follows this many different loops of a cut run, because each one needs a long replay.
        MAX_LOOPS: usize = 8;
        /// A loop whose clients' memory has not recurred after this many rounds is not proved to be endless.
        MAX_LOOP_ROUNDS: usize = 8;
        /// No state recurs under a clock, so a loop counts as endless after this many of its steps.
        REPEATED_STEPS: usize = 4_096;
    }
    "Matching a stored trace" {
        /// This many candidate runs are kept for each step, because reworded steps can match in many ways.
        BEAM_WIDTH: usize = 48;
        /// This many candidate runs are judged after the last step, because each needs the properties evaluated.
        MAX_ENDINGS: usize = 5_000;
        /// A replay inserts at most this many steps, because a client may declare its schema in an endless loop.
        MAX_IMPLICIT_STEPS: usize = 512;
    }
    "Testing the cause of a counterexample" {
        /// A client may take this many steps more than the whole counterexample has, because it may never end.
        MAX_EXTRA_TRIAL_STEPS: usize = 200;
        /// All trials together may cost this many observations of clients, because an explanation is optional.
        TRIAL_OBSERVATIONS: u64 = 1_000;
        /// They get this many more for each step of the counterexample, because bisection repeats parts of it.
        TRIAL_OBSERVATIONS_PER_STEP: u64 = 10;
    }
    "Other commands" {
        /// The search for a linearization visits this many configurations of each object, because it is exponential.
        MAX_CONFIGURATIONS: usize = 5_000_000;
    }
}
