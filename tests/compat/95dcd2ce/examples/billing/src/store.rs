//! Redis, with a connection that is made again when it was lost.

use std::sync::Arc;

use redis::aio::MultiplexedConnection;
use redis::{Client, Cmd, FromRedisValue, RedisError};
use tokio::sync::Mutex;

/// A handle that can be cloned.
#[derive(Clone, Debug)]
pub struct Store {
    client: Client,
    connection: Arc<Mutex<Option<MultiplexedConnection>>>,
}

impl Store {
    /// Connects with the first query.
    pub fn new(url: &str) -> Result<Self, RedisError> {
        Ok(Self { client: Client::open(url)?, connection: Arc::default() })
    }

    /// Sends the command. After an error it may have taken effect or not.
    pub async fn query<T: FromRedisValue>(&self, command: &Cmd) -> Result<T, RedisError> {
        let mut connection = self.connection().await?;
        let answer = command.query_async(&mut connection).await;
        if answer.as_ref().is_err_and(RedisError::is_unrecoverable_error) {
            *self.connection.lock().await = None;
        }
        answer
    }

    async fn connection(&self) -> Result<MultiplexedConnection, RedisError> {
        let mut connection = self.connection.lock().await;
        if connection.is_none() {
            *connection = Some(self.client.get_multiplexed_async_connection().await?);
        }
        Ok(connection.clone().expect("it was made"))
    }
}
