//! `overtake odds`: answers first, and refusals in a sentence.

use super::command_line_common;

use command_line_common::{Folder, Ran, overtake, ran};

fn run(args: &[&str]) -> Ran {
    ran(overtake(&Folder::new()).arg("odds").args(args))
}

const SNIPPET: &str = "find, add one, replace";
/// Schumacher's talk on race conditions: 20 events a cart in a month, 500,000 carts, 100 similar cases.
const TRAFFIC: [&str; 6] = ["--every", "36h", "--things", "500,000", "--cases", "100"];

#[test]
fn murphys_arithmetic() {
    let told = run(&[&["--chance", "1e-9"][..], &TRAFFIC].concat());
    assert_eq!((told.code, told.out.as_str()), (0, "1.00 incidents a month\n"));
}

#[test]
fn the_answer_comes_first() {
    let told = run(&[&[SNIPPET][..], &TRAFFIC].concat());
    assert_eq!(told.code, 0, "{}", told.err);
    assert!(told.out.starts_with(&format!("{SNIPPET}: 1 run in ")), "{}", told.out);
    assert!(told.out.contains("(exact)") && told.out.contains("incidents"), "{}", told.out);
    let sampled = run(&[&[SNIPPET, "--latency", "const:1ms"][..], &TRAFFIC].concat());
    assert!(sampled.out.contains("confidence"), "{}", sampled.out);
    let proved = run(&["find, add one, replace, repaired", "--every", "1h"]);
    assert!(proved.out.contains("never fails"), "{}", proved.out);
}

#[test]
fn refusals_are_sentences() {
    run(&[]).is(5, "needs the name of a scenario, or --chance, or --pauses");
    run(&["zzz"]).is(5, "no scenario");
    run(&[SNIPPET, "--latency", "const:1ms", "--every", "1h", "--runs", "100", "--within", "1"]).is(3, "too few");
    for args in [&[SNIPPET, "--latency", "5ms"][..], &["--chance", "0.5"], &["--chance", "2", "--every", "1h"]] {
        assert_eq!(run(args).code, 2, "{args:?}");
    }
}

#[track_caller]
fn probability(folder: &Folder, name: &str, flags: &str) -> f64 {
    let ran = folder.run_on("odds", name, &format!("{flags} --json --runs 20000 --states 2000"));
    ran.json()["probability"].as_f64().unwrap_or_else(|| panic!("{flags}: {ran:?}"))
}

/// Two uniform starts in a period are less than a share `w` of it apart with probability `1 - (1 - w)²`.
#[test]
fn service_times_and_measurements_set_the_race_window() {
    let folder = Folder::new();
    folder.write("times", "# measured\n100ms\n[1.2s][info][gc] GC(7) Pause Full 812M->401M(1024M) 100.0ms\n");
    for (flags, expected) in [
        ("--latency const:100ms", 0.36),
        ("--latency file:times --method plain", 0.36),
        ("--latency const:100ms --service const:300ms", 0.75),
    ] {
        let found = probability(&folder, SNIPPET, &format!("--per 1s --within 5% {flags}"));
        assert!((found / expected - 1.0).abs() < 0.1, "{flags}: {found}");
    }
}

#[test]
fn a_long_pause_expires_the_session_unless_the_bounds_forbid_it() {
    let (folder, name) = (Folder::new(), "a write unless told of the expiry");
    let pauses = "--think const:1s --time client-pause-every=exp:2s --time client-pause=const:20s";
    assert!(probability(&folder, name, pauses) > 0.0);
    assert_eq!(probability(&folder, name, &format!("{pauses} --expiries 0")), 0.0);
}
