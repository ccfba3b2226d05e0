//! `overtake threads`, and replaying and shrinking what it finds: exit codes, sentences, JSON.

use super::command_line_common;

use command_line_common::{Folder, Ran, overtake, ran};

fn run(folder: &Folder, args: &[&str]) -> Ran {
    ran(overtake(folder).args(args))
}

const TWO: &str = "two instances in one thread";
const CLOSED: &str = "threads: CURATOR-3 node after close";
const TRACE: &str = "findings/threads-curator-3-node-after-close--no-node-is-left-behind.trace";

#[test]
fn a_program_that_breaks_is_shown_with_its_circle_and_ends_with_1() {
    let folder = Folder::new();
    let ended = run(&folder, &["threads", TWO]);
    assert_eq!(ended.code, 1, "{ended:?}");
    for expected in [
        "falsified (as expected)  two instances in one thread",
        "main waits for itself: main waits for",
        "violates    nobody waits forever",
        "threads 'one instance, acquired twice'",
        "overtake threads 'two instances in one thread'",
    ] {
        assert!(ended.out.contains(expected), "{expected}: {}", ended.out);
    }
    let trace = "findings/two-instances-in-one-thread--nobody-waits-forever";
    let replayed = run(&folder, &["replay", &format!("{trace}.trace"), "--html"]);
    assert!(replayed.code == 0 && replayed.out.contains("still violates “nobody waits forever”"), "{replayed:?}");
    assert!(folder.read(&format!("{trace}.html")).contains("<pre>"));
}

#[test]
fn a_program_that_holds_ends_with_0_and_a_sample_of_it_with_3() {
    let folder = Folder::new();
    let name = "threads: CURATOR-3 node after close, repaired";
    assert_eq!(run(&folder, &["threads", name]).code, 0);
    for (options, why) in [
        (&["--executions", "2"][..], "the limit of 2 executions was reached"),
        (&["--steps", "3"], "was cut off after 3 steps"),
        (&["--sample", "5", "--executions", "50"], "50 schedules were tried, a sample by PCT, seed 5"),
    ] {
        let ended = run(&folder, &[&["threads", name][..], options].concat());
        assert!(ended.code == 3 && ended.out.contains(why), "{why}: {ended:?}");
    }
}

#[test]
fn a_public_bug_is_known_by_its_name_and_a_sample_finds_it_too() {
    let folder = Folder::new();
    for options in [&[][..], &["--sample", "1"]] {
        let ended = run(&folder, &[&["threads", "CURATOR-3 ", "--json"][..], options].concat());
        assert_eq!(ended.code, 1, "{ended:?}");
        let told = &ended.json()["threads"][0];
        assert_eq!((told["name"].as_str(), told["verdict"].as_str()), (Some(CLOSED), Some("falsified")));
        assert_eq!(told["findings"][0]["property"], "no node is left behind");
    }
}

#[test]
fn what_is_not_understood_is_bad_input() {
    let folder = Folder::new();
    run(&folder, &["threads", "zzz"]).is(5, "there is no threaded program \"zzz\"; `list");
    run(&folder, &["threads", "wake-up cell"]).is(5, "type more of the name");
    assert_eq!(run(&folder, &["threads", TWO, "--executions", "0"]).code, 2);
    for command in ["check", "hunt", "frontier", "odds", "explore"] {
        let told = format!("{CLOSED:?} is a threaded program; check it with `overtake threads '{CLOSED}'`");
        run(&folder, &[command, CLOSED]).is(5, &told);
    }
    folder.write("full", "");
    assert_eq!(run(&folder, &["threads", TWO, "--out", "full/inside"]).code, 8);
}

#[test]
fn a_stale_trace_ends_with_4() {
    let folder = Folder::new();
    assert_eq!(run(&folder, &["threads", CLOSED]).code, 1);
    let text = folder.read(TRACE);
    let edited = text.replace("  closer: locks the node\n", "  closer: eats the node\n");
    assert_ne!(text, edited, "{text}");
    folder.write("edited.trace", &edited);
    run(&folder, &["replay", "edited.trace"])
        .is(4, "(closer: eats the node) is no longer possible; the enabled steps are: ");
    let on = run(&folder, &["replay", "--go-on", "edited.trace"]);
    assert!([4, 9].contains(&on.code), "a stale trace is never a pass: {on:?}");
    // Nor is one that goes on after its violation, or that has faults, which threaded programs have as steps.
    folder.write("long.trace", &format!("{text}  closer: dances\n"));
    run(&folder, &["replay", "long.trace"]).is(4, "(closer: dances) is no longer possible; no step is enabled there");
    folder.write("faults.trace", &text.replace("violates:", "faults: crashes 1\nviolates:"));
    run(&folder, &["replay", "faults.trace"]).is(5, "a thread trace has no clients, faults or repeating steps");
    folder.write("other.trace", &text.replace("because: everybody", "because: nobody"));
    assert_eq!(run(&folder, &["replay", "other.trace"]).code, 9);
}

#[test]
fn a_trace_with_needless_steps_is_made_small() {
    let folder = Folder::new();
    assert_eq!(run(&folder, &["threads", CLOSED]).code, 1);
    let text = folder.read(TRACE);
    folder.write("long.trace", &format!("{text}  closer: dances\n"));
    assert_eq!(run(&folder, &["shrink", "long.trace", "--out", "small"]).code, 0);
    assert_eq!(run(&folder, &["replay", "small/long.trace"]).code, 0);
}

#[test]
fn programs_are_listed() {
    let folder = Folder::new();
    let listed = run(&folder, &["list", "CURATOR-3 ", "--json"]).json();
    assert_eq!(listed["threads"].as_array().unwrap().len(), 2);
}
