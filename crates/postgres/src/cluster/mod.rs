//! A private cluster in a temporary folder, and the settings of its server. It listens only on a Unix socket in that
//! folder.

pub mod backend;
pub mod connection;
pub mod installation;
mod parent_folder;
pub mod patience;
mod self_test;
pub mod startup;
pub mod touched;

use std::fs::{self, File};
use std::io::{self, Write};
use std::os::unix::fs::{MetadataExt, PermissionsExt, chown};
use std::os::unix::net::{UnixListener, UnixStream};
use std::os::unix::process::CommandExt;
use std::path::PathBuf;
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

use overtake_platform::Refusal;
use overtake_platform::refusal::Cause;

use self::connection::Connection;
use self::installation::Installation;
use self::parent_folder::parent_folder;
use self::patience::{Limits, TICK};
use self::touched::Touched;
use crate::bounds::MAX_STATEMENT_TIME;
use crate::{Result, orders};

const LIBRARY: &[u8] = include_bytes!(concat!(env!("OUT_DIR"), "/gate.so"));
const POLL_PERIOD: Duration = Duration::from_millis(10);

/// Runs the server until its standard input has a line or ends, which it does however the checker dies.
const SUPERVISOR: &str = r#"
folder=$1 programs=$2 library=$3
shift 3
trap 'cd /; rm -rf -- "$folder"' EXIT
trap '' HUP INT TERM
cd "$folder" || exit
initialise() {
    "$programs/initdb" --no-sync --auth=trust --username=postgres --encoding=UTF8 --no-locale --lc-ctype="$1" \
        --wal-segsize=1 data >/dev/null </dev/null
}
# Only ASCII has letters in the locale C.
initialise C.UTF-8 2>/dev/null || initialise en_US.UTF-8 2>/dev/null || initialise C || exit
exec 3<&0
LD_PRELOAD=${library:+$folder/$library} "$programs/postgres" -D data -k "$folder" "$@" </dev/null 3<&- &
server=$!
# The server ignores the signal until it has installed its handler.
{ read -r line <&3; while kill -s QUIT "$server"; do sleep 0.1; done; } &
wait "$server"
kill -s KILL "$!" 2>/dev/null
"#;

const SETTINGS: &[&str] = &[
    "listen_addresses=",
    "timezone=UTC",
    // Nothing has to survive.
    "fsync=off",
    "synchronous_commit=off",
    "full_page_writes=off",
    "wal_level=minimal",
    "max_wal_senders=0",
    "checkpoint_timeout=1d",
    "shared_buffers=16MB",
    "dynamic_shared_memory_type=mmap",
    "log_min_messages=fatal",
    "log_min_error_statement=panic",
    "update_process_title=off",
    // Nothing happens by itself.
    "restart_after_crash=off",
    "autovacuum=off",
    "track_counts=off",
    "jit=off",
    "max_parallel_workers_per_gather=0",
    "max_parallel_maintenance_workers=0",
    "max_logical_replication_workers=0",
    "synchronize_seqscans=off",
    "deadlock_timeout=2147483647",
    // A scan of a small table would conflict with every write to it under SERIALIZABLE, unlike that of a large one.
    "enable_seqscan=off",
];

pub struct Cluster {
    pub installation: Installation,
    pub limits: Limits,
    pub touched: Touched,
    folder: PathBuf,
    /// Adopted backends connect to this.
    gate: UnixListener,
    supervisor: Child,
    /// What the server has printed. The file has no name.
    log: File,
}

pub fn failed(evidence: impl Into<String>) -> Refusal {
    let help = "make sure that the server's programs run (as `nobody`, if you are root), and that the temporary folder \
                has room and may hold executables";
    Refusal::new(Cause::Unsupported, "PostgreSQL failed", evidence, help)
}

fn died() -> Refusal {
    let evidence = "a process of the server was killed, or has crashed";
    let help = "see whether the machine has run out of memory, or an extension crashes on one of the statements";
    Refusal::new(Cause::Unsupported, "PostgreSQL failed", evidence, help)
}

fn broken(error: io::Error) -> Refusal {
    match error.kind() {
        // The server stops all its processes when one dies.
        io::ErrorKind::BrokenPipe | io::ErrorKind::ConnectionRefused | io::ErrorKind::NotFound => died(),
        _ => failed(format!("the connection to the server has broken: {error}")),
    }
}

impl Cluster {
    pub fn start() -> Result<Self> {
        if LIBRARY.is_empty() {
            let evidence = "the library that controls PostgreSQL needs Linux with glibc on x86-64";
            return Err(Refusal::unsupported(evidence, "run the check there, for example in a container"));
        }
        let cluster = Self::launch(true)?;
        self_test::run(&cluster)?;
        Ok(cluster)
    }

    /// A server that does not load the library, and looks for deadlocks by itself.
    pub fn start_stock() -> Result<Self> {
        Self::launch(false)
    }

    fn launch(is_gated: bool) -> Result<Self> {
        let mut cluster = Self::spawn(Installation::find()?, is_gated)
            .map_err(|error| failed(format!("the server could not be started: {error}")))?;
        let deadline = Instant::now() + MAX_STATEMENT_TIME.get();
        while Connection::admin(&cluster).is_err() {
            if !matches!(cluster.supervisor.try_wait(), Ok(None)) || Instant::now() > deadline {
                let folder = cluster.installation.folder.display().to_string();
                return Err(failed(format!("the server in {folder} has not started{}", cluster.last_words())));
            }
            std::thread::sleep(POLL_PERIOD);
        }
        Ok(cluster)
    }

    fn spawn(installation: Installation, is_gated: bool) -> io::Result<Self> {
        let log = tempfile::tempfile()?;
        // The server refuses to run as root.
        let user = (log.metadata()?.uid() == 0).then(nobody);
        let mut builder = tempfile::Builder::new();
        builder.prefix("overtake-postgres-").permissions(fs::Permissions::from_mode(0o700));
        let folder = builder.tempdir_in(parent_folder(user.is_some())?)?;
        fs::write(folder.path().join("gate.so"), LIBRARY)?;
        let gate = UnixListener::bind(folder.path().join(orders::SOCKET))?;
        gate.set_nonblocking(true)?;

        let mut shell = Command::new("/bin/sh");
        shell.args(["-c", SUPERVISOR, "overtake-postgres"]).arg(folder.path()).arg(&installation.folder);
        shell.arg(if is_gated { "gate.so" } else { "" });
        let io_method = (installation.major >= 18).then_some("io_method=sync");
        shell.args(SETTINGS.iter().copied().chain(io_method).map(|setting| format!("--{setting}")));
        shell.args((!is_gated).then_some("--deadlock_timeout=1s"));
        let inherited = ["PATH", "LD_LIBRARY_PATH"].map(|name| Some((name, std::env::var_os(name)?)));
        shell.env_clear().envs(inherited.into_iter().flatten()).env("LC_ALL", "C").current_dir("/").process_group(0);
        if let Some((user, group)) = user {
            for name in ["gate.so", orders::SOCKET, ""] {
                chown(folder.path().join(name), Some(user), Some(group))?;
            }
            shell.uid(user).gid(group);
        }
        let supervisor = shell.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(log.try_clone()?).spawn()?;
        let (limits, touched) = Default::default();
        Ok(Self { installation, limits, touched, folder: folder.keep(), gate, supervisor, log })
    }

    pub fn connect(&self) -> io::Result<UnixStream> {
        let stream = UnixStream::connect(self.folder.join(".s.PGSQL.5432"))?;
        stream.set_read_timeout(Some(TICK))?;
        Ok(stream)
    }

    /// The last lines that the server has printed, each after a line break.
    fn last_words(&mut self) -> String {
        const MAX_LINES: usize = 5;
        let log = io::Seek::rewind(&mut self.log).and_then(|()| io::read_to_string(&self.log)).unwrap_or_default();
        let lines: Vec<_> = log.lines().map(|line| format!("\n> {line:.300}")).collect();
        lines[lines.len().saturating_sub(MAX_LINES)..].concat()
    }
}

impl Drop for Cluster {
    fn drop(&mut self) {
        // A forked client may still have a copy of the pipe, so its end would not be seen.
        self.supervisor.stdin.take().into_iter().for_each(|mut pipe| _ = pipe.write_all(b"\n"));
        let _ = self.supervisor.wait();
    }
}

/// The ids of the user `nobody`.
fn nobody() -> (u32, u32) {
    let users = fs::read_to_string("/etc/passwd").unwrap_or_default();
    let ids = users.lines().find_map(|line| {
        let mut ids = line.strip_prefix("nobody:")?.split(':').skip(1).map(str::parse);
        Some((ids.next()?.ok()?, ids.next()?.ok()?))
    });
    ids.unwrap_or((65_534, 65_534))
}
