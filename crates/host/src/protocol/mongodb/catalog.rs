//! Commands that create, list and drop collections and indexes.

use bson::{Bson, Document, doc};
use overtake_recipes::client::stores::Value;
use overtake_recipes::client::stores::documents::{Op, Response};
use overtake_sim::stores::documents::options::Catalog;
use overtake_sim::stores::documents::pipeline::index_name;

use super::error::{Error, Result};
use super::fields::Fields;
use super::operation::Operation;
use super::{query, reads};

async fn call(operation: &mut Operation<'_>, command: Catalog, argument: Option<Value>) -> Result<Response> {
    operation.concerns.options.catalog = Some(command);
    operation.call(Op::Aggregate(argument.into_iter().collect())).await
}

pub async fn create(operation: &mut Operation<'_>, mut fields: Fields) -> Result<Document> {
    if fields.flag("capped")? {
        return Err(Error::unsupported("capped collections"));
    }
    fields.finish()?;
    call(operation, Catalog::Create, None).await?;
    Ok(doc! {})
}

pub async fn drop_collection(operation: &mut Operation<'_>, fields: Fields) -> Result<Document> {
    fields.finish()?;
    Ok(match call(operation, Catalog::Drop, None).await?.count() {
        0 => doc! {},
        indexes => doc! { "nIndexesWas": indexes as i32, "ns": operation.namespace },
    })
}

pub async fn drop_database(operation: &mut Operation<'_>, fields: Fields) -> Result<Document> {
    fields.finish()?;
    call(operation, Catalog::DropDatabase, None).await?;
    Ok(doc! {})
}

pub async fn list_collections(operation: &mut Operation<'_>, mut fields: Fields) -> Result<Document> {
    let mut stages = vec![doc! { "$match": fields.document("filter")?.unwrap_or_default() }];
    if fields.flag("nameOnly")? {
        stages.push(doc! { "$project": { "name": 1, "type": 1 } });
    }
    let stages = query::stages(operation, stages)?;
    let size = reads::take_batch_size(&mut fields)?;
    // There are no users, so every collection is authorized.
    fields.without_effect(&["authorizedCollections"]);
    fields.finish()?;
    let names = call(operation, Catalog::ListCollections, None).await?.documents();
    let entries = names.iter().filter_map(|name| name.as_text()?.split_once('.')).map(|(_, name)| {
        operation.inside(doc! {
            "name": name, "type": "collection", "options": {}, "info": { "readOnly": false },
            "idIndex": { "v": 2, "key": { "_id": 1 }, "name": "_id_" },
        })
    });
    let entries = query::post_process(entries.collect::<Result<_>>()?, stages)?;
    operation.set_namespace(&format!("{}.$cmd.listCollections", operation.namespace))?;
    Ok(reads::batch(operation, 0, size, entries, None))
}

fn index_specification(operation: &Operation<'_>, index: Document) -> Result<Value> {
    let mut fields = Fields::new("an index", index);
    let key = query::key_pattern(&fields.required("key", Fields::document)?)?;
    let mut specification = doc! {
        "key": query::key_document(&key),
        "name": fields.string("name")?.unwrap_or_else(|| index_name(&key)),
        "unique": fields.flag("unique")?,
        "sparse": fields.flag("sparse")?,
    };
    if let Some(filter) = fields.document("partialFilterExpression")? {
        query::filter(operation, Some(filter.clone()))?;
        specification.insert("partialFilterExpression", filter);
    }
    if let Some(seconds) = fields.count("expireAfterSeconds")? {
        specification.insert("expireAfterSeconds", i32::try_from(seconds).unwrap_or(i32::MAX));
    }
    // The storage format is not observable, and MongoDB itself ignores `background`.
    fields.without_effect(&["v", "background"]);
    fields.finish()?;
    operation.inside(specification)
}

pub async fn create_indexes(operation: &mut Operation<'_>, mut fields: Fields) -> Result<Document> {
    let indexes = fields.required("indexes", Fields::documents)?.into_iter();
    let indexes = indexes.map(|index| index_specification(operation, index)).collect::<Result<Vec<_>>>()?;
    // All nodes get an index in the same step.
    fields.without_effect(&["commitQuorum"]);
    fields.finish()?;
    for index in indexes {
        call(operation, Catalog::CreateIndex, Some(index)).await?;
    }
    Ok(doc! {})
}

pub async fn drop_indexes(operation: &mut Operation<'_>, mut fields: Fields) -> Result<Document> {
    let index = match fields.take("index") {
        Some(name @ Bson::String(_)) => operation.inside(name)?,
        Some(Bson::Document(key)) => operation.inside(query::key_document(&query::key_pattern(&key)?))?,
        _ => return Err(Error::unsupported("dropIndexes with anything but one name or key")),
    };
    fields.finish()?;
    let before = call(operation, Catalog::DropIndexes, Some(index)).await?.count();
    Ok(doc! { "nIndexesWas": before as i32 })
}

pub async fn list_indexes(operation: &mut Operation<'_>, mut fields: Fields) -> Result<Document> {
    let size = reads::take_batch_size(&mut fields)?;
    fields.finish()?;
    let indexes = call(operation, Catalog::ListIndexes, None).await?.documents();
    Ok(reads::batch(operation, 0, size, indexes, None))
}
