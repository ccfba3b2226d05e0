//! `overtake.toml`, and the other subcommands on scenarios of commands.

use super::{SERIAL, command, expect, folder};
use crate::command_line_common::{Folder, ran};

pub(super) fn with_config(text: &str) -> Folder {
    let folder = folder();
    folder.write("overtake.toml", text);
    folder
}

pub(super) fn scenario(name: &str, rest: &str) -> String {
    format!("[[scenario]]\nname = \"{name}\"\nredis = true\n{rest}\n")
}

/// The only file in `findings` with this extension.
pub(super) fn finding(folder: &Folder, extension: &str) -> String {
    let [name] = &folder.files("findings").into_iter().filter(|name| name.ends_with(extension)).collect::<Vec<_>>()[..]
    else {
        panic!("{:?}", folder.files("findings"))
    };
    format!("findings/{name}")
}

#[test]
fn a_trace_replays_only_with_a_file_that_names_its_command() {
    let folder = folder();
    let found = ran(&mut command(&folder, "", "racy"));
    let (trace, config) = (finding(&folder, ".trace"), finding(&folder, ".toml"));
    expect(&found, 1, &[&format!("--config {config} replay {trace}")]);
    expect(&folder.run(&["--config", &config, "replay", &trace, "--html"]), 0, &[SERIAL]);
    assert!(folder.read(&finding(&folder, ".html")).contains("SET count 1"));

    folder.write("other.trace", &folder.read(&trace).replace("./client racy", "./client log"));
    expect(&folder.run(&["replay", "other.trace"]), 5, &["./client log"]);
    expect(&folder.run(&["replay", "other.trace", "--config", &config]), 5, &["./client log"]);
    assert!(!folder.path().join("log").exists());
}

#[test]
fn a_trace_guards_the_fix() {
    let folder = with_config(&scenario("count", "command = './client racy'"));
    let found = folder.run(&["check", "count", "--json", "--junit", "report.xml"]);
    assert_eq!(found.json()["scenarios"][0]["verdict"], "falsified");
    assert!(folder.read("report.xml").contains("<failure"));
    let trace = finding(&folder, ".trace");
    expect(&folder.run(&["replay", "--guard", &trace]), 1, &[]);
    folder.write("overtake.toml", &scenario("count", "command = './client atomic'"));
    expect(&folder.run(&["replay", "--guard", &trace]), 0, &[]);
}

#[test]
fn clients_have_commands_of_their_own() {
    let clients = |second: &str| {
        format!(
            "client = [{{ name = 'adder', command = './client atomic' }}, {{ command = ['./client', '{second}'] }}]"
        )
    };
    let bug = scenario("mixed", &format!("{}\nviolates = '{SERIAL}'", clients("racy")));
    let folder = with_config(&(bug + &scenario("atomic", &clients("atomic"))));
    expect(&folder.run(&[]), 0, &["2 scenarios"]);
    expect(&folder.run(&["check", "mixed"]), 1, &["as expected", "adder"]);
}

#[test]
fn an_expiring_key_must_not_come_back() {
    let check = |variant: &str| {
        let clients = format!(
            "[{{ command = './client touch-session {variant}' }}, {{ command = './client send \"DEL session\"' }}]"
        );
        let rest = format!("setup = './client send \"SET session new EX 3600\"'\nclient = {clients}");
        with_config(&scenario("logout", &rest)).run(&["check", "logout"])
    };
    expect(&check("bug"), 1, &["session is \"touched\" with a TTL, and would be absent"]);
    expect(&check("fix"), 0, &[]);
}

#[test]
fn hunts_and_margins_work() {
    let folder = with_config(
        &(scenario("count", "command = './client racy'") + &scenario("lock", "command = './client lock 2'")),
    );
    expect(&folder.run(&["hunt", "count", "--runs", "50"]), 1, &[SERIAL]);
    expect(&folder.run(&["margin", "lock"]), 0, &["broken by one pause of 1.001 s"]);
    expect(&folder.run(&["margin", "lock", "--time", "1ms"]), 3, &["skew no verdict at 120 s", "time limit"]);
}

#[test]
fn a_saved_scenario_has_its_bounds_and_replaces_no_file() {
    let folder = folder();
    let save = |flags: &str| ran(&mut command(&folder, &format!("--save overtake.toml --name lock {flags}"), "lock 2"));
    expect(&save("--longest-pause 2s"), 1, &[]);
    expect(&folder.run(&["check", "lock"]), 1, &["1 pause"]);
    expect(&save(""), 8, &["refusing to overwrite"]);
}

#[test]
fn mistakes_in_the_file_are_named() {
    for (rest, error) in [
        ("command = './client atomic'\nkey-expirys = 1", "unknown key \"key-expirys\""),
        ("command = './client atomic'\npauses = 'many'", "`pauses` takes a number"),
        ("command = 3", "a command"),
        ("command = './client atomic && true'", "sh -c"),
        ("command = \"./client 'atomic\"", "open quote"),
        ("command = []", "a command is empty"),
        ("clients = 2", "give either `command`"),
        ("command = './client atomic'\nviolates = 'nothing'", "`violates` must be one of"),
        ("command = ", "line 4"),
    ] {
        expect(&with_config(&scenario("wrong", rest)).run(&["list"]), 5, &["overtake.toml", error]);
    }
    expect(&folder().run(&["list", "--config", "absent.toml"]), 5, &["cannot read absent.toml"]);
}
