//! What the programs and properties of this folder share. It is right; what is wrong is in the bugs.

pub use overtake_recipes::client::stores::documents::{Op, and, eq, inc, lt, set};
pub use overtake_recipes::client::stores::{
    Change, DataEnvironment, DocumentsClient, Expiration, Filter, HashTableClient, Isolation, Item, Returning, Updated,
    doc,
};
pub use overtake_recipes::{Environment, StoreError, Value};
pub use overtake_sim::program::Context;
pub use overtake_sim::stores::{Documents, HashTable};
pub use overtake_sim::world::View;

pub use crate::bugs::{Bug, Class, Evidence};
pub use crate::properties::*;
pub use crate::{Scenario, scenario};

/// How a program ends.
pub type Ended = Result<(), StoreError>;

/// The document of that `_id`.
pub fn by_id(id: &str) -> Filter {
    eq("_id", id)
}

/// The document of that `_id`, if it still has that version.
pub fn at_version(id: &str, version: i64) -> Filter {
    and([by_id(id), eq("version", version)])
}

/// Reads the document of that `_id`, [`Value::Null`] when there is none: its fields then read as 0 and empty.
pub async fn read(ctx: &Context, collection: &'static str, id: &str) -> Result<Value, StoreError> {
    Ok(ctx.documents().find_one(collection, by_id(id)).await?.unwrap_or_default())
}

/// Changes the first document that matches, and answers whether there was one.
pub async fn change(
    ctx: &Context,
    collection: &'static str,
    filter: Filter,
    changes: impl Into<Vec<Change>>,
) -> Result<bool, StoreError> {
    Ok(ctx.documents().update_one(collection, filter, changes.into()).await?.matched > 0)
}

/// Stores data under a key for good.
pub async fn store(ctx: &Context, key: &str, data: impl Into<Value>) -> Ended {
    ctx.hash_table().set(key, data.into(), Expiration::Never).await
}

/// The list in a field, with one more element.
pub fn with(document: &Value, field: &str, element: &str) -> Value {
    let mut elements = document.at(field).and_then(Value::as_list).unwrap_or_default().to_vec();
    elements.push(element.into());
    Value::List(elements)
}

/// The document of that `_id` as properties see it, [`Value::Null`] when there is none.
pub fn row(view: &View<'_>, collection: &str, id: &str) -> Value {
    view.document(collection, id).unwrap_or_default()
}

/// How many clients carry the mark.
pub fn marked(view: &View<'_>, mark: &'static str) -> usize {
    view.clients().filter(|client| client.is_marked(mark)).count()
}

/// The condition holds, or the property is violated for that reason.
pub fn ensure(holds: bool, why: impl FnOnce() -> String) -> Result<(), String> {
    if holds { Ok(()) } else { Err(why()) }
}

/// Whether everything that clients were told is in (their mark `added`) is in the list.
pub fn what_was_added_is_in(view: &View<'_>, document: &Value, field: &str) -> Result<(), String> {
    let list = document.at(field).map_or(Vec::new(), Value::strings);
    for client in view.clients() {
        let is_lost = client.shown("added").is_some_and(|added| !list.contains(&added));
        let added = || client.mark("added").flatten().map_or(String::new(), |added| added.short());
        ensure(!is_lost, || format!("{} has added {}, and it is gone", client.name(), added()))?;
    }
    Ok(())
}
