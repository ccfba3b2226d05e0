//! Compares the checker under its default bounds with [`every_tick`](super::every_tick), on random lock programs.
//!
//! The checker chooses how far it goes, so the interpreter searches the bounds that the pass has printed.

use std::time::Duration;

use overtake_checker::{Checked, Coverage, Scenario, Verdict};

use super::every_tick::{Bounds, Ties, UNLIMITED, has_two_holders_within};
use super::program::{Case, Server};
use super::tally::{Judgement, Runner, catches, compare};

/// Until this tick, no unstated length can have reached its limit. The lowest is that of a start during `work()`.
const START_DURING_WORK: u64 = 45;

const MISSED: &str = "a bug within the printed bounds is missed";
const FALSE_ALARM: &str = "the counterexample is impossible";
const BELOW_DEFAULTS: &str = "the pass covers less than the documented defaults";

/// Every third program has more reads than the default depth has steps.
fn random(clients: usize, seed: u64) -> Case {
    let server = if seed.is_multiple_of(2) { Server::Redis } else { Server::ZooKeeper };
    Case::random_of(clients, server, seed).with_reads(if seed % 3 == 2 { 36 } else { 0 })
}

/// All that a check without stated bounds may explore.
fn widest(case: &Case) -> Bounds {
    Bounds {
        pause: (case.longest_pause > 0).then_some(UNLIMITED),
        work: UNLIMITED,
        work_ends_with_lease: true,
        start_window: UNLIMITED,
        starts_while_running: true,
        long_waits: UNLIMITED,
        steps: UNLIMITED,
        horizon: u64::MAX,
    }
}

/// The runs that a pass claims to cover. There are two sets if it has explored pauses apart from long waits.
fn printed(coverage: &Coverage) -> Vec<Bounds> {
    // A length beyond the horizon needs no countdown, which would multiply the states.
    let ticks = |length: Option<Duration>| match length.map(|length| length.as_secs()) {
        Some(ticks) if ticks < START_DURING_WORK => ticks as u8,
        _ => UNLIMITED,
    };
    let cut = coverage.horizon.filter(|_| coverage.depth.is_none());
    let ends = [cut, coverage.idle_after, coverage.cut_in_wait].into_iter().flatten();
    let all = Bounds {
        pause: (coverage.pauses > 0).then(|| ticks(Some(coverage.longest_pause))),
        work: ticks(coverage.longest_work),
        work_ends_with_lease: true,
        start_window: ticks(coverage.start_window),
        starts_while_running: coverage.start_window.is_none(),
        long_waits: coverage.long_waits,
        steps: coverage.depth.map_or(UNLIMITED, |depth| depth.try_into().unwrap_or(UNLIMITED)),
        horizon: ends.map(|end| end.as_secs()).fold(START_DURING_WORK, u64::min),
    };
    match coverage.waits_beside_pauses {
        true => vec![all],
        false => vec![Bounds { pause: None, ..all }, Bounds { long_waits: 0, ..all }],
    }
}

/// Small printed bounds would excuse any miss. These clients all end, so no run may be cut.
fn covers_defaults(case: &Case, coverage: &Coverage) -> bool {
    let has_pause = coverage.pauses == 1 && coverage.longest_pause == Duration::from_secs(120);
    let is_complete = coverage.has_complete_run && coverage.horizon.is_none() && coverage.idle_after.is_none();
    is_complete && coverage.long_waits >= 1 && (has_pause || case.longest_pause == 0)
}

fn judge(case: &Case, checked: &Checked) -> Judgement {
    let has_bug = |bounds: &Bounds, ties| has_two_holders_within(case, bounds, ties);
    match (&checked.verdict, &checked.coverage) {
        (Verdict::Falsified(_), _) if has_bug(&widest(case), Ties::EitherWay) => Judgement::Right("bugs"),
        (Verdict::Falsified(_), _) => Judgement::Wrong(FALSE_ALARM),
        (Verdict::Proved, None) => Judgement::Wrong("the pass prints no bounds"),
        (Verdict::Proved, Some(coverage)) => match has_bug(&widest(case), Ties::Survive) {
            true if printed(coverage).iter().any(|it| has_bug(it, Ties::Survive)) => Judgement::Wrong(MISSED),
            _ if !covers_defaults(case, coverage) => Judgement::Wrong(BELOW_DEFAULTS),
            true => Judgement::Right("bugs outside the printed bounds"),
            false => Judgement::Right("passes"),
        },
        _ => Judgement::no_verdict(checked),
    }
}

fn compare_locks(runner: Runner, clients: usize, count: u64, required: &[&str]) {
    compare(&format!("default bounds, {clients} clients, {runner:?}"), count, required, |seed| {
        let case = random(clients, seed);
        let checked = runner.of(case.default_scenario()).check();
        (judge(&case, &checked), format!("{case:?}\n{:?}", checked.coverage.as_ref().map(Coverage::lines)))
    });
}

#[test]
fn two_hosted_clients() {
    compare_locks(Runner::Hosted, 2, 20, &["bugs", "passes"]);
}

#[test]
fn three_hosted_clients() {
    compare_locks(Runner::Hosted, 3, 6, &["bugs"]);
}

#[test]
#[cfg(target_arch = "x86_64")]
fn two_processes() {
    compare_locks(Runner::Processes, 2, 8, &["bugs", "passes"]);
}

#[test]
#[cfg(target_arch = "x86_64")]
fn three_processes() {
    compare_locks(Runner::Processes, 3, 4, &["bugs"]);
}

/// Each mutant lowers a bound. It is caught whether it prints the default or admits what it has done.
#[test]
fn a_lower_bound_is_caught() {
    type Mutant = (&'static str, fn(Scenario) -> Scenario, fn(&mut Coverage));
    let mutants: [Mutant; 3] = [
        ("a small depth", |it| it.depth(4), |it| (it.depth, it.horizon, it.cut_in_wait) = (None, None, None)),
        ("no long waits", |it| it.long_waits(0), |it| it.long_waits = 1),
        ("a short pause", |it| it.longest_pause(Duration::from_secs(1)), |it| it.longest_pause *= 120),
    ];
    for (name, lower, hide) in mutants {
        let judge_mutant = |seed, hide: fn(&mut Coverage)| {
            let case = Case { longest_pause: u8::from(name == "a short pause"), ..random(2, seed) };
            let mut checked = lower(case.default_scenario()).check();
            hide(checked.coverage.as_mut()?);
            Some(judge(&case, &checked))
        };
        catches(&format!("{name}, printed as the default"), MISSED, |seed| judge_mutant(seed, hide));
        catches(&format!("{name}, printed as it is"), BELOW_DEFAULTS, |seed| judge_mutant(seed, |_| {}));
    }
}

#[test]
fn work_beyond_the_lease_is_caught() {
    catches("work beyond the lease", FALSE_ALARM, |seed| {
        let case = Case { longest_pause: 0, ..Case::random(Server::Redis, seed) };
        let unleased = Bounds { work: 10, work_ends_with_lease: false, ..widest(&case) };
        let matters = has_two_holders_within(&case, &unleased, Ties::Survive)
            && !has_two_holders_within(&case, &widest(&case), Ties::EitherWay);
        matters.then(|| judge(&case, &case.default_scenario().longest_work(Duration::from_secs(10)).check()))
    });
}
