//! The library that is preloaded into a client's process. It stands in for the kernel wherever that is
//! nondeterministic.
//!
//! Linux's *syscall user dispatch* turns every system call of the process into a `SIGSYS`, and `dispatch` either
//! emulates the call or forwards it. The process keeps a single kernel thread: the client's threads are coroutines
//! that run until they block. When all are blocked, `control` reports that to the checker and waits for the next input.
//! A process in that state can be copied with `fork`.
//!
//! The handler may interrupt any function of the C library, so this code calls none that has state, and uses neither
//! thread-locals nor `malloc`. `build.rs` compiles it with `rustc` alone, so it has no dependencies either.
#![cfg(all(target_os = "linux", target_arch = "x86_64", target_env = "gnu"))]

mod abi;
mod children;
mod clock;
mod control;
mod dispatch;
mod files;
mod futex;
mod identity;
mod network;
mod orphans;
mod paths;
mod polling;
mod processes;
mod raw;
mod reserved;
mod signals;
mod snapshot;
mod spawn;
mod spin;
mod syscalls;
mod threads;
mod timers;
#[path = "../src/wire.rs"]
mod wire;
