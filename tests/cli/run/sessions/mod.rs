//! Several ZooKeeper sessions in one client.

mod hosted;
mod library;
#[expect(dead_code, reason = "it is also a program of its own")]
mod program;

use super::*;

/// Runs one client whose threads connect to different members of an ensemble.
fn check(folder: &Folder, flags: &str, variant: &str) -> Ran {
    static PROGRAM: LazyLock<PathBuf> = LazyLock::new(|| compile("sessions", include_str!("program.rs"), &[]));
    let mut command = overtake(folder);
    command.args(["run", "--zookeeper", "--clients", "1"]).args(flags.split_whitespace()).arg("--").arg(&*PROGRAM);
    ran(command.args([variant, "localhost:2181", "localhost:2182", "127.0.0.3:2183"]))
}

/// Saves the counterexample of a run as `bug.trace`.
fn falsify(flags: &str, variant: &str, texts: &[&str]) -> Folder {
    let folder = Folder::new();
    expect(&check(&folder, &format!("--save overtake.toml {flags}"), variant), 1, texts);
    let trace = folder.files("findings").into_iter().find(|name| name.ends_with(".trace")).unwrap();
    folder.write("bug.trace", &folder.read(&format!("findings/{trace}")));
    folder
}

#[test]
fn a_race_between_threads_names_their_sessions_and_replays() {
    let folder = falsify("", "bug", &["hold the lock at the same time", "(session 1.1)"]);
    let trace = folder.read("bug.trace");
    for step in ["client 1 (session 1.1) → create /lock", "client 1 (session 1.2) ← reply: create /lock → NodeExists"]
    {
        assert!(trace.contains(step), "{trace}");
    }
    expect(&folder.run(&["replay", "bug.trace"]), 0, &["still violates"]);
}

#[test]
fn a_pass_says_which_orders_of_sessions_it_covers() {
    let passed = check(&Folder::new(), "--overtakes 1", "fix");
    expect(&passed, 0, &["sessions take turns in the order of sending, with 1 overtake"]);
    expect(&passed, 0, &["holds no program fails; at most one live holder;"]);
}

#[test]
#[ignore = "needs ZooKeeper; cargo test --test cli real -- --ignored"]
fn real_zookeeper_confirms_races_and_expiries() {
    for (flags, variant, step) in [("", "bug", "NodeExists"), ("--expiries 1 --may-fail", "fix", "is expired")] {
        let folder = falsify(flags, variant, &[]);
        assert!(folder.read("bug.trace").contains(step), "{}", folder.read("bug.trace"));
        expect(&folder.run(&["replay", "bug.trace", "--real"]), 0, &["confirmed on ZooKeeper"]);
    }
}
