//! Why a command fails, and the error document that says so.

use bson::{Document, doc};
use overtake_platform::Refusal;
use overtake_recipes::StoreError;
use overtake_sim::stores::documents::language::Refused;
use overtake_sim::stores::documents::limits::{MAX_DEPTH, MAX_SIZE};
pub use overtake_sim::stores::documents::reply::Code;

use super::store::Setup;

pub type Result<T> = std::result::Result<T, Error>;

#[derive(Debug)]
pub enum Error {
    /// A real server fails in the same way. The document holds `errmsg` and any details.
    Server(Code, Box<Document>),
    /// A real server may do this, and the simulated one does not.
    Unsupported { what: String, help: &'static str },
    /// The connection breaks: the request or its reply is lost.
    Disconnected,
}

impl Error {
    pub fn new(code: Code, message: impl Into<String>) -> Self {
        Self::Server(code, Box::new(doc! { "errmsg": message.into() }))
    }

    pub fn malformed(message: impl Into<String>) -> Self {
        Self::new(Code::FailedToParse, message)
    }

    pub fn unsupported(what: impl Into<String>) -> Self {
        Self::Unsupported { what: what.into(), help: "express it in another way, or keep it out of what is checked" }
    }

    pub fn code(&self) -> Option<Code> {
        if let Self::Server(code, _) = self { Some(*code) } else { None }
    }

    /// Whether the session refuses the command before it runs. An open transaction is not affected.
    pub fn is_rejection(&self) -> bool {
        matches!(
            self.code(),
            Some(
                Code::TransactionTooOld
                    | Code::TransactionCommitted
                    | Code::IncompleteTransactionHistory
                    | Code::ConflictingOperationInProgress
                    | Code::OperationNotSupportedInTransaction
            )
        )
    }

    /// Whether a transaction that failed in this way may succeed when it is run again.
    pub fn is_transient(&self) -> bool {
        matches!(self.code(), Some(Code::WriteConflict | Code::NoSuchTransaction))
    }

    /// Whether the error fails a whole batch, and is not reported for one of its statements.
    pub fn fails_batch(&self) -> bool {
        self.is_rejection() || self.is_transient() || self.code() == Some(Code::MaxTimeMSExpired)
    }

    /// The error as the server reports it; `None` if the connection breaks instead.
    pub fn into_document(self, setup: Setup) -> Option<Document> {
        let (code, details) = match self {
            Self::Server(code, details) => (code, *details),
            Self::Unsupported { what, help } => (Code::CommandNotSupported, raise_unsupported(setup, &what, help)),
            Self::Disconnected => return None,
        };
        let mut error = doc! { "code": code as i32, "codeName": code.name() };
        error.extend(details);
        Some(error)
    }
}

/// Reports an unsupported feature. In a search this ends the check, because the program could swallow an error reply.
fn raise_unsupported(setup: Setup, what: &str, help: &str) -> Document {
    let message = format!("the simulated MongoDB does not know {what}");
    if setup.is_search {
        Refusal::unsupported(message, help).raise();
    }
    doc! { "errmsg": message }
}

impl From<Code> for Error {
    fn from(code: Code) -> Self {
        let message = match code {
            Code::Overflow => &format!("a document or path is nested more than {MAX_DEPTH} levels deep"),
            Code::BSONObjectTooLarge => &format!("a document is larger than {MAX_SIZE} bytes"),
            Code::BadValue => "hint provided does not correspond to an existing index",
            Code::InvalidOptions => "cannot drop _id index",
            Code::NamespaceNotFound => "ns does not exist",
            Code::MaxTimeMSExpired => "operation exceeded time limit",
            Code::WriteConcernTimeout => "waiting for replication timed out",
            Code::UnsatisfiableWriteConcern => "Not enough data-bearing nodes",
            Code::IndexOptionsConflict => "an equivalent index exists with a different name or options",
            Code::IndexKeySpecsConflict => "a different index has the same name",
            Code::TransactionTooOld => "the session has already used a higher txnNumber",
            Code::TransactionCommitted => "the transaction has been committed",
            Code::NoSuchTransaction => "the transaction is over",
            Code::WriteConflict => "another transaction has written the same",
            Code::ConflictingOperationInProgress | Code::IncompleteTransactionHistory => "the txnNumber is in use",
            other => other.name(),
        };
        Self::new(code, message)
    }
}

impl From<StoreError> for Error {
    fn from(error: StoreError) -> Self {
        match error {
            StoreError::Unknown | StoreError::Unavailable | StoreError::HalfDone => Self::Disconnected,
            StoreError::DuplicateKey => Code::DuplicateKey.into(),
            StoreError::WriteConflict => Code::WriteConflict.into(),
            StoreError::NoTransaction => Code::NoSuchTransaction.into(),
            StoreError::NotANumber => Self::new(Code::TypeMismatch, "the value is no number"),
            StoreError::BadRequest | StoreError::LockLost => Self::new(Code::BadValue, "the store refuses it"),
        }
    }
}

impl From<Refused> for Error {
    fn from(refused: Refused) -> Self {
        match refused {
            Refused::Malformed(why) => Self::malformed(why),
            Refused::Unknown(what) => Self::unsupported(what),
        }
    }
}
