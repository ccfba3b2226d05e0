//! Receipts are written behind the answer, by a task of their own.

use redis::{RedisError, cmd};
use tokio::sync::mpsc;
use tokio::task::JoinHandle;

use crate::Store;

/// The way to the task.
#[derive(Debug)]
pub struct Receipts {
    orders: mpsc::Sender<String>,
    task: JoinHandle<()>,
}

impl Receipts {
    /// Starts the task.
    pub fn start(store: Store) -> Self {
        let (orders, mut waiting) = mpsc::channel::<String>(16);
        let task = tokio::spawn(async move {
            while let Some(order) = waiting.recv().await {
                let written: Result<(), RedisError> =
                    store.query(cmd("SET").arg(format!("receipt:{order}")).arg("written")).await;
                if let Err(error) = written {
                    eprintln!("no receipt for {order}: {error}");
                }
            }
        });
        Self { orders, task }
    }

    /// Hands an order over.
    pub async fn write(&self, order: String) {
        // The task ends with the service only.
        let _ = self.orders.send(order).await;
    }

    /// Waits until all is written.
    pub async fn stop(self) {
        drop(self.orders);
        let _ = self.task.await;
    }
}
