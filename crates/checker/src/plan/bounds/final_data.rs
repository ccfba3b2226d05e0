//! The bounds and tolerances of the comparison of final data with that of serial orders. Times are milliseconds.

overtake_platform::bounds! {
    "Serial orders" {
        /// Before a violation is reported, this many of a client's requests may overtake others in a serial run, so
        /// that a client's race with itself is not blamed on another.
        MAX_SERIAL_OVERTAKES: u8 = 2;
    }
    "Timestamps in final data" {
        /// A number is a timestamp only if it is this close to the start of a run, which covers an expiry in a year.
        TIMESTAMP_REACH: u64 = 400 * 24 * 3_600_000;
        /// Timestamps may always differ by this much, because a server makes successive ones distinct.
        MIN_SLACK: u64 = 10;
        /// Delaying a serial run by this much moves every timestamp in seconds, and lets little expire.
        SHORT_DELAY: u64 = 2_048;
        /// That delay suffices for runs shorter than this; a longer run can also move a timestamp in coarser units.
        MAX_SHORT_RUN: u64 = 60_000;
        /// This time between two clients changes what is computed from it, and lets hardly anything expire.
        SERIAL_GAP: u64 = 7;
    }
    "Random words in final data" {
        /// A random word with fewer bytes may be an amount, whose sum must be right, so it is not a token.
        MIN_TOKEN_LEN: usize = 8;
        /// Two random tokens share fewer bytes than this at their ends, even if they begin with a time as a UUID does.
        MIN_ENCODED_LEN: usize = 16;
    }
}
