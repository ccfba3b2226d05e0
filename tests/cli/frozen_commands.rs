//! The commands, flags, JSON fields and routes of earlier releases still work.
//!
//! The files in `tests/compat/<commit>/cli` were recorded from the binaries of those commits and are never regenerated.

use std::io::{BufRead, BufReader, Read, Write};
use std::net::TcpStream;
use std::process::Stdio;

use serde_json::Value;

use super::command_line_common::{Folder, Ran, overtake};

const COMMITS: [&str; 3] = ["c26280ee", "95dcd2ce", "9c957376"];

/// Counts that are no longer kept; see "Upgrading" in CHANGELOG.md.
const NOW_NULL: [&str; 2] = [".hunts.states", ".threads.redundant"];

fn fixture(commit: &str, name: &str) -> String {
    std::fs::read_to_string(format!("{}/tests/compat/{commit}/cli/{name}", env!("CARGO_MANIFEST_DIR"))).unwrap()
}

/// The parser reaches `--help` only if it understands everything before it.
fn parse(folder: &Folder, words: &str) -> Ran {
    folder.run(&words.split_whitespace().chain(["--help"]).collect::<Vec<_>>())
}

/// Tries the flags together, and bisects if they are rejected, as a repeated one is.
fn assert_accepted(folder: &Folder, command: &str, flags: &[&str]) {
    let parsed = parse(folder, &format!("{command} {}", flags.join(" ")));
    if parsed.code != 0 {
        assert!(flags.len() > 1, "{command}{flags:?}: {}", parsed.err);
        flags.chunks(flags.len().div_ceil(2)).for_each(|half| assert_accepted(folder, command, half));
    }
}

#[test]
fn every_flag_is_accepted() {
    let folder = Folder::new();
    for bad in ["hunt --no-such-flag", "hunt --runs many", "hunt --clients 2 --no-such-flag --json"] {
        assert_eq!(parse(&folder, bad).code, 2, "{bad}");
    }
    for commit in COMMITS {
        let listing = format!("\n{}", fixture(commit, "flags.txt"));
        for section in listing.split("\novertake").skip(1) {
            let (command, flags) = section.split_once('\n').unwrap_or((section, ""));
            assert_accepted(&folder, command, &flags.lines().collect::<Vec<_>>());
        }
    }
}

/// Collects the paths of the old document that the new one lacks, or has with another type.
fn lost_fields(old: &Value, new: Option<&Value>, path: &str, lost: &mut Vec<String>) {
    match (old, new) {
        // These maps describe a sampler, with keys that depend on it.
        (Value::Object(_), Some(Value::Object(_))) if path.ends_with(".parameters") => {}
        (Value::Object(old), Some(Value::Object(new))) => {
            old.iter().for_each(|(key, old)| lost_fields(old, new.get(key), &format!("{path}.{key}"), lost));
        }
        (Value::Array(old), Some(Value::Array(new))) if !old.is_empty() => {
            lost_fields(&old[0], new.first(), path, lost)
        }
        (Value::Null, Some(_)) => {}
        (_, Some(Value::Null)) if NOW_NULL.contains(&path) => {}
        (_, Some(new)) if std::mem::discriminant(old) == std::mem::discriminant(new) => {}
        _ => lost.push(path.into()),
    }
}

/// Repeats recorded calls, in their order. The output may have gained fields, and its texts may differ.
pub(super) fn repeat_calls(folder: &Folder, commit: &str, calls: &str) {
    for line in calls.lines() {
        let call: Value = serde_json::from_str(line).unwrap();
        let args: Vec<&str> = call["args"].as_array().unwrap().iter().filter_map(Value::as_str).collect();
        let ran = folder.run(&args);
        assert_eq!(ran.code, call["exit"], "{commit}: {args:?}: {ran:?}");
        if !args.contains(&"--json") {
            continue;
        }
        let (old, new, mut lost) = (&call["json"], ran.json(), Vec::new());
        lost_fields(old, Some(&new), "", &mut lost);
        assert!(lost.is_empty(), "{commit}: {args:?} lacks {lost:?}");
        let tolerance = if new["exact"] == false { 0.2 } else { 1e-6 };
        for pointer in ["/probability", "/incidents/expected", "/incidents_a_month"] {
            let [old, new] = [old, &new].map(|json| json.pointer(pointer).and_then(Value::as_f64).unwrap_or(0.0));
            assert!((old - new).abs() <= tolerance * old, "{commit}: {args:?}: {pointer} was {old}, is {new}");
        }
    }
}

#[test]
fn calls_keep_their_exit_codes_fields_and_probabilities() {
    for commit in COMMITS {
        repeat_calls(&Folder::new(), commit, &fixture(commit, "calls.jsonl"));
    }
}

#[test]
fn the_explorer_keeps_its_routes() {
    let folder = Folder::new();
    let args = ["explore", "a write without a token", "--port", "0"];
    let mut explorer = overtake(&folder).args(args).stdout(Stdio::piped()).spawn().unwrap();
    let link = BufReader::new(explorer.stdout.take().unwrap()).lines().nth(1).unwrap().unwrap();
    let address = link.trim().trim_start_matches("http://").trim_end_matches('/');
    let get = |line: &str| {
        let (path, mut reply) = (line.split(' ').next()?, String::new());
        let mut stream = TcpStream::connect(address).ok()?;
        write!(stream, "GET {path} HTTP/1.0\r\nHost: {address}\r\nConnection: close\r\n\r\n").ok()?;
        stream.read_to_string(&mut reply).ok()?;
        let content_type = reply.lines().find_map(|line| line.strip_prefix("Content-Type: "))?;
        Some(format!("{path} {} {content_type}\n", reply.split(' ').nth(1)?))
    };
    let expected = fixture("95dcd2ce", "routes.txt");
    let served: String = expected.lines().filter_map(get).collect();
    explorer.kill().unwrap();
    explorer.wait().unwrap();
    assert_eq!(served, expected);
}
