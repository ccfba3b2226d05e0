//! Ends a check from code that cannot return an error: a libc hook, a simulated server, a `Context` method.
//!
//! A refusal during a run is recorded for the thread before anything unwinds, so client code cannot hide it by
//! catching the panic or by ignoring an error code.

use std::cell::{Cell, RefCell};
use std::fmt;

use crate::Diagnostic;
use crate::allocator::arena::{self, Owner};

/// Starts the message of a refusal that is raised where no check catches it.
pub const PANIC_PREFIX: &str = "limit of the checker: ";

/// The kind of a refusal.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Cause {
    /// The scenario needs more than a world can represent.
    Limit,
    /// The client uses something that is not simulated.
    Unsupported,
    /// The client does something that only a process of its own can do.
    NeedsProcess,
    /// The client uses a server that the scenario does not have.
    MissingServer,
    /// The scenario's settings contradict each other.
    InvalidScenario,
    /// A self-test failed.
    Platform,
    /// Overtake has a bug.
    Internal,
}

/// Why a check cannot go on.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Refusal {
    /// The kind.
    pub cause: Cause,
    /// The message.
    pub diagnostic: Diagnostic,
}

thread_local! {
    static RECORDED: RefCell<Option<Refusal>> = const { RefCell::new(None) };
    /// Whether a caller on this thread catches and reports panics.
    pub(crate) static IS_CAUGHT: Cell<bool> = const { Cell::new(false) };
}

impl Refusal {
    /// Creates a refusal.
    pub fn new(cause: Cause, headline: &'static str, evidence: impl Into<String>, help: impl Into<String>) -> Self {
        Self { cause, diagnostic: Diagnostic::new(headline, evidence, help) }
    }

    /// The scenario needs more than a world can represent.
    pub fn limit(evidence: impl Into<String>, help: impl Into<String>) -> Self {
        Self::new(Cause::Limit, "checker limit reached", evidence, help)
    }

    /// The client uses something that is not simulated.
    pub fn unsupported(evidence: impl Into<String>, help: impl Into<String>) -> Self {
        Self::new(Cause::Unsupported, "unsupported operation", evidence, help)
    }

    /// The client was about to change this file.
    pub fn changes_file(path: &str) -> Self {
        Self::new(
            Cause::Unsupported,
            "client changes a file",
            format!("the client tried to change {path}, and the file system is not simulated"),
            "keep that data in memory or on a simulated server",
        )
    }

    /// The client was about to start a process.
    pub fn starts_process() -> Self {
        Self::new(
            Cause::Unsupported,
            "client starts a process",
            "a child process would run outside the simulation; it was not started",
            "replace the command with `host.work(\"…\").await` in the checked code",
        )
    }

    /// The scenario's settings contradict each other.
    pub fn invalid_scenario(evidence: impl Into<String>, help: impl Into<String>) -> Self {
        Self::new(Cause::InvalidScenario, "invalid scenario", evidence, help)
    }

    /// Overtake has a bug.
    pub fn internal(evidence: impl Into<String>) -> Self {
        Self { cause: Cause::Internal, diagnostic: Diagnostic::internal_error(evidence) }
    }

    /// Records the refusal for the run on this thread, unless an earlier one is recorded.
    pub fn record(&self) {
        if arena::is_running() {
            // The copy outlives the run.
            let copy = || arena::owned_by(Owner::Outside, || self.clone());
            RECORDED.with_borrow_mut(|recorded| _ = recorded.get_or_insert_with(copy));
        }
    }

    /// Takes the refusal that the run on this thread has recorded.
    pub fn take_recorded() -> Option<Self> {
        RECORDED.take()
    }

    /// Records the refusal and unwinds to the enclosing check. Outside a check, this is an ordinary panic.
    #[cold]
    #[track_caller]
    pub fn raise(self) -> ! {
        self.record();
        if IS_CAUGHT.get() {
            std::panic::resume_unwind(Box::new(self));
        }
        panic!("{PANIC_PREFIX}{self}")
    }
}

impl fmt::Display for Refusal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.diagnostic.fmt(f)
    }
}
