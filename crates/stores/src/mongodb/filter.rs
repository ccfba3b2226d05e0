//! Which documents a filter means (null rules, type bracketing).

use std::cmp::Ordering;

use overtake_platform::Refusal;
use overtake_recipes::client::stores::documents::{self as wire, Op};
use overtake_recipes::client::stores::{Field, first_part, list_index};

use super::super::Value;
use super::expressions::{self, Number};
use super::pattern;
use super::update::NOW;
use overtake_base::names::{Id, Text, VisitIds};

/// A filter with the names in its texts kept apart.
pub type Filter = wire::Filter<Text>;

/// What stands under a path.
#[derive(Clone, Copy)]
struct Found<'a> {
    /// `None`: nothing.
    value: Option<&'a Value>,
    /// If it is a list, each of its elements is found as well.
    elements: bool,
}

const MISSING: Found<'static> = Found { value: None, elements: false };

/// A list on the way is looked into: into each document, and at an index.
fn look<'a>(value: &'a Value, path: &str, found: &mut Vec<Found<'a>>) {
    if path.is_empty() {
        return found.push(Found { value: Some(value), elements: false });
    }
    let (part, rest) = first_part(path);
    match value {
        Value::Doc(doc) => match (doc.get(part), rest) {
            (Some(value), Some(rest)) => look(value, rest, found),
            (Some(value), None) => found.push(Found { value: Some(value), elements: true }),
            (None, _) => found.push(MISSING),
        },
        Value::List(list) => {
            for (at, element) in list.iter().enumerate() {
                let is_doc = matches!(element, Value::Doc(_));
                if is_doc {
                    look(element, path, found);
                }
                match rest {
                    _ if list_index(part) != Some(at) => {}
                    None => found.push(Found { value: Some(element), elements: false }),
                    // A number or text at the index has no such field, which counts for nothing here.
                    Some(rest) if is_doc || matches!(element, Value::List(_)) => look(element, rest, found),
                    Some(_) => {}
                }
            }
        }
        _ => found.push(MISSING),
    }
}

fn under<'a>(document: &'a Value, path: &str) -> Vec<Found<'a>> {
    let mut found = Vec::new();
    look(document, path, &mut found);
    found
}

/// Whether one of the values under the path, or an element of a list there, is such. What is missing counts as null.
fn any(document: &Value, path: &str, such: &dyn Fn(&Value) -> bool) -> bool {
    under(document, path).iter().any(|Found { value, elements }| {
        let value = value.unwrap_or(&Value::Null);
        such(value) || *elements && value.as_list().is_some_and(|list| list.iter().any(such))
    })
}

fn ordered(document: &Value, path: &str, to: &Value, wanted: &[Ordering]) -> bool {
    any(document, path, &|value| rank(value) == rank(to) && wanted.contains(&order(value, to)))
}

/// The field that a condition is about; `None` where a filter is not one by itself.
pub(crate) fn asked(filter: &Filter) -> Option<&Field> {
    match filter {
        Filter::All | Filter::Not(_) | Filter::And(_) | Filter::Or(_) => None,
        Filter::Eq(field, _)
        | Filter::Ne(field, _)
        | Filter::Lt(field, _)
        | Filter::Lte(field, _)
        | Filter::Gt(field, _)
        | Filter::Gte(field, _)
        | Filter::In(field, _)
        | Filter::Exists(field, _)
        | Filter::ElemMatch(field, _)
        | Filter::Operator(_, field, _) => Some(field),
    }
}

/// Whether one element of a list under the path matches the whole filter.
fn any_element(document: &Value, path: &str, filter: &Filter) -> bool {
    fn of_the_element(filter: &Filter) -> bool {
        match filter {
            Filter::Not(filter) => of_the_element(filter),
            Filter::And(filters) | Filter::Or(filters) => filters.iter().any(of_the_element),
            one => asked(one).is_some_and(|field| field.is_empty()),
        }
    }
    let whole = of_the_element(filter);
    let such = |element: &Value| match element {
        _ if whole => matches(filter, element),
        Value::Doc(_) => matches(filter, element),
        // To such a filter a list is a document whose fields are numbers.
        Value::List(list) => {
            let fields = list.iter().enumerate().map(|(at, value)| (at.to_string().into(), value.clone()));
            matches(filter, &Value::Doc(fields.collect()))
        }
        _ => false,
    };
    let lists = under(document, path).into_iter().filter_map(|found| found.value?.as_list());
    lists.flatten().any(such)
}

/// Whether the server cannot read the operation's filter: an equality with an operator in it (`{guid: {$in: …}}` with
/// no list behind `$in` is one), or an *and* or *or* of nothing.
pub(super) fn is_malformed(op: &Op<Text>) -> bool {
    // An upsert could make no document of an expression.
    fn bad(filter: &Filter, upserts: bool) -> bool {
        let operators =
            |value: &Value| matches!(value, Value::Doc(doc) if doc.fields().any(|field| field.starts_with('$')));
        match filter {
            Filter::Eq(_, value) | Filter::Ne(_, value) => operators(value),
            Filter::In(_, values) => values.iter().any(operators),
            Filter::ElemMatch(_, filter) | Filter::Not(filter) => bad(filter, upserts),
            Filter::And(filters) | Filter::Or(filters) => {
                filters.is_empty() || filters.iter().any(|filter| bad(filter, upserts))
            }
            Filter::Operator(name, ..) => upserts && name == "$expr",
            _ => false,
        }
    }
    match op {
        Op::Replace(filter, _, true) | Op::UpdateOne(filter, _, true) | Op::FindAndModify(filter, .., true) => {
            bad(filter, true)
        }
        Op::Find(filter, _)
        | Op::FindOne(filter)
        | Op::FindForUpdate(filter)
        | Op::Count(filter)
        | Op::Replace(filter, ..)
        | Op::UpdateOne(filter, ..)
        | Op::UpdateMany(filter, _)
        | Op::LegacyUpdate(filter, ..)
        | Op::FindAndModify(filter, ..)
        | Op::FindAndDelete(filter, _)
        | Op::DeleteOne(filter)
        | Op::DeleteMany(filter) => bad(filter, false),
        Op::Insert(_) | Op::Aggregate(_) | Op::CreateIndex(_) | Op::Begin(_) | Op::Commit | Op::Abort => false,
    }
}

/// Whether the document matches.
pub fn matches(filter: &Filter, document: &Value) -> bool {
    matches_at(filter, document, NOW)
}

/// The same with `now` as the value of `$$NOW`.
pub(super) fn matches_at(filter: &Filter, document: &Value, now: i64) -> bool {
    use Ordering::{Equal, Greater, Less};
    match filter {
        Filter::All => true,
        Filter::Eq(field, to) => any(document, field, &|value| same(value, to)),
        Filter::Ne(field, to) => !any(document, field, &|value| same(value, to)),
        Filter::Lt(field, to) => ordered(document, field, to, &[Less]),
        Filter::Lte(field, to) => ordered(document, field, to, &[Less, Equal]),
        Filter::Gt(field, to) => ordered(document, field, to, &[Greater]),
        Filter::Gte(field, to) => ordered(document, field, to, &[Greater, Equal]),
        Filter::In(field, all) => any(document, field, &|value| all.iter().any(|to| same(value, to))),
        Filter::Exists(field, there) => under(document, field).iter().any(|found| found.value.is_some()) == *there,
        Filter::ElemMatch(field, filter) => any_element(document, field, filter),
        Filter::Not(filter) => !matches_at(filter, document, now),
        Filter::And(filters) => filters.iter().all(|filter| matches_at(filter, document, now)),
        Filter::Or(filters) => filters.iter().any(|filter| matches_at(filter, document, now)),
        Filter::Operator(name, _, expression) if name == "$expr" => {
            expressions::value(expression, document, now).is_ok_and(|value| expressions::is_true(value.as_ref()))
        }
        Filter::Operator(name, field, regex) if name == "$regex" => {
            let Ok(regex) = pattern::Pattern::new(regex) else { return false };
            any(document, field, &|value| value.as_text().is_some_and(|text| regex.is_match(&text.full())))
        }
        Filter::Operator(name, field, Value::Text(alias)) if name == "$type" => {
            let alias = alias.full();
            let has_type = |value: &Value| type_name(value) == alias || (alias == "number" && number(value).is_some());
            under(document, field).iter().any(|found| found.value.is_some()) && any(document, field, &has_type)
        }
        Filter::Operator(_, field, size) => under(document, field).iter().any(|found| {
            found.value.and_then(Value::as_list).is_some_and(|list| Some(list.len() as i64) == size.as_int())
        }),
    }
}

/// The aliases that `$type` accepts.
pub(super) const TYPES: &[&str] =
    &["null", "int", "long", "double", "number", "string", "object", "array", "binData", "objectId", "bool", "date"];

fn type_name(value: &Value) -> &'static str {
    match value {
        Value::Null => "null",
        Value::Int(_) => "int",
        Value::Long(_) => "long",
        Value::Double(_) => "double",
        Value::Text(_) => "string",
        Value::Doc(_) => "object",
        Value::List(_) => "array",
        Value::Binary(..) => "binData",
        Value::Id(_) => "objectId",
        Value::Bool(_) => "bool",
        Value::Date(_) => "date",
    }
}

/// The place of a value's type in the order of types.
fn rank(value: &Value) -> u8 {
    match value {
        Value::Null => 0,
        Value::Int(_) | Value::Long(_) | Value::Double(_) => 1,
        Value::Text(_) => 2,
        Value::Doc(_) => 3,
        Value::List(_) => 4,
        Value::Binary(..) => 5,
        Value::Id(_) => 6,
        Value::Bool(_) => 7,
        Value::Date(_) => 8,
    }
}

/// The number that a value is.
pub fn number(value: &Value) -> Option<Number> {
    match value {
        Value::Int(number) => Some(Number::Int(*number)),
        Value::Long(number) => Some(Number::Long(*number)),
        Value::Double(number) => Some(Number::Double(number.0)),
        _ => None,
    }
}

/// Whether two values are equal to a filter and to an index: numbers are, however wide they are.
pub fn same(a: &Value, b: &Value) -> bool {
    match (a, b) {
        (Value::List(a), Value::List(b)) => a.len() == b.len() && a.iter().zip(b).all(|(a, b)| same(a, b)),
        (Value::Doc(a), Value::Doc(b)) => {
            a.len() == b.len() && a.iter().zip(b.iter()).all(|((f, a), (g, b))| f == g && same(a, b))
        }
        (a, b) => a == b || number(a).zip(number(b)).is_some_and(|(a, b)| order_numbers(a, b).is_eq()),
    }
}

fn order_numbers(a: Number, b: Number) -> Ordering {
    use Number::{Int, Long};
    match (a, b) {
        (Int(a) | Long(a), Int(b) | Long(b)) => a.cmp(&b),
        (a, b) => {
            let (a, b) = (a.as_f64(), b.as_f64());
            a.partial_cmp(&b).unwrap_or_else(|| b.is_nan().cmp(&a.is_nan()))
        }
    }
}

/// The order of values: first by type.
pub fn order(a: &Value, b: &Value) -> Ordering {
    match (a, b) {
        (Value::Int(a), Value::Int(b)) | (Value::Date(a), Value::Date(b)) => a.cmp(b),
        (Value::Binary(kind, a), Value::Binary(other, b)) => {
            let len = |text: &Text| text.full().len();
            len(a).cmp(&len(b)).then(kind.cmp(other)).then_with(|| order_texts(*a, *b))
        }
        (Value::Id(a), Value::Id(b)) => order_texts(*a, *b),
        (Value::Bool(a), Value::Bool(b)) => a.cmp(b),
        (Value::Text(a), Value::Text(b)) => order_texts(*a, *b),
        (Value::List(a), Value::List(b)) => {
            let first = a.iter().zip(b).map(|(a, b)| order(a, b)).find(|order| order.is_ne());
            first.unwrap_or_else(|| a.len().cmp(&b.len()))
        }
        (Value::Doc(a), Value::Doc(b)) => {
            let pairs = a.iter().zip(b.iter());
            let order = |((f, a), (g, b)): ((&Field, &Value), (&Field, &Value))| {
                rank(a).cmp(&rank(b)).then_with(|| f.cmp(g)).then_with(|| order(a, b))
            };
            let first = pairs.map(order).find(|order| order.is_ne());
            first.unwrap_or_else(|| a.len().cmp(&b.len()))
        }
        (a, b) => match number(a).zip(number(b)) {
            Some((a, b)) => order_numbers(a, b),
            None => rank(a).cmp(&rank(b)),
        },
    }
}

/// The order of texts. Unique ids and sessions are renamed freely, so they have none.
fn order_texts(a: Text, b: Text) -> Ordering {
    if a == b {
        return Ordering::Equal;
    }
    for mut text in [a, b] {
        text.names(&mut |name| {
            if matches!(name, Id::Owner(_)) {
                Refusal::unsupported("documents are not ordered by unique ids or sessions", "sort by another field")
                    .raise();
            }
        });
    }
    a.full().cmp(&b.full())
}

/// Returns the fields that the filter fixes to one value, by an equality alone or within an `$and`. An `$in` with one
/// value counts. The flag is set if the filter has no other condition.
pub fn equalities(filter: &Filter) -> (Vec<(Field, Value)>, bool) {
    match filter {
        Filter::Eq(field, value) => (vec![(field.clone(), value.clone())], true),
        Filter::In(field, values) if values.first().is_some_and(|first| values.iter().all(|value| value == first)) => {
            (vec![(field.clone(), values[0].clone())], true)
        }
        Filter::Or(filters) if filters.iter().all(|filter| *filter == filters[0]) => equalities(&filters[0]),
        // The server sees that nothing matches, and looks no further.
        Filter::And(filters) if filters.iter().any(|it| matches!(it, Filter::In(_, none) if none.is_empty())) => {
            (Vec::new(), false)
        }
        Filter::And(filters) => {
            let mut all = (Vec::new(), true);
            for (fields, only) in filters.iter().map(equalities) {
                all.0.extend(fields);
                all.1 &= only;
            }
            all
        }
        Filter::All => (Vec::new(), true),
        _ => (Vec::new(), false),
    }
}
