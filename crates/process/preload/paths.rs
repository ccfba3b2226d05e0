//! Tells the checker which paths the client looks up, creates and removes. A confined client may change none.

use crate::abi::error::{EEXIST, EINVAL, ENOENT};
use crate::abi::{self, AT_FDCWD, AT_SYMLINK_NOFOLLOW};
use crate::network::unix;
use crate::raw::context::Call;
use crate::raw::sys;
use crate::wire::{Access, Frame, Obstacle, Tag, Usage};
use crate::{control, processes};

const PATH_MAX: usize = 4096;
/// A confined client may write to these, as it may on a thread.
const NO_FILES: [&[u8]; 3] = [b"/dev/null", b"/dev/stdout", b"/dev/stderr"];

/// What a call does with a path.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Intent {
    Test,
    Read,
    /// Changes the contents or attributes.
    Write,
    /// Writes, and creates the path if it is missing.
    Create,
    /// Creates the path, and fails if it exists.
    Claim,
    Remove,
}

/// A path as the client gave it. An empty one stands for the descriptor itself.
struct Target {
    intent: Intent,
    directory: usize,
    path: Vec<u8>,
    /// The argument that points to the path.
    index: usize,
}

fn of_open(flags: usize) -> Intent {
    match flags & (abi::O_CREAT | abi::O_EXCL) {
        abi::O_CREAT => Intent::Create,
        both if both == abi::O_CREAT | abi::O_EXCL => Intent::Claim,
        _ if flags & (abi::O_ACCMODE | abi::O_TRUNC) != 0 => Intent::Write,
        _ => Intent::Read,
    }
}

fn targets(name: &str, call: &Call<'_>) -> Vec<Target> {
    use Intent::{Claim, Create, Remove, Test, Write};
    const RENAME_NOREPLACE: usize = 1;
    const RENAME_EXCHANGE: usize = 2;
    let arguments = call.arguments();
    let plain = |intent, index| Target { intent, directory: AT_FDCWD, path: call.pointer(index).read_text(), index };
    let at = |intent, index: usize| Target { directory: arguments[index - 1], ..plain(intent, index) };
    match name {
        "stat" | "lstat" | "access" | "readlink" => vec![plain(Test, 0)],
        "newfstatat" | "statx" | "faccessat" | "faccessat2" | "readlinkat" => vec![at(Test, 1)],
        "open" => vec![plain(of_open(arguments[1]), 0)],
        "openat" => vec![at(of_open(arguments[2]), 1)],
        "creat" => vec![plain(Create, 0)],
        "mkdir" | "mknod" => vec![plain(Claim, 0)],
        "mkdirat" | "mknodat" => vec![at(Claim, 1)],
        "link" | "symlink" => vec![plain(Claim, 1)],
        "linkat" => vec![at(Claim, 3)],
        "symlinkat" => vec![at(Claim, 2)],
        "unlink" | "rmdir" => vec![plain(Remove, 0)],
        "unlinkat" => vec![at(Remove, 1)],
        "rename" => vec![plain(Remove, 0), plain(Create, 1)],
        "renameat2" if arguments[4] & RENAME_EXCHANGE != 0 => vec![at(Write, 1), at(Write, 3)],
        "renameat2" if arguments[4] & RENAME_NOREPLACE != 0 => vec![at(Remove, 1), at(Claim, 3)],
        "renameat" | "renameat2" => vec![at(Remove, 1), at(Create, 3)],
        "truncate" | "chmod" | "chown" | "lchown" | "utime" | "utimes" => vec![plain(Write, 0)],
        "setxattr" | "lsetxattr" | "removexattr" | "lremovexattr" => vec![plain(Write, 0)],
        "fchmodat" | "fchmodat2" | "fchownat" | "futimesat" | "utimensat" => vec![at(Write, 1)],
        // These need no descriptor that is open for writing.
        "fchmod" | "fchown" | "fsetxattr" | "fremovexattr" => {
            vec![Target { intent: Write, directory: arguments[0], path: Vec::new(), index: 0 }]
        }
        _ => Vec::new(),
    }
}

/// What a call does with the contents of its last target, besides what it does with the name.
#[derive(Default)]
struct Effect {
    /// A target that it creates is a new file, as opposed to another name for an old one.
    makes: bool,
    reads: bool,
    destroys: bool,
    follows_links: bool,
}

fn effect(name: &str, call: &Call<'_>) -> Effect {
    let open = |flags: usize| {
        let mode = flags & abi::O_ACCMODE;
        let only_appends = mode == abi::O_WRONLY && flags & abi::O_APPEND != 0;
        let destroys = flags & abi::O_TRUNC != 0 || mode != 0 && !only_appends;
        Effect { makes: true, reads: mode != abi::O_WRONLY, destroys, follows_links: true }
    };
    match name {
        "open" => open(call.arguments()[1]),
        "openat" => open(call.arguments()[2]),
        "creat" | "truncate" => open(abi::O_WRONLY),
        "mkdir" | "mkdirat" | "mknod" | "mknodat" | "symlink" | "symlinkat" => {
            Effect { makes: true, ..Effect::default() }
        }
        "unlink" | "unlinkat" | "rename" | "renameat" | "renameat2" => Effect { destroys: true, ..Effect::default() },
        _ => Effect::default(),
    }
}

impl Target {
    /// Tells the checker which file the path stands for now.
    fn report(&self, usage: Usage, effect: &Effect) {
        const STATX_BASIC_STATS: usize = 0x7FF;
        const STATX_BTIME: usize = 0x800;
        let (mut stat, flags) = ([0; 32], if effect.follows_links { 0 } else { AT_SYMLINK_NOFOLLOW });
        sys::statx(self.directory, &sys::text(&self.path[..]), flags, STATX_BASIC_STATS | STATX_BTIME, &mut stat);
        let [mask, _, _, mode, inode, size, _, _, _, _, seconds, nanos, ..] = stat;
        let birth = seconds.wrapping_mul(1_000_000_000).wrapping_add(nanos & 0xFFFF_FFFF);
        let birth = if mask as usize & STATX_BTIME != 0 { birth } else { 0 };
        let has_contents = (mode >> 32) & 0o17_0000 == 0o10_0000 && size > 0;
        if mask != 0 && (usage == Usage::Made || has_contents) {
            control::send(&Frame::new(Tag::File, [usage as u64, inode, birth]));
        }
    }

    fn exists(&self) -> bool {
        sys::stat(self.directory, &sys::text(&self.path[..]), &mut [0; 18], AT_SYMLINK_NOFOLLOW) == 0
    }

    /// The path from the root, without `.` and repeated slashes.
    fn absolute(&self) -> Vec<u8> {
        let mut base = Vec::new();
        if !self.path.starts_with(b"/") {
            base.resize(PATH_MAX, 0);
            match self.directory as i32 {
                descriptor @ 0.. => sys::readlink(&sys::text(format!("/proc/self/fd/{descriptor}")), &mut base),
                _ => sys::getcwd(&mut base),
            };
            base = sys::text(base).into();
        }
        let names = [&base, &self.path].into_iter().flat_map(|path| path.split(|byte| *byte == b'/'));
        names.filter(|name| !matches!(*name, b"" | b".")).flat_map(|name| b"/".iter().chain(name)).copied().collect()
    }

    /// What the result of the call says about the path, which has `existed` before.
    fn access(&self, existed: bool, result: isize) -> Option<Access> {
        Some(match (self.intent, result) {
            // `readlink` fails with `EINVAL` for a file that is no link.
            (Intent::Test, 0.. | EINVAL) => Access::Found,
            (Intent::Test | Intent::Read | Intent::Write, ENOENT) => Access::Missed,
            (Intent::Create, 0..) if !existed => Access::Created,
            (Intent::Read | Intent::Write | Intent::Create, 0..) => Access::Used,
            (Intent::Claim, 0..) => Access::Claimed,
            (Intent::Claim, EEXIST) => Access::NotClaimed,
            (Intent::Remove, 0..) => Access::Removed,
            (Intent::Remove, ENOENT) if !self.exists() => Access::NotRemoved,
            _ => return None,
        })
    }
}

/// Makes the call with this name, and reports the paths that it concerns.
pub fn watch(name: &str, call: &Call<'_>) -> isize {
    let targets = targets(name, call);
    if let Some(socket) = targets.iter().find_map(|target| unix::find(target.directory, &target.path)) {
        return unix::use_path(name, call, socket);
    }
    let linked = match name {
        "link" => unix::find(AT_FDCWD, &call.pointer(0).read_text()),
        "linkat" => unix::find(call.arguments()[0], &call.pointer(1).read_text()),
        _ => None,
    };
    if let Some(socket) = linked {
        return unix::use_path("rename", call, socket);
    }
    let changes = |it: &&Target| !matches!(it.intent, Intent::Test | Intent::Read) && !NO_FILES.contains(&&it.path[..]);
    if let Some(target) = targets.iter().find(changes) {
        if control::is_confined() {
            control::refuse(Obstacle::ChangesFile, target.absolute());
        }
        control::announce_change();
    }
    let existed = targets.iter().any(|target| target.intent == Intent::Create && target.exists());
    let effect = effect(name, call);
    targets.last().filter(|_| effect.destroys).inspect(|target| target.report(Usage::Destroyed, &effect));
    let real_path = targets.first().and_then(|target| Some((target.index, processes::real_path(&target.path)?)));
    let forward =
        || real_path.map_or_else(|| call.forward(), |(index, path)| call.forward_with_path(index, &sys::text(path)));
    let result = match &targets[..] {
        [removed] if removed.intent == Intent::Remove => {
            unix::remove_directory(removed.directory, &removed.path, forward)
        }
        _ => forward(),
    };
    if let Some(target) = targets.last().filter(|_| result >= 0) {
        match target.access(existed, result) {
            Some(Access::Created | Access::Claimed) if effect.makes => target.report(Usage::Made, &effect),
            _ if effect.reads => target.report(Usage::Read, &effect),
            _ => {}
        }
    }
    for target in targets.iter().filter(|target| !target.path.is_empty()) {
        if let Some(access) = target.access(existed, result) {
            control::send(&Frame::new(Tag::Path, [access as u64]).with_bytes(target.absolute()));
        }
    }
    result
}
