//! The GitHub action on the scenarios of `overtake.toml`.

use super::config::{scenario, with_config};
use super::{SERIAL, expect, folder};
use crate::action::{OVERTAKE, act};

#[test]
fn a_bug_fails_the_check_and_its_trace_guards_the_fix() {
    let folder = with_config(&scenario("count", "command = './client racy'"));
    let (check, replay) = ([OVERTAKE, ("task", "check")], [OVERTAKE, ("traces", "findings/*.trace")]);
    expect(&act(&folder, &check), 1, &[SERIAL]);
    assert!(folder.read("summary.md").contains(SERIAL) && folder.read("findings/junit.xml").contains("<failure"));
    expect(&act(&folder, &replay), 1, &["still breaks", "`check = \"CMD\"`"]);

    folder.write("overtake.toml", &scenario("count", "command = './client atomic'"));
    expect(&act(&folder, &check), 0, &["all as expected"]);
    expect(&act(&folder, &replay), 0, &[]);
}

#[test]
fn a_hunt_in_another_file_becomes_an_issue() {
    let folder = folder();
    folder.write("my checks.toml", &scenario("count", "command = './client racy'"));
    folder.write("issues", "");
    let with = |task| [OVERTAKE, ("config", "my checks.toml"), ("task", task), ("scenarios", "count"), ("runs", "50")];
    expect(&act(&folder, &with("hunt")), 0, &[SERIAL]);
    expect(&act(&folder, &with("report")), 0, &[SERIAL]);
    assert!(folder.read("asked").contains(&format!("issue create --title count violates: {SERIAL}")));
    assert!(folder.read("bodies").contains("still violates"), "{}", folder.read("bodies"));
}
