//! Stores for data: a hash table, documents, queues, a search endpoint.
//!
//! A program gets a client from its [`Context`](crate::Context). The traits [`HashTableClient`], [`DocumentsClient`],
//! [`QueuesClient`] and [`SearchClient`] list the operations. A scenario sets the initial contents, for example with
//! [`Scenario::hash_table`](crate::Scenario::hash_table), and a property reads them from its [`View`](crate::View).
//!
//! ```
//! use overtake::data::*;
//! use overtake::{Context, Property, property, scenario};
//!
//! /// Reads, adds one and writes back, overwriting any write in between.
//! async fn adds_one(ctx: Context) -> Result<(), StoreError> {
//!     let table = ctx.hash_table();
//!     let count = table.get("count").await?.map_or(0, |item| item.data.int(""));
//!     table.set("count", (count + 1).into(), Expiration::Never).await
//! }
//!
//! scenario("a counter")
//!     .hash_table([("count", 0)])
//!     .clients(2, adds_one)
//!     .property(Property::at_rest("each addition counts", "", |view| match view.item("count") {
//!         Some(count) if count == 2.into() => Ok(()),
//!         count => Err(format!("two have added one, and the count is {}", count.unwrap_or_default())),
//!     }))
//!     .property(property::everybody_is_done())
//!     .falsify("each addition counts");
//! ```

pub use overtake_recipes::client::stores::documents::{
    Op as DocumentsOp, Sort, Within, add_to_set, and, elem_match, eq, exists, gt, gte, inc, lt, lte, max, min, ne,
    none_of, not, one_of, or, pull, push, set, set_on_insert, unset,
};
pub use overtake_recipes::client::stores::{
    Change, DataEnvironment, Doc, DocumentsClient, Expiration, Field, Filter, HashTableClient, Isolation, Item,
    Message, Node, QueuesClient, Returning, SearchClient, StoreError, Transaction, UpdateResult, Updated, Value,
    Version, doc,
};
pub use overtake_sim::stores::dht::Versions;
pub use overtake_sim::stores::{Documents, HashTable, Queues, Stores};
