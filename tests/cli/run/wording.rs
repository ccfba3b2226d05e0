//! Messages about commands use the terms of flags and `overtake.toml`, and none of Rust.

use std::io::{BufRead, BufReader, Read, Write};
use std::net::TcpStream;
use std::path::{Path, PathBuf};
use std::process::Stdio;

use super::config::{finding, scenario, with_config};
use super::{command, expect, folder, run};
use crate::command_line_common::{Ran, overtake, ran};

#[track_caller]
fn expect_without_rust(ran: &Ran, code: i32, texts: &[&str]) {
    expect(ran, code, texts);
    for rust in ["`.", "Limits::", "Property::", "Duration::", "panics", "proved", "ready task"] {
        assert!(!ran.out.contains(rust) && !ran.err.contains(rust), "{rust}: {ran:?}");
    }
}

#[test]
fn run_names_flags() {
    expect_without_rust(&run("", "racy"), 1, &["falsified ./client", "`--ignore PATTERN`", "`--check CMD`"]);
    expect_without_rust(&run("-v", "atomic"), 0, &["holds ./client", "no program fails"]);
    expect_without_rust(&run("--restarts 1", "atomic"), 5, &["`--crashes 1`"]);
    expect_without_rust(&run("--evictions 1", "atomic"), 5, &["there is no memcached", "`--memcached`"]);
    expect_without_rust(&run("--time 1ms", "lock 2"), 3, &["raise --time,"]);
}

#[test]
fn a_fault_that_no_command_can_suffer_is_hidden_and_refused() {
    let help = folder().run(&["run", "--help"]).out;
    for (fault, reason) in [("redeliveries", "cannot reach a queue"), ("resyncs", "a single ZooKeeper server")] {
        let flag = format!("--{fault}");
        assert!(help.contains("--crashes") && !help.contains(&flag), "{help}");
        expect_without_rust(&run(&format!("{flag} 1"), "atomic"), 5, &["fault cannot occur", &flag, reason]);
    }
    let count = scenario("count", "command = './client racy'\nresyncs = 1");
    for (head, name) in [("", "`resyncs`"), ("package = 'python'", "`resyncs=…`"), ("package = 'node'", "`resyncs: …`")]
    {
        expect_without_rust(&with_config(&format!("{head}\n{count}")).run(&["list"]), 5, &[name]);
    }
}

#[test]
fn a_subcommand_that_draws_its_own_times_refuses_commands() {
    let folder = with_config(&scenario("count", "command = './client racy'"));
    expect_without_rust(&folder.run(&["odds", "count"]), 5, &["`odds` cannot run", "use `check`"]);
    let hunt = folder.run(&["hunt", "count", "--search", "timed", "--runs", "3"]);
    expect_without_rust(&hunt, 5, &["`hunt --search timed` cannot run", "`hunt --search random`"]);
}

#[test]
fn a_file_names_keys() {
    let folder = with_config(&scenario("count", "command = './client racy'"));
    let advice = ["`ignore = [\"PATTERN\"]`", "`check = \"CMD\"`"];
    expect_without_rust(&folder.run(&["check", "count"]), 1, &[&advice[..], &["(expected: holds)"]].concat());
    expect_without_rust(&folder.run(&[]), 1, &advice);
    expect_without_rust(&folder.run(&["list"]), 0, &["count holds"]);
}

#[test]
fn the_file_of_a_package_names_its_options() {
    for (package, advice) in [("python", "`invariant=…`"), ("node", "`invariant: …`")] {
        let count = scenario("count", "command = './client racy'");
        let folder = with_config(&format!("package = '{package}'\n{count}"));
        let found = folder.run(&["check", "count"]);
        expect_without_rust(&found, 1, &[advice, "call `skip()`"]);
        assert!(!found.out.contains("expected"), "{found:?}");
        expect_without_rust(&folder.run(&["list"]), 0, &["count holds"]);
        // A trace does not depend on the terms of its advice.
        folder.write("overtake.toml", &count);
        expect(&folder.run(&["replay", &finding(&folder, ".trace")]), 0, &[]);
    }
    expect(&with_config("package = 'perl'").run(&["list"]), 5, &["perl", "`python` or `node`"]);
}

#[test]
fn a_package_names_its_option_with_a_bad_value() {
    for (key, text) in [
        ("crashes = 999", "`crashes: 999` is too many"),
        ("key-expiries = -1", "`keyExpiries: …` takes a number from 0"),
        ("clock-skew = 'x'", "`clockSkew: …`"),
    ] {
        let count = scenario("count", &format!("command = './client racy'\n{key}"));
        expect(&with_config(&format!("package = 'node'\n{count}")).run(&["list"]), 5, &[text]);
    }
}

#[test]
fn a_trace_of_calls_in_one_process_replays_in_other_terms() {
    let client = |result| format!("['sh', '-c', './client atomic; echo overtake: result {result}']");
    let calls = scenario("calls", &format!("clients = 1\ncommand = {}\nserial = [{}]", client("a"), client("b")));
    let folder = with_config(&calls);
    expect(&folder.run(&["check", "calls"]), 1, &["client 1 returned 'a'"]);
    folder.write("overtake.toml", &format!("package = 'python'\n{calls}"));
    expect(&folder.run(&["replay", &finding(&folder, ".trace")]), 0, &["the calls returned 'a'"]);
}

#[test]
fn a_refusal_names_the_missing_server_in_the_terms_of_the_file() {
    let count =
        "[[scenario]]\nname = 'count'\nmemcached = true\ncommand = 'bash -c \"exec 3<>/dev/tcp/127.0.0.1/6379\"'";
    for (head, texts) in
        [("", ["`redis = true`", "bash"]), ("package = 'python'", ["`redis=True`", "checking \"client\""])]
    {
        expect_without_rust(&with_config(&format!("{head}\n{count}")).run(&["check", "count"]), 6, &texts);
    }
}

#[track_caller]
fn names_without_rust(text: &str, advice: &str) {
    assert!(text.contains(advice) && !text.contains("`.") && !text.contains("Limits::"), "{text}");
}

#[test]
fn json_and_junit_name_flags() {
    for (flags, client, advice) in [("", "racy", "`--check CMD`"), ("--time 1ms", "lock 2", "raise --time,")] {
        let folder = folder();
        let found = ran(&mut command(&folder, &format!("--json --junit report.xml {flags}"), client));
        names_without_rust(&found.json().to_string(), advice);
        names_without_rust(&folder.read("report.xml"), advice);
    }
}

#[test]
fn pages_and_replays_name_keys() {
    let folder = with_config(&scenario("count", "command = './client racy'"));
    expect(&folder.run(&["check", "count"]), 1, &[]);
    let trace = finding(&folder, ".trace");
    names_without_rust(&folder.run(&["replay", &trace, "--html", "--json"]).out, "`check = ");
    names_without_rust(&folder.read(&finding(&folder, ".html")), "`check");

    let mut explorer =
        overtake(&folder).args(["explore", &trace, "--port", "0"]).stdout(Stdio::piped()).spawn().unwrap();
    let mut lines = BufReader::new(explorer.stdout.take().unwrap()).lines().map(Result::unwrap);
    let page = lines.find_map(|line| {
        let (address, path) = line.trim().strip_prefix("http://")?.split_once('/')?;
        let (mut stream, mut page) = (TcpStream::connect(address).ok()?, String::new());
        write!(stream, "GET /{path} HTTP/1.0\r\nHost: {address}\r\n\r\n").ok()?;
        stream.read_to_string(&mut page).ok().map(|_| page)
    });
    explorer.kill().unwrap();
    explorer.wait().unwrap();
    names_without_rust(&page.unwrap(), "`check = ");
}

#[test]
fn the_words_of_a_user_are_not_rewritten() {
    let about = "unlike `.crashes(1)`, there is no hash table";
    let folder = with_config(&scenario("count", &format!("command = './client atomic'\nabout = '{about}'")));
    expect(&folder.run(&["check", "count"]), 0, &[about]);
}

fn rust_files(path: PathBuf) -> Vec<PathBuf> {
    match std::fs::read_dir(&path) {
        Ok(entries) => entries.flat_map(|entry| rust_files(entry.unwrap().path())).collect(),
        Err(_) => Vec::from_iter(path.extension().is_some_and(|it| it == "rs").then_some(path)),
    }
}

/// A message names such a method through a `Setting`, so that the user of a command sees the flag or the key.
#[test]
fn no_message_spells_out_a_method_that_has_a_flag() {
    // Below the checker, only clients in Rust are told to add a server.
    const SERVERS: [&str; 5] = ["redis", "zookeeper", "mongodb", "memcached", "postgres"];
    let help = folder().run(&["run", "--help"]).out;
    let flags = help.split_whitespace().filter_map(|word| word.strip_prefix("--"));
    let others = ["depth", "final_check", "ignoring", "spared", "strict"];
    let methods: Vec<_> = flags.chain(others).map(|name| name.replace('-', "_")).collect();
    assert!(methods.contains(&"longest_work".into()), "{help}");

    let root = Path::new(env!("CARGO_MANIFEST_DIR"));
    let crates = std::fs::read_dir(root).unwrap().map(|entry| entry.unwrap().path()).chain([root.into()]);
    for file in crates.flat_map(|folder| rust_files(folder.join("src"))) {
        let text = std::fs::read_to_string(&file).unwrap();
        let code = text.lines().take_while(|line| *line != "mod tests {").filter(|it| !it.trim().starts_with("//"));
        for call in code.flat_map(|line| line.split("`.").skip(1)) {
            let Some((method, _)) = call.split_once('(') else { continue };
            let is_exempt = SERVERS.contains(&method) && !file.starts_with(root.join("checker"));
            assert!(is_exempt || !methods.contains(&method.into()), "{}: use a `Setting` for {method}", file.display());
        }
    }
}

#[test]
fn a_failing_client_is_not_a_fault() {
    let found = run("--clients 1 -v", "expect 1");
    expect(
        &found,
        1,
        &["client 1 failed: assertion", "2 client 1 ends with exit code 101", "gets the reply to GET count"],
    );
    assert!(!found.out.contains('✕'), "{}", found.out);
}

#[test]
fn a_process_reorders_threads() {
    expect_without_rust(&run("--clients 1 -v", "thread-order"), 1, &["Client 1 runs its newest thread first"]);
}

#[test]
fn a_broken_zookeeper_connection_is_a_connection_loss() {
    let bounds = "2 clients, 1 connection loss to ZooKeeper, 1 connection loss";
    expect(&run("--zookeeper --connection-losses 1", "racy"), 1, &[bounds]);
}

#[test]
fn the_reply_to_info_is_abridged() {
    let found = run("--check './client expect 1' -v", "send INFO");
    expect(&found, 1, &["INFO: \"# Server…\""]);
    assert!(!found.out.contains("redis_version"), "{}", found.out);
}

#[test]
fn a_file_turns_properties_off_with_a_key() {
    let check = |keys: &str| with_config(&scenario("it", keys)).run(&["check", "it"]);
    expect(&check("command = ['./client', 'payout', '']"), 0, &["`without = [\"output\"]`"]);
    expect(&check("command = './client lock 4'\nwithout = ['holds']"), 1, &["`without = [\"keys\"]`"]);
    let barrier = "command = './client barrier'\ncheck = './client expect 2'";
    expect(&check(barrier), 6, &["no serial order ends", "`without = [\"serial\"]`"]);
    expect(&check(&format!("{barrier}\nwithout = ['serial']")), 0, &[]);
}

#[test]
fn a_violation_that_may_be_intended_names_its_setting() {
    expect(&run("--clients 1", "poll"), 1, &["everybody ends", "meant to run forever, use `--without ends`"]);
    expect(&run("--clients 1 --connection-losses 1", "atomic"), 1, &["no program fails", "`--may-fail`"]);
    assert!(!run("--clients 1 --connection-losses 1", "abort").out.contains("may-fail"));
}

#[test]
fn json_and_junit_name_the_file_that_a_replay_needs() {
    let folder = folder();
    let found = ran(&mut command(&folder, "--json --junit report.xml --without holds", "lock 4"));
    let (trace, config) = (finding(&folder, ".trace"), finding(&folder, ".toml"));
    assert_eq!(found.json()["config"], config.as_str());
    assert!(folder.read("report.xml").contains(&format!("--config {config} replay {trace}")));
    expect(&folder.run(&["--config", &config, "replay", &trace]), 0, &["`without = [\"keys\"]`"]);
    expect(&folder.run(&["replay", &trace]), 5, &["`--config FILE`"]);
    assert!(run("--json", "atomic").json()["config"].is_null());
}
