//! How long a pause each lock survives with its default settings, and the chart of that in `REPORT.md`.

#[cfg(test)]
mod real;

use std::error::Error;
use std::fmt::Write;
use std::time::Duration;

use distributed_lock_core::traits::{DistributedLock, LockHandle};
use overtake::margin::{Dimension, margin};
use overtake::{Context, Options, Scenario, property, scenario};
use redis::{AsyncCommands, ExistenceCheck, SetExpiry, SetOptions};
use zookeeper_client::{Acls, Client, LockPrefix};

type Outcome = Result<(), Box<dyn Error>>;

/// The lease of a crate that has no default for it.
const LEASE: Duration = Duration::from_secs(10);

/// Each client tries to take the lock, and runs `hold` if it gets it.
async fn zookeeper(host: &Context, session: Duration, hold: impl AsyncFnOnce()) -> Outcome {
    let client = Client::connector().session_timeout(session).connect(&host.zookeeper_address()).await?;
    let _lock = client.lock(LockPrefix::new_curator("/lock", "n-")?, b"", Acls::anyone_all()).await?;
    hold().await;
    Ok(())
}

/// A lease of 30 s that is renewed every 10 s, as by Redisson's watchdog.
async fn watchdog(host: &Context, hold: impl AsyncFnOnce()) -> Outcome {
    let patient = redis::AsyncConnectionConfig::new().set_response_timeout(None).set_connection_timeout(None);
    let client = redis::Client::open(host.redis_url())?;
    let mut redis = client.get_multiplexed_async_connection_with_config(&patient).await?;
    let if_free = SetOptions::default().conditional_set(ExistenceCheck::NX).with_expiration(SetExpiry::EX(30));
    if !redis.set_options::<_, _, bool>("orders", "held", if_free).await? {
        return Err("the lock is taken".into());
    }
    let mut hold = std::pin::pin!(hold());
    while tokio::time::timeout(Duration::from_secs(10), &mut hold).await.is_err() {
        redis.expire::<_, ()>("orders", 30).await?;
    }
    Ok(redis.del("orders").await?)
}

async fn rslock(host: &Context, hold: impl AsyncFnOnce()) -> Outcome {
    let mut manager = rslock::LockManager::new(vec![host.redis_url()]);
    manager.set_retry(1, Duration::from_millis(200));
    let lock = manager.lock("orders", LEASE).await?;
    hold().await;
    manager.unlock(&lock).await;
    Ok(())
}

async fn mongo_lock_async(host: &Context, hold: impl AsyncFnOnce()) -> Outcome {
    let mongo = mongodb::Client::with_uri_str(host.mongodb_url()).await?;
    if let Some(lock) = mongo_lock_async::Lock::try_acquire(&mongo, "orders", LEASE).await? {
        hold().await;
        lock.release().await?;
    }
    Ok(())
}

async fn distributed_lock_mongo(host: &Context, hold: impl AsyncFnOnce()) -> Outcome {
    let database = mongodb::Client::with_uri_str(host.mongodb_url()).await?.database("shop");
    let lock = distributed_lock_mongo::MongoDistributedLock::new("orders".into(), database, None, None);
    if let Some(lock) = lock.try_acquire().await? {
        hold().await;
        lock.release().await?;
    }
    Ok(())
}

/// A scenario of two clients that run the function.
macro_rules! two {
    ($scenario:expr, $function:ident $(, $argument:expr)*) => {
        $scenario
            .clients(2, move |host: Context| async move {
                $function(&host, $($argument,)* async || crate::locks::works(&host).await).await
            })
            .may_fail()
            .properties([property::at_most_one_believer(), property::somebody_holds()])
    };
}

/// The locks, each with its lease in seconds.
pub fn locks() -> Vec<(Scenario, u64)> {
    // A rival that waits for the lock need not start late.
    let together = |lock: Scenario| lock.start_window(Duration::ZERO);
    let on_zookeeper = |seconds: u64| {
        let named = scenario(format!("zookeeper-client 0.8.1, {seconds} s session"));
        (two!(together(named.zookeeper().node("/lock")), zookeeper, Duration::from_secs(seconds)), seconds)
    };
    let redis_lock =
        scenario("redis-lock 0.5.1, fixed lease").redis().clients(2, |host| crate::locks::redis_lock(host, 1, 1));
    let renewed = [
        on_zookeeper(6),
        on_zookeeper(30),
        (two!(scenario("a watchdog in Redis, renewed every 10 s").redis(), watchdog), 30),
    ];
    let fixed = [
        (two!(scenario("distributed-lock-mongo 0.2.0, fixed lease").mongodb(), distributed_lock_mongo), 30),
        (two!(scenario("rslock 0.9.1, fixed lease").redis(), rslock), LEASE.as_secs()),
        (redis_lock.may_fail().properties([property::at_most_one_believer(), property::somebody_holds()]), 10),
        (two!(scenario("mongo-lock-async 0.4.0, fixed lease").mongodb(), mongo_lock_async), LEASE.as_secs()),
    ];
    // The work has to last until a renewal. Against a fixed lease it only adds to the pause.
    let renewed = renewed.map(|(lock, lease)| (lock.longest_work(Duration::from_secs(lease) / 2), lease));
    let fixed = fixed.map(|(lock, lease)| (lock.longest_work(Duration::ZERO), lease));
    renewed.into_iter().chain(fixed).map(|(lock, lease)| (lock.reorderings(0), lease)).collect()
}

/// The longest pause with which nothing is found.
fn survived(scenario: &Scenario) -> Duration {
    let pause = margin(scenario, Dimension::Pause, &Options::default()).expect("the scenario is valid");
    eprintln!("{}: {pause}", scenario.name());
    assert!(pause.undecided.is_none() && pause.broken.is_some(), "{}: {pause}", scenario.name());
    pause.survived.map_or(Duration::ZERO, |probe| probe.length)
}

/// Measures the margins, and draws them as SVG.
pub fn chart() -> String {
    const LEFT: f64 = 340.0;
    const PER_SECOND: f64 = 13.0;
    let locks = locks();
    let (top, row) = (56, 28);
    let bottom = top + row * locks.len();
    let mut svg = format!(
        "<svg xmlns='http://www.w3.org/2000/svg' viewBox='0 0 800 {}' font-family='sans-serif' font-size='13'>\n\
         <rect width='100%' height='100%' fill='#fff'/>\n\
         <text x='12' y='24' font-size='16' font-weight='bold'>The longest pause that a lock survives</text>\n\
         <rect x='{LEFT}' y='34' width='12' height='12' fill='#1f6fb2'/><text x='358' y='45'>margin</text>\n\
         <rect x='420' y='34' width='12' height='12' fill='#d9dee3'/>\
         <text x='438' y='45'>lease or session timeout</text>\n",
        bottom + 30
    );
    for (at, (scenario, lease)) in locks.iter().enumerate() {
        let (y, margin) = (top + row * at, survived(scenario).as_secs_f64());
        let (name, lease_end) = (scenario.name(), LEFT + PER_SECOND * *lease as f64);
        let _ = writeln!(svg, "<text x='{}' y='{}' text-anchor='end'>{name}</text>", LEFT - 8.0, y + 15);
        for (seconds, colour) in [(*lease as f64, "#d9dee3"), (margin, "#1f6fb2")] {
            let width = PER_SECOND * seconds;
            let _ = writeln!(svg, "<rect x='{LEFT}' y='{y}' width='{width:.1}' height='20' fill='{colour}'/>");
        }
        let _ = writeln!(svg, "<text x='{}' y='{}' font-weight='bold'>{margin} s</text>", lease_end + 6.0, y + 15);
    }
    for seconds in [0, 10, 20, 30] {
        let x = LEFT + PER_SECOND * f64::from(seconds);
        let _ = writeln!(svg, "<text x='{x}' y='{}' text-anchor='middle' fill='#555'>{seconds} s</text>", bottom + 14);
    }
    svg + "</svg>\n"
}

#[cfg(test)]
mod tests {
    #[test]
    fn the_report_has_todays_chart() {
        let kept = include_str!("../../../docs/pictures/margins.svg");
        assert_eq!(super::chart(), kept, "write it with: cargo run … -- chart > docs/pictures/margins.svg");
    }
}
