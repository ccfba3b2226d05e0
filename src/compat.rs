//! Deprecated names from release 0.1.0. See "Upgrading" in `CHANGELOG.md`.
//!
//! Rust requires a method to be defined in the crate of its type, so the other crates have a private `compat` module
//! too.
#![allow(deprecated, missing_docs, reason = "each deprecation note names the replacement")]

pub use overtake_models::Order;

#[cfg(feature = "command")]
pub use self::command::CommandLine;

#[deprecated(note = "use `recipes::data`")]
pub mod data_recipes {
    pub use overtake_recipes::data::*;
}

#[deprecated(note = "use `models::data`, `property` and `linearizability`")]
pub mod data_models {
    #[cfg(feature = "command")]
    pub use overtake_models::data::{self as scenarios, all};
    pub use overtake_models::properties as property;

    pub mod linear {
        pub use overtake_checker::linearizability::*;

        pub const MOST: usize = MAX_CONFIGURATIONS;
    }
}

#[cfg(feature = "command")]
mod command {
    use std::ffi::OsString;
    use std::path::PathBuf;
    use std::process::ExitCode;

    use overtake_threads::checker::Program;

    use crate::{Exit, Scenario};

    #[allow(non_upper_case_globals, reason = "these constants stand in for variants")]
    impl Exit {
        #[deprecated(note = "use `Exit::Inconclusive`")]
        pub const Held: Self = Self::Inconclusive;
        #[deprecated(note = "use `Exit::NotCheckable`")]
        pub const Broken: Self = Self::NotCheckable;
    }

    impl crate::CommandLine {
        #[deprecated(note = "use `expected`")]
        pub fn manifest(self, path: impl Into<PathBuf>) -> Self {
            self.expected(path)
        }
    }

    /// The command line whose `threads` method takes two arguments.
    #[deprecated(note = "use `overtake::CommandLine` and remove the second argument of `threads`")]
    #[derive(Debug)]
    pub struct CommandLine(crate::CommandLine);

    impl CommandLine {
        pub fn new(scenarios: Vec<Scenario>) -> Self {
            Self(crate::CommandLine::new(scenarios))
        }

        pub fn manifest(self, path: impl Into<PathBuf>) -> Self {
            Self(self.0.expected(path))
        }

        pub fn corpus(self, folder: impl Into<PathBuf>) -> Self {
            Self(self.0.corpus(folder))
        }

        pub fn report(self, path: impl Into<PathBuf>) -> Self {
            Self(self.0.report(path))
        }

        /// `_manifest` is unused: one file now holds the expected verdicts of scenarios and thread programs.
        pub fn threads(self, programs: Vec<Program>, _manifest: impl Into<PathBuf>) -> Self {
            Self(self.0.threads(programs))
        }

        pub fn run(self) -> ExitCode {
            self.0.run()
        }

        pub fn run_from<A: Into<OsString>>(self, args: impl IntoIterator<Item = A>) -> Exit {
            self.0.run_from(args)
        }
    }
}
