//! What a command does outside the servers: declared effects, and printed lines beside its results.

use super::{expect, run};

const TWICE: &str = "the effect 'paid out 80' occurs twice, and at most once in any serial order";

#[test]
fn declared_effects_are_compared_unless_serial_orders_are_turned_off() {
    expect(&run("", "payout 'overtake: effect '"), 1, &[TWICE, "has the effect paid out 80"]);
    expect(&run("--check './client send PING'", "payout 'INFO overtake: effect '"), 1, &[TWICE]);
    expect(&run("--without serial", "payout 'overtake: effect '"), 0, &[]);
    let holds = "no effect occurs more often than in a serial order";
    expect(&run("--deny-warnings", "atomic-payout 'overtake: effect '"), 0, &[holds]);
}

#[test]
fn a_constant_result_turns_the_warning_on_output_into_a_notice() {
    let (client, twice) = ("payout 'overtake: result ok\n'", "'paid out 80' is printed twice");
    expect(&run("--deny-warnings", client), 0, &["notice:", twice]);
    expect(&run("--deny-notices", client), 1, &[twice]);
    expect(&run("--deny-notices", "atomic-payout 'overtake: result ok\n'"), 0, &[]);
}
