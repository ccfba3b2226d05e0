//! The bounds of the rounds in which the search of a model learns which client states are equivalent.

overtake_platform::bounds! {
    "Rounds of a model" {
        /// The first rounds stop to learn after this many states, because most models end sooner without learning.
        /// Later rounds have no cap.
        ROUND_CAPS: [usize; 2] = [250_000, 250_000];
        /// The same where the smallest state space is wanted, so that learning starts early.
        ROUND_CAPS_FOR_MINIMISING: [usize; 3] = [500, 20_000, 100_000];
        /// If exact learning fails, this many concrete states are tried before any are assumed to be equivalent.
        MAX_CONCRETE_STATES: usize = 4_000_000;
        /// A capped round also stops after replaying this many observations, because a client's state may never repeat.
        MAX_ROUND_OBSERVATIONS: u64 = 60_000;
        /// An opaque client whose paths get longer than this counts as one that never repeats its behaviour.
        MAX_OPAQUE_DEPTH: usize = 400;
        /// Learning is abandoned after this many rounds, because the classes of a client that counts never settle.
        MAX_LEARNING_ROUNDS: usize = 16;
        /// A quotient with this many states is large: its concrete states are unlikely to fit into
        /// `MAX_CONCRETE_STATES`.
        LARGE_QUOTIENT: usize = 250_000;
        /// Giving up on a large quotient would lose the proof, so exact learning may then spend its budget this many
        /// times.
        BUDGETS_FOR_LARGE_QUOTIENT: usize = 8;
        /// In this many rounds, a violation in half-learnt classes leads to more learning, which is cheaper than the
        /// search for a path that is often spurious.
        MAX_DOUBTED_ROUNDS: usize = 8;
    }
}
