//! Hunts, shrinking and fault frontiers, from the command line.

use super::command_line_common;

use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use command_line_common::{Folder, overtake, ran};
use overtake::Trace;

const MUTANT: &str = "wake-up taken for my turn";
const SLUG: &str = "wake-up-taken-for-my-turn";
const RIGHT: &str = "predecessor lock, 1 crash and restart";

#[test]
fn a_hunt_says_first_what_it_has_found_and_how_to_see_it() {
    let folder = Folder::new();
    let ran = folder.run(&["hunt", MUTANT, "--runs", "2000", "--threads", "2"]);
    assert_eq!(ran.code, 1, "{ran:?}");
    assert!(ran.out.starts_with(&format!("{MUTANT}: violates ")), "{}", ran.out);
    let file =
        ran.out.split("overtake replay ").nth(1).and_then(|rest| rest.lines().next()).expect("a command").to_owned();
    assert!(file.starts_with(&format!("hunts/{SLUG}/{SLUG}--")), "{file}");
    assert_eq!(folder.run(&["replay", &file]).code, 0);
    // The command in the trace finds the same run again.
    let found_by = |file: &str| folder.read(file).parse::<Trace>().unwrap().found_by;
    let command = found_by(&file);
    let (_, words) = command.split_once(&format!("'{MUTANT}' ")).expect("the command");
    let again: Vec<&str> = ["hunt", MUTANT, "--out", "again"].into_iter().chain(words.split(' ')).collect();
    assert_eq!(folder.run(&again).code, 1);
    assert_eq!(found_by(&file.replace("hunts", "again")), command);
}

#[test]
fn a_hunt_without_findings_is_not_a_proof() {
    let folder = Folder::new();
    let hunt = ["hunt", RIGHT, "--runs", "900"];
    let ran = folder.run(&hunt);
    assert_eq!(ran.code, 3, "{ran:?}");
    assert!(ran.out.contains("not a proof: up to 1 run in 300 may still fail"), "{}", ran.out);
}

#[test]
#[cfg(unix)]
fn a_hunt_goes_on_where_it_was_killed() {
    let folder = Folder::new();
    let words = ["hunt", MUTANT, "--runs", "60000", "--out"];
    let progress = |out: &str| {
        let inside = folder.files(&format!("{out}/{SLUG}"));
        inside.contains(&"progress.json".into()).then(|| folder.read(&format!("{out}/{SLUG}/progress.json")))
    };
    assert_eq!(folder.run(&[&words[..], &["whole"]].concat()).code, 1);
    let mut hunt = overtake(&folder);
    hunt.args(words).args(["killed", "--threads", "1"]).stdout(Stdio::null()).stderr(Stdio::null());
    let mut hunt = hunt.spawn().expect("the program starts");
    while progress("killed").is_none() {
        assert!(hunt.try_wait().expect("it runs").is_none(), "the hunt is too short");
        std::thread::sleep(std::time::Duration::from_millis(1));
    }
    assert!(Command::new("kill").args(["-KILL", &hunt.id().to_string()]).status().expect("kill").success());
    hunt.wait().expect("it ends");
    assert_ne!(progress("whole"), progress("killed"), "it was not killed in time");
    assert_eq!(folder.run(&["merge", "whole", "--out", "merged"]).code, 1);
    let ran = folder.run(&[&words[..], &["killed"]].concat());
    assert!(ran.out.contains("resumed     after"), "{}", ran.out);
    assert_eq!(progress("whole"), progress("killed"));
}

#[test]
fn what_cannot_be_hunted_is_refused() {
    let folder = Folder::new();
    let hunt = |words: &[&str]| folder.run(&[&["hunt"], words].concat());
    folder.run(&["merge", "nowhere", "--out", "all"]).is(5, "cannot read nowhere");
    hunt(&["no such thing at all"]).is(5, "there is no scenario");
    hunt(&[MUTANT, "--clients", "99"]).is(5, "99 clients");
    assert_eq!(hunt(&[MUTANT, "--runs", "0"]).code, 2);
    hunt(&[MUTANT, "--runs", "9", "--out", "/dev/null/x"]).is(8, "cannot write");
    hunt(&[MUTANT, "--runs", "9"]);
    hunt(&[MUTANT, "--runs", "9", "--seed", "2"]).is(5, "choose another folder with --out");
}

#[test]
fn a_frontier_is_a_line_for_each_set_of_faults() {
    let folder = Folder::new();
    let found = folder.run(&["frontier", RIGHT, "--expiries", "1"]);
    assert!(found.code == 0 && found.out.ends_with("clients\n  survives    1 expiry\n"), "{found:?}");
    let cut = folder.run(&["frontier", RIGHT, "--total", "0", "--memory", "1"]);
    assert!(
        cut.code == 3 && cut.out.contains("undecided   no faults: ") && cut.out.contains("stopped: memory"),
        "{cut:?}"
    );
}

/// A dozen from all over the corpus.
#[test]
fn findings_of_the_corpus_do_not_grow() {
    let folder = Folder::new();
    let corpus = Path::new(concat!(env!("CARGO_MANIFEST_DIR"), "/tests/corpus"));
    let mut files: Vec<PathBuf> = std::fs::read_dir(corpus).unwrap().flatten().map(|file| file.path()).collect();
    files.retain(|file| file.extension().is_some_and(|ext| ext == "trace"));
    files.sort();
    let sample: Vec<&PathBuf> = files.iter().step_by(files.len() / 12).collect();
    // A fault less is worth some steps more.
    let size = |trace: &Trace| {
        let faults: u32 = trace.faults.iter().map(|(_, n)| u32::from(*n)).sum();
        (trace.clients, faults, trace.all_steps().len())
    };
    let ran = ran(overtake(&folder).arg("shrink").args(&sample).args(["--out", "small"]));
    assert_eq!(ran.code, 0, "{ran:?}");
    for file in sample {
        let name = file.file_name().unwrap().to_string_lossy();
        let before: Trace = std::fs::read_to_string(file).unwrap().parse().unwrap();
        let after: Trace = folder.read(&format!("small/{name}")).parse().unwrap();
        assert!(size(&after) <= size(&before), "{name}");
        assert_eq!((&after.violates, &after.fixed_by), (&before.violates, &before.fixed_by), "{name}");
        let replayed = folder.run(&["replay", &format!("small/{name}")]);
        assert_eq!(replayed.code, 0, "{name}: {replayed:?}");
    }
}

#[test]
#[cfg(unix)]
fn the_printed_command_continues_a_hunt_from_any_path_of_the_program() {
    use std::os::unix::process::CommandExt;
    let folder = Folder::new();
    let first = folder.run(&["hunt", MUTANT, "--runs", "300", "--time", "9min", "--out", "my hunts"]);
    assert!(first.out.ends_with("--runs 300 --time 9min --out 'my hunts'\n"), "{first:?}");
    let again = ran(overtake(&folder).arg0("../bin/overtake").args(["hunt", MUTANT, "--runs=301", "--out=my hunts"]));
    assert!(again.out.contains("after 300 runs") && again.out.contains("../bin/overtake replay"), "{again:?}");
}

#[test]
fn the_last_run_numbers_do_not_wrap_around() {
    let hunt = |runs| Folder::new().run_on("hunt", RIGHT, &format!("--from {} --runs {runs}", u64::MAX - 5));
    hunt(100).is(5, "--from plus --runs is too large");
    assert!(hunt(5).out.contains("no violation in 5 runs"));
}

#[test]
fn uneven_shards_merge_and_continue_without_losing_or_repeating_a_run() {
    let folder = Folder::new();
    for flags in ["--runs 600 --out whole", "--runs 100 --shard 1/2", "--runs 400 --shard 2/2"] {
        folder.run_on("hunt", MUTANT, &format!("{flags} --no-shrink"));
    }
    let merged = folder.run_on("merge", "hunts/shard-1-of-2", "hunts/shard-2-of-2 --out merged --json");
    assert_eq!(merged.json()["hunts"][0]["runs"], 250);
    folder.run_on("hunt", MUTANT, "--runs 600 --no-shrink --out merged");
    let state = |out| folder.read(&format!("{out}/{SLUG}/progress.json"));
    assert_eq!(state("merged"), state("whole"));
}

#[test]
fn each_strategy_takes_its_own_runs_and_writes_traces_that_replay() {
    let mut steps = std::collections::BTreeSet::new();
    for search in ["random", "pct", "pct --depth 9", "timed --expiries 1"] {
        let folder = Folder::new();
        let result = folder.run_on("hunt", MUTANT, &format!("--runs 500 --no-shrink --json --search {search}")).json();
        let finding = &result["hunts"][0]["findings"][0];
        assert_eq!(folder.run(&["replay", finding["file"].as_str().expect(search)]).code, 0, "{search}");
        assert!(finding["shrunk"].is_null() && steps.insert(result["hunts"][0]["steps"].as_u64()), "{search}");
    }
    let short = Folder::new().run_on("hunt", MUTANT, "--runs 20 --steps 3 --json").json()["hunts"][0].take();
    assert!(short["longest"] == 3 && short["limited"] == 20, "{short}");
}
