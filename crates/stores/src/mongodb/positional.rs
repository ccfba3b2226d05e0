//! The positional operators of updates: `$`, `$[]` and `$[name]`.

use std::borrow::Cow;

use overtake_recipes::StoreError;
use overtake_recipes::client::stores::first_part;

use super::filter::{asked, matches};
use super::language::{self, ARRAY_FILTER};
use super::{Change, Filter, Value, update};

const BAD: StoreError = StoreError::BadRequest;

/// The changes with array indexes of this document in place of positional operators.
pub fn resolve<'a>(changes: &'a [Change], filter: &Filter, document: &Value) -> Result<Cow<'a, [Change]>, StoreError> {
    if !changes.iter().any(|change| update::field(change).contains(".$")) {
        return Ok(changes.into());
    }
    let mut resolved = Vec::new();
    for change in changes.iter().filter(|change| !matches!(change, Change::Operator(name, ..) if name == ARRAY_FILTER))
    {
        let (first, rest) = first_part(update::field(change));
        let mut paths = vec![first.to_owned()];
        for part in rest.into_iter().flat_map(|rest| rest.split('.')) {
            let mut longer = Vec::new();
            for path in paths {
                let parts = match part {
                    "$" => vec![matched_index(filter, document).ok_or(BAD)?.to_string()],
                    _ if part.starts_with("$[") => selected(part, document.at(&path), changes)?,
                    _ => vec![part.to_owned()],
                };
                longer.extend(parts.iter().map(|part| format!("{path}.{part}")));
            }
            paths = longer;
        }
        resolved.extend(paths.into_iter().map(|path| update::with_field(change.clone(), path.into())));
    }
    if !resolved.is_empty() {
        update::check(&resolved)?;
    }
    Ok(resolved.into())
}

/// The indexes of the elements that `$[]` or `$[name]` selects.
fn selected(operator: &str, array: Option<&Value>, changes: &[Change]) -> Result<Vec<String>, StoreError> {
    let name = operator.trim_start_matches("$[").trim_end_matches(']');
    let filter = match changes.iter().find(|change| update::field(change) == operator) {
        Some(Change::Operator(_, _, filter)) => language::filter(filter.clone()).map_err(|_| BAD)?,
        _ if name.is_empty() => Filter::All,
        _ => return Err(BAD),
    };
    let named = |element: &Value| Value::Doc([(name.to_owned().into(), element.clone())].into_iter().collect());
    let elements = array.and_then(Value::as_list).ok_or(BAD)?.iter().enumerate();
    Ok(elements.filter(|(_, element)| matches(&filter, &named(element))).map(|(at, _)| at.to_string()).collect())
}

/// The index that `$` stands for. The server sorts conditions by operator and path, and the last one that matches an
/// array element decides. Negations and alternatives record no position.
fn matched_index(filter: &Filter, document: &Value) -> Option<usize> {
    let mut conditions = Vec::new();
    collect_conditions(filter, &mut conditions);
    conditions.sort_by_key(|(rank, condition)| (*rank, asked(condition)));
    conditions.iter().rev().find_map(|(_, condition)| first_match(condition, document))
}

fn collect_conditions<'a>(filter: &'a Filter, conditions: &mut Vec<(u8, &'a Filter)>) {
    let rank = match filter {
        Filter::And(filters) => return filters.iter().for_each(|filter| collect_conditions(filter, conditions)),
        Filter::Or(filters) if filters.len() == 1 => return collect_conditions(&filters[0], conditions),
        Filter::ElemMatch(..) => 0,
        Filter::Eq(..) => 1,
        Filter::Lte(..) => 2,
        Filter::Lt(..) => 3,
        Filter::Gt(..) => 4,
        Filter::Gte(..) => 5,
        Filter::Operator(name, ..) if name != "$size" => 6,
        Filter::Exists(_, true) => 7,
        Filter::In(..) => 8,
        _ => return,
    };
    conditions.push((rank, filter));
}

/// The first element, of the first array on the condition's path, that satisfies the condition by itself.
fn first_match(condition: &Filter, document: &Value) -> Option<usize> {
    let path: &str = asked(condition)?;
    let mut prefixes = path.match_indices('.').map(|(end, _)| &path[..end]).chain([path]);
    let (prefix, array) = prefixes.find_map(|prefix| Some((prefix, document.at(prefix)?.as_list()?)))?;
    let mut probe = document.clone();
    array.iter().position(|element| {
        *probe.place(prefix).expect("the array exists") = Value::List(vec![element.clone()]);
        matches(condition, &probe)
    })
}
