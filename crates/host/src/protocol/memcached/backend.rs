//! The operations that classic and meta commands share, as requests to the hash table.

use std::pin::Pin;
use std::time::{SystemTime, UNIX_EPOCH};

use overtake_recipes::StoreError;
use overtake_recipes::client::stores::Value;
use overtake_recipes::client::stores::dht::{Expiration, Item, Node, Request, Response, Version};
use overtake_sim::names::{decode_bytes, encode_bytes};
use overtake_sim::stores::dht::{exptime, metadata};
use overtake_sim::stores::unsupported::Unsupported;

use super::request::{Block, MALFORMED};

/// Asks a node. A future waits for its answer.
pub type Ask = Box<dyn Fn(Request) -> Pin<Box<dyn Future<Output = Result<Response, StoreError>>>>>;

pub(super) const TOO_LARGE: &str = "SERVER_ERROR object too large for cache";

pub(super) type Outcome<T = String> = Result<T, Failure>;

/// Why a command has no regular reply.
pub(super) enum Failure {
    /// A real server rejects it too, with this line.
    Rejected(&'static str),
    UnknownCommand(Unsupported),
    Unsupported(Unsupported),
    /// The request or its reply was lost.
    Unanswered(StoreError),
}

impl From<StoreError> for Failure {
    fn from(error: StoreError) -> Self {
        match error {
            StoreError::NotANumber => Self::Rejected("CLIENT_ERROR cannot increment or decrement non-numeric value"),
            StoreError::BadRequest => Self::Rejected(MALFORMED),
            other => Self::Unanswered(other),
        }
    }
}

pub(super) fn unsupported(what: impl Into<String>) -> Failure {
    Failure::Unsupported(Unsupported::new("memcached", what))
}

/// How an item is stored.
#[derive(Clone, Copy)]
pub(super) enum Mode {
    Set,
    Add,
    Replace,
    Append,
    Prepend,
    Cas(Version),
}

/// The node that serves a connection.
pub(super) struct Backend<'a> {
    pub ask: &'a Ask,
    pub node: Node,
    /// For `stats`. A check has none, because counters would make every state distinct.
    pub counters: &'a [(&'static str, i64)],
}

impl Backend<'_> {
    pub async fn send(&self, request: Request) -> Outcome<Response> {
        Ok((self.ask)(request).await?)
    }

    pub async fn get(&self, key: &str, touch: Option<Expiration>) -> Outcome<Option<Item>> {
        let request = match touch {
            Some(until) => Request::GetAndTouch(self.node, key.into(), until),
            None => Request::Get(self.node, key.into()),
        };
        match self.send(request).await? {
            Response::Item(item) => Ok(item),
            other => unreachable!("the node answered with {other:?}"),
        }
    }

    pub async fn store(&self, mode: Mode, key: &str, data: Value, flags: u32, until: Expiration) -> Outcome<Response> {
        let (node, key) = (self.node, key.to_owned());
        let item = |data| metadata::with_flags(data, flags);
        let request = match mode {
            Mode::Set => Request::Set(node, key, item(data), until),
            Mode::Add => Request::Put(node, key, item(data), until),
            Mode::Replace => Request::Replace(node, key, item(data), until),
            Mode::Cas(version) => Request::Update(node, key, item(data), version, Some(until)),
            Mode::Append => Request::Append(node, key, data),
            Mode::Prepend => Request::Prepend(node, key, data),
        };
        self.send(request).await
    }

    pub async fn delete(&self, key: &str) -> Outcome<bool> {
        Ok(self.send(Request::Del(self.node, key.into())).await? == Response::Was(true))
    }

    pub async fn touch(&self, key: &str, until: Expiration) -> Outcome<bool> {
        Ok(self.send(Request::Touch(self.node, key.into(), until)).await? == Response::Was(true))
    }

    pub async fn increment(&self, key: &str, by: i64) -> Outcome<Option<i64>> {
        match self.send(Request::Increment(self.node, key.into(), by)).await? {
            Response::Number(number) => Ok(number),
            other => unreachable!("the node answered with {other:?}"),
        }
    }
}

/// A data block as the table keeps it, with digits as a number; `None` if the item is too large.
pub(super) fn to_value(key: &str, flags: u32, block: &Block) -> Option<Value> {
    let text = match block {
        Block::Data(data) if metadata::fits(decode_bytes(key).len(), flags, data.len()) => encode_bytes(data),
        _ => return None,
    };
    Some(match text.parse::<i64>() {
        Ok(number) if number >= 0 && number.to_string() == text => number.into(),
        _ => Value::Text(text),
    })
}

/// The data of an item, and its length on the wire.
pub(super) fn contents(item: &Item) -> (String, usize) {
    let data = metadata::payload(&item.data);
    let text = data.as_text().cloned().unwrap_or_else(|| data.to_string());
    let len = decode_bytes(&text).len();
    (text, len)
}

/// Parses a number, or rejects the command with the line `error`.
pub(super) fn number<T: std::str::FromStr>(word: &str, error: &'static str) -> Outcome<T> {
    word.parse().map_err(|_| Failure::Rejected(error))
}

pub(super) fn counter(word: &str, error: &'static str) -> Outcome<i64> {
    number::<u64>(word, error)?.try_into().map_err(|_| unsupported("counters of more than 63 bits"))
}

pub(super) fn expiration(word: &str, error: &'static str) -> Outcome<Expiration> {
    // Memcached truncates the time to 32 bits.
    let time = i64::from(number::<i64>(word, error)? as i32);
    // In a check this is the client's clock. Reading it needlessly would make the client's start time matter.
    let is_absolute = exptime(time, 0) != exptime(time, 1);
    let now = || SystemTime::now().duration_since(UNIX_EPOCH).map_or(0, |now| now.as_secs() as i64);
    Ok(exptime(time, if is_absolute { now() } else { 0 }))
}
