//! The search needs nothing from a runner but its profile and its reports.

use std::sync::Arc;

use overtake_checker::property::no_program_fails;
use overtake_checker::{Scenario, scenario};
use overtake_recipes::{CreateMode, Environment, ZooKeeper};
use overtake_sim::names::Text;
use overtake_sim::program::{Context, Obs, OpView, Outcome, Program};
use overtake_sim::runner::{Next, Profile, ScriptedRunner};
use overtake_sim::zookeeper::{Request, Write};

fn send(write: Write) -> Next {
    Next::Await(OpView::Request(Request::Write(write), false))
}

/// Creates `/leader`, and fails if it exists.
fn claims(history: &[Obs]) -> Next {
    match history {
        [] => send(Write::Create { path: Text::new("/leader"), data: None, mode: CreateMode::Persistent }),
        [Obs::Reply(_, Some(Ok(_)))] => Next::Exit(Outcome::Finished),
        _ => Next::Exit(Outcome::Failed("the script lost".into())),
    }
}

fn scripted(count: usize, profile: Profile, script: fn(&[Obs]) -> Next) -> Scenario {
    let program = Program::with_runner("script", Arc::new(ScriptedRunner::new(profile, script)));
    scenario("scripted").clients_running(count, program).property(no_program_fails())
}

#[test]
fn a_script_is_checked_like_code() {
    scripted(1, Profile::BASIC, claims).prove();
    let finding = scripted(2, Profile::BASIC, claims).falsify("no program fails");
    assert!(finding.because.contains("the script lost"), "{}", finding.because);
}

#[test]
fn each_group_has_its_own_runner_and_a_runner_keeps_its_state() {
    async fn rival(ctx: Context) {
        _ = ctx.zookeeper().create("/leader", b"", CreateMode::Persistent).await;
    }
    let runner = Arc::new(ScriptedRunner::new(Profile::BASIC, claims));
    let mixed = scenario("mixed").clients(1, rival).clients_running(1, Program::with_runner("script", runner.clone()));
    assert!(mixed.property(no_program_fails()).falsify("no program fails").because.contains("the script lost"));
    assert!(runner.runs() >= 3, "the empty history and both replies");
}

#[test]
fn the_profile_decides_what_a_fault_is_called() {
    let mut with_clock = Profile::BASIC;
    with_clock.own_clock = true;
    assert_eq!(scripted(1, Profile::BASIC, claims).interrupts(1).bounds(), "1 client, 1 interrupt");
    assert_eq!(scripted(1, with_clock, claims).interrupts(1).bounds(), "1 client, 1 pause");
}
