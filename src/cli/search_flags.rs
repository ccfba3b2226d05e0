//! The flags for the limits and reductions of a search, such as `--time` and `--threads`.

use std::time::Duration;

use clap::{Args, Parser};
use overtake_checker::Options;
use overtake_sim::world::Reductions;

use super::args::Cli;
use super::screen::notice;
use super::units::{size, size_text, time, time_text};

/// The flags for a search.
#[derive(Clone, Debug, Args)]
#[command(next_help_heading = "Search")]
pub(super) struct Search {
    /// Number of threads [default: one per core]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u16).range(1..))]
    pub threads: Option<u16>,
    /// Memory limit. A search that reaches it ends as inconclusive, never as proved
    #[arg(long, value_name = "SIZE", default_value = "4GiB", value_parser = size)]
    pub memory: usize,
    /// Time limit for each scenario, with the same effect [default: none]
    #[arg(long, value_name = "TIME", value_parser = time)]
    pub time: Option<Duration>,
    /// Continue after the first violation, to find one for each property
    #[arg(long)]
    pub every_property: bool,
    /// Turn off symmetry reduction, renumbering and partial-order reduction
    #[arg(long)]
    pub no_reductions: bool,
    /// Turn off only symmetry reduction
    #[arg(long, hide_short_help = true)]
    pub no_symmetry: bool,
    /// Turn off only the renumbering of sequence numbers and zxids
    #[arg(long, hide_short_help = true)]
    pub no_renumber: bool,
    /// Turn off only partial-order reduction
    #[arg(long, hide_short_help = true)]
    pub no_deliver_first: bool,
    /// Has no effect
    #[arg(long, hide = true, value_parser = ["bfs", "dfs", "auto"])]
    pub order: Option<String>,
}

impl Search {
    /// The defaults, with this number of threads.
    pub fn with_threads(threads: Option<u16>) -> Self {
        Self { threads, ..Cli::parse_from([""]).search }
    }

    /// The requested number of threads, or the number of cores.
    pub fn threads(&self) -> usize {
        self.threads.map_or_else(|| Options::default().limits.threads, usize::from)
    }

    /// Converts the flags to the library's options.
    pub fn options(&self) -> Options {
        if self.order.is_some() {
            notice("`--order` has no effect: every search is breadth-first; use `hunt` for deep violations");
        }
        let mut reductions = if self.no_reductions { Reductions::NONE } else { Reductions::ALL };
        reductions.symmetry &= !self.no_symmetry;
        reductions.renumber &= !self.no_renumber;
        reductions.deliver_first &= !self.no_deliver_first;
        let mut options = Options { reductions, ..Options::default() };
        options.limits.threads = self.threads();
        options.limits.memory = self.memory;
        options.limits.time = self.time;
        options.limits.every_property = self.every_property;
        options
    }

    /// The flags that differ from the defaults.
    pub fn typed(&self) -> Vec<String> {
        let default = Self::with_threads(None);
        let mut typed = Vec::new();
        if let Some(threads) = self.threads {
            typed.push(format!("--threads {threads}"));
        }
        if self.memory != default.memory {
            typed.push(format!("--memory {}", size_text(self.memory)));
        }
        if let Some(time) = self.time {
            typed.push(format!("--time {}", time_text(time)));
        }
        let flags = [
            (self.every_property, "--every-property"),
            (self.no_reductions, "--no-reductions"),
            (self.no_symmetry, "--no-symmetry"),
            (self.no_renumber, "--no-renumber"),
            (self.no_deliver_first, "--no-deliver-first"),
        ];
        let set = flags.into_iter().filter(|(set, _)| *set);
        typed.extend(set.map(|(_, flag)| flag.to_owned()));
        typed
    }
}
