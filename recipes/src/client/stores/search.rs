//! A search endpoint. Queries are independent, and their replies can arrive in any order.

use std::future::Future;

use super::StoreError;

/// A client of the search endpoint.
pub trait SearchClient: Clone {
    /// Returns the name of the result list for a text, which is the same for equal texts. Dropping the future discards
    /// the reply, but does not recall the request.
    fn query(&self, text: &str) -> impl Future<Output = Result<String, StoreError>>;
}
