//! Users from before 2021 are marked.

use mongodb::bson::{DateTime, doc};
use mongodb::error::Result;
use serde::{Deserialize, Serialize};

use crate::Shop;

/// A user.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct User {
    /// Its name.
    pub guid: String,
    /// When it was made.
    pub created_on: DateTime,
}

/// 2021-01-01.
const NEW: DateTime = DateTime::from_millis(1_609_459_200_000);

impl Shop {
    /// Looks at the user, and marks it if it is old.
    pub async fn mark_by_find(&self, guid: &str) -> Result<()> {
        let user = self.users().find_one(doc! { "guid": guid }).await?;
        if user.is_some_and(|user| user.created_on < NEW) {
            self.users().update_one(doc! { "guid": guid }, doc! { "$set": { "legacy": true } }).await?;
        }
        Ok(())
    }

    /// Marks the user if it is old at that moment.
    pub async fn mark(&self, guid: &str) -> Result<()> {
        let old = doc! { "guid": guid, "createdOn": { "$lt": NEW } };
        self.users().update_one(old, doc! { "$set": { "legacy": true } }).await?;
        Ok(())
    }

    /// The user leaves, and comes back as a new one.
    pub async fn renew(&self, guid: &str) -> Result<()> {
        let new = doc! { "$set": { "createdOn": NEW }, "$unset": { "legacy": "" } };
        self.users().update_one(doc! { "guid": guid }, new).await?;
        Ok(())
    }
}
