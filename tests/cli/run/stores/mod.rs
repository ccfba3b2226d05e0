//! The addresses and the amounts of data that applications have.

mod addresses;
#[expect(dead_code, reason = "it is a program of its own, and a module only so that it is linted")]
mod client;
mod large_data;

use super::*;

/// A folder in which `./client` is the test program.
fn folder() -> Folder {
    static CLIENT: LazyLock<PathBuf> = LazyLock::new(|| compile("stores-client", include_str!("client.rs"), &[]));
    let folder = Folder::new();
    std::os::unix::fs::symlink(&*CLIENT, folder.path().join("client")).unwrap();
    folder
}

fn run(flags: &str, client: &str) -> Ran {
    ran(&mut command(&folder(), flags, client))
}
