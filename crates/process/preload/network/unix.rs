//! Unix sockets by their addresses. The path of one exists only for the client's own calls, so that runs do not meet.

use super::address::{self, Address};
use super::bindings::{self, Binding};
use super::names::Name;
use crate::abi::error::{EADDRINUSE, ECONNREFUSED, EEXIST, EINVAL, ENOENT, ENOTDIR, ENXIO};
use crate::abi::{self, AT_FDCWD};
use crate::raw::context::Call;
use crate::raw::sys;
use crate::wire::Obstacle;
use crate::{control, reserved};

/// Services that the C library tries on its own, and works without.
const OPTIONAL_SERVICES: [&str; 5] = ["/nscd/", "/uuidd/", "/run/systemd/", "/dev/log", "/var/lib/sss/"];

/// The directory, with its slash, and the last name.
fn split(path: &[u8]) -> (&[u8], &[u8]) {
    path.split_at(path.iter().rposition(|byte| *byte == b'/').map_or(0, |slash| slash + 1))
}

/// The same bytes for all paths that name one entry of a directory.
fn canonical(directory: usize, path: &[u8]) -> Result<Vec<u8>, isize> {
    let ((parent, name), mut stat) = (split(path), [0; 18]);
    match sys::stat(directory, &sys::text([parent, b"."].concat()), &mut stat, 0) {
        0 => Ok([format!("{}:{}/", stat[0], stat[1]).as_bytes(), name].concat()),
        error => Err(error),
    }
}

/// The binding that has this path.
pub fn find(directory: usize, path: &[u8]) -> Option<usize> {
    bindings::find(|binding| !binding.file.is_empty() && split(&binding.file).1 == split(path).1)?;
    let file = canonical(directory, path).ok()?;
    bindings::find(|binding| binding.file == file)
}

/// Removes a directory with `remove`, and the paths of the bindings in it. Another directory may get its inode.
pub fn remove_directory(directory: usize, path: &[u8], remove: impl FnOnce() -> isize) -> isize {
    let (has_paths, mut stat) = (bindings::find(|binding| !binding.file.is_empty()).is_some(), [0; 18]);
    // Removing a symbolic link leaves the directory behind it alone.
    let mut is_directory = || {
        sys::stat(directory, &sys::text(path), &mut stat, abi::AT_SYMLINK_NOFOLLOW) == 0
            && stat[3] & abi::S_IFMT == abi::S_IFDIR
    };
    let prefix = (has_paths && is_directory()).then(|| canonical(directory, &[path, b"/"].concat()).ok()).flatten();
    let result = remove();
    if let Some(prefix) = prefix.filter(|_| result == 0) {
        while let Some(index) = bindings::find(|binding| binding.file.starts_with(&prefix)) {
            bindings::change(index, |binding| binding.file.clear());
        }
    }
    result
}

pub fn bind(socket: usize, name: Vec<u8>, mut binding: Binding) -> isize {
    if address::is_path(&name) {
        let exists = sys::stat(AT_FDCWD, &sys::text(&name[..]), &mut [0; 18], abi::AT_SYMLINK_NOFOLLOW) == 0;
        if exists || find(AT_FDCWD, &name).is_some() {
            return EADDRINUSE;
        }
        match canonical(AT_FDCWD, &name) {
            Ok(file) => binding.file = file,
            Err(error) => return error,
        }
    } else if name.is_empty() {
        binding.address = Address::Unix(format!("\0{:05x}", bindings::next_serial()).into());
    }
    if binding.is_in_use(None) { EADDRINUSE } else { bindings::add(socket, binding) }
}

/// Whether some process has bound this abstract name, or that is unknown.
fn is_bound_in_kernel(name: &[u8]) -> bool {
    let Ok(file) = usize::try_from(sys::open(AT_FDCWD, c"/proc/net/unix", abi::O_CLOEXEC, 0)) else { return true };
    let (mut table, mut buffer) = (Vec::new(), [0; 4096]);
    while let len @ 1.. = sys::read(file, &mut buffer) {
        table.extend_from_slice(&buffer[..len as usize]);
    }
    sys::close(file);
    // The table ends each line with the name, and shows its zero bytes as `@`.
    let shown = name.iter().map(|byte| if *byte == 0 { b'@' } else { *byte });
    let ending: Vec<u8> = [b' '].into_iter().chain(shown).chain([b'\n']).collect();
    table.windows(ending.len()).any(|it| it == ending)
}

/// The index of the client's binding with this name, or the kernel's error. Refuses anybody else's socket.
pub fn reach(name: &[u8]) -> Result<usize, isize> {
    let (address, mut stat) = (Address::Unix(name.into()), [0; 18]);
    if !address::is_path(name) {
        if bindings::find(|binding| binding.address == address).is_none() && is_bound_in_kernel(name) {
            control::refuse(Obstacle::UnixSocket, address.describe());
        }
        return bindings::find_open(|_, binding| binding.address == address).ok_or(ECONNREFUSED);
    }
    find(AT_FDCWD, name).ok_or_else(|| match sys::stat(AT_FDCWD, &sys::text(name), &mut stat, 0) {
        _ if OPTIONAL_SERVICES.iter().any(|service| address.describe().contains(service)) => ENOENT,
        error @ ..0 => error,
        _ if stat[3] & abi::S_IFMT != abi::S_IFSOCK => ECONNREFUSED,
        _ => control::refuse(Obstacle::UnixSocket, address.describe()),
    })
}

pub fn connect(socket: usize, name: &[u8]) -> isize {
    reach(name).map_or_else(
        |error| error,
        |index| {
            // A copy of the process matches the ends of a connection by their names.
            if Name::of(socket).is_none() {
                Name::End { serial: bindings::next_serial(), local: None, remote: None }.bind(socket);
            }
            Name::Bound(index).connect(socket)
        },
    )
}

/// Emulates the call with this name on the path of a binding. Any socket will do for the attributes.
pub fn use_path(name: &str, call: &Call<'_>, index: usize) -> isize {
    const AT_EMPTY_PATH: usize = 0x1000;
    const AT_REMOVEDIR: usize = 0x200;
    let store = |at: usize| {
        let mut stat = [0; 18];
        sys::fstat(reserved::CHANNEL, &mut stat);
        call.pointer(at).write(stat);
        0
    };
    match name {
        "stat" | "lstat" => store(1),
        "newfstatat" => store(2),
        "statx" => {
            let mut stat = [0; 32];
            sys::statx(reserved::CHANNEL, c"", AT_EMPTY_PATH, call.arguments()[3], &mut stat);
            call.pointer(4).write(stat);
            0
        }
        "readlink" | "readlinkat" | "truncate" => EINVAL,
        "open" | "openat" | "creat" => ENXIO,
        "mkdir" | "mkdirat" | "mknod" | "mknodat" | "link" | "linkat" | "symlink" | "symlinkat" => EEXIST,
        "rmdir" => ENOTDIR,
        "unlinkat" if call.arguments()[2] & AT_REMOVEDIR != 0 => ENOTDIR,
        "unlink" | "unlinkat" => {
            bindings::change(index, |binding| binding.file.clear());
            0
        }
        "rename" | "renameat" | "renameat2" => {
            control::refuse(Obstacle::MovedSocket, bindings::get(index).address.describe())
        }
        // Tests of access and changes of attributes.
        _ => 0,
    }
}
