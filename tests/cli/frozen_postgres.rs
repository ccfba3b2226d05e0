//! The traces on PostgreSQL from release 0.1.3 still replay, although steps were split and UUIDs have changed.
//!
//! Its binary wrote `tests/compat/4cf6d577/postgres` with the `commands.txt` there. Nothing there is ever regenerated.
#![cfg(all(feature = "process", target_os = "linux", target_arch = "x86_64", target_env = "gnu"))]

use std::path::Path;
use std::process::Command;

use crate::command_line_common::Folder;

#[test]
#[ignore = "needs postgresql"]
fn every_trace_on_postgres_replays() {
    let (folder, fixture) =
        (Folder::new(), Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/compat/4cf6d577/postgres"));
    assert!(Command::new("cp").arg("-R").arg(fixture.join(".")).arg(folder.path()).status().unwrap().success());
    let mut rustc = Command::new("rustc");
    rustc.arg("--edition=2024").arg(folder.path().join("client.rs")).arg("--out-dir").arg(folder.path());
    assert!(rustc.status().unwrap().success());

    let traces = folder.files("traces");
    assert_eq!(traces.len(), 4);
    for trace in traces {
        let replayed = folder.run(&["replay", &format!("traces/{trace}"), "--json"]);
        assert!(replayed.code == 0 && replayed.json()["traces"][0]["outcome"] == "violates", "{trace}: {replayed:?}");
    }
}
