//! The command line over the built-in scenarios: exit codes, messages, JSON, Ctrl-C.

use super::command_line_common;

use std::io::{BufRead, BufReader, Read, Write};
use std::net::{TcpListener, TcpStream};
use std::process::Stdio;

use command_line_common::{Folder, Ran, overtake, ran};
use serde_json::Value;

/// Runs the program in an empty folder.
fn run(args: &[&str]) -> Ran {
    Folder::new().run(args)
}

/// A trace of a scenario from the corpus.
fn trace() -> String {
    let folder = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/corpus");
    let files = std::fs::read_dir(folder).expect("the corpus").flatten();
    let traces = files.map(|f| f.path()).filter(|path| path.is_file());
    let texts = traces.map(|path| std::fs::read_to_string(path).expect("a text"));
    let mut texts: Vec<String> = texts.filter(|text| text.contains("\nclients: ") && steps(text) > 4).collect();
    texts.sort_by_key(|text| (text.len(), text.clone()));
    texts.swap_remove(0)
}

/// Number of steps.
fn steps(trace: &str) -> usize {
    trace.lines().skip_while(|line| *line != "steps:").count().saturating_sub(1)
}

fn with_line(trace: &str, key: &str, value: &str) -> String {
    let replace = |line: &str| match line.starts_with(key) {
        true => format!("{key} {value}\n"),
        false => format!("{line}\n"),
    };
    trace.lines().map(replace).collect()
}

#[test]
fn help_tells_every_exit_code() {
    let help = run(&["--help"]);
    assert_eq!(help.code, 0);
    for (exit, meaning) in overtake::Exit::table() {
        let line = format!("{:>3}  {}", exit as u8, meaning.split([':', ';', ',']).next().unwrap_or_default());
        assert!(help.out.contains(&line), "{}", help.out);
    }
}

#[test]
fn what_is_not_understood_is_a_usage_error() {
    for args in [
        &["chek"][..],
        &["check"],
        &["check", "lock", "--threads", "0"],
        &["check", "lock", "--clients", "many"],
        &["check", "lock", "--memory", "lots"],
        &["check", "lock", "--time", "soon"],
        &["explore", "lock", "--port", "70000"],
        &["snapshots", "--write", "--check"],
        &["--colour"],
    ] {
        let ran = run(args);
        assert_eq!(ran.code, 2, "{args:?}: {}", ran.err);
        assert!(ran.err.contains("--help"), "{args:?}: {}", ran.err);
    }
}

#[test]
fn list_tells_name_bounds_expected_verdict_and_what_happens() {
    let all = run(&["list"]);
    assert_eq!(all.code, 0);
    for scenario in overtake::scenarios() {
        let told = |line: &str| {
            [scenario.name(), &scenario.bounds(), scenario.description()].iter().all(|part| line.contains(part))
        };
        assert!(all.out.lines().any(told), "{:?} is not in the list", scenario.name());
    }
    let json = run(&["list", "predecessor lock", "--json"]).json();
    let first = &json["scenarios"][0];
    assert_eq!(first["name"], "predecessor lock");
    for key in ["bounds", "expected", "about", "source", "fixed_by", "properties"] {
        assert!(first.get(key).is_some(), "{key}: {first}");
    }
    run(&["list", "zzz"]).is(5, "zzz");
}

#[test]
fn check_tells_parameters_verdict_and_how_to_see_it_again() {
    let ran = run(&["check", "PREDECESSOR LOCK", "--expiries", "1", "--threads", "1", "-v"]);
    assert_eq!(ran.code, 0, "{}", ran.err);
    let lines: Vec<&str> = ran.out.lines().collect();
    assert_eq!(lines[0], "proved (as expected)  predecessor lock");
    let place = |part: &str| lines.iter().position(|line| line.contains(part)).expect(part);
    let order = ["3 clients, 1 expiry", "reductions", "steps between them", "one in 10^", "reproduce"];
    assert!(order.map(place).is_sorted(), "{}", ran.out);
    let last = lines.last().unwrap();
    assert!(last.ends_with("overtake check 'predecessor lock' --clients 3 --expiries 1 --threads 1"), "{last}");
}

#[test]
fn reductions_change_no_verdict_and_fewer_reductions_see_more_states() {
    let states = |args: &[&str]| {
        let mut all = vec!["check", "predecessor lock", "--json"];
        all.extend(args);
        let ran = run(&all);
        assert_eq!(ran.code, 0, "{args:?}: {}", ran.err);
        ran.json()["scenarios"][0]["states"].as_u64().expect("a number")
    };
    assert!(states(&[]) < states(&["--no-reductions"]));
}

/// Level by level six clients need a million states for a lost update; the first random run has it.
#[test]
fn a_search_that_grows_is_told_of_random_runs() {
    let folder = Folder::new();
    let check = |more: &[&str]| {
        let peers = ["check", "group by plain SET, calls as steps", "--no-reductions", "--threads", "1"];
        let ran = folder.run(&[&peers, more].concat());
        assert_eq!(ran.code, 1, "{}", ran.err);
        ran.out
    };
    let hunt = "overtake hunt 'group by plain SET, calls as steps'";
    let (few, many) = (check(&["--clients", "3"]), check(&["--clients", "6"]));
    assert!(!few.contains(hunt) && many.contains(&format!("{hunt} --clients 6")), "{few}\n{many}");
    let found = folder.run(&["hunt", "group by plain SET, calls as steps", "--clients", "6", "--runs", "1"]);
    assert!(found.out.contains("every key is in the group"), "{found:?}");
}

#[test]
fn a_violation_is_told_written_and_replays() {
    let folder = Folder::new();
    let scenario = trace().lines().find_map(|l| l.strip_prefix("scenario: ").map(str::to_owned)).unwrap();
    let ran = folder.run(&["check", &scenario, "--out", "here/and there"]);
    assert_eq!(ran.code, 1, "{}", ran.err);
    assert!(ran.out.starts_with("falsified (as expected)"), "{}", ran.out);
    let written = folder.files("here/and there");
    assert_eq!(written.len(), 1, "{written:?}");
    let file = format!("here/and there/{}", written[0]);
    assert!(ran.out.contains(&format!("overtake replay '{file}'")), "{}", ran.out);
    let replayed = folder.run(&["replay", &file]);
    assert_eq!(replayed.code, 0, "{}", replayed.err);
    assert!(replayed.out.contains("still violates “"), "{}", replayed.out);
}

/// Within its own bounds the lease is right, so a trace of it that still breaks is a regression.
#[test]
fn a_trace_guards_what_is_believed_right() {
    let folder = Folder::new();
    let found = folder.run(&["check", "lease with a fencing number", "--node-restarts", "1"]);
    assert_eq!(found.code, 1, "{}", found.err);
    let file = format!("findings/{}", folder.files("findings")[0]);
    assert_eq!(folder.run(&["replay", &file]).code, 0);
    folder.run(&["replay", "--guard", &file]).is(1, "still breaks");
    folder.write("mutant.trace", &trace());
    assert_eq!(folder.run(&["replay", "--guard", "mutant.trace"]).code, 0);
}

#[test]
fn what_a_proof_has_seen_can_be_shown() {
    let shown = run(&["check", "fenced by czxid", "--show", "a late write is refused"]);
    assert_eq!(shown.code, 0, "{}", shown.err);
    assert!(shown.out.contains("refuses client") && shown.out.contains("✓ the goal"), "{}", shown.out);
    run(&["check", "fenced by czxid", "--show", "the moon"]).is(5, "'a late write is refused'");
}

#[test]
fn bounds_that_no_world_has_are_refused() {
    run(&["check", "predecessor lock", "--clients", "0"]).is(5, "it takes 1 to 12");
    run(&["check", "predecessor lock", "--clients", "13"]).is(5, "it takes 1 to 12");
    run(&["check", "predecessor lock", "--expiries", "16"]).is(5, "takes 0 to 15");
    run(&["check", "predecessor lock", "--pauses", "1"]).is(5, "use `--expiries` or `--key-expiries`");
    run(&["check", "predecessor lock", "--evictions", "2"]).is(5, "allows evictions, but there is no hash table");
    run(&["check", "predecessor lock", "--crashes", "1000"]).is(5, "takes 0 to 15");
}

#[test]
fn what_is_cut_off_is_held_and_says_why() {
    let large = ["check", "predecessor lock", "--clients", "8", "--expiries", "3"];
    for (limit, value, why) in [("--memory", "2MiB", "stopped: memory"), ("--time", "200ms", "stopped: time")] {
        let mut args = large.to_vec();
        args.extend([limit, value]);
        let ran = run(&args);
        assert_eq!(ran.code, 3, "{}", ran.err);
        assert!(ran.out.contains("inconclusive") && ran.out.replace("\n  ", " ").contains(why), "{}", ran.out);
        let repeat = ran.out.lines().last().unwrap();
        assert!(repeat.ends_with(&format!("{limit} {value}")), "{repeat}");
    }
}

#[test]
fn json_has_the_same_keys_whatever_the_verdict() {
    let keys = |value: &Value| -> Vec<String> { value.as_object().expect("an object").keys().cloned().collect() };
    let held = run(&["check", "predecessor lock", "--clients", "8", "--time", "1ms", "--json"]);
    let proved = run(&["check", "predecessor lock", "--json"]);
    assert_eq!((held.code, proved.code), (3, 0));
    let (held, proved) = (held.json(), proved.json());
    assert_eq!(keys(&held), ["exit", "not_run", "scenarios"]);
    assert_eq!(held["exit"], 3);
    let (held, proved) = (&held["scenarios"][0], &proved["scenarios"][0]);
    assert_eq!(keys(held), keys(proved));
    for key in [
        "as_expected",
        "bounds",
        "bytes",
        "collision_odds",
        "depth",
        "expected",
        "findings",
        "name",
        "program_runs",
        "reproduce",
        "seconds",
        "states",
        "transitions",
        "verdict",
        "why",
    ] {
        assert!(proved.get(key).is_some(), "{key}: {proved}");
    }
    assert_eq!((&proved["verdict"], &proved["as_expected"]), (&"proved".into(), &true.into()));
    assert_eq!((&held["verdict"], &held["as_expected"]), (&"inconclusive".into(), &false.into()));
}

#[test]
fn traces_that_cannot_be_replayed_say_why_and_where() {
    let folder = Folder::new();
    let trace = trace();
    let mut stale: Vec<&str> = trace.lines().collect();
    let first = stale.iter().position(|line| *line == "steps:").unwrap() + 1;
    stale.insert(first, "  client 1 ← a reply that nobody sent");
    let renamed = with_line(&trace, "scenario:", "no such thing");
    let twisted = with_line(&trace, "because:", "the moon is full");
    let other = with_line(&trace, "violates:", "peace on earth");
    let crowded = with_line(&trace, "clients:", "99");
    let short = trace.lines().take(first).collect::<Vec<_>>().join("\n");
    for (name, text, code, sentence) in [
        ("stale", stale.join("\n").as_str(), 4, "step 1 (client 1 ← a reply that nobody sent) is no longer possible"),
        ("empty", "", 5, "empty: line 1: a trace starts with the line"),
        ("nonsense", "overtake trace 1\n\nnonsense\n", 5, "nonsense: line 3: "),
        ("newer", "overtake trace 9\n", 5, "a version that this program does not read"),
        ("renamed", &renamed, 5, "no such thing"),
        ("other", &other, 5, "no property \"peace on earth\""),
        ("crowded", &crowded, 5, "cannot have 99 clients"),
        ("twisted", &twisted, 9, "for another reason"),
        ("short", &short, 9, "no longer violate"),
    ] {
        folder.write(name, text);
        folder.run(&["replay", name]).is(code, sentence);
    }
    folder.run(&["replay", "nowhere"]).is(5, "cannot read nowhere");
    folder.write("fine", &trace);
    folder.run(&["replay", "fine", "empty", "stale"]).is(5, "empty: line 1");
}

#[test]
fn what_cannot_be_written_is_said() {
    let folder = Folder::new();
    folder.write("taken", "a file where a folder should be");
    let scenario = trace().lines().find_map(|l| l.strip_prefix("scenario: ").map(str::to_owned)).unwrap();
    folder.run(&["check", &scenario, "--out", "taken"]).is(8, "cannot write taken");
    folder.run(&["check", &scenario, "--out", "taken/below"]).is(8, "choose a writable path");
    if std::path::Path::new("/dev/full").exists() {
        let full = std::fs::OpenOptions::new().write(true).open("/dev/full").expect("/dev/full");
        ran(overtake(&folder).arg("list").stdout(full)).is(8, "cannot write the output");
    }
}

#[test]
fn nobody_who_reads_on_is_no_error() {
    let folder = Folder::new();
    let mut child = overtake(&folder).arg("list").stdout(Stdio::piped()).spawn().expect("starts");
    drop(child.stdout.take());
    assert_eq!(child.wait().expect("ends").code(), Some(0));
}

#[test]
fn committed_files_are_compared_with_a_fresh_run() {
    let folder = Folder::new();
    folder.run(&["snapshots", "--check"]).is(5, "cannot read models/expected.txt");
    std::fs::create_dir(folder.path().join("models")).expect("a folder");
    folder.write("models/expected.txt", "a | b\n");
    folder.run(&["snapshots", "--check"]).is(5, "models/expected.txt: line 1");
}

#[test]
fn the_timeline_shows_that_a_holder_has_looked() {
    let folder = Folder::new();
    let ran = folder.run(&["check", "a look before the write"]);
    assert!(ran.out.contains("sees that its node is there"), "{}", ran.out);
}

#[test]
fn only_some_builds_have_servers() {
    let why = if cfg!(feature = "host") { "redis, zookeeper" } else { "--features mongodb" };
    run(&["serve", "none"]).is(5, why);
}

#[test]
fn the_port_of_the_explorer_may_be_taken() {
    let taken = TcpListener::bind("127.0.0.1:0").expect("a port");
    let port = taken.local_addr().expect("an address").port().to_string();
    run(&["explore", "predecessor lock", "--port", &port]).is(7, &format!("port {port} is taken"));
    let folder = Folder::new();
    folder.write("some.trace", &trace());
    folder.run(&["explore", "some.trace", "--port", &port]).is(7, "choose another one with --port");
    folder.run(&["explore", "some.trace", "--clients", "2"]).is(2, "remove the flags for bounds");
    folder.run(&["explore", "none.trace"]).is(5, "cannot read none.trace");
    folder.write("stale.trace", &trace().replace("steps:\n", "steps:\n  the moon falls\n"));
    folder.run(&["explore", "stale.trace", "--port", "0"]).is(4, "step 1 (the moon falls)");
}

#[test]
fn the_explorer_serves_a_scenario_and_a_trace() {
    let folder = Folder::new();
    folder.write("some.trace", &trace());
    for (what, shown) in
        [("predecessor lock", "Nothing is violated so far."), ("some.trace", "” is violated after step")]
    {
        let mut command = overtake(&folder);
        let mut child = command.args(["explore", what, "--port", "0"]).stdout(Stdio::piped()).spawn().expect("starts");
        let mut lines = BufReader::new(child.stdout.take().expect("piped")).lines().map_while(Result::ok);
        let link = lines.find(|line| line.contains("http://127.0.0.1:")).expect("a link");
        let (address, path) = link.trim().trim_start_matches("http://").split_once('/').expect("an address");
        let get = |path: &str, host: &str| {
            let mut stream = TcpStream::connect(address).expect("it listens");
            write!(stream, "GET /{path} HTTP/1.1\r\nHost: {host}\r\nConnection: close\r\n\r\n").expect("a request");
            let mut answer = String::new();
            stream.read_to_string(&mut answer).expect("an answer");
            answer
        };
        let (page, none, foreign) = (get(path, address), get("99/0", address), get(path, "elsewhere.example"));
        child.kill().expect("it runs");
        child.wait().expect("ends");
        assert!(page.starts_with("HTTP/1.1 200") && page.contains(shown), "{what}: {page}");
        assert!(page.contains("What can happen next"), "{what}: {page}");
        assert!(none.starts_with("HTTP/1.1 404"), "{none}");
        assert!(foreign.starts_with("HTTP/1.1 403") && !foreign.contains("client 1"), "{foreign}");
        assert_eq!(path.is_empty(), what == "predecessor lock", "{link}");
    }
}

#[test]
fn no_colours_in_a_pipe() {
    for args in [&["list"][..], &["check", "predecessor lock"], &["--help"], &["check", "zzz"]] {
        let ran = run(args);
        assert!(!ran.out.contains('\u{1b}') && !ran.err.contains('\u{1b}'), "{args:?}");
    }
}

#[test]
#[cfg(unix)]
fn ctrl_c_ends_a_long_run_honestly() {
    let folder = Folder::new();
    let args = [
        "check",
        "predecessor lock",
        "--clients",
        "9",
        "--expiries",
        "5",
        "--no-reductions",
        "--time",
        "5m",
        "--memory",
        "12GiB",
    ];
    let mut command = overtake(&folder);
    let mut child =
        command.args(args).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().expect("the program starts");
    let mut out = BufReader::new(child.stdout.take().expect("piped"));
    // Long enough to have begun, and not to have ended.
    std::thread::sleep(std::time::Duration::from_secs(1));
    let pid = child.id().to_string();
    let sent = std::process::Command::new("kill").args(["-INT", &pid]).status().expect("kill");
    assert!(sent.success());
    let mut rest = String::new();
    out.read_to_string(&mut rest).expect("the rest");
    assert_eq!(child.wait().expect("ends").code(), Some(130), "{rest}");
    assert!(rest.contains("inconclusive") && rest.contains("interrupted"), "{rest}");
}

#[test]
fn what_came_out_is_also_written_as_junit() {
    let folder = Folder::new();
    folder.write("good.trace", &trace());
    folder.write("stale.trace", &trace().replace("steps:\n", "steps:\n  the moon falls\n"));
    let args = ["check", "predecessor lock", "a write without a token", "--junit", "check.xml"];
    assert_eq!(folder.run(&args).code, 1);
    let written = folder.read("check.xml");
    for part in [
        "tests=\"2\" skipped=\"0\" failures=\"1\" errors=\"0\"",
        "<testcase name=\"predecessor lock\"",
        "message=\"no earlier holder writes after a later one: ",
        "replay: overtake replay findings/a-write-without-a-token",
    ] {
        assert!(written.contains(part), "no {part:?} in {written}");
    }
    assert_eq!(folder.run(&["replay", "good.trace", "stale.trace", "--junit", "replay.xml"]).code, 4);
    let written = folder.read("replay.xml");
    assert!(written.contains("tests=\"2\" skipped=\"0\" failures=\"0\" errors=\"1\""), "{written}");
    assert!(written.contains("name=\"stale.trace\"") && written.contains("step 1 (the moon falls)"), "{written}");
    folder.run(&["replay", "good.trace", "--junit", "/dev/null/replay.xml"]).is(8, "cannot write");
}

#[test]
fn cargo_overtake_is_the_same_command() {
    let folder = Folder::new();
    let mut cargo =
        command_line_common::in_folder(std::process::Command::new(env!("CARGO_BIN_EXE_cargo-overtake")), &folder);
    ran(cargo.args(["overtake", "check", "zzz"])).is(5, "and `list` shows all");
}

#[test]
fn packages_get_completions_and_manual_pages() {
    let folder = Folder::new();
    let script = folder.run(&["completions", "bash"]);
    assert!(script.code == 0 && script.out.contains("complete -F _overtake"), "{script:?}");
    assert_eq!(folder.run(&["man", "man1"]).code, 0);
    let page = folder.read("man1/overtake-check.1");
    assert!(page.contains("expiries") && folder.files("man1").contains(&"overtake.1".into()), "{page}");
    folder.run(&["man", "/dev/null/man1"]).is(8, "cannot write manual pages");
}

#[test]
fn a_client_that_stands_still_is_seen() {
    let ran = run(&["check", "a lock alone"]);
    assert!(ran.code == 1 && ran.out.contains("╏ paused, or cut off"), "{ran:?}");
}
