//! Recognises blind writes, which replace a value whatever it is.

use overtake_recipes::client::stores::dht::{Node, Request as ItemRequest};
use overtake_recipes::client::stores::documents::{Change, Filter, Op};

use super::documents::options::Command;
use super::documents::{field, overlap};
use super::{Call, Value, redis};
use crate::names::{Data, Text};

/// The Redis commands that replace or remove a value, or a part of one, unless they have one of the [`CONDITIONS`].
const REDIS_COMMANDS: [&str; 11] =
    ["SET", "SETEX", "PSETEX", "GETSET", "MSET", "HSET", "HMSET", "HDEL", "ZADD", "DEL", "UNLINK"];
const CONDITIONS: [&str; 4] = ["NX", "GT", "LT", "INCR"];

impl Call {
    /// Whether the call blindly writes this Redis key. A script is assumed to test what it overwrites.
    pub(super) fn overwrites_key(&self, key: &Data) -> bool {
        let Self::Redis(redis::Request { ask: redis::Ask::Commands(commands), .. }) = self else { return false };
        let is_any = |word: &Data, names: &[&str]| names.iter().any(|name| word.text().eq_ignore_ascii_case(name));
        commands.iter().filter_map(|words| words.split_first()).any(|(name, arguments)| {
            let has_condition = arguments.iter().skip(1).any(|word| is_any(word, &CONDITIONS));
            is_any(name, &REDIS_COMMANDS) && arguments.contains(key) && !has_condition
        })
    }

    /// The item of the hash table that the call blindly writes.
    pub(super) fn overwritten_item(&self) -> Option<(Node, Text)> {
        match self {
            Self::HashTable(
                ItemRequest::Set(node, key, ..) | ItemRequest::Replace(node, key, ..) | ItemRequest::Del(node, key),
            ) => Some((*node, *key)),
            _ => None,
        }
    }

    /// The collection in which the call overwrites fields without testing any field that it changes.
    pub(super) fn overwritten_collection(&self) -> Option<&'static str> {
        let Self::Documents(request) = self else { return None };
        let command = Command::new(request);
        let is_blind = match &command.op {
            Op::Replace(filter, replacement, _) | Op::LegacyUpdate(filter, replacement, _) => {
                only_selects(filter, replacement)
            }
            Op::UpdateOne(filter, changes, _)
            | Op::UpdateMany(filter, changes)
            | Op::FindAndModify(filter, _, changes, ..) => {
                changes.iter().any(|change| matches!(change, Change::Set(..) | Change::Unset(_)))
                    && !changes.iter().any(|change| tests(filter, field(change)))
            }
            _ => false,
        };
        is_blind.then_some(command.collection)
    }
}

/// Whether the filter reads the field at this path.
fn tests(filter: &Filter<Text>, path: &str) -> bool {
    match filter {
        Filter::All => false,
        Filter::Not(inner) => tests(inner, path),
        Filter::And(parts) | Filter::Or(parts) => parts.iter().any(|part| tests(part, path)),
        Filter::Eq(field, _)
        | Filter::Ne(field, _)
        | Filter::Lt(field, _)
        | Filter::Lte(field, _)
        | Filter::Gt(field, _)
        | Filter::Gte(field, _)
        | Filter::In(field, _)
        | Filter::Exists(field, _)
        | Filter::ElemMatch(field, _) => overlap(field, path),
        // An expression may read any field.
        Filter::Operator(..) => true,
    }
}

/// Whether the filter only names the document, by fields that the replacement keeps.
fn only_selects(filter: &Filter<Text>, replacement: &Value) -> bool {
    match filter {
        Filter::All => true,
        Filter::Eq(field, value) => field == "_id" || replacement.at(field) == Some(value),
        Filter::And(parts) => parts.iter().all(|part| only_selects(part, replacement)),
        _ => false,
    }
}
