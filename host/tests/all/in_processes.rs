//! Closures that run in processes of their own.
#![cfg(all(target_os = "linux", target_arch = "x86_64", target_env = "gnu"))]

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use overtake_checker::{Options, Scenario, Verdict, check, scenario};
use overtake_models::properties;
use overtake_recipes::Environment;
use overtake_sim::program::Context;
use redis::{Commands, Connection, RedisResult};

fn in_processes() -> Scenario {
    scenario("a process").redis().in_processes()
}

/// The explanation of the violation, or `None` for a pass.
fn violation(scenario: &Scenario) -> Option<String> {
    match check(scenario, &Options::default()).unwrap().verdict {
        Verdict::Proved => None,
        Verdict::Falsified(findings) => Some(format!("{}: {}", findings[0].property, findings[0].because)),
        other => panic!("{:?}", other.why()),
    }
}

fn connect(url: &str) -> RedisResult<Connection> {
    redis::Client::open(url.replace("127.0.0.1", "localhost"))?.get_connection()
}

#[test]
fn a_client_may_block_on_another_thread() {
    // tokio's statics then hold descriptors of this process.
    tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    let add = |is_atomic: bool| {
        let client = move |host: Context| async move {
            let url = host.redis_url();
            let add = move || -> RedisResult<()> {
                let mut redis = connect(&url)?;
                if is_atomic {
                    return redis.incr("count", 1);
                }
                let count: Option<u32> = redis.get("count")?;
                redis.set("count", count.unwrap_or(0) + 1)
            };
            tokio::task::spawn_blocking(add).await.unwrap()
        };
        violation(&in_processes().clients(2, client).serializable())
    };
    assert!(add(false).unwrap().contains("serial order"));
    assert_eq!(add(true), None);
}

#[test]
fn each_client_initialises_its_own_statics() {
    static IS_INITIALISED: AtomicBool = AtomicBool::new(false);
    async fn client(host: Context) -> RedisResult<()> {
        let mut redis = connect(&host.redis_url())?;
        if !IS_INITIALISED.swap(true, Ordering::Relaxed) {
            redis.set::<_, _, ()>("count", 0)?;
        }
        redis.incr("count", 1)
    }
    assert!(violation(&in_processes().clients(2, client).serializable()).unwrap().contains("serial order"));
    assert!(!IS_INITIALISED.load(Ordering::Relaxed));
}

#[test]
fn marks_work_and_ids_reach_the_checker() {
    async fn client(host: Context) -> RedisResult<()> {
        let (mut redis, token) = (connect(&host.redis_url())?, host.unique_id());
        let acquire = redis::cmd("SET").arg(&["lock", &token, "NX", "EX", "3"]).clone();
        while acquire.query::<Option<String>>(&mut redis)?.is_none() {
            host.sleep(Duration::from_secs(1)).await;
        }
        host.mark_with("holds", &token);
        host.work("a long job").await;
        host.unmark("holds");
        redis.del("lock")
    }
    let with_work = |seconds| {
        let lock = in_processes().clients(2, client).properties(properties::lock());
        violation(&lock.longest_work(Duration::from_secs(seconds)))
    };
    assert!(with_work(5).unwrap().contains("hold the lock at the same time"));
    assert_eq!(with_work(2), None);
}

#[test]
fn choices_errors_and_panics_reach_the_checker() {
    let ending = |panics: bool| {
        let client = move |host: Context| async move {
            match host.choose(3).await {
                2 if panics => tokio::spawn(async { panic!("the third\nchoice") }).await.map_err(|_| "joined"),
                2 => Err("the third choice"),
                _ => Ok(()),
            }
        };
        violation(&in_processes().clients(1, client).properties(properties::data())).unwrap()
    };
    let (panic, error) = (ending(true), ending(false));
    assert!(panic.starts_with("no program panics") && panic.contains("the third"), "{panic}");
    assert!(error.starts_with("no program fails") && error.contains("the third choice"), "{error}");
}
