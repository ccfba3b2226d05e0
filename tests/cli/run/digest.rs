//! How a counterexample of commands reads. `tests/libraries/origins` tests its source lines.

use super::{command, expect, folder, run};
use crate::command_line_common::{overtake, ran};

#[test]
fn the_cause_comes_first_and_unrelated_steps_are_folded() {
    let ran = run("", "noisy");
    let steps = "1 client 1 GET count → nil";
    expect(
        &ran,
        1,
        &["An update is lost: client 2 read `count` in step 2, client 1 wrote it in step 3", "other steps"],
    );
    let numbers =
        ran.out.lines().filter(|line| line.contains(" → ")).map(|line| line.split_whitespace().next().unwrap());
    assert_eq!(numbers.collect::<Vec<_>>(), ["1", "2", "3", "4"], "{}", ran.out);
    expect(&ran, 1, &[steps]);
    assert!(!ran.out.contains("unrelated") && ran.out.find("SET count") < ran.out.find("--ignore"), "{}", ran.out);
    expect(&run("-v", "noisy"), 1, &[steps, "GET unrelated9"]);
}

#[test]
fn the_headline_has_the_error_of_a_failed_check() {
    let ran = run("--check './client expect 2'", "racy");
    expect(&ran, 1, &["the check failed: assertion `left == right` failed: the count is wrong (exit code 101)"]);
}

#[test]
fn a_second_holder_is_explained_by_the_fault_before_it() {
    let texts = ["and still held it when client 2 took it in step", "`lock` expires", "✕"];
    expect(&run("--key-expiries 1", "lock 1"), 1, &texts);
}

#[test]
fn a_trace_has_no_advice_in_its_title_and_the_command_for_a_pause_says_so() {
    let folder = folder();
    expect(&ran(&mut command(&folder, "--save overtake.toml --name lock --pauses 1", "lock 1")), 1, &[]);
    expect(&ran(overtake(&folder).args(["check", "lock"])), 1, &["check lock --clients 2 --pauses 1"]);

    expect(&ran(&mut command(&folder, "--out other", "racy")), 1, &[]);
    let trace = folder.files("other").into_iter().find(|name| name.ends_with(".trace")).unwrap();
    let trace = folder.read(&format!("other/{trace}"));
    let title = trace.lines().find(|line| line.starts_with("title: ")).unwrap();
    assert!(title.ends_with(r#"and would be "2""#), "{title}");
}

#[test]
fn the_json_can_go_to_a_file_beside_the_text() {
    let folder = folder();
    expect(&ran(&mut command(&folder, "--json-to result.json", "racy")), 1, &["An update is lost"]);
    let json: serde_json::Value = serde_json::from_str(&folder.read("result.json")).unwrap();
    assert_eq!((&json["exit"], &json["scenarios"][0]["verdict"]), (&1.into(), &"falsified".into()));
}
