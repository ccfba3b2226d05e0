//! The findings with the repairs that `tests/checked-crates/findings` proposes.

use std::time::Duration;

use axum_session::{DatabaseError, DatabasePool};
use axum_session_mongo::SessionMongoPool;
use mongodb::bson::{DateTime, Document, doc, oid::ObjectId};
use mongodb::error::{Error, ErrorKind, WriteFailure};
use mongodb::{Client, Collection};
use overtake::{Context, Environment};
use redis_work_queue_redis::{RedisResult, cmd};

use crate::memcached::{PATIENCE, Read, USERS};
use crate::sessions::COOKIE;

/// What was done in several commands is done in one script. Runs it as the crate's method would.
async fn run(host: &Context, script: &str, keys: &[&str], arguments: &[&str]) -> Result<i64, String> {
    let done: RedisResult<i64> = async {
        let mut db = redis_work_queue_redis::Client::open(host.redis_url())?.get_multiplexed_async_connection().await?;
        cmd("EVAL").arg(script).arg(keys.len()).arg(keys).arg(arguments).query_async(&mut db).await
    }
    .await;
    done.map_err(|error| error.to_string())
}

/// `WorkQueue::add_item` of redis-work-queue.
pub async fn redis_work_queue(host: Context) -> Result<(), String> {
    const ADD: &str = "if redis.call('SETNX', KEYS[1], ARGV[1]) == 0 then return 0 end \
                       redis.call('LPUSH', KEYS[2], ARGV[2]) return 1";
    run(&host, ADD, &["jobs:item:clean up", "jobs:queue"], &["disk 7", "clean up"]).await.map(drop)
}

/// `Queue::enqueue_with_options` of chainmq.
pub async fn chainmq(host: Context) -> Result<(), String> {
    const ADD: &str = "if redis.call('HSETNX', KEYS[1], 'metadata', ARGV[1]) == 0 then return 0 end \
                       redis.call('HSET', KEYS[1], 'priority', ARGV[2], 'enqueue_lifo', ARGV[3]) \
                       redis.call('SADD', KEYS[2], ARGV[4]) redis.call('LPUSH', KEYS[3], ARGV[5]) return 1";
    let keys = ["chain:job:clean up", "chain:queues", "chain:queue:jobs:wait:p5"];
    run(&host, ADD, &keys, &["{}", "5", "0", "jobs", "clean up"]).await.map(drop)
}

/// `UnitOfWork::enqueue` of rusty-sidekiq, for a job that is unique.
pub async fn sidekiq(host: Context) -> Result<(), String> {
    const ADD: &str = "if not redis.call('SET', KEYS[1], '', 'NX', 'EX', ARGV[1]) then return 0 end \
                       redis.call('SADD', KEYS[2], ARGV[2]) redis.call('LPUSH', KEYS[3], ARGV[3]) return 1";
    run(&host, ADD, &["sidekiq:unique:jobs", "queues", "queue:jobs"], &["30", "jobs", "{}"]).await.map(drop)
}

/// `lock_across` of redis-lock, which gives back what it has when that is no majority.
pub async fn redis_lock(host: Context) -> Result<(), String> {
    const RELEASE: &str =
        "if redis.call('GET', KEYS[1]) == ARGV[1] then return redis.call('DEL', KEYS[1]) end return 0";
    let (me, key) = (host.unique_id(), "redlock:orders");
    let held: RedisResult<bool> = async {
        let (mut servers, mut taken) = (Vec::new(), 0);
        for at in 0..2 {
            servers.push(
                redis_work_queue_redis::Client::open(host.redis_url_of(at))?.get_multiplexed_async_connection().await?,
            );
        }
        for db in &mut servers {
            let set =
                cmd("SET").arg(key).arg(&me).arg("NX").arg("PX").arg(10_000).query_async::<Option<String>>(db).await?;
            taken += usize::from(set.is_some());
        }
        if taken > servers.len() / 2 {
            crate::locks::works(&host).await;
        }
        for db in &mut servers {
            cmd("EVAL").arg(RELEASE).arg(1).arg(key).arg(&me).query_async::<i64>(db).await?;
        }
        Ok(taken > servers.len() / 2)
    }
    .await;
    match held {
        Ok(true) => Ok(()),
        Ok(false) => Err("no majority".into()),
        Err(error) => Err(error.to_string()),
    }
}

fn is_duplicate(error: &Error) -> bool {
    matches!(&*error.kind, ErrorKind::Write(WriteFailure::WriteError(error)) if error.code == 11000)
}

/// The lock of mongo-lock-async with an owner, who alone can give it back.
pub struct MongoLock {
    locks: Collection<Document>,
    owner: String,
}

impl crate::mongodb::Tried for MongoLock {
    async fn take(mongo: &Client, lasts: Duration) -> Result<Option<Self>, String> {
        let (locks, owner) = (mongo.database("mongo-lock").collection("locks"), ObjectId::new().to_hex());
        let now = DateTime::now();
        let until = DateTime::from_millis(now.timestamp_millis() + lasts.as_millis() as i64);
        let of = doc! { "_id": "orders", "expiresAt": { "$lte": now } };
        let update = doc! { "$set": { "expiresAt": until, "owner": &owner } };
        match locks.update_one(of, update).upsert(true).await {
            Ok(_) => Ok(Some(Self { locks, owner })),
            Err(error) if is_duplicate(&error) => Ok(None),
            Err(error) => Err(error.to_string()),
        }
    }

    async fn give_back(self) -> Result<(), String> {
        let mine = doc! { "_id": "orders", "owner": &self.owner };
        self.locks.delete_one(mine).await.map(drop).map_err(|error| error.to_string())
    }
}

/// What distributed-lock-mongo gives its holder, with a sender that lives as long.
pub fn lost_token() -> tokio::sync::watch::Receiver<bool> {
    static LOST: std::sync::LazyLock<tokio::sync::watch::Sender<bool>> = std::sync::LazyLock::new(Default::default);
    LOST.subscribe()
}

/// What bb8-memcached would do if it used no connection on which an answer may still come.
pub async fn bb8_memcached(host: Context) -> Read {
    let node = format!("tcp://{}", host.memcached_addresses()[0]);
    let manager = bb8_memcached::MemcacheConnectionManager::new(&*node).map_err(|error| error.to_string())?;
    let manager = manager.with_timeouts(PATIENCE, PATIENCE);
    let pool = bb8_memcached::bb8::Pool::builder().build(manager).await.map_err(|error| error.to_string())?;
    let mut client = pool.get().await.map_err(|error| error.to_string())?;
    let ann = client.get(&USERS[0]).await;
    let is_tainted = ann.as_ref().is_err_and(|error| error.kind() == std::io::ErrorKind::TimedOut);
    Ok([ann.ok(), if is_tainted { None } else { client.get(&USERS[1]).await.ok() }])
}

/// deadpool-memcached over async-memcached 0.9, which closes a connection whose answer nobody has read.
pub async fn deadpool_memcached(host: Context) -> Read {
    use async_memcached::{AsciiProtocol, Client};
    let node = format!("tcp://{}", host.memcached_addresses()[0]);
    let mut client = Client::new(node).await.map_err(|error| error.to_string())?;
    let mut read = async |user| tokio::time::timeout(PATIENCE, client.get(user)).await.ok()?.ok()??.data;
    let ann = read(USERS[0]).await;
    Ok([ann, read(USERS[1]).await])
}

/// The session store of axum_session_mongo. An ended session is kept without its data until it expires, so that it
/// cannot be stored again.
#[derive(Clone, Debug)]
pub struct Sessions(SessionMongoPool, Client);

impl From<Client> for Sessions {
    fn from(client: Client) -> Self {
        Self(client.clone().into(), client)
    }
}

impl Sessions {
    fn sessions(&self, table: &str) -> Collection<Document> {
        self.1.database("shop").collection(table)
    }
}

#[chainmq::async_trait]
impl DatabasePool for Sessions {
    async fn store(&self, id: &str, session: &str, expires: i64, table: &str) -> Result<(), DatabaseError> {
        let lives = doc! { "_id": id, "session": { "$ne": "" } };
        let update = doc! { "$set": { "id": id, "expires": expires, "session": session } };
        match self.sessions(table).update_one(lives, update).upsert(true).await {
            Err(error) if !is_duplicate(&error) => Err(DatabaseError::GenericInsertError(error.to_string())),
            _ => Ok(()),
        }
    }

    async fn delete_one_by_id(&self, id: &str, table: &str) -> Result<(), DatabaseError> {
        let ended = self.sessions(table).update_one(doc! { "id": id }, doc! { "$set": { "session": "" } }).await;
        ended.map(drop).map_err(|error| DatabaseError::GenericDeleteError(error.to_string()))
    }

    async fn initiate(&self, table: &str) -> Result<(), DatabaseError> {
        self.0.initiate(table).await
    }

    async fn count(&self, table: &str) -> Result<i64, DatabaseError> {
        self.0.count(table).await
    }

    async fn load(&self, id: &str, table: &str) -> Result<Option<String>, DatabaseError> {
        self.0.load(id, table).await
    }

    async fn exists(&self, id: &str, table: &str) -> Result<bool, DatabaseError> {
        self.0.exists(id, table).await
    }

    async fn delete_by_expiry(&self, table: &str) -> Result<Vec<String>, DatabaseError> {
        self.0.delete_by_expiry(table).await
    }

    async fn delete_all(&self, table: &str) -> Result<(), DatabaseError> {
        self.0.delete_all(table).await
    }

    async fn get_ids(&self, table: &str) -> Result<Vec<String>, DatabaseError> {
        self.0.get_ids(table).await
    }

    fn auto_handles_expiry(&self) -> bool {
        self.0.auto_handles_expiry()
    }
}

/// A page as axum_session serves it, but that the request fails where the session cannot be read.
pub async fn page(client: &Client) -> Result<(), String> {
    let sessions = client.database("shop").collection::<Document>("sessions");
    let read = sessions.find_one(doc! { "id": COOKIE }).await.map_err(|error| error.to_string())?;
    let session = read.and_then(|read| Some(read.get_str("session").ok()?.to_owned())).unwrap_or_default();
    let stored = SessionMongoPool::from(client.clone()).store(COOKIE, &session, i64::MAX, "sessions").await;
    stored.map_err(|error| error.to_string())
}
