//! Update specifications, and `findAndModify`.

use std::collections::BTreeSet;

use bson::{Bson, Document, doc};
use overtake_recipes::client::stores::Value;
use overtake_recipes::client::stores::documents::{Change, Op, Returning};
use overtake_sim::stores::documents::language::{self, ARRAY_FILTER};

use super::error::{Code, Error, Result};
use super::fields::Fields;
use super::operation::Operation;
use super::query;

pub enum Update {
    Modify(Vec<Change>),
    Replace(Value),
}

/// Takes the update under `name`, with its `arrayFilters`.
pub fn take_update(operation: &Operation<'_>, fields: &mut Fields, name: &str) -> Result<Update> {
    let mut update = fields.take(name).ok_or_else(|| Error::malformed("an update is missing"))?;
    let mut unbound = BTreeSet::new();
    if let Bson::Document(operators) = &mut update {
        if operators.keys().next().is_none_or(|field| !field.starts_with('$')) {
            return Ok(Update::Replace(operation.inside(update)?));
        }
        operators.get_mut("$pull").into_iter().for_each(query::expand_regexes);
        let paths = operators.values().filter_map(Bson::as_document).flat_map(Document::keys);
        let named = paths.flat_map(|path| path.split('.')).filter(|part| part.starts_with("$[") && *part != "$[]");
        unbound.extend(named.map(str::to_owned));
    }
    let mut changes = language::changes(operation.inside(update)?)?;
    for filter in fields.documents("arrayFilters")?.unwrap_or_default() {
        let placeholder = format!("$[{}]", identifier(&filter).unwrap_or_default());
        if !unbound.remove(&placeholder) {
            return Err(Error::malformed(format!("the array filter for {placeholder} is unused or repeated")));
        }
        let filter = query::condition(operation, filter)?;
        language::filter(filter.clone())?;
        changes.push(Change::Operator(ARRAY_FILTER.into(), placeholder.into(), filter));
    }
    match unbound.first() {
        Some(placeholder) => Err(Error::new(Code::BadValue, format!("no array filter found for {placeholder}"))),
        None => Ok(Update::Modify(changes)),
    }
}

/// The name that an array filter gives to the element.
fn identifier(filter: &Document) -> Option<&str> {
    match filter.iter().next()? {
        (operator, Bson::Array(clauses)) if operator.starts_with('$') => identifier(clauses.first()?.as_document()?),
        (path, _) => path.split('.').next(),
    }
}

pub async fn find_and_modify(operation: &mut Operation<'_>, mut fields: Fields) -> Result<Document> {
    let filter = query::filter(operation, fields.document("query")?)?;
    let sort = query::take_order(operation, &mut fields)?;
    let (returns_new, upsert, removes) = (fields.flag("new")?, fields.flag("upsert")?, fields.flag("remove")?);
    let projection = fields.document("fields")?.filter(|fields| !fields.is_empty());
    let projection = query::stages(operation, Vec::from_iter(projection.map(|fields| doc! { "$project": fields })))?;
    let op = if removes {
        if returns_new || upsert || fields.take("update").is_some() {
            return Err(Error::malformed("remove cannot be combined with update, upsert or new"));
        }
        Op::FindAndDelete(filter, sort)
    } else {
        let changes = match take_update(operation, &mut fields, "update")? {
            Update::Modify(changes) => changes,
            Update::Replace(document) => {
                let literal = overtake_recipes::client::stores::doc([("$literal", document)]);
                vec![Change::Operator("$replaceWith".into(), "".into(), literal)]
            }
        };
        Op::FindAndModify(filter, sort, changes, if returns_new { Returning::After } else { Returning::Before }, upsert)
    };
    fields.finish()?;
    let mut found = operation.call(op).await?.document();
    let outcome = match operation.upserted.take() {
        Some(id) => doc! { "n": 1, "updatedExisting": false, "upserted": operation.outside(id) },
        None if removes => doc! { "n": i32::from(found.is_some()) },
        None => doc! { "n": i32::from(found.is_some()), "updatedExisting": found.is_some() },
    };
    if !projection.is_empty() {
        found = query::post_process(Vec::from_iter(found), projection)?.pop();
    }
    Ok(doc! { "lastErrorObject": outcome, "value": operation.outside(found.unwrap_or_default()) })
}
