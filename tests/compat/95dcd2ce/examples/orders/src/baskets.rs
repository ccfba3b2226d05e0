//! One more piece of an item.

use mongodb::action::Action;
use mongodb::bson::doc;
use mongodb::error::Result;
use mongodb::options::IndexOptions;
use mongodb::{ClientSession, IndexModel};
use serde::{Deserialize, Serialize};
use uuid::Uuid;

use crate::Shop;

/// An item in a basket.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct BasketItem {
    /// Its name.
    pub guid: String,
    /// What it is.
    pub item_id: String,
    /// How many pieces.
    pub amount: i32,
}

impl Shop {
    /// Reads the item, and writes it back with one more.
    pub async fn add_by_replace(&self, guid: &str) -> Result<()> {
        if let Some(mut item) = self.basket_items().find_one(doc! { "guid": guid }).await? {
            item.amount += 1;
            self.basket_items().replace_one(doc! { "guid": guid }, item).await?;
        }
        Ok(())
    }

    /// Reads the item, and sets its amount to one more.
    pub async fn add_by_set(&self, guid: &str) -> Result<()> {
        if let Some(item) = self.basket_items().find_one(doc! { "guid": guid }).await? {
            let more = doc! { "$set": { "amount": item.amount + 1 } };
            self.basket_items().update_one(doc! { "guid": guid }, more).await?;
        }
        Ok(())
    }

    /// Has the server add one.
    pub async fn add(&self, guid: &str) -> Result<()> {
        self.basket_items().update_one(doc! { "guid": guid }, doc! { "$inc": { "amount": 1 } }).await?;
        Ok(())
    }

    /// Looks whether the item is there: adds one to it, or puts it in.
    pub async fn put_by_find(&self, item_id: &str) -> Result<()> {
        match self.basket_items().find_one(doc! { "itemId": item_id }).await? {
            Some(item) => self.add(&item.guid).await,
            None => {
                let item = BasketItem { guid: Uuid::new_v4().to_string(), item_id: item_id.into(), amount: 1 };
                self.basket_items().insert_one(item).await?;
                Ok(())
            }
        }
    }

    /// Has the server do either.
    pub async fn put(&self, item_id: &str) -> Result<()> {
        let guid = Uuid::new_v4().to_string();
        let change = doc! { "$inc": { "amount": 1 }, "$setOnInsert": { "guid": guid } };
        self.basket_items().update_one(doc! { "itemId": item_id }, change).upsert(true).await?;
        Ok(())
    }

    /// Without this index two upserts that find nothing both insert.
    pub async fn prepare(&self) -> Result<()> {
        let unique = IndexOptions::builder().unique(true).build();
        let index = IndexModel::builder().keys(doc! { "itemId": 1 }).options(unique).build();
        self.basket_items().create_index(index).await?;
        Ok(())
    }

    /// Takes a piece of one item out, and puts one of another in.
    pub async fn exchange_in_steps(&self, from: &str, to: &str) -> Result<()> {
        self.exchange_within(from, to, None).await
    }

    /// The same in one transaction.
    pub async fn exchange(&self, from: &str, to: &str) -> Result<()> {
        let mut session = self.database.client().start_session().await?;
        let exchange = async |session: &mut ClientSession| self.exchange_within(from, to, Some(session)).await;
        session.start_transaction().and_run2(exchange).await
    }

    async fn exchange_within(&self, from: &str, to: &str, mut session: Option<&mut ClientSession>) -> Result<()> {
        let items = self.basket_items();
        let there = doc! { "guid": from, "amount": { "$gte": 1 } };
        let taken = items
            .update_one(there, doc! { "$inc": { "amount": -1 } })
            .optional(session.as_deref_mut(), |it, of| it.session(of));
        if taken.await?.matched_count > 0 {
            let put = items.update_one(doc! { "guid": to }, doc! { "$inc": { "amount": 1 } });
            put.optional(session, |it, of| it.session(of)).await?;
        }
        Ok(())
    }
}
