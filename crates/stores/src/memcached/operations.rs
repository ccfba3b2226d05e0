//! One node: a map with a version counter, and its operations.

use std::cmp::Ordering;

use overtake_platform::Refusal;
use overtake_recipes::StoreError;
use overtake_recipes::client::stores::Texts;
use overtake_recipes::client::stores::dht::{self as wire, Expiration, Request, Response, Updated, Version};
use rustc_hash::FxBuildHasher;
use std::hash::BuildHasher;

use super::metadata::{self, flags, is_placeholder, payload, with_flags};
use super::rules::{Rules, Versions};
use crate::Value;
use crate::unsupported::Unsupported;
use overtake_base::names::{Id, Text, VisitIds};

/// Comparing keys by their order costs more than testing a few for equality.
const MAX_SCANNED: usize = 64;
/// A node with more items than this is large.
const MAX_SMALL: usize = 256;

/// An item.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Item {
    /// Its key.
    pub key: Text,
    /// The stored value.
    pub data: Value,
    /// Its version.
    pub version: u64,
    /// How long it lives. Never [`Expiration::AtOnce`].
    pub until: Expiration,
}

/// A node.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct NodeState {
    /// Sorted by [`order`].
    items: Vec<Item>,
    /// The last version given out in this life.
    given: u64,
    pub(super) lost: bool,
}

/// By what a key is without its names, then by these: kept by a renaming that keeps their order.
pub(super) fn order(a: Text, b: Text) -> Ordering {
    if a == b {
        return Ordering::Equal;
    }
    a.shape().cmp(&b.shape()).then(a.seq.cmp(&b.seq)).then(a.who.cmp(&b.who))
}

impl NodeState {
    /// All items, by key.
    pub fn items(&self) -> &[Item] {
        &self.items
    }

    pub(super) fn retain(&mut self, keep: &mut dyn FnMut(&mut Value) -> bool) {
        self.items.retain_mut(|item| keep(&mut item.data));
    }

    pub(super) fn item_mut(&mut self, key: Text) -> Option<&mut Item> {
        self.position(key).map(|at| &mut self.items[at])
    }

    /// The item of a key.
    pub fn item(&self, key: Text) -> Option<&Item> {
        Some(&self.items[self.position(key)?])
    }

    fn position(&self, key: Text) -> Option<usize> {
        match self.items.len() {
            ..=MAX_SCANNED => self.items.iter().position(|item| item.key == key),
            _ => self.items.binary_search_by(|item| order(item.key, key)).ok(),
        }
    }

    pub(super) fn is_large(&self) -> bool {
        self.items.len() > MAX_SMALL
    }

    /// Both nodes with only the items that the other does not have. A renewal changes nothing in an
    /// item, so those that expire all stay.
    pub(super) fn differences(&self, other: &Self) -> [Self; 2] {
        let mut found = [Self::default(), Self::default()];
        let (mut own, mut theirs) = (self.items.iter().peekable(), other.items.iter().peekable());
        loop {
            let (next, is_shared) = match (own.peek(), theirs.peek()) {
                (None, None) => return found,
                (Some(_), None) => (Ordering::Less, false),
                (None, Some(_)) => (Ordering::Greater, false),
                (Some(a), Some(b)) => (order(a.key, b.key), a == b && a.until == Expiration::Never),
            };
            found[0].items.extend(own.next_if(|_| next.is_le()).filter(|_| !is_shared).cloned());
            found[1].items.extend(theirs.next_if(|_| next.is_ge()).filter(|_| !is_shared).cloned());
        }
    }

    /// Whether calls do not reach it.
    pub fn is_lost(&self) -> bool {
        self.lost
    }

    /// Whether a restart would be seen.
    pub(super) fn is_fresh(&self) -> bool {
        *self == Self::default()
    }

    /// Takes an item away.
    pub(super) fn remove(&mut self, key: Text) -> bool {
        let before = self.items.len();
        self.items.retain(|item| item.key != key);
        self.items.len() < before
    }

    pub(super) fn normalise(&mut self) {
        // Names that were made one leave items with one key: what else they are decides then.
        let print = |item: &Item| FxBuildHasher.hash_one(item);
        self.items.sort_by(|a, b| order(a.key, b.key).then_with(|| print(a).cmp(&print(b))));
    }

    /// An operation that needs one step.
    pub(super) fn apply(&mut self, rules: &Rules, request: &Request<Text>) -> Result<Response<Text>, StoreError> {
        use Request::*;
        if key(request).is_some_and(|key| is_too_long(rules, key)) {
            return Err(StoreError::BadRequest);
        }
        Ok(match request {
            Set(_, key, data, until) => {
                self.store(rules, *key, data, *until);
                Response::Done
            }
            Put(_, key, data, until) if is_placeholder(data) && self.item(*key).is_none() => {
                self.store(rules, *key, data, *until);
                Response::Item(Some(wire::Item { data: data.clone(), version: Version(self.given) }))
            }
            Put(_, key, data, until) | Replace(_, key, data, until) => {
                let stores = self.item(*key).is_some() == matches!(request, Replace(..));
                if stores {
                    self.store(rules, *key, data, *until);
                }
                Response::Was(stores)
            }
            Get(_, key) => Response::Item(self.read(*key)),
            GetMany(_, keys) => Response::Items(keys.iter().map(|key| self.read(*key)).collect()),
            Del(_, key) => Response::Was(self.remove(*key)),
            DelIf(_, key, version) => {
                let same = self.item(*key).is_some_and(|item| item.version == version.0);
                Response::Was(same && self.remove(*key))
            }
            Update(_, key, data, version, until) => Response::Updated(match self.item(*key) {
                None => Updated::Absent,
                Some(item) if item.version != version.0 => Updated::Moved,
                Some(item) => {
                    let old = if rules.update_keeps { item.until } else { Expiration::Never };
                    self.store(rules, *key, data, until.unwrap_or(old));
                    Updated::Stored
                }
            }),
            Touch(_, key, until) => Response::Was(self.touch(*key, *until)),
            GetAndTouch(_, key, until) => {
                let item = self.read(*key);
                self.touch(*key, *until);
                Response::Item(item)
            }
            Increment(_, key, by) => Response::Number(match self.item(*key).map(|item| number(rules, &item.data)) {
                None => None,
                Some(None) => return Err(StoreError::NotANumber),
                // Numbers that do not fall below 0 have no sign: there, -5 is text.
                Some(Some(old)) if rules.floor && old < 0 => return Err(StoreError::NotANumber),
                Some(Some(old)) => {
                    let new = old.checked_add(*by);
                    let new = new.unwrap_or_else(|| {
                        Refusal::limit(
                            format!("{old} and {by} make a number of more than 63 bits"),
                            "use smaller numbers",
                        )
                        .raise()
                    });
                    let new = if rules.floor { new.max(0) } else { new };
                    self.change(rules, *key, Value::Int(new));
                    Some(new)
                }
            }),
            Append(_, key, more) | Prepend(_, key, more) => {
                let Some(old) = self.item(*key).map(|item| &item.data) else { return Ok(Response::Was(false)) };
                let (flags, old) = (flags(old), payload(old));
                if rules.floor && !metadata::fits(key.to_bytes().len(), flags, size(old) + size(more)) {
                    return Ok(Response::Was(false));
                }
                let new = if matches!(request, Prepend(..)) { joined(more, old) } else { joined(old, more) };
                self.change(rules, *key, new.ok_or(StoreError::BadRequest)?);
                Response::Was(true)
            }
            Flush(_) => {
                self.items.clear();
                Response::Done
            }
        })
    }

    pub(super) fn read(&self, key: Text) -> Option<wire::Item<Text>> {
        self.item(key).map(|item| wire::Item { data: item.data.clone(), version: Version(item.version) })
    }

    fn touch(&mut self, key: Text, until: Expiration) -> bool {
        let Some(item) = self.item_mut(key) else { return false };
        item.until = until;
        if until == Expiration::AtOnce {
            self.remove(key);
        }
        true
    }

    /// Stores an item, in place of the old one if there is any.
    pub(super) fn store(&mut self, rules: &Rules, key: Text, data: &Value, until: Expiration) {
        let at = self.items.binary_search_by(|item| order(item.key, key));
        let version = self.next_version(rules);
        if until == Expiration::AtOnce {
            self.remove(key);
            return;
        }
        let item = Item { key, data: data.clone(), version, until };
        match at {
            Ok(at) => self.items[at] = item,
            Err(at) => self.items.insert(at, item),
        }
    }

    /// New data and a new version, all else as it was.
    fn change(&mut self, rules: &Rules, key: Text, data: Value) {
        let at = self.position(key).expect("it was looked up");
        let version = self.next_version(rules);
        let item = &mut self.items[at];
        (item.data, item.version) = (with_flags(data, flags(&item.data)), version);
    }

    fn next_version(&mut self, rules: &Rules) -> u64 {
        self.given = match rules.versions {
            Versions::OfNode => self.given + 1,
            Versions::Below(values) => self.given % values + 1,
        };
        self.given
    }
}

/// What an increment adds to. To a store that knows no types digits are a number.
fn number(rules: &Rules, data: &Value) -> Option<i64> {
    match payload(data) {
        Value::Text(text) if rules.floor => match text.full().parse::<u64>().ok()?.try_into() {
            Ok(number) => Some(number),
            Err(_) => Unsupported::new("memcached", "counters of more than 63 bits").end_check(),
        },
        data => data.as_int(),
    }
}

/// The number of bytes that a text or a number takes in memcached.
fn size(data: &Value) -> usize {
    match data {
        Value::Text(text) => text.to_bytes().len(),
        Value::Int(number) => number.to_string().len(),
        _ => 0,
    }
}

/// Two lists or two texts as one. A number is the text of its digits, and digits are a number.
fn joined(first: &Value, second: &Value) -> Option<Value> {
    if let (Value::List(first), Value::List(second)) = (first, second) {
        return Some(Value::List([&first[..], &second[..]].concat()));
    }
    let text = |value: &Value| match value {
        Value::Text(text) => Some(text.full()),
        Value::Int(number) => Some(number.to_string()),
        _ => None,
    };
    let both = text(first)? + &text(second)?;
    let number = both.parse::<i64>().ok().filter(|number| number.to_string() == both);
    Some(number.map_or_else(|| Value::Text(Text::new(&both)), Value::Int))
}

/// Whether a node refuses the key, whatever is asked of it.
pub(super) fn is_too_long(rules: &Rules, key: Text) -> bool {
    key.to_bytes().len() > rules.longest_key
}

/// The key that a request looks up.
fn key(request: &Request<Text>) -> Option<Text> {
    use Request::*;
    match request {
        Set(_, key, ..)
        | Put(_, key, ..)
        | Replace(_, key, ..)
        | Get(_, key)
        | Del(_, key)
        | DelIf(_, key, _)
        | Update(_, key, ..)
        | Touch(_, key, _)
        | GetAndTouch(_, key, _)
        | Increment(_, key, _)
        | Append(_, key, _)
        | Prepend(_, key, _) => Some(*key),
        GetMany(..) | Flush(_) => None,
    }
}

impl VisitIds for NodeState {
    fn names(&mut self, visit: &mut dyn FnMut(Id<'_>)) {
        for item in &mut self.items {
            item.key.names(visit);
            item.data.texts(&mut |text| text.names(visit));
        }
    }
}
