//! Messages about programs of several threads.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use overtake_threads::checker::{Engine, Limits, NO_PANIC, Program, loom_program, program, reached, search};
use overtake_threads::sync::{Loom, Role, Shuttle, Threads};

use crate::support::Message;

#[track_caller]
fn provoke(headline: &str, program: &Program, engine: Engine, limits: Limits) -> Message {
    let verdict = search(program, engine, &limits).verdict;
    Message::new(headline, verdict.why().unwrap_or(verdict.word()).into())
}

fn adds<S: Threads>() {
    let sum = Arc::new(S::mutex("sum", 0));
    let adders = [sum.clone(), sum]
        .map(|sum| S::spawn(Role::Program, "adder".into(), move || (0..2).for_each(|_| *S::lock(&sum) += 1)));
    adders.into_iter().for_each(S::join);
}

#[test]
fn a_search_is_stopped() {
    let default = Limits::default;
    for program in [program("adds", adds::<Shuttle>), loom_program("adds", adds::<Loom>)] {
        for (headline, limits, advice) in [
            ("search stopped: execution limit", Limits { executions: 1, ..default() }, "raise --executions"),
            ("search stopped: step limit", Limits { steps: 3, ..default() }, "raise --steps"),
            ("search stopped: interrupted", Limits { stop: Arc::new(true.into()), ..default() }, "again"),
        ] {
            provoke(headline, &program, program.engine(), limits).advises(advice);
        }
        program.prove();
    }
}

#[test]
fn an_engine_leaves_schedules_out() {
    let program = program("adds", adds::<Shuttle>);
    for (headline, engine) in [
        ("search stopped: preemption bound", Engine::Preemptions(0)),
        ("schedules were only sampled", Engine::Sample { seed: 1 }),
    ] {
        provoke(headline, &program, engine, Limits { executions: 100, ..Limits::default() })
            .advises("`Engine::Systematic`");
    }
    program.prove();
}

#[test]
fn a_goal_is_not_reached() {
    let silent = program("goal", || {}).sometimes(&["done"]);
    provoke("expected state never reached", &silent, Engine::Systematic, Limits::default())
        .advises(r#"`reached("done")`"#);
    program("goal", || reached("done")).sometimes(&["done"]).prove();
}

#[test]
fn state_outlives_an_execution() {
    let flag = AtomicBool::new(false);
    let outside = program("flag", move || assert!(flag.swap(true, Ordering::Relaxed)));
    provoke("program is not deterministic", &outside, Engine::Systematic, Limits::default())
        .advises("inside the program's body");
    program("flag", || assert!(AtomicBool::new(false).swap(true, Ordering::Relaxed))).falsify(NO_PANIC);
}

#[test]
fn loom_has_too_few_threads() {
    fn spawns<S: Threads>() {
        (0..5).for_each(|_| drop(S::spawn(Role::Program, "idle".into(), || {})));
    }
    provoke("loom cannot run the program", &loom_program("six", spawns::<Loom>), Engine::Loom, Limits::default())
        .advises("use `program` and `Shuttle`");
    program("six", spawns::<Shuttle>).prove();
}
