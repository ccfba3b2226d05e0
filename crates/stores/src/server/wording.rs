//! What explanations and refusals need to know about a protocol.

use overtake_platform::Refusal;

/// Each function gets the texts and ports of every server, and ignores those of others.
#[derive(Clone, Copy, Debug)]
pub struct Wording {
    /// Whether a command with this name only reads.
    pub only_reads: fn(&str) -> bool,
    /// Turns the text of a call in a trace into what the client's library has sent.
    pub as_sent: fn(String) -> String,
    /// Shortens the long, uninformative replies in the text of a step.
    pub abridge: fn(String) -> String,
    /// The refusal for the port of a related service that is not simulated.
    pub refusal_of_port: fn(u16) -> Option<Refusal>,
}

impl Wording {
    /// Leaves every text as it is.
    pub const PLAIN: Self =
        Self { only_reads: |_| false, as_sent: |call| call, abridge: |step| step, refusal_of_port: |_| None };
}
