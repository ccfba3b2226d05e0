//! Recognises blind writes, which replace a value whatever it is.

use overtake_recipes::client::stores::dht::{Node, Request as ItemRequest};
use overtake_recipes::client::stores::documents::{Change, Filter, Op};

use super::documents::options::Command;
use super::documents::{field, overlap};
use super::{Call, Value, redis};
use crate::names::{Data, Text};

/// Whether a Redis command replaces or removes the key's value, or some of its fields, without a condition.
fn overwrites(name: &Data, arguments: &[Data], key: &Data) -> bool {
    let has_option = |words: &[Data], options: &[&str]| {
        words.iter().any(|word| options.iter().any(|option| word.text().eq_ignore_ascii_case(option)))
    };
    let is_first = arguments.first() == Some(key);
    match &*name.text().to_ascii_uppercase() {
        "SET" => is_first && !has_option(arguments.get(2..).unwrap_or_default(), &["NX"]),
        "ZADD" => {
            let options = arguments.iter().skip(1).take_while(|word| word.text().parse::<f64>().is_err()).count();
            is_first && !has_option(&arguments[1..=options], &["NX", "GT", "LT", "INCR"])
        }
        "SETEX" | "PSETEX" | "GETSET" | "HSET" | "HMSET" | "HDEL" => is_first,
        "MSET" => arguments.iter().step_by(2).any(|word| word == key),
        "DEL" | "UNLINK" => arguments.contains(key),
        _ => false,
    }
}

impl Call {
    /// Whether the call blindly writes this Redis key. A script is assumed to test what it overwrites.
    pub(super) fn overwrites_key(&self, key: &Data) -> bool {
        let Self::Redis(redis::Request { ask: redis::Ask::Commands(commands), .. }) = self else { return false };
        commands.iter().filter_map(|words| words.split_first()).any(|(name, rest)| overwrites(name, rest, key))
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

    /// The collection in which the call overwrites fields without testing any that it changes, or deletes by id.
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
            Op::DeleteOne(filter) | Op::DeleteMany(filter) => only_selects(filter, &Value::default()),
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
