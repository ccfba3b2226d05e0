//! Tests that a forked client can take the locks of its runtime.
//!
//! A test harness takes them at any moment: to start a thread, to print, or to report a panic. They are private to
//! `std`, so the parent cannot hold them across the fork. The child takes each one before the client's code runs, and
//! the parent replaces a child that blocks.

use std::backtrace::Backtrace;
use std::io::{self, PipeReader, PipeWriter, Write};
use std::sync::atomic::{AtomicU32, Ordering};

use overtake_platform::fork::{Silence, read_unless_deadlocked};
use rustix::process::Pid;

/// A program may lock its standard output for a whole check, which only matters to a client that prints. Once this
/// many forks in a row have found the streams locked, they are not tested until they are released.
const MAX_LOCKED_STREAMS: u32 = 16;

overtake_platform::internal_static! {
    static LOCKED_STREAMS: AtomicU32 = AtomicU32::new(0);
}

/// In the child: takes and releases each lock, and writes one byte before the streams and one after them.
pub fn take_each(mut parent: &PipeWriter, reports_origins: bool) -> io::Result<()> {
    std::panic::set_hook(std::panic::take_hook());
    drop(std::env::var_os("PATH"));
    // A thread enters a global table when it starts. If none can start, the client cannot start one either.
    let _ = std::thread::Builder::new().spawn(|| ()).map(std::thread::JoinHandle::join);
    overtake_host::forked::take_tracing_lock();
    drop(if reports_origins { Backtrace::force_capture() } else { Backtrace::capture() });
    parent.write_all(&[0])?;
    if LOCKED_STREAMS.load(Ordering::Relaxed) < MAX_LOCKED_STREAMS {
        take_streams();
    }
    parent.write_all(&[0])
}

fn take_streams() {
    drop(io::stdout().lock());
    drop(io::stderr().lock());
}

/// In the parent: whether the child is deadlocked in [`take_each`]. Calls must not overlap.
pub fn is_blocked(child: Pid, reader: &mut PipeReader) -> bool {
    let mut blocks = || read_unless_deadlocked(child.as_raw_pid(), reader, 1) == Err(Silence::Deadlocked);
    if blocks() {
        return true;
    }
    let (blocks_on_streams, count) = (blocks(), LOCKED_STREAMS.load(Ordering::Relaxed));
    if count < MAX_LOCKED_STREAMS {
        LOCKED_STREAMS.store(if blocks_on_streams { count + 1 } else { 0 }, Ordering::Relaxed);
    }
    if blocks_on_streams && count + 1 == MAX_LOCKED_STREAMS {
        let _ = std::thread::Builder::new().spawn(|| {
            take_streams();
            LOCKED_STREAMS.store(0, Ordering::Relaxed);
        });
    }
    blocks_on_streams
}
