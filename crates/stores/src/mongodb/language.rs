//! Filters and changes as the manual writes them: `{a: {$lt: 3}}`, `{$set: {a: 1}}`.

use std::fmt::Display;

use overtake_recipes::client::stores::documents::{Change, Filter};
use overtake_recipes::client::stores::{Doc, Field, Value};

use super::expressions;
use super::filter::TYPES;
use super::limits::MAX_DEPTH;
use super::pattern::Pattern;
use super::update::overlap;

/// The pseudo-operator that carries an entry of `arrayFilters` among the changes. Its field is `$[name]`.
#[doc(hidden)]
pub const ARRAY_FILTER: &str = "$arrayFilter";

/// Why a document is not taken.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Refused {
    /// A real server refuses it as well.
    Malformed(String),
    /// A real server knows this, and the simulated one does not.
    Unknown(String),
}

type Read<T> = Result<T, Refused>;

fn malformed<T>(what: impl Into<String>) -> Read<T> {
    Err(Refused::Malformed(what.into()))
}

fn list<T>(value: Value<T>) -> Read<Vec<Value<T>>> {
    if let Value::List(list) = value { Ok(list) } else { malformed("a list is needed") }
}

fn doc<T>(value: Value<T>) -> Read<Doc<T>> {
    if let Value::Doc(doc) = value { Ok(doc) } else { malformed("a document is needed") }
}

/// Whether the value is a document whose first field is an operator.
fn has_operators<T>(value: &Value<T>) -> bool {
    value.as_doc().and_then(|doc| doc.fields().next()).is_some_and(|field| field.starts_with('$'))
}

fn all<T>(mut filters: Vec<Filter<T>>) -> Filter<T> {
    match filters.len() {
        0 => Filter::All,
        1 => filters.remove(0),
        _ => Filter::And(filters),
    }
}

/// Parses a filter document.
///
/// ```
/// use overtake_recipes::client::stores::{doc, documents::{Filter, gt}};
/// use overtake_stores::mongodb::language::filter;
/// assert_eq!(filter(doc([("a", doc([("$gt", 3.into())]))])), Ok(gt("a", 3)));
/// ```
///
/// # Errors
/// If the filter is invalid, or the simulated server does not support it.
pub fn filter<T: Display>(value: Value<T>) -> Read<Filter<T>> {
    let mut filters = Vec::new();
    for (field, value) in doc(value)? {
        filters.extend(one(field, value)?);
    }
    Ok(all(filters))
}

fn one<T: Display>(field: Field, value: Value<T>) -> Read<Vec<Filter<T>>> {
    if field.starts_with('$') {
        return Ok(vec![match field.as_ref() {
            "$and" => Filter::And(filters(value)?),
            "$or" => Filter::Or(filters(value)?),
            "$nor" => Filter::Not(Box::new(Filter::Or(filters(value)?))),
            "$expr" => {
                expressions::check(&value)?;
                Filter::Operator(field, "".into(), value)
            }
            "$comment" => return Ok(Vec::new()),
            other => return Err(Refused::Unknown(format!("the operator {other} of filters"))),
        }]);
    }
    match value {
        value if !has_operators(&value) => Ok(vec![Filter::Eq(field, value)]),
        value => {
            let mut operators = doc(value)?;
            if let Some(pattern) = operators.remove("$regex") {
                let arguments = [pattern].into_iter().chain(operators.remove("$options")).collect();
                operators.insert("$regex", Value::List(arguments));
            }
            operators.into_iter().map(|(name, value)| operator(&name, field.clone(), value)).collect()
        }
    }
}

fn filters<T: Display>(value: Value<T>) -> Read<Vec<Filter<T>>> {
    match list(value)? {
        none if none.is_empty() => malformed("$and, $or and $nor need a list with something in it"),
        filters => filters.into_iter().map(filter).collect(),
    }
}

fn operator<T: Display>(name: &str, field: Field, value: Value<T>) -> Read<Filter<T>> {
    Ok(match name {
        "$eq" => Filter::Eq(field, value),
        "$ne" => Filter::Ne(field, value),
        "$lt" => Filter::Lt(field, value),
        "$lte" => Filter::Lte(field, value),
        "$gt" => Filter::Gt(field, value),
        "$gte" => Filter::Gte(field, value),
        "$in" => any_of(field, value)?,
        "$nin" => Filter::Not(Box::new(any_of(field, value)?)),
        "$exists" => Filter::Exists(field, !matches!(value, Value::Bool(false) | Value::Null | Value::Int(0))),
        "$not" if has_operators(&value) => Filter::Not(Box::new(all(one(field, value)?))),
        "$not" => return malformed("$not needs operators"),
        "$elemMatch" => Filter::ElemMatch(field, Box::new(element(value)?)),
        "$all" => {
            let each = |value| match has_operators(&value) {
                true => one(field.clone(), value).map(all),
                false => Ok(Filter::Eq(field.clone(), value)),
            };
            match list(value)?.into_iter().map(each).collect::<Read<Vec<_>>>()? {
                none if none.is_empty() => Filter::In(field, none.into_iter().map(|_| Value::Null).collect()),
                all => Filter::And(all),
            }
        }
        "$regex" => {
            Pattern::new(&value)?;
            Filter::Operator("$regex".into(), field, value)
        }
        "$options" => return malformed("$options needs a $regex"),
        "$type" if value.as_text().is_some_and(|alias| TYPES.contains(&alias.to_string().as_str())) => {
            Filter::Operator("$type".into(), field, value)
        }
        "$type" => return Err(Refused::Unknown(format!("$type: {value}"))),
        "$size" if value.as_int().is_some_and(|size| size >= 0) => Filter::Operator("$size".into(), field, value),
        "$size" => return malformed("$size needs a whole number"),
        other => return Err(Refused::Unknown(format!("the operator {other} of filters"))),
    })
}

/// `$in`, whose list may mix values and regular expressions.
fn any_of<T: Display>(field: Field, value: Value<T>) -> Read<Filter<T>> {
    let (patterns, values): (Vec<_>, _) = list(value)?.into_iter().partition(|value| value.at("$regex").is_some());
    let mut alternatives = vec![Filter::In(field.clone(), values)];
    for pattern in patterns {
        alternatives.push(all(one(field.clone(), pattern)?));
    }
    Ok(if alternatives.len() == 1 { alternatives.remove(0) } else { Filter::Or(alternatives) })
}

/// A copy of the parts of a condition that decide whether it is valid.
fn copy<T: Display>(value: &Value<T>) -> Value {
    match value {
        Value::Doc(doc) => Value::Doc(doc.iter().map(|(field, value)| (field.clone(), copy(value))).collect()),
        Value::List(list) => Value::List(list.iter().map(copy).collect()),
        Value::Text(text) => Value::Text(text.to_string()),
        other => other.as_int().map_or(Value::Null, Value::Int),
    }
}

/// What `$elemMatch` asks of an element: operators are for the element itself.
fn element<T: Display>(value: Value<T>) -> Read<Filter<T>> {
    let logical = |doc: &Doc<T>| doc.fields().all(|field| matches!(field.as_ref(), "$and" | "$or" | "$nor"));
    let of_itself = has_operators(&value) && !value.as_doc().is_some_and(logical);
    if of_itself { one("".into(), value).map(all) } else { filter(value) }
}

/// Parses an update: a document of operators, or a list of stages.
///
/// # Errors
/// If the update is invalid, or the simulated server does not support it.
pub fn changes<T: Display>(value: Value<T>) -> Read<Vec<Change<T>>> {
    let mut all = Vec::new();
    if let Value::List(stages) = value {
        for stage in stages {
            let Some((name, value)) = doc(stage)?.into_iter().next() else { return malformed("a stage has a name") };
            match name.as_ref() {
                "$set" | "$addFields" | "$unset" | "$project" | "$replaceWith" | "$replaceRoot" => {}
                other => return Err(Refused::Unknown(format!("the stage {other} of updates"))),
            }
            super::pipeline::check_reshaping(&name, &value)?;
            all.push(Change::Operator(name, "".into(), value));
        }
        return Ok(all);
    }
    for (operator, fields) in doc(value)? {
        for (field, value) in doc(fields)? {
            all.push(change(operator.as_ref(), field, value)?);
        }
    }
    Ok(all)
}

fn change<T: Display>(operator: &str, field: Field, value: Value<T>) -> Read<Change<T>> {
    if field.starts_with('$') || field.split('.').any(str::is_empty) {
        return malformed(format!("{field:?} is not a valid path for {operator}"));
    }
    let is_number = matches!(value, Value::Int(_) | Value::Long(_) | Value::Double(_));
    let other = |value| Ok(Change::Operator(operator.to_owned().into(), field.clone(), value));
    Ok(match (operator, value) {
        ("$set", value) => Change::Set(field, value),
        ("$inc", Value::Int(by)) => Change::Inc(field, by),
        ("$inc" | "$mul", value) if is_number => return other(value),
        ("$inc" | "$mul", value) => return malformed(format!("{operator} needs a number, not {value}")),
        ("$unset", _) => Change::Unset(field),
        ("$push" | "$addToSet", value) if has_operators(&value) => {
            let known = |field: &Field| match operator {
                "$push" => matches!(field.as_ref(), "$each" | "$slice" | "$position"),
                _ => field == "$each",
            };
            if let Some(field) = value.as_doc().into_iter().flat_map(Doc::fields).find(|field| !known(field)) {
                return Err(Refused::Unknown(format!("{field} in {operator}")));
            }
            return other(value);
        }
        ("$push", value) => Change::Push(field, value),
        ("$addToSet", value) => Change::AddToSet(field, value),
        ("$pull", value @ Value::Doc(_)) => {
            element(copy(&value))?;
            return other(value);
        }
        ("$pull", value) => Change::Pull(field, value),
        ("$setOnInsert", value) => Change::SetOnInsert(field, value),
        ("$currentDate", Value::Bool(_)) => Change::CurrentDate(field),
        ("$currentDate", value) => match value.at("$type").and_then(Value::as_text).map(ToString::to_string) {
            Some(kind) if kind == "date" => Change::CurrentDate(field),
            _ => return Err(Refused::Unknown("$currentDate with another type than date".into())),
        },
        ("$min", value) => Change::Min(field, value),
        ("$max", value) => Change::Max(field, value),
        ("$rename", Value::Text(to)) if to.to_string().split('.').count() > MAX_DEPTH => {
            return malformed(format!("a path has more than {MAX_DEPTH} parts"));
        }
        ("$rename", Value::Text(to)) => match overlap(&to.to_string(), &field) {
            true => return malformed("$rename needs two fields, neither in the other"),
            false => return other(Value::Text(to)),
        },
        ("$pullAll", value @ Value::List(_)) | ("$pop", value @ Value::Int(1 | -1)) => return other(value),
        ("$rename" | "$pullAll" | "$pop", value) => return malformed(format!("{operator} does not take {value}")),
        (operator, _) if operator.starts_with('$') => {
            return Err(Refused::Unknown(format!("the operator {operator} of updates")));
        }
        (field, _) => return malformed(format!("{field} is no operator of updates")),
    })
}
