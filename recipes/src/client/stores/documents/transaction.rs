//! Transactions that abort when they are dropped.

use std::cell::Cell;
use std::future::Future;
use std::ops::Deref;
use std::rc::Rc;

use super::super::{DataEnvironment, StoreError};
use super::{DocumentsClient, Isolation, Op, Request, Response};

/// An open transaction. All its operations run inside the transaction, and dropping it aborts the transaction.
///
/// ```
/// use overtake_recipes::DataEnvironment;
/// use overtake_recipes::StoreError;
/// use overtake_recipes::client::stores::DocumentsClient as _;
/// use overtake_recipes::client::stores::documents::{Isolation, eq, gte, and, inc};
///
/// /// Moves an amount from one account to another, or does nothing.
/// async fn transfer(env: &impl DataEnvironment, amount: i64) -> Result<bool, StoreError> {
///     let transaction = env.transaction(Isolation::Snapshot).await?;
///     let covered = and([eq("_id", "a"), gte("balance", amount)]);
///     if transaction.update_one("accounts", covered, vec![inc("balance", -amount)]).await?.matched == 0 {
///         return Ok(false); // Dropped, so aborted.
///     }
///     transaction.update_one("accounts", eq("_id", "b"), vec![inc("balance", amount)]).await?;
///     transaction.commit().await?;
///     Ok(true)
/// }
/// ```
pub struct Transaction<E: DataEnvironment> {
    env: E,
    within: Within<E::Documents>,
}

/// A document client that is bound to a transaction. After the transaction ends, its calls fail with
/// [`StoreError::NoTransaction`].
#[derive(Clone)]
pub struct Within<D> {
    documents: D,
    number: u8,
    state: Rc<Cell<State>>,
}

#[derive(Clone, Copy, Default)]
struct State {
    /// The store has ended it.
    over: bool,
    /// Requests without a reply, which may still arrive.
    unanswered: u8,
}

impl<E: DataEnvironment> Transaction<E> {
    /// Begins a transaction.
    pub async fn begin(env: &E, isolation: Isolation) -> Result<Self, StoreError> {
        let documents = env.documents();
        let number = documents.reserve_transaction();
        let transaction = Self { env: env.clone(), within: Within { documents, number, state: Rc::default() } };
        transaction.run("", Op::Begin(isolation)).await?;
        Ok(transaction)
    }

    /// Commits the transaction atomically. After [`StoreError::Unknown`], a retry returns the result of the first
    /// attempt.
    ///
    /// # Errors
    /// The store's error. Unless it is [`StoreError::Unknown`], nothing has taken effect.
    pub async fn commit(&self) -> Result<(), StoreError> {
        self.run("", Op::Commit).await.map(drop)
    }
}

impl<D: DocumentsClient> Within<D> {
    /// Frees the transaction's number, unless one of its requests may still arrive.
    fn give_back(&self) {
        if self.state.get().unanswered == 0 {
            self.documents.release_transaction(self.number);
        }
    }
}

impl<D: DocumentsClient> DocumentsClient for Within<D> {
    fn request(&self, request: Request) -> impl Future<Output = Result<Response, StoreError>> {
        let ends = matches!(request.op, Op::Commit | Op::Abort);
        let call = self.documents.request(Request { transaction: Some(self.number), secondary: false, ..request });
        let state = Rc::clone(&self.state);
        let change = move |change: &dyn Fn(&mut State)| {
            let mut now = state.get();
            change(&mut now);
            state.set(now);
        };
        change(&|state| state.unanswered += 1);
        async move {
            let answer = call.await;
            if answer != Err(StoreError::Unknown) {
                // An error ends the transaction in which it occurs.
                change(&|state| {
                    (state.unanswered, state.over) = (state.unanswered - 1, state.over || ends || answer.is_err())
                });
            }
            answer
        }
    }

    fn reserve_transaction(&self) -> u8 {
        self.documents.reserve_transaction()
    }

    fn release_transaction(&self, number: u8) {
        self.documents.release_transaction(number);
    }
}

impl<E: DataEnvironment> Deref for Transaction<E> {
    type Target = Within<E::Documents>;

    fn deref(&self) -> &Self::Target {
        &self.within
    }
}

impl<E: DataEnvironment> Drop for Transaction<E> {
    fn drop(&mut self) {
        let within = self.within.clone();
        if within.state.get().over {
            return within.give_back();
        }
        self.env.spawn(async move {
            if within.run("", Op::Abort).await.is_ok() {
                within.give_back();
            }
        });
    }
}
