//! `-vv` and the JSON show the stages of a check.

use serde_json::Value;

use super::{expect, run};

#[test]
fn only_a_second_v_prints_the_log() {
    let logged = run("-vv", "atomic");
    expect(&logged, 0, &["holds ./client"]);
    for text in ["plan: clients alone: ", "plan:     default bounds: ", "(required_budget)", "process start"] {
        assert!(logged.err.contains(text) && !logged.out.contains(text), "{text}: {logged:?}");
    }
    assert!(!run("-v", "atomic").err.contains("plan:"));
}

#[test]
fn the_json_has_the_log_of_a_violation() {
    let json: Value = serde_json::from_str(&run("--json", "racy").out).unwrap();
    let log = json["scenarios"][0]["log"].as_array().unwrap();
    let entry = |stage: &str| log.iter().find(|entry| entry["stage"] == stage).unwrap();
    assert!(entry("clients alone")["process_starts"].as_u64() >= Some(1), "{log:?}");
    assert_eq!(entry("prompt")["budget"]["name"], "required_budget");
    assert!(entry("prompt")["outcome"].as_str().unwrap().starts_with("a run violates"), "{log:?}");
    assert!(log.iter().all(|entry| entry["stage"] != "default bounds"), "{log:?}");
}
