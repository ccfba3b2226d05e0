//! Tests that the sandbox works in this process, before any client code runs.
//!
//! Each probe calls the standard library as a client would, and is harmless if its hook is missing.

use std::net::{Ipv4Addr, TcpStream};
use std::sync::LazyLock;
use std::time::{Duration, SystemTime};

use crate::allocator::arena::{self, Pointee};
use crate::environment::{EPOCH, Entropy, Perturbation};
use crate::refusal::{Cause, Refusal};
use crate::sandbox::{self, Sandbox};
use crate::seeds::hash_keys;

/// The name of a hook, and a function that returns whether it works.
type Probe = (&'static str, fn() -> bool);

const MODEL_PROBES: &[Probe] = &[
    ("clock_gettime", || unix_time().as_secs() == EPOCH as u64),
    #[cfg(glibc)]
    ("getrandom", crate::interpose::random::probe),
    #[cfg(glibc)]
    ("close", crate::interpose::descriptors::probe),
    // No server can listen on port 0.
    ("connect", || is_refused(TcpStream::connect((Ipv4Addr::LOCALHOST, 0)))),
];

const HOST_PROBES: &[Probe] = &[
    ("open", || is_refused(std::fs::File::create(""))),
    ("unlink", || is_refused(std::fs::remove_file(""))),
    ("pthread_create", || is_refused(std::thread::Builder::new().spawn(|| {}))),
    ("posix_spawn", || is_refused(std::process::Command::new("").status())),
    ("nanosleep", || {
        let before = unix_time();
        std::thread::sleep(Duration::from_millis(1));
        unix_time() == before + Duration::from_millis(1)
    }),
    #[cfg(host_hooks)]
    ("epoll_wait", crate::interpose::blocking::probe),
];

internal_static! {
    static MODELS: LazyLock<Result<(), Refusal>> = LazyLock::new(test_models);
    static HOSTED: LazyLock<Result<(), Refusal>> = LazyLock::new(test_hosted);
}

/// Whether [`Sandbox::run`] works. The test runs once per process.
pub fn for_models() -> Result<(), Refusal> {
    MODELS.clone()
}

/// Whether [`sandbox::run_hosted`] isolates production code. The test runs once per process.
pub fn for_hosted() -> Result<(), Refusal> {
    HOSTED.clone()
}

/// The sources of nondeterminism that this platform cannot detect. A pass assumes that clients do not depend on them.
pub fn undetectable() -> Vec<&'static str> {
    let sources = [
        ("the system clock", cfg!(glibc)),
        ("random numbers", cfg!(glibc)),
        ("real connections", cfg!(glibc)),
        ("open files", cfg!(glibc)),
        ("captured values", crate::captured::is_supported()),
        ("statics", cfg!(elf)),
        ("the order of hash maps", hash_keys::locate().is_some()),
        ("the order of select! branches", cfg!(glibc_x86_64)),
    ];
    sources.into_iter().filter(|(_, is_detected)| !is_detected).map(|(source, _)| source).collect()
}

/// Whether the order in which tokio polls ready tasks can be varied.
pub fn reorders_tasks() -> bool {
    #[cfg(feature = "host")]
    return crate::seeds::tokio_tasks::can_reorder();
    #[cfg(not(feature = "host"))]
    false
}

fn test_models() -> Result<(), Refusal> {
    if arena::reserve().is_none() {
        return Err(Refusal::new(
            Cause::Platform,
            "not enough address space",
            "Overtake could not reserve 2 GiB of virtual memory for the clients' heaps and stacks",
            "raise the limit (`ulimit -v unlimited`); little of the reservation is ever used",
        ));
    }
    let sandbox = Sandbox::acquire();
    if !sandbox.run(Perturbation::None, allocates_in_the_arena, drop).0 {
        return Err(Refusal::new(
            Cause::Platform,
            "allocator not installed",
            "the feature `own-allocator` is on, but the global allocator is not wrapped in `overtake::Heap`",
            "declare `#[global_allocator] static A: overtake::Heap<YourAllocator> = overtake::Heap(YourAllocator);`",
        ));
    }
    // Models do not need the hooks. Where there are none, `undetectable` says so.
    let probes = if cfg!(glibc) { MODEL_PROBES } else { &[] };
    verdict(sandbox.run(Perturbation::None, || first_failure(probes), drop).0)
}

fn test_hosted() -> Result<(), Refusal> {
    if !cfg!(glibc) || cfg!(feature = "host") && !cfg!(host_hooks) {
        return Err(Refusal::new(
            Cause::Platform,
            "unsupported platform",
            "this build cannot intercept sockets, so production code could reach real servers; it was not run",
            "run the check on 64-bit Linux with dynamically linked glibc, for example in a Debian container",
        ));
    }
    for_models()?;
    reorders_tasks();
    // A third-party host runtime that does without the feature `host` brings its own I/O.
    let probes = if cfg!(host_hooks) { HOST_PROBES } else { &[] };
    let entropy = Entropy { id: None, fill: |seed, _| seed, seed: 0, hash_seed: 0, extreme: None };
    verdict(sandbox::run_hosted(Perturbation::None, entropy, || first_failure(probes))?.0)
}

fn first_failure(probes: &[Probe]) -> Option<&'static str> {
    probes.iter().find(|(_, works)| !works()).map(|(name, _)| *name)
}

fn verdict(failure: Option<&str>) -> Result<(), Refusal> {
    let Some(function) = failure else { return Ok(()) };
    Err(Refusal::new(
        Cause::Platform,
        "interposition failed",
        format!("calls to `{function}` do not reach Overtake's hook, so no client code was run"),
        "link Overtake into the executable itself, without a sanitizer or another library that replaces this function",
    ))
}

fn allocates_in_the_arena() -> bool {
    let block = std::hint::black_box(Box::new(0u64));
    matches!(arena::pointee(&raw const *block as usize), Pointee::Block(..))
}

fn unix_time() -> Duration {
    SystemTime::UNIX_EPOCH.elapsed().unwrap_or_default()
}

fn is_refused<T>(result: std::io::Result<T>) -> bool {
    Refusal::take_recorded().is_some() && result.is_err()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Outside a sandbox every hook forwards to the system, exactly as if it were missing.
    #[test]
    fn every_probe_fails_without_its_hook() {
        for (name, works) in MODEL_PROBES.iter().chain(HOST_PROBES) {
            assert!(!works(), "{name}");
        }
    }

    /// This test binary uses the system's allocator directly.
    #[test]
    fn a_missing_allocator_is_named() {
        assert_eq!(for_models().unwrap_err().diagnostic.headline, "allocator not installed");
        assert_eq!(for_hosted().unwrap_err().cause, Cause::Platform);
    }
}
