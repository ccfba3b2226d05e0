//! Compares the checker with [`every_tick`](super::every_tick) on random timed programs.
//!
//! `OVERTAKE_TIMED_PROGRAMS` sets their number for each server, and `OVERTAKE_TIMED_FROM` the first seed.

use overtake_checker::Verdict;

use super::every_tick::{Ties, has_two_holders};
use super::features::replays;
use super::program::{Case, Server};

#[derive(Debug, Default)]
struct Tally {
    /// Both find the bug.
    bugs: u64,
    /// Neither finds one.
    passes: u64,
    /// The verdict depends on the order within a lease's last tick, so either is right.
    ties: u64,
    /// The checker gave no verdict.
    skipped: Vec<u64>,
    missed: Vec<u64>,
    false_alarms: Vec<u64>,
}

fn compare(server: Server) {
    let setting = |name, default| std::env::var(name).map_or(default, |value| value.parse().unwrap());
    let from: u64 = setting("OVERTAKE_TIMED_FROM", 0);
    let count = setting("OVERTAKE_TIMED_PROGRAMS", crate::sample(20, 100));
    let mut tally = Tally::default();
    for seed in from..from + count {
        let case = Case::random(server, seed);
        let (is_certain, is_possible) =
            (has_two_holders(&case, Ties::Survive), has_two_holders(&case, Ties::EitherWay));
        let checked = case.scenario().check();
        let wrong = match checked.verdict {
            Verdict::Inconclusive(_) | Verdict::NotCheckable(_) => &mut tally.skipped,
            Verdict::Proved if is_certain => &mut tally.missed,
            Verdict::Falsified(_) if !is_possible => &mut tally.false_alarms,
            _ => {
                tally.bugs += u64::from(is_certain);
                tally.passes += u64::from(!is_possible);
                tally.ties += u64::from(is_certain != is_possible);
                continue;
            }
        };
        wrong.push(seed);
        println!("seed {seed}: {} {}\n{case:?}", checked.word(), checked.verdict.why().unwrap_or_default());
    }
    let Tally { bugs, passes, ties, skipped, missed, false_alarms } = &tally;
    println!(
        "{server:?}: {} compared ({bugs} bugs, {passes} passes, {ties} ties), {} skipped, {} missed, {} false alarms",
        count - skipped.len() as u64,
        skipped.len(),
        missed.len(),
        false_alarms.len()
    );
    assert!(missed.is_empty() && false_alarms.is_empty(), "{tally:?}");
    assert!(skipped.len() as u64 <= count / 100, "{tally:?}");
    assert!(count < 20 || *bugs > count / 10 && *passes > count / 10, "the programs are too similar: {tally:?}");
}

#[test]
fn redis() {
    compare(Server::Redis);
}

#[test]
fn zookeeper() {
    compare(Server::ZooKeeper);
}

/// In these programs, a client only lives to take the lock because its delayed request has renewed its session.
#[test]
fn a_delayed_request_renews_the_session_when_it_arrives() {
    for seed in [1944, 2702, 4684] {
        let case = Case::random(Server::ZooKeeper, seed);
        assert!(has_two_holders(&case, Ties::Survive), "seed {seed}");
        let scenario = case.scenario();
        let Verdict::Falsified(findings) = scenario.check().verdict else { panic!("seed {seed} is missed") };
        assert!(replays(&scenario, &findings[0].trace), "{}", findings[0].trace);
    }
}

/// The comparison catches a checker that ignores any one of the three bounds.
#[test]
fn each_bound_decides_some_verdict() {
    let mutants: [fn(&mut Case); 3] =
        [|case| case.longest_pause = 0, |case| case.longest_work = 0, |case| case.start_window = 0];
    for mutate in mutants {
        let is_caught = |mut case: Case| {
            let has_bug = has_two_holders(&case, Ties::Survive);
            mutate(&mut case);
            has_bug
                && !has_two_holders(&case, Ties::EitherWay)
                && matches!(case.scenario().check().verdict, Verdict::Proved)
        };
        assert!((0..200).map(|seed| Case::random(Server::Redis, seed)).any(is_caught));
    }
}
