//! `--serial`: one client's concurrent calls against the same calls one after another.

use super::config::{scenario, with_config};
use super::{SERIAL, expect, run};

const TWICE: &str = "--clients 1 --deny-warnings --serial './client twice'";

#[test]
fn a_race_inside_the_only_client_is_a_violation() {
    let texts = [SERIAL, "its calls one after another", r#"count is "1", and would be "2""#, "step 2 waits for step 3"];
    expect(&run(TWICE, "threads"), 1, &texts);
    expect(&run("--clients 1", "threads"), 0, &["warning"]);
}

#[test]
fn concurrent_calls_that_are_atomic_pass_without_a_warning() {
    let ran = run(TWICE, "atomic-threads");
    expect(&ran, 0, &[SERIAL]);
    assert!(ran.out.find(SERIAL) < ran.out.find("not tested"), "{}", ran.out);
}

#[test]
fn any_of_several_orders_may_match() {
    let flags = "--clients 1 --deny-warnings --serial './client set 7'";
    expect(&run(flags, "atomic-threads"), 1, &[r#"count is "2", and would be "7""#]);
    expect(&run(&format!("{flags} --serial './client twice'"), "atomic-threads"), 0, &[]);
}

#[test]
fn a_command_that_cannot_run_is_no_pass() {
    expect(&run("--clients 1 --serial ./missing", "atomic-threads"), 6, &["./missing"]);
}

#[test]
fn the_orders_of_a_package_are_planned_from_its_calls() {
    let script = "./client atomic; echo overtake: result $OVERTAKE_CALL_KINDS in $0 $1";
    let check = |order: &str, more: &str| {
        let calls = format!("calls = {{ kinds = [0, 0], serial = ['sh', '-c', '{script}'] }}");
        let client = format!("[[scenario.client]]\ncommand = ['sh', '-c', '{script}', {order}]\n{calls}\n{more}");
        with_config(&scenario("calls", &client)).run(&["check", "calls"])
    };
    expect(&check("'1', '0'", ""), 0, &[SERIAL]);
    expect(&check("'1', '1'", ""), 1, &["0,1 in 1 1"]);
    expect(&check("'1', '0'", "serial = ['./client']"), 5, &["either `serial` or `calls`"]);
}
