//! Counts what comes into a warehouse. The count is in Redis; a lock in ZooKeeper lets one instance at a time change it.

use std::error::Error;

use redis::aio::MultiplexedConnection;
use redis::{AsyncCommands, Script};
use zookeeper_client::{Acls, Client, LockPrefix};

/// By what an instance writes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Writes {
    /// It holds the lock, and believes that it still does.
    ByTheLockAlone,
    /// The transaction that made its lock node: a number that grows from holder to holder. Redis refuses whoever comes with a lower one.
    ByToken,
}

/// Reads the count for a holder, after which no earlier one may write.
const CLAIM: &str = "if tonumber(redis.call('GET', KEYS[2]) or 0) > tonumber(ARGV[1]) then return false end
    redis.call('SET', KEYS[2], ARGV[1])
    return redis.call('GET', KEYS[1]) or 0";

/// Writes the count unless there was a later holder.
const WRITE: &str = "if redis.call('GET', KEYS[2]) ~= ARGV[1] then return 0 end
    redis.call('SET', KEYS[1], ARGV[2])
    return 1";

/// An instance of the service.
#[derive(Debug)]
pub struct Warehouse {
    zookeeper: Client,
    redis: MultiplexedConnection,
}

impl Warehouse {
    /// Connects to both servers.
    pub async fn connect(zookeeper: &str, redis: &str) -> Result<Self, Box<dyn Error>> {
        let redis = redis::Client::open(redis)?.get_multiplexed_async_connection().await?;
        Ok(Self { zookeeper: Client::connect(zookeeper).await?, redis })
    }

    /// Adds pieces to an article's count; whether they were added. If not, ask again.
    pub async fn receive(&self, article: &str, pieces: i64, writes: Writes) -> Result<bool, Box<dyn Error>> {
        let mut redis = self.redis.clone();
        let lock = LockPrefix::new_curator("/locks", "stock-")?;
        let lock = self.zookeeper.lock(lock, b"", Acls::anyone_all()).await?;
        if writes == Writes::ByTheLockAlone {
            let count: Option<i64> = redis.get(article).await?;
            // Here the supplier is asked, which takes its time.
            let () = redis.set(article, count.unwrap_or(0) + pieces).await?;
            return Ok(true);
        }
        let Some(node) = self.zookeeper.check_stat(lock.lock_path()).await? else { return Ok(false) };
        let holder = format!("{article}:holder");
        let claim = Script::new(CLAIM).key(article).key(&holder).arg(node.czxid).invoke_async(&mut redis).await?;
        let Some::<i64>(count) = claim else { return Ok(false) };
        let sum = count + pieces;
        Ok(Script::new(WRITE).key(article).key(&holder).arg(node.czxid).arg(sum).invoke_async(&mut redis).await?)
    }
}
