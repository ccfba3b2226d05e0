//! What a machine controls, and what it refuses.

use std::time::{Duration, Instant};

use overtake_checker::property::Property;
use overtake_checker::search::Limits;
use overtake_checker::story::sentences;
use overtake_checker::{Options, Scenario, Verdict, check, scenario};
use overtake_sim::program::Context;
use redis::AsyncCommands;
use tokio::sync::{Notify, mpsc, oneshot};

fn verdict(scenario: &Scenario) -> Verdict {
    check(scenario, &Options::default()).expect("the scenario makes a world").verdict
}

fn nobody_waits() -> Property {
    Property::at_rest("nobody waits forever", "", |view| match view.everybody_is_done() {
        true => Ok(()),
        false => Err("somebody does".into()),
    })
}

fn one<F: Future<Output = ()> + 'static>(program: fn(Context) -> F) -> Scenario {
    scenario("one").redis().clients(1, program).property(nobody_waits())
}

#[track_caller]
fn assert_falsified(scenario: &Scenario, because: &str) {
    match verdict(scenario) {
        Verdict::Falsified(found) if found[0].because.contains(because) => {}
        other => panic!("{other:?}"),
    }
}

#[track_caller]
fn assert_proved(scenario: &Scenario) {
    let verdict = verdict(scenario);
    assert!(matches!(verdict, Verdict::Proved), "{verdict:?}");
}

async fn connect(host: &Context) -> redis::aio::MultiplexedConnection {
    let client = redis::Client::open(host.redis_url()).unwrap();
    let patient = redis::AsyncConnectionConfig::new().set_response_timeout(None).set_connection_timeout(None);
    client.get_multiplexed_async_connection_with_config(&patient).await.unwrap()
}

#[test]
fn a_select_begins_with_either_branch() {
    async fn prefers(host: Context) {
        let (a, b) = (Notify::new(), Notify::new());
        host.work("work").await;
        a.notify_one();
        b.notify_one();
        tokio::select! {
            _ = a.notified() => {}
            _ = b.notified() => panic!("the second goes first"),
        }
    }
    assert_falsified(&one(prefers), "the second goes first");
}

#[test]
fn a_heartbeat_keeps_no_world_awake() {
    async fn waits(host: Context) {
        let mut redis = connect(&host).await;
        let beats = tokio::spawn(async move {
            let mut interval = tokio::time::interval(Duration::from_secs(1));
            loop {
                interval.tick().await;
                let _: String = redis::cmd("PING").query_async(&mut redis).await.unwrap();
            }
        });
        let (_sender, receiver) = oneshot::channel::<()>();
        let _ = receiver.await;
        beats.abort();
    }
    assert_falsified(&one(waits), "somebody does");
}

#[test]
fn a_pause_outlasts_a_lease() {
    async fn trusts_its_clock(host: Context) {
        let mut redis = connect(&host).await;
        let since = Instant::now();
        let _: () = redis.set("lease", 1).await.unwrap();
        assert!(since.elapsed() < Duration::from_secs(30), "the lease is over");
    }
    assert_proved(&one(trusts_its_clock));
    assert_falsified(&one(trusts_its_clock).interrupts(1), "the lease is over");
}

#[test]
fn a_time_out_strikes_while_a_server_is_slow() {
    async fn gives_up(host: Context) {
        let mut redis = connect(&host).await;
        let set = redis.set::<_, _, ()>("key", 1);
        match tokio::time::timeout(Duration::from_secs(1), set).await {
            Ok(done) => done.unwrap(),
            Err(_) => panic!("it took too long"),
        }
    }
    assert_proved(&one(gives_up));
    assert_falsified(&one(gives_up).pauses(1), "it took too long");
}

#[test]
fn a_retry_loop_a_channel_and_a_background_task_come_to_an_end() {
    async fn counts(host: Context) {
        let mut redis = connect(&host).await;
        let (sender, mut jobs) = mpsc::channel::<u8>(4);
        let worker = tokio::spawn(async move {
            while jobs.recv().await.is_some() {
                let _: i64 = redis::cmd("INCR").arg("done").query_async(&mut redis).await.unwrap();
            }
            redis
        });
        for job in 1..3 {
            sender.send(job).await.unwrap();
        }
        drop(sender);
        let mut redis = worker.await.unwrap();
        while redis.get::<_, i64>("done").await.unwrap() < 4 {
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
        host.mark("all");
    }
    let two = scenario("two").redis().clients(2, counts).property(nobody_waits());
    assert_proved(&two);
}

#[test]
fn who_tries_ever_more_slowly_and_connects_anew_each_time_comes_to_an_end() {
    async fn locks(host: Context) {
        let mut pause = Duration::from_millis(50);
        loop {
            let mut redis = connect(&host).await;
            if redis.set_nx("lock", 1).await.unwrap() {
                return redis.del("lock").await.unwrap();
            }
            drop(redis);
            tokio::time::sleep(pause).await;
            pause = (pause * 2).min(Duration::from_secs(1));
        }
    }
    assert_proved(&scenario("two").redis().clients(2, locks).property(nobody_waits()));
}

#[test]
fn who_asks_a_queue_again_and_again_over_new_connections_comes_to_an_end() {
    async fn pops(host: Context) {
        let mut popped: Option<(String, String)> = None;
        while popped.is_none() {
            popped = connect(&host).await.blpop("queue", 1.0).await.unwrap();
        }
    }
    async fn pushes(host: Context) {
        connect(&host).await.rpush("queue", 1).await.unwrap()
    }
    let queue = scenario("queue").redis().client("pops", pops).client("pushes", pushes);
    assert_proved(&queue.property(nobody_waits()));
}

#[test]
fn a_time_limit_that_takes_many_rounds_is_met() {
    async fn gives_up(host: Context) {
        let mut redis = connect(&host).await;
        let acquire = async {
            while !redis.set_nx::<_, _, bool>("lock", 1).await.unwrap() {
                tokio::time::sleep(Duration::from_millis(50)).await;
            }
        };
        tokio::time::timeout(Duration::from_secs(3), acquire).await.expect("it is busy");
        host.work("work").await;
        redis.del::<_, ()>("lock").await.unwrap();
    }
    let two = || scenario("two").redis().clients(2, gives_up).property(nobody_waits());
    assert_proved(&two().longest_work(Duration::from_millis(2900)));
    assert_falsified(&two().longest_work(Duration::from_millis(3100)), "it is busy");
    assert_falsified(&two().longest_work(Duration::ZERO).pauses(1), "it is busy");
}

#[test]
fn what_a_machine_does_not_have_is_said() {
    async fn elsewhere(_: Context) {
        let _ = tokio::net::TcpStream::connect("127.0.0.1:0").await;
    }
    async fn starts_a_thread(_: Context) {
        let _ = std::thread::Builder::new().spawn(|| {});
    }
    async fn needs_a_thread(_: Context) {
        let _ = tokio::task::spawn_blocking(|| {}).await;
    }
    async fn blocks(host: Context) {
        let client = redis::Client::open(host.redis_url()).unwrap();
        let _ = client.get_connection();
    }
    async fn writes_a_file(_: Context) {
        let _ = std::fs::write(std::env::temp_dir().join("orders.lock"), "mine");
    }
    assert_proved(&one(|host| async move {
        host.work("work").await;
        assert!(std::fs::read("Cargo.toml").is_ok());
    }));
    for (program, why) in [
        (one(|_| async { _ = std::fs::remove_file("job-7") }), "tried to change job-7"),
        (one(writes_a_file), "orders.lock, and the file system is not simulated"),
        (one(elsewhere), "127.0.0.1:0, which is not a simulated server"),
        (one(starts_a_thread).on_machines(overtake_host::machine), "client starts a thread"),
        (one(needs_a_thread).on_machines(overtake_host::machine), "client starts a thread"),
        (one(blocks).on_machines(overtake_host::machine), "a call that blocks its thread"),
    ] {
        match verdict(&program) {
            Verdict::NotCheckable(told) if told.contains(why) => {}
            other => panic!("{other:?}"),
        }
    }
}

#[test]
fn a_check_ends_when_its_time_is_over() {
    async fn counts_for_ever(host: Context) {
        let mut redis = connect(&host).await;
        loop {
            let count: i64 = redis.incr("count", 1).await.unwrap();
            host.mark(if count % 2 == 0 { "even" } else { "odd" });
        }
    }
    let limits = Limits { time: Some(Duration::from_millis(300)), ..Limits::default() };
    let checked = check(&one(counts_for_ever), &Options { limits, ..Options::default() }).unwrap();
    assert!(matches!(&checked.verdict, Verdict::Inconclusive(why) if why.contains("time")), "{:?}", checked.verdict);
}

#[test]
fn ids_in_any_form_are_each_clients_own() {
    async fn names_itself(host: Context) {
        let mut redis = connect(&host).await;
        let id = uuid::Uuid::new_v4();
        // Neither is the text of the id.
        let (reversed, hash) = (id.simple().to_string().chars().rev().collect::<String>(), id.as_u128() % 1_000_003);
        for key in [reversed, hash.to_string()] {
            let is_new: Option<String> =
                redis::cmd("SET").arg(key).arg(1).arg("NX").query_async(&mut redis).await.unwrap();
            assert!(is_new.is_some(), "two clients have the same id");
        }
    }
    assert_proved(&scenario("ids").redis().clients(2, names_itself).property(nobody_waits()));
}

#[test]
fn a_proof_holds_for_more_than_one_stream_of_random_numbers() {
    async fn throws_a_die(host: Context) {
        let mut redis = connect(&host).await;
        let mut bytes = [0; 8];
        getrandom::fill(&mut bytes).unwrap();
        let _: () = redis.set("die", bytes[0] % 2).await.unwrap();
        assert!(bytes[0] % 2 == 0 || bytes[1] % 2 == 0, "both are odd");
    }
    assert_falsified(&one(throws_a_die), "both are odd");
}

#[test]
fn what_is_logged_stands_in_the_counterexample() {
    async fn logs(host: Context) {
        let mut redis = connect(&host).await;
        let _: () = redis.set("key", 1).await.unwrap();
        tracing::warn!(key = "key", "about to fail");
        log::info!("the last word");
        panic!("failed");
    }
    let scenario = one(logs);
    let checked = check(&scenario, &Options::default()).unwrap();
    let Verdict::Falsified(found) = &checked.verdict else { panic!("{:?}", checked.verdict) };
    let told = sentences(&checked.world, &found[0].taken, 0).join("\n");
    assert!(told.contains("“WARN all::machine: about to fail key=\"key\"”"), "{told}");
    assert!(told.contains("“INFO all::machine: the last word”"), "{told}");
    assert_eq!(log::max_level(), log::LevelFilter::Off, "the logger of this process is not taken");
}

#[test]
fn a_panic_in_a_task_that_nobody_joins_is_found() {
    async fn spawns(host: Context) {
        tokio::spawn(async { panic!("the renewal is dead") });
        host.work("work").await;
    }
    assert_falsified(&one(spawns), "the renewal is dead");
}

#[test]
fn members_and_keys_come_in_either_order_and_lists_in_one() {
    async fn trusts(host: Context, command: &[&str]) {
        let mut redis = connect(&host).await;
        redis::pipe().sadd("a", &["a", "b"]).rpush("b", &["a", "b"]).exec_async(&mut redis).await.unwrap();
        let found: Vec<String> = redis::Cmd::new().arg(command).query_async(&mut redis).await.unwrap();
        assert_eq!(found, ["a", "b"], "another order");
    }
    assert_falsified(&one(|host| trusts(host, &["SMEMBERS", "a"])), "another order");
    assert_falsified(&one(|host| trusts(host, &["KEYS", "*"])), "another order");
    assert_proved(&one(|host| trusts(host, &["LRANGE", "b", "0", "-1"])));
}
