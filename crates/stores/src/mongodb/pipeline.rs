//! The stages of an aggregation pipeline.

use overtake_recipes::StoreError;
use overtake_recipes::client::stores::documents::Sort;
use overtake_recipes::client::stores::{Doc, Field, Value as Of};

use super::super::Value;
use super::document_stages;
use super::expressions::{self, Number};
use super::filter::{matches_at, number, order, same};
use super::index::sort;
use super::language::{self, Refused};
use super::update_operators;

type Result<T> = std::result::Result<T, StoreError>;

const BAD: StoreError = StoreError::BadRequest;

/// Parses a sort specification such as `{price: -1, name: 1}`.
pub fn sorting<T>(by: &Doc<T>) -> Option<Sort> {
    let field = |(field, way): (&Field, &Of<T>)| match way.as_int()? {
        1 => Some((field.clone(), false)),
        -1 => Some((field.clone(), true)),
        _ => None,
    };
    by.iter().map(field).collect::<Option<_>>().map(Sort)
}

/// Refuses stages that are not known here.
///
/// # Errors
/// With what it is.
pub fn check<T: std::fmt::Display + Clone>(stages: &[Of<T>]) -> std::result::Result<(), Refused> {
    for stage in stages {
        let Some((name, value)) = stage.as_doc().and_then(|stage| stage.iter().next()) else {
            return Err(Refused::Malformed("a stage has a name".into()));
        };
        match name.as_ref() {
            "$match" => drop(language::filter(value.clone())?),
            "$sort" if value.as_doc().and_then(sorting).is_none() => {
                return Err(Refused::Unknown("a $sort by other than 1 and -1".into()));
            }
            "$unwind" if value.at("includeArrayIndex").is_some() => {
                return Err(Refused::Unknown("includeArrayIndex in $unwind".into()));
            }
            "$sort" | "$skip" | "$limit" | "$count" | "$unwind" => {}
            "$set" | "$addFields" | "$unset" | "$project" | "$replaceWith" | "$replaceRoot" => {
                check_reshaping(name, value)?
            }
            "$group" => {
                for (field, sum) in value.as_doc().into_iter().flat_map(Doc::iter) {
                    match sum.as_doc().and_then(|sum| sum.iter().next()) {
                        Some((name, value)) if field != "_id" && GROUPS.contains(&name.as_ref()) => {
                            expressions::check(value)?
                        }
                        Some((name, _)) if field != "_id" => {
                            return Err(Refused::Unknown(format!("{name} in $group")));
                        }
                        _ => expressions::check(sum)?,
                    }
                }
            }
            other => return Err(Refused::Unknown(format!("the stage {other}"))),
        }
    }
    Ok(())
}

/// Checks a stage that reshapes each document.
pub(super) fn check_reshaping<T: std::fmt::Display>(name: &str, value: &Of<T>) -> std::result::Result<(), Refused> {
    if let ("$project", Of::Doc(fields)) = (name, value)
        && let Some(field) = fields.fields().find(|field| field.ends_with(".$"))
    {
        return Err(Refused::Unknown(format!("the positional projection {field}")));
    }
    expressions::check(value)
}

/// The default name of an index with this key.
#[doc(hidden)]
pub fn index_name(key: &Sort) -> String {
    let parts = key.0.iter().map(|(field, descending)| format!("{field}_{}", if *descending { -1 } else { 1 }));
    parts.collect::<Vec<_>>().join("_")
}

/// What a group may be asked for.
const GROUPS: &[&str] = &["$sum", "$avg", "$min", "$max", "$first", "$last", "$push", "$addToSet", "$count"];

/// The documents behind the stages.
pub fn run(mut documents: Vec<Value>, stages: &[Value], now: i64) -> Result<Vec<Value>> {
    for (at, stage) in stages.iter().enumerate() {
        let (name, value) = stage.as_doc().and_then(|stage| stage.iter().next()).ok_or(BAD)?;
        let count = || value.as_int().and_then(|count| usize::try_from(count).ok()).ok_or(BAD);
        match name.as_ref() {
            "$match" => {
                let filter = language::filter(value.clone()).map_err(|_| BAD)?;
                documents.retain(|document| matches_at(&filter, document, now));
            }
            // Of two orders in a row the server takes the last alone.
            "$sort" if stages.get(at + 1).is_some_and(|next| next.at("$sort").is_some()) => {}
            "$sort" => sort(&mut documents, &value.as_doc().and_then(sorting).ok_or(BAD)?)?,
            "$skip" => drop(documents.drain(..count()?.min(documents.len()))),
            "$limit" => documents.truncate(count()?),
            "$count" if documents.is_empty() => {}
            "$count" => {
                let field = value.as_text().ok_or(BAD)?.full();
                documents =
                    vec![Value::Doc([(field.into(), Value::Int(documents.len() as i64))].into_iter().collect())];
            }
            "$unwind" => documents = unwind(documents, value)?,
            "$group" => documents = group(&documents, value.as_doc().ok_or(BAD)?, now)?,
            name => {
                let made = documents.iter().map(|document| document_stages::stage(document, name, value, now));
                documents = made.collect::<Result<_>>()?;
            }
        }
    }
    Ok(documents)
}

/// A document for each element of a list.
fn unwind(documents: Vec<Value>, value: &Value) -> Result<Vec<Value>> {
    let path = value.as_text().or_else(|| value.at("path")?.as_text()).ok_or(BAD)?.full();
    let path = path.strip_prefix('$').ok_or(BAD)?;
    let keeps = value.at("preserveNullAndEmptyArrays").is_some_and(Value::is_true);
    let mut all = Vec::new();
    for document in documents {
        match document.at(path) {
            Some(Value::List(list)) if !list.is_empty() => all.extend(list.iter().map(|element| {
                let mut one = document.clone();
                *one.place(path).expect("it is there") = element.clone();
                one
            })),
            None | Some(Value::Null | Value::List(_)) => {
                if keeps {
                    let mut one = document.clone();
                    if matches!(document.at(path), Some(Value::List(_))) {
                        one.remove(path);
                    }
                    all.push(one);
                }
            }
            Some(_) => all.push(document),
        }
    }
    Ok(all)
}

/// A document for each group, in the order of their first members.
fn group(documents: &[Value], fields: &Doc<overtake_base::names::Text>, now: i64) -> Result<Vec<Value>> {
    let by = fields.get("_id").ok_or(BAD)?;
    let mut groups: Vec<(Value, Vec<&Value>)> = Vec::new();
    for document in documents {
        let key = expressions::value(by, document, now)?.unwrap_or_default();
        match groups.iter_mut().find(|(other, _)| same(other, &key)) {
            Some((_, members)) => members.push(document),
            None => groups.push((key, vec![document])),
        }
    }
    let made = groups.into_iter().map(|(key, members)| {
        let mut made = Doc::new();
        made.insert("_id", key);
        for (field, sum) in fields.iter().filter(|(field, _)| *field != "_id") {
            let (name, expression) = sum.as_doc().and_then(|sum| sum.iter().next()).ok_or(BAD)?;
            let values = members.iter().map(|member| expressions::value(expression, member, now));
            made.insert(field.clone(), total(name, values.collect::<Result<_>>()?).ok_or(BAD)?);
        }
        Ok(Value::Doc(made))
    });
    made.collect()
}

fn total(name: &str, values: Vec<Option<Value>>) -> Option<Value> {
    let count = values.len() as i64;
    let add = |values: Vec<Option<Value>>| {
        let numbers: Vec<Number> = values.iter().flatten().filter_map(number).collect();
        let sum = numbers.iter().try_fold(Number::Int(0), |sum, next| sum.with(*next, "$add"));
        sum.map(|sum| (sum, numbers.len()))
    };
    let there = |values: Vec<Option<Value>>| values.into_iter().flatten().filter(|value| *value != Value::Null);
    Some(match name {
        "$count" => Value::Int(count),
        "$sum" => add(values)?.0.into(),
        "$avg" => match add(values)? {
            (_, 0) => Value::Null,
            (sum, of) => Number::Double(sum.as_f64() / of as f64).into(),
        },
        "$min" => there(values).reduce(|a, b| if order(&b, &a).is_lt() { b } else { a }).unwrap_or_default(),
        "$max" => there(values).reduce(|a, b| if order(&b, &a).is_gt() { b } else { a }).unwrap_or_default(),
        "$first" => values.into_iter().next()?.unwrap_or_default(),
        "$last" => values.into_iter().next_back()?.unwrap_or_default(),
        "$push" => Value::List(values.into_iter().flatten().collect()),
        "$addToSet" => {
            let mut set: Vec<Value> = Vec::new();
            values.iter().flatten().for_each(|value| update_operators::add(&mut set, value));
            Value::List(set)
        }
        _ => return None,
    })
}
