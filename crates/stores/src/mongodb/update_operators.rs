//! The update operators, such as `$set`, `$inc` and `$push`, with their modifiers.

use std::cmp::Ordering;

use overtake_recipes::StoreError;
use overtake_recipes::client::stores::list_index;

use super::super::Value;
use super::expressions::Number;
use super::filter::{matches, number, order, same};
use super::update::Change;
use super::{document_stages, language};

type Result<T = ()> = std::result::Result<T, StoreError>;

/// Returns the value at a path, creating it as null if it is missing.
fn place<'a>(document: &'a mut Value, path: &str) -> Result<&'a mut Value> {
    document.place(path).ok_or(StoreError::BadRequest)
}

/// Returns the value at a path, or `None` if it is missing but could be created.
///
/// # Errors
/// If the path cannot be traversed.
fn there<'a>(document: &'a Value, path: &str) -> Result<Option<&'a Value>> {
    let mut at = document;
    for part in path.split('.') {
        let next = match at {
            Value::Doc(doc) => doc.get(part),
            Value::List(list) => list.get(list_index(part).ok_or(StoreError::BadRequest)?),
            _ => return Err(StoreError::BadRequest),
        };
        let Some(next) = next else { return Ok(None) };
        at = next;
    }
    Ok(Some(at))
}

/// Returns the array at a path, creating it if it is missing.
fn list<'a>(document: &'a mut Value, path: &str) -> Result<&'a mut Vec<Value>> {
    let missing = document.at(path).is_none();
    let place = place(document, path)?;
    if missing {
        *place = Value::List(Vec::new());
    }
    if let Value::List(list) = place { Ok(list) } else { Err(StoreError::BadRequest) }
}

/// Appends an element unless it is already present (`$addToSet`).
pub(super) fn add(list: &mut Vec<Value>, value: &Value) {
    if !list.iter().any(|element| same(element, value)) {
        list.push(value.clone());
    }
}

/// Applies one operator.
pub(super) fn apply(document: &mut Value, change: &Change, inserting: bool, now: i64) -> Result {
    match change {
        Change::Set(field, value) => *place(document, field)? = value.clone(),
        Change::Inc(field, by) => {
            calculate(document, "$inc", field, Number::Int(*by))?;
        }
        Change::Unset(field) => drop(document.remove(field)),
        Change::Push(field, value) => list(document, field)?.push(value.clone()),
        Change::AddToSet(field, value) => add(list(document, field)?, value),
        Change::Pull(field, value) if there(document, field)?.is_some() => {
            list(document, field)?.retain(|element| !same(element, value));
        }
        Change::Pull(..) => {}
        Change::SetOnInsert(field, value) if inserting => *place(document, field)? = value.clone(),
        Change::SetOnInsert(..) => {}
        Change::Operator(name, field, value) => apply_named(document, name, field, value, now)?,
        Change::CurrentDate(field) => *place(document, field)? = Value::Date(now),
        Change::Min(field, value) | Change::Max(field, value) => {
            let wanted = if matches!(change, Change::Min(..)) { Ordering::Less } else { Ordering::Greater };
            if document.at(field).is_none_or(|present| order(value, present) == wanted) {
                *place(document, field)? = value.clone();
            }
        }
    }
    Ok(())
}

/// Applies `$inc` or `$mul`. A missing field counts as zero.
fn calculate(document: &mut Value, name: &str, field: &str, by: Number) -> Result {
    let result = match document.at(field) {
        // The product is a zero of the multiplier's type.
        None if name == "$mul" => Number::Int(0).with(by, name),
        None => Some(by),
        Some(present) => number(present).ok_or(StoreError::NotANumber)?.with(by, name),
    };
    *place(document, field)? = result.ok_or(StoreError::BadRequest)?.into();
    Ok(())
}

/// Whether the path traverses an array.
fn in_list(document: &Value, path: &str) -> bool {
    let above = path.match_indices('.').map(|(end, _)| &path[..end]);
    above.filter_map(|above| document.at(above)).any(|value| value.as_list().is_some())
}

/// Returns the elements of `$each`, or the value itself if it has no `$each`.
pub(super) fn each(value: &Value) -> &[Value] {
    value.at("$each").and_then(Value::as_list).unwrap_or(std::slice::from_ref(value))
}

/// Applies the named update operator.
fn apply_named(document: &mut Value, name: &str, field: &str, value: &Value, now: i64) -> Result {
    let number_of = |value: &Value| value.as_int().ok_or(StoreError::BadRequest);
    match name {
        "$inc" | "$mul" => calculate(document, name, field, number(value).ok_or(StoreError::BadRequest)?)?,
        "$rename" => {
            let to = value.as_text().ok_or(StoreError::BadRequest)?.full();
            if in_list(document, field) || there(document, field)?.is_some() && in_list(document, &to) {
                return Err(StoreError::BadRequest);
            }
            if there(document, field)?.is_some() {
                let value = document.remove(field).expect("it is there");
                *place(document, &to)? = value;
            }
        }
        "$push" => {
            let list = list(document, field)?;
            let at = value.at("$position").map(number_of).transpose()?.unwrap_or(list.len() as i64);
            let at = if at < 0 { (list.len() as i64 + at).max(0) } else { at.min(list.len() as i64) };
            list.splice(at as usize..at as usize, each(value).iter().cloned());
            match value.at("$slice").map(number_of).transpose()? {
                Some(first @ 0..) => list.truncate(first as usize),
                Some(last) => drop(list.drain(..list.len().saturating_sub(last.unsigned_abs() as usize))),
                None => {}
            }
        }
        "$addToSet" => {
            let list = list(document, field)?;
            each(value).iter().for_each(|value| add(list, value));
        }
        "$pull" | "$pullAll" | "$pop" if there(document, field)?.is_none() => {}
        "$pull" => {
            let first = value.as_doc().and_then(|doc| doc.fields().next()).map_or("", |field| field.as_ref());
            let of_value = first.starts_with('$') && !matches!(first, "$and" | "$or" | "$nor");
            // Operators match the element as if it were a field's value; field names match embedded documents.
            let under_field = |value: &Value| Value::Doc([("it".into(), value.clone())].into_iter().collect());
            let filter = if of_value { under_field(value) } else { value.clone() };
            let filter = language::filter(filter).map_err(|_| StoreError::BadRequest)?;
            list(document, field)?.retain(|element| match of_value {
                true => !matches(&filter, &under_field(element)),
                false => element.as_doc().is_none() || !matches(&filter, element),
            });
        }
        "$pullAll" => {
            let gone = value.as_list().ok_or(StoreError::BadRequest)?;
            list(document, field)?.retain(|element| !gone.iter().any(|value| same(value, element)));
        }
        "$pop" => {
            let list = list(document, field)?;
            match number_of(value)? {
                1 => drop(list.pop()),
                -1 if !list.is_empty() => drop(list.remove(0)),
                -1 => {}
                _ => return Err(StoreError::BadRequest),
            }
        }
        stage => *document = document_stages::stage(document, stage, value, now)?,
    }
    Ok(())
}
