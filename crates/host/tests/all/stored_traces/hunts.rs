//! A hunt of production code from a release without the clock continues without it.
//!
//! Commit 95dcd2ce wrote `tests/compat/95dcd2ce/production-hunts` with 20 runs each. It is never regenerated.

use std::process::Command;

use overtake_checker::Scenario;
use overtake_checker::hunt::{Hunt, hunt};

use super::programs::{self, ONE_WINNER, Service};

/// Continues the stored hunt up to 40 runs, and returns their steps and the number of violations.
fn continued(server: &str, scenario: &Scenario) -> (u64, u64) {
    let folder = tempfile::tempdir().unwrap();
    let fixture = format!("{}/../../tests/compat/95dcd2ce/production-hunts/{server}/.", env!("CARGO_MANIFEST_DIR"));
    assert!(Command::new("cp").args(["-R", &fixture]).arg(folder.path()).status().unwrap().success());
    let hunted = hunt(&Hunt {
        scenario,
        repair: None,
        seed: 1,
        from: 0,
        runs: Some(40),
        time: None,
        threads: 1,
        folder: folder.path().into(),
        command: format!("overtake hunt {:?}", scenario.name()),
        stop: Default::default(),
        watched: Default::default(),
        shrink: None,
    })
    .unwrap();
    assert_eq!((hunted.resumed, hunted.tally.runs), (20, 40));
    (hunted.tally.steps, hunted.tally.violated[ONE_WINNER].runs)
}

// The expected numbers are those of 40 runs by 95dcd2ce.

#[test]
fn a_hunt_on_redis_continues() {
    assert_eq!(continued("redis", &Service::ORIGINAL.scenario()), (286, 23));
}

#[test]
fn a_hunt_on_zookeeper_continues() {
    assert_eq!(continued("zookeeper", &programs::zookeeper()), (416, 23));
}

#[test]
fn a_hunt_on_memcached_continues() {
    assert_eq!(continued("memcached", &programs::memcached()), (286, 23));
}
