//! `cargo test` proves what is right and finds what is wrong; `cargo test -- --ignored` shows what a failure looks like.

mod scenarios;

use scenarios::{cart, counter, lock};

#[test]
fn the_lock_is_proved() {
    lock::scenario().prove();
}

#[test]
fn the_counter_is_proved() {
    counter::scenario().prove();
}

#[test]
fn the_cart_is_proved() {
    cart::scenario().prove();
}

#[test]
fn the_lost_update_is_found() {
    counter::lost_update().falsify("each addition counts");
}

#[test]
#[ignore = "fails on purpose: this is how one learns of a lost update"]
fn adding_blindly_is_proved() {
    counter::lost_update().prove();
}

#[test]
#[cfg(feature = "threads")]
fn work_is_done_twice_where_one_looks_once() {
    scenarios::threads::looks_once().falsify("the work is done once");
}

#[test]
#[cfg(feature = "threads")]
fn looking_again_under_the_lock_is_proved() {
    scenarios::threads::looks_again().prove();
}

#[test]
fn production_does_not_link_the_checker() {
    let args = ["tree", "--edges", "normal", "--prefix", "none"];
    let tree = std::process::Command::new(env!("CARGO")).args(args).output().unwrap();
    let tree = String::from_utf8(tree.stdout).unwrap();
    assert!(tree.contains("overtake-recipes") && !tree.contains("overtake-sim"), "{tree}");
}
