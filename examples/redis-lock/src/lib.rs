//! A lock in Redis: a key that is only set if it is not there, and that expires in case its holder dies.

use std::time::Duration;

use redis::aio::MultiplexedConnection;
use redis::{AsyncCommands, ExistenceCheck, RedisResult, Script, SetExpiry, SetOptions};
use uuid::Uuid;

/// The lock, held.
#[derive(Debug)]
pub struct Lock {
    redis: MultiplexedConnection,
    key: String,
    token: String,
}

impl Lock {
    /// Waits until the lock is free, and takes it for half a minute.
    pub async fn acquire(redis: &str, key: &str) -> RedisResult<Self> {
        let mut redis = redis::Client::open(redis)?.get_multiplexed_async_connection().await?;
        let token = Uuid::new_v4().to_string();
        let if_free = SetOptions::default().conditional_set(ExistenceCheck::NX).with_expiration(SetExpiry::EX(30));
        while !redis.set_options::<_, _, bool>(key, &token, if_free.clone()).await? {
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
        Ok(Self { redis, key: key.into(), token })
    }

    /// As [`acquire`](Self::acquire), with a number that grows with each grant: what the lock protects can refuse a late holder by it.
    pub async fn acquire_numbered(redis: &str, key: &str) -> RedisResult<(Self, u64)> {
        let mut redis = redis::Client::open(redis)?.get_multiplexed_async_connection().await?;
        let token = Uuid::new_v4().to_string();
        let if_free = Script::new(
            "if redis.call('SET', KEYS[1], ARGV[1], 'NX', 'EX', 30) then return redis.call('INCR', KEYS[2]) end",
        );
        loop {
            let grants = format!("{key}:grants");
            let number: Option<u64> = if_free.key(key).key(grants).arg(&token).invoke_async(&mut redis).await?;
            if let Some(number) = number {
                return Ok((Self { redis, key: key.into(), token }, number));
            }
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
    }

    /// Waits until a replica knows of the lock: it stays ours if that one has to take over.
    ///
    /// The lock can still be lost if another replica is promoted, or if the master restarts without its last writes.
    pub async fn replicated(&mut self) -> RedisResult<()> {
        redis::cmd("WAIT").arg(1).arg(0).exec_async(&mut self.redis).await
    }

    /// Looks whether the lock is still ours, and gives it back. In between it may expire, and be another's.
    pub async fn release_in_two_steps(mut self) -> RedisResult<()> {
        let holder: Option<String> = self.redis.get(&self.key).await?;
        if holder.as_ref() == Some(&self.token) {
            let () = self.redis.del(&self.key).await?;
        }
        Ok(())
    }

    /// Does both at once.
    pub async fn release(mut self) -> RedisResult<()> {
        let script = Script::new("if redis.call('GET', KEYS[1]) == ARGV[1] then redis.call('DEL', KEYS[1]) end");
        script.key(&self.key).arg(&self.token).invoke_async(&mut self.redis).await
    }
}

/// Writes the text, unless a later holder of the lock has written one.
pub async fn write(redis: &mut MultiplexedConnection, key: &str, text: &str, number: u64) -> RedisResult<bool> {
    let if_latest = Script::new(
        "if tonumber(redis.call('GET', KEYS[2]) or 0) > tonumber(ARGV[2]) then return 0 end
         redis.call('MSET', KEYS[1], ARGV[1], KEYS[2], ARGV[2])
         return 1",
    );
    if_latest.key(key).key(format!("{key}:writer")).arg(text).arg(number).invoke_async(redis).await
}
