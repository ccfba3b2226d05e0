//! Notices that a forked child waits for a lock whose holder exists only in the parent.
#![allow(unsafe_code, reason = "a pipe is polled")]

use std::io::{PipeReader, Read};
use std::os::fd::AsRawFd;

use crate::bounds::MAX_IDLE_TICKS;

/// How often the parent looks at a silent child.
const TICK_MILLIS: libc::c_int = 50;

/// Why a child has not sent what was expected.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Silence {
    /// It has closed the pipe.
    Ended,
    /// All of its threads sleep.
    Deadlocked,
}

/// Reads so many bytes, unless the child ends or deadlocks first.
pub fn read_unless_deadlocked(child: libc::pid_t, reader: &mut PipeReader, len: usize) -> Result<Vec<u8>, Silence> {
    let (mut bytes, mut filled) = (vec![0; len], 0);
    let (mut idle_ticks, mut last) = (0, None);
    while filled < len && idle_ticks < MAX_IDLE_TICKS.get() {
        let mut entry = libc::pollfd { fd: reader.as_raw_fd(), events: libc::POLLIN, revents: 0 };
        // SAFETY: there is one entry.
        if unsafe { libc::poll(&raw mut entry, 1, TICK_MILLIS) } > 0 {
            filled += reader.read(&mut bytes[filled..]).ok().filter(|read| *read > 0).ok_or(Silence::Ended)?;
            continue;
        }
        let now = at_rest(child);
        idle_ticks = if now.is_some() && now == last { idle_ticks + 1 } else { 0 };
        last = now;
    }
    (filled == len).then_some(bytes).ok_or(Silence::Deadlocked)
}

/// The state of each thread with its counts of context switches; `None` unless all sleep or have ended.
fn at_rest(child: libc::pid_t) -> Option<Vec<String>> {
    let state = |thread: std::fs::DirEntry| {
        let status = std::fs::read_to_string(thread.path().join("status")).ok()?;
        let rests = ["State:\tS", "State:\tZ"].iter().any(|state| status.contains(state));
        rests.then(|| status.lines().filter(|line| line.contains("ctxt_switches")).collect())
    };
    std::fs::read_dir(format!("/proc/{child}/task")).ok()?.flatten().map(state).collect()
}
