//! A server's processes and files, which go when they are dropped, or when the checker dies in any way.

use std::fs::File;
use std::io;
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};

use rustix::process::Pid;

const LOG: &str = "output";

/// A shell that runs a script when its standard input ends. Only the checker has the other end of that pipe.
struct Guard(Child);

impl Guard {
    fn start(script: &str, argument: &Path) -> io::Result<Self> {
        let mut shell = Command::new("/bin/sh");
        shell.arg("-c").arg(format!("read line; {script}")).arg(argument).process_group(0);
        shell.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::null()).spawn().map(Self)
    }

    /// Lets the script run to its end.
    fn finish(&mut self) {
        drop(self.0.stdin.take());
        let _ = self.0.wait();
    }
}

impl Drop for Guard {
    fn drop(&mut self) {
        self.finish();
    }
}

/// A process group with a temporary directory.
pub struct Group {
    pub directory: PathBuf,
    server: Option<Child>,
    /// Leads the group, and kills it.
    leader: Guard,
    _sweeper: Guard,
}

impl Group {
    pub fn new() -> io::Result<Self> {
        let directory = std::path::absolute(tempfile::Builder::new().prefix("overtake-").tempdir()?.keep())?;
        // If the checker is killed, the server may still write for a moment.
        let script = r#"command -p rm -rf -- "$0" || { command -p sleep 1; command -p rm -rf -- "$0"; }"#;
        let sweeper = Guard::start(script, &directory)?;
        Ok(Self { leader: Guard::start("kill -s KILL 0", &directory)?, _sweeper: sweeper, directory, server: None })
    }

    pub fn spawn(&mut self, mut command: Command) -> io::Result<()> {
        let log = File::create(self.directory.join(LOG))?;
        command.current_dir(&self.directory).process_group(Pid::from_child(&self.leader.0).as_raw_pid());
        self.server = Some(command.stdin(Stdio::null()).stdout(log.try_clone()?).stderr(log).spawn()?);
        Ok(())
    }

    pub fn has_exited(&mut self) -> bool {
        self.server.as_mut().is_none_or(|server| !matches!(server.try_wait(), Ok(None)))
    }

    /// The last lines that the server has printed, each after a line break.
    pub fn last_words(&self) -> String {
        const MAX_LINES: usize = 5;
        let log = std::fs::read(self.directory.join(LOG)).unwrap_or_default();
        let lines: Vec<_> = String::from_utf8_lossy(&log).lines().map(|line| format!("\n> {line:.300}")).collect();
        lines[lines.len().saturating_sub(MAX_LINES)..].concat()
    }

    /// Whether the socket that listens on this port belongs to the group, and so to nobody else's server.
    pub fn listens_on(&self, port: u16) -> bool {
        const LISTEN: &str = "0A";
        let tables = ["tcp", "tcp6"].map(|table| std::fs::read_to_string(format!("/proc/net/{table}")));
        let rows = tables.iter().flatten().flat_map(|table| table.lines());
        let sockets: Vec<PathBuf> = rows
            .filter_map(|row| match row.split_whitespace().collect::<Vec<_>>()[..] {
                [_, address, _, LISTEN, _, _, _, _, _, inode, ..] if address.ends_with(&format!(":{port:04X}")) => {
                    Some(format!("socket:[{inode}]").into())
                }
                _ => None,
            })
            .collect();
        let is_own = |socket: &PathBuf| self.open_files().any(|file| file == *socket);
        !sockets.is_empty() && sockets.iter().all(is_own)
    }

    fn open_files(&self) -> impl Iterator<Item = PathBuf> {
        let entries = |path: PathBuf| std::fs::read_dir(path).into_iter().flatten().flatten();
        let group_of = |process: &Path| {
            let stat = std::fs::read_to_string(process.join("stat")).ok()?;
            // The name is in parentheses. The state and the parent follow.
            stat.rsplit(')').next()?.split_whitespace().nth(2)?.parse().ok()
        };
        entries("/proc".into())
            .filter(move |entry| group_of(&entry.path()) == Some(self.leader.0.id()))
            .flat_map(move |process| entries(process.path().join("fd")))
            .flat_map(|descriptor| std::fs::read_link(descriptor.path()))
    }
}

impl Drop for Group {
    fn drop(&mut self) {
        self.leader.finish();
        if let Some(server) = &mut self.server {
            let _ = server.kill();
            let _ = server.wait();
        }
    }
}
