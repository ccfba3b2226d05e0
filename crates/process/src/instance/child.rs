//! A child process of the checker, and what `/proc` says about a process.

use std::io;
use std::os::unix::process::CommandExt;
use std::process::Command;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use rustix::io::Errno;
use rustix::process::{Pid, Signal, WaitOptions, kill_process, waitpid};

/// How many killed children may be left to exit while the check goes on.
const MAX_DYING: usize = 4;

overtake_platform::internal_static! {
    static DYING: Mutex<Vec<Pid>> = Mutex::new(Vec::new());
}

/// A child that is killed when dropped. It is `None` once it has been reaped.
pub struct Child(Option<Pid>);

impl Child {
    /// Starts a process in a group of its own, which Ctrl-C does not reach.
    pub fn spawn(mut command: Command) -> io::Result<Self> {
        command.process_group(0);
        // The personality belongs to a thread, and children inherit it.
        let spawn = move || {
            overtake_platform::layout::fix_addresses();
            command.spawn().map(|child| Self::adopt(Pid::from_child(&child)))
        };
        std::thread::Builder::new().spawn(spawn)?.join().expect("spawning does not panic")
    }

    pub fn adopt(id: Pid) -> Self {
        Self(Some(id))
    }

    pub fn id(&self) -> Pid {
        self.0.expect("the child has not been reaped")
    }

    /// Waits for the child to exit, and describes a failure.
    pub fn wait(&mut self) -> Result<(), String> {
        let status = self.0.take().and_then(reap);
        match status.map(|status| (status.exit_status(), status.terminating_signal())) {
            Some((Some(0), _)) => Ok(()),
            Some((Some(code), _)) => Err(format!("exit code {code}")),
            Some((_, Some(libc::SIGSEGV))) => Err("a segmentation fault".into()),
            Some((_, Some(libc::SIGABRT))) => Err("an abort".into()),
            Some((_, Some(signal))) => Err(format!("signal {signal}")),
            _ => Err("an unknown status".into()),
        }
    }
}

fn reap(id: Pid) -> Option<rustix::process::WaitStatus> {
    loop {
        match waitpid(Some(id), WaitOptions::empty()) {
            Err(Errno::INTR) => {}
            result => return Some(result.ok()??.1),
        }
    }
}

impl Drop for Child {
    fn drop(&mut self) {
        let Some(id) = self.0 else { return };
        let _ = kill_process(id, Signal::KILL);
        let mut dying = DYING.lock().unwrap_or_else(PoisonError::into_inner);
        dying.push(id);
        if dying.len() > MAX_DYING {
            reap(dying.remove(0));
        }
    }
}

/// Waits for the children that were killed.
pub fn reap_dying() {
    DYING.lock().unwrap_or_else(PoisonError::into_inner).drain(..).for_each(|id| _ = reap(id));
}

fn read(id: Pid, file: &str) -> String {
    std::fs::read_to_string(format!("/proc/{id}/{file}")).unwrap_or_default()
}

/// Whether the process ignores `SIGCHLD`, so that the kernel reaps its children.
pub fn ignores_children(id: Pid) -> bool {
    let status = read(id, "status");
    let ignored = status.split_once("SigIgn:").and_then(|(_, rest)| rest.split_whitespace().next());
    ignored.and_then(|set| u64::from_str_radix(set, 16).ok()).is_some_and(|set| set >> (libc::SIGCHLD - 1) & 1 != 0)
}

pub fn cpu_time(id: Pid) -> Duration {
    const TICK_MILLIS: u64 = 10;
    let text = read(id, "stat");
    // The program's name comes first, in parentheses.
    let fields = text.rsplit(')').next().unwrap_or_default().split_whitespace();
    Duration::from_millis(TICK_MILLIS * fields.skip(11).take(2).flat_map(str::parse::<u64>).sum::<u64>())
}

/// The bytes of a process's memory, without mapped files. A page that it shares with its copies counts in part.
pub fn memory(id: Pid) -> usize {
    /// Page tables and the kernel's other records.
    const OVERHEAD: usize = 512 << 10;
    OVERHEAD + sum_of(&read(id, "smaps_rollup"), ["Pss_Anon:", "Pss_Shmem:"])
}

/// An upper bound on the pages that [`memory`] counts, which is much cheaper to get.
pub fn resident(id: Pid) -> usize {
    sum_of(&read(id, "status"), ["RssAnon:", "RssShmem:"])
}

fn sum_of(text: &str, labels: [&str; 2]) -> usize {
    let kibibytes = |label| text.split_once(label)?.1.split_whitespace().next()?.parse::<usize>().ok();
    1024 * labels.into_iter().filter_map(kibibytes).sum::<usize>()
}
