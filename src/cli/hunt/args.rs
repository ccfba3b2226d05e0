//! The flags of `hunt`.

use std::path::{Path, PathBuf};
use std::time::Duration;

use clap::{Args, ValueEnum};
use overtake_checker::hunt::{Sampling, Shard, Strategy};

use crate::cli::screen::quoted;
use crate::cli::units::{size, time, time_text};

/// The default duration of a hunt.
const DEFAULT_TIME: Duration = Duration::from_secs(60);

/// The options and limits of a hunt.
#[derive(Clone, Debug, Args)]
#[command(next_help_heading = "Hunt")]
pub(in crate::cli) struct Hunting {
    /// Seed; the same seed gives the same runs
    #[arg(long, value_name = "N", default_value_t = 1)]
    pub seed: u64,
    /// Stop after this many runs of each scenario
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u64).range(1..))]
    pub runs: Option<u64>,
    /// Stop after this time for each scenario, shrinking included [default: 60s, unless --runs is given]
    #[arg(long, value_name = "TIME", value_parser = time)]
    pub time: Option<Duration>,
    /// Number of the first run, to split a hunt over several machines (see merge)
    #[arg(long, value_name = "N", default_value_t = 0)]
    pub from: u64,
    /// Number of threads; does not change the results [default: one per core]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u16).range(1..))]
    pub threads: Option<u16>,
    /// Do only every Nth run, as shard I of N, to split a hunt over several machines (see merge)
    #[arg(long, value_name = "I/N")]
    pub shard: Option<Shard>,
    /// The strategy that picks the steps of a run
    #[arg(long, value_enum, default_value_t = Search::Random)]
    pub search: Search,
    /// For --search pct: the number of ordering constraints that a bug may need
    #[arg(long, value_name = "D", default_value_t = 3, value_parser = clap::value_parser!(u8).range(1..=20))]
    pub depth: u8,
    /// Maximum number of steps per run
    #[arg(long, value_name = "N", default_value_t = 1000, value_parser = clap::value_parser!(u32).range(1..=1_000_000))]
    pub steps: u32,
    /// Memory for the caches of all threads; does not change the results
    #[arg(long, value_name = "SIZE", default_value = "2GiB", value_parser = size)]
    pub memory: usize,
    /// Do not shrink counterexamples
    #[arg(long)]
    pub no_shrink: bool,
    /// Has no effect
    #[arg(long, hide = true)]
    pub flat: Option<String>,
    /// Folder for progress and findings; the same command continues an interrupted hunt [default: hunts]
    #[arg(long, value_name = "DIR")]
    pub out: Option<PathBuf>,
    /// Print JSON
    #[arg(long)]
    pub json: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(in crate::cli) enum Search {
    /// A random walk
    Random,
    /// Probabilistic concurrency testing: random priorities that change at a few steps
    Pct,
    /// Virtual time, with every kind of fault unless bounds for faults are given
    Timed,
}

impl Hunting {
    pub(super) fn sampling(&self) -> Sampling {
        let mut sampling = Sampling::default();
        sampling.strategy = match self.search {
            Search::Random => Strategy::Random,
            Search::Pct => Strategy::Pct(self.depth),
            Search::Timed => Strategy::Timed,
        };
        sampling.max_steps = self.steps as usize;
        sampling.shard = self.shard.unwrap_or(Shard::WHOLE);
        sampling.memory = self.memory;
        sampling
    }

    pub(super) fn time_limit(&self) -> Option<Duration> {
        self.time.or(self.runs.is_none().then_some(DEFAULT_TIME))
    }

    /// The folder that has a subfolder for each scenario.
    pub(super) fn folder(&self) -> PathBuf {
        match (&self.out, self.shard) {
            (Some(out), _) => out.clone(),
            (None, Some(shard)) => Path::new("hunts").join(format!("shard-{}-of-{}", shard.index, shard.of)),
            (None, None) => "hunts".into(),
        }
    }

    /// The flags that select the runs and their folder.
    pub(super) fn session_flags(&self) -> String {
        let flags = [
            (self.from > 0).then(|| format!(" --from {}", self.from)),
            self.runs.map(|runs| format!(" --runs {runs}")),
            self.time.map(|time| format!(" --time {}", time_text(time))),
            self.shard.map(|shard| format!(" --shard {shard}")),
            self.no_shrink.then(|| " --no-shrink".into()),
            self.out.as_ref().map(|out| format!(" --out {}", quoted(&out.display().to_string()))),
        ];
        flags.into_iter().flatten().collect()
    }
}
