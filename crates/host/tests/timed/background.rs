//! Workers that are there before the other clients start, and that stop when those have ended and they are idle.

use std::io::Result;
use std::time::Duration;

use overtake_checker::scenario::Policy;
use overtake_checker::{Scenario, Verdict, scenario};
use overtake_sim::program::Context;
use tokio::time::sleep;

use super::features::{breaks, holds, secs};
use super::wire::Redis;

const ENQUEUE: &str = "LPUSH jobs order";
const COMMIT: &str = "SET order placed";

/// Takes three seconds to start, polls every seven seconds, and mails the state of the order after a delay.
async fn worker(host: Context, delay: Duration) -> Result<()> {
    sleep(secs(3)).await;
    let mut redis = Redis::connect(&host).await?;
    redis.call("SET worker ready").await?;
    loop {
        if redis.call("RPOP jobs").await? == "nil" {
            sleep(secs(7)).await;
            continue;
        }
        if !delay.is_zero() {
            sleep(delay).await;
        }
        let order = redis.call("GET order").await?;
        redis.call(&format!("RPUSH mails {order}")).await?;
    }
}

async fn send(host: Context, commands: &[&str]) -> Result<()> {
    let mut redis = Redis::connect(&host).await?;
    assert_eq!(redis.call("GET worker").await?, "ready");
    for command in commands {
        redis.call(command).await?;
    }
    Ok(())
}

/// Like `send`, for clients that also run alone in serial orders.
async fn request(host: Context, commands: &[&str]) -> Result<()> {
    let mut redis = Redis::connect(&host).await?;
    for command in commands {
        let reply = redis.call(command).await?;
        if command.starts_with("LLEN") {
            host.result(reply);
        }
    }
    Ok(())
}

fn with_worker(clients: Scenario, delay: Duration) -> Scenario {
    clients.client("worker", move |host| worker(host, delay)).background()
}

fn shop(commands: &'static [&'static str]) -> Scenario {
    with_worker(scenario("shop").redis().client("request", move |host| request(host, commands)), Duration::ZERO)
}

fn expecting_one_mail(scenario: Scenario) -> Scenario {
    scenario.final_check(|host| async move {
        assert_eq!(Redis::connect(&host).await?.call("LINDEX mails 0").await?, "placed");
        Result::Ok(())
    })
}

#[test]
fn a_job_can_run_before_its_data_is_written() {
    let finding = breaks(shop(&[ENQUEUE, COMMIT]).serializable());
    assert!(finding.trace.steps.last().unwrap().ends_with("the background workers are idle, and stop"));
    breaks(expecting_one_mail(shop(&[ENQUEUE, COMMIT])));

    let checked = shop(&[COMMIT, ENQUEUE]).serializable().deny_warnings().deny_notices().check();
    assert!(matches!(checked.verdict, Verdict::Proved), "{:?}", checked.verdict);
    let coverage = checked.coverage.unwrap();
    assert_eq!((coverage.reservation(), coverage.has_complete_run, &coverage.untested), (None, true, &vec![]));
    assert!(coverage.lines().iter().any(|line| line.starts_with("background workers are idle after 10 s")));
}

/// Looks for jobs in every fourth round only, after another request.
async fn worker_with_two_polls(host: Context) -> Result<()> {
    let mut redis = Redis::connect(&host).await?;
    for round in 1.. {
        sleep(secs(1)).await;
        redis.call("GET commands").await?;
        if round % 4 == 0 && redis.call("RPOP jobs").await? != "nil" {
            let order = redis.call("GET order").await?;
            redis.call(&format!("RPUSH mails {order}")).await?;
        }
    }
    Ok(())
}

#[test]
fn the_clients_meet_each_kind_of_poll() {
    let shop = |commands: &'static [&'static str]| {
        let clients = scenario("polls").redis().client("request", move |host| request(host, commands));
        expecting_one_mail(clients.client("worker", worker_with_two_polls).background())
    };
    breaks(shop(&[ENQUEUE, COMMIT]));
    holds(shop(&[COMMIT, ENQUEUE]));
}

#[test]
fn two_workers_can_pass_a_job_back() {
    let relay = |moves: &'static [&'static str]| {
        move |host: Context| async move {
            let mut redis = Redis::connect(&host).await?;
            loop {
                for queues in moves {
                    redis.call(&format!("RPOPLPUSH {queues}")).await?;
                }
                sleep(secs(4)).await;
            }
            #[expect(unreachable_code, reason = "this gives the block its type")]
            Result::Ok(())
        }
    };
    let clients = scenario("relay").redis().client("request", |host| request(host, &[ENQUEUE]));
    let first = clients.client("first", relay(&["jobs asked", "answered done"])).background();
    holds(first.client("second", relay(&["asked answered"])).background().serializable().deny_warnings());
}

#[test]
fn the_worker_is_ready_before_any_client_starts_and_before_any_fault() {
    let clients = || scenario("ready").redis().clients(2, |host| send(host, &[COMMIT, ENQUEUE])).spared();
    holds(expecting_one_mail(with_worker(clients(), Duration::ZERO)));
    let finding = breaks(expecting_one_mail(with_worker(clients(), Duration::ZERO)).crashes(1));
    assert_eq!(finding.property, "the check passes");

    let ordinary = clients().client("worker", |host| worker(host, Duration::ZERO));
    assert_eq!(breaks(expecting_one_mail(ordinary)).property, "no program panics");
}

#[test]
fn in_a_serial_order_the_worker_may_run_between_two_clients() {
    let clients = |commands: &'static [&'static str]| {
        with_worker(scenario("two").redis().clients(2, move |host| request(host, commands)), Duration::ZERO)
    };
    // Only a worker between the two lets the second client see a mail.
    let checked = clients(&["LLEN mails", ENQUEUE]).serializable().deny_warnings().check();
    assert!(matches!(checked.verdict, Verdict::Proved), "{:?}", checked.verdict);
    assert_eq!(checked.tested().results, ["'0', then '0'", "'0', then '1'"]);
    // No serial order lets a client see the mail of its own job.
    breaks(clients(&[ENQUEUE, "LLEN mails"]).serializable());
}

/// Reads the queue only after a signal, so a job that follows its signal can be left behind.
async fn signalled_worker(host: Context) -> Result<()> {
    let mut redis = Redis::connect(&host).await?;
    loop {
        if redis.call("RPOP signals").await? == "nil" {
            sleep(secs(1)).await;
        } else if redis.call("RPOP jobs").await? != "nil" {
            redis.call("INCR done").await?;
        }
    }
}

#[test]
fn a_job_that_is_left_in_the_queue_fits_no_serial_order() {
    let queue = |commands: &'static [&'static str]| {
        let clients = scenario("signals").redis().client("request", move |host| request(host, commands));
        clients.client("worker", signalled_worker).background().serializable()
    };
    breaks(queue(&["LPUSH signals now", ENQUEUE]));
    holds(queue(&[ENQUEUE, "LPUSH signals now"]).deny_warnings());
}

#[test]
fn the_idle_time_must_exceed_the_delay_of_a_job() {
    let clients = scenario("delayed").redis().client("request", |host| request(host, &[COMMIT, ENQUEUE]));
    let delayed = expecting_one_mail(with_worker(clients, secs(15)));
    breaks(delayed.clone());
    holds(delayed.idle_time(secs(20)));
}

#[test]
fn cheap_schedules_and_bounded_preemptions_begin_after_the_warm_up() {
    let mut policy = Policy::default();
    policy.long_grid_of_closures = 0;
    breaks(shop(&[ENQUEUE, COMMIT]).serializable().with_policy(policy.clone()));
    holds(shop(&[COMMIT, ENQUEUE]).serializable().with_policy(policy));
    breaks(shop(&[ENQUEUE, COMMIT]).serializable().preemptions(1));
    holds(shop(&[ENQUEUE, COMMIT]).serializable().preemptions(0));
}

#[test]
fn a_paused_worker_is_not_idle() {
    holds(expecting_one_mail(shop(&[COMMIT, ENQUEUE])).longest_pause(secs(12)));
}

#[test]
fn mistakes_are_named() {
    let mistake = |scenario: Scenario| scenario.serializable().world().expect_err("the scenario is invalid");
    assert!(mistake(with_worker(scenario("alone").redis(), Duration::ZERO)).contains("only background workers"));
    assert!(mistake(shop(&[COMMIT]).idle_time(Duration::ZERO)).contains("passes 0 to `.idle_time"));
    let plain = scenario("plain").redis().clients(2, |host| request(host, &[COMMIT]));
    assert!(mistake(plain.idle_time(secs(1))).contains("has no background worker"));
}
