//! The payment provider's side: a payment is taken once for each key.

use redis::{RedisError, cmd};

use crate::{Order, Store};

/// The provider. It keeps its books in the same Redis, so that this example needs no other server.
#[derive(Debug)]
pub struct Payments {
    books: Store,
}

impl Payments {
    /// Its books are in that store.
    pub fn new(books: Store) -> Self {
        Self { books }
    }

    /// Takes the money. A payment with a key that it has seen before is the same payment.
    pub async fn charge(&self, key: &str, order: &Order) -> Result<(), RedisError> {
        self.books.query(cmd("SET").arg(format!("payment:{}:{key}", order.id)).arg(order.amount)).await
    }
}
