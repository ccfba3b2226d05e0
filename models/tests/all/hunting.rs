//! Hunts write the same files whatever the threads, however often they are killed, and on however many machines.

use std::collections::BTreeMap;
use std::future::ready;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use futures_util::FutureExt;
use overtake_checker::hunt::{Hunt, Hunted, Trouble, hunt, merge};
use overtake_checker::search::Limits;
use overtake_models::{Scenario, properties as property, scenario};
use overtake_recipes::Environment;
use overtake_sim::program::Context;
use tempfile::TempDir;

use super::named;

fn folder() -> TempDir {
    tempfile::tempdir().expect("a folder")
}

/// Every file below a folder.
fn files(folder: &TempDir) -> BTreeMap<PathBuf, String> {
    let (mut files, mut open) = (BTreeMap::new(), vec![folder.path().to_owned()]);
    while let Some(inside) = open.pop() {
        for path in std::fs::read_dir(inside).expect("a folder").flatten().map(|entry| entry.path()) {
            if path.is_dir() {
                open.push(path);
            } else {
                let text = std::fs::read_to_string(&path).expect("a file");
                files.insert(path.strip_prefix(folder).expect("below").into(), text);
            }
        }
    }
    files
}

fn mutant() -> Scenario {
    named("wake-up taken for my turn")
}

fn limits() -> Limits {
    Limits { threads: 1, memory: 64 << 20, ..Limits::default() }
}

/// A hunt of 3,000 runs on one thread.
fn plan<'a>(scenario: &'a Scenario, folder: &Path) -> Hunt<'a> {
    Hunt {
        scenario,
        repair: None,
        seed: 1,
        from: 0,
        runs: Some(3_000),
        time: None,
        threads: 1,
        folder: folder.into(),
        command: format!("overtake hunt {:?} --seed 1", scenario.name()),
        stop: Arc::default(),
        watched: Arc::default(),
        shrink: None,
    }
}

fn hunted(plan: Hunt<'_>) -> Hunted {
    hunt(&plan).unwrap_or_else(|trouble| panic!("{trouble:?}"))
}

fn refused(plan: Hunt<'_>, because: &str) {
    let refused = hunt(&plan);
    assert!(matches!(&refused, Err(Trouble::Mismatch(why)) if why.contains(because)), "{because}: {refused:?}");
}

#[test]
fn threads_do_not_change_a_byte() {
    let (scenario, one, three) = (mutant(), folder(), folder());
    let of = |folder: &TempDir, threads| Hunt { threads, shrink: Some(limits()), ..plan(&scenario, folder.path()) };
    let found = hunted(of(&one, 1));
    assert!(found.tally.runs == 3_000 && !found.findings.is_empty(), "{found:?}");
    hunted(of(&three, 3));
    assert_eq!(files(&one), files(&three));
}

#[test]
fn a_finding_tells_apart_two_steps_with_one_name() {
    let races = |ctx: Context| async move {
        let winner = futures_util::future::select(Box::pin(ctx.work("job")), Box::pin(ctx.work("job"))).await;
        assert!(matches!(winner, futures_util::future::Either::Left(_)), "the second job won");
    };
    let (scenario, folder) = (scenario("twins").clients(1, races).property(property::nobody_waits_forever()), folder());
    assert_eq!(hunted(plan(&scenario, folder.path())).findings.len(), 1);
}

#[test]
fn ranges_that_adjoin_are_merged_into_the_whole() {
    let scenario = mutant();
    let (whole, parts, merged) = (folder(), [folder(), folder(), folder()], folder());
    hunted(Hunt { shrink: Some(limits()), ..plan(&scenario, whole.path()) });
    for (number, folder) in parts.iter().enumerate() {
        let from = 1_000 * number as u64;
        hunted(Hunt { from, runs: Some(1_000), shrink: Some(limits()), ..plan(&scenario, folder.path()) });
    }
    let folders = parts.each_ref().map(|folder| folder.path().to_owned());
    let [first, second, third] = folders.clone();
    let (all, findings) = merge(&[third.clone(), first.clone(), second], merged.path()).unwrap();
    assert!(all.tally.runs == 3_000 && !findings.is_empty());
    assert_eq!(files(&whole), files(&merged));
    for (those, because) in
        [(vec![first.clone(), third], "are missing"), (vec![first, "nowhere".into()], "holds no hunt")]
    {
        let refused = merge(&those, merged.path());
        assert!(matches!(&refused, Err(Trouble::Mismatch(why)) if why.contains(because)), "{refused:?}");
    }
}

async fn works(ctx: Context, then: &'static str) {
    ctx.work("one").await;
    ctx.work(then).await;
}

#[test]
fn a_hunt_does_not_go_on_with_a_changed_program() {
    let folder = folder();
    let with = |then| scenario("works").clients(2, move |ctx| works(ctx, then)).property(property::no_program_fails());
    hunted(plan(&with("two"), folder.path()));
    refused(plan(&with("three"), folder.path()), "before it was changed");
    refused(plan(&with("two").property(property::everybody_is_done()), folder.path()), "before it was changed");
}

/// Draws ids until it chooses to end, sometimes more than a world can name.
async fn draws_ids(ctx: Context) {
    while ctx.choose(16).await > 0 {
        ctx.unique_id();
    }
}

async fn is_not_deterministic(ctx: Context) {
    static RUNS: AtomicUsize = AtomicUsize::new(0);
    ctx.work("start").await;
    ctx.work(["one", "two", "three", "four"][RUNS.fetch_add(1, Ordering::Relaxed) % 4]).await;
}

#[test]
fn a_run_that_needs_too_many_ids_ends_and_the_hunt_goes_on() {
    let scenario = scenario("draws").clients(1, draws_ids).property(property::no_program_fails());
    let (one, two) = (folder(), folder());
    let tally = hunted(plan(&scenario, one.path())).tally;
    assert!(tally.outgrown > 100 && tally.outgrown < tally.runs, "{tally:?}");
    hunted(Hunt { threads: 2, ..plan(&scenario, two.path()) });
    assert_eq!(files(&one), files(&two));
}

#[test]
fn troubles_are_sentences() {
    let folder = folder();
    let broken = scenario("flips").clients(1, is_not_deterministic).property(property::no_program_fails());
    let broken = hunt(&plan(&broken, folder.path()));
    assert!(matches!(&broken, Err(Trouble::Broken(why)) if why.contains("not deterministic")), "{broken:?}");
    std::fs::write(folder.path().join("progress.json"), "hello\n").unwrap();
    refused(plan(&mutant(), folder.path()), "is not a readable hunt progress file");
}

/// Whose `select!` takes either branch is run in another way once that is known.
#[test]
fn a_hunt_goes_on_when_it_has_learnt_of_a_program() {
    let selects = |ctx: Context| async move {
        let (mut one, mut two) = (ready(1).fuse(), ready(2).fuse());
        let first = futures_util::select! { one = one => one, two = two => two };
        ctx.work("work").await;
        if first == 1 { Ok(()) } else { Err("the second came first") }
    };
    let (scenario, folder) = (scenario("selects").clients(1, selects).property(property::no_program_fails()), folder());
    assert!(hunted(plan(&scenario, folder.path())).tally.violated.contains_key("no program fails"));
}
