//! Which collection a request writes, and whether it does so blindly: whatever the value is.

use overtake_base::names::Text;
use overtake_recipes::client::stores::documents::{Change, Filter, Op};

use super::filter::asked;
use super::options::Command;
use super::update::{field, overlap};
use super::{Request, Response};
use crate::Value;
use crate::server::Writes;

pub(super) fn of(request: &Request, reply: Option<&Response>) -> Writes {
    let command = Command::new(request);
    let collection = |applies: bool| Vec::from_iter(applies.then(|| command.collection.into()));
    let (is_blind, deletes) = (is_blind(&command.op), matches!(request.op, Op::DeleteOne(_) | Op::DeleteMany(_)));
    Writes {
        accepted: collection(reply.is_some_and(|reply| has_set(&command.op, reply))),
        blind: collection(is_blind),
        sought: collection(is_blind && deletes),
    }
}

/// Whether the operation has set a document or a field, whether or not it had that value already.
fn has_set(op: &Op<Text>, response: &Response) -> bool {
    let overwrites = match op {
        Op::Replace(..) | Op::LegacyUpdate(..) => true,
        Op::UpdateOne(_, changes, _) | Op::UpdateMany(_, changes) | Op::FindAndModify(_, _, changes, ..) => {
            changes.iter().any(|change| matches!(change, Change::Set(..) | Change::Operator(..)))
        }
        _ => false,
    };
    let has_matched = match response {
        Response::Updated(result) => result.matched > 0,
        Response::Document(document) => document.is_some(),
        _ => false,
    };
    overwrites && has_matched
}

/// Whether the operation overwrites fields without testing any that it changes, or deletes by id.
fn is_blind(op: &Op<Text>) -> bool {
    match op {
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
