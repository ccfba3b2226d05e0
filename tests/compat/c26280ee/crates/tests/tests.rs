//! The template of commit c26280ee, compiled unchanged, and the deprecated names that it does not use.

#[path = "../../examples/your-recipe/tests/lock.rs"]
#[rustfmt::skip]
mod frozen_lock;
#[path = "../../examples/your-recipe/tests/threads.rs"]
#[rustfmt::skip]
mod frozen_threads;

use std::process::Command;

use overtake::data_models::linear::{MOST, Model, check_text};
use overtake::data_models::property::calls_are_linearizable;
use overtake::recipes::lock::{Lock, PredecessorLock};
use overtake::recipes::store::{DataEnvironment, Dht as _};
use overtake::sim::stores::Dht;
use overtake::threads::check::{NO_HANG, program};
use overtake::threads::mutex::{InterProcessLock, InterProcessMutex};
use overtake::threads::programs::common::{LOCK, clients};
use overtake::{Context, Exit, Verdict, property, scenario};

#[test]
fn the_command_line_gives_the_expected_verdicts() {
    let mut command = Command::new(env!("CARGO_BIN_EXE_your-recipe-c26280ee"));
    let output = command.current_dir(env!("CARGO_TARGET_TMPDIR")).output().unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stdout));
}

#[test]
fn properties_are_found_by_their_old_names() {
    let never_released = |clients| {
        scenario("never released").node("/lock").clients(clients, |ctx: Context| async move {
            ctx.keeping(&[], PredecessorLock::new(ctx.clone(), "/lock").acquire()).await.map(drop)
        })
    };
    never_released(2).property(property::no_wait_without_wake_up()).falsify("no wait without a wake-up");
    let orphan = never_released(1).property(property::no_orphan_node("/lock"));
    orphan.falsify("no orphan node");
    assert!(orphan.breaks("no orphan node").expected().is_violated("no node is left behind"));
}

#[test]
fn stores_and_linearizability_keep_their_old_names() {
    scenario("a restart")
        .hash_table(Dht::seed(1).with("x", 0))
        .records_calls()
        .clients(1, |ctx: Context| async move { ctx.dht().get("x").await.map(drop) })
        .node_restarts(1)
        .property(calls_are_linearizable(&[("x", "0")]))
        .falsify("calls are linearizable");
    assert!(check_text("a call read\na return 0", Model::Counter, MOST).unwrap().holds());
}

#[test]
fn a_stage_reports_a_hang() {
    let forgetful = program("nobody releases", |stage| {
        for client in clients(stage, 2).1 {
            stage.thread("worker", move || InterProcessMutex::new(&client, LOCK).acquire());
        }
        stage.rest_or(|waiting| format!("{} blocked", waiting.len()));
    });
    assert_eq!(forgetful.falsify(NO_HANG).because, "1 blocked");
}

#[test]
fn renamed_variants_keep_their_meaning() {
    assert_eq!([Exit::Held as u8, Exit::Broken as u8], [3, 6]);
    let verdicts: [Verdict; 2] = [Verdict::Held(String::new()), Verdict::Broken(String::new())];
    assert_eq!(verdicts.map(|verdict| verdict.word()), ["inconclusive", "not checkable"]);
}
