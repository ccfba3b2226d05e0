//! An order that is changed under a lock in Redis, since the change takes longer than one call.

use std::error::Error;

use mongodb::bson::doc;
use redis::aio::MultiplexedConnection;
use serde::{Deserialize, Serialize};
use uuid::Uuid;

use crate::Shop;

/// How long the lock is kept for an instance that has died, in milliseconds.
const LEASE: u64 = 30_000;

/// Deletes the lock unless it is somebody else's by now.
const UNLOCK: &str = "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end return 0";

#[derive(Debug, Serialize, Deserialize)]
struct Order {
    total: i64,
}

/// What a holder writes by.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Writes {
    /// It holds the lock, and believes that it still does.
    ByTheLockAlone,
    /// Its number, which grows from holder to holder: it puts it into the order before it reads, and the write asks for it.
    ByNumber,
}

impl Shop {
    /// Adds to an order's total, unless another instance is at work on it; whether it was added.
    pub async fn charge_under_lock(
        &self,
        redis: &mut MultiplexedConnection,
        order: &str,
        price: i64,
        writes: Writes,
    ) -> Result<bool, Box<dyn Error>> {
        let (lock, me) = (format!("lock:{order}"), Uuid::new_v4().to_string());
        let taken: Option<String> =
            redis::cmd("SET").arg(&lock).arg(&me).arg("NX").arg("PX").arg(LEASE).query_async(redis).await?;
        if taken.is_none() {
            return Ok(false);
        }
        let orders = self.database.collection::<Order>("orders");
        let mut this = doc! { "_id": order };
        let read = match writes {
            Writes::ByTheLockAlone => orders.find_one(this.clone()).await?,
            Writes::ByNumber => {
                let number: i64 = redis::cmd("INCR").arg("holders").query_async(redis).await?;
                let claims = doc! { "$set": { "holder": number } };
                let read =
                    orders.find_one_and_update(doc! { "_id": order, "holder": { "$lt": number } }, claims).await?;
                this.insert("holder", number);
                read
            }
        };
        let is_written = match read {
            // Here other services are asked, which takes its time.
            Some(Order { total }) => {
                let change = doc! { "$set": { "total": total + price } };
                orders.update_one(this, change).await?.matched_count > 0
            }
            None => false,
        };
        redis::cmd("EVAL").arg(UNLOCK).arg(1).arg(&lock).arg(&me).exec_async(redis).await?;
        Ok(is_written)
    }
}
