//! Keeps the headlines in the source, in the manual and in these tests in step.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

/// Headlines that no scenario provokes in a healthy process.
///
/// The same goes for the help about exhausted memory, threads and file descriptors, and for that of the watchdog,
/// which ends the process. Help that names a built-in property is followed by the tests of `overtake-models`.
const NOT_PROVOKED: [&str; 7] = [
    // `crates/checker/tests/runners` provokes these two in other processes.
    "not enough address space",
    "unsupported platform",
    // These need a broken build or a crash.
    "allocator not installed",
    "interposition failed",
    "statics could not be rechecked",
    // These need a bug in Overtake.
    "internal error",
    "search stopped: violation",
];

fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR"))
}

fn rust_source(path: &Path) -> String {
    if path.is_dir() {
        return fs::read_dir(path).unwrap().map(|entry| rust_source(&entry.unwrap().path())).collect();
    }
    if path.extension().is_some_and(|it| it == "rs") { fs::read_to_string(path).unwrap() } else { String::new() }
}

/// The first string literal of each call that creates a diagnostic.
fn headlines() -> BTreeSet<String> {
    let folders = [
        "crates/base/src",
        "crates/stores/src",
        "crates/checker/src",
        "crates/host/src",
        "models/src",
        "crates/platform/src",
        "crates/postgres/src",
        "crates/process/src",
        "sim/src",
        "src",
        "crates/threads/src",
    ];
    let everything = folders.map(|folder| rust_source(&root().join(folder))).concat();
    let constructors = ["diagnostic.rs", "refusal.rs"]
        .map(|file| rust_source(&root().join("crates/platform/src").join(file)))
        .concat();
    [(&everything, "Diagnostic::new("), (&everything, "Refusal::new("), (&constructors, "Self::new(")]
        .into_iter()
        .flat_map(|(source, call)| source.split(call).skip(1))
        .filter(|arguments| !arguments.starts_with("headline,"))
        .map(|arguments| arguments.split('"').nth(1).unwrap().to_owned())
        .collect()
}

#[test]
fn the_manual_has_exactly_the_headlines_of_the_source() {
    let page = fs::read_to_string(root().join("docs/messages.md")).unwrap();
    let explained = page.lines().filter_map(|line| line.strip_prefix("### "));
    let others = page.split("\n## ").find(|section| section.starts_with("Other headlines")).unwrap();
    let listed = others.split('`').skip(1).step_by(2);
    let documented: BTreeSet<String> = explained.chain(listed).map(String::from).collect();
    let different: Vec<_> = headlines().symmetric_difference(&documented).cloned().collect();
    assert!(different.is_empty(), "only in the source, or only in docs/messages.md: {different:?}");
}

#[test]
fn every_headline_has_a_test() {
    let tests = ["tests/help", "tests/cli/run"].map(|folder| rust_source(&root().join(folder))).concat();
    let mut untested = headlines();
    for headline in NOT_PROVOKED {
        assert!(untested.remove(headline), "{headline:?} no longer exists");
    }
    untested.retain(|headline| !tests.contains(&format!("{headline:?}")));
    assert!(untested.is_empty(), "no test follows the help of {untested:?}");
}
