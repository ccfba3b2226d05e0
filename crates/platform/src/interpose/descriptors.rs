//! Counts the file descriptors that a client closes. The count belongs to the client's thread, unlike the process's
//! descriptor table, which other threads change at any time.

use libc::c_int;

use crate::allocator::arena;
use crate::io::NET_CLOSES;

pub const HOOKS: &[*const ()] = &[
    close as _,
    #[cfg(not(host_hooks))]
    (open64 as _),
];

#[unsafe(no_mangle)]
unsafe extern "C" fn close(descriptor: c_int) -> c_int {
    // SAFETY: the system call gets the caller's argument.
    let result = unsafe { libc::syscall(libc::SYS_close, descriptor) } as c_int;
    if result == 0 && arena::is_client() {
        NET_CLOSES.set(NET_CLOSES.get().wrapping_add(1));
        if arena::is_hosted() {
            super::hang_up::note_close(descriptor);
        }
    }
    result
}

/// With the hooks for production code, `files` defines this function.
#[cfg(not(host_hooks))]
#[unsafe(no_mangle)]
unsafe extern "C" fn open64(path: *const libc::c_char, flags: c_int, mode: libc::mode_t) -> c_int {
    // SAFETY: the system call gets the caller's arguments.
    opened(unsafe { libc::syscall(libc::SYS_openat, libc::AT_FDCWD, path, flags | libc::O_LARGEFILE, mode) } as c_int)
}

/// Counts the result of opening a file, and returns it.
pub(super) fn opened(descriptor: c_int) -> c_int {
    if descriptor >= 0 && arena::is_client() {
        NET_CLOSES.set(NET_CLOSES.get().wrapping_sub(1));
    }
    descriptor
}

/// Whether a model's `close` reaches the hook.
pub fn probe() -> bool {
    crate::io::closes_older_descriptor(|| drop(std::os::unix::net::UnixStream::pair()))
}
