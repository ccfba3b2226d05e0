//! Compares `.serializable()`, the default property of `overtake run`, with [`every_order`](super::every_order).

use overtake_checker::{Checked, Verdict};

use super::counters::{Client, Counters, Op};
use super::every_order::is_serializable;
use super::tally::{Judgement, Runner, catches, compare};

const MISSED: &str = "a run that no serial order explains passes in silence";
const ONLY_WARNED: &str = "results that no serial order explains are only a warning";
const FALSE_ALARM: &str = "a serializable program has a violation";
const FALSE_WARNING: &str = "a serializable program has a warning";

fn judge(program: &Counters, checked: &Checked, has_warning: bool) -> Judgement {
    match (&checked.verdict, is_serializable(program)) {
        (Verdict::Falsified(_), false) => Judgement::Right("violations"),
        (Verdict::Falsified(_), true) => Judgement::Wrong(FALSE_ALARM),
        (Verdict::Proved, true) if has_warning => Judgement::Wrong(FALSE_WARNING),
        (Verdict::Proved, true) => Judgement::Right("passes"),
        (Verdict::Proved, false) if !has_warning => Judgement::Wrong(MISSED),
        (Verdict::Proved, false) if program.has_results() => Judgement::Wrong(ONLY_WARNED),
        (Verdict::Proved, false) => Judgement::Right("warnings"),
        _ => Judgement::no_verdict(checked),
    }
}

fn judge_as_checked(program: &Counters, checked: &Checked) -> Judgement {
    judge(program, checked, !checked.warnings().is_empty())
}

/// Every second program declares results.
fn compare_counters(runner: Runner, clients: usize, count: u64, required: &[&str]) {
    compare(&format!("serial orders, {clients} clients, {runner:?}"), count, required, |seed| {
        let program = Counters::random(clients, seed % 2 == 1, seed);
        (judge_as_checked(&program, &runner.of(program.scenario()).check()), format!("{program:?}"))
    });
}

#[test]
fn two_hosted_clients() {
    compare_counters(Runner::Hosted, 2, 72, &["violations", "warnings", "passes"]);
}

#[test]
fn three_hosted_clients() {
    compare_counters(Runner::Hosted, 3, 16, &["violations", "passes"]);
}

#[test]
#[cfg(target_arch = "x86_64")]
fn two_processes() {
    compare_counters(Runner::Processes, 2, 8, &["violations", "passes"]);
}

#[test]
#[cfg(target_arch = "x86_64")]
fn three_processes() {
    compare_counters(Runner::Processes, 3, 8, &["violations", "passes"]);
}

fn racy(has_results: bool, seed: u64) -> Option<Counters> {
    Some(Counters::random(2, has_results, seed)).filter(|program| !is_serializable(program))
}

/// The second client can see a value that no serial order shows it, and then leaves no write.
fn dirty_read(declares: bool) -> Counters {
    let ops = [vec![Op::Increment(0), Op::Increment(0)], vec![Op::Read(0), Op::StopIf(1), Op::Increment(1)]];
    Counters {
        clients: ops.map(|ops| Client { ops, declares }).into(),
        keys: ["x", "y"],
        offset: 0,
        constant_result: None,
    }
}

#[test]
fn a_lenient_checker_is_caught() {
    let checked = dirty_read(false).scenario().check();
    assert_eq!(judge_as_checked(&dirty_read(false), &checked), Judgement::Right("warnings"));
    assert_eq!(judge(&dirty_read(false), &checked, false), Judgement::Wrong(MISSED), "warnings are dropped");
    assert_eq!(judge_as_checked(&dirty_read(true), &checked), Judgement::Wrong(ONLY_WARNED), "results are dropped");
    catches("a key is not compared", MISSED, |seed| {
        racy(false, seed).map(|it| judge_as_checked(&it, &it.scenario().ignoring("x").check()))
    });
    catches("results are dropped", MISSED, |seed| {
        let program = racy(true, seed)?;
        let mut silent = program.clone();
        silent.clients.iter_mut().for_each(|client| client.declares = false);
        Some(judge_as_checked(&program, &silent.scenario().check()))
    });
}

#[test]
fn a_false_alarm_is_caught() {
    let right = |seed| Some(Counters::random(2, false, seed)).filter(is_serializable);
    catches("every pass warns", FALSE_WARNING, |seed| right(seed).map(|it| judge(&it, &it.scenario().check(), true)));
    catches("INCR is not atomic", FALSE_ALARM, |seed| {
        let program = right(seed)?;
        let split =
            |op: &Op| if let Op::Increment(key) = *op { vec![Op::Read(key), Op::Write(key, 1)] } else { vec![*op] };
        let mut torn = program.clone();
        torn.clients.iter_mut().for_each(|client| client.ops = client.ops.iter().flat_map(split).collect());
        Some(judge_as_checked(&program, &torn.scenario().check()))
    });
}
