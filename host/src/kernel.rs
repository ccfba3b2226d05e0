//! Where libraries ask the operating system: connections, files, threads and sleep.
//!
//! A binary may define functions of the C library itself, and libraries then call these. On the thread of a machine a connection to a known
//! port becomes one end of a pair of sockets, and whoever would sleep is told that nothing has happened, while the machine learns until when
//! it would have slept. All other threads get what they ask for. (The clock and random numbers are answered in the same way, by `overtake-sim`.)
#![allow(unsafe_code, reason = "the names and types are the C library's")]

use std::cell::{Cell, RefCell};
use std::os::fd::OwnedFd;
use std::task::Waker;
use std::time::Duration;

use overtake_sim::program::machine::{is_on_machine, pass};

/// What a runtime that has nothing to do would wait for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Idle {
    /// A socket.
    ForEver,
    /// A socket, or a timer that runs out by then.
    For(Duration),
}

thread_local! {
    /// Ports at which there is a server.
    static PORTS: RefCell<Vec<u16>> = const { RefCell::new(Vec::new()) };
    /// Connections that were made and not yet served: the port, and the server's end.
    static MADE: RefCell<Vec<(u16, OwnedFd)>> = const { RefCell::new(Vec::new()) };
    /// What somebody asked for that a machine does not have, and what to do.
    static REFUSED: RefCell<Option<String>> = const { RefCell::new(None) };
    static IDLE: Cell<Option<Idle>> = const { Cell::new(None) };
    /// How often the runtime has looked for news without any wish to wait.
    static GLANCES: Cell<u32> = const { Cell::new(0) };
    /// Woken when the runtime has nothing to do.
    static TOLD: RefCell<Option<Waker>> = const { RefCell::new(None) };
}

/// From now on there are servers at these ports of `127.0.0.1`, for code that runs on this thread.
pub fn listen(ports: Vec<u16>) {
    #[cfg(target_os = "linux")]
    linux::link();
    PORTS.set(ports);
    MADE.take();
    REFUSED.take();
    IDLE.set(None);
}

/// The connections that were made since this was last asked.
pub fn connections() -> Vec<(u16, OwnedFd)> {
    MADE.take()
}

/// What somebody asked for that a machine does not have, and what to do.
pub fn refused() -> Option<String> {
    REFUSED.take()
}

/// How often the runtime has looked for news without any wish to wait, since this was last asked.
pub fn glances() -> u32 {
    GLANCES.take()
}

/// Whether the runtime has come to have nothing to do since this was last asked. Otherwise `waker` is woken then.
pub fn idle(waker: &Waker) -> Option<Idle> {
    let idle = IDLE.take();
    TOLD.set(idle.is_none().then(|| waker.clone()));
    idle
}

#[cfg(target_os = "linux")]
mod linux {
    use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
    use std::os::fd::{FromRawFd, OwnedFd};
    use std::ptr::null;

    use super::{Cell, Duration, GLANCES, IDLE, Idle, MADE, PORTS, REFUSED, TOLD, Waker, is_on_machine, pass};

    /// Linkers leave out what nobody asks for.
    pub fn link() {
        std::hint::black_box((
            connect as *const (),
            setsockopt as *const (),
            epoll_wait as *const (),
            open64 as *const (),
        ));
        std::hint::black_box([mkdir as *const (), rmdir as *const (), unlink as *const (), rename as *const ()]);
        std::hint::black_box((clock_nanosleep as *const (), pthread_create as *const (), recv as *const ()));
    }

    /// # Safety
    /// As the C library's: there is an address of that length.
    unsafe fn address(at: *const libc::sockaddr, len: libc::socklen_t) -> Option<SocketAddr> {
        // SAFETY: the family stands first in each address, and tells its type; the length says that it is there.
        unsafe {
            match i32::from((*at).sa_family) {
                libc::AF_INET if len as usize >= size_of::<libc::sockaddr_in>() => {
                    let at = at.cast::<libc::sockaddr_in>().read_unaligned();
                    let ip = Ipv4Addr::from(u32::from_be(at.sin_addr.s_addr));
                    Some(SocketAddr::new(IpAddr::V4(ip), u16::from_be(at.sin_port)))
                }
                libc::AF_INET6 if len as usize >= size_of::<libc::sockaddr_in6>() => {
                    let at = at.cast::<libc::sockaddr_in6>().read_unaligned();
                    let ip = Ipv6Addr::from(at.sin6_addr.s6_addr);
                    Some(SocketAddr::new(IpAddr::V6(ip), u16::from_be(at.sin6_port)))
                }
                _ => None,
            }
        }
    }

    /// Puts one end of a pair of sockets in the place of `fd`, and answers the other.
    fn pair(fd: libc::c_int) -> Option<OwnedFd> {
        let mut ends = [0; 2];
        // SAFETY: plain system calls on descriptors that are open; the two new ones are ours.
        unsafe {
            let kind = libc::SOCK_STREAM | libc::SOCK_CLOEXEC;
            if libc::socketpair(libc::AF_UNIX, kind, 0, ends.as_mut_ptr()) != 0 {
                return None;
            }
            let (client, server) = (OwnedFd::from_raw_fd(ends[0]), OwnedFd::from_raw_fd(ends[1]));
            let flags = libc::fcntl(fd, libc::F_GETFL);
            libc::fcntl(ends[0], libc::F_SETFL, flags);
            libc::fcntl(ends[1], libc::F_SETFL, libc::O_NONBLOCK);
            let is_there = libc::dup3(ends[0], fd, libc::O_CLOEXEC) == fd;
            drop(client);
            is_there.then_some(server)
        }
    }

    /// # Safety
    /// As the C library's.
    #[unsafe(no_mangle)]
    unsafe extern "C" fn connect(fd: libc::c_int, at: *const libc::sockaddr, len: libc::socklen_t) -> libc::c_int {
        // SAFETY: the caller's address is there.
        let to = if is_on_machine() { unsafe { address(at, len) } } else { None };
        let Some(to) = to else {
            // SAFETY: the kernel's own call, with the caller's arguments.
            return unsafe { libc::syscall(libc::SYS_connect, fd, at, len) } as libc::c_int;
        };
        let is_known = to.ip().is_loopback() && PORTS.with_borrow(|ports| ports.contains(&to.port()));
        match is_known.then(|| pair(fd)).flatten() {
            Some(server) => {
                MADE.with_borrow_mut(|made| made.push((to.port(), server)));
                0
            }
            None => {
                let what = "a server at {to}, which this world does not have: give the code an address of the host, such as host.redis_url()";
                REFUSED.set(Some(what.replace("{to}", &to.to_string())));
                // SAFETY: the place of this thread's error.
                unsafe { *libc::__errno_location() = libc::ECONNREFUSED };
                -1
            }
        }
    }

    /// A file that is changed would be shared by all clients and all runs, outside the world. One that is only read is a constant.
    ///
    /// # Safety
    /// The path ends in a zero.
    unsafe fn refuses_to_change(path: *const libc::c_char) -> bool {
        if !is_on_machine() {
            return false;
        }
        // SAFETY: the caller's path is there.
        let path = unsafe { std::ffi::CStr::from_ptr(path) }.to_string_lossy();
        if matches!(&*path, "/dev/null" | "/dev/stdout" | "/dev/stderr") {
            return false;
        }
        let advice = "keep that data in memory or on one of its servers";
        REFUSED.set(Some(format!("changing the file {path}, which is no part of the world: {advice}")));
        // SAFETY: the place of this thread's error.
        unsafe { *libc::__errno_location() = libc::EROFS };
        true
    }

    /// Functions of the C library that change the file at their first argument, each with the system call that does its work.
    macro_rules! changes_files {
        ($($name:ident($path:ident $(, $arg:ident: $kind:ty)*) $(if $writes:expr)? => $call:ident($($with:expr),*);)*) => {$(
            /// # Safety
            /// As the C library's.
            #[unsafe(no_mangle)]
            unsafe extern "C" fn $name($path: *const libc::c_char $(, $arg: $kind)*) -> libc::c_int {
                // SAFETY: the caller's path is there; the kernel's own call, with the caller's arguments.
                unsafe {
                    if $($writes &&)? refuses_to_change($path) {
                        return -1;
                    }
                    libc::syscall(libc::$call, libc::AT_FDCWD, $path, $($with),*) as libc::c_int
                }
            }
        )*};
    }

    changes_files! {
        // In C the mode is a variadic argument, which Linux passes as any other.
        open64(path, flags: libc::c_int, mode: libc::mode_t) if flags & (libc::O_ACCMODE | libc::O_CREAT) != libc::O_RDONLY
            => SYS_openat(flags | libc::O_LARGEFILE, mode);
        mkdir(path, mode: libc::mode_t) => SYS_mkdirat(mode);
        rmdir(path) => SYS_unlinkat(libc::AT_REMOVEDIR);
        unlink(path) => SYS_unlinkat(0);
        rename(path, to: *const libc::c_char) => SYS_renameat2(libc::AT_FDCWD, to, 0);
    }

    /// What only a connection over TCP has is set without effect.
    ///
    /// # Safety
    /// As the C library's.
    #[unsafe(no_mangle)]
    unsafe extern "C" fn setsockopt(
        fd: libc::c_int,
        level: libc::c_int,
        name: libc::c_int,
        value: *const libc::c_void,
        len: libc::socklen_t,
    ) -> libc::c_int {
        if is_on_machine() && level == libc::IPPROTO_TCP {
            return 0;
        }
        // SAFETY: the kernel's own call, with the caller's arguments.
        unsafe { libc::syscall(libc::SYS_setsockopt, fd, level, name, value, len) as libc::c_int }
    }

    /// # Safety
    /// As the C library's: there is room for so many events.
    #[unsafe(no_mangle)]
    unsafe extern "C" fn epoll_wait(
        fd: libc::c_int,
        events: *mut libc::epoll_event,
        most: libc::c_int,
        timeout: libc::c_int,
    ) -> libc::c_int {
        let on_machine = is_on_machine();
        let wait = if on_machine { 0 } else { timeout };
        // SAFETY: the kernel's own call, with the caller's arguments; no signals are masked.
        let ready = unsafe {
            libc::syscall(libc::SYS_epoll_pwait, fd, events, most, wait, null::<libc::sigset_t>(), 8) as libc::c_int
        };
        if on_machine && timeout == 0 {
            GLANCES.set(GLANCES.get() + 1);
        } else if on_machine && ready == 0 {
            let idle = u64::try_from(timeout).map_or(Idle::ForEver, |millis| Idle::For(Duration::from_millis(millis)));
            IDLE.with(|it: &Cell<_>| it.set(Some(idle)));
            TOLD.take().into_iter().for_each(Waker::wake);
        }
        ready
    }

    /// A thread that sleeps lets time pass.
    ///
    /// # Safety
    /// As the C library's.
    #[unsafe(no_mangle)]
    unsafe extern "C" fn clock_nanosleep(
        clock: libc::clockid_t,
        flags: libc::c_int,
        time: *const libc::timespec,
        left: *mut libc::timespec,
    ) -> libc::c_int {
        if is_on_machine() && flags == 0 {
            // SAFETY: the caller's time is there.
            let time = unsafe { *time };
            pass(Duration::new(time.tv_sec as u64, time.tv_nsec as u32));
            return 0;
        }
        // SAFETY: the kernel's own call, with the caller's arguments.
        match unsafe { libc::syscall(libc::SYS_clock_nanosleep, clock, flags, time, left) } {
            0 => 0,
            // SAFETY: the place of this thread's error.
            _ => unsafe { *libc::__errno_location() },
        }
    }

    /// Nobody could tell in which order threads go on.
    ///
    /// # Safety
    /// As the C library's.
    #[unsafe(no_mangle)]
    unsafe extern "C" fn pthread_create(
        thread: *mut libc::pthread_t,
        attributes: *const libc::pthread_attr_t,
        code: extern "C" fn(*mut libc::c_void) -> *mut libc::c_void,
        argument: *mut libc::c_void,
    ) -> libc::c_int {
        type Create = unsafe extern "C" fn(
            *mut libc::pthread_t,
            *const libc::pthread_attr_t,
            extern "C" fn(*mut libc::c_void) -> *mut libc::c_void,
            *mut libc::c_void,
        ) -> libc::c_int;
        if is_on_machine() {
            let what = "a thread, whose steps nobody controls: use tasks (spawn_blocking, tokio::fs and the look-up of a host name start one; give an \
                        address in numbers)";
            REFUSED.set(Some(what.into()));
            return libc::EAGAIN;
        }
        // SAFETY: the C library has a function of that name and type behind this one.
        unsafe {
            let next = libc::dlsym(libc::RTLD_NEXT, c"pthread_create".as_ptr());
            std::mem::transmute::<*mut libc::c_void, Create>(next)(thread, attributes, code, argument)
        }
    }

    /// A thread that waits for a socket would wait for itself.
    ///
    /// # Safety
    /// As the C library's.
    #[unsafe(no_mangle)]
    unsafe extern "C" fn recv(
        fd: libc::c_int,
        into: *mut libc::c_void,
        len: libc::size_t,
        flags: libc::c_int,
    ) -> libc::ssize_t {
        let on_machine = is_on_machine();
        let flags = if on_machine { flags | libc::MSG_DONTWAIT } else { flags };
        // SAFETY: the kernel's own call, with the caller's arguments.
        unsafe {
            let read = libc::syscall(libc::SYS_recvfrom, fd, into, len, flags, null::<u8>(), null::<u8>());
            if on_machine && read < 0 && libc::fcntl(fd, libc::F_GETFL) & libc::O_NONBLOCK == 0 {
                let what = "a call that blocks its thread until a server answers: use the asynchronous client";
                REFUSED.set(Some(what.into()));
            }
            read as libc::ssize_t
        }
    }
}
