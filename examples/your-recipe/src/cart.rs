//! A cart, kept as a document: it takes two items at most.

use overtake_recipes::client::stores::documents::{and, eq, exists, inc, not, push};
use overtake_recipes::client::stores::{DocumentsClient, StoreError};

/// Puts an item into the cart if there is room: the store looks and writes in one step.
pub async fn put_in(documents: &impl DocumentsClient, item: &str) -> Result<bool, StoreError> {
    let has_room = and([eq("_id", "cart"), not(exists("items.1"))]);
    let put = documents.update_one("carts", has_room, vec![push("items", item), inc("count", 1)]).await?;
    Ok(put.matched == 1)
}
