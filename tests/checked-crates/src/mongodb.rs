//! Locks in MongoDB.

use std::time::Duration;

use distributed_lock_core::traits::{DistributedLock, LockHandle};
use distributed_lock_mongo::handle::MongoLockHandle;
use distributed_lock_mongo::{MongoDistributedLock, MongoDistributedLockOptions};
use mongo_lock_async::Lock;
use mongodb::Client;
use overtake::{Context, Property, Scenario, property};

use tokio::sync::watch;

use crate::locks::{ONE, judged, paused, works};
use crate::repaired;
use crate::scenario;

fn told(error: impl std::fmt::Display) -> String {
    error.to_string()
}

/// For how long a lock lasts. Nobody waits for as long.
const LASTS: Duration = Duration::from_secs(30);

/// Waits for the lock, works and gives it back.
async fn mongo_lock_async(host: Context) -> Result<(), String> {
    let mongo = Client::with_uri_str(host.mongodb_url()).await.map_err(told)?;
    mongo_lock_async::prepare_database(&mongo).await.map_err(told)?;
    let (wait, poll) = (LASTS / 2, LASTS / 3);
    if let Some(lock) = Lock::try_acquire_with_timeout(&mongo, "orders", LASTS, wait, poll).await.map_err(told)? {
        works(&host).await;
        lock.release().await.map_err(told)?;
    }
    Ok(())
}

/// What a program needs to know of a lock that is tried once.
pub trait Tried: Sized {
    async fn take(mongo: &Client, lasts: Duration) -> Result<Option<Self>, String>;
    async fn give_back(self) -> Result<(), String>;
}

impl Tried for Lock {
    async fn take(mongo: &Client, lasts: Duration) -> Result<Option<Self>, String> {
        Lock::try_acquire(mongo, "orders", lasts).await.map_err(told)
    }

    async fn give_back(self) -> Result<(), String> {
        self.release().await.map(drop).map_err(told)
    }
}

async fn works_once<L: Tried>(host: &Context, mongo: &Client) -> Result<(), String> {
    if let Some(lock) = L::take(mongo, LASTS).await? {
        works(host).await;
        lock.give_back().await?;
    }
    Ok(())
}

/// Is still busy when the lock is over, gives it back then, and wants it again.
async fn overruns<L: Tried>(host: Context) -> Result<(), String> {
    let mongo = Client::with_uri_str(host.mongodb_url()).await.map_err(told)?;
    if let Some(lock) = L::take(&mongo, LASTS).await? {
        std::thread::sleep(LASTS * 4 / 3);
        lock.give_back().await?;
        works_once::<L>(&host, &mongo).await?;
    }
    Ok(())
}

/// Comes when the first lock is over.
async fn follows<L: Tried>(host: Context) -> Result<(), String> {
    let mongo = Client::with_uri_str(host.mongodb_url()).await.map_err(told)?;
    std::thread::sleep(LASTS * 4 / 3);
    works_once::<L>(&host, &mongo).await
}

fn distributed_lock(client: &Client) -> MongoDistributedLock {
    let patient =
        MongoDistributedLockOptions { min_busy_wait_sleep_time: Duration::from_secs(2), ..Default::default() };
    MongoDistributedLock::new("orders".into(), client.database("shop"), None, Some(patient))
}

async fn distributed_lock_mongo(host: Context, patience: Duration) -> Result<(), String> {
    let client = Client::with_uri_str(host.mongodb_url()).await.map_err(told)?;
    let lock = distributed_lock(&client).acquire(Some(patience)).await.map_err(told)?;
    works(&host).await;
    lock.release().await.map_err(told)
}

/// Takes the lock at the given time, and is busy for longer than its lease.
async fn outlasts_its_lease(host: Context, start: Duration) -> Result<(), String> {
    std::thread::sleep(start);
    let client = Client::with_uri_str(host.mongodb_url()).await.map_err(told)?;
    if let Some(lock) = distributed_lock(&client).try_acquire().await.map_err(told)? {
        host.mark("holds");
        tokio::time::sleep(LASTS * 2).await;
        host.unmark("holds");
        lock.release().await.map_err(told)?;
    }
    Ok(())
}

/// Works as long as the lock is not lost, as the documentation of `lost_token` shows it.
async fn watches(host: Context, lost: impl FnOnce(&MongoLockHandle) -> watch::Receiver<bool>) -> Result<(), String> {
    let client = Client::with_uri_str(host.mongodb_url()).await.map_err(told)?;
    let lock = distributed_lock(&client).acquire(None).await.map_err(told)?;
    let mut lost = lost(&lock);
    tokio::select! {
        _ = lost.changed() => host.mark("was told that the lock is lost"),
        () = works(&host) => {}
    }
    host.work("other work").await;
    lock.release().await.map_err(told)
}

/// Waits for the lock, works and drops the guard. Another thread then releases the lock, so the process stays a while.
async fn mongodb_lock(host: Context) -> Result<(), String> {
    let client = Client::with_uri_str(host.mongodb_url()).await.map_err(told)?;
    let mutex = mongodb_lock::Mutex::new(&client.database("shop"), "locks").await.map_err(told)?;
    let guard = mutex.lock(LASTS / 2, LASTS / 3, "orders").await.map_err(told)?;
    works(&host).await;
    drop(guard);
    tokio::time::sleep(Duration::from_secs(1)).await;
    Ok(())
}

const LEFT: &str = "nothing is left behind";
const TRUE: &str = "a lock that is said to be lost is lost";

/// All of them.
pub fn scenarios() -> Vec<Scenario> {
    let cleans_up = |scenario: Scenario, locks: &'static str| {
        scenario.at_rest(LEFT, move |world| match world.documents(locks).len() {
            0 => Ok(()),
            _ => Err("everybody is done, and the lock is still taken".into()),
        })
    };
    let mongo_lock_async = || scenario("").mongodb().clients(2, mongo_lock_async).may_fail();
    let waiting =
        |patience| scenario("").mongodb().clients(2, move |host| distributed_lock_mongo(host, patience)).may_fail();
    let distributed_lock = || waiting(Duration::from_secs(5));
    let mongodb_lock = |name: &str| {
        let two = scenario("").mongodb().clients(2, mongodb_lock).may_fail();
        judged(&format!("mongodb-lock 0.3.0{name}"), two)
            .always(LEFT, |world| match world.everybody_is_done() && !world.documents("shop.locks").is_empty() {
                true => Err("everybody is done, and the lock is still taken".into()),
                false => Ok(()),
            })
            .seen_to_fail()
    };
    let outlasts = scenario("")
        .mongodb()
        .client("first", |host| outlasts_its_lease(host, Duration::ZERO))
        .client("second", |host| outlasts_its_lease(host, LASTS * 4 / 3));
    fn late<L: Tried + 'static>(name: &str) -> Scenario {
        let two = scenario("").mongodb().client("overruns", overruns::<L>).client("follows", follows::<L>);
        judged(name, two).about(
            "A client is still busy when its lock is over, gives it back then and wants it again. Meanwhile another may have it.",
        )
    }
    fn watched(
        name: &str,
        lost: impl Fn(&MongoLockHandle) -> watch::Receiver<bool> + Copy + Send + Sync + 'static,
    ) -> Scenario {
        scenario(name)
            .mongodb()
            .clients(1, move |host| watches(host, lost))
            .about("A client takes the lock, and works until it is done or the lock is lost.")
            .subject("lock")
            .property(
                Property::always(TRUE, "", |world| {
                    let is_told = world.clients().any(|client| client.is_marked("was told that the lock is lost"));
                    match is_told && !world.documents("shop.DistributedLocks").is_empty() {
                        true => Err("the client was told that its lock is lost, and has it".into()),
                        false => Ok(()),
                    }
                })
                .even_without(&["was told that the lock is lost"]),
            )
            .property(property::everybody_is_done())
    }
    vec![
        cleans_up(judged("mongo-lock-async 0.4.0", mongo_lock_async()), "mongo-lock.locks"),
        judged("mongo-lock-async 0.4.0, a process dies", mongo_lock_async().crashes(1)),
        judged("mongo-lock-async 0.4.0, a connection is lost", mongo_lock_async().connection_losses(1)),
        paused("mongo-lock-async 0.4.0", mongo_lock_async()),
        late::<Lock>("mongo-lock-async 0.4.0, the key expires")
            .source("tests/checked-crates/findings/mongo-lock-async.md")
            .expect_violation(ONE)
            .fixed_by("mongo-lock-async 0.4.0, the key expires, repaired"),
        late::<repaired::MongoLock>("mongo-lock-async 0.4.0, the key expires, repaired"),
        cleans_up(judged("distributed-lock-mongo 0.2.0", distributed_lock()), "shop.DistributedLocks"),
        judged("distributed-lock-mongo 0.2.0, a process dies", distributed_lock().crashes(1)),
        judged("distributed-lock-mongo 0.2.0, a connection is lost", distributed_lock().connection_losses(1)),
        paused("distributed-lock-mongo 0.2.0, one try", waiting(Duration::ZERO)).reorderings(0),
        judged("distributed-lock-mongo 0.2.0, the key expires", outlasts)
            .about("A client is still busy when its lease ends, and another comes then.")
            .long_waits(0)
            .expect_violation(ONE),
        watched("distributed-lock-mongo 0.2.0, lost_token", |lock| lock.lost_token().clone())
            .source("tests/checked-crates/findings/distributed-lock-mongo.md")
            .expect_violation(TRUE)
            .fixed_by("distributed-lock-mongo 0.2.0, lost_token, repaired"),
        watched("distributed-lock-mongo 0.2.0, lost_token, repaired", |_| repaired::lost_token()),
        mongodb_lock(""),
        mongodb_lock(", a process pauses").pauses(1),
        mongodb_lock(", a connection is lost")
            .connection_losses(1)
            .start_window(Duration::ZERO)
            .reorderings(0)
            .expect_violation(LEFT),
        mongodb_lock(", a process dies").crashes(1).expect_violation(LEFT),
    ]
}

#[cfg(test)]
mod tests {
    use mongodb::IndexModel;
    use mongodb::bson::{DateTime, Document, doc};
    use mongodb::options::IndexOptions;

    use super::*;

    /// Stores a document under a TTL of 10 s, and expects to find it, or not, after so many seconds.
    fn finds_after(seconds: u64, is_expected: bool) -> Scenario {
        let client = move |host: Context| async move {
            let mongo = Client::with_uri_str(host.mongodb_url()).await?;
            let sessions = mongo.database("shop").collection::<Document>("sessions");
            let ttl = IndexOptions::builder().expire_after(Duration::from_secs(10)).build();
            sessions.create_index(IndexModel::builder().keys(doc! { "seen": 1 }).options(ttl).build()).await?;
            sessions.insert_one(doc! { "_id": 1, "seen": DateTime::now() }).await?;
            tokio::time::sleep(Duration::from_secs(seconds)).await;
            assert_eq!(sessions.find_one(doc! { "_id": 1 }).await?.is_some(), is_expected);
            mongodb::error::Result::Ok(())
        };
        scenario("a TTL index").mongodb().clients(1, client).reorderings(0).property(property::nobody_waits_forever())
    }

    #[test]
    fn a_ttl_index_deletes_a_document_up_to_a_minute_late() {
        finds_after(9, true).prove();
        finds_after(11, true).falsify("no program panics");
        finds_after(69, false).falsify("no program panics");
        finds_after(71, false).prove();
    }

    /// Whether the lock is free while its second holder has it, and the first has given it back too late.
    async fn is_free_too_soon<L: Tried>(mongo: &Client) -> bool {
        for database in ["shop", "mongo-lock"] {
            mongo.database(database).drop().await.unwrap();
        }
        let first = L::take(mongo, Duration::ZERO).await.unwrap().expect("nobody has it");
        let _second = L::take(mongo, LASTS).await.unwrap().expect("the first one's time is over");
        first.give_back().await.unwrap();
        L::take(mongo, LASTS).await.unwrap().is_some()
    }

    #[tokio::test]
    #[ignore = "needs a real server"]
    async fn a_real_server_has_two_holders_as_well() {
        let (mongo, _alone) = crate::real::mongodb().await;
        assert!(is_free_too_soon::<Lock>(&mongo).await);
        assert!(!is_free_too_soon::<repaired::MongoLock>(&mongo).await);
    }

    #[tokio::test]
    #[ignore = "needs a real server"]
    async fn a_real_server_s_lock_is_said_to_be_lost_as_well() {
        let (mongo, _alone) = crate::real::mongodb().await;
        mongo.database("shop").drop().await.unwrap();
        let lock = distributed_lock(&mongo);
        let held = lock.try_acquire().await.unwrap().expect("nobody has it");
        let is_lost = async |mut lost: watch::Receiver<bool>| {
            tokio::select! { biased; _ = lost.changed() => true, () = std::future::ready(()) => false }
        };
        assert!(is_lost(held.lost_token().clone()).await);
        assert!(!is_lost(repaired::lost_token()).await);
        assert!(lock.try_acquire().await.unwrap().is_none(), "it is still held");
        held.release().await.unwrap();
    }
}
