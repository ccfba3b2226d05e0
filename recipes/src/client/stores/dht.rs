//! A distributed hash table: a key-value store whose operations are atomic for one key.
//!
//! The basic operations are `SET`, `PUT`, `GET`, `DEL` and `UPDATE`. There are also batched reads on one node, touch,
//! increment, and memcached's `cas`, `replace`, `append` and `prepend`.

use std::fmt;
use std::time::Duration;

use super::StoreError;
use super::value::{Exchange, Texts, Value};

/// An item's version. Every write changes it, and it is compared only for equality. Versions from different nodes, or
/// from before a restart, are unrelated, because memcached has one counter per server process.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct Version(pub u64);

/// The index of a node, from 0.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct Node(pub u8);

/// An item's time to live.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub enum Expiration {
    /// The item lives until it is deleted or evicted.
    Never,
    /// The item expires after this time. In the untimed search, it can expire at any moment.
    After(Duration),
    /// The item expires immediately (in memcached: a negative time, or more than 30 days in seconds).
    AtOnce,
}

/// An item returned by a read.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Item<T = String> {
    /// The data.
    pub data: Value<T>,
    /// The version to pass to [`HashTableClient::update`].
    pub version: Version,
}

/// The result of an update.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Updated {
    /// The version matched, and the data is stored (STORED).
    Stored,
    /// The item has another version (EXISTS). After a lost reply, an earlier attempt of this call may have written it.
    Moved,
    /// There is no item (NOT_FOUND).
    Absent,
}

/// A request to a node.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Request<T = String> {
    /// SET key, data, expiration.
    Set(Node, T, Value<T>, Expiration),
    /// PUT key, data, expiration: stores only if the key is absent (memcached's `add`).
    Put(Node, T, Value<T>, Expiration),
    /// Stores only if the key exists.
    Replace(Node, T, Value<T>, Expiration),
    /// GET key.
    Get(Node, T),
    /// A batch of reads on one node. They run one after another, and are not a snapshot.
    GetMany(Node, Vec<T>),
    /// DEL key.
    Del(Node, T),
    /// Deletes only if the version matches (memcached's meta-delete).
    DelIf(Node, T, Version),
    /// UPDATE key, data, version, with an expiration as in memcached's `cas`.
    Update(Node, T, Value<T>, Version, Option<Expiration>),
    /// Sets a new expiration.
    Touch(Node, T, Expiration),
    /// Reads the item and sets a new expiration (memcached's `gat`).
    GetAndTouch(Node, T, Expiration),
    /// Increments a number. Never creates an item.
    Increment(Node, T, i64),
    /// Appends elements to a list (memcached appends bytes). Never creates an item.
    Append(Node, T, Value<T>),
    /// Prepends elements to a list (memcached's `prepend`).
    Prepend(Node, T, Value<T>),
    /// Invalidates all items on the node.
    Flush(Node),
}

/// A node's reply.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Response<T = String> {
    /// SET, Flush.
    Done,
    /// PUT, Replace, DEL, DelIf, Touch, Append, Prepend: whether it took effect.
    Was(bool),
    /// GET, GetAndTouch.
    Item(Option<Item<T>>),
    /// GetMany, in the order of the keys.
    Items(Vec<Option<Item<T>>>),
    /// UPDATE.
    Updated(Updated),
    /// Increment: the new number, if the item exists.
    Number(Option<i64>),
}

/// A client of the hash table. Keys are text, and the client picks a key's node from its own view of the ring.
pub trait HashTableClient: Clone {
    /// Sends a request to its node.
    async fn request(&self, request: Request) -> Result<Response, StoreError>;

    /// Returns the node that owns a key in this client's view of the ring.
    fn owner(&self, key: &str) -> Node;

    /// SET key, data, expiration.
    async fn set(&self, key: &str, data: Value, expiration: Expiration) -> Result<(), StoreError> {
        self.request(Request::Set(self.owner(key), key.into(), data, expiration)).await.map(drop)
    }

    /// PUT key, data, expiration. Returns `false` if the item already exists.
    async fn put(&self, key: &str, data: Value, expiration: Expiration) -> Result<bool, StoreError> {
        self.request(Request::Put(self.owner(key), key.into(), data, expiration)).await.map(Response::was)
    }

    /// Stores only if the item exists.
    async fn replace(&self, key: &str, data: Value, expiration: Expiration) -> Result<bool, StoreError> {
        self.request(Request::Replace(self.owner(key), key.into(), data, expiration)).await.map(Response::was)
    }

    /// GET key. Returns `None` if the item is missing or has expired.
    async fn get(&self, key: &str) -> Result<Option<Item>, StoreError> {
        match self.request(Request::Get(self.owner(key), key.into())).await? {
            Response::Item(item) => Ok(item),
            other => other.unexpected(),
        }
    }

    /// Reads several keys from one node, and returns the items in the order of the keys.
    async fn get_many(&self, node: Node, keys: &[String]) -> Result<Vec<Option<Item>>, StoreError> {
        match self.request(Request::GetMany(node, keys.to_vec())).await? {
            Response::Items(items) => Ok(items),
            other => other.unexpected(),
        }
    }

    /// DEL key. Returns whether the item existed.
    async fn del(&self, key: &str) -> Result<bool, StoreError> {
        self.request(Request::Del(self.owner(key), key.into())).await.map(Response::was)
    }

    /// Deletes only if the version matches.
    async fn del_if(&self, key: &str, version: Version) -> Result<bool, StoreError> {
        self.request(Request::DelIf(self.owner(key), key.into(), version)).await.map(Response::was)
    }

    /// UPDATE key, data, version. The store decides whether the item keeps its expiration.
    async fn update(&self, key: &str, data: Value, version: Version) -> Result<Updated, StoreError> {
        self.request(Request::Update(self.owner(key), key.into(), data, version, None)).await.map(Response::updated)
    }

    /// Sets a new expiration and keeps the version. Returns `false` if the item is missing.
    async fn touch(&self, key: &str, expiration: Expiration) -> Result<bool, StoreError> {
        self.request(Request::Touch(self.owner(key), key.into(), expiration)).await.map(Response::was)
    }

    /// Increments a number and returns the new value, or `None` if the item is missing.
    async fn increment(&self, key: &str, by: i64) -> Result<Option<i64>, StoreError> {
        match self.request(Request::Increment(self.owner(key), key.into(), by)).await? {
            Response::Number(number) => Ok(number),
            other => other.unexpected(),
        }
    }

    /// Appends elements to a list. Returns `false` if the item is missing.
    async fn append(&self, key: &str, elements: Value) -> Result<bool, StoreError> {
        self.request(Request::Append(self.owner(key), key.into(), elements)).await.map(Response::was)
    }
}

impl Response {
    fn was(self) -> bool {
        if let Self::Was(was) = self { was } else { self.unexpected() }
    }

    fn updated(self) -> Updated {
        if let Self::Updated(updated) = self { updated } else { self.unexpected() }
    }

    fn unexpected<T>(self) -> T {
        unreachable!("the node answered with {self:?}")
    }
}

impl<T> Request<T> {
    /// Returns the node that receives the request.
    pub fn node(&self) -> Node {
        match self {
            Self::Set(node, ..)
            | Self::Put(node, ..)
            | Self::Replace(node, ..)
            | Self::Get(node, ..)
            | Self::GetMany(node, ..)
            | Self::Del(node, ..)
            | Self::DelIf(node, ..)
            | Self::Update(node, ..)
            | Self::Touch(node, ..)
            | Self::GetAndTouch(node, ..)
            | Self::Increment(node, ..)
            | Self::Append(node, ..)
            | Self::Prepend(node, ..)
            | Self::Flush(node) => *node,
        }
    }
}

impl<T> Texts<T> for Request<T> {
    type With<U> = Request<U>;

    fn exchange<U>(self, to: &mut Exchange<'_, T, U>) -> Request<U> {
        match self {
            Self::Set(node, key, data, until) => Request::Set(node, to.text(key), data.exchange(to), until),
            Self::Put(node, key, data, until) => Request::Put(node, to.text(key), data.exchange(to), until),
            Self::Replace(node, key, data, until) => Request::Replace(node, to.text(key), data.exchange(to), until),
            Self::Get(node, key) => Request::Get(node, to.text(key)),
            Self::GetMany(node, keys) => Request::GetMany(node, keys.into_iter().map(|key| to.text(key)).collect()),
            Self::Del(node, key) => Request::Del(node, to.text(key)),
            Self::DelIf(node, key, version) => Request::DelIf(node, to.text(key), version),
            Self::Update(node, key, data, version, until) => {
                Request::Update(node, to.text(key), data.exchange(to), version, until)
            }
            Self::Touch(node, key, until) => Request::Touch(node, to.text(key), until),
            Self::GetAndTouch(node, key, until) => Request::GetAndTouch(node, to.text(key), until),
            Self::Increment(node, key, by) => Request::Increment(node, to.text(key), by),
            Self::Append(node, key, data) => Request::Append(node, to.text(key), data.exchange(to)),
            Self::Prepend(node, key, data) => Request::Prepend(node, to.text(key), data.exchange(to)),
            Self::Flush(node) => Request::Flush(node),
        }
    }
}

impl<T> Texts<T> for Item<T> {
    type With<U> = Item<U>;

    fn exchange<U>(self, to: &mut Exchange<'_, T, U>) -> Item<U> {
        Item { data: self.data.exchange(to), version: self.version }
    }
}

impl<T> Texts<T> for Response<T> {
    type With<U> = Response<U>;

    fn exchange<U>(self, to: &mut Exchange<'_, T, U>) -> Response<U> {
        match self {
            Self::Done => Response::Done,
            Self::Was(was) => Response::Was(was),
            Self::Updated(updated) => Response::Updated(updated),
            Self::Number(number) => Response::Number(number),
            Self::Item(item) => Response::Item(item.exchange(to)),
            Self::Items(items) => Response::Items(items.exchange(to)),
        }
    }
}

impl fmt::Display for Expiration {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Never => Ok(()),
            Self::After(life) => write!(f, " for {life:?}"),
            Self::AtOnce => f.write_str(" (expired at once)"),
        }
    }
}

/// The form used in counterexamples: `UPDATE news [a, b] if version 3`.
impl<T: fmt::Display> fmt::Display for Request<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Set(_, key, data, until) => write!(f, "SET {key} = {data}{until}"),
            Self::Put(_, key, data, until) => write!(f, "PUT {key} = {data}{until}"),
            Self::Replace(_, key, data, until) => write!(f, "REPLACE {key} = {data}{until}"),
            Self::Get(_, key) => write!(f, "GET {key}"),
            Self::GetMany(_, keys) => {
                f.write_str("GET")?;
                keys.iter().try_for_each(|key| write!(f, " {key}"))
            }
            Self::Del(_, key) => write!(f, "DEL {key}"),
            Self::DelIf(_, key, version) => write!(f, "DEL {key} if version {}", version.0),
            Self::Update(_, key, data, version, until) => {
                write!(f, "UPDATE {key} = {data}{} if version {}", until.unwrap_or(Expiration::Never), version.0)
            }
            Self::Touch(_, key, until) => write!(f, "TOUCH {key}{until}"),
            Self::GetAndTouch(_, key, until) => write!(f, "GET and TOUCH {key}{until}"),
            Self::Increment(_, key, by) => write!(f, "INCREMENT {key} by {by}"),
            Self::Append(_, key, data) => write!(f, "APPEND {key} {data}"),
            Self::Prepend(_, key, data) => write!(f, "PREPEND {key} {data}"),
            Self::Flush(_) => f.write_str("FLUSH"),
        }
    }
}

impl<T: fmt::Display> fmt::Display for Item<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} (version {})", self.data, self.version.0)
    }
}

impl<T: fmt::Display> fmt::Display for Response<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let item = |item: &Option<Item<T>>| item.as_ref().map_or("nothing".to_owned(), ToString::to_string);
        match self {
            Self::Done => f.write_str("done"),
            Self::Was(true) => f.write_str("yes"),
            Self::Was(false) => f.write_str("no"),
            Self::Item(found) => f.write_str(&item(found)),
            Self::Items(items) => f.write_str(&items.iter().map(item).collect::<Vec<_>>().join(", ")),
            Self::Updated(Updated::Stored) => f.write_str("stored"),
            Self::Updated(Updated::Moved) => f.write_str("not stored: the version is another"),
            Self::Updated(Updated::Absent) => f.write_str("not stored: there is no item"),
            Self::Number(Some(number)) => write!(f, "{number}"),
            Self::Number(None) => f.write_str("nothing"),
        }
    }
}
