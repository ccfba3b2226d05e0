//! The examples of release 95dcd2ce, compiled unchanged. They share one test binary to save link time.
#![cfg(all(target_os = "linux", target_env = "gnu"))]

#[path = "../../examples/billing/tests/billing.rs"]
#[rustfmt::skip]
mod frozen_billing;
#[path = "../../examples/your-recipe/src/main.rs"]
#[rustfmt::skip]
mod frozen_main;
#[path = "../../examples/orders/tests/orders.rs"]
#[rustfmt::skip]
mod frozen_orders;
#[path = "../../examples/your-recipe/tests/proofs.rs"]
#[rustfmt::skip]
mod frozen_proofs;
#[path = "../../examples/redis-lock/tests/lock.rs"]
#[rustfmt::skip]
mod frozen_redis_lock;
#[path = "../../examples/your-recipe/tests/threads.rs"]
#[rustfmt::skip]
mod frozen_threads;
#[path = "../../examples/tutorial.rs"]
#[rustfmt::skip]
mod frozen_tutorial;
#[path = "../../examples/warehouse/tests/warehouse.rs"]
#[rustfmt::skip]
mod frozen_warehouse;

use std::fs;
use std::path::Path;

use overtake::Expected;
use sha2::{Digest, Sha256};

#[test]
fn the_tutorial_keeps_its_verdicts() {
    for scenario in frozen_tutorial::scenarios() {
        match scenario.expected() {
            Expected::Proved => drop(scenario.prove()),
            Expected::Falsified(property) => drop(scenario.falsify(property)),
        }
    }
}

fn sha256(path: &Path) -> String {
    Sha256::digest(fs::read(path).unwrap()).iter().map(|byte| format!("{byte:02x}")).collect()
}

#[test]
fn the_sources_are_unchanged() {
    let lists = [
        ("c26280ee", "c30ec28e5979a1a5e72a1f60811fea31d0f276bd0fdd036bc87f49beb55c4b69"),
        ("95dcd2ce", "d5c4974150d3eff275a66591bb55d87ce9eab0202fd1e62b43ff2ff0d1186188"),
    ];
    for (commit, checksum) in lists {
        let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../..").join(commit).join("examples");
        let list = folder.join("SHA256SUMS");
        assert_eq!(sha256(&list), checksum, "the checksums of {commit} must not be regenerated");
        for line in fs::read_to_string(list).unwrap().lines() {
            let (checksum, file) = line.split_once("  ").unwrap();
            assert_eq!(sha256(&folder.join(file)), checksum, "{file} of {commit} is frozen: fix Overtake instead");
        }
    }
}
