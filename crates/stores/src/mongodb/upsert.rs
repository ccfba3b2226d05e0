//! Upserts.

use overtake_recipes::StoreError;
use overtake_recipes::client::stores::{Doc, Field};

use super::super::Value;
use super::filter::{Filter, equalities};
use super::update::{self, overlap};
use super::{Index, What, positional};

/// The document that is made: the filter's equalities, then the changes; or the replacement with the filter's `_id`. Of
/// two equalities that lead to one place the server does not know which to take, so it refuses them.
pub(super) fn document(filter: &Filter, what: &What<'_>, now: i64) -> Result<Value, StoreError> {
    let (fields, _) = equalities(filter);
    match what {
        What::Delete => unreachable!("a deletion makes nothing"),
        What::Replace(by) => {
            let mut ids = fields.into_iter().filter(|(field, _)| overlap(field, "_id"));
            match (ids.next(), ids.next()) {
                (None, _) => update::replace(None, by),
                (Some((field, id)), None) if field == "_id" => update::replace(Some(id), by),
                _ => Err(StoreError::BadRequest),
            }
        }
        What::Change(changes) => {
            let set = |(field, value)| update::Change::Set(field, value);
            let fields: Vec<_> = fields.into_iter().map(set).collect();
            if !fields.is_empty() {
                update::check(&fields)?;
            }
            let of_filter = update::apply(&Value::Doc(Doc::new()), &fields, true, now)?;
            update::apply(&of_filter, &positional::resolve(changes, &Filter::All, &of_filter)?, true, now)
        }
    }
}

/// Whether the server starts over when the insert clashes in that index, so that the upsert becomes an update: the
/// filter is equalities on exactly the index's fields, and the change leaves these alone.
pub(super) fn starts_over(index: &Index, filter: &Filter, what: &What<'_>) -> bool {
    let (fields, only) = equalities(filter);
    let indexed = index.fields();
    let named = |field: &Field| indexed.iter().any(|of_index| of_index == field);
    let all = indexed.iter().all(|of_index| fields.iter().any(|(field, _)| field == of_index));
    let kept = match what {
        What::Delete => true,
        What::Change(changes) => {
            let touches = |change| indexed.iter().any(|field| overlap(field, update::field(change)));
            !changes.iter().any(touches)
        }
        What::Replace(by) => fields.iter().all(|(field, value)| {
            let new = by.at(field);
            new == Some(value) || (new.is_none() && field == "_id")
        }),
    };
    index.unique && only && all && fields.len() == indexed.len() && fields.iter().all(|(field, _)| named(field)) && kept
}
