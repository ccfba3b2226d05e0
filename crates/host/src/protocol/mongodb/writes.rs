//! Batches of inserts, updates and deletes: one call to the store for each statement.

use bson::{Bson, Document, doc};
use overtake_recipes::client::stores::documents::{Op, Response};

use super::error::{Code, Error, Result};
use super::fields::Fields;
use super::operation::Operation;
use super::query;
use super::updates::{Update, take_update};

/// The most statements in a batch, as in MongoDB.
pub const MAX_BATCH_SIZE: usize = 100_000;

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Kind {
    Insert,
    Update,
    Delete,
}

/// The result of one statement.
enum Outcome {
    Written { n: i32, modified: i32, upserted: Option<Bson> },
    Failed(Document),
}

fn take_statements(fields: &mut Fields, name: &str) -> Result<Vec<Document>> {
    let statements = fields.required(name, Fields::documents)?;
    if !(1..=MAX_BATCH_SIZE).contains(&statements.len()) {
        return Err(Error::new(Code::InvalidLength, format!("a batch must have 1 to {MAX_BATCH_SIZE} statements")));
    }
    Ok(statements)
}

/// Reads an update statement, whose filter and update are in the fields with these names.
fn read_update(operation: &mut Operation<'_>, mut fields: Fields, filter: &str, update: &str) -> Result<Op> {
    let filter = query::filter(operation, Some(fields.required(filter, Fields::document)?))?;
    let (many, upsert) = (fields.flag("multi")?, fields.flag("upsert")?);
    let update = take_update(operation, &mut fields, update)?;
    query::take_hint(operation, &mut fields)?;
    fields.finish()?;
    match update {
        Update::Replace(_) if many => {
            Err(Error::malformed("multi update is not supported for replacement-style update"))
        }
        Update::Replace(document) => Ok(Op::Replace(filter, document, upsert)),
        Update::Modify(changes) if !many => Ok(Op::UpdateOne(filter, changes, upsert)),
        Update::Modify(_) if upsert => Err(Error::unsupported("an update of many with upsert")),
        Update::Modify(changes) => Ok(Op::UpdateMany(filter, changes)),
    }
}

fn read_delete(operation: &mut Operation<'_>, mut fields: Fields, filter: &str, many: bool) -> Result<Op> {
    let filter = query::filter(operation, Some(fields.required(filter, Fields::document)?))?;
    query::take_hint(operation, &mut fields)?;
    fields.finish()?;
    Ok(if many { Op::DeleteMany(filter) } else { Op::DeleteOne(filter) })
}

fn read_statement(operation: &mut Operation<'_>, kind: Kind, statement: Document) -> Result<Op> {
    match kind {
        Kind::Insert => operation.inside(statement).map(Op::Insert),
        Kind::Update => read_update(operation, Fields::new("the command update", statement), "q", "u"),
        Kind::Delete => {
            let mut fields = Fields::new("the command delete", statement);
            match fields.required("limit", Fields::count)? {
                limit @ (0 | 1) => read_delete(operation, fields, "q", limit == 0),
                _ => Err(Error::malformed("the limit of a delete must be 0 or 1")),
            }
        }
    }
}

async fn execute(operation: &mut Operation<'_>, index: i32, op: Result<Op>) -> Result<Outcome> {
    operation.statement = index as u32;
    let result = match op {
        Ok(op) => operation.call(op).await,
        Err(error) => Err(error),
    };
    Ok(match result {
        Ok(Response::Inserted(_)) => Outcome::Written { n: 1, modified: 0, upserted: None },
        Ok(Response::Updated(result)) => Outcome::Written {
            n: result.matched as i32 + i32::from(result.upserted.is_some()),
            modified: result.modified as i32,
            upserted: result.upserted.map(|id| operation.outside(id)),
        },
        Ok(deleted) => Outcome::Written { n: deleted.count() as i32, modified: 0, upserted: None },
        Err(error) if error.fails_batch() => return Err(error),
        Err(error) => {
            let error = error.into_document(operation.setup).ok_or(Error::Disconnected)?;
            operation.fail_transaction().await?;
            Outcome::Failed(error)
        }
    })
}

/// `insert`, `update` and `delete`.
pub async fn batch(operation: &mut Operation<'_>, kind: Kind, mut fields: Fields) -> Result<Document> {
    let list = match kind {
        Kind::Insert => "documents",
        Kind::Update => "updates",
        Kind::Delete => "deletes",
    };
    let statements = take_statements(&mut fields, list)?;
    let stops_at_error = fields.boolean("ordered")?.unwrap_or(true) || operation.in_transaction();
    fields.finish()?;
    let (mut total, mut total_modified, mut upserts, mut errors) = (0, 0, Vec::new(), Vec::new());
    for (index, statement) in (0..).zip(statements) {
        let op = read_statement(operation, kind, statement);
        match execute(operation, index, op).await? {
            Outcome::Written { n, modified, upserted } => {
                total += n;
                total_modified += modified;
                upserts.extend(upserted.map(|id| doc! { "index": index, "_id": id }));
            }
            Outcome::Failed(mut error) => {
                error.insert("index", index);
                errors.push(error);
                if stops_at_error {
                    break;
                }
            }
        }
    }
    let mut reply = doc! { "n": total };
    if kind == Kind::Update {
        reply.insert("nModified", total_modified);
    }
    for (name, list) in [("upserted", upserts), ("writeErrors", errors)] {
        if !list.is_empty() {
            reply.insert(name, list);
        }
    }
    Ok(reply)
}

/// Reads an entry of `ops`, and points the operation at its namespace.
fn read_bulk_statement(operation: &mut Operation<'_>, namespaces: &[String], statement: Document) -> Result<Op> {
    let kind = statement.keys().next().cloned().unwrap_or_default();
    let mut fields = Fields::new("the command bulkWrite", statement);
    let namespace = namespaces.get(fields.required(&kind, Fields::count)? as usize);
    operation.set_namespace(namespace.ok_or_else(|| Error::malformed("an index into nsInfo is out of range"))?)?;
    match kind.as_str() {
        "insert" => {
            let document = fields.required("document", Fields::document)?;
            fields.finish()?;
            operation.concerns.options.hint = None;
            operation.inside(document).map(Op::Insert)
        }
        "update" => read_update(operation, fields, "filter", "updateMods"),
        "delete" => {
            let many = fields.flag("multi")?;
            read_delete(operation, fields, "filter", many)
        }
        other => Err(Error::malformed(format!("{other} is not an operation of bulkWrite"))),
    }
}

/// `bulkWrite`: statements of several kinds, for several collections.
pub async fn bulk(operation: &mut Operation<'_>, mut fields: Fields) -> Result<Document> {
    let statements = take_statements(&mut fields, "ops")?;
    let mut namespaces = Vec::new();
    for entry in fields.required("nsInfo", Fields::documents)? {
        let mut entry = Fields::new("nsInfo", entry);
        namespaces.push(entry.required("ns", Fields::string)?);
        entry.finish()?;
    }
    let stops_at_error = fields.boolean("ordered")?.unwrap_or(true) || operation.in_transaction();
    let errors_only = fields.flag("errorsOnly")?;
    fields.finish()?;
    let mut reply = doc! { "nErrors": 0, "nInserted": 0, "nMatched": 0, "nModified": 0, "nUpserted": 0, "nDeleted": 0 };
    let mut add = |counter: &str, n: i32| *reply.get_i32_mut(counter).expect("a counter") += n;
    let mut results = Vec::new();
    for (index, statement) in (0..).zip(statements) {
        let is_update = statement.contains_key("update");
        let op = read_bulk_statement(operation, &namespaces, statement);
        let counter = match op {
            _ if is_update => "nMatched",
            Ok(Op::Insert(_)) => "nInserted",
            _ => "nDeleted",
        };
        match execute(operation, index, op).await? {
            Outcome::Written { n, modified, upserted } => {
                add(if upserted.is_some() { "nUpserted" } else { counter }, n);
                add("nModified", modified);
                let mut result = doc! { "ok": 1.0, "idx": index, "n": n };
                if is_update {
                    result.insert("nModified", modified);
                }
                if let Some(id) = upserted {
                    result.insert("upserted", doc! { "_id": id });
                }
                results.extend((!errors_only).then_some(result));
            }
            Outcome::Failed(mut error) => {
                add("nErrors", 1);
                error.extend(doc! { "ok": 0.0, "idx": index });
                results.push(error);
                if stops_at_error {
                    break;
                }
            }
        }
    }
    reply.insert("cursor", doc! { "firstBatch": results, "id": 0_i64, "ns": "admin.$cmd.bulkWrite" });
    Ok(reply)
}
