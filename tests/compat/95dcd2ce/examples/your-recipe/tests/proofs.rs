//! `cargo test` proves what is right and finds what is wrong; `cargo test -- --ignored` shows what a failure looks like.

use your_recipe::{cart, counter, lock};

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
