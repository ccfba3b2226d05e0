//! Payments that stay open are closed by force.

use futures_util::TryStreamExt;
use mongodb::bson::{DateTime, doc};
use mongodb::error::Result;
use serde::{Deserialize, Serialize};

use crate::Shop;

/// A payment.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Payment {
    /// Its name.
    pub guid: String,
    /// When it was paid, or closed.
    pub completed_on: Option<DateTime>,
}

impl Shop {
    /// Lists the open payments, and closes them.
    pub async fn close_by_list(&self) -> Result<()> {
        let open: Vec<Payment> = self.payments().find(doc! { "completedOn": null }).await?.try_collect().await?;
        let guids: Vec<String> = open.into_iter().map(|payment| payment.guid).collect();
        let closed = doc! { "$set": { "completedOn": DateTime::now(), "wasForceClosed": true } };
        self.payments().update_many(doc! { "guid": { "$in": guids } }, closed).await?;
        Ok(())
    }

    /// Closes each payment that is open at that moment, at the server's time.
    pub async fn close(&self) -> Result<()> {
        let closed = doc! { "$set": { "wasForceClosed": true }, "$currentDate": { "completedOn": true } };
        self.payments().update_many(doc! { "completedOn": null }, closed).await?;
        Ok(())
    }

    /// The customer pays; whether the payment was open.
    pub async fn pay(&self, guid: &str) -> Result<bool> {
        let paid = doc! { "$set": { "completedOn": DateTime::now(), "paid": true } };
        let result = self.payments().update_one(doc! { "guid": guid, "completedOn": null }, paid).await?;
        Ok(result.matched_count > 0)
    }
}
