//! Recognises blind writes to the hash table and to documents: those that replace a value whatever it is.

use overtake_recipes::client::stores::dht::{Node, Request as ItemRequest};
use overtake_recipes::client::stores::documents::{Change, Filter, Op};

use super::mongodb::options::Command;
use super::mongodb::{asked, field, overlap};
use super::{Call, Value};
use overtake_base::names::Text;

impl Call {
    /// The item of the hash table that the call blindly writes.
    pub(super) fn overwritten_item(&self) -> Option<(Node, Text)> {
        match self {
            Self::HashTable(
                ItemRequest::Set(node, key, ..) | ItemRequest::Replace(node, key, ..) | ItemRequest::Del(node, key),
            ) => Some((*node, *key)),
            _ => None,
        }
    }

    /// The collection from which the call deletes by id.
    pub(super) fn sought_collection(&self) -> Option<&'static str> {
        let Self::Documents(request) = self else { return None };
        self.overwritten_collection().filter(|_| matches!(request.op, Op::DeleteOne(_) | Op::DeleteMany(_)))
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
        Filter::Not(inner) => tests(inner, path),
        Filter::And(parts) | Filter::Or(parts) => parts.iter().any(|part| tests(part, path)),
        // An expression may read any field.
        Filter::Operator(..) => true,
        other => asked(other).is_some_and(|field| overlap(field, path)),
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
