//! Refuses changes to files, which all clients and all runs would share. A file that is only read is a constant.

use std::ffi::CStr;

use libc::{AT_FDCWD, O_LARGEFILE, c_char, c_int, mode_t};

use super::{descriptors, refuse};
use crate::allocator::arena;
use crate::refusal::Refusal;

fn refusal(path: &CStr) -> Option<Refusal> {
    let path = path.to_string_lossy();
    (!matches!(&*path, "/dev/null" | "/dev/stdout" | "/dev/stderr")).then(|| Refusal::changes_file(&path))
}

fn writes(flags: c_int) -> bool {
    flags & (libc::O_ACCMODE | libc::O_CREAT | libc::O_TRUNC) != libc::O_RDONLY
}

/// Defines hooks. Each names the path that it changes, and the system call that does its work.
macro_rules! hooks {
    ($($name:ident($($arg:ident: $type:ty),*) changes $path:ident $(if $writes:expr)?
        => $call:ident($($with:expr),*);)*) => {
        pub const HOOKS: &[*const ()] = &[$($name as _),*];
        $(
            #[unsafe(no_mangle)]
            unsafe extern "C" fn $name($($arg: $type),*) -> c_int {
                if arena::is_hosted() $(&& $writes)? && !$path.is_null() {
                    // SAFETY: the caller passes a C string.
                    if let Some(refusal) = refusal(unsafe { CStr::from_ptr($path) }) {
                        return refuse(&refusal, libc::EROFS);
                    }
                }
                // SAFETY: the system call gets the caller's arguments.
                let result = unsafe { libc::syscall(libc::$call, $($with),*) as c_int };
                if libc::$call == libc::SYS_openat { descriptors::opened(result) } else { result }
            }
        )*
    };
}

type Path = *const c_char;

// In C, `mode` is a variadic argument of `open`. Linux passes it like any other.
hooks! {
    open64(path: Path, flags: c_int, mode: mode_t) changes path if writes(flags)
        => SYS_openat(AT_FDCWD, path, flags | O_LARGEFILE, mode);
    open(path: Path, flags: c_int, mode: mode_t) changes path if writes(flags)
        => SYS_openat(AT_FDCWD, path, flags, mode);
    openat64(at: c_int, path: Path, flags: c_int, mode: mode_t) changes path if writes(flags)
        => SYS_openat(at, path, flags | O_LARGEFILE, mode);
    openat(at: c_int, path: Path, flags: c_int, mode: mode_t) changes path if writes(flags)
        => SYS_openat(at, path, flags, mode);
    mkdir(path: Path, mode: mode_t) changes path => SYS_mkdirat(AT_FDCWD, path, mode);
    chmod(path: Path, mode: mode_t) changes path => SYS_fchmodat(AT_FDCWD, path, mode);
    rmdir(path: Path) changes path => SYS_unlinkat(AT_FDCWD, path, libc::AT_REMOVEDIR);
    unlink(path: Path) changes path => SYS_unlinkat(AT_FDCWD, path, 0);
    unlinkat(at: c_int, path: Path, flags: c_int) changes path => SYS_unlinkat(at, path, flags);
    rename(from: Path, to: Path) changes from => SYS_renameat2(AT_FDCWD, from, AT_FDCWD, to, 0);
    symlink(target: Path, link: Path) changes link => SYS_symlinkat(target, AT_FDCWD, link);
    linkat(from: c_int, target: Path, at: c_int, link: Path, flags: c_int) changes link
        => SYS_linkat(from, target, at, link, flags);
}
