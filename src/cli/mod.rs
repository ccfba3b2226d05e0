//! The command line.

mod annotations;
mod args;
mod bounds;
mod check;
mod completions_and_man;
mod config_flag;
mod counterexample;
#[cfg(feature = "process")]
mod ends_with;
mod exit;
mod explore;
mod files;
mod frontier;
mod hunt;
mod junit;
mod linearizable;
mod list;
mod margin;
mod names;
mod odds;
mod plan_log;
mod progress;
mod replay;
mod result;
#[cfg(feature = "process")]
mod run;
#[cfg(not(feature = "process"))]
#[path = "run/absent.rs"]
mod run;
mod run_all;
mod scenario_source;
mod screen;
mod search_flags;
mod serve;
mod show;
mod shrink;
mod snapshots;
mod stored;
mod threads;
mod units;
mod verdict;
mod warnings;

use std::collections::HashMap;
use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use clap::{ArgMatches, CommandFactory, FromArgMatches};
use overtake_checker::expected::Manifest;
use overtake_models::Scenario;
use overtake_threads::checker::Program;

use args::{Cli, Command};
use bounds::Bounds;
pub use exit::Exit;
use exit::{Failure, Outcome};
use scenario_source::{SOURCE, Source};
use screen::{BAD, quoted, styled};
use snapshots::Part;

/// Runs the `overtake` command line on your own scenarios:
/// `fn main() -> std::process::ExitCode { overtake::command_line(my_scenarios()) }`.
pub fn command_line(scenarios: Vec<Scenario>) -> ExitCode {
    CommandLine::new(scenarios).run()
}

/// The `overtake` command line for a set of scenarios, with the paths of the files generated from them.
#[derive(Debug)]
pub struct CommandLine {
    scenarios: Vec<Scenario>,
    expected: PathBuf,
    corpus: PathBuf,
    report: Option<PathBuf>,
    threads: Vec<Program>,
    default_config: Option<PathBuf>,
    /// How to call this command line again.
    program: String,
    /// Replaces the command that `check` prints for repeating a check.
    reproduce: Option<String>,
    /// The file that defines the scenario of `run`.
    definition: Option<check::DefinitionFile>,
}

impl CommandLine {
    /// Creates a command line that keeps `expected.txt` and `corpus/` in the current directory.
    pub fn new(scenarios: Vec<Scenario>) -> Self {
        Self {
            scenarios,
            expected: "expected.txt".into(),
            corpus: "corpus".into(),
            report: None,
            threads: Vec::new(),
            default_config: None,
            program: "overtake".into(),
            reproduce: None,
            definition: None,
        }
    }

    /// Sets the file of expected verdicts and state counts.
    pub fn expected(mut self, path: impl Into<PathBuf>) -> Self {
        self.expected = path.into();
        self
    }

    /// Sets the directory of committed traces.
    pub fn corpus(mut self, folder: impl Into<PathBuf>) -> Self {
        self.corpus = folder.into();
        self
    }

    /// Sets the file of the report on the built-in scenarios.
    pub fn report(mut self, path: impl Into<PathBuf>) -> Self {
        self.report = Some(path.into());
        self
    }

    /// Sets the multi-threaded programs that the `threads` subcommand checks.
    pub fn threads(mut self, programs: Vec<Program>) -> Self {
        self.threads = programs;
        self
    }

    /// Sets a file of scenarios, such as `overtake.toml`, that replace the given ones if the file exists.
    pub fn default_config(mut self, path: impl Into<PathBuf>) -> Self {
        self.default_config = Some(path.into());
        self
    }

    /// Runs the command given by the process's arguments.
    pub fn run(self) -> ExitCode {
        // The main thread's stack can be too small (`ulimit -s`, Windows).
        let thread = std::thread::Builder::new().name("main".into()).stack_size(8 << 20);
        match thread.spawn(move || self.run_from(std::env::args_os())) {
            Ok(thread) => thread.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic)).into(),
            Err(error) => {
                screen::warn(format!("{} cannot start a thread: {error}", styled(BAD, "error:")));
                Exit::NotCheckable.into()
            }
        }
    }

    /// Runs the command given by `args`, whose first item is the program name.
    pub fn run_from<A: Into<OsString>>(mut self, args: impl IntoIterator<Item = A>) -> Exit {
        let mut args: Vec<OsString> = args.into_iter().map(Into::into).collect();
        if let Some(program) = args.first().and_then(|path| called_as(Path::new(path))) {
            self.program = quoted(&program);
        }
        SOURCE.set(Source::Rust);
        self.scenarios.iter_mut().for_each(|scenario| scenario.set_wording(Source::Rust));
        let config = config_flag::take(&mut args);
        let parsed = self.command().try_get_matches_from(&args);
        let (cli, matches) = match parsed.and_then(|matches| Ok((Cli::from_arg_matches(&matches)?, matches))) {
            Ok(parsed) => parsed,
            Err(error) => {
                let _ = error.print();
                let usage = error.exit_code() != 0;
                return if usage { Exit::Usage } else { Exit::AsExpected };
            }
        };
        #[cfg(feature = "postgres")]
        cli.postgres_bin.iter().cloned().for_each(overtake_postgres::use_programs_in);
        let configured = junit::begin(&matches).and(config).and_then(|config| self.configure(config, &cli, &matches));
        match configured.and_then(|()| self.dispatch(&cli, &args)) {
            Ok(exit) => exit,
            Err(failure) => {
                screen::warn(format!("{} {}", styled(BAD, "error:"), failure.sentence));
                failure.exit
            }
        }
    }

    fn command(&self) -> clap::Command {
        let name = self.program.rsplit(['/', '\\']).next().unwrap_or_default().trim_matches('\'').to_owned();
        Cli::command().name(name.clone()).bin_name(name)
    }

    /// Replaces the scenarios with those of the given file, or of the default one.
    fn configure(&mut self, given: Option<PathBuf>, cli: &Cli, matches: &ArgMatches) -> Outcome<()> {
        let uses_scenarios = cli.command.as_ref().is_none_or(Command::uses_scenarios);
        let default = || self.default_config.clone().filter(|path| uses_scenarios && path.exists());
        let Some(path) = given.clone().or_else(default) else { return Ok(()) };
        if !uses_scenarios || cli.config.is_some() {
            return Err(Failure::new(Exit::Usage, "`--config` is given once, to a command that uses its scenarios"));
        }
        let matches = matches.subcommand().map_or(matches, |(_, matches)| matches);
        let memory = matches.try_get_one::<usize>("memory").ok().flatten().copied().unwrap_or(cli.search.memory);
        let flag = given.map(|path| format!(" --config {}", quoted(&path.to_string_lossy()))).unwrap_or_default();
        *self = Self { program: format!("{}{flag}", self.program), ..Self::new(run::load(&path, memory)?) };
        Ok(())
    }

    fn dispatch(&self, cli: &Cli, typed: &[OsString]) -> Outcome {
        #[cfg(feature = "process")]
        ends_with::watch()?;
        self.refuse_twins()?;
        match &cli.command {
            None => run_all::everything(self, cli),
            Some(Command::Linearizable(args)) => linearizable::run(args),
            Some(Command::List { name, json }) => list::list(self, name.as_deref(), *json),
            Some(Command::Check { names, show: Some(what), bounds, search, output, .. }) => {
                show::show(self, names, what, bounds, search, output)
            }
            Some(Command::Check { names, show: None, demands, bounds, search, output, json_to }) => {
                Ok(check::check(self, names, *demands, bounds, search, output, json_to.as_deref())?.exit)
            }
            Some(Command::Run(how)) => run::run(self, how, typed),
            Some(Command::Replay(how)) => replay::replay(self, how),
            Some(Command::Threads { names, how, output }) => threads::threads(self, names, how, output),
            Some(Command::Snapshots(args)) => snapshots::snapshots(self, args),
            Some(Command::Report(args)) => snapshots::one_part(self, Part::Report, args),
            Some(Command::Manifest(args)) => snapshots::one_part(self, Part::Expected, args),
            Some(Command::Corpus(args)) => snapshots::one_part(self, Part::Corpus, args),
            Some(Command::Hunt { names, bounds, hunting }) => hunt::hunt(self, names, bounds, hunting),
            Some(Command::Frontier { name, bounds, total, memory, time, json }) => {
                frontier::frontier(self, name, bounds, *total, *memory, *time, *json)
            }
            Some(Command::Margin(args)) => margin::margin(self, args),
            Some(Command::Odds { name, bounds, asking }) => odds::odds(self, name.as_deref(), bounds, asking),
            Some(Command::Merge { folders, out, json }) => hunt::merge(self, folders, out, *json),
            Some(Command::Shrink { files, out, memory, time, json }) => {
                shrink::shrink(self, files, out, *memory, *time, *json)
            }
            Some(Command::Explore { what, bounds, port }) => explore::explore(self, what, bounds, *port),
            Some(Command::Serve { server, port, control, seed }) => serve::serve(server, (*port, *control), *seed),
            Some(Command::Completions { shell }) => completions_and_man::completions(self.command(), *shell),
            Some(Command::Man { folder }) => completions_and_man::man(self.command(), folder),
        }
    }

    /// Names become file names, so two scenarios must not share one.
    fn refuse_twins(&self) -> Outcome<()> {
        let mut known = HashMap::new();
        let scenarios = self.scenarios.iter().map(Scenario::name);
        for name in scenarios.chain(self.threads.iter().map(Program::name)) {
            if let Some(twin) = known.insert(crate::traces::slug(name), name) {
                return Err(Failure::bad_input(format!(
                    "the scenarios {twin:?} and {name:?} would share the name of a trace file; rename one of them"
                )));
            }
        }
        Ok(())
    }

    /// Finds a scenario by name. If the name is that of a threaded program, the error gives the command for it.
    fn scenario(&self, text: &str) -> Outcome<&Scenario> {
        let names: Vec<&str> = self.scenarios.iter().map(Scenario::name).collect();
        let found = names::find("there is no scenario", &names, text).map_err(|none| match threads::find(self, text) {
            Ok(program) => Failure::bad_input(format!(
                "{:?} is a threaded program; check it with `{} threads {}`",
                program.name(),
                self.program,
                quoted(program.name())
            )),
            Err(_) => none,
        });
        Ok(&self.scenarios[found?])
    }

    /// The command that runs a subcommand on a scenario, to which the bounds have been applied.
    fn command_for(&self, subcommand: &str, scenario: &Scenario, bounds: &Bounds) -> String {
        let mut words = vec![self.program.clone(), subcommand.into(), quoted(scenario.name())];
        words.extend(names::suggested_bounds(scenario));
        words.extend(bounds.zeros());
        words.join(" ")
    }

    /// The manifest with the scenarios' recorded sizes, or an empty one.
    fn sizes(&self) -> Manifest {
        let text = std::fs::read_to_string(&self.expected).unwrap_or_default();
        text.parse().unwrap_or_default()
    }
}

/// The command that starts this program again: its name, or its path in `target` under `cargo run`.
fn called_as(path: &Path) -> Option<String> {
    let name = path.file_stem()?;
    let place = path.parent().filter(|place| place.is_relative() && !place.as_os_str().is_empty());
    Some(place.unwrap_or(Path::new("")).join(name).display().to_string())
}

/// Makes Ctrl-C set the flag, so that searches stop with their partial results. A second Ctrl-C ends the process.
fn interrupts(stop: &Arc<AtomicBool>) {
    let stop = stop.clone();
    // Fails only when a handler is there already: a process that runs several command lines keeps the first.
    let _ = ctrlc::set_handler(move || {
        if stop.swap(true, Ordering::Relaxed) {
            std::process::exit(i32::from(Exit::Interrupted as u8));
        }
    });
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_cargo_runs_is_called_by_its_place() {
        for (path, called) in [
            ("overtake", "overtake"),
            ("/usr/bin/overtake", "overtake"),
            ("target/release/overtake", "target/release/overtake"),
        ] {
            assert_eq!(called_as(Path::new(path)).as_deref(), Some(called));
        }
    }
}
