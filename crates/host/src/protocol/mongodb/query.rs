//! The parts that reads and writes share: filters, sorts, hints and pipelines.

use bson::{Bson, Document, doc};
use overtake_recipes::client::stores::Value;
use overtake_recipes::client::stores::documents::{Filter, Sort};
use overtake_sim::stores::documents::options::Hint;
use overtake_sim::stores::documents::{language, pipeline};
use overtake_sim::stores::{inside, outside};

use super::error::{Error, Result};
use super::fields::{Fields, integer};
use super::operation::Operation;

/// Rewrites each `/pattern/` that a condition matches against as `$regex`. Any other is a value, and is refused later.
pub fn expand_regexes(condition: &mut Bson) {
    match condition {
        Bson::RegularExpression(regex) => {
            *condition = doc! { "$regex": regex.pattern.as_str(), "$options": regex.options.as_str() }.into();
        }
        Bson::Array(values) => values.iter_mut().for_each(expand_regexes),
        Bson::Document(fields) => {
            if let Some(Bson::RegularExpression(regex)) = fields.get("$regex").cloned() {
                fields.insert("$regex", regex.pattern.as_str());
                fields.entry("$options").or_insert(regex.options.as_str().into());
            }
            let matching = ["$and", "$or", "$nor", "$not", "$in", "$nin", "$all", "$elemMatch"];
            for (name, value) in fields.iter_mut() {
                if !name.starts_with('$') || matching.contains(&name.as_str()) {
                    expand_regexes(value);
                }
            }
        }
        _ => {}
    }
}

/// A filter document as the store keeps values.
pub fn condition(operation: &Operation<'_>, filter: Document) -> Result<Value> {
    let mut filter = filter.into();
    expand_regexes(&mut filter);
    operation.inside(filter)
}

pub fn filter(operation: &Operation<'_>, filter: Option<Document>) -> Result<Filter> {
    Ok(language::filter(condition(operation, filter.unwrap_or_default())?)?)
}

/// Reads a sort or the key of an index.
pub fn key_pattern(pattern: &Document) -> Result<Sort> {
    let field = |(field, direction): (&String, &Bson)| match integer(direction) {
        Some(direction @ (1 | -1)) if !field.starts_with('$') => Ok((field.clone().into(), direction < 0)),
        _ => Err(Error::unsupported(format!("the sort or index key {field}: {direction}"))),
    };
    pattern.iter().map(field).collect::<Result<_>>().map(Sort)
}

/// The inverse of [`key_pattern`].
pub fn key_document(key: &Sort) -> Document {
    key.0.iter().map(|(field, descending)| (field.to_string(), Bson::Int32(if *descending { -1 } else { 1 }))).collect()
}

fn natural_order(pattern: &Document) -> Option<Hint> {
    let direction = pattern.get("$natural").filter(|_| pattern.len() == 1).and_then(integer)?;
    Some(if direction < 0 { Hint::Reverse } else { Hint::Natural })
}

/// Takes `hint`, which applies to the next calls of the operation.
pub fn take_hint(operation: &mut Operation<'_>, fields: &mut Fields) -> Result<()> {
    operation.concerns.options.hint = match fields.take("hint") {
        None => None,
        Some(Bson::String(name)) => Some(Hint::Name(name)),
        Some(Bson::Document(key)) => match natural_order(&key) {
            None if !key.is_empty() => Some(Hint::Key(pipeline::index_name(&key_pattern(&key)?))),
            natural => natural,
        },
        Some(_) => return Err(Error::malformed("hint must be a string or a document")),
    };
    Ok(())
}

/// Takes `hint` and `sort`.
pub fn take_order(operation: &mut Operation<'_>, fields: &mut Fields) -> Result<Option<Sort>> {
    take_hint(operation, fields)?;
    let Some(sort) = fields.document("sort")?.filter(|sort| !sort.is_empty()) else { return Ok(None) };
    if let Some(order) = natural_order(&sort) {
        operation.concerns.options.hint = Some(order);
        return Ok(None);
    }
    key_pattern(&sort).map(Some)
}

pub fn stages(operation: &Operation<'_>, mut stages: Vec<Document>) -> Result<Vec<Value>> {
    if stages.iter().any(|stage| stage.len() != 1) {
        return Err(Error::malformed("a pipeline stage must have exactly one field"));
    }
    stages.iter_mut().filter_map(|stage| stage.get_mut("$match")).for_each(expand_regexes);
    let stages = stages.into_iter().map(|stage| operation.inside(stage)).collect::<Result<Vec<_>>>()?;
    pipeline::check(&stages)?;
    Ok(stages)
}

/// Runs stages on documents that the store has already returned.
pub fn post_process(documents: Vec<Value>, stages: Vec<Value>) -> Result<Vec<Value>> {
    Ok(outside(pipeline::run(inside(documents), &inside(stages), 0)?))
}
