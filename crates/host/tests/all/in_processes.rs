//! Closures that run in processes of their own, on request or because they need one.
#![cfg(all(target_os = "linux", target_arch = "x86_64", target_env = "gnu"))]

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, LazyLock, Mutex, OnceLock};
use std::time::Duration;

use futures_util::FutureExt;
use overtake_checker::finding::corpus::{Replayed, replay};
use overtake_checker::story::sentences;
use overtake_checker::{Options, Scenario, Verdict, check, scenario};
use overtake_models::properties;
use overtake_recipes::Environment;
use overtake_sim::program::Context;
use redis::aio::MultiplexedConnection;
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
        violation(&scenario("a thread").redis().clients(2, client).serializable())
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

async fn connect_async(host: &Context) -> RedisResult<MultiplexedConnection> {
    redis::Client::open(host.redis_url())?.get_multiplexed_async_connection().await
}

/// Each process creates the counter once, with this command, and then adds one.
fn initialises(is_initialised: &'static AtomicBool, command: &'static str) -> Scenario {
    let client = move |host: Context| async move {
        let mut redis = connect_async(&host).await?;
        if !is_initialised.swap(true, Ordering::Relaxed) {
            redis::cmd(command).arg("count").arg(0).exec_async(&mut redis).await?;
        }
        let number: u32 = redis::cmd("INCR").arg("count").query_async(&mut redis).await?;
        let is_new: bool = redis::cmd("SADD").arg("given").arg(number).query_async(&mut redis).await?;
        assert!(is_new, "a number was given out twice");
        RedisResult::Ok(())
    };
    scenario("numbers").redis().clients(2, client).properties(properties::data())
}

#[test]
fn a_static_is_fresh_although_earlier_checks_have_written_it() {
    static IS_INITIALISED: AtomicBool = AtomicBool::new(false);
    assert_eq!(violation(&initialises(&IS_INITIALISED, "SETNX")), None);
    assert!(IS_INITIALISED.load(Ordering::Relaxed));
    let bug = || initialises(&IS_INITIALISED, "SET");
    let (checked, scenario) = (bug().check(), bug());
    let Verdict::Falsified(findings) = &checked.verdict else { panic!("{:?}", checked.verdict) };
    assert!(findings[0].because.contains("given out twice"));
    assert!(matches!(replay(&[scenario], &findings[0].trace), Ok(Replayed::Violates(_))));
}

#[test]
fn a_static_is_fresh_in_concurrent_checks() {
    static IS_INITIALISED: AtomicBool = AtomicBool::new(false);
    std::thread::scope(|scope| {
        for command in ["SET", "SETNX", "SET", "SETNX"] {
            let is_violated = move || violation(&initialises(&IS_INITIALISED, command)).is_some();
            scope.spawn(move || assert_eq!(is_violated(), command == "SET"));
        }
    });
}

#[test]
fn a_static_that_the_test_has_set_is_kept() {
    static KEY: OnceLock<&str> = OnceLock::new();
    static REDIS: OnceLock<MultiplexedConnection> = OnceLock::new();
    async fn client(host: Context) -> RedisResult<()> {
        let own = connect_async(&host).await?;
        let mut redis = REDIS.get_or_init(|| own).clone();
        redis::cmd("INCR").arg(KEY.get().expect("the test has set it")).exec_async(&mut redis).await
    }
    KEY.set("count").unwrap();
    assert_eq!(violation(&scenario("a pool").redis().clients(2, client).serializable()), None);
}

/// The client of one test reads a static of its own, while another test sets a different one.
#[test]
fn a_static_that_another_test_sets_meanwhile_is_kept() {
    use overtake_platform::{fork, statics::ledger};
    static OF_CLIENT: AtomicBool = AtomicBool::new(false);
    static OF_TEST: AtomicBool = AtomicBool::new(false);
    let initialise = || !OF_CLIENT.swap(true, Ordering::Relaxed);
    ledger::watching(initialise).1.unwrap().settle(initialise);
    ledger::watching(|| OF_TEST.store(true, Ordering::Relaxed)).1.unwrap().settle(|| OF_CLIENT.load(Ordering::Relaxed));
    let after_a_reset = || {
        ledger::reset();
        [&OF_CLIENT, &OF_TEST].map(|flag| flag.load(Ordering::Relaxed).into()).into()
    };
    assert_eq!(fork::in_child(ledger::lock_for_fork, after_a_reset).ok(), Some(vec![0, 1]));
}

#[test]
fn a_test_may_change_a_static_that_a_client_has_initialised() {
    static COMMAND: LazyLock<Mutex<&str>> = LazyLock::new(|| Mutex::new("SETNX"));
    async fn client(host: Context) -> RedisResult<()> {
        let mut redis = connect_async(&host).await?;
        let command = *COMMAND.lock().unwrap();
        redis::cmd(command).arg("count").arg(0).exec_async(&mut redis).await?;
        redis::cmd("INCR").arg("count").exec_async(&mut redis).await
    }
    let counter = || scenario("a setting").redis().clients(2, client).serializable();
    assert_eq!(violation(&counter()), None);
    *COMMAND.lock().unwrap() = "SET";
    assert!(violation(&counter()).unwrap().contains("serial order"));
}

#[test]
fn a_static_behind_another_one_is_reset_too() {
    static IS_WARM: AtomicBool = AtomicBool::new(false);
    static IS_INITIALISED: AtomicBool = AtomicBool::new(false);
    async fn client(host: Context) -> RedisResult<()> {
        if !IS_WARM.swap(true, Ordering::Relaxed) {
            host.work("warm up").await;
        }
        let mut redis = connect_async(&host).await?;
        redis::cmd("GET").arg("count").exec_async(&mut redis).await?;
        if !IS_INITIALISED.swap(true, Ordering::Relaxed) {
            redis::cmd("SET").arg("count").arg(0).exec_async(&mut redis).await?;
        }
        redis::cmd("INCR").arg("count").exec_async(&mut redis).await
    }
    assert!(violation(&scenario("two flags").redis().clients(2, client).serializable()).is_some());
}

#[test]
fn a_setup_has_fresh_statics() {
    static IS_SEEDED: AtomicBool = AtomicBool::new(false);
    async fn seeds(host: Context) -> RedisResult<()> {
        if IS_SEEDED.swap(true, Ordering::Relaxed) {
            return Ok(());
        }
        redis::cmd("SET").arg("stock").arg(5).exec_async(&mut connect_async(&host).await?).await
    }
    async fn reads(host: Context) -> RedisResult<()> {
        assert_eq!(redis::cmd("GET").arg("stock").query_async(&mut connect_async(&host).await?).await, Ok(Some(5)));
        Ok(())
    }
    assert_eq!(
        violation(&scenario("seeded").redis().setup(seeds).clients(1, reads).properties(properties::data())),
        None
    );
}

#[test]
fn a_move_does_not_hide_a_change_to_a_captured_value() {
    let flag = Arc::new(AtomicBool::new(false));
    let client = move |_| {
        flag.store(true, Ordering::Relaxed);
        async { tokio::task::spawn_blocking(|| ()).await.unwrap() }
    };
    let verdict = scenario("shared").redis().clients(1, client).properties(properties::data()).check().verdict;
    assert!(verdict.why().is_some_and(|why| why.starts_with("client changes a captured value")), "{verdict:?}");
}

#[test]
fn a_harmless_static_needs_no_process() {
    static KEY: LazyLock<String> = LazyLock::new(|| "count".into());
    async fn client(host: Context) -> RedisResult<()> {
        redis::cmd("INCR").arg(&*KEY).exec_async(&mut connect_async(&host).await?).await
    }
    let scenario = scenario("a constant").redis().clients(2, client).serializable();
    assert_eq!(violation(&scenario), None);
    assert!(!scenario.has_processes());
}

#[test]
fn tasks_and_branches_are_reordered_and_logs_are_kept() {
    async fn spawns(host: Context) {
        host.work("start").await;
        let (sender, receiver) = std::sync::mpsc::channel();
        let tasks = [1, 2].map(|task| (task, sender.clone()));
        for task in tasks.map(|(task, sender)| tokio::spawn(async move { sender.send(task).unwrap() })) {
            task.await.unwrap();
        }
        assert_eq!(receiver.recv(), Ok(1), "the second task came first");
    }
    async fn selects(host: Context) {
        host.work("start").await;
        log::info!("about to select");
        tokio::select! { () = async {} => {}, () = async {} => panic!("the second branch") }
    }
    assert!(
        violation(&in_processes().clients(1, spawns).properties(properties::data())).unwrap().contains("second task")
    );
    let checked = in_processes().clients(1, selects).properties(properties::data()).check();
    let Verdict::Falsified(findings) = &checked.verdict else { panic!("{:?}", checked.verdict) };
    let story = sentences(&checked.world, &findings[0].taken, 0).join("\n");
    assert!(findings[0].because.contains("second branch") && story.contains("about to select"), "{story}");
}

#[test]
fn libraries_have_the_same_seeds_in_every_fork() {
    async fn client(host: Context) {
        let draws = || {
            let select = async {
                let [mut first, mut second] = [0, 1].map(std::future::ready).map(FutureExt::fuse);
                futures_util::select! { it = first => it, it = second => it }
            };
            (0..8).map(|_| fastrand::u8(..)).chain(select.now_or_never()).collect::<Vec<_>>()
        };
        let drawn: Vec<_> = (0..8).map(|_| std::thread::spawn(draws).join().unwrap()).collect();
        host.mark_with("drawn", &format!("{drawn:?}"));
        host.work("work").await;
    }
    assert_eq!(violation(&scenario("seeds").redis().clients(1, client).properties(properties::data())), None);
}

#[test]
fn a_client_may_use_an_address_as_a_random_number() {
    async fn client(host: Context) {
        let blocks = [24, 200, 3000].map(|len| vec![0u8; len]);
        assert!(blocks.iter().flatten().all(|byte| *byte == 0));
        host.mark_with("drawn", &format!("{:?}", blocks.each_ref().map(|block| block.as_ptr() as usize % 9973)));
        host.work("work").await;
    }
    assert_eq!(violation(&in_processes().clients(1, client).properties(properties::data())), None);
}

#[test]
fn a_client_that_blocks_forever_does_not_end_the_test_binary() {
    let blocks = |_| async { std::thread::park() };
    let verdict = scenario("stuck").redis().clients(1, blocks).properties(properties::data()).check().verdict;
    assert!(verdict.why().is_some_and(|why| why.starts_with("client never yields")), "{verdict:?}");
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
