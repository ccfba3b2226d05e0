//! Finds the line of the user's Rust code that writes to a socket, from a backtrace.
//!
//! That needs debug information, and a library that writes from the caller's task instead of one of its own.
#![cfg_attr(not(host_hooks), allow(dead_code, reason = "only the hooks for production code see writes"))]

use std::backtrace::Backtrace;
use std::cell::RefCell;
use std::path::Path;
use std::sync::atomic::{AtomicI32, Ordering};

use crate::sandbox;

/// Where cargo and rustup keep other people's code.
const LIBRARIES: [&str; 6] = ["/.cargo/", "/registry/src/", "/rustc/", "/rust/deps/", "/rustlib/", "/vendor/"];
/// The folders of the crates of Overtake that have frames on a client's stack, from the root of a checkout.
const OWN_CRATES: [&str; 6] =
    ["sim", "crates/platform", "crates/base", "crates/host", "crates/process", "crates/checker"];

/// The index of a connection among those of its client, a number of bytes, and `FILE:LINE` or nothing.
pub type Write = (u32, usize, String);

#[derive(Default)]
struct Recording {
    /// The client's descriptor of each connection.
    connections: Vec<i32>,
    writes: Vec<Write>,
}

thread_local! {
    static RECORDING: RefCell<Option<Recording>> = const { RefCell::new(None) };
}

internal_static! {
    /// In a forked client, the descriptor that takes the origin of the next write; otherwise 0.
    static DESCRIPTOR: AtomicI32 = AtomicI32::new(0);
}

/// Starts or stops recording the writes of the hosted client on this thread.
pub fn record(is_on: bool) {
    RECORDING.set(is_on.then(Recording::default));
}

/// Takes the writes since the last call.
pub fn take_writes() -> Vec<Write> {
    with_recording(|recording| std::mem::take(&mut recording.writes)).unwrap_or_default()
}

/// From now on, each write of this process to a socket is preceded by one of its origin to this descriptor.
pub fn report_to(descriptor: i32) {
    DESCRIPTOR.store(descriptor, Ordering::Relaxed);
}

/// Loads the debug information, so that no forked child has to.
pub fn prepare_fork() {
    current();
}

pub(crate) fn descriptor() -> Option<i32> {
    Some(DESCRIPTOR.load(Ordering::Relaxed)).filter(|it| *it != 0)
}

fn with_recording<T>(change: impl FnOnce(&mut Recording) -> T) -> Option<T> {
    let change = |recording: &RefCell<Option<_>>| Some(change(recording.try_borrow_mut().ok()?.as_mut()?));
    RECORDING.try_with(change).ok().flatten()
}

pub(crate) fn note_connection(descriptor: i32) {
    with_recording(|recording| recording.connections.push(descriptor));
}

pub(crate) fn note_write(descriptor: i32, len: usize) {
    with_recording(|Recording { connections, writes }| {
        let index = connections.iter().rposition(|it| *it == descriptor);
        writes.extend(index.map(|index| (index as u32, len, current())));
    });
}

/// The innermost frame of the user's code on this stack; empty if there is none.
pub(crate) fn current() -> String {
    sandbox::outside(|| innermost(&format!("{:#}", Backtrace::force_capture())).unwrap_or_default().into())
}

fn innermost(backtrace: &str) -> Option<&str> {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).ancestors().nth(2).unwrap_or(Path::new("/"));
    let is_own = |place: &str| OWN_CRATES.iter().any(|name| Path::new(place).starts_with(root.join(name).join("src")));
    let places = backtrace.lines().filter_map(|line| Some(line.trim_start().strip_prefix("at ")?.rsplit_once(':')?.0));
    places.filter(|it| it.contains(".rs:")).find(|it| !is_own(it) && !LIBRARIES.iter().any(|dir| it.contains(dir)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn frames_of_libraries_and_of_the_checker_are_skipped() {
        let own = format!("{}/src/interpose/network.rs:9:5", env!("CARGO_MANIFEST_DIR"));
        let places = [&own, "/home/a/.cargo/registry/src/x/redis/src/cmd.rs:8:1", "/app/src/lock.rs:12:9"];
        let backtrace = places.map(|place| format!("  1: 0x1 - function\n      at {place}\n")).concat();
        assert_eq!(innermost(&backtrace), Some("/app/src/lock.rs:12"));
        assert_eq!(innermost("  1: 0x1 - function\n      at ./nptl/pthread_create.c:442:8"), None);
    }
}
