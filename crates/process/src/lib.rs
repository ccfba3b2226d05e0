//! Runs operating-system processes as clients: programs in Python, Node, Java or any language that links glibc.
//!
//! A library that is preloaded into the process (`preload/`) owns its clock, random bytes, sockets and threads. The
//! process is then a function from *turns*, each a time and some bytes from the servers, to *reactions*. `cache` keeps
//! the tree of those, and `driver` connects it to the servers' protocols. This crate has no stable API.

pub mod bounds;
#[cfg(supported)]
mod cache;
#[cfg(supported)]
mod driver;
#[cfg(supported)]
mod end;
#[cfg(supported)]
mod instance;
#[cfg(supported)]
mod output;
#[cfg(supported)]
mod owners;
#[cfg(supported)]
mod parking;
#[cfg(all(supported, feature = "real"))]
pub mod real;
#[cfg(all(supported, not(feature = "real")))]
#[path = "unrecorded.rs"]
mod real;
#[cfg(supported)]
mod rehearsals;
#[cfg(supported)]
mod replica_set;
#[cfg(supported)]
mod running;
#[cfg(supported)]
mod shared_files;
#[cfg(supported)]
mod steps;
#[cfg(supported)]
mod turn;
#[cfg(supported)]
mod wire;

use std::ffi::OsString;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use overtake_platform::advice::Source;
use overtake_sim::program::machine::Ends;
use overtake_sim::program::{Context, Program};

#[cfg(supported)]
pub use self::owners::when_one_ends;

/// Fails, because this platform cannot watch a process.
#[cfg(not(supported))]
pub fn when_one_ends(_: &[i32], _: fn()) -> std::io::Result<()> {
    Err(std::io::ErrorKind::Unsupported.into())
}

overtake_platform::internal_static! {
    static STARTS: AtomicU64 = AtomicU64::new(0);
}

/// How many client processes all checks have started from scratch. Copies of a process do not count.
pub fn starts_so_far() -> u64 {
    STARTS.load(Ordering::Relaxed)
}

/// Whether clients can be processes on this platform.
pub const IS_SUPPORTED: bool = cfg!(supported);

/// How to start a client.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Command {
    /// The program and its arguments.
    pub words: Vec<OsString>,
    /// What messages call it instead of those.
    pub name: Option<String>,
    /// The working directory.
    pub directory: PathBuf,
    /// Variables that are added to the checker's own environment.
    pub environment: Vec<(String, String)>,
    /// The bytes of memory that one client may occupy, and so may the parked processes of all commands together.
    pub memory: usize,
    /// What it is for.
    pub role: Role,
    /// Where the user has defined its scenario, which decides the terms of a refusal.
    pub source: Source,
    /// If set, the checker is forked and runs this instead of a program.
    closure: Option<Closure>,
}

#[derive(Clone)]
#[cfg_attr(not(supported), expect(dead_code))]
struct Closure {
    code: Arc<dyn Fn(Context) -> Ends + Send + Sync>,
    /// It has moved into a process by itself, so it may do no more to the machine than on a thread.
    is_confined: bool,
}

impl std::fmt::Debug for Closure {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Closure")
    }
}

/// A program whose clients run the closure of the given one, each in a process of its own.
pub fn forked(program: &Program) -> Program {
    let Some(code) = program.code() else { return program.clone() };
    // The child relies on what this finds out about tokio. A failure leaves `select!` random, which replays expose.
    let _ = overtake_platform::self_test::for_hosted();
    overtake_platform::self_test::reorders_tasks();
    let closure = Closure { code: Arc::new(code), is_confined: !program.asks_for_processes() };
    Command { closure: Some(closure), source: Source::Rust, ..Command::new([program.name()]) }.into_program()
}

/// The part that a command has in its scenario.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Role {
    /// It is one of the clients.
    Client,
    /// It creates the initial data of the scenario with this name.
    Setup(String),
    /// It judges the final data of the scenario with this name.
    Check(String),
}

impl Command {
    /// A command that runs in the current directory.
    pub fn new(words: impl IntoIterator<Item = impl Into<OsString>>) -> Self {
        let words = words.into_iter().map(Into::into).collect();
        Self {
            words,
            name: None,
            directory: ".".into(),
            environment: Vec::new(),
            memory: 2 << 30,
            role: Role::Client,
            source: Source::Flags,
            closure: None,
        }
    }

    /// The program whose clients run this command. Nothing is started before a check needs it.
    pub fn into_program(self) -> Program {
        let line = || self.words.iter().map(|word| word.to_string_lossy()).collect::<Vec<_>>().join(" ");
        let name = self.name.clone().unwrap_or_else(line);
        #[cfg(supported)]
        {
            let cache = cache::Cache::new(self);
            Program::external(name, move |ctx| Box::pin(driver::Driver::new(ctx, cache.clone())))
        }
        #[cfg(not(supported))]
        Program::external(name, |_| {
            let evidence = "commands can be checked only on Linux for x86-64 with glibc";
            overtake_platform::Refusal::unsupported(evidence, "run the check there, such as in a container").raise()
        })
    }
}
