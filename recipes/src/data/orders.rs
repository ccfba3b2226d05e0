//! Messages about orders, with several priorities and concurrent consumers.
//!
//! A message can overtake an earlier one of lower priority, and two consumers can handle messages about the same order
//! at once. The queue therefore does not preserve their sequence. The sender numbers each order's messages from 1, and
//! the order's document records the last one applied.
//!
//! There are two fixes, and both use an atomic update of one document. If a later message supersedes earlier ones,
//! those are ignored ([`superseding`]). If every message must take effect, an early one is buffered in the document
//! ([`in_turn`]). A lock per order is not a fix: it prevents concurrent handling, but the later message can still go
//! first.
//!
//! A queue session per order preserves the sequence ([`consume_sessions`]), but only until a slow receiver's session
//! lock expires. The fixes are therefore needed with sessions too.

use crate::StoreError;
use crate::client::stores::documents::{add_to_set, and, eq, lt, pull, push, set};
use crate::client::stores::{Change, DataEnvironment, DocumentsClient, Filter, QueuesClient, Value, doc};

/// The queue of the messages: `{order, number, what}`.
pub const QUEUE: &str = "picking";

/// The collection of orders. `{_id, number, early, done}` holds the number of the last applied message, the buffered
/// messages and the applied actions.
pub const ORDERS: &str = "orders";

/// Returns a new order.
pub fn order(id: &str) -> Value {
    let none = || Value::List(Vec::new());
    doc([("_id", id.into()), ("number", 0.into()), ("early", none()), ("done", none())])
}

/// Returns an order's message with this number.
pub fn message(order: &str, number: i64, what: &str) -> Value {
    doc([("order", order.into()), ("number", number.into()), ("what", what.into())])
}

/// Handles messages forever. Each is acknowledged when it has been handled.
pub async fn consume<E: DataEnvironment>(
    env: &E,
    mut handle: impl AsyncFnMut(&Value) -> Result<(), StoreError>,
) -> Result<(), StoreError> {
    loop {
        let message = env.queues().receive(QUEUE).await?;
        handle(&message.body).await?;
        env.queues().acknowledge(QUEUE, &message).await?;
    }
}

/// Handles messages forever, one session at a time. A consumer that loses a session leaves it to the new owner.
pub async fn consume_sessions<E: DataEnvironment>(
    env: &E,
    mut handle: impl AsyncFnMut(&Value) -> Result<(), StoreError>,
) -> Result<(), StoreError> {
    let queues = env.queues();
    loop {
        let session = queues.accept_session(QUEUE).await?;
        loop {
            match queues.receive_in(QUEUE, &session).await {
                Ok(Some(message)) => {
                    handle(&message.body).await?;
                    queues.acknowledge(QUEUE, &message).await?;
                }
                Ok(None) => {
                    queues.close_session(QUEUE, &session).await?;
                    break;
                }
                Err(StoreError::LockLost) => break,
                Err(error) => return Err(error),
            }
        }
    }
}

fn of(message: &Value) -> Filter {
    eq("_id", message.text("order"))
}

fn done(message: &Value) -> Vec<Change> {
    vec![set("number", message.int("number")), push("done", message.text("what"))]
}

/// Applies the message, unless a later one has been applied.
pub async fn superseding<E: DataEnvironment>(env: &E, message: &Value) -> Result<(), StoreError> {
    let older = and([of(message), lt("number", message.int("number"))]);
    env.documents().update_one(ORDERS, older, done(message)).await.map(drop)
}

/// Applies the message after its predecessors. An early message is buffered in the order's document, and applied by the
/// consumer of its predecessor.
pub async fn in_turn<E: DataEnvironment>(env: &E, message: &Value) -> Result<(), StoreError> {
    let orders = env.documents();
    let too_early = and([of(message), lt("number", message.int("number") - 1)]);
    orders.update_one(ORDERS, too_early, vec![add_to_set("early", message.clone())]).await?;
    // It waits now, or it is its turn, or it has taken effect already. From here on it is like any that waits.
    let mut next = Some(message.clone());
    while let Some(message) = next {
        let its_turn = and([of(&message), eq("number", message.int("number") - 1)]);
        let mut changes = done(&message);
        changes.push(pull("early", message.clone()));
        orders.update_one(ORDERS, its_turn, changes).await?;
        let order = orders.find_one(ORDERS, of(&message)).await?.unwrap_or_default();
        let waiting = order.at("early").and_then(Value::as_list).unwrap_or_default();
        next = waiting.iter().find(|waiting| waiting.int("number") == order.int("number") + 1).cloned();
    }
    Ok(())
}
