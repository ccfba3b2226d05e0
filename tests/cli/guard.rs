//! A trace that no longer shows its violation passes as a regression test only by a proof.

use std::sync::Arc;
use std::sync::atomic::Ordering::SeqCst;

use overtake::threads::checker::{self as threads, Program};
use overtake::threads::sync::{Shuttle, Threads};
use overtake::traces::guard;
use overtake::{Context, Property, Trace, scenario};

use crate::command_line_common::{Folder, Ran};

fn stored(name: &str) -> Trace {
    Trace::read(format!("{}/tests/compat/95dcd2ce/traces/{name}.trace", env!("CARGO_MANIFEST_DIR"))).unwrap()
}

fn run(trace: &Trace, options: &[&str]) -> Ran {
    let folder = Folder::new();
    folder.write("bug.trace", &trace.to_string());
    folder.run(&[&["replay", "bug.trace"], options].concat())
}

/// A bug in a scenario that is expected to hold: the trace allows a fault that the scenario does not.
fn regression() -> Trace {
    Trace { scenario: "Redlock, all clocks keep time".into(), ..stored("redlock-a-clock-jumps") }
}

/// The trace with a stray step in front, with one behind, truncated, and without steps.
fn damaged(trace: &Trace) -> [Trace; 4] {
    let (steps, stray) = (&trace.steps[..], &["the moon falls".to_owned()][..]);
    [[stray, steps].concat(), [steps, stray].concat(), steps[..2].to_vec(), Vec::new()]
        .map(|steps| Trace { steps, ..trace.clone() })
}

#[test]
fn a_damaged_trace_fails_while_the_bug_is_there() {
    for trace in damaged(&regression()) {
        let ended = run(&trace, &["--guard"]);
        ended.is(1, "(2 clients, 1 key-expiry) instead: it still breaks");
        let found: Trace = ended.out.parse().expect("the output contains the new trace");
        assert_eq!(run(&found, &[]).code, 0);
    }
}

#[test]
fn a_damaged_trace_of_an_expected_violation_fails() {
    let codes = damaged(&stored("redlock-a-clock-jumps")).map(|trace| run(&trace, &["--guard"]).code);
    assert_eq!(codes, [4, 4, 9, 9]);
}

#[test]
fn a_stale_trace_passes_by_a_proof_and_says_so() {
    for (name, limit) in [
        ("group-by-plain-set", ["--memory", "1KiB"]),
        ("threads-curator-3-node-after-close", ["--executions", "1"]),
        ("gate-checked-first", ["--executions", "1"]),
    ] {
        let [mut trace, ..] = damaged(&stored(name));
        trace.scenario = trace.fixed_by.clone();
        let ended = run(&trace, &["--guard"]);
        assert!(ended.code == 0 && ended.out.contains("instead: proved"), "{ended:?}");
        run(&trace, &["--guard", limit[0], limit[1]]).is(3, "instead: inconclusive");
    }
}

#[test]
fn a_reworded_reason_does_not_change_the_result_of_a_guard() {
    let reworded = |trace| run(&Trace { because: "in other words".into(), ..trace }, &["--guard"]).code;
    assert_eq!(reworded(stored("redlock-a-clock-jumps")), 0);
    assert_eq!(reworded(stored("threads-curator-3-node-after-close")), 0);
    assert_eq!(reworded(regression()), 1);
}

#[test]
fn steps_are_matched_by_structure() {
    for (name, old, new) in [
        ("redlock-a-clock-jumps", "→", "->"),
        ("redlock-a-clock-jumps", "←", "â†\u{90}"),
        ("redlock-a-clock-jumps", "answer to", "reply for"),
        ("redlock-a-clock-jumps", "lease", "mutex"),
        ("message-delivered-again", "order: o1, number: 1", "number: 1, order: o1"),
        ("a-write-without-a-token", "is expired, its nodes are still there", "has timed out"),
        ("group-with-a-busy-writer", "the version is another", "version mismatch"),
        ("threads-curator-3-node-after-close", "the mark that the latch is open", "is_open"),
        ("gate-checked-first", "the closed flag", "is_closed"),
    ] {
        let mut trace = stored(name);
        trace.steps.iter_mut().chain(&mut trace.cycle).for_each(|step| *step = step.replace(old, new));
        assert_ne!(trace, stored(name));
        let ended = run(&trace, &[]);
        assert!(ended.code == 0 && ended.err.starts_with("note: "), "{old}: {ended:?}");
    }
}

#[test]
fn json_has_the_outcome_of_each_trace() {
    let [stale, _, truncated, _] = damaged(&regression());
    let unknown = Trace { scenario: "unknown".into(), ..regression() };
    for (trace, outcome, exit) in [
        (&regression(), "violates", 0),
        (&stale, "stale", 4),
        (&truncated, "does not violate", 9),
        (&unknown, "unreadable", 5),
    ] {
        let json = run(trace, &["--json", "--html"]).json();
        assert_eq!(json["exit"], exit);
        assert_eq!(json["traces"][0]["file"], "bug.trace");
        assert_eq!(json["traces"][0]["outcome"], outcome);
        assert!(json["traces"][0]["sentence"].is_string());
    }
    assert_eq!(run(&stale, &["--json", "--guard"]).json()["traces"][0]["search"]["verdict"], "falsified");
}

#[test]
fn a_trace_that_has_lost_its_faults_still_fails() {
    let one = scenario("a crash").clients(1, |ctx: Context| async move { ctx.work("work").await }).crashes(1);
    let one = one.always("alive", |view| if view.client(0).is_crashed() { Err("it died".into()) } else { Ok(()) });
    let trace = Trace { faults: Vec::new(), ..one.falsify("alive").trace };
    let stale = Trace { steps: vec!["the moon falls".into()], ..trace.clone() };
    assert!(guard(std::slice::from_ref(&one), &stale).unwrap_err().contains("still breaks \"alive\""));
    assert!(guard(&[one], &trace).unwrap_err().contains("still breaks \"alive\""));
}

#[test]
fn bounds_that_are_too_small_for_a_proof_grow_to_those_of_the_scenario() {
    let fixed = |clients| {
        scenario("fixed")
            .clients(clients, |ctx: Context| async move { ctx.work("work").await })
            .property(overtake::property::no_program_fails())
            .property(Property::sometimes("two take part", |view| view.clients().count() == 2))
    };
    let shrunk =
        Trace { scenario: "fixed".into(), violates: "no program fails".into(), clients: 1, ..Trace::default() };
    assert_eq!(guard(&[fixed(2)], &shrunk), Ok(()));
    assert!(guard(&[fixed(1)], &shrunk).unwrap_err().contains("inconclusive"));
}

/// Two threads add without a lock, after so many unrelated writes.
fn lost_update(handshakes: usize) -> Program {
    threads::program("two threads add", move || {
        let words = Arc::new([Shuttle::word("sum", 0), Shuttle::word("ready flag", 0)]);
        for _ in 0..2 {
            let words = words.clone();
            threads::thread("adder", move || {
                let [sum, ready] = &*words;
                (0..handshakes).for_each(|_| Shuttle::store(ready, 1, SeqCst));
                Shuttle::store(sum, Shuttle::load(sum, SeqCst) + 1, SeqCst);
            });
        }
        threads::rest();
        threads::holds(Shuttle::load(&words[0], SeqCst) == 2, "no addition is lost", || "one is\nlost ".into());
    })
}

#[test]
fn a_trace_of_threads_fails_while_the_bug_is_there() {
    let trace: Trace = lost_update(0).falsify("no addition is lost").to_string().parse().unwrap();
    assert!(threads::guard(&lost_update(0), &trace).unwrap_err().contains("still breaks"));
    assert!(threads::guard(&lost_update(1), &trace).unwrap_err().contains("instead: it still breaks"));
    for trace in damaged(&trace) {
        assert!(threads::guard(&lost_update(0), &trace).unwrap_err().contains("instead: it still breaks"));
    }
}

#[test]
fn the_search_adds_the_faults_that_the_steps_need() {
    for faults in [Vec::new(), vec![("key-expiries".to_owned(), 0)]] {
        run(&Trace { faults, ..regression() }, &["--guard"]).is(1, "the steps need more faults than `faults:` allows");
    }
}
