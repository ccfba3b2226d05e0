//! Keeps the server's processes from opening a socket or starting a program.
//!
//! A seccomp filter enforces that for every child of the postmaster, whichever library makes the system call. The
//! replaced functions of the C library fail too, and note the attempt, so that the checker can name the cause.
#![allow(unsafe_code, reason = "it makes system calls")]

use std::ffi::c_long;
use std::os::fd::FromRawFd;
use std::os::unix::net::UnixStream;
use std::sync::OnceLock;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::atomic::{AtomicBool, AtomicI32};

use crate::orders::Escape;

pub const EACCES: i32 = 13;

const SOCKET: c_long = 41;
const CONNECT: c_long = 42;
const SOCKETPAIR: c_long = 53;
const EXECVE: c_long = 59;
const PRCTL: c_long = 157;
const SECCOMP: c_long = 317;
const EXECVEAT: c_long = 322;
const IO_URING_SETUP: c_long = 425;
const DENIED: [c_long; 5] = [SOCKET, SOCKETPAIR, EXECVE, EXECVEAT, IO_URING_SETUP];

const AF_UNIX: u16 = 1;

unsafe extern "C" {
    fn syscall(number: c_long, ...) -> c_long;
}

static IS_CONFINED: AtomicBool = AtomicBool::new(false);
/// The socket for the connection to the checker, until that is made.
static SPARE_SOCKET: AtomicI32 = AtomicI32::new(-1);
static ATTEMPT: OnceLock<Escape> = OnceLock::new();

/// A `sock_filter`: the operation, how many instructions to skip if a test holds and if it fails, and the operand.
#[repr(C)]
struct Instruction(u16, u8, u8, u32);

/// A `sock_fprog`.
#[repr(C)]
struct Filter(u16, *const Instruction);

/// A `sockaddr_un`.
#[repr(C)]
struct Address(u16, [u8; 108]);

fn instructions() -> Vec<Instruction> {
    const LOAD: u16 = 0x20;
    const IF_EQUAL: u16 = 0x15;
    const IF_AT_LEAST: u16 = 0x35;
    const RETURN: u16 = 0x06;
    const NUMBER: u32 = 0;
    const ARCHITECTURE: u32 = 4;
    const X86_64: u32 = 0xC000_003E;
    const FIRST_X32_CALL: u32 = 0x4000_0000;
    const ALLOW: u32 = 0x7FFF_0000;
    const FAIL: u32 = 0x0005_0000 | EACCES as u32;

    let fail = || Instruction(RETURN, 0, 0, FAIL);
    let mut instructions = vec![Instruction(LOAD, 0, 0, ARCHITECTURE), Instruction(IF_EQUAL, 1, 0, X86_64), fail()];
    instructions.extend([Instruction(LOAD, 0, 0, NUMBER), Instruction(IF_AT_LEAST, 0, 1, FIRST_X32_CALL), fail()]);
    instructions.extend(DENIED.into_iter().flat_map(|call| [Instruction(IF_EQUAL, 0, 1, call as u32), fail()]));
    instructions.push(Instruction(RETURN, 0, 0, ALLOW));
    instructions
}

/// Confines this process and its descendants, or ends it.
pub fn start() {
    const STREAM_WITH_CLOEXEC: c_long = 0x8_0001;
    const NO_NEW_PRIVS: [c_long; 5] = [38, 1, 0, 0, 0];
    const SET_MODE_FILTER: c_long = 1;
    /// Otherwise a filter turns on mitigations that slow the process down.
    const SPEC_ALLOW: c_long = 4;

    if IS_CONFINED.swap(true, Relaxed) {
        return;
    }
    let instructions = instructions();
    let (filter, [option, on, a, b, c]) = (Filter(instructions.len() as u16, instructions.as_ptr()), NO_NEW_PRIVS);
    // SAFETY: the only pointer leads to a valid filter, which the kernel copies.
    let is_filtered = unsafe {
        SPARE_SOCKET.store(syscall(SOCKET, c_long::from(AF_UNIX), STREAM_WITH_CLOEXEC, 0 as c_long) as i32, Relaxed);
        syscall(PRCTL, option, on, a, b, c) == 0
            && syscall(SECCOMP, SET_MODE_FILTER, SPEC_ALLOW, &raw const filter) == 0
    };
    if !is_filtered {
        let error = std::io::Error::last_os_error();
        eprintln!("FATAL: Overtake needs a seccomp filter to keep this server from reaching others: {error}");
        std::process::abort();
    }
}

/// Makes the one connection that a confined process can have.
pub fn connect(path: &str) -> Option<UnixStream> {
    let (socket, mut address) = (SPARE_SOCKET.swap(-1, Relaxed), Address(AF_UNIX, [0; 108]));
    address.1[..path.len()].copy_from_slice(path.as_bytes());
    // SAFETY: the address has that size. The socket is open if the call succeeds, and nothing else knows of it.
    unsafe {
        let is_connected = syscall(CONNECT, c_long::from(socket), &raw const address, size_of::<Address>()) == 0;
        is_connected.then(|| UnixStream::from_raw_fd(socket))
    }
}

/// Whether this process must not do that. If so, the attempt is noted.
pub fn denies(escape: Escape) -> bool {
    let is_confined = IS_CONFINED.load(Relaxed);
    if is_confined {
        ATTEMPT.get_or_init(|| escape);
    }
    is_confined
}

pub fn attempt() -> Option<Escape> {
    ATTEMPT.get().copied()
}
