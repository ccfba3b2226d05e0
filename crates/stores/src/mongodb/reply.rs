//! The details that MongoDB's protocol reports in addition to a [`Response`].
//!
//! `Response` and `StoreError` cannot gain variants without breaking their users, so a reply with details travels as a
//! list of values behind a marker that no BSON document can contain. Only this module knows that encoding.

use overtake_recipes::StoreError;
use overtake_recipes::client::stores::Value;
use overtake_recipes::client::stores::documents::{Response, UpdateResult};

const MARKER: &str = "\0reply";

macro_rules! codes {
    ($($name:ident = $number:literal,)*) => {
        /// MongoDB's error codes.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
        #[non_exhaustive]
        pub enum Code {
            $(#[doc = concat!("Error ", $number, ".")] $name = $number,)*
        }

        impl Code {
            /// The `codeName` of an error reply.
            pub fn name(self) -> &'static str {
                match self {
                    $(Self::$name => stringify!($name),)*
                }
            }

            fn from_number(number: i64) -> Option<Self> {
                match number {
                    $($number => Some(Self::$name),)*
                    _ => None,
                }
            }
        }
    };
}

codes! {
    InternalError = 1,
    BadValue = 2,
    FailedToParse = 9,
    TypeMismatch = 14,
    Overflow = 15,
    InvalidLength = 16,
    ProtocolError = 17,
    InvalidBSON = 22,
    NamespaceNotFound = 26,
    CursorNotFound = 43,
    MaxTimeMSExpired = 50,
    WriteConcernTimeout = 64,
    InvalidOptions = 72,
    InvalidNamespace = 73,
    IndexOptionsConflict = 85,
    IndexKeySpecsConflict = 86,
    UnsatisfiableWriteConcern = 100,
    WriteConflict = 112,
    CommandNotSupported = 115,
    ConflictingOperationInProgress = 117,
    IncompleteTransactionHistory = 217,
    TransactionTooOld = 225,
    NoSuchTransaction = 251,
    TransactionCommitted = 256,
    OperationNotSupportedInTransaction = 263,
    APIStrictError = 323,
    BSONObjectTooLarge = 10334,
    DuplicateKey = 11000,
}

/// More about the result of a call.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Detail<T = String> {
    /// A find-and-modify inserted the document with this `_id`.
    Upserted(Value<T>),
    /// The specification of the unique index that was violated, and the duplicate key.
    Duplicate(Value<T>, Value<T>),
    /// The exact cause of a [`StoreError::BadRequest`].
    Error(Code),
}

/// The result of a call, with its details.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub struct Reply<T = String> {
    /// The result for a caller that does not use the wire protocol.
    pub result: Result<Response<T>, StoreError>,
    /// More about it.
    pub detail: Option<Detail<T>>,
    /// The position in the replication log that the call has observed, if there is a replica.
    pub position: Option<i64>,
    /// The call gave up waiting for a majority.
    pub unreplicated: bool,
}

impl<T> From<Result<Response<T>, StoreError>> for Reply<T> {
    fn from(result: Result<Response<T>, StoreError>) -> Self {
        Self { result, detail: None, position: None, unreplicated: false }
    }
}

impl<T: Clone> Reply<T> {
    pub(super) fn encode(self) -> Result<Response<T>, StoreError> {
        if self.detail.is_none() && self.position.is_none() && !self.unreplicated {
            return self.result;
        }
        let int = |number: u32| Value::Int(number.into());
        let (variant, payload) = match self.result {
            Ok(Response::Done) => (0, vec![]),
            Ok(Response::Documents(documents)) => (1, documents),
            Ok(Response::Document(document)) => (2, document.into_iter().collect()),
            Ok(Response::Count(count)) => (3, vec![int(count)]),
            Ok(Response::Inserted(id)) => (4, vec![id]),
            Ok(Response::Updated(UpdateResult { matched, modified, upserted })) => {
                (5, [int(matched), int(modified)].into_iter().chain(upserted).collect())
            }
            Err(error) => (6, vec![Value::Int(error as i64)]),
        };
        let detail = match self.detail {
            None => Value::Null,
            Some(Detail::Error(code)) => Value::Int(code as i64),
            Some(Detail::Upserted(id)) => Value::List(vec![id]),
            Some(Detail::Duplicate(index, key)) => Value::List(vec![index, key]),
        };
        let head = Value::Doc([(MARKER.into(), Value::Int(variant))].into_iter().collect());
        let position = self.position.map_or(Value::Null, Value::Int);
        Ok(Response::Documents(vec![head, Value::List(payload), detail, position, Value::Bool(self.unreplicated)]))
    }

    /// Reads what the store returned for a request with [options](super::options::Options).
    pub fn decode(result: Result<Response<T>, StoreError>) -> Self {
        let decoded = if let Ok(Response::Documents(parts)) = &result { Self::from_parts(parts) } else { None };
        decoded.unwrap_or_else(|| result.into())
    }

    fn from_parts(parts: &[Value<T>]) -> Option<Self> {
        use StoreError::{BadRequest, DuplicateKey, NoTransaction, NotANumber, WriteConflict};
        let [head, Value::List(payload), detail, position, unreplicated] = parts else { return None };
        let int = |at: usize| u32::try_from(payload.get(at)?.as_int()?).ok();
        let errors = [BadRequest, DuplicateKey, NoTransaction, NotANumber, WriteConflict];
        let result = match head.at(MARKER)?.as_int()? {
            0 => Ok(Response::Done),
            1 => Ok(Response::Documents(payload.clone())),
            2 => Ok(Response::Document(payload.first().cloned())),
            3 => Ok(Response::Count(int(0)?)),
            4 => Ok(Response::Inserted(payload.first()?.clone())),
            5 => Ok(Response::Updated(UpdateResult {
                matched: int(0)?,
                modified: int(1)?,
                upserted: payload.get(2).cloned(),
            })),
            _ => Err(errors.into_iter().find(|error| Some(*error as u32) == int(0))?),
        };
        let detail = match detail.as_list() {
            Some([id]) => Some(Detail::Upserted(id.clone())),
            Some([index, key]) => Some(Detail::Duplicate(index.clone(), key.clone())),
            _ => detail.as_int().and_then(Code::from_number).map(Detail::Error),
        };
        Some(Self { result, detail, position: position.as_int(), unreplicated: unreplicated.is_true() })
    }
}
