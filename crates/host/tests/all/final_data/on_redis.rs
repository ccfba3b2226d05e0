use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::{Duration, SystemTime};

use overtake_checker::hunt::{Hunt, Sampling, Strategy, hunt_with};
use overtake_checker::{Options, Scenario, check, scenario};
use overtake_sim::program::Context;
use overtake_sim::stores::Redis;
use redis::aio::MultiplexedConnection;
use redis::{FromRedisValue, RedisResult};
use tokio::time::sleep;

use super::*;

const SECOND: Duration = Duration::from_secs(1);

struct Connection(MultiplexedConnection);

impl Connection {
    async fn open(host: &Context) -> RedisResult<Self> {
        let config = redis::AsyncConnectionConfig::new().set_response_timeout(None);
        let client = redis::Client::open(host.redis_url())?;
        Ok(Self(client.get_multiplexed_async_connection_with_config(&config).await?))
    }

    async fn ask<T: FromRedisValue>(&mut self, command: &str) -> RedisResult<T> {
        let words: Vec<_> = command.split(' ').collect();
        redis::cmd(words[0]).arg(&words[1..]).query_async(&mut self.0).await
    }

    async fn run(&mut self, command: &str) -> RedisResult<()> {
        self.ask::<redis::Value>(command).await.map(drop)
    }

    async fn next(&mut self, read: &str) -> RedisResult<i64> {
        Ok(self.ask::<Option<i64>>(read).await?.unwrap_or(0) + 1)
    }

    async fn try_lock(&mut self, token: &str) -> RedisResult<bool> {
        Ok(self.ask::<Option<String>>(&format!("SET lock {token} NX PX 30000")).await?.is_some())
    }
}

/// Sends the commands, in which `{id}` is a UUID.
async fn sends(host: Context, commands: &str) -> RedisResult<()> {
    let mut redis = Connection::open(&host).await?;
    for command in commands.split("; ") {
        let id = if command.contains("{id}") { uuid::Uuid::new_v4().to_string() } else { String::new() };
        redis.run(&command.replace("{id}", &id)).await?;
    }
    Ok(())
}

/// Reads a number, and writes its successor in the place of `{n}`.
async fn updates(host: Context, read: &str, write: &str) -> RedisResult<()> {
    let mut redis = Connection::open(&host).await?;
    let next = redis.next(read).await?;
    redis.run(&write.replace("{n}", &next.to_string())).await
}

fn two(commands: &'static str) -> Scenario {
    scenario("two clients").redis().clients(2, move |host| sends(host, commands))
}

fn racy(read: &'static str, write: &'static str) -> Scenario {
    scenario("a racy counter").redis().clients(2, move |host| updates(host, read, write))
}

fn counter_is(expected: i64) -> impl Fn(Context) -> std::pin::Pin<Box<dyn Future<Output = Result<(), String>>>> {
    move |host| {
        Box::pin(async move {
            let count = async { Connection::open(&host).await?.next("GET n").await };
            let count = count.await.map_err(|error| error.to_string())? - 1;
            tracing::info!("the counter is {count}");
            if count == expected { Ok(()) } else { Err("wrong count".into()) }
        })
    }
}

#[test]
fn a_lost_update_is_found_in_each_type() {
    let because = violates(SERIAL, racy("GET n", "SET n {n}").serializable());
    assert_contains(&because, "the nearest is client 1, then client 2:\n  n is \"1\", and would be \"2\"\n");
    assert_contains(&because, "--ignore PATTERN");
    violates(SERIAL, racy("GET n", "SET n {n} EX 60").serializable());
    violates(SERIAL, racy("HGET h n", "HSET h n {n}").serializable());
    violates(SERIAL, racy("ZSCORE z n", "ZADD z {n} n").serializable());
    violates(SERIAL, racy("LLEN l", "RPUSH l {n}").serializable());
    violates(SERIAL, racy("GET n", "SET n 000000000{n}").serializable());
    passes(two("INCR n").serializable());
    passes(two("INCR n; EXPIRE n 60").serializable());
}

#[test]
fn bytes_that_are_not_text_are_compared() {
    let client = async |host: Context| {
        let mut redis = Connection::open(&host).await?;
        let byte = redis.ask::<Option<Vec<u8>>>("GET n").await?.map_or(0x80, |bytes| bytes[0] + 1);
        redis::cmd("SET").arg("n").arg(&[byte]).exec_async(&mut redis.0).await
    };
    assert_contains(&violates(SERIAL, scenario("bytes").redis().clients(2, client).serializable()), r#""\x81""#);
}

#[test]
fn different_programs_are_tried_in_each_order() {
    let pair = |first, second| {
        let servers = scenario("two programs").redis().serializable();
        servers.client("a", move |host| sends(host, first)).client("b", move |host| sends(host, second))
    };
    passes(pair("RPUSH x a", "RPUSH x b"));
    passes(pair("SADD x a; SADD y a", "SADD x b; SADD y b"));
    violates(SERIAL, pair("SET x a; SET y a", "SET x b; SET y b"));
}

#[test]
fn ignored_data_is_not_compared() {
    let assumptions = passes(racy("GET stats:n", "SET stats:n {n}").ignoring("stats:*").serializable());
    assert_contains(&assumptions, "a serial order may differ in: \"stats:*\"");
    passes(racy("HGET h n", "HSET h n {n}").serializable().ignoring("h.n"));
    violates(SERIAL, racy("HGET h n", "HSET h n {n}").serializable().ignoring("h.m").ignoring("n"));
}

#[test]
fn a_client_that_left_no_write_may_be_omitted() {
    let try_lock = |attempts: bool| {
        scenario("a try-lock").redis().serializable().clients(2, move |host: Context| async move {
            let mut redis = Connection::open(&host).await?;
            if attempts {
                redis.run("INCR attempts").await?;
            }
            if redis.try_lock(&uuid::Uuid::new_v4().to_string()).await? {
                let next = redis.next("GET n").await?;
                redis.run(&format!("SET n {next}")).await?;
                redis.run("DEL lock").await?;
            }
            RedisResult::Ok(())
        })
    };
    assert_contains(&passes(try_lock(false)), "left no write");
    violates(SERIAL, try_lock(true));
    passes(try_lock(true).ignoring("attempts"));
    let optimistic = async |host: Context| {
        let mut redis = Connection::open(&host).await?;
        redis.run("WATCH n").await?;
        let next = redis.next("GET n").await?;
        redis::pipe().atomic().set("n", next).exec_async(&mut redis.0).await
    };
    passes(scenario("one attempt").redis().clients(2, optimistic).serializable());
}

#[test]
fn a_write_after_the_lease_must_be_refused() {
    let locked = |script: &'static str| {
        scenario("a lease").redis().key_expiries(1).serializable().clients(2, move |host: Context| async move {
            let (mut redis, token) = (Connection::open(&host).await?, uuid::Uuid::new_v4().to_string());
            if redis.try_lock(&token).await? {
                let next = redis.next("GET n").await?;
                redis::cmd("EVAL").arg(script).arg(0).arg(token).arg(next).exec_async(&mut redis.0).await?;
            }
            RedisResult::Ok(())
        })
    };
    violates(SERIAL, locked("redis.call('set', 'n', ARGV[2]) redis.call('del', 'lock')"));
    passes(locked(
        "if redis.call('get', 'lock') == ARGV[1] then redis.call('set', 'n', ARGV[2]) redis.call('del', 'lock') end",
    ));
}

#[test]
fn a_client_may_declare_that_it_skipped() {
    let client = |marks: bool| {
        move |host: Context| async move {
            let mut redis = Connection::open(&host).await?;
            redis.run("SET seen 1").await?;
            if redis.try_lock("x").await? {
                redis.run("INCR n").await?;
                redis.run("DEL lock").await?;
            } else if marks {
                host.mark("skipped");
            }
            RedisResult::Ok(())
        }
    };
    violates(SERIAL, scenario("unmarked").redis().clients(2, client(false)).serializable());
    passes(scenario("marked").redis().clients(2, client(true)).serializable());
}

#[test]
fn a_failed_client_counts_wholly_or_not_at_all() {
    passes(two("INCR n").may_fail().connection_losses(1).serializable());
    passes(two("INCR n").crashes(1).restarts(1).serializable());
    let because = violates(SERIAL, two("DECR from; INCR to").crashes(1).serializable());
    assert_contains(&because, "no serial order");
}

#[test]
fn ids_and_tokens_are_incidental() {
    assert_contains(&passes(two("SET job:{id} new; RPUSH log {id}; XADD s * by {id}").serializable()), "generated ids");
    let retrying = |is_atomic: bool| {
        scenario("tokens").redis().long_waits(0).serializable().clients(2, move |host: Context| async move {
            let mut redis = Connection::open(&host).await?;
            loop {
                let token = format!("t{:016x}", getrandom::u64().unwrap());
                redis.run(if is_atomic { "WATCH h" } else { "PING" }).await?;
                let next = redis.next("HGET h n").await?;
                let mut write = redis::pipe();
                write.atomic().hset("h", "n", next).hset("h", "etag", &token).sadd("etags", &token);
                if write.query_async::<Option<redis::Value>>(&mut redis.0).await?.is_some() {
                    return RedisResult::Ok(());
                }
            }
        })
    };
    assert_contains(&passes(retrying(true)), "values that depend on chance or the clock (etags, h)");
    violates(SERIAL, retrying(false));
}

fn unix_millis() -> u128 {
    SystemTime::now().duration_since(SystemTime::UNIX_EPOCH).unwrap().as_millis()
}

#[test]
fn the_time_of_a_write_is_incidental() {
    let stamps = |commands: fn(u128) -> String| {
        scenario("stamps").redis().serializable().clients(2, move |host: Context| async move {
            host.work("prepare").await;
            sends(host, &commands(unix_millis())).await
        })
    };
    assert_contains(&passes(stamps(|now| format!("RPUSH log at:{now}"))), "timestamps (log)");
    passes(stamps(|now| format!("SET last {}h{}m", now / 3_600_000 % 24, now / 60_000 % 60)));
    passes(stamps(|now| format!("INCR visits:{}", now / 86_400_000)));
    let extends = async |host: Context| {
        let mut redis = Connection::open(&host).await?;
        let until = redis.ask::<Option<u64>>("GET until").await?.map_or_else(unix_millis, u128::from);
        redis.run(&format!("SET until {}", until + 60_000)).await
    };
    violates(SERIAL, scenario("a subscription").redis().clients(2, extends).serializable());
}

#[test]
fn orders_that_do_not_end_are_skipped() {
    let pair = |first, second| {
        let servers = scenario("a queue").redis().serializable();
        servers.client("a", move |host| sends(host, first)).client("b", move |host| sends(host, second))
    };
    passes(pair("BLPOP jobs 0; INCR done", "RPUSH jobs x"));
    let message = refusal(pair("RPUSH x 1; BLPOP y 0", "RPUSH y 1; BLPOP x 0"));
    assert_contains(&message, "no serial order ends");
}

#[test]
fn clients_that_never_end_prove_nothing() {
    let endless = scenario("a worker").redis().horizon(3 * SECOND).clients(1, async |host: Context| {
        while sends(host.clone(), "INCR n").await.is_ok() {
            sleep(SECOND).await;
        }
    });
    assert_contains(&refusal(endless.clone().serializable()), "they never have");
    passes(endless.serializable_if_it_applies());
}

#[test]
fn the_check_sees_each_final_state() {
    let because = violates(CHECK, racy("GET n", "SET n {n}").final_check(counter_is(2)));
    assert_contains(&because, "the check ended with the error “wrong count”\n  | INFO");
    assert_contains(&because, "the counter is 1");
    passes(two("INCR n").final_check(counter_is(7)).final_check(counter_is(2)));
    violates(CHECK, two("INCR n").crashes(1).final_check(counter_is(2)));
    assert_contains(
        &violates(CHECK, two("INCR n").final_check(async |_| panic!("no") as ())),
        "the check panicked: no",
    );
    assert_contains(&violates(CHECK, two("INCR n").final_check(|host| sends(host, "BLPOP x 0"))), "never ends");
}

#[test]
fn the_check_does_not_take_the_clients_ids_for_its_own() {
    passes(two("SADD ids {id}").final_check(async |host: Context| {
        sends(host.clone(), "SADD ids {id}").await?;
        assert_eq!(Connection::open(&host).await?.ask::<i64>("SCARD ids").await?, 3);
        RedisResult::Ok(())
    }));
}

#[test]
fn the_check_runs_after_the_clients_timestamps() {
    let writes = async |host: Context| {
        sleep(5 * SECOND).await;
        sends(host, &format!("SET at {}", unix_millis())).await
    };
    passes(scenario("a stamp").redis().clients(1, writes).final_check(async |host: Context| {
        assert!(u128::from(Connection::open(&host).await?.ask::<u64>("GET at").await?) <= unix_millis());
        RedisResult::Ok(())
    }));
}

#[test]
fn a_check_that_cannot_be_run_is_not_a_pass() {
    let message = refusal(two("INCR n").final_check(async |_| drop(std::process::Command::new("true").status())));
    assert_contains(&message, "while checking \"the check\"");
    let message = refusal(two("INCR n").final_check(async |host: Context| drop(host.mongodb_url())));
    assert_contains(&message, "missing server");
}

#[test]
fn the_setup_leaves_the_initial_data() {
    let base = two("INCR n").setup(|host| sends(host, "INCRBY n 10"));
    passes(base.clone().final_check(counter_is(12)).serializable());
    passes(base.clone().with_redis([Redis::default().with("n", "100")]).final_check(counter_is(112)));
    violates(CHECK, base.final_check(counter_is(2)));
    violates(SERIAL, racy("GET n", "SET n {n}").setup(|host| sends(host, "SET n 5")).serializable());
}

#[test]
fn the_setup_runs_once_for_all_clones() {
    static RUNS: AtomicUsize = AtomicUsize::new(0);
    let base = two("INCR n").serializable().setup(|host| {
        RUNS.fetch_add(1, Ordering::Relaxed);
        sends(host, "SET n 1")
    });
    assert_eq!(RUNS.load(Ordering::Relaxed), 0);
    base.world().unwrap();
    let runs = RUNS.load(Ordering::Relaxed);
    passes(base.clone().crashes(1));
    assert_eq!(RUNS.load(Ordering::Relaxed), runs);
}

#[test]
fn hunts_use_all_three() {
    let violated = |scenario: &Scenario, strategy| {
        let (folder, mut sampling) = (tempfile::tempdir().unwrap(), Sampling::default());
        sampling.strategy = strategy;
        let plan = Hunt {
            scenario,
            repair: None,
            seed: 1,
            from: 0,
            runs: Some(50),
            time: None,
            threads: 2,
            folder: folder.path().into(),
            command: "overtake hunt".into(),
            stop: Default::default(),
            watched: Default::default(),
            shrink: None,
        };
        !hunt_with(&plan, &sampling).unwrap().0.findings.is_empty()
    };
    for strategy in [Strategy::Random, Strategy::Timed] {
        for (base, is_racy) in [(racy("GET n", "SET n {n}"), true), (two("INCR n"), false)] {
            let base = base.setup(|host| sends(host, "SET n 5"));
            assert_eq!(violated(&base.clone().serializable(), strategy), is_racy);
            assert_eq!(violated(&base.final_check(counter_is(7)), strategy), is_racy);
        }
    }
}

/// Each client waits for the lock, and writes the time beside the count.
fn locked_counter(clients: usize, is_locked: bool) -> Scenario {
    let client = move |host: Context| async move {
        let mut redis = Connection::open(&host).await?;
        let token = uuid::Uuid::new_v4().to_string();
        while is_locked && !redis.try_lock(&token).await? {
            sleep(SECOND).await;
        }
        let next = redis.next("HGET h n").await?;
        sleep(SECOND / 10).await;
        redis.run(&format!("HSET h n {next} at {}", unix_millis())).await?;
        redis.run("DEL lock").await
    };
    scenario("a lock").redis().setup(|host| sends(host, "HSET h n 5")).clients(clients, client).serializable()
}

#[test]
fn waiting_for_a_lock_is_serial() {
    passes(locked_counter(2, true));
    passes(locked_counter(3, true).long_waits(0));
    violates(SERIAL, locked_counter(3, false));
}

#[test]
fn a_pause_beyond_the_lease_loses_an_update() {
    violates(SERIAL, locked_counter(2, true).long_waits(0).longest_pause(40 * SECOND));
}

#[test]
fn margins_use_all_three() {
    let base = racy("GET n", "SET n {n}").setup(|host| sends(host, "SET n 5"));
    for scenario in [base.clone().serializable(), base.final_check(counter_is(7))] {
        assert!(scenario.margin().pause.counterexample().is_some());
    }
}

#[test]
fn serial_orders_reuse_the_runs_of_the_search() {
    let runs = |scenario: Scenario| check(&scenario, &Options::default()).unwrap().program_runs;
    let base = two("INCR n; INCR m");
    assert_eq!(runs(base.clone().serializable()), runs(base.property(overtake_checker::property::no_program_panics())));
}

#[test]
fn the_setup_leaves_ttls_and_ids_but_no_connections() {
    let setup = async |host: Context| {
        sends(host.clone(), "SET short 1 PX 1000; SET long 1 PX 5000; SADD ids {id}").await?;
        sleep(2 * SECOND).await;
        sends(host, "SELECT 3; WATCH long; MULTI").await
    };
    let client = async |host: Context| {
        let mut redis = Connection::open(&host).await?;
        assert_eq!((redis.ask("PTTL short").await?, redis.ask("PTTL long").await?), (-2, 3000));
        assert_eq!(redis.ask::<i64>(&format!("SADD ids {}", uuid::Uuid::new_v4())).await?, 1);
        redis.run("SMEMBERS ids").await
    };
    // The TTLs are exact only while requests take no time.
    let mut frozen = overtake_checker::scenario::Policy::default();
    frozen.moving_runs = 0;
    let leftovers = scenario("leftovers").redis().setup(setup).clients(2, client).with_policy(frozen);
    passes(leftovers.long_waits(0).serializable());
}

#[test]
fn a_setup_that_does_not_succeed_is_an_error() {
    let base = two("INCR n").serializable();
    let message = refusal(base.clone().setup(async |_| {
        tracing::warn!("no schema");
        Err("gave up")
    }));
    assert_contains(&message, "setup failed\n  the setup of \"two clients\" ended with the error “gave up”\n");
    assert_contains(&message, "no schema");
    assert_contains(&refusal(base.clone().setup(|host| sends(host, "BLPOP x 0"))), "never ends: it waits for");
    let endless = async |host: Context| {
        let mut redis = Connection::open(&host).await?;
        while redis.ask::<i64>("INCR n").await? > 0 {}
        RedisResult::Ok(())
    };
    assert_contains(&refusal(base.setup(endless)), "has not ended within");
}

#[test]
fn a_request_is_executed_although_its_connection_closes_at_once() {
    let fires_and_forgets = async |host: Context| {
        let mut redis = std::net::TcpStream::connect(host.redis_url().trim_start_matches("redis://")).unwrap();
        std::io::Write::write_all(&mut redis, b"*2\r\n$4\r\nINCR\r\n$1\r\nn\r\n").unwrap();
    };
    passes(scenario("no reply").redis().clients(2, fires_and_forgets).final_check(counter_is(2)));
}

#[test]
fn a_client_that_resets_a_counter_and_restores_its_value_has_written() {
    let seeds = |create: &'static str| {
        let client = move |host: Context| async move {
            let mut redis = Connection::open(&host).await?;
            if !redis.ask::<bool>("EXISTS n").await? {
                redis.run(create).await?;
            }
            redis.run("INCR n").await
        };
        scenario("a seeded counter").redis().clients(2, client).serializable()
    };
    for reset in ["SET n 0", "SET n 0 EX 60", "SETEX n 60 0", "MSET n 0 lt 0", "GETSET n 0", "DEL n"] {
        violates(SERIAL, seeds(reset));
    }
    passes(seeds("SETNX n 0"));
}

#[test]
fn a_removal_that_finds_nothing_while_its_value_is_borrowed_is_lost() {
    let with = |[create, borrow, remove]: [&'static str; 3]| {
        let setup = move |host: Context| async move { Connection::open(&host).await?.run(create).await };
        let borrows = move |host: Context| async move {
            let mut redis = Connection::open(&host).await?;
            match redis.ask::<bool>(borrow).await? {
                true => redis.run(create).await,
                false => Ok(()),
            }
        };
        let removes = move |host: Context| async move { Connection::open(&host).await?.run(remove).await };
        scenario("a token").redis().setup(setup).client("user", borrows).client("admin", removes).serializable()
    };
    violates(SERIAL, with(["SET token t", "DEL token", "DEL token"]));
    violates(SERIAL, with(["SADD tokens t", "SREM tokens t", "SREM tokens t"]));
    violates(SERIAL, with(["RPUSH jobs a", "LREM jobs 1 a", "LREM jobs 0 a"]));
    passes(with(["SET token t", "DEL token", "DEL other"]));
}

#[test]
fn a_decrement_undoes_an_increment_whatever_came_between() {
    let tries_once = async |host: Context| {
        let mut redis = Connection::open(&host).await?;
        if redis.ask::<i64>("INCR busy").await? == 1 {
            redis.run("INCR jobs").await?;
        }
        redis.run("DECR busy").await
    };
    assert_contains(&passes(scenario("a gauge").redis().clients(2, tries_once).serializable()), "left no write");
}
