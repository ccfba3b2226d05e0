//! The subcommands and their flags.

use std::path::PathBuf;
use std::time::Duration;

use clap::{Args, Parser, Subcommand};

use super::bounds::Bounds;
use super::check::Demands;
use super::exit::Exit;
use super::hunt::Hunting;
use super::margin::Measuring;
use super::odds::Asking;
use super::replay::Replaying;
use super::run::Running;
use super::search_flags::Search;
use super::snapshots::{OnePart, Snapshots};
use super::threads::Threading;
use super::units::{size, time};

const EXAMPLES: &str = "\
Examples:
  overtake run --redis -- python3 job.py              Check two clients of your own program
  overtake list lock                                  Find scenarios about locks
  overtake check 'a write without a token'            Show the shortest counterexample
  overtake check 'predecessor lock' --expiries 1      Prove a lock with other bounds
  overtake replay --html findings/*.trace             Write a page for each finding
  overtake hunt 'predecessor lock' --clients 8        Try random runs where a search is too large
";

/// Finds race conditions in code that uses PostgreSQL, Redis, MongoDB, ZooKeeper or memcached.
///
/// Without a command: check every scenario and compare the verdicts with the expected ones.
#[derive(Debug, Parser)]
#[command(version, args_conflicts_with_subcommands = true)]
#[command(after_help = format!("{EXAMPLES}\nExit codes: see --help."))]
#[command(after_long_help = format!("{EXAMPLES}\n{}", Exit::help()))]
pub(super) struct Cli {
    #[command(subcommand)]
    pub command: Option<Command>,
    /// Take the scenarios from this file [default: overtake.toml, if it exists]
    #[arg(long, value_name = "FILE", global = true)]
    pub config: Option<PathBuf>,
    /// The folder with PostgreSQL's `initdb` and `postgres` [default: OVERTAKE_POSTGRES_BIN, or an installed one]
    #[cfg(feature = "postgres")]
    #[arg(long, value_name = "FOLDER", global = true, hide_short_help = true)]
    pub postgres_bin: Option<PathBuf>,
    #[command(flatten)]
    pub search: Search,
    #[command(flatten)]
    pub output: Output,
}

#[derive(Debug, Subcommand)]
pub(super) enum Command {
    /// Check a Python, Node, Java or other program that links glibc: each client is a process that runs the command
    Run(Box<Running>),
    /// List scenarios: name, bounds, expected verdict, description
    List {
        /// List only names that contain this text
        name: Option<String>,
        /// Print JSON
        #[arg(long)]
        json: bool,
    },
    /// Check scenarios and print a proof or the shortest counterexample
    Check {
        /// Names of scenarios; any unique substring will do
        #[arg(required = true)]
        names: Vec<String>,
        /// Show the shortest trace that satisfies this `sometimes` property
        #[arg(long, value_name = "PROPERTY")]
        show: Option<String>,
        #[command(flatten)]
        demands: Demands,
        #[command(flatten)]
        bounds: Bounds,
        #[command(flatten)]
        search: Search,
        #[command(flatten)]
        output: Output,
        /// Also write the JSON to this file
        #[arg(long, value_name = "FILE", conflicts_with = "show", help_heading = "Output")]
        json_to: Option<PathBuf>,
    },
    /// Step through a scenario or a trace in the browser
    Explore {
        /// Name of a scenario, or a trace file
        what: String,
        #[command(flatten)]
        bounds: Bounds,
        /// Port on 127.0.0.1
        #[arg(long, default_value_t = 3000)]
        port: u16,
    },
    /// Replay traces: each must still violate its property
    Replay(Replaying),
    /// Check programs with several threads, over all their schedules
    Threads {
        /// Names of programs, or parts of them [default: all]
        names: Vec<String>,
        #[command(flatten)]
        how: Threading,
        #[command(flatten)]
        output: Output,
    },
    /// Simulate random runs of scenarios that are too large to search: finds bugs, proves nothing
    Hunt {
        /// Names of scenarios; any unique substring will do
        #[arg(required = true)]
        names: Vec<String>,
        #[command(flatten)]
        bounds: Bounds,
        #[command(flatten)]
        hunting: Hunting,
    },
    /// Find the fewest faults that break a scenario, and the most it survives
    Frontier {
        /// Name of a scenario; any unique substring will do
        name: String,
        /// Try only these kinds of faults, each up to the given number
        #[command(flatten)]
        bounds: Bounds,
        /// Maximum number of faults in one run
        #[arg(long, value_name = "N", default_value_t = 2, value_parser = clap::value_parser!(u32).range(..=120))]
        total: u32,
        /// Memory limit for each search; one that reaches it is undecided
        #[arg(long, value_name = "SIZE", default_value = "4GiB", value_parser = size)]
        memory: usize,
        /// Time limit for each search [default: none]
        #[arg(long, value_name = "TIME", value_parser = time)]
        time: Option<Duration>,
        /// Print JSON
        #[arg(long)]
        json: bool,
    },
    /// Find the shortest pause, work() step and clock skew that break production code
    Margin(Measuring),
    /// Estimate how often a scenario fails in production: probability per run, incidents per month
    Odds {
        /// Name of a scenario; any unique substring will do
        name: Option<String>,
        #[command(flatten)]
        bounds: Bounds<false>,
        #[command(flatten)]
        asking: Box<Asking>,
    },
    /// Merge hunts that covered different ranges or shards of the same runs
    Merge {
        /// Folders that were given to `hunt --out`
        #[arg(required = true)]
        folders: Vec<PathBuf>,
        /// Folder for the merged hunts
        #[arg(long, value_name = "DIR")]
        out: PathBuf,
        /// Print JSON
        #[arg(long)]
        json: bool,
    },
    /// Check a recorded history for linearizability
    Linearizable(super::linearizable::Args),
    /// Shrink traces: the same violation with fewer clients, faults and steps
    Shrink {
        /// Trace files
        #[arg(required = true)]
        files: Vec<PathBuf>,
        /// Folder for the shrunk traces
        #[arg(long, value_name = "DIR", default_value = "findings")]
        out: PathBuf,
        /// Memory limit for the searches that prove a trace minimal
        #[arg(long, value_name = "SIZE", default_value = "1GiB", value_parser = size)]
        memory: usize,
        /// Time limit for each trace of a scenario; the smallest trace so far is written [default: none]
        #[arg(long, value_name = "TIME", value_parser = time)]
        time: Option<Duration>,
        /// Print JSON
        #[arg(long)]
        json: bool,
    },
    /// Write the generated files (expected verdicts, traces, report), or compare them with a fresh run
    Snapshots(Snapshots),
    /// Print, write or compare the report alone (see snapshots)
    #[command(hide = true)]
    Report(OnePart),
    /// Print, write or compare the expected verdicts alone (see snapshots)
    #[command(hide = true)]
    Manifest(OnePart),
    /// Print, write or compare the traces alone (see snapshots)
    #[command(hide = true)]
    Corpus(OnePart),
    /// Run a simulated server on a local port, for clients in any language
    Serve {
        /// redis, zookeeper, memcached or mongodb
        server: String,
        /// Port on 127.0.0.1; 0 lets the system choose
        #[arg(long, default_value_t = 0)]
        port: u16,
        /// Port that accepts fault commands, one per line; 0 lets the system choose
        #[arg(long, value_name = "PORT", default_value_t = 0)]
        control: u16,
        /// Seed for the server's random choices
        #[arg(long, value_name = "N", default_value_t = 0)]
        seed: u64,
    },
    /// Print completions for a shell
    #[command(hide = true)]
    Completions {
        /// The shell
        shell: clap_complete::Shell,
    },
    /// Write manual pages
    #[command(hide = true)]
    Man {
        /// Output folder
        folder: PathBuf,
    },
}

impl Command {
    pub fn uses_scenarios(&self) -> bool {
        use Command::*;
        !matches!(self, Run(_) | Linearizable(_) | Serve { .. } | Completions { .. } | Man { .. })
    }
}

/// The flags for output.
#[derive(Clone, Debug, Args)]
#[command(next_help_heading = "Output")]
pub(super) struct Output {
    /// Folder for traces of counterexamples
    #[arg(long, value_name = "DIR", default_value = "findings")]
    pub out: PathBuf,
    /// Also write a JUnit report
    #[arg(long, value_name = "FILE")]
    pub junit: Option<PathBuf>,
    /// Print JSON
    #[arg(long)]
    pub json: bool,
    /// Print every scenario, every step and search statistics; -vv also logs each stage of a check and its budget
    #[arg(short, long, visible_alias = "stats", action = clap::ArgAction::Count)]
    verbose: u8,
}

impl Output {
    pub fn is_verbose(&self) -> bool {
        self.verbose > 0
    }

    pub fn shows_plan(&self) -> bool {
        self.verbose > 1
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use clap::CommandFactory;

    #[test]
    fn clap_agrees() {
        Cli::command().debug_assert();
    }
}
