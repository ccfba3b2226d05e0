//! Starts a command under the preloaded library.

use std::ffi::OsString;
use std::fs::File;
use std::io::{self, Write};
use std::os::fd::{AsRawFd, OwnedFd};
use std::os::unix::fs::{FileExt, MetadataExt};
use std::os::unix::process::CommandExt;
use std::sync::{Mutex, OnceLock};

use overtake_platform::Refusal;
use rustix::fs::{MemfdFlags, memfd_create};
use rustix::pipe::{PipeFlags, pipe_with};
use rustix::process::{Resource, getrlimit};

use overtake_host::registry;

use super::channel::Channel;
use super::child::Child;
use super::gauge::Gauge;
use super::hooks::Hooks;
use super::{executable, fork, probe, refusals};
use crate::Command;
use crate::turn::Identity;
use crate::wire::MIN_DESCRIPTORS;

const LIBRARY: &[u8] = include_bytes!(concat!(env!("OUT_DIR"), "/preload.so"));
const PROBE: &[u8] = include_bytes!(concat!(env!("OUT_DIR"), "/probe"));

/// A run is short and is copied often, so the optimising compiler does not pay.
const JAVA_OPTIONS: &str = "-XX:TieredStopAtLevel=1 -XX:-UsePerfData";
/// Otherwise `ThreadLocalRandom` is seeded from the wall clock, and each late start needs another tree of histories.
const JAVA_SEED: &str = "-Djava.util.secureRandomSeed=true";

/// What determines a client's behaviour, besides its command and its turns.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Launch {
    pub seed: u64,
    /// Milliseconds since 1970.
    pub wall_clock: u64,
    pub addresses: Vec<(&'static str, String)>,
    /// The loopback ports that lead to the checker.
    pub ports: Vec<u16>,
    /// Whether another client may use the same files. Runs without one are not reviewed, so they must not be shared.
    pub has_rivals: bool,
    /// Whether a JVM seeds its generators from random bytes.
    pub seeds_jvm: bool,
    /// Whether Python, Node and closures report the source line of each request.
    pub reports_origins: bool,
}

impl Launch {
    pub fn identity(&self) -> Identity {
        Identity { seed: self.seed, wall_clock: self.wall_clock }
    }
}

/// The seed of the process that greets as this one in order, counted from 1, in a client with this seed.
pub(super) fn seed_of(client: u64, greeting: u64) -> u64 {
    client.wrapping_mul(0x2545_F491_4F6C_DD1D).rotate_left(29) ^ greeting
}

/// What a process shares with its copies.
pub struct Lineage {
    pub launch: Launch,
    /// Whether the client must neither change files nor start processes.
    pub is_confined: bool,
    /// The device and the inodes of the files that stand for standard output and error.
    pub streams: [u64; 3],
    /// The memory of a copy after its first turn. Most copies live for a few turns, and only some are measured.
    pub(super) new_copies: Mutex<Gauge>,
    /// The write end of a pipe. When it closes, even because the checker is killed, the kernel kills all processes.
    _lifeline: OwnedFd,
    hooks: Option<Hooks>,
}

/// A process that has not yet been welcomed.
pub struct Started {
    pub child: Child,
    pub channel: Channel,
    pub lineage: Lineage,
    pub unwelcomed: Unwelcomed,
}

pub struct Unwelcomed {
    pub lifeline: OwnedFd,
    /// It is a fork of the checker, which loads the library itself.
    pub is_forked: bool,
    stderr: File,
}

impl Unwelcomed {
    /// What the dynamic loader has printed.
    pub fn errors(&self) -> Vec<u8> {
        let mut text = vec![0; 4096];
        let len = self.stderr.read_at(&mut text, 0).unwrap_or(0);
        text[..len].into()
    }
}

fn memory_file(name: &str) -> io::Result<File> {
    Ok(memfd_create(name, MemfdFlags::CLOEXEC)?.into())
}

overtake_platform::internal_static! {
    static LIBRARY_FILE: OnceLock<File> = OnceLock::new();
    static PROBE_FILE: OnceLock<File> = OnceLock::new();
}

/// The path of a file with these contents in the checker's memory.
fn embedded(cell: &OnceLock<File>, contents: &[u8]) -> io::Result<String> {
    if cell.get().is_none() {
        let mut file = memory_file("overtake-embedded")?;
        file.write_all(contents)?;
        let _ = cell.set(file);
    }
    let own_id = std::fs::read_link("/proc/self")?;
    Ok(format!("/proc/{}/fd/{}", own_id.display(), cell.get().expect("it was set").as_raw_fd()))
}

pub fn start(command: &Command, launch: &Launch) -> Result<Started, Refusal> {
    // The library raises the soft limit.
    if let Some(limit) = getrlimit(Resource::Nofile).maximum.filter(|limit| *limit < MIN_DESCRIPTORS) {
        return Err(refusals::too_few_descriptors(limit));
    }
    let prepare = || -> io::Result<_> {
        let (stdout, stderr) = (memory_file("overtake-stdout")?, memory_file("overtake-stderr")?);
        let inodes = [stdout.metadata()?.dev(), stdout.metadata()?.ino(), stderr.metadata()?.ino()];
        let ((channel, far_end), (lifeline, held)) = (Channel::pair()?, pipe_with(PipeFlags::CLOEXEC)?);
        let streams = [far_end, stdout.into(), stderr.try_clone()?.into()];
        let is_confined = command.closure.as_ref().is_some_and(|closure| closure.is_confined);
        let lineage = Lineage {
            launch: launch.clone(),
            is_confined,
            streams: inodes,
            new_copies: Mutex::default(),
            _lifeline: held,
            hooks: launch.reports_origins.then(|| Hooks::write(inodes[1])).transpose()?,
        };
        Ok((
            embedded(&LIBRARY_FILE, LIBRARY)?,
            streams,
            channel,
            lineage,
            Unwelcomed { lifeline, is_forked: command.closure.is_some(), stderr },
        ))
    };
    let failed = |error: io::Error| refusals::system("start a client", &error);
    let (library, streams, channel, lineage, unwelcomed) = prepare().map_err(failed)?;
    let child = match &command.closure {
        Some(closure) => fork::spawn(closure, launch, &library, streams)?,
        None => execute(command, &lineage, &library, streams)?,
    };
    Ok(Started { child, channel, lineage, unwelcomed })
}

fn execute(command: &Command, lineage: &Lineage, library: &str, streams: [OwnedFd; 3]) -> Result<Child, Refusal> {
    let Lineage { launch, hooks, .. } = lineage;
    let variable = |name: &str| {
        let given = command.environment.iter().rfind(|(given, _)| given == name);
        given.map(|(_, value)| value.into()).or_else(|| std::env::var_os(name)).unwrap_or_default()
    };
    let prefixed = |first: &str, separator: &str, name: &str| {
        let rest: OsString = variable(name);
        [first.into(), if rest.is_empty() { "" } else { separator }.into(), rest].join(&OsString::new())
    };
    let word = command.words.first().cloned().unwrap_or_default();
    let directory = std::path::absolute(&command.directory).unwrap_or_else(|_| command.directory.clone());
    if !directory.is_dir() {
        return Err(refusals::cannot_run(
            format!("there is no directory {}", directory.display()),
            "correct `directory`",
        ));
    }
    let program = executable::find(&word, &directory, &variable("PATH"))?;
    let loader = executable::inspect(&program, &directory)?;
    let probe = embedded(&PROBE_FILE, PROBE).map_err(|error| refusals::system("start a probe", &error))?;
    probe::greets(&loader, &probe, library)?;

    let (mut process, [channel, stdout, stderr]) = (std::process::Command::new(&program), streams);
    process.arg0(&word).args(&command.words[1..]).current_dir(&directory);
    process.stdin(channel).stdout(stdout).stderr(stderr);
    // These may name a real server, and are set only for those that are simulated. `DATABASE_URL` is passed on, because
    // programs use it for any server.
    let simulated = registry::entries().filter(|entry| !entry.kind.profile.is_real);
    simulated.flat_map(|entry| entry.endpoint().variables()).for_each(|name| _ = process.env_remove(name));
    process.envs(launch.addresses.iter().cloned()).env("PYTHONUNBUFFERED", "1");
    process.envs(command.environment.iter().cloned());
    let java_options = if launch.seeds_jvm { format!("{JAVA_OPTIONS} {JAVA_SEED}") } else { JAVA_OPTIONS.into() };
    process.env("JAVA_TOOL_OPTIONS", prefixed(&java_options, " ", "JAVA_TOOL_OPTIONS"));
    for (name, first, separator) in hooks.iter().flat_map(Hooks::variables) {
        process.env(name, prefixed(&first, separator, name));
    }
    process.env("LD_PRELOAD", prefixed(library, ":", "LD_PRELOAD"));
    Child::spawn(process).map_err(|error| {
        let help =
            "make sure that the command works on its own; a script needs a `#!` line with an existing interpreter";
        refusals::cannot_run(format!("{} did not start: {error}", program.display()), help)
    })
}
