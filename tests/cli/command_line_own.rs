//! The command line over scenarios of one's own: another crate has it with one line, and what is wrong with a
//! scenario is said.
//!
//! The program under test is this test binary itself, called with the arguments in an environment variable.

mod explore_from_tests;
mod main_job;

use super::command_line_common;

use std::io::{BufRead, BufReader, Read};
use std::process::{Command, Stdio};
use std::sync::atomic::{AtomicUsize, Ordering};

use command_line_common::{Folder, Ran, called_with, ran_test, this_test};
use overtake::recipes::{CreateMode, ZkError, ZooKeeper};
use overtake::{Context, Environment, Scenario, property, scenario};
use serde_json::{Value, json};

/// Asks for the node, and works when nobody has it: the race of all races.
async fn looks_then_creates(ctx: Context) -> Result<(), ZkError> {
    let zookeeper = ctx.zookeeper();
    if zookeeper.exists("/taken").await?.is_none() {
        ctx.mark_with("holds", "/taken");
        ctx.work("work").await;
        ctx.unmark("holds");
    }
    Ok(())
}

/// Does something else every time.
async fn flips(ctx: Context) {
    static RUNS: AtomicUsize = AtomicUsize::new(0);
    ctx.work("start").await;
    ctx.work(["one", "two", "three", "four"][RUNS.fetch_add(1, Ordering::Relaxed) % 4]).await;
}

async fn creates(ctx: Context, nodes: usize) -> Result<(), ZkError> {
    ctx.mark("wants");
    for _ in 0..nodes {
        ctx.zookeeper().create("/n-", b"", CreateMode::PersistentSequential).await?;
    }
    Ok(())
}

fn racing(name: &str) -> Scenario {
    scenario(name)
        .clients(2, looks_then_creates)
        .properties([property::at_most_one_believer(), property::somebody_holds()])
}

fn own() -> Vec<Scenario> {
    vec![
        racing("a race").expect_violation("at most one client believes it holds the lock"),
        racing("a race nobody expects"),
        scenario("nothing breaks")
            .clients(1, looks_then_creates)
            .properties([property::no_program_fails(), property::somebody_holds()])
            .expect_violation("no program fails"),
        scenario("flips").clients(1, flips).properties([property::no_program_fails(), property::everybody_is_done()]),
        scenario("vacuous")
            .clients(1, |ctx| creates(ctx, 4))
            .properties([property::no_program_fails(), property::somebody_holds()]),
        scenario("no property").clients(1, |ctx| creates(ctx, 4)),
        scenario("beyond")
            .clients(1, |ctx| creates(ctx, 70))
            .properties([property::no_program_fails(), property::everybody_is_done()]),
        scenario("no clients").properties([property::no_program_fails()]),
        scenario("large")
            .clients(8, |ctx| creates(ctx, 4))
            .literal_owners()
            .properties([property::no_program_fails(), property::everybody_is_done()]),
    ]
}

/// Not a test but the program: ends the process when it is called as one.
#[test]
fn the_program() {
    let Some(args) = called_with() else { return };
    let keep = |s: &Scenario| match args.split_once(" // ") {
        Some((_, names)) => names.split(", ").any(|name| name == s.name()),
        None => true,
    };
    let scenarios = match args.ends_with(" // twins") {
        true => vec![scenario("a lock!"), scenario("A lock")],
        false => own().into_iter().filter(keep).collect(),
    };
    let words = args.split(" // ").next().unwrap_or_default();
    // `command_line` reads the arguments of the process, which are the test harness's here.
    let words = ["own"].into_iter().chain(words.split('|').filter(|word| !word.is_empty()));
    let exit = overtake::CommandLine::new(scenarios).run_from(words);
    std::process::exit(i32::from(exit as u8));
}

/// The program with arguments between bars; after `//` the names of the scenarios that it has.
fn program(folder: &Folder, args: &str) -> Command {
    this_test("command_line_own::the_program", folder, args)
}

fn run(folder: &Folder, args: &str) -> Ran {
    ran_test(&mut program(folder, args))
}

fn findings(folder: &Folder) -> Vec<String> {
    folder.files("findings")
}

#[test]
fn the_main_job_ends_with_0_when_all_is_as_expected() {
    let folder = Folder::new();
    let ran = run(&folder, " // a race");
    assert_eq!(ran.code, 0, "{ran:?}");
    assert!(ran.out.contains("1 scenario: 0 proved, 1 falsified; all as expected"), "{}", ran.out);
    assert!(ran.out.contains("1 trace saved in findings/\n\nFor example, a race violates"), "{}", ran.out);
    let files = findings(&folder);
    assert_eq!(files.len(), 1, "{files:?}");
    let replayed = run(&folder, &format!("replay|findings/{}", files[0]));
    assert_eq!(replayed.code, 0, "{replayed:?}");
}

#[test]
fn the_main_job_tells_what_is_not_as_expected() {
    let folder = Folder::new();
    for (names, code, sentence) in [
        ("a race, a race nobody expects", 1, "expected proved, but"),
        ("a race, nothing breaks", 9, "but every property holds"),
        ("a race, vacuous", 3, "it never happened that"),
        ("a race, flips", 6, "is not deterministic"),
        ("a race, no property", 5, "has no property to check"),
        ("a race, no clients", 5, "has 0 clients"),
        ("a race, beyond", 5, "more than 64 sequence numbers"),
        ("a race, nothing breaks, flips, vacuous", 6, "3 not as expected"),
    ] {
        let ran = run(&folder, &format!(" // {names}"));
        assert_eq!(ran.code, code, "{names}: {ran:?}");
        let out = ran.out.replace("\n  ", " ");
        assert!(out.contains(sentence), "{names}: {out}");
        assert!(ran.out.contains(" not as expected"), "{names}: {}", ran.out);
    }
}

#[test]
fn the_main_job_as_json() {
    let folder = Folder::new();
    let ran = run(&folder, "--json // a race, nothing breaks");
    let json: Value = ran.json();
    assert_eq!(json["exit"], 9);
    assert_eq!(json["as_expected"], false);
    assert_eq!(json["not_run"], 0);
    assert!(json["seconds"].is_f64() && json["threads"].is_array(), "{json}");
    let verdicts: Vec<&Value> = json["scenarios"].as_array().unwrap().iter().map(|s| &s["verdict"]).collect();
    assert_eq!(verdicts, ["falsified", "proved"]);
    assert_eq!(json["scenarios"][0]["findings"][0]["property"], "at most one client believes it holds the lock");
}

#[test]
fn check_ends_with_the_verdict() {
    let folder = Folder::new();
    for (args, code) in [
        ("check|a race", 1),
        ("check|nothing breaks", 0),
        ("check|vacuous", 3),
        ("check|flips", 6),
        ("check|nothing breaks|vacuous|flips|a race", 6),
    ] {
        let ran = run(&folder, args);
        assert_eq!(ran.code, code, "{args}: {ran:?}");
    }
    run(&folder, "check|no property").is(5, "add one with `.property(");
    run(&folder, "check|no clients").is(5, "has 0 clients");
    run(&folder, "check|beyond").is(5, "more than 64 sequence numbers");
    let flips = run(&folder, "check|flips");
    assert!(flips.out.contains("not checkable") && flips.out.contains("not deterministic"), "{}", flips.out);
}

#[test]
fn other_bounds_have_a_file_of_their_own() {
    let folder = Folder::new();
    for bounds in ["", "|--clients|2", "|--clients|3", "|--clients|3"] {
        assert_eq!(run(&folder, &format!("check|a race{bounds}")).code, 1);
    }
    let files = findings(&folder);
    assert!(files.len() == 2 && files.iter().any(|file| file.ends_with("--clients-3.trace")), "{files:?}");
}

#[test]
fn scenarios_that_would_share_a_file_are_refused() {
    let folder = Folder::new();
    run(&folder, "list // twins").is(5, "rename one of them");
}

#[test]
fn snapshots_are_written_compared_and_found_to_differ() {
    let folder = Folder::new();
    let (small, more) = (" // a race", " // a race, nothing breaks");
    assert_eq!(run(&folder, &format!("snapshots|--write{small}")).code, 0);
    assert_eq!(run(&folder, &format!("snapshots|--check{small}")).code, 0);
    assert_eq!(folder.files("corpus"), ["a-race.trace"]);
    let expected = folder.read("expected.txt");
    folder.write("expected.txt", &expected.replace("a race", "another race"));
    run(&folder, &format!("snapshots|--check{small}")).is(10, "differ from a fresh run");
    // What is not as expected is left out, and said.
    run(&folder, &format!("snapshots|--write{more}")).is(1, "every property holds");
    let expected = folder.read("expected.txt");
    assert!(expected.contains("a race |") && !expected.contains("nothing breaks"), "{expected}");
}

#[test]
#[cfg(unix)]
fn findings_written_before_ctrl_c_stay() {
    let folder = Folder::new();
    let mut command = program(&folder, "--threads|2|-v // a race, large");
    let mut child = command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().expect("the program starts");
    while findings(&folder).is_empty() {
        assert!(child.try_wait().expect("it runs").is_none(), "the large scenario is too small");
        std::thread::sleep(std::time::Duration::from_millis(5));
    }
    let pid = child.id().to_string();
    assert!(Command::new("kill").args(["-INT", &pid]).status().expect("kill").success());
    let mut out = String::new();
    BufReader::new(child.stdout.take().expect("piped")).read_to_string(&mut out).expect("a text");
    assert_eq!(child.wait().expect("it ends").code(), Some(130), "{out}");
    assert!(out.contains("interrupted"), "{out}");
    assert_eq!(findings(&folder).len(), 1);
    let large = BufReader::new(out.as_bytes()).lines().map_while(Result::ok).find(|line| line.starts_with("large"));
    assert!(large.expect("its row").contains("inconclusive"), "{out}");
}

#[test]
fn each_kind_of_snapshot_has_a_command_of_its_own() {
    for (command, file) in [("manifest", "kept"), ("report", "kept"), ("corpus", "kept/a-race.trace")] {
        let folder = Folder::new();
        let with = |flag| run(&folder, &format!("{command}|{flag}|--path|kept // a race"));
        assert_eq!([with("--write").code, with("--check").code], [0, 0], "{command}");
        assert_eq!(folder.files("."), ["kept"]);
        assert!(with("").out.contains(&folder.read(file)), "{command}");
        folder.write(file, &folder.read(file).replace("a race", "another"));
        with("--check").is(10, "differ from a fresh run");
    }
}

#[test]
fn snapshots_and_their_parts_print_json() {
    let (folder, trace) = (Folder::new(), "corpus/a-race.trace");
    let json = |args: &str| {
        let ended = run(&folder, &format!("{args}|--json // a race"));
        assert_eq!(ended.json()["exit"], ended.code, "{ended:?}");
        ended.json()
    };
    assert_eq!(json("snapshots|--write"), json!({ "written": ["expected.txt", trace], "unexpected": [], "exit": 0 }));
    assert_eq!(json("snapshots|--check"), json!({ "differences": [], "unexpected": [], "exit": 0 }));
    assert_eq!(json("report|--write")["written"], json!(["REPORT.md"]));
    assert_eq!(json("report")["report"], folder.read("REPORT.md"));
    assert_eq!(json("corpus")["traces"], json!([{ "file": trace, "text": folder.read(trace) }]));
    let entry = json("manifest")["scenarios"][0].take();
    assert_eq!([&entry["name"], &entry["bounds"]], ["a race", "2 clients"]);

    folder.write(trace, "edited");
    let differences = [format!("{trace} is missing or differs")];
    assert_eq!(json("corpus|--check"), json!({ "differences": differences, "unexpected": [], "exit": 10 }));
    let unexpected = run(&folder, "manifest|--json // a race, nothing breaks").json();
    assert_eq!(unexpected["exit"], 1);
    assert!(unexpected["unexpected"][0].as_str().unwrap().contains("every property holds"), "{unexpected}");
}

#[test]
fn snapshots_replace_an_outdated_trace_but_not_an_edited_one() {
    let (folder, file) = (Folder::new(), "corpus/a-race.trace");
    let write = || run(&folder, "snapshots|--write // a race");
    write();
    let fresh = folder.read(file);
    folder.write(file, &fresh.replace("exists /taken", "exists /former"));
    assert!(write().code == 0 && folder.read(file) == fresh);
    folder.write(file, &(fresh + "# ticket 12\n"));
    write().is(8, "refusing to overwrite corpus/a-race.trace");
}
