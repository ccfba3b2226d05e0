//! Bills orders. Whoever asks, and however often, an order is to be charged once.

mod payments;
mod receipts;
mod store;

use std::time::Duration;

use redis::RedisError;
use uuid::Uuid;

pub use crate::payments::Payments;
use crate::receipts::Receipts;
pub use crate::store::Store;

/// An order that is to be billed.
#[derive(Clone, Debug)]
pub struct Order {
    /// Its number.
    pub id: String,
    /// What it costs, in cents.
    pub amount: u32,
}

/// How often a call that fails is tried.
const ATTEMPTS: u32 = 3;

/// What payments are told apart by.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Idempotency {
    /// Each attempt has a key of its own.
    PerAttempt,
    /// The order's number is the key.
    PerOrder,
}

/// How billing ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Billed {
    /// The order was charged.
    Now,
    /// It had been charged before.
    Before,
}

/// The service. Handlers share it.
#[derive(Debug)]
pub struct Billing {
    store: Store,
    payments: Payments,
    receipts: Receipts,
    idempotency: Idempotency,
}

impl Billing {
    /// Connects, and starts the task that writes receipts.
    pub fn start(redis: &str, idempotency: Idempotency) -> Result<Self, RedisError> {
        let store = Store::new(redis)?;
        let payments = Payments::new(store.clone());
        let receipts = Receipts::start(store.clone());
        Ok(Self { store, payments, receipts, idempotency })
    }

    /// Handles `POST /orders/:id/bill`.
    pub async fn bill(&self, order: &Order) -> Result<Billed, RedisError> {
        if retry(|| self.is_paid(order)).await? {
            return Ok(Billed::Before);
        }
        retry(|| self.charge(order)).await?;
        self.receipts.write(order.id.clone()).await;
        Ok(Billed::Now)
    }

    /// Handles `GET /orders/:id/paid`.
    pub async fn is_paid(&self, order: &Order) -> Result<bool, RedisError> {
        let state: Option<String> = self.store.query(redis::cmd("GET").arg(format!("paid:{}", order.id))).await?;
        Ok(state.is_some())
    }

    async fn charge(&self, order: &Order) -> Result<(), RedisError> {
        let key = match self.idempotency {
            Idempotency::PerAttempt => Uuid::new_v4().to_string(),
            Idempotency::PerOrder => order.id.clone(),
        };
        self.payments.charge(&key, order).await?;
        self.store.query(redis::cmd("SET").arg(format!("paid:{}", order.id)).arg("yes")).await
    }

    /// Writes what is still to be written, and stops.
    pub async fn stop(self) {
        self.receipts.stop().await;
    }
}

/// Tries again after an error, with growing pauses.
async fn retry<T>(call: impl AsyncFn() -> Result<T, RedisError>) -> Result<T, RedisError> {
    let mut attempt = 1;
    loop {
        match call().await {
            Err(_) if attempt < ATTEMPTS => tokio::time::sleep(Duration::from_millis(50) * attempt).await,
            answer => return answer,
        }
        attempt += 1;
    }
}
