//! The pipeline stages that change one document at a time: `$set`, `$unset`, `$project` and `$replaceWith`.

use overtake_recipes::StoreError;
use overtake_recipes::client::stores::{Doc, Field, first_part};

use super::super::Value;
use super::filter::number;
use super::{expressions, limits};

type Result<T> = std::result::Result<T, StoreError>;

/// Applies a pipeline stage to one document.
pub fn stage(document: &Value, name: &str, value: &Value, now: i64) -> Result<Value> {
    const BAD: StoreError = StoreError::BadRequest;
    let mut new = document.clone();
    match name {
        "$set" | "$addFields" => {
            for (field, expression) in value.as_doc().ok_or(BAD)?.iter() {
                set(&mut new, field, expressions::value(expression, document, now)?, true);
            }
        }
        "$unset" => {
            for field in value.as_list().unwrap_or(std::slice::from_ref(value)) {
                set(&mut new, &field.as_text().ok_or(BAD)?.full(), None, false);
            }
        }
        "$project" => new = project(document, &flatten(value.as_doc().ok_or(BAD)?), now)?,
        "$replaceWith" | "$replaceRoot" => {
            let expression = if name == "$replaceRoot" { value.at("newRoot").ok_or(BAD)? } else { value };
            new = expressions::value(expression, document, now)?.filter(|value| value.as_doc().is_some()).ok_or(BAD)?;
        }
        _ => return Err(BAD),
    }
    limits::check(&new).map_err(|_| BAD)?;
    Ok(new)
}

/// Rewrites the nested form of a projection, `{a: {b: 1}}`, as `{"a.b": 1}`.
fn flatten(fields: &Doc<overtake_base::names::Text>) -> Doc<overtake_base::names::Text> {
    let mut flat = Doc::new();
    for (field, value) in fields.iter() {
        match value {
            Value::Doc(nested) if nested.fields().next().is_some_and(|first| !first.starts_with('$')) => {
                flat.extend(flatten(nested).into_iter().map(|(rest, value)| (format!("{field}.{rest}").into(), value)));
            }
            _ => drop(flat.insert(field.clone(), value.clone())),
        }
    }
    flat
}

/// Sets or removes the field at a path, descending into arrays. With `makes`, missing or non-document values along the
/// path become documents.
fn set(at: &mut Value, path: &str, value: Option<Value>, makes: bool) {
    let (part, rest) = first_part(path);
    if let Value::List(list) = at {
        return list.iter_mut().for_each(|element| set(element, path, value.clone(), makes));
    }
    if makes && !matches!(at, Value::Doc(_)) {
        *at = Value::Doc(Doc::new());
    }
    let Value::Doc(doc) = at else { return };
    match (rest, value) {
        (None, Some(value)) => drop(doc.insert(part.to_owned(), value)),
        (None, None) => drop(doc.remove(part)),
        (Some(rest), value) if makes => {
            set(doc.get_or_insert_with(part, || Value::Doc(Doc::new())), rest, value, makes)
        }
        (Some(rest), value) => doc.get_mut(part).into_iter().for_each(|inside| set(inside, rest, value.clone(), makes)),
    }
}

/// Applies an inclusion or exclusion projection.
pub fn project(document: &Value, fields: &Doc<overtake_base::names::Text>, now: i64) -> Result<Value> {
    let shown = |value: &Value| match value {
        Value::Bool(shown) => Some(*shown),
        value => number(value).map(|number| number.as_f64() != 0.0),
    };
    let named = |(field, value): (&Field, &Value)| (field != "_id").then(|| shown(value) != Some(false));
    let mut others = fields.iter().filter_map(named);
    let id = fields.get("_id").and_then(shown);
    let includes = others.next().unwrap_or(id != Some(false));
    if others.any(|other| other != includes) {
        return Err(StoreError::BadRequest);
    }
    if !includes {
        let mut new = document.clone();
        fields
            .iter()
            .filter(|(_, value)| shown(value) == Some(false))
            .for_each(|(field, _)| set(&mut new, field, None, false));
        return Ok(new);
    }
    let paths: Vec<&str> =
        fields.iter().filter(|(_, value)| shown(value) == Some(true)).map(|it| it.0.as_ref()).collect();
    let with_id = if id.is_none() { [paths, vec!["_id"]].concat() } else { paths };
    let mut new = only(document, &with_id).unwrap_or_default();
    for (field, expression) in fields.iter().filter(|(_, value)| shown(value).is_none()) {
        if let Some(value) = expressions::value(expression, document, now)? {
            set(&mut new, field, Some(value), true);
        }
    }
    Ok(new)
}

/// Keeps only the given paths, in document order.
fn only(value: &Value, paths: &[&str]) -> Option<Value> {
    match value {
        Value::Doc(doc) => {
            let kept = doc.iter().filter_map(|(field, value)| {
                let inside: Vec<_> =
                    paths.iter().map(|path| first_part(path)).filter(|(part, _)| part == field).collect();
                let deeper: Option<Vec<&str>> = inside.iter().map(|(_, rest)| *rest).collect();
                let value = match deeper {
                    _ if inside.is_empty() => return None,
                    None => value.clone(),
                    Some(paths) => only(value, &paths)?,
                };
                Some((field.clone(), value))
            });
            Some(Value::Doc(kept.collect()))
        }
        Value::List(list) => Some(Value::List(list.iter().filter_map(|element| only(element, paths)).collect())),
        _ => None,
    }
}
