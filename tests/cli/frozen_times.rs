//! Traces of commit 4cf6d577 whose steps contain times still replay, word for word.
//!
//! Its binary wrote `tests/compat/4cf6d577/times/traces` with the `commands.txt` there. Nothing there is ever
//! regenerated.
#![cfg(all(feature = "process", target_os = "linux", target_arch = "x86_64", target_env = "gnu"))]

use std::path::Path;
use std::process::Command;

use crate::command_line_common::Folder;

/// Replays the traces whose names begin with the server's, and returns their number.
fn replay_all(server: &str) -> usize {
    let (folder, fixture) =
        (Folder::new(), Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/compat/4cf6d577/times/."));
    assert!(Command::new("cp").arg("-R").arg(fixture).arg(folder.path()).status().unwrap().success());
    let mut rustc = Command::new("rustc");
    assert!(rustc.args(["--edition=2024", "client.rs"]).current_dir(folder.path()).status().unwrap().success());
    let traces: Vec<_> = folder.files("traces").into_iter().filter(|name| name.starts_with(server)).collect();
    for trace in &traces {
        let replayed = folder.run(&["replay", &format!("traces/{trace}"), "--json"]);
        let outcome = &replayed.json()["traces"][0];
        assert!(replayed.code == 0 && outcome["outcome"] == "violates", "{trace}: {replayed:?}");
        assert_eq!(outcome["notes"], serde_json::json!([]), "{trace}");
    }
    traces.len()
}

#[test]
fn the_clocks_of_clients_and_of_redis_replay() {
    assert_eq!(replay_all("redis"), 4);
}

#[test]
#[ignore = "needs postgresql"]
fn the_clock_of_postgresql_replays() {
    assert_eq!(replay_all("postgres"), 3);
}
