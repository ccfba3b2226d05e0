//! `run`: checks one command, given with its servers and bounds on the command line.

use std::ffi::OsString;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::path::{Component, Path, PathBuf};

use clap::Arg;
use overtake_checker::{Feature, RunnerKind};
use overtake_sim::world::Fault;

use super::config_file;
use super::config_keys::{DefaultProperty, Definition, Words};
use super::servers::Servers;
use crate::cli::args::Output;
use crate::cli::bounds::{self, Bounds};
use crate::cli::check::{DefinitionFile, Demands};
use crate::cli::exit::{Exit, Failure, Outcome};
use crate::cli::scenario_source::{SOURCE, Source};
use crate::cli::screen::quoted;
use crate::cli::search_flags::Search;
use crate::cli::{CommandLine, check, files};
use crate::traces::slug;

#[derive(Debug, clap::Args)]
#[command(mut_args(hide_if_unsupported))]
pub struct Running {
    /// The command of one client, after `--`
    #[arg(last = true, required = true)]
    command: Vec<String>,
    #[command(flatten)]
    servers: Servers,
    /// Show ZooKeeper's transaction ids to a client that reads czxid or mzxid
    #[arg(long, requires = "zookeeper", help_heading = "Servers")]
    zxids: bool,
    /// A worker that is there before the clients start, and stops when they have ended and it is idle
    #[arg(long, value_name = "CMD", help_heading = "Properties")]
    background: Vec<String>,
    /// A command that creates the initial data
    #[arg(long, value_name = "CMD", help_heading = "Properties")]
    setup: Option<String>,
    /// A command that must exit with 0 on the final data. It replaces the comparison with serial orders, unless
    /// clients declare results
    #[arg(long, value_name = "CMD", help_heading = "Properties")]
    check: Option<String>,
    /// A command that makes the client's concurrent calls one after another, and replaces it in serial orders. Give
    /// one for each order of the calls
    #[arg(long, value_name = "CMD", help_heading = "Properties")]
    serial: Vec<String>,
    /// Leave matching keys, paths, collections or fields out of the comparison with serial orders
    #[arg(long, value_name = "PATTERN", help_heading = "Properties")]
    ignore: Vec<String>,
    /// Turn off a default property
    #[arg(long, value_name = "PROPERTY", value_delimiter = ',', help_heading = "Properties")]
    without: Vec<DefaultProperty>,
    /// Exit with 1 if a pass has a warning
    #[arg(long, help_heading = "Properties")]
    deny_warnings: bool,
    /// Exit with 1 if a pass has a notice
    #[arg(long, help_heading = "Properties")]
    deny_notices: bool,
    /// Accept a check in which no client changes any data
    #[arg(long, help_heading = "Properties")]
    read_only: bool,
    /// Allow clients to exit with an error
    #[arg(long, help_heading = "Properties")]
    may_fail: bool,
    /// Inject faults only while a client has this mark
    #[arg(long, value_name = "MARK", help_heading = bounds::HEADING)]
    hit_while: Option<String>,
    /// The scenario's name in traces and reports [default: the command]
    #[arg(long, help_heading = "Output")]
    name: Option<String>,
    /// Write the scenario to this file, in the format of overtake.toml
    #[arg(long, value_name = "FILE", help_heading = "Output")]
    save: Option<PathBuf>,
    #[command(flatten)]
    bounds: Bounds,
    #[command(flatten)]
    search: Search,
    #[command(flatten)]
    output: Output,
    /// Also write the JSON to this file
    #[arg(long, value_name = "FILE", help_heading = "Output")]
    json_to: Option<PathBuf>,
}

/// The flag of a fault that no command can suffer still parses, so that it is refused with the reason.
fn hide_if_unsupported(flag: Arg) -> Arg {
    let fault = Fault::ALL.into_iter().find(|fault| flag.get_id() == fault.name());
    let is_unsupported = fault.is_some_and(|fault| !RunnerKind::Command.supports(Feature::Fault(fault)));
    if is_unsupported { flag.hide(true) } else { flag }
}

impl Running {
    fn definition(&self) -> Outcome<Definition> {
        let directory = std::env::current_dir()
            .map_err(|error| Failure::bad_input(format!("cannot read the current directory: {error}")))?;
        let value = |text: String| text.parse().map_or(toml::Value::String(text), toml::Value::Integer);
        Ok(Definition {
            name: self.name.clone().unwrap_or_else(|| self.command.join(" ")),
            directory: way_back(self.save.as_deref().and_then(Path::parent).unwrap_or(&self.output.out), directory),
            servers: self.servers.clone(),
            zxids: self.zxids,
            command: Some(Words::List(self.command.clone())),
            serial: self.serial.iter().cloned().map(Words::Line).collect(),
            clients: self.bounds.clients(),
            background: self.background.iter().cloned().map(Words::Line).collect(),
            may_fail: self.may_fail,
            hit_while: self.hit_while.clone(),
            setup: self.setup.clone().map(Words::Line),
            check: self.check.clone().map(Words::Line),
            without: self.without.clone(),
            ignore: self.ignore.clone(),
            deny_warnings: self.deny_warnings,
            deny_notices: self.deny_notices,
            read_only: self.read_only,
            bounds: self.bounds.pairs().map(|(flag, text)| (flag.into(), value(text))).collect(),
            ..Definition::default()
        })
    }
}

/// The current directory as seen from `folder`: relative if that lies below it, so that both can move together.
fn way_back(folder: &Path, current: PathBuf) -> Option<PathBuf> {
    let below = folder.components().filter(|part| *part != Component::CurDir);
    let is_link = folder.ancestors().any(Path::is_symlink);
    let up: Option<PathBuf> =
        below.map(|part| (matches!(part, Component::Normal(_)) && !is_link).then_some("..")).collect();
    Some(up.unwrap_or(current)).filter(|path| !path.as_os_str().is_empty())
}

/// A trace never names a command to run, so a counterexample is saved together with a file that defines its scenario.
pub fn run(line: &CommandLine, how: &Running, typed: &[OsString]) -> Outcome {
    SOURCE.set(Source::Flags);
    let definition = how.definition()?;
    let scenario = Definition { directory: None, ..definition.clone() }.scenario(Path::new("."), how.search.memory)?;
    let text = config_file::text(&definition)?;
    let path = how.save.clone().unwrap_or_else(|| {
        let mut hasher = DefaultHasher::new();
        text.hash(&mut hasher);
        how.output.out.join(format!("{}-{:06x}.toml", slug(&definition.name), hasher.finish() >> 40))
    });
    if how.save.is_some() {
        if path.exists() && files::read(&path)? != text {
            let sentence = format!("refusing to overwrite {}; give `--save` a new file", path.display());
            return Err(Failure::new(Exit::CannotWrite, sentence));
        }
        files::write(&path, &text)?;
    }
    let arguments = typed.iter().skip(1).map(|word| quoted(&word.to_string_lossy()));
    let own = CommandLine {
        program: format!("{} --config {}", line.program, quoted(&path.to_string_lossy())),
        reproduce: Some([line.program.clone()].into_iter().chain(arguments).collect::<Vec<_>>().join(" ")),
        definition: Some(DefinitionFile { path: path.display().to_string(), is_saved: how.save.is_some() }),
        ..CommandLine::new(vec![scenario])
    };
    let (names, bounds) = ([definition.name], Bounds::default());
    let report =
        check::check(&own, &names, Demands::default(), &bounds, &how.search, &how.output, how.json_to.as_deref())?;
    match report.exit {
        Exit::Falsified | Exit::Inconclusive => files::write(&path, &text)?,
        // A pass does not depend on a writable folder.
        _ if report.needs_definition() => _ = files::write(&path, &text),
        _ => {}
    }
    Ok(report.exit)
}
