//! Searches claim no more than they know: what is cut off, never happened, or cannot be run is neither a proof nor a finding.

use std::process::Command;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use overtake_checker::finding::replay::Stale;
use overtake_threads::checker::{
    Engine, Limits, NO_HANG, NO_PANIC, Outcome, Program, Replayed, Verdict, holds, loom_program, program, reached,
    replay, search, thread,
};
use overtake_threads::sync::{Loom, Role, Shuttle, Threads};

/// Two threads that add in turn: some dozen executions.
fn adds<S: Threads>() {
    let word = Arc::new(S::mutex("word", 0));
    let threads = [1, 2].map(|_| {
        let word = word.clone();
        S::spawn(Role::Program, "adds".into(), move || {
            *S::lock(&word) += 1;
            *S::lock(&word) += 1;
        })
    });
    threads.into_iter().for_each(S::join);
    assert_eq!(*S::lock(&word), 4);
    reached("both have added");
}

fn both() -> [Program; 2] {
    [program("adds", adds::<Shuttle>), loom_program("adds under loom", adds::<Loom>)]
}

fn run(program: &Program, limits: Limits) -> Outcome {
    search(program, program.engine(), &limits)
}

fn says(outcome: &Outcome, why: &str) -> bool {
    matches!(&outcome.verdict, Verdict::Inconclusive(said) if said.contains(why))
}

#[test]
fn a_search_that_is_cut_off_or_never_saw_what_it_must_is_no_proof() {
    for program in both() {
        let whole = run(&program, Limits::default());
        assert!(whole.verdict == Verdict::Proved && whole.executions > 3, "{whole}");
        for executions in [1, whole.executions - 1] {
            let cut = run(&program, Limits { executions, ..Limits::default() });
            assert!(says(&cut, "the limit") && cut.executions == executions, "{cut}");
        }
        let cut = run(&program, Limits { steps: 3, ..Limits::default() });
        assert!(says(&cut, "cut off after 3 steps"), "{cut}");
        let limits = Limits::default();
        limits.stop.store(true, Ordering::Relaxed);
        assert!(says(&run(&program, limits), "interrupted"));
        let never = run(&program.sometimes(&["both have added", "the sky falls"]), Limits::default());
        assert!(says(&never, "never happened: the sky falls"), "{never}");
    }
    let bounded = search(&both()[0], Engine::Preemptions(0), &Limits::default());
    assert!(says(&bounded, "every schedule with at most 0 preemptions was tried"), "{bounded}");
}

#[test]
fn panics_and_hangs_are_findings_with_names() {
    let panics = || panic!("it is wrong");
    let hangs = [
        program("hangs", || drop(thread("sleeper", Shuttle::park))),
        loom_program("hangs under loom", || drop(Loom::spawn(Role::Program, "sleeper".into(), Loom::park))),
    ];
    for program in hangs {
        let trace = program.falsify(NO_HANG);
        assert_eq!(trace.because, "nothing more can happen, and sleeper has not ended");
        assert_eq!(trace.to_string().parse().as_ref(), Ok(&trace));
    }
    for program in [program("panics", panics), loom_program("panics under loom", panics)] {
        assert_eq!(program.falsify(NO_PANIC).because, "it is wrong");
    }
}

#[test]
fn a_program_that_cannot_be_run_or_told_again_is_no_finding() {
    let six = loom_program("six threads", || {
        (1..=5).for_each(|number| drop(Loom::spawn(Role::Program, format!("thread {number}"), || {})));
    });
    let times = AtomicUsize::new(0);
    let once = program("only the first time", move || assert!(times.fetch_add(1, Ordering::Relaxed) > 0));
    for (program, expected) in [(six, "five threads"), (once, "not deterministic")] {
        let outcome = run(&program, Limits::default());
        assert!(matches!(&outcome.verdict, Verdict::NotCheckable(why) if why.contains(expected)), "{outcome}");
    }
}

#[test]
fn a_trace_with_a_step_too_few_or_too_many_is_stale() {
    let last = program("the last step is a choice", || {
        thread("main", || {
            let taken = Shuttle::choose(2, |which| format!("takes {which}"));
            holds(taken == 1, "the second", || "it took the first".into());
        });
    });
    let trace = last.falsify("the second");
    let mut few = trace.clone();
    assert_eq!(few.steps.pop().as_deref(), Some("main: takes 0"));
    assert!(matches!(replay(&last, &few, false), Replayed::Stale(_)), "{few}");
    let mut many = trace.clone();
    many.steps.push("main: dances".into());
    let stale = Stale { number: many.steps.len(), step: "main: dances".into(), enabled: Vec::new() };
    assert_eq!(replay(&last, &many, false), Replayed::Stale(stale));
}

#[test]
#[should_panic(expected = "violated: nobody waits forever")]
fn a_program_that_breaks_is_not_proved() {
    program("hangs", || drop(thread("sleeper", Shuttle::park))).prove();
}

/// A user's bounds would end loom early, and normally. They are not heeded.
#[test]
fn bounds_of_the_environment_are_not_heeded() {
    let own = std::env::current_exe().expect("a test runs from a file");
    let test = "checker::a_search_that_is_cut_off_or_never_saw_what_it_must_is_no_proof";
    let bounds =
        ["PERMUTATIONS", "DURATION", "BRANCHES", "PREEMPTIONS"].map(|bound| (format!("LOOM_MAX_{bound}"), "1"));
    let child = Command::new(own).args(["--exact", test]).envs(bounds).output().expect("it runs again");
    assert!(child.status.success(), "{}", String::from_utf8_lossy(&child.stdout));
}
