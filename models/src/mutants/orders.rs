//! Consumers that assume that the queue delivers an order's messages in sequence.

use overtake_recipes::client::stores::documents::eq;
use overtake_recipes::client::stores::{DataEnvironment, DocumentsClient as _, Expiration, Value};
use overtake_recipes::data::lease::{acquire, release};
use overtake_recipes::data::orders::ORDERS;
use overtake_recipes::{Environment, StoreError};
use overtake_sim::program::Context;

/// Reads the order, changes it and writes it back. If two messages are handled concurrently, one update is lost, and
/// the later message may be handled first: OptimalBits/bull#347.
pub async fn read_change_replace(ctx: &Context, message: &Value) -> Result<(), StoreError> {
    let this = || eq("_id", message.text("order"));
    let mut order = ctx.documents().find_one(ORDERS, this()).await?.unwrap_or_default();
    let mut done = order.at("done").and_then(Value::as_list).unwrap_or_default().to_vec();
    done.push(message.text("what").into());
    order.set("done", done);
    order.set("number", message.int("number"));
    ctx.documents().replace_one(ORDERS, this(), order).await.map(drop)
}

/// Like [`read_change_replace`], under a lock for each order. That prevents concurrent handling, but the later message
/// can still be handled first.
pub async fn lock_alone(ctx: &Context, message: &Value) -> Result<(), StoreError> {
    let (lock, token) = (format!("lock of {}", message.text("order")), ctx.unique_id());
    let held = acquire(ctx, &lock, &token, Expiration::Never).await?;
    read_change_replace(ctx, message).await?;
    release(ctx, &held).await
}
