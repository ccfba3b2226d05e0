//! Optimistic locking: change a document in memory, and write it back if nobody else has.

use mongodb::Collection;
use mongodb::bson::{Bson, Document, doc};
use mongodb::error::{Error, Result};
use serde::Serialize;
use serde::de::DeserializeOwned;

/// A document whose version is raised with each change.
pub trait Versioned: Serialize + DeserializeOwned + Send + Sync {
    /// Its `_id`.
    fn id(&self) -> Bson;
    /// The version.
    fn version(&mut self) -> &mut i64;
}

/// Changes the document that the filter finds. All who change it must do so in this way.
pub async fn optimistic_lock<T: Versioned>(
    collection: &Collection<T>,
    filter: Document,
    change: impl AsyncFn(T) -> Result<T>,
) -> Result<()> {
    for _ in 0..100 {
        let Some(mut item) = collection.find_one(filter.clone()).await? else { break };
        let (id, version) = (item.id(), *item.version());
        let mut updated = change(item).await?;
        *updated.version() = version + 1;
        let result = collection.replace_one(doc! { "_id": id, "version": version }, updated).await?;
        if result.modified_count > 0 {
            return Ok(());
        }
    }
    Err(Error::custom("no such document, or too many others change it"))
}
