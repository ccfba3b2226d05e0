//! A counter in a hash table: each client adds one.

use overtake::data::{DataEnvironment, Expiration, HashTableClient, StoreError, Updated};
use overtake::{Context, Property, Scenario, property};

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

/// Three clients add one each.
pub fn scenario() -> Scenario {
    counting("counter").clients(3, |ctx: Context| async move { add_one(&ctx.hash_table()).await })
}

/// The same with the program that loses updates.
pub fn lost_update() -> Scenario {
    counting("lost update").clients(3, |ctx: Context| async move { add_one_blindly(&ctx.hash_table()).await })
}

fn counting(name: &str) -> Scenario {
    let counts = Property::at_rest("each addition counts", "", |view| match view.item("count") {
        Some(count) if count == 3.into() => Ok(()),
        count => Err(format!("three have added one, and the count is {}", count.unwrap_or_default())),
    });
    overtake::scenario(name).hash_table([("count", 0)]).properties([counts, property::everybody_is_done()])
}
