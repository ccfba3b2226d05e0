//! Queues, subscriptions, transactions and scripts over the `redis` crate, inside worlds.

use std::time::Duration;

use futures_util::StreamExt;
use overtake_checker::property::Property;
use overtake_checker::{Options, Scenario, Verdict, check, scenario};
use overtake_sim::program::Context;
use overtake_sim::stores::redis::Reply;
use overtake_sim::world::View;
use redis::aio::MultiplexedConnection;
use redis::streams::{StreamAutoClaimOptions, StreamAutoClaimReply, StreamReadOptions, StreamReadReply};
use redis::{AsyncCommands, AsyncConnectionConfig, RedisResult, Script};

async fn connect(host: &Context) -> RedisResult<MultiplexedConnection> {
    // Who waits for others must not give up after half a second, as the crate does by itself.
    let config = AsyncConnectionConfig::new().set_response_timeout(None);
    redis::Client::open(host.redis_url())?.get_multiplexed_async_connection_with_config(&config).await
}

fn proved(scenario: Scenario) {
    let checked = check(&scenario, &Options::default()).unwrap();
    assert!(matches!(checked.verdict, Verdict::Proved), "{:?}", checked.verdict);
}

fn refuted(scenario: Scenario, property: &str) {
    let verdict = check(&scenario, &Options::default()).unwrap().verdict;
    let Verdict::Falsified(found) = verdict else { panic!("{property} should not hold: {verdict:?}") };
    assert_eq!(found[0].property, property);
}

fn ask(view: &View<'_>, command: &[&str]) -> Reply {
    view.stores().redis[0].ask(command)
}

fn marked(view: &View<'_>, name: &str) -> usize {
    view.clients().filter(|client| client.is_marked(name)).count()
}

fn at_most_one(name: &'static str) -> Property {
    Property::always("at most one", "", move |view| match marked(view, name) {
        0 | 1 => Ok(()),
        n => Err(format!("{n} clients")),
    })
}

fn everybody_ends() -> Property {
    Property::eventually("everybody ends", "", |view| view.everybody_is_done()).seen_to_fail()
}

#[test]
fn one_of_those_who_wait_gets_the_item() {
    async fn pushes(host: Context) -> RedisResult<()> {
        connect(&host).await?.rpush("queue", "job").await
    }
    async fn pops(host: Context) -> RedisResult<()> {
        let popped: Option<(String, String)> = connect(&host).await?.blpop("queue", 1.0).await?;
        if popped.is_some() {
            host.mark("got it");
        }
        Ok(())
    }
    let got = Property::sometimes("somebody gets it", |view| marked(view, "got it") == 1);
    let missed = Property::sometimes("nobody waits for long enough", |view| {
        view.everybody_is_done() && ask(view, &["LLEN", "queue"]) == Reply::Int(1)
    });
    let queue = scenario("queue").redis().client("producer", pushes).clients(2, pops);
    proved(queue.properties([at_most_one("got it"), got, missed]));
}

#[test]
fn a_message_reaches_those_who_listen_by_then() {
    async fn publishes(host: Context) -> RedisResult<()> {
        connect(&host).await?.publish("news", "now").await
    }
    async fn listens(host: Context) -> RedisResult<()> {
        let mut pubsub = redis::Client::open(host.redis_url())?.get_async_pubsub().await?;
        pubsub.subscribe("news").await?;
        let message = pubsub.on_message().next().await.expect("the connection stays");
        host.mark_with("heard", &message.get_payload::<String>()?);
        Ok(())
    }
    let heard = Property::sometimes("it is heard", |view| marked(view, "heard") == 1);
    let always = Property::at_rest("it is heard in any case", "", |view| match marked(view, "heard") {
        1 => Ok(()),
        _ => Err("it was published before somebody listened".into()),
    });
    let news = || scenario("news").redis().client("publisher", publishes).client("listener", listens);
    refuted(news().properties([heard, always]), "it is heard in any case");
}

#[test]
fn whoever_has_subscribed_comes_to_its_end() {
    async fn subscribes(host: Context) -> RedisResult<()> {
        redis::Client::open(host.redis_url())?.get_async_pubsub().await?.subscribe("news").await
    }
    scenario("a subscription").redis().pauses(0).clients(1, subscribes).property(everybody_ends()).prove();
}

/// Its replica takes over, and lacks what was written last. Who listened or waited there hears of it.
#[test]
fn a_failover_loses_writes_and_connections() {
    async fn pushes(host: Context) -> RedisResult<()> {
        let () = connect(&host).await?.rpush("queue", "job").await?;
        host.mark("pushed");
        Ok(())
    }
    async fn listens(host: Context) -> RedisResult<()> {
        let mut pubsub = redis::Client::open(host.redis_url())?.get_async_pubsub().await?;
        pubsub.subscribe("news").await?;
        while pubsub.on_message().next().await.is_some() {}
        host.mark("cut off");
        Ok(())
    }
    let failing = || scenario("a failover").redis().pauses(0).client("producer", pushes).may_fail().failovers(1);
    let kept = Property::at_rest("the job is there", "", |view| match ask(view, &["LLEN", "queue"]) {
        Reply::Int(1) => Ok(()),
        _ if marked(view, "pushed") == 0 => Ok(()),
        _ => Err("it was acknowledged, and is gone".into()),
    });
    refuted(failing().property(kept), "the job is there");
    let stays = Property::always("the connection stays", "", |view| match marked(view, "cut off") {
        0 => Ok(()),
        _ => Err("it was cut".into()),
    });
    refuted(failing().client("listener", listens).property(stays), "the connection stays");
}

/// An error would be no answer: a real server may know the command.
#[test]
fn an_unknown_command_ends_the_check_with_its_name() {
    async fn counts(host: Context) -> RedisResult<()> {
        let _: RedisResult<()> =
            redis::cmd("PFADD").arg("visitors").arg("me").query_async(&mut connect(&host).await?).await;
        Ok(())
    }
    async fn calls(host: Context) -> RedisResult<()> {
        let script = Script::new("return redis.pcall('PFCOUNT', KEYS[1])");
        let _: RedisResult<i64> = script.key("visitors").invoke_async(&mut connect(&host).await?).await;
        Ok(())
    }
    for (one, name) in [
        (scenario("a counter").redis().clients(1, counts).property(everybody_ends()), "PFADD"),
        (scenario("a script").redis().clients(1, calls).property(everybody_ends()), "PFCOUNT"),
    ] {
        match check(&one, &Options::default()).unwrap().verdict {
            Verdict::NotCheckable(why) if why.contains("does not know") && why.contains(name) => {}
            other => panic!("{other:?}"),
        }
    }
}

/// A heartbeat's calls, again and again, do not keep the server from serving the pop.
#[test]
fn a_pop_is_served_beside_a_heartbeat() {
    async fn works(host: Context) -> RedisResult<()> {
        let endless = redis::AsyncConnectionConfig::new().set_response_timeout(None);
        let client = redis::Client::open(host.redis_url())?;
        let mut pops = client.get_multiplexed_async_connection_with_config(&endless).await?;
        let mut beats = connect(&host).await?;
        let heart = tokio::spawn(async move {
            loop {
                tokio::time::sleep(Duration::from_secs(5)).await;
                let _: RedisResult<()> = beats.set("heartbeat", 1).await;
            }
        });
        let _: (String, String) = pops.brpop("jobs", 0.0).await?;
        heart.abort();
        Ok(())
    }
    async fn gives(host: Context) -> RedisResult<()> {
        connect(&host).await?.lpush("jobs", 1).await
    }
    let queue = scenario("a pop").redis().pauses(0).client("worker", works).client("producer", gives);
    queue.property(everybody_ends()).prove();
}

/// The copy is there for five minutes, whatever its writer does meanwhile.
#[test]
fn what_is_left_behind_is_there_at_the_end() {
    let fills = async |host: Context| connect(&host).await?.set_ex::<_, _, ()>("copy", "old", 300).await;
    let fresh = Property::at_rest("the copy is fresh", "", |view| match view.redis("copy").as_deref() {
        Some("old") => Err("it is old".into()),
        _ => Ok(()),
    });
    refuted(
        scenario("a copy").redis().pauses(0).key_expiries(0).clients(1, fills).property(fresh),
        "the copy is fresh",
    );
}

/// Real processes lock the rows of a set in an order of their own, each.
#[test]
fn each_process_has_its_own_order_of_hash_maps() {
    async fn locks(host: Context) -> RedisResult<()> {
        let mut redis = connect(&host).await?;
        let rows = std::collections::HashSet::from(["a", "b"]);
        for row in &rows {
            while !redis.set_nx::<_, _, bool>(row, 1).await? {
                tokio::time::sleep(Duration::from_secs(1)).await;
            }
        }
        for row in &rows {
            redis.del::<_, ()>(row).await?;
        }
        Ok(())
    }
    let both = scenario("both rows").redis().pauses(0).clients(2, locks);
    refuted(both.property(everybody_ends()), "everybody ends");
}

/// The key of a payment has the minute in it, and a second try a second later may fall into the next.
#[test]
fn a_minute_may_turn_between_two_tries() {
    async fn pays(host: Context) -> RedisResult<()> {
        let mut redis = connect(&host).await?;
        for _ in 0..2 {
            let now = std::time::SystemTime::now().duration_since(std::time::UNIX_EPOCH).expect("after 1970");
            if redis.set_nx(format!("paid:{}", now.as_secs() / 60), 1).await? {
                redis.incr::<_, _, ()>("charged", 1).await?;
            }
            tokio::time::sleep(Duration::from_secs(1)).await;
        }
        Ok(())
    }
    let once = Property::always("charged once", "", |view| match view.redis("charged").as_deref() {
        None | Some("1") => Ok(()),
        charged => Err(format!("{charged:?}")),
    });
    refuted(scenario("a payment").redis().pauses(0).clients(1, pays).property(once), "charged once");
}

#[test]
fn a_watched_counter_loses_nothing_and_another_does() {
    async fn adds(host: Context, watches: bool) -> RedisResult<()> {
        let mut redis = connect(&host).await?;
        loop {
            if watches {
                redis::cmd("WATCH").arg("counter").exec_async(&mut redis).await?;
            }
            let count: i64 = redis.get::<_, Option<i64>>("counter").await?.unwrap_or_default();
            let mut change = redis::pipe();
            let done: Option<()> = change.atomic().set("counter", count + 1).ignore().query_async(&mut redis).await?;
            if done.is_some() {
                return Ok(());
            }
        }
    }
    let counted = || {
        Property::at_rest("nothing is lost", "", |view| match view.redis("counter").as_deref() {
            Some("2") => Ok(()),
            count => Err(format!("the counter is {count:?}")),
        })
    };
    let counts = Property::sometimes("they count", |view| view.redis("counter").as_deref() == Some("2"));
    proved(scenario("watched").redis().clients(2, |host| adds(host, true)).properties([counted(), counts]));
    refuted(
        scenario("not watched").redis().clients(2, |host| adds(host, false)).property(counted()),
        "nothing is lost",
    );
}

#[test]
fn a_script_releases_only_its_own_lock() {
    async fn holds(host: Context) -> RedisResult<()> {
        let mut redis = connect(&host).await?;
        let me = uuid::Uuid::new_v4().to_string();
        let set = redis::cmd("SET").arg("lock").arg(&me).arg("NX").arg("PX").arg(1000).to_owned();
        if set.query_async::<Option<String>>(&mut redis).await?.is_none() {
            return Ok(());
        }
        let release =
            Script::new("if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end return 0");
        let released: i64 = release.key("lock").arg(&me).invoke_async(&mut redis).await?;
        host.mark(if released == 1 { "released" } else { "came too late" });
        Ok(())
    }
    let gone = Property::at_rest("nothing is left", "", |view| match ask(view, &["EXISTS", "lock"]) {
        Reply::Int(0) => Ok(()),
        _ => Err("the lock is still there".into()),
    });
    let released = Property::sometimes("it is released", |view| marked(view, "released") == 1);
    let late = Property::sometimes("it had expired", |view| marked(view, "came too late") == 1);
    proved(scenario("script").redis().clients(2, holds).key_expiries(1).properties([gone, released, late]));
}

#[test]
fn what_a_dead_consumer_leaves_is_claimed() {
    async fn consumes(host: Context) -> RedisResult<()> {
        let mut redis = connect(&host).await?;
        let me = uuid::Uuid::new_v4().to_string();
        let created: RedisResult<()> = redis.xgroup_create_mkstream("jobs", "workers", "0").await;
        if created.is_ok() {
            redis.xadd::<_, _, _, _, ()>("jobs", "1-1", &[("job", "once")]).await?;
        }
        let options = StreamReadOptions::default().group("workers", &me).count(1);
        let read: Option<StreamReadReply> = redis.xread_options(&["jobs"], &[">"], &options).await?;
        let mut found = read.is_some_and(|read| !read.keys.is_empty());
        if !found {
            let options = StreamAutoClaimOptions::default().count(1);
            let claimed: StreamAutoClaimReply =
                redis.xautoclaim_options("jobs", "workers", &me, 60_000, "0-0", options).await?;
            found = !claimed.claimed.is_empty();
        }
        if found {
            host.mark("works");
            host.work("the job").await;
            host.unmark("works");
            redis.xack::<_, _, _, ()>("jobs", "workers", &["1-1"]).await?;
        }
        Ok(())
    }
    let jobs = || {
        let works = Property::sometimes("somebody works", |view| marked(view, "works") == 1);
        scenario("jobs").redis().clients(2, consumes).properties([at_most_one("works"), works])
    };
    proved(jobs().key_expiries(0));
    // One that is slow for so long that it counts as dead.
    refuted(jobs().key_expiries(1), "at most one");
}

/// A command that is on its way takes the item for somebody who does not wait any more: so it is with a real server. But it waits for nobody.
#[test]
fn nobody_waits_for_who_has_gone() {
    async fn gives_up(host: Context, stays: bool) -> RedisResult<()> {
        let mut redis = connect(&host).await?;
        let popped = redis.blpop::<_, Option<(String, String)>>("queue", 0.0);
        if tokio::time::timeout(Duration::from_millis(10), popped).await.is_err() && stays {
            drop(redis);
            host.work("something else").await;
        }
        Ok(())
    }
    for stays in [true, false] {
        let waits = |view: &View<'_>| ask(view, &["INFO", "clients"]).to_string().contains("blocked_clients:1");
        let gone = Property::at_rest("nobody is left", "", move |view| match waits(view) {
            false => Ok(()),
            true => Err("somebody waits who is not there".into()),
        });
        let queue = scenario("queue").redis().client("impatient", move |host| gives_up(host, stays));
        proved(queue.properties([gone, Property::sometimes("somebody waits", waits)]));
    }
}

/// Whoever ends without giving its key back keeps nobody waiting, as long as the key has an expiration: nobody renews it.
#[test]
fn a_key_that_nobody_renews_does_not_stay_for_ever() {
    async fn takes(host: Context, options: &[&str]) -> RedisResult<()> {
        let mut redis = connect(&host).await?;
        let take = redis::cmd("SET").arg(&["lock", "mine", "NX"]).arg(options).clone();
        while take.query_async::<Option<String>>(&mut redis).await?.is_none() {
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
        Ok(())
    }
    let two = |options: &'static [&str]| {
        let two = scenario("two in a row").redis().key_expiries(0).clients(2, move |host| takes(host, options));
        two.property(Property::eventually("everybody ends", "", |view| view.everybody_is_done()))
    };
    proved(two(&["EX", "10"]));
    refuted(two(&[]), "everybody ends");
    proved(two(&["EX", "10"]).pauses(1).may_fail());
}
