//! What a pass on commands says: its reservations, its warnings, and the results that it has compared.

use super::config::{scenario, with_config};
use super::{SERIAL, command, expect, folder, run};
use crate::command_line_common::ran;

const TWICE: &str = "'paid out 80' is printed twice, and at most once in any serial order";

#[test]
fn declared_results_are_compared_unless_serial_orders_are_turned_off() {
    let both = "both clients returned 'paid out 80'; no serial order does";
    expect(&run("", "payout 'overtake: result '"), 1, &[both]);
    expect(&run("--check './client send PING'", "payout '.... overtake: result '"), 1, &[both]);
    expect(&run("--without serial", "payout 'overtake: result '"), 0, &[]);
    expect(&run("--deny-warnings", "atomic-payout 'overtake: result '"), 0, &[SERIAL]);
}

#[test]
fn a_result_may_be_logged_and_a_mismatch_does_not_blame_the_data() {
    let texts = ["both clients returned 'paid out 80'", "only the results differ", "help make the read that decides"];
    let found = run("", "logged-payout");
    expect(&found, 1, &texts);
    assert!(!found.out.contains("is lost"), "{}", found.out);
}

#[test]
fn a_shared_token_must_be_shared_whatever_else_a_result_has() {
    expect(&run("", "session ''"), 1, &["no serial order does"]);
    expect(&run("--deny-warnings", "session NX"), 0, &[SERIAL]);
    expect(&run("", "receipt"), 0, &[SERIAL]);
}

#[test]
fn a_record_that_changes_with_the_clock_as_a_whole_is_a_warning() {
    expect(&run("", "encoded"), 0, &["a lost update may be hidden in record"]);
}

#[test]
fn a_line_that_is_printed_too_often_is_a_warning() {
    expect(&run("", "payout ''"), 0, &["(with 1 warning)", TWICE, "overtake: result TEXT"]);
    expect(&run("--deny-warnings", "payout ''"), 1, &[TWICE, "the output is that of a serial order"]);
    expect(&run("--deny-warnings --without output", "payout ''"), 0, &["what clients print; TTLs"]);
    expect(&run("--deny-warnings", "atomic-payout ''"), 0, &[]);
}

#[test]
fn contention_and_the_time_in_a_line_give_no_warning() {
    expect(&run("--deny-warnings", "contended"), 0, &["timestamps (at)"]);
}

#[test]
fn a_warning_reaches_json_junit_and_annotations_and_its_trace_replays() {
    let folder = folder();
    let mut command = command(&folder, "--save saved.toml --json --junit report.xml", "payout ''");
    let passed = ran(command.env("GITHUB_ACTIONS", "true"));
    let warning = &passed.json()["scenarios"][0]["warnings"][0];
    assert_eq!((passed.code, &warning["kind"], &warning["message"]), (0, &"output".into(), &TWICE.into()));
    assert!(passed.err.contains("::warning title=") && passed.err.contains(TWICE), "{}", passed.err);
    let report = folder.read("report.xml");
    assert!(report.contains("is printed twice") && report.contains("--config saved.toml replay"), "{report}");
    assert_eq!(passed.json()["config"], "saved.toml");
    expect(&folder.run(&["--config", "saved.toml", "replay", warning["file"].as_str().unwrap()]), 0, &[TWICE]);
}

#[test]
fn a_file_and_check_can_deny_warnings() {
    let lenient = with_config(&scenario("pay", "command = ['./client', 'payout', '']"));
    expect(&lenient.run(&[]), 0, &[TWICE, "1 warning"]);
    expect(&lenient.run(&["check", "pay", "--deny-warnings"]), 1, &[TWICE]);
    let strict = with_config(&scenario("pay", "command = ['./client', 'payout', '']\ndeny-warnings = true"));
    expect(&strict.run(&[]), 1, &[TWICE]);
}

#[test]
fn a_thread_that_dies_is_a_warning() {
    expect(&run("--without serial", "thread-dies"), 0, &["died of an uncaught exception", ": lost"]);
    expect(&run("--deny-warnings", "thread-dies"), 1, &["no thread dies of an exception"]);
}

#[test]
fn marks_that_arrive_together_are_a_warning() {
    expect(&run("", "buffered-marks"), 0, &["set and removed the mark `holds` at once", "flush standard output"]);
    expect(&run("--deny-warnings", "buffered-marks"), 1, &["a holder can be seen"]);
    expect(&run("--deny-warnings", "lock 1"), 0, &["at most one live holder"]);
}

#[test]
fn a_check_without_a_request_is_no_pass() {
    expect(&run("", "sleep"), 3, &["no client sends a request"]);
}

#[test]
fn the_first_line_names_an_endless_worker() {
    let passed = run("--clients 1", "worker");
    assert!(passed.out.lines().next().unwrap().ends_with("steps: client 1 is an endless worker)"), "{}", passed.out);
    expect(&passed, 0, &["holds no program fails not tested everybody ends"]);
    assert!(!passed.out.contains("is done"), "{}", passed.out);
}

#[test]
fn a_client_that_fails_alone_is_reported_with_its_error() {
    expect(&run("", "expect 1"), 1, &["client 1 fails even when it runs alone", "the count is wrong"]);
}

#[test]
fn a_script_makes_a_lock_only_if_it_excludes_others() {
    let keys = "nobody takes another's key";
    let counter = "redis.call('incr',KEYS[1]) redis.call('pexpire',KEYS[1],500) return 1";
    let reentrant = "if redis.call('exists',KEYS[1])==1 and redis.call('hexists',KEYS[1],ARGV[1])==0 then return 0 end \
                     redis.call('hincrby',KEYS[1],ARGV[1],1) redis.call('pexpire',KEYS[1],500) return 1";
    expect(&run("--without serial", &format!("script \"{counter}\"")), 0, &[keys]);
    expect(&run("--without serial", &format!("script \"{reentrant}\"")), 1, &[keys]);
}

#[test]
fn an_abandoned_request_is_late_by_at_most_the_longest_pause() {
    let flags = "--clients 1 --connection-losses 1";
    expect(&run(flags, "idempotent 3600"), 0, &["an abandoned request arrives within 120 s"]);
    expect(&run(flags, "idempotent 60"), 1, &["count is \"2\""]);
}

#[test]
fn a_number_in_a_line_does_not_hide_that_it_is_printed_too_often() {
    expect(&run("", "numbered-payout ''"), 0, &["'request …: paid out …' is printed twice, and at most once"]);
    expect(&run("--deny-warnings", "numbered-payout NX"), 0, &[]);
    expect(&run("--deny-warnings", "ticket"), 0, &[]);
}

#[test]
fn results_and_output_that_were_not_compared_are_not_tested() {
    let untested = |flags: &str, client, name: &str| {
        let passed = run(&format!("--json {flags}"), client).json();
        passed["scenarios"][0]["coverage"]["untested_properties"].as_array().unwrap().contains(&name.into())
    };
    let (results, output) =
        ("the declared results are those of a serial order", "the output is that of a serial order");
    assert!(untested("--clients 1 --without ends", "poll 'overtake: result started'", results));
    assert!(!untested("", "atomic-payout 'overtake: result '", results));
    assert!(untested("--check './client send PING'", "payout ''", output));
    assert!(!untested("", "payout ''", output));
}
