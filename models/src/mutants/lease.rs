//! Mutants of the lease, each without one of its safeguards.

use overtake_recipes::StoreError;
use overtake_recipes::client::stores::{DataEnvironment, Expiration, HashTableClient as _, Value, doc};
use overtake_sim::program::Context;

/// Writes without checking the fencing number, although the lease may have expired and the next holder may have
/// written. <https://martin.kleppmann.com/2016/02/08/how-to-do-distributed-locking.html>
pub async fn write_unfenced(ctx: &Context, record: &str, value: Value, number: i64) -> Result<bool, StoreError> {
    let data = doc([("number", number.into()), ("value", value)]);
    ctx.hash_table().set(record, data, Expiration::Never).await.map(|()| true)
}

/// The fencing number is drawn from a counter after the grant: a former holder that was paused in between draws the
/// higher one.
pub async fn draw_number(ctx: &Context, counter: &str) -> Result<i64, StoreError> {
    let dht = ctx.hash_table();
    loop {
        if let Some(number) = dht.increment(counter, 1).await? {
            return Ok(number);
        }
        dht.put(counter, 0.into(), Expiration::Never).await?;
    }
}
