//! The configuration files, traces and hunts of commands from release 0.1.2 still work.
//!
//! Its binary wrote `tests/compat/9c957376/run` with the `commands.txt` there, and answered the calls in the `.jsonl`
//! files. `client.rs` and `every-key.toml` were its input. Nothing there is ever regenerated.
#![cfg(all(feature = "process", target_os = "linux", target_arch = "x86_64", target_env = "gnu"))]

use std::path::{Path, PathBuf};
use std::process::Command;

use overtake::Trace;
use serde_json::Value;

use crate::command_line_common::Folder;
use crate::frozen_commands::repeat_calls;

const COMMIT: &str = "9c957376";

fn fixture() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/compat").join(COMMIT)
}

/// A copy of the fixtures, in which `./client` is compiled.
fn copy() -> Folder {
    let folder = Folder::new();
    assert!(Command::new("cp").arg("-R").arg(fixture().join("run/.")).arg(folder.path()).status().unwrap().success());
    let mut rustc = Command::new("rustc");
    rustc.arg("--edition=2024").arg(folder.path().join("client.rs")).arg("--out-dir").arg(folder.path());
    assert!(rustc.status().unwrap().success());
    folder
}

/// Each trace, after the file that names its commands.
fn traces(folder: &Folder) -> Vec<(String, String)> {
    let (traces, configs): (Vec<_>, Vec<_>) = folder.files("traces").into_iter().partition(|it| it.ends_with(".trace"));
    let config = |trace: &str| match trace.split_once("--").unwrap().0 {
        "count" => "overtake.toml".into(),
        "clients-of-their-own" => "every-key.toml".into(),
        name => format!("traces/{}", configs.iter().find(|config| config.starts_with(name)).unwrap()),
    };
    assert_eq!(traces.len(), 10);
    traces.iter().map(|trace| (config(trace), format!("traces/{trace}"))).collect()
}

#[test]
fn the_fixtures_are_unchanged() {
    fn add(path: &Path, hash: &mut sha1_smol::Sha1) {
        hash.update(path.file_name().unwrap().as_encoded_bytes());
        if path.is_file() {
            return hash.update(&std::fs::read(path).unwrap());
        }
        let mut inside: Vec<_> = std::fs::read_dir(path).unwrap().map(|entry| entry.unwrap().path()).collect();
        inside.sort();
        inside.iter().for_each(|path| add(path, hash));
    }
    let mut hash = sha1_smol::Sha1::new();
    add(&fixture(), &mut hash);
    assert_eq!(hash.hexdigest(), "ac04e32bef8e8ed7755497dd33fb1d5b0769f6a8", "restore {COMMIT} from git");
}

#[test]
fn every_trace_replays_and_is_written_back_unchanged() {
    let folder = copy();
    for (config, trace) in traces(&folder) {
        let replayed = folder.run(&["--config", &config, "replay", &trace, "--json"]);
        assert!(replayed.code == 0 && replayed.json()["traces"][0]["outcome"] == "violates", "{trace}: {replayed:?}");
        assert_eq!(Trace::read(folder.path().join(&trace)).unwrap().to_string(), folder.read(&trace));
    }
}

#[test]
fn every_saved_scenario_still_has_its_violation() {
    let folder = copy();
    for (config, trace) in traces(&folder) {
        let trace = Trace::read(folder.path().join(trace)).unwrap();
        let checked = folder.run(&["--config", &config, "check", &trace.scenario, "--json"]);
        assert_eq!(checked.code, 1, "{checked:?}");
        assert_eq!(checked.json()["scenarios"][0]["findings"][0]["property"], trace.violates, "{checked:?}");
    }
}

#[test]
fn a_trace_guards_the_fix() {
    let (folder, trace) = (copy(), "traces/count--the-final-data-is-that-of-a-serial-order.trace");
    folder.write("overtake.toml", &folder.read("overtake.toml").replace("racy", "atomic"));
    let guarded = folder.run(&["replay", "--guard", trace]);
    assert_eq!(guarded.code, 0, "{guarded:?}");
}

#[test]
fn every_key_keeps_its_meaning() {
    let folder = copy();
    let recorded: Value = serde_json::from_str(folder.read("calls.jsonl").lines().next().unwrap()).unwrap();
    let listed = folder.run(&["--config", "every-key.toml", "list", "--json"]).json();
    for scenario in 0..3 {
        for field in ["name", "about", "bounds", "expected"] {
            let pointer = format!("/scenarios/{scenario}/{field}");
            assert_eq!(listed.pointer(&pointer).unwrap(), recorded["json"].pointer(&pointer).unwrap());
        }
    }
}

#[test]
fn a_hunt_continues() {
    let folder = copy();
    let hunt = |flags| folder.run_on("hunt", "count", &format!("--runs 30 {flags}"));
    let resumed = hunt("--out hunt");
    assert!(resumed.code == 1 && resumed.out.contains("after 20 runs"), "{resumed:?}");
    let [continued, fresh] =
        ["--out hunt --json", "--no-shrink --json"].map(|flags| hunt(flags).json()["hunts"][0].take());
    for pointer in ["/runs", "/steps", "/findings/0/run", "/findings/0/runs"] {
        assert_eq!(continued.pointer(pointer).unwrap(), fresh.pointer(pointer).unwrap(), "{pointer}");
    }
    for pointer in ["/findings/0/file", "/findings/0/shrunk/file"] {
        assert_eq!(folder.run(&["replay", continued.pointer(pointer).unwrap().as_str().unwrap()]).code, 0);
    }
}

#[test]
fn calls_keep_their_exit_codes_and_fields() {
    let folder = copy();
    repeat_calls(&folder, COMMIT, &folder.read("calls.jsonl"));
}

#[test]
#[ignore = "needs redis-server; cargo test --test cli real -- --ignored"]
fn a_real_replay_keeps_its_exit_code_and_fields() {
    let folder = copy();
    repeat_calls(&folder, COMMIT, &folder.read("real-calls.jsonl"));
}
