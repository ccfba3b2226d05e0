//! Shrinking, hunts and guards end at their time limit or an interruption, and keep what they have.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering::SeqCst};
use std::time::Duration;

use overtake::checker::finding::shrink::shrink;
use overtake::checker::hunt::{Finding, Hunt, Hunted, hunt};
use overtake::checker::search::Limits;
use overtake::traces::{bounded_as, guard_with};
use overtake::{Context, Options, Scenario, Trace, View, scenario};

use crate::command_line_common::Folder;

const LOCK: &str = "wake-up taken for my turn";
const PROPERTY: &str = "nobody crashes beside a worker";

fn stopped_limits() -> [Limits; 2] {
    [
        Limits { time: Some(Duration::ZERO), ..Limits::default() },
        Limits { stop: Arc::new(true.into()), ..Limits::default() },
    ]
}

/// Four clients with a violation that needs two and a crash. `observe` sees every state that is judged.
fn workers(observe: impl Fn(&View<'_>) + Send + Sync + 'static) -> Scenario {
    let work = |ctx: Context| async move {
        ctx.work("start").await;
        ctx.mark("works");
        ctx.work("job").await;
        ctx.unmark("works");
    };
    scenario("workers").clients(4, work).crashes(1).always(PROPERTY, move |view| {
        observe(view);
        let works = view.clients().any(|client| !client.is_crashed() && client.is_marked("works"));
        if works && has_crash(view) { Err("a client has crashed".into()) } else { Ok(()) }
    })
}

fn has_crash(view: &View<'_>) -> bool {
    view.clients().any(|client| client.is_crashed())
}

fn hunted(scenario: &Scenario, folder: &Folder, stop: &Arc<AtomicBool>) -> Hunted {
    let plan = Hunt {
        scenario,
        repair: None,
        seed: 1,
        from: 0,
        runs: Some(200),
        time: None,
        threads: 1,
        folder: folder.path().into(),
        command: "overtake hunt workers".into(),
        stop: stop.clone(),
        watched: Arc::default(),
        shrink: Some(Limits { threads: 1, stop: stop.clone(), ..Limits::default() }),
    };
    hunt(&plan).unwrap()
}

/// That the hunt in the folder, once resumed, has the files of one that was never stopped.
#[track_caller]
fn resumes(folder: &Folder) {
    let whole = Folder::new();
    for folder in [folder, &whole] {
        hunted(&workers(|_| {}), folder, &Arc::default());
    }
    assert_eq!(folder.files("."), whole.files("."));
    for file in whole.files(".").iter().filter(|name| *name != "found") {
        assert_eq!(folder.read(file), whole.read(file));
    }
}

#[test]
fn shrinking_removes_no_step_past_its_limits() {
    let folder = Folder::new();
    let found = folder.run_on("hunt", LOCK, "--clients 5 --runs 100 --no-shrink --json").json();
    let trace = Trace::read(folder.path().join(found["hunts"][0]["findings"][0]["file"].as_str().unwrap())).unwrap();
    let scenario = bounded_as(&overtake::scenarios(), &trace).unwrap();
    for limits in stopped_limits() {
        let shrunk = shrink(&scenario, None, &trace, &limits).unwrap();
        assert_eq!(shrunk.finding.trace.steps, trace.steps);
        assert!(!shrunk.doubts.is_empty());
    }
}

#[test]
fn shrink_writes_its_trace_at_the_time_limit() {
    let folder = Folder::new();
    let found = folder.run_on("hunt", LOCK, "--runs 100 --no-shrink --json").json();
    let shrunk = folder.run_on("shrink", found["hunts"][0]["findings"][0]["file"].as_str().unwrap(), "--time 0s");
    assert!(shrunk.code == 0 && shrunk.out.contains("not proved"), "{shrunk:?}");
    assert_eq!(folder.run(&["replay", &format!("findings/{}", folder.files("findings")[0])]).code, 0);
}

#[test]
fn a_hunt_without_time_prints_its_finding_and_shrinks_it_when_resumed() {
    let folder = Folder::new();
    let empty = folder.run_on("hunt", LOCK, "--time 0s");
    assert!(empty.code == 3 && empty.out.contains("before its first run"), "{empty:?}");
    assert_eq!(folder.run_on("hunt", LOCK, "--runs 100 --no-shrink").code, 1);
    let late = folder.run_on("hunt", LOCK, "--runs 200 --time 0s");
    assert!(
        late.code == 1 && late.out.contains("stopped at the time limit") && late.out.contains("/found/"),
        "{late:?}"
    );
    let resumed = folder.run_on("hunt", LOCK, "--runs 200 --json");
    let finding = &resumed.json()["hunts"][0]["findings"][0];
    assert!(finding["shrunk"].is_object() && resumed.err.contains(finding["file"].as_str().unwrap()), "{resumed:?}");
}

#[test]
fn an_interrupted_hunt_keeps_the_partly_shrunk_trace() {
    let (folder, stop) = (Folder::new(), Arc::new(AtomicBool::new(false)));
    let flag = stop.clone();
    // Shrinking tries to do without the crash after it has removed clients.
    let scenario = workers(move |view| _ = flag.fetch_or(view.budget().crashes == 0 && !has_crash(view), SeqCst));
    let Finding { shrunk, doubts, file, .. } = &hunted(&scenario, &folder, &stop).findings[PROPERTY];
    let stored = Trace::read(file).unwrap();
    assert_eq!((stored.clients, Some(&stored)), (2, shrunk.as_ref()));
    assert!(doubts[0].starts_with("interrupted") && file.starts_with(folder.path().join("partly-shrunk")));
    assert!(overtake::traces::guard(&[workers(|_| {})], &stored).unwrap_err().contains("still breaks"));
    resumes(&folder);
}

#[test]
fn an_interrupted_hunt_counts_the_runs_that_it_has_done() {
    let (folder, stop) = (Folder::new(), Arc::new(AtomicBool::new(false)));
    let (flag, found) = (stop.clone(), folder.path().join("found"));
    let stopped = hunted(&workers(move |_| flag.store(found.exists(), SeqCst)), &folder, &stop);
    let (finding, runs) = (&stopped.findings[PROPERTY], stopped.tally.runs);
    assert!(finding.shrunk.is_none() && (finding.run + 1..200).contains(&runs), "{stopped:?}");
    resumes(&folder);
}

#[test]
fn a_guard_tries_no_further_faults_past_its_limits() {
    let trace = workers(|_| {}).falsify(PROPERTY).trace;
    let (scenarios, trace) = ([workers(|_| {}).crashes(0)], Trace { faults: Vec::new(), ..trace });
    let guard = |limits| guard_with(&scenarios, &trace, &Options { limits, ..Options::default() }).unwrap_err();
    assert!(guard(Limits::default()).contains("the steps need more faults"));
    for limits in stopped_limits() {
        let message = guard(limits);
        assert!(message.contains("inconclusive") && !message.contains("more faults"), "{message}");
    }
}
