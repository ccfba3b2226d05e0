//! Ends the checker when a process that waits for its verdict has ended, even by `SIGKILL`.
//!
//! `PR_SET_PDEATHSIG` would not do. It follows the thread that has started the checker, and a test runner is often the
//! grandparent. Clients and servers need nothing more, because they end with the checker.

use std::io;

use rustix::event::{PollFd, PollFlags, poll};
use rustix::io::{Errno, retry_on_intr};
use rustix::process::{Pid, PidfdFlags, pidfd_open};

/// Calls `end` as soon as one of these processes has ended, or at once if one is gone.
pub fn when_one_ends(ids: &[i32], end: fn()) -> io::Result<()> {
    let open = |id: &i32| pidfd_open(Pid::from_raw((*id).max(0)).ok_or(Errno::INVAL)?, PidfdFlags::empty());
    match ids.iter().map(open).collect::<Result<Vec<_>, _>>() {
        Ok(processes) => {
            std::thread::Builder::new().name("owners".into()).spawn(move || {
                let mut events = Vec::from_iter(processes.iter().map(|it| PollFd::new(it, PollFlags::IN)));
                if retry_on_intr(|| poll(&mut events, None)).is_ok() {
                    end();
                }
            })?;
        }
        Err(Errno::SRCH) => end(),
        Err(error) => return Err(error.into()),
    }
    Ok(())
}
