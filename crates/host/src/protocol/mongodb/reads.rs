//! `find`, `aggregate`, `count`, `distinct` and their cursors.

use bson::{Bson, Document, doc};
use overtake_recipes::client::stores::documents::{Filter, Op, Response};
use overtake_recipes::client::stores::{Value, first_part, list_index};
use overtake_sim::names::{Id, VisitIds};
use overtake_sim::stores::inside;

use super::client::{Cursor, Scan};
use super::error::{Code, Error, Result};
use super::fields::{Fields, integer};
use super::operation::Operation;
use super::query;

/// The default size of a first batch.
const FIRST_BATCH: i64 = 101;

pub async fn find(operation: &mut Operation<'_>, mut fields: Fields) -> Result<Document> {
    let condition = fields.document("filter")?;
    let filter = query::filter(operation, condition.clone())?;
    let sort = query::take_order(operation, &mut fields)?;
    let (skip, limit) = (fields.limit("skip")?, fields.limit("limit")?);
    let size = fields.count("batchSize")?.unwrap_or(FIRST_BATCH);
    let single_batch = fields.flag("singleBatch")?;
    let projection = fields.document("projection")?.filter(|fields| !fields.is_empty());
    fields.finish()?;
    let is_plain = skip.is_none() && projection.is_none();
    let mut scan = None;
    let op = match (limit, sort) {
        (Some(1), None) if is_plain => Op::FindOne(filter),
        (None, None) if is_plain => {
            scan = Some(Scan { filter: filter.clone(), returned: Vec::new(), concerns: operation.concerns.clone() });
            Op::Find(filter, None)
        }
        (None, sort) if is_plain => Op::Find(filter, sort),
        (_, sort) => {
            let mut stages = vec![doc! { "$match": condition.unwrap_or_default() }];
            stages.extend(sort.map(|key| doc! { "$sort": query::key_document(&key) }));
            stages.extend(skip.map(|skip| doc! { "$skip": skip }));
            stages.extend(limit.map(|limit| doc! { "$limit": limit }));
            stages.extend(projection.map(|fields| doc! { "$project": fields }));
            Op::Aggregate(query::stages(operation, stages)?)
        }
    };
    let mut found = match operation.call(op).await? {
        Response::Document(found) => found.into_iter().collect(),
        other => other.documents(),
    };
    if single_batch {
        found.truncate(size as usize);
    }
    Ok(batch(operation, 0, size, found, scan))
}

pub async fn aggregate(operation: &mut Operation<'_>, mut fields: Fields) -> Result<Document> {
    let stages = query::stages(operation, fields.required("pipeline", Fields::documents)?)?;
    let size = take_batch_size(&mut fields)?;
    query::take_hint(operation, &mut fields)?;
    fields.finish()?;
    let found = operation.call(Op::Aggregate(stages)).await?.documents();
    Ok(batch(operation, 0, size, found, None))
}

pub async fn count(operation: &mut Operation<'_>, mut fields: Fields) -> Result<Document> {
    let filter = query::filter(operation, fields.document("query")?)?;
    let (skip, limit) = (fields.count("skip")?.unwrap_or(0), fields.limit("limit")?.unwrap_or(i64::MAX));
    query::take_hint(operation, &mut fields)?;
    fields.finish()?;
    let count = i64::from(operation.call(Op::Count(filter)).await?.count());
    Ok(doc! { "n": (count - skip).clamp(0, limit) as i32 })
}

pub async fn distinct(operation: &mut Operation<'_>, mut fields: Fields) -> Result<Document> {
    let key = fields.required("key", Fields::string)?;
    let filter = query::filter(operation, fields.document("query")?)?;
    query::take_hint(operation, &mut fields)?;
    fields.finish()?;
    let found = operation.call(Op::Find(filter, None)).await?.documents();
    let values = found.iter().flat_map(|document| values_at(document, Some(&key)));
    let rows: Vec<_> = values.map(|value| overtake_recipes::client::stores::doc([("value", value.clone())])).collect();
    // The ids of a search have no order.
    let mut is_sortable = true;
    inside(rows.clone()).names(&mut |id| is_sortable &= !matches!(id, Id::Owner(_)));
    let mut stages = vec![doc! { "$group": { "_id": "$value" } }];
    stages.extend(is_sortable.then(|| doc! { "$sort": { "_id": 1 } }));
    let groups = query::post_process(rows, query::stages(operation, stages)?)?;
    let values = groups.into_iter().filter_map(|mut group| group.remove("_id")).collect();
    Ok(doc! { "values": operation.outside(Value::List(values)) })
}

/// The values at a path. An array stands for its elements.
fn values_at<'a>(value: &'a Value, path: Option<&str>) -> Vec<&'a Value> {
    match (value, path.map(first_part)) {
        (Value::List(elements), None) => elements.iter().collect(),
        (_, None) => vec![value],
        (Value::List(elements), Some((part, _))) if list_index(part).is_none() => {
            let documents = elements.iter().filter(|element| element.as_doc().is_some());
            documents.flat_map(|document| values_at(document, path)).collect()
        }
        (_, Some((part, rest))) => {
            value.at(part).filter(|_| !part.is_empty()).map_or_else(Vec::new, |inner| values_at(inner, rest))
        }
    }
}

/// Takes `cursor: {batchSize}`.
pub fn take_batch_size(fields: &mut Fields) -> Result<i64> {
    let mut cursor = fields.nested("cursor")?;
    let size = cursor.count("batchSize")?;
    cursor.finish()?;
    Ok(size.unwrap_or(FIRST_BATCH))
}

/// The reply with the next batch of cursor `id`, which is 0 for a new one.
pub fn batch(operation: &Operation<'_>, id: i64, size: i64, mut found: Vec<Value>, scan: Option<Scan>) -> Document {
    let name = if id == 0 { "firstBatch" } else { "nextBatch" };
    let rest = found.split_off(found.len().min(size as usize));
    let id = match scan {
        _ if rest.is_empty() => 0,
        Some(mut scan) => {
            scan.returned.extend(found.iter().filter_map(|document| document.at("_id").cloned()));
            operation.client.borrow_mut().keep(id, Cursor::Scan(Box::new(scan)))
        }
        None => operation.client.borrow_mut().keep(id, Cursor::Buffered(rest)),
    };
    doc! { "cursor": { name: operation.outside(Value::List(found)), "id": id, "ns": operation.namespace } }
}

pub async fn get_more(operation: &mut Operation<'_>, id: &Bson, mut fields: Fields) -> Result<Document> {
    let id = integer(id).unwrap_or_default();
    let size = fields.limit("batchSize")?.unwrap_or(i64::MAX);
    fields.finish()?;
    let cursor = operation.client.borrow_mut().cursors.remove(&id);
    match cursor.ok_or_else(|| Error::new(Code::CursorNotFound, format!("cursor id {id} not found")))? {
        Cursor::Buffered(documents) => Ok(batch(operation, id, size, documents, None)),
        Cursor::Scan(scan) => {
            operation.concerns = scan.concerns.clone();
            let others = Filter::Not(Box::new(Filter::In("_id".into(), scan.returned.clone())));
            let found = operation.call(Op::Find(Filter::And(vec![scan.filter.clone(), others]), None)).await?;
            Ok(batch(operation, id, size, found.documents(), Some(*scan)))
        }
    }
}

pub fn kill_cursors(operation: &Operation<'_>, mut fields: Fields) -> Result<Document> {
    let ids = fields.take("cursors").unwrap_or_default();
    fields.finish()?;
    let cursors = &mut operation.client.borrow_mut().cursors;
    let ids = ids.as_array().into_iter().flatten().filter_map(integer);
    let (killed, unknown): (Vec<_>, Vec<_>) = ids.partition(|id| cursors.remove(id).is_some());
    Ok(doc! { "cursorsKilled": killed, "cursorsNotFound": unknown, "cursorsAlive": [], "cursorsUnknown": [] })
}
