//! Validates and applies a whole update or replacement. `language` parses each operator, and
//! `update_operators` applies it.

use overtake_recipes::StoreError;
use overtake_recipes::client::stores::documents as wire;
use overtake_recipes::client::stores::{Doc, Field};

use super::super::Value;
use super::{What, update_operators};
use overtake_base::names::Text;

/// An update whose strings track embedded IDs separately.
pub type Change = wire::Change<Text>;

/// The first moment that `$currentDate` writes. A millisecond passes before a document that already holds the current
/// time is stamped.
pub const NOW: i64 = 1_000;

/// The field that a change writes.
pub fn field(change: &Change) -> &Field {
    match change {
        Change::Set(field, _)
        | Change::Inc(field, _)
        | Change::Unset(field)
        | Change::Push(field, _)
        | Change::AddToSet(field, _)
        | Change::Pull(field, _)
        | Change::SetOnInsert(field, _)
        | Change::CurrentDate(field)
        | Change::Min(field, _)
        | Change::Max(field, _)
        | Change::Operator(_, field, _) => field,
    }
}

/// Redirects a change to another field.
pub fn with_field(mut change: Change, path: Field) -> Change {
    let (Change::Set(field, _)
    | Change::Inc(field, _)
    | Change::Unset(field)
    | Change::Push(field, _)
    | Change::AddToSet(field, _)
    | Change::Pull(field, _)
    | Change::SetOnInsert(field, _)
    | Change::CurrentDate(field)
    | Change::Min(field, _)
    | Change::Max(field, _)
    | Change::Operator(_, field, _)) = &mut change;
    *field = path;
    change
}

/// Whether one path equals or contains the other. The empty path denotes the whole document.
pub fn overlap(a: &str, b: &str) -> bool {
    let inside = |a: &str, b: &str| {
        a.strip_prefix(b).is_some_and(|rest| b.is_empty() || rest.is_empty() || rest.starts_with('.'))
    };
    inside(a, b) || inside(b, a)
}

/// The paths that a change writes. The last one receives the new value.
fn paths(change: &Change) -> Vec<Field> {
    let mut paths = vec![field(change).clone()];
    if let Change::Operator(name, _, Value::Text(to)) = change
        && name == "$rename"
    {
        paths.push(to.full().into());
    }
    paths
}

/// Checks that the update is not empty and has no conflicting paths.
pub fn check(changes: &[Change]) -> Result<(), StoreError> {
    let twice = |(i, change): (usize, &Change)| {
        let written = paths(change);
        changes[..i].iter().flat_map(paths).any(|other| written.iter().any(|path| overlap(&other, path)))
    };
    // Stages run sequentially, so they cannot conflict.
    if is_pipeline(changes) {
        return Ok(());
    }
    let bad = changes.is_empty() || changes.iter().enumerate().any(twice);
    if bad { Err(StoreError::BadRequest) } else { Ok(()) }
}

/// Checks that a replacement is a document without operators.
pub fn check_replacement(document: &Value) -> Result<&Doc<Text>, StoreError> {
    match document {
        Value::Doc(doc) if !doc.fields().any(|field| field.starts_with('$')) => Ok(doc),
        _ => Err(StoreError::BadRequest),
    }
}

/// Applies changes sorted by field, which determines the order of new fields. Stages may drop `_id`.
fn made(document: &Value, changes: &[Change], inserting: bool, now: i64) -> Result<Value, StoreError> {
    let mut changed = document.clone();
    let mut changes: Vec<&Change> = changes.iter().collect();
    // Stages have no fields, and keep their order.
    changes.sort_by_key(|change| paths(change).pop());
    for change in &changes {
        update_operators::apply(&mut changed, change, inserting, now)?;
    }
    Ok(changed)
}

fn is_pipeline(changes: &[Change]) -> bool {
    changes.first().is_some_and(|change| field(change).is_empty())
}

/// Returns the updated document.
pub fn apply(document: &Value, changes: &[Change], inserting: bool, now: i64) -> Result<Value, StoreError> {
    let mut changed = made(document, changes, inserting, now)?;
    if let (true, Some(id), Value::Doc(doc)) = (is_pipeline(changes), document.at("_id"), &mut changed)
        && !doc.contains("_id")
    {
        doc.insert_first("_id", id.clone());
    }
    let kept = |id: Option<&Value>| inserting && id.is_none() || id == changed.at("_id");
    if kept(document.at("_id")) { Ok(changed) } else { Err(StoreError::BadRequest) }
}

/// Builds the replacement document, preserving the given `_id`.
pub fn replace(id: Option<Value>, by: &Value) -> Result<Value, StoreError> {
    let mut new = check_replacement(by)?.clone();
    if let Some(id) = id
        && new.insert_first("_id", id.clone()).is_some_and(|named| named != id)
    {
        return Err(StoreError::BadRequest);
    }
    Ok(Value::Doc(new))
}

/// Whether the server reports the document as modified. MongoDB 8 also counts three no-ops: a replacement without
/// `_id`, unsetting an array element that is already null, and pushing elements where `$slice` restores the array.
pub fn is_modified(old: &Value, new: &Value, what: &What<'_>, now: i64) -> bool {
    let always_counts = |change: &Change| match change {
        Change::Unset(field) => field.rsplit_once('.').is_some_and(|(list, _)| {
            old.at(list).is_some_and(|list| list.as_list().is_some()) && old.at(field) == Some(&Value::Null)
        }),
        Change::Operator(name, _, value) if name == "$push" => !update_operators::each(value).is_empty(),
        _ => false,
    };
    let is_anew = |by: &Value| by.at("_id").is_none() && by.as_doc().is_some_and(|doc| doc.iter().next().is_some());
    old != new
        || match what {
            What::Replace(by) => is_anew(by),
            What::Delete => true,
            What::Change(stages) if is_pipeline(stages) => made(old, stages, false, now).is_ok_and(|by| is_anew(&by)),
            What::Change(changes) => changes.iter().any(always_counts),
        }
}
