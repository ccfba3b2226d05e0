//! Chooses the folder in which a cluster gets its own.

use std::io;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

/// The path of a Unix socket has at most 107 bytes.
const MAX_LEN: usize = 60;

/// The temporary folder or a usual one, whichever first suits a socket, `LD_PRELOAD` and the other user.
pub fn parent_folder(is_for_other_user: bool) -> io::Result<PathBuf> {
    let mounts = std::fs::read("/proc/self/mounts").unwrap_or_default();
    let mounts = String::from_utf8_lossy(&mounts);
    let is_open = |folder: &Path| folder.metadata().is_ok_and(|it| it.mode() & 0o001 != 0);
    let is_shared = |folder: &Path| folder.metadata().is_ok_and(|it| it.mode() & 0o002 != 0);
    let suits = |folder: &PathBuf| {
        folder.to_str().is_some_and(|path| path.len() <= MAX_LEN && !path.contains([' ', ':', ',']))
            && (!is_for_other_user || is_shared(folder) && folder.ancestors().all(is_open))
            && !is_noexec(folder, &mounts)
    };
    let candidates = [std::env::temp_dir(), "/tmp".into(), "/var/tmp".into()];
    candidates.iter().filter_map(|it| it.canonicalize().ok()).find(suits).ok_or_else(|| {
        io::Error::other(
            "no temporary folder suits it; set TMPDIR to a short path that anybody may write to, and that is not \
             mounted with `noexec`",
        )
    })
}

/// The server's library cannot be loaded from such a folder. A later line of `mounts` covers an earlier one.
fn is_noexec(folder: &Path, mounts: &str) -> bool {
    let options = mounts.lines().filter_map(|line| {
        let mut fields = line.split(' ');
        let (point, options) = (fields.nth(1)?, fields.nth(1)?);
        folder.starts_with(point).then_some((point.len(), options))
    });
    options.max_by_key(|(len, _)| *len).is_some_and(|(_, options)| options.split(',').any(|it| it == "noexec"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_innermost_and_latest_mount_decides() {
        let mounts = "tmpfs /tmp tmpfs rw 0 0\ntmpfs /tmp tmpfs rw,noexec,nodev 0 0\ntmpfs /tmp/run tmpfs rw 0 0\n\
                      overlay / overlay rw 0 0\n";
        let folders = ["/tmp", "/tmp/a", "/tmp/run/a", "/tmpfiles", "/var/tmp"];
        assert_eq!(folders.map(|it| is_noexec(Path::new(it), mounts)), [true, true, false, false, false]);
    }
}
