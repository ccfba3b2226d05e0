//! A counter in a hash table: each client adds one.

use overtake_recipes::client::stores::{Expiration, HashTableClient, StoreError, Updated};

/// Reads the count, and writes the next one if nobody else has written in between.
pub async fn add_one(table: &impl HashTableClient) -> Result<(), StoreError> {
    loop {
        let item = table.get("count").await?.expect("it is there from the start");
        let next = item.data.int("") + 1;
        if table.update("count", next.into(), item.version).await? == Updated::Stored {
            return Ok(());
        }
    }
}

/// The same without the look: what others have written in between is lost.
pub async fn add_one_blindly(table: &impl HashTableClient) -> Result<(), StoreError> {
    let item = table.get("count").await?.expect("it is there from the start");
    table.set("count", (item.data.int("") + 1).into(), Expiration::Never).await
}
