//! Hunts of earlier releases continue and merge.
//!
//! The binaries of those commits wrote `tests/compat/<commit>/hunt` with the `commands.txt` there. It is never
//! regenerated.

use std::process::Command;

use serde_json::Value;

use super::command_line_common::Folder;

const LOCK: &str = "wake-up taken for my turn";
const GROUP: &str = "group by plain SET";

fn copy_of(commit: &str) -> Folder {
    let (folder, fixture) = (Folder::new(), format!("{}/tests/compat/{commit}/hunt/.", env!("CARGO_MANIFEST_DIR")));
    assert!(Command::new("cp").args(["-R", &fixture]).arg(folder.path()).status().unwrap().success());
    folder
}

#[track_caller]
fn result(folder: &Folder, command: &str, name: &str, flags: &str) -> Value {
    let ran = folder.run_on(command, name, &format!("{flags} --json"));
    assert_eq!(ran.code, 1, "{ran:?}");
    ran.json()["hunts"][0].take()
}

/// The sum of a field over the blocks in a state of version 2.
fn sum(state: &str, field: &str) -> u64 {
    state.lines().skip(1).map(|line| serde_json::from_str::<Value>(line).unwrap()[field].as_u64().unwrap()).sum()
}

#[test]
fn a_state_without_a_version_continues_and_merges() {
    let folder = copy_of("95dcd2ce");
    let fresh = result(&folder, "hunt", LOCK, "--runs 400 --no-shrink");
    let merged = result(&folder, "merge", "whole", "next --out merged");
    assert!(folder.run_on("hunt", LOCK, "--runs 350 --out whole").out.contains("resumed     after 300 runs"));
    let continued = result(&folder, "hunt", LOCK, "--runs 400 --out whole");
    for pointer in ["/runs", "/steps", "/findings/0/run", "/findings/0/runs"] {
        assert_eq!([merged.pointer(pointer), continued.pointer(pointer)], [fresh.pointer(pointer); 2], "{pointer}");
    }
    let file = "whole/wake-up-taken-for-my-turn/progress.json";
    folder.write(file, &folder.read(file).replace("\"version\": 3", "\"version\": 4"));
    folder.run_on("hunt", LOCK, "--runs 500 --out whole").is(5, "it has version 4");
}

#[test]
fn version_3_continues_and_merges() {
    let folder = copy_of("9c957376");
    for (name, flags, [first, second]) in
        [(LOCK, "--runs 400", ["whole", "next"]), (GROUP, "--runs 60 --search pct --depth 2", ["shard-1", "shard-2"])]
    {
        let hunt = |out: &str| result(&folder, "hunt", name, &format!("{flags} --no-shrink --out {out}"));
        let merged = result(&folder, "merge", first, &format!("{second} --out merged-{first}"));
        assert_eq!(folder.run(&["replay", merged["findings"][0]["file"].as_str().unwrap()]).code, 0);
        let (continued, fresh) = (hunt(&format!("merged-{first}")), hunt("fresh"));
        for pointer in ["/runs", "/steps", "/longest", "/findings/0/run", "/findings/0/runs"] {
            assert_eq!(continued.pointer(pointer).unwrap(), fresh.pointer(pointer).unwrap(), "{name}: {pointer}");
        }
    }
    let continued = folder.run_on("hunt", LOCK, "--runs 350 --out whole");
    assert!(continued.code == 1 && continued.out.contains("after 300 runs"), "{continued:?}");
}

#[test]
fn version_2_is_migrated_with_its_counts_and_findings() {
    let folder = copy_of("c26280ee");
    folder.run_on("hunt", LOCK, "--runs 100 --seed 2 --out whole").is(5, "it has 100 runs of");
    for (name, out, flags) in [
        (LOCK, "whole", ""),
        (GROUP, "pct", "--search pct --depth 2 --steps 500"),
        (GROUP, "timed", "--search timed --no-shrink"),
        ("snippet 1: find, add one, replace", "renamed", ""),
        ("find, add one, replace", "renamed", ""),
    ] {
        let folder = copy_of("c26280ee");
        let hunt = format!("{out}/{}", folder.files(out)[0]);
        let state = folder.read(&format!("{hunt}/progress.jsonl"));
        let runs = sum(&state, "runs");
        let migrated = result(&folder, "hunt", name, &format!("{flags} --runs {runs} --out {out}"));
        for field in ["runs", "steps", "at_rest", "limited", "outgrown"] {
            assert_eq!(migrated[field], sum(&state, field), "{out}: {field}");
        }
        let findings = migrated["findings"].as_array().unwrap();
        assert_eq!(findings.len(), folder.files(&format!("{hunt}/found")).len(), "{out}");
        assert!(findings.iter().all(|finding| finding["runs"] != 0), "{migrated}");

        for finding in findings {
            assert_ne!(finding["property"], "grants in order of creation", "a former name");
            assert!(finding["shrunk"].is_object() || flags.contains("--no-shrink"), "{finding}");
            let replayed = folder.run(&["replay", finding["file"].as_str().unwrap()]);
            assert_eq!(replayed.code, 0, "{replayed:?}");
        }

        let continued = result(&folder, "hunt", name, &format!("{flags} --runs {} --out {out}", runs + 50));
        assert!(continued["runs"] == runs + 50 && continued["migrated_runs"] == runs, "{continued}");
        assert_eq!(folder.read(&format!("{hunt}/progress.jsonl")), state);
    }
}

#[test]
fn shards_of_version_2_merge() {
    let folder = copy_of("c26280ee");
    let steps = |shard| sum(&folder.read(&format!("{shard}/group-by-plain-set/progress.jsonl")), "steps");
    folder.run_on("merge", "shard-1", "--out all").is(5, "expected 2, found 1/2");
    let merged = result(&folder, "merge", "shard-1", "shard-2 --out all");
    assert!(merged["runs"] == 40 && merged["steps"] == steps("shard-1") + steps("shard-2"), "{merged}");
    assert_eq!(folder.run(&["replay", merged["findings"][0]["shrunk"]["file"].as_str().unwrap()]).code, 0);
    assert_eq!(result(&folder, "hunt", GROUP, "--runs 60 --out all")["migrated_runs"], 40);
}

#[test]
fn half_a_line_is_skipped_and_a_damaged_line_is_named() {
    let (folder, file) = (copy_of("c26280ee"), "whole/wake-up-taken-for-my-turn/progress.jsonl");
    let state = folder.read(file);
    folder.write(file, &state.replacen("\"to\":1,", "\"to\":?,", 1));
    folder.run_on("hunt", LOCK, "--runs 100 --out whole").is(5, "line 2 is not the next block");
    folder.write(file, &state[..state.len() - 9]);
    assert_eq!(result(&folder, "hunt", LOCK, "--runs 100 --out whole")["migrated_runs"], 64);
}
