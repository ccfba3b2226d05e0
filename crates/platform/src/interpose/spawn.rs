//! Refuses new threads and processes, which would run outside the sandbox.
//!
//! A model may start one that it waits for before its next await.

use libc::{EAGAIN, ENOSYS, c_int, c_void};

use super::fail;
use crate::allocator::arena;
use crate::refusal::{Cause, Refusal};

fn thread() -> Refusal {
    Refusal::new(
        Cause::NeedsProcess,
        "client starts a thread",
        "the client cannot get a process of its own here; `spawn_blocking`, `tokio::fs` and resolving a host name all \
         start a thread",
        "use `tokio::spawn`, and give addresses as numbers",
    )
}

/// Defines hooks that forward to the C library's own function. `$error` turns an error number into the return value.
macro_rules! hooks {
    ($($name:ident($($arg:ident),*) => $refusal:path, $error:path;)*) => {
        pub const HOOKS: &[*const ()] = &[$($name as _),*];
        $(
            #[unsafe(no_mangle)]
            unsafe extern "C" fn $name($($arg: *mut c_void),*) -> c_int {
                type Original = unsafe extern "C" fn($($arg: *mut c_void),*) -> c_int;
                if arena::is_hosted() {
                    $refusal().record();
                    return $error(EAGAIN);
                }
                // SAFETY: the name is a C string. The result is null or the C library's function, all of whose
                // parameters are pointers, and it gets the caller's arguments.
                unsafe {
                    let original = libc::dlsym(libc::RTLD_NEXT, concat!(stringify!($name), "\0").as_ptr().cast());
                    match std::mem::transmute::<*mut c_void, Option<Original>>(original) {
                        Some(original) => original($($arg),*),
                        None => $error(ENOSYS),
                    }
                }
            }
        )*
    };
}

hooks! {
    pthread_create(handle, attributes, start, argument) => thread, std::convert::identity;
    posix_spawn(pid, path, actions, attributes, argv, envp) => Refusal::starts_process, std::convert::identity;
    posix_spawnp(pid, file, actions, attributes, argv, envp) => Refusal::starts_process, std::convert::identity;
    pidfd_spawn(fd, path, actions, attributes, argv, envp) => Refusal::starts_process, std::convert::identity;
    pidfd_spawnp(fd, file, actions, attributes, argv, envp) => Refusal::starts_process, std::convert::identity;
    fork() => Refusal::starts_process, fail;
}
