//! Conformance cases: a language, and what runs it. ZooKeeper's are here.

pub mod language;
pub mod request;
pub mod store;
mod world;

use std::collections::BTreeSet;
use std::fmt::Write;
use std::path::Path;

use language::{Case, read_folder};

/// Runs the cases of a folder beside this one. They must be observed as written.
pub fn check(folder: &str, run: impl Fn(&Case) -> Vec<String>) {
    let cases = read_folder(&Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/all").join(folder));
    assert!(!cases.is_empty(), "{folder} has no cases");
    let (mut seen, mut failures) = (BTreeSet::new(), String::new());
    for case in cases {
        let Case { id, place, title, expected, .. } = &case;
        assert!(seen.insert(id.clone()), "{id}: twice");
        assert!(!expected.is_empty(), "{id} ({place}): nothing is expected, so nothing is checked");
        let observed = run(&case);
        if observed != *expected {
            let (expected, observed) = (expected.join("\n      "), observed.join("\n      "));
            writeln!(
                failures,
                "  {id} {title} ({place})\n    expected\n      {expected}\n    observed\n      {observed}"
            )
            .unwrap();
        }
    }
    assert!(failures.is_empty(), "cases that fail:\n{failures}");
}

#[test]
fn one_server_does_as_written() {
    check("conformance", |case| world::run(case, 1));
}

#[test]
fn several_servers_do_as_written() {
    check("ensemble/cases", |case| world::run(case, 3));
}
