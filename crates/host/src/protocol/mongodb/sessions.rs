//! The state of a logical session. Retryable writes and transactions share one increasing `txnNumber`.

use bson::Bson;
use overtake_sim::stores::documents::options::Turn;

use super::error::{Code, Result};
use super::fields::Fields;
use super::store::{Setup, Store};

/// What a command uses its `txnNumber` for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Role {
    RetryableWrite,
    StartsTransaction,
    InTransaction,
}

impl Role {
    /// Takes the number and the role out of a command.
    pub fn read(fields: &mut Fields) -> Result<Option<(i64, Self)>> {
        let Some(number) = fields.count("txnNumber")? else { return Ok(None) };
        let role = match fields.boolean("autocommit")? {
            Some(false) if fields.flag("startTransaction")? => Self::StartsTransaction,
            Some(false) => Self::InTransaction,
            _ => Self::RetryableWrite,
        };
        Ok(Some((number, role)))
    }
}

/// What became of the highest `txnNumber`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum State {
    RetryableWrite,
    /// A transaction that the store knows by this number.
    Open(u8),
    Committed,
    Aborted,
}

pub struct Session {
    pub id: Bson,
    pub number: Option<i64>,
    pub state: State,
    pub turn: Turn,
    /// Calls of this turn that have no reply. They may still reach the store.
    pub in_flight: u32,
}

impl Session {
    pub fn new(id: Bson, index: usize) -> Self {
        let turn = Turn { session: index as u32, ..Turn::default() };
        Self { id, number: None, state: State::Aborted, turn, in_flight: 0 }
    }

    /// Checks the number of a command, and returns whether it is a new one.
    pub fn admit(&self, number: i64, role: Role) -> std::result::Result<bool, Code> {
        use std::cmp::Ordering::{Equal, Greater, Less};
        match (Some(number).cmp(&self.number), role, self.state) {
            (Less, ..) => Err(Code::TransactionTooOld),
            (Equal, Role::RetryableWrite, State::RetryableWrite) | (Equal, Role::InTransaction, State::Open(_)) => {
                Ok(false)
            }
            (Equal, Role::RetryableWrite, _) => Err(Code::IncompleteTransactionHistory),
            (Equal, Role::StartsTransaction, _) => Err(Code::ConflictingOperationInProgress),
            (Equal, Role::InTransaction, State::Committed) => Err(Code::TransactionCommitted),
            (_, Role::InTransaction, _) => Err(Code::NoSuchTransaction),
            (Greater, ..) => Ok(true),
        }
    }

    /// Starts a new turn, which the next call must carry to the store.
    pub fn next_turn(&mut self, setup: Setup) -> Turn {
        self.turn.epoch += u32::from(self.in_flight > 0 || setup.may_duplicate);
        self.turn.bit = !self.turn.bit;
        self.in_flight = 0;
        self.turn
    }

    /// Records the end of the open transaction. Its number is reused only if no late call can arrive under it.
    pub fn end_transaction(&mut self, store: &dyn Store, outcome: State) {
        if let State::Open(number) = std::mem::replace(&mut self.state, outcome)
            && self.in_flight == 0
        {
            store.release(number);
        }
    }
}
