//! Traces written by earlier releases. They are never regenerated: if one of these tests fails, fix the product.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use overtake::checker::finding::former;
use serde_json::Value;

use crate::command_line_common::{Folder, overtake, ran};

fn fixture(path: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/compat").join(path)
}

/// The files in these folders, sorted.
fn files(folders: &[&str]) -> Vec<PathBuf> {
    let entries = folders.iter().flat_map(|folder| std::fs::read_dir(fixture(folder)).unwrap());
    let mut files: Vec<PathBuf> = entries.map(|entry| entry.unwrap().path()).filter(|path| path.is_file()).collect();
    files.sort();
    files
}

const OF_C26280EE: [&str; 2] = ["c26280ee/traces", "c26280ee/traces/threads"];

/// Traces that `trace-outcomes.txt` pins without a covering scenario, and the one that they have gained since.
const COVERED_SINCE: [(&str, &str); 6] = [
    ("optimistic-lock-a-document-that-is-gone", "find, add one, replace while the item is deleted"),
    ("owner-table-copied-and-put-back", "whole value written back"),
    ("owner-table-one-slot", "threads: CURATOR-376 release clears the next lease"),
    ("re-entrance-counted-without-a-name", "threads: kazoo#291 re-entrant for every thread"),
    ("snippet-1-inc-1-without-a-bound", "check and write in two steps"),
    ("snippet-5-which-payments-were-closed", "close payments, listed before"),
];

fn replay_all(files: &[PathBuf]) -> Vec<Value> {
    let json = ran(overtake(&Folder::new()).args(["replay", "--json"]).args(files)).json();
    json["traces"].as_array().unwrap().clone()
}

#[test]
fn the_fixtures_are_unchanged() {
    for (folders, count, checksum) in [
        (&OF_C26280EE[..], 556, "147b67d7b1b38eea168fe03edf5224ce200a86ed"),
        (&["95dcd2ce/traces"], 178, "79fb36aa34739284b05558a7a83c7f0b70fa9153"),
        (&["95dcd2ce/traces/production"], 5, "4e1e227fddcbf734d69f0d058ae8c39c713fcde2"),
    ] {
        let files = files(folders);
        let mut hash = sha1_smol::Sha1::new();
        for file in &files {
            hash.update(file.file_name().unwrap().as_encoded_bytes());
            hash.update(&std::fs::read(file).unwrap());
        }
        assert_eq!((files.len(), hash.hexdigest().as_str()), (count, checksum), "restore {folders:?} from git");
    }
}

#[test]
fn every_trace_of_95dcd2ce_replays_and_is_written_back_unchanged() {
    let files = files(&["95dcd2ce/traces"]);
    let results = replay_all(&files);
    assert_eq!(results.len(), 178);
    for (file, result) in files.iter().zip(results) {
        assert_eq!(result["outcome"], "violates", "{result}");
        assert_eq!(overtake::Trace::read(file).unwrap().to_string(), std::fs::read_to_string(file).unwrap());
    }
}

#[test]
fn every_trace_of_c26280ee_has_its_pinned_outcome() {
    let files = files(&OF_C26280EE);
    let results = replay_all(&files);
    let mut pinned = std::fs::read_to_string(fixture("c26280ee/trace-outcomes.txt")).unwrap();
    for (trace, cover) in COVERED_SINCE {
        let line = |cover| format!("\n{trace} | 5 | removed | {cover}\n");
        assert!(pinned.contains(&line("none")), "{trace} is not pinned without a cover");
        pinned = pinned.replace(&line("none"), &line(cover));
    }
    let pinned: Vec<&str> = pinned.lines().filter(|line| !line.starts_with('#')).collect();
    assert_eq!((results.len(), pinned.len()), (556, 556));
    let mut differences = Vec::new();
    for ((file, result), pinned) in files.iter().zip(results).zip(pinned) {
        let outcome = match &result["removed"] {
            Value::Null => result["outcome"].as_str().unwrap().to_owned(),
            removed => format!("removed | {}", removed["covered_by"].as_str().unwrap_or("none")),
        };
        let actual = format!("{} | {} | {outcome}", file.file_stem().unwrap().display(), result["exit"]);
        if actual != pinned {
            differences.push(format!("expected {pinned}\n   found {actual}\n   {}", result["sentence"]));
        }
    }
    assert!(differences.is_empty(), "{}", differences.join("\n"));
}

#[test]
fn the_table_of_former_names_agrees_with_the_catalogue() {
    let (scenarios, programs) = (overtake::scenarios(), overtake::threads::models::all());
    let today: BTreeSet<&str> =
        scenarios.iter().map(|it| it.name()).chain(programs.iter().map(|it| it.name())).collect();
    let mut seen = BTreeSet::new();
    for former in former::all() {
        assert!(seen.insert(former.name), "listed twice: {former:?}");
        assert!(former.successor().is_none_or(|name| today.contains(name)), "no such successor: {former:?}");
        assert!(!today.contains(former.name) || former.successor() == Some(former.name), "it exists: {former:?}");
    }
}

#[test]
fn a_trace_of_a_removed_scenario_opens_and_never_passes() {
    for (name, step, cover) in [
        ("writelock-without-re-list", "→ getChildren /lock", "\"the awaited change comes before the watch\" covers"),
        ("votes-over-votes", "site a → exists /tx/a", "no scenario covers"),
    ] {
        let file = fixture(&format!("c26280ee/traces/{name}.trace"));
        for command in [&["replay"][..], &["replay", "--guard"]] {
            let ended = ran(overtake(&Folder::new()).args(command).arg(&file));
            ended.is(5, cover);
            assert!(ended.out.contains(step), "{ended:?}");
        }
    }
}

#[test]
fn shrink_writes_an_old_trace_in_todays_words() {
    let folder = Folder::new();
    let shrunk = ran(overtake(&folder).arg("shrink").arg(fixture("c26280ee/traces/children-not-sorted.trace")));
    assert_eq!(shrunk.code, 0, "{shrunk:?}");
    let replayed = folder.run(&["replay", "findings/children-not-sorted.trace"]);
    assert_eq!((replayed.code, replayed.err.as_str()), (0, ""));
}

#[test]
fn former_names_work_on_the_command_line() {
    let folder = Folder::new();
    for (command, name, code, notice) in [
        ("check", "SR-01 fill after invalidate", 1, "is now called \"cache filled after its invalidation\""),
        ("check", "cart search, numbered", 0, "is now called \"cart search, last input\""),
        ("threads", "closed flag, checked first", 1, "is now called \"gate, checked first\""),
        // A proof for three clients must not answer a question about four.
        ("check", "predecessor lock, 4 clients", 5, "was merged into \"predecessor lock\""),
    ] {
        let ended = folder.run(&[command, name]);
        assert!(ended.code == code && ended.err.contains(notice), "{ended:?}");
    }
}
