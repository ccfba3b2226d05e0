//! A multi-threaded program and its expected verdict.

use std::fmt;
use std::sync::Arc;

use overtake_checker::Expected;

use super::search::Engine;

/// A multi-threaded program.
#[derive(Clone)]
pub struct Program {
    name: String,
    about: String,
    source: String,
    expected: Expected,
    fixed_by: Option<String>,
    sometimes: Vec<&'static str>,
    engine: Engine,
    pub(super) body: Arc<dyn Fn() + Send + Sync>,
}

impl fmt::Debug for Program {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Program").field("name", &self.name).finish_non_exhaustive()
    }
}

/// Creates a program for [`Shuttle`](crate::sync::Shuttle). Its main thread runs the body, and has priority over the
/// others.
pub fn program(name: impl Into<String>, body: impl Fn() + Send + Sync + 'static) -> Program {
    Program {
        name: name.into(),
        about: String::new(),
        source: String::new(),
        expected: Expected::Proved,
        fixed_by: None,
        sometimes: Vec::new(),
        engine: Engine::Systematic,
        body: Arc::new(body),
    }
}

/// Creates a program for [`Loom`](crate::sync::Loom), which also explores weak memory orderings. It can have at most
/// five threads, and no daemons or choices. Its main thread has no priority.
pub fn loom_program(name: impl Into<String>, body: impl Fn() + Send + Sync + 'static) -> Program {
    Program { engine: Engine::Loom, ..program(name, body) }
}

impl Program {
    /// Sets the description.
    pub fn about(mut self, about: impl Into<String>) -> Self {
        self.about = about.into();
        self
    }

    /// Sets the source, such as the link to a bug report.
    pub fn source(mut self, source: impl Into<String>) -> Self {
        self.source = source.into();
        self
    }

    /// Expects some schedule to violate this property.
    pub fn expect_violation(mut self, property: &'static str) -> Self {
        self.expected = Expected::Falsified(property);
        self
    }

    /// Names the program that contains the fix.
    pub fn fixed_by(mut self, name: impl Into<String>) -> Self {
        self.fixed_by = Some(name.into());
        self
    }

    /// Sets the goals that some schedule must reach for a proof.
    pub fn sometimes(mut self, what: &[&'static str]) -> Self {
        self.sometimes.extend(what);
        self
    }

    /// Returns the name.
    pub fn name(&self) -> &str {
        &self.name
    }

    /// Returns the description.
    pub fn description(&self) -> &str {
        &self.about
    }

    /// Returns the source.
    pub fn link(&self) -> &str {
        &self.source
    }

    /// The expected verdict.
    pub fn expected(&self) -> &Expected {
        &self.expected
    }

    /// Returns the name of the program that contains the fix.
    pub fn repair(&self) -> Option<&str> {
        self.fixed_by.as_deref()
    }

    /// Returns the goals that some schedule must reach.
    pub fn must_happen(&self) -> &[&'static str] {
        &self.sometimes
    }

    /// The engine that can prove it.
    pub fn engine(&self) -> Engine {
        self.engine
    }
}
