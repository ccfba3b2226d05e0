//! The traces of release 0.1.3 replay although that release renamed the setup's UUIDs, and did not tell ids apart.
//!
//! Its binary wrote `tests/compat/4cf6d577/ids/traces` with the `commands.txt` beside that folder.
#![cfg(all(feature = "process", target_os = "linux", target_arch = "x86_64", target_env = "gnu"))]

use std::path::Path;
use std::process::Command;

use crate::command_line_common::Folder;

#[test]
fn traces_with_generated_ids_replay() {
    let (fixture, folder) = (Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/compat/4cf6d577/ids"), Folder::new());
    assert!(Command::new("cp").arg("-R").arg(fixture.join(".")).arg(folder.path()).status().unwrap().success());
    let mut rustc = Command::new("rustc");
    rustc.arg("--edition=2024").arg(fixture.join("client.rs")).arg("--out-dir").arg(folder.path());
    assert!(rustc.status().unwrap().success());

    let traces = folder.files("traces");
    assert_eq!(traces.len(), 3);
    for trace in traces {
        let replayed = folder.run(&["replay", &format!("traces/{trace}"), "--json"]);
        assert!(replayed.code == 0 && replayed.json()["traces"][0]["outcome"] == "violates", "{trace}: {replayed:?}");
    }
}
