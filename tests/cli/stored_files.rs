//! No command destroys a trace or a hunt, and no report outlives the run that wrote it.

use std::process::Stdio;

use super::command_line_common::{Folder, overtake};

const GROUP: &str = "group by plain SET";
const THREADS: &str = "wake-up cell, cleared late";
const TRACE: &str = include_str!("../corpus/a-lock-alone.trace");

#[test]
fn a_report_never_replaces_a_trace_or_a_hunt() {
    let folder = Folder::new();
    folder.write("a.trace", TRACE);
    let pasted = format!("From the log:\n```\n{TRACE}```\n");
    for (file, text) in [("b.trace", "damaged"), ("bug.txt", &pasted), ("progress.json", "{}"), ("a.html", TRACE)] {
        folder.write(file, text);
        for (command, name) in [("replay", "a.trace"), ("check", GROUP), ("threads", THREADS)] {
            folder.run(&[command, "--junit", file, name]).is(8, "refusing to overwrite");
        }
        assert_eq!(folder.read(file), text);
    }
    folder.run(&["replay", "--html", "a.trace"]).is(8, "refusing to overwrite a.html");
}

#[test]
fn a_finding_never_replaces_another_trace() {
    for (command, name) in [("check", GROUP), ("threads", THREADS)] {
        let folder = Folder::new();
        folder.run(&[command, name]);
        let file = format!("findings/{}", folder.files("findings")[0]);
        for (text, files) in [(folder.read(&file) + "# seen in production\n", 1), (TRACE.into(), 2), (TRACE.into(), 2)]
        {
            folder.write(&file, &text);
            assert_eq!(folder.run(&[command, name]).code, 1);
            assert_eq!((folder.read(&file), folder.files("findings").len()), (text, files));
        }
    }
}

#[test]
fn shrinking_keeps_every_input_result_title_and_comment() {
    let folder = Folder::new();
    let annotated = TRACE.replace("title: ", "title: Friday's outage, ") + "# ticket 12\n";
    std::fs::create_dir(folder.path().join("findings")).unwrap();
    folder.write("findings/bug.trace", &annotated);
    folder.write("bug.trace", include_str!("../corpus/group-by-plain-set.trace"));
    let result = folder.run(&["shrink", "findings/bug.trace", "bug.trace", "--json"]).json();
    let [first, second] = [0, 1].map(|at| folder.read(result["traces"][at]["file"].as_str().unwrap()));
    assert!(first.contains("Friday's outage") && first.contains("# ticket 12"), "{first}");
    assert!(second.contains(GROUP), "{second}");
    assert_eq!(folder.read("findings/bug.trace"), annotated);
}

#[test]
fn a_merge_never_replaces_runs_that_it_lacks() {
    let folder = Folder::new();
    for flags in ["--runs 60 --out long", "--runs 30 --out short", "--runs 90 --seed 2 --out other"] {
        folder.run_on("hunt", GROUP, flags);
    }
    let state = folder.read("long/group-by-plain-set/progress.json");
    folder.run_on("merge", "other", "--out long").is(5, "holds a hunt with other options");
    folder.run_on("merge", "short", "--out long").is(5, "runs that the merged hunts lack");
    assert_eq!(folder.read("long/group-by-plain-set/progress.json"), state);
    assert_eq!(folder.run_on("merge", "long", "--out short").code, 1);
    Folder::new().run_on("merge", ".", "--out all").is(5, "no hunt in .");
}

#[test]
fn a_hunt_keeps_the_traces_of_one_that_left_no_state() {
    let folder = Folder::new();
    let first = folder.run_on("hunt", GROUP, "--runs 30 --json").json()["hunts"][0]["findings"][0].take();
    let read = || [&first["file"], &first["shrunk"]["file"]].map(|file| folder.read(file.as_str().unwrap()));
    let before = read();
    std::fs::remove_file(folder.path().join("hunts/group-by-plain-set/progress.json")).unwrap();
    assert!(folder.run_on("hunt", GROUP, "--runs 30 --seed 2").out.contains(".2.trace"));
    assert_eq!(read(), before);
}

#[test]
fn reports_are_written_although_the_trace_cannot_be() {
    for (command, name, key) in [("check", GROUP, "scenarios"), ("threads", THREADS, "threads")] {
        let folder = Folder::new();
        folder.write("taken", "");
        let ran = folder.run_on(command, name, "--json --junit report.xml --out taken");
        ran.is(8, "cannot write taken");
        assert!(ran.json()["exit"] == 8 && ran.json()[key][0]["findings"][0]["steps"][0].is_string(), "{ran:?}");
        assert!(folder.read("report.xml").contains("failures=\"1\""));
    }
}

#[test]
fn a_killed_run_leaves_an_error_in_place_of_the_last_report() {
    let folder = Folder::new();
    assert_eq!(folder.run_on("check", "predecessor lock", "--junit report.xml").code, 0);
    let passed = folder.read("report.xml");
    let args = ["check", "predecessor lock", "--clients=9", "--expiries=5", "--time=1m", "--junit=report.xml"];
    let mut check = overtake(&folder).args(args).stdout(Stdio::null()).spawn().unwrap();
    while folder.read("report.xml") == passed && check.try_wait().unwrap().is_none() {
        std::thread::sleep(std::time::Duration::from_millis(5));
    }
    check.kill().unwrap();
    check.wait().unwrap();
    assert!(folder.read("report.xml").contains("the command did not finish"));
}

#[test]
fn a_report_named_like_a_trace_is_refused_before_it_is_written() {
    let folder = Folder::new();
    folder.write("a.trace", TRACE);
    folder.run(&["replay", "--junit", "new.trace", "a.trace"]).is(8, "named like a trace");
    assert!(!folder.path().join("new.trace").exists());
}

#[test]
fn shrinking_keeps_the_comments_of_quoted_and_utf16_traces() {
    let text = format!("# above\n{TRACE}# below\n");
    let quoted: String = text.lines().flat_map(|line| ["> ", line, "\n"]).collect();
    let utf16: Vec<u8> = text.encode_utf16().flat_map(u16::to_le_bytes).collect();
    for bytes in [quoted.into_bytes(), utf16] {
        let folder = Folder::new();
        std::fs::write(folder.path().join("bug.trace"), bytes).unwrap();
        assert_eq!(folder.run(&["shrink", "bug.trace"]).code, 0);
        let shrunk = folder.read("findings/bug.trace");
        assert!(shrunk.contains("\n# above\n") && shrunk.contains("\n# below\n"), "{shrunk}");
    }
}
