//! A shop that keeps baskets, users and payments in MongoDB. Each change is here twice: as one writes it first, and as it has to be.

mod baskets;
mod locked;
mod optimistic;
mod payments;
mod users;

use mongodb::{Client, Collection, Database, error::Result};

pub use crate::baskets::BasketItem;
pub use crate::locked::Writes;
pub use crate::optimistic::{Versioned, optimistic_lock};
pub use crate::payments::Payment;
pub use crate::users::User;

/// The shop.
#[derive(Clone, Debug)]
pub struct Shop {
    database: Database,
}

impl Shop {
    /// Connects with the first call.
    pub async fn open(url: &str) -> Result<Self> {
        Ok(Self { database: Client::with_uri_str(url).await?.database("shop") })
    }

    /// What lies in baskets.
    pub fn basket_items(&self) -> Collection<BasketItem> {
        self.database.collection("basketItems")
    }

    /// Who buys.
    pub fn users(&self) -> Collection<User> {
        self.database.collection("users")
    }

    /// What was paid, or is to be.
    pub fn payments(&self) -> Collection<Payment> {
        self.database.collection("payments")
    }

    /// Documents that are changed by [`optimistic_lock`].
    pub fn versioned<T: Versioned>(&self, name: &str) -> Collection<T> {
        self.database.collection(name)
    }
}
