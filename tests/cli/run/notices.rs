//! Notices, `--read-only`, and what a pass says that it has run.

use super::config::{scenario, with_config};
use super::{command, expect, folder, run};
use crate::command_line_common::{Folder, Ran, overtake, ran};

const TWICE: &str = "'paid out 80' is printed twice";
/// Prints its payout, and declares a result that says nothing about it. Its two writers are a second notice.
const PAYS_AND_SAYS_OK: &str = "./client payout \"\"; echo overtake: result ok";

fn with_notice(folder: &Folder, flags: &[&str]) -> Ran {
    let mut command = overtake(folder);
    command.args(["run", "--redis"]).args(flags).args(["--", "sh", "-c", PAYS_AND_SAYS_OK]);
    ran(command.env("GITHUB_ACTIONS", "true"))
}

#[test]
fn a_notice_is_denied_only_by_its_own_option() {
    let texts = ["(with 2 notices)", &format!("notice: {TWICE}"), "replay", "::notice title="];
    expect(&with_notice(&folder(), &["--deny-warnings"]), 0, &texts);
    expect(&with_notice(&folder(), &["--deny-notices"]), 1, &[TWICE]);

    let keys = format!("command = ['sh', '-c', '{PAYS_AND_SAYS_OK}']");
    let lenient = with_config(&scenario("pay", &keys));
    expect(&lenient.run(&[]), 0, &[TWICE, "2 notices"]);
    expect(&lenient.run(&["check", "pay", "--deny-notices"]), 1, &[TWICE, "--deny-notices"]);
    expect(&with_config(&scenario("pay", &format!("{keys}\ndeny-notices = true"))).run(&[]), 1, &[TWICE]);
}

#[test]
fn a_notice_reaches_json_and_junit_and_its_trace_replays() {
    let folder = folder();
    let json = with_notice(&folder, &["--json", "--junit", "report.xml"]).json();
    let notice = &json["scenarios"][0]["notices"][0];
    assert!(notice["message"].as_str().unwrap().contains(TWICE), "{json}");
    assert_eq!(json["scenarios"][0]["warnings"], serde_json::json!([]));
    assert!(folder.read("report.xml").contains(r#"<property name="notice""#));
    let [config, trace] = [&json["config"], &notice["file"]].map(|path| path.as_str().unwrap());
    expect(&folder.run(&["--config", config, "replay", trace]), 0, &[TWICE]);
}

#[test]
fn a_check_that_only_reads_needs_its_option() {
    expect(&run("--deny-warnings", "send 'GET count'"), 1, &["`--read-only`"]);
    expect(&run("--deny-warnings --read-only", "send 'GET count'"), 0, &[]);

    let keys = "command = ['./client', 'send', 'GET count']\ndeny-warnings = true";
    let strict = with_config(&scenario("read", keys));
    expect(&strict.run(&["check", "read"]), 1, &["`read-only = true`"]);
    expect(&strict.run(&["check", "read", "--read-only"]), 0, &[]);
    expect(&with_config(&scenario("read", &format!("{keys}\nread-only = true"))).run(&[]), 0, &[]);
}

#[test]
fn a_pass_shows_the_serial_results_and_what_was_written() {
    let client = "atomic-payout 'overtake: result '";
    expect(&run("", client), 0, &["results", "paid out 80", "written paid"]);
    let json = ran(&mut command(&folder(), "--json", client)).json();
    let tested = &json["scenarios"][0]["tested"];
    assert!(tested["results"][0].as_str().unwrap().contains("paid out 80"), "{tested}");
    assert_eq!(tested["written"], serde_json::json!(["paid"]));
}
