//! The values of keys and documents.

use std::borrow::Cow;
use std::fmt;

use super::real::Real;

/// The name of a field.
pub type Field = Cow<'static, str>;

/// The ordered fields of a document. Filters and indexes distinguish `{a: 1, b: 2}` from `{b: 2, a: 1}`.
#[derive(Clone, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct Doc<T = String>(Vec<(Field, Value<T>)>);

/// A value that contains texts, and can be mapped to another text type.
pub trait Texts<T>: Sized {
    /// This type with another text type.
    type With<U>;

    /// Converts every text, always in the same order.
    fn exchange<U>(self, to: &mut Exchange<'_, T, U>) -> Self::With<U>;

    /// Maps every text with a function.
    fn map<U>(self, to: &mut dyn FnMut(T) -> U) -> Self::With<U> {
        self.exchange(&mut Exchange { text: to, field: &mut |_| {} })
    }

    /// Calls `visit` with every text.
    fn texts(&mut self, visit: &mut dyn FnMut(&mut T))
    where
        Self: Clone + Texts<T, With<T> = Self>,
    {
        *self = self.clone().map(&mut |mut text| {
            visit(&mut text);
            text
        });
    }
}

/// The visitor of [`Texts::exchange`]. It converts each text, and sees each field name without changing it.
pub struct Exchange<'a, T, U> {
    /// Converts a text.
    pub text: &'a mut dyn FnMut(T) -> U,
    /// Visits a field name.
    pub field: &'a mut dyn FnMut(&str),
}

impl<T, U> Exchange<'_, T, U> {
    /// Converts a text.
    pub fn text(&mut self, text: T) -> U {
        (self.text)(text)
    }

    /// Visits a field name.
    pub fn field(&mut self, field: Field) -> Field {
        (self.field)(&field);
        field
    }
}

impl<T, V: Texts<T>> Texts<T> for Vec<V> {
    type With<U> = Vec<V::With<U>>;

    fn exchange<U>(self, to: &mut Exchange<'_, T, U>) -> Self::With<U> {
        self.into_iter().map(|value| value.exchange(to)).collect()
    }
}

impl<T, V: Texts<T>> Texts<T> for Option<V> {
    type With<U> = Option<V::With<U>>;

    fn exchange<U>(self, to: &mut Exchange<'_, T, U>) -> Self::With<U> {
        self.map(|value| value.exchange(to))
    }
}

/// A value.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub enum Value<T = String> {
    /// Null, which is not the same as missing.
    #[default]
    Null,
    /// True or false.
    Bool(bool),
    /// An integer.
    Int(i64),
    /// A timestamp in milliseconds.
    Date(i64),
    /// A string.
    Text(T),
    /// A list.
    List(Vec<Value<T>>),
    /// A document.
    Doc(Doc<T>),
    /// An integer that the client has encoded in 64 bits.
    Long(i64),
    /// A floating-point number.
    Double(Real),
    /// An `ObjectId`: 24 hexadecimal digits, or a unique id of a client.
    Id(T),
    /// Binary data with its subtype: a UUID (4) as text, and other subtypes in hexadecimal.
    Binary(u8, T),
}

/// Builds a document.
///
/// ```
/// use overtake_recipes::client::stores::doc;
/// let item = doc([("guid", "b1".into()), ("amount", 1.into())]);
/// assert_eq!(item.at("amount").and_then(|v| v.as_int()), Some(1));
/// ```
pub fn doc<const N: usize>(fields: [(&'static str, Value); N]) -> Value {
    Value::Doc(fields.into_iter().map(|(name, value)| (Cow::Borrowed(name), value)).collect())
}

impl<T> Value<T> {
    /// Returns the integer, if the value is one.
    pub fn as_int(&self) -> Option<i64> {
        if let Value::Int(number) | Value::Long(number) = self { Some(*number) } else { None }
    }

    /// Returns the text, if the value is one.
    pub fn as_text(&self) -> Option<&T> {
        if let Value::Text(text) = self { Some(text) } else { None }
    }

    /// Whether it is true.
    pub fn is_true(&self) -> bool {
        matches!(self, Value::Bool(true))
    }

    /// Returns the list, if the value is one.
    pub fn as_list(&self) -> Option<&[Value<T>]> {
        if let Value::List(list) = self { Some(list) } else { None }
    }

    /// Returns the fields, if the value is a document.
    pub fn as_doc(&self) -> Option<&Doc<T>> {
        if let Value::Doc(doc) = self { Some(doc) } else { None }
    }

    /// Returns the value at a path such as `items.amount` or `items.0.amount`, or `None` if it is missing. The empty
    /// path is the value itself.
    pub fn at(&self, path: &str) -> Option<&Value<T>> {
        if path.is_empty() {
            return Some(self);
        }
        path.split('.').try_fold(self, |value, part| match value {
            Value::Doc(doc) => doc.get(part),
            Value::List(list) => list.get(list_index(part)?),
            _ => None,
        })
    }

    /// Returns the slot at a path, and creates it if it is missing, padding a list with nulls. Returns `None` if the
    /// path leads through a value that cannot contain it.
    pub fn place(&mut self, path: &str) -> Option<&mut Value<T>> {
        let (mut at, mut rest) = (self, Some(path));
        while let Some(path) = rest {
            let (part, deeper) = first_part(path);
            let missing = || if deeper.is_some() { Value::Doc(Doc::new()) } else { Value::Null };
            at = match at {
                Value::Doc(doc) => doc.get_or_insert_with(part, missing),
                Value::List(list) => {
                    let index = list_index(part).filter(|index| *index <= list.len() + MOST_PADDING)?;
                    while list.len() < index {
                        list.push(Value::Null);
                    }
                    if index == list.len() {
                        list.push(missing());
                    }
                    &mut list[index]
                }
                _ => return None,
            };
            rest = deeper;
        }
        Some(at)
    }

    /// Removes the field at a path. A list element becomes null instead, so that the others keep their indexes.
    pub fn remove(&mut self, path: &str) -> Option<Value<T>> {
        let (above, part) = path.rsplit_once('.').map_or((None, path), |(above, part)| (Some(above), part));
        let mut at = self;
        for part in above.into_iter().flat_map(|above| above.split('.')) {
            at = match at {
                Value::Doc(doc) => doc.get_mut(part)?,
                Value::List(list) => list.get_mut(list_index(part)?)?,
                _ => return None,
            };
        }
        match at {
            Value::Doc(doc) => doc.remove(part),
            Value::List(list) => Some(std::mem::take(list.get_mut(list_index(part)?)?)),
            _ => None,
        }
    }
}

/// The maximum number of nulls that pad a list, as in MongoDB.
const MOST_PADDING: usize = 1_500_000;

/// The first part of a path, and the rest.
pub fn first_part(path: &str) -> (&str, Option<&str>) {
    path.split_once('.').map_or((path, None), |(part, rest)| (part, Some(rest)))
}

/// Parses a path segment as a list index: `0` and `12`, but not `01`.
pub fn list_index(part: &str) -> Option<usize> {
    let written = part == "0" || !part.starts_with(['0', '+']);
    part.parse().ok().filter(|_| written)
}

impl<T> Default for Doc<T> {
    fn default() -> Self {
        Self(Vec::new())
    }
}

impl<T> Doc<T> {
    /// Creates an empty document.
    pub fn new() -> Self {
        Self::default()
    }

    fn position(&self, field: &str) -> Option<usize> {
        self.0.iter().position(|(name, _)| name == field)
    }

    /// Returns the value of a field.
    pub fn get(&self, field: &str) -> Option<&Value<T>> {
        self.0.iter().find(|(name, _)| name == field).map(|(_, value)| value)
    }

    /// Returns the value of a field mutably.
    pub fn get_mut(&mut self, field: &str) -> Option<&mut Value<T>> {
        self.0.iter_mut().find(|(name, _)| name == field).map(|(_, value)| value)
    }

    /// Returns the value of a field, and appends the field if it is missing.
    pub fn get_or_insert_with(&mut self, field: &str, value: impl FnOnce() -> Value<T>) -> &mut Value<T> {
        let at = self.position(field).unwrap_or_else(|| {
            self.0.push((Cow::Owned(field.to_owned()), value()));
            self.0.len() - 1
        });
        &mut self.0[at].1
    }

    /// Whether the field exists.
    pub fn contains(&self, field: &str) -> bool {
        self.position(field).is_some()
    }

    /// Sets a field in place, or appends it. Returns the previous value.
    pub fn insert(&mut self, field: impl Into<Field>, value: Value<T>) -> Option<Value<T>> {
        let field = field.into();
        match self.get_mut(&field) {
            Some(present) => Some(std::mem::replace(present, value)),
            None => {
                self.0.push((field, value));
                None
            }
        }
    }

    /// Sets a field and moves it to the front. Returns the previous value.
    pub fn insert_first(&mut self, field: impl Into<Field>, value: Value<T>) -> Option<Value<T>> {
        let field = field.into();
        let before = self.remove(&field);
        self.0.insert(0, (field, value));
        before
    }

    /// Removes a field.
    pub fn remove(&mut self, field: &str) -> Option<Value<T>> {
        self.position(field).map(|at| self.0.remove(at).1)
    }

    /// Iterates over the fields and their values, in order.
    pub fn iter(&self) -> impl Iterator<Item = (&Field, &Value<T>)> {
        self.0.iter().map(|(field, value)| (field, value))
    }

    /// Iterates over the field names, in order.
    pub fn fields(&self) -> impl Iterator<Item = &Field> {
        self.0.iter().map(|(field, _)| field)
    }

    /// Returns the number of fields.
    pub fn len(&self) -> usize {
        self.0.len()
    }

    /// Whether there are no fields.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }
}

impl<T> IntoIterator for Doc<T> {
    type Item = (Field, Value<T>);
    type IntoIter = std::vec::IntoIter<(Field, Value<T>)>;

    fn into_iter(self) -> Self::IntoIter {
        self.0.into_iter()
    }
}

impl<T> Extend<(Field, Value<T>)> for Doc<T> {
    fn extend<I: IntoIterator<Item = (Field, Value<T>)>>(&mut self, fields: I) {
        for (field, value) in fields {
            self.insert(field, value);
        }
    }
}

impl<T> FromIterator<(Field, Value<T>)> for Doc<T> {
    fn from_iter<I: IntoIterator<Item = (Field, Value<T>)>>(fields: I) -> Self {
        let mut doc = Self::new();
        doc.extend(fields);
        doc
    }
}

impl Value {
    /// Returns the number at a path, or 0.
    pub fn int(&self, path: &str) -> i64 {
        self.at(path).and_then(Value::as_int).unwrap_or(0)
    }

    /// Returns the text at a path, or the empty string.
    pub fn text(&self, path: &str) -> &str {
        self.at(path).and_then(Value::as_text).map_or("", String::as_str)
    }

    /// Returns the texts of a list in order, and skips other values.
    pub fn strings(&self) -> Vec<String> {
        self.as_list().unwrap_or_default().iter().filter_map(|v| v.as_text().cloned()).collect()
    }

    /// Sets the field at a path. Does nothing if the path leads through a value that is not a document.
    pub fn set(&mut self, path: &str, value: impl Into<Value>) {
        if let Some(place) = self.place(path) {
            *place = value.into();
        }
    }
}

impl From<i64> for Value {
    fn from(number: i64) -> Self {
        Value::Int(number)
    }
}

impl From<bool> for Value {
    fn from(truth: bool) -> Self {
        Value::Bool(truth)
    }
}

impl From<&str> for Value {
    fn from(text: &str) -> Self {
        Value::Text(text.to_owned())
    }
}

impl From<String> for Value {
    fn from(text: String) -> Self {
        Value::Text(text)
    }
}

impl From<&String> for Value {
    fn from(text: &String) -> Self {
        Value::Text(text.clone())
    }
}

impl<V: Into<Value>> From<Vec<V>> for Value {
    fn from(list: Vec<V>) -> Self {
        Value::List(list.into_iter().map(Into::into).collect())
    }
}

impl<T> Texts<T> for Value<T> {
    type With<U> = Value<U>;

    fn exchange<U>(self, to: &mut Exchange<'_, T, U>) -> Value<U> {
        match self {
            Value::Null => Value::Null,
            Value::Bool(truth) => Value::Bool(truth),
            Value::Int(number) => Value::Int(number),
            Value::Date(moment) => Value::Date(moment),
            Value::Long(number) => Value::Long(number),
            Value::Double(number) => Value::Double(number),
            Value::Id(text) => Value::Id(to.text(text)),
            Value::Binary(kind, text) => Value::Binary(kind, to.text(text)),
            Value::Text(text) => Value::Text(to.text(text)),
            Value::List(list) => Value::List(list.exchange(to)),
            Value::Doc(doc) => {
                Value::Doc(Doc(doc.0.into_iter().map(|(field, value)| (to.field(field), value.exchange(to))).collect()))
            }
        }
    }

    /// In place: whole stores are visited whenever names change.
    fn texts(&mut self, visit: &mut dyn FnMut(&mut T))
    where
        Self: Clone,
    {
        match self {
            Value::Text(text) | Value::Id(text) | Value::Binary(_, text) => visit(text),
            Value::List(list) => list.iter_mut().for_each(|value| value.texts(visit)),
            Value::Doc(doc) => doc.0.iter_mut().for_each(|(_, value)| value.texts(visit)),
            _ => {}
        }
    }
}

/// Formats the value like JSON, but without quotes around field names.
impl<T: fmt::Display> fmt::Display for Value<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Value::Null => f.write_str("null"),
            Value::Bool(truth) => write!(f, "{truth}"),
            Value::Int(number) | Value::Long(number) => write!(f, "{number}"),
            Value::Double(Real(number)) => write!(f, "{number:?}"),
            Value::Date(moment) => write!(f, "@{moment}"),
            Value::Text(text) | Value::Id(text) | Value::Binary(_, text) => write!(f, "{text}"),
            Value::List(list) => {
                f.write_str("[")?;
                for (i, value) in list.iter().enumerate() {
                    write!(f, "{}{value}", if i == 0 { "" } else { ", " })?;
                }
                f.write_str("]")
            }
            Value::Doc(doc) => {
                f.write_str("{")?;
                for (i, (field, value)) in doc.iter().enumerate() {
                    write!(f, "{}{field}: {value}", if i == 0 { "" } else { ", " })?;
                }
                f.write_str("}")
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn paths_reach_into_documents() {
        let mut value = doc([("a", doc([("b", 1.into())]))]);
        assert_eq!(value.int("a.b"), 1);
        value.set("a.c.d", 2);
        assert_eq!(value.int("a.c.d"), 2);
        assert_eq!(value.remove("a.b"), Some(Value::Int(1)));
        assert_eq!(value.at("a.b"), None);
        value.set("a.c.d.e", 3);
        assert_eq!(value.at("a.c.d.e"), None, "a number has no fields");
    }

    #[test]
    fn numbers_in_paths_reach_into_lists() {
        let mut value = doc([("items", vec![doc([("n", 1.into())])].into())]);
        value.set("items.0.n", 2);
        value.set("items.2.n", 3);
        assert_eq!(value.to_string(), "{items: [{n: 2}, null, {n: 3}]}");
        assert_eq!(value.int("items.2.n"), 3);
        for no_place in ["items.n", "items.01", "items.+1", "items.9999999"] {
            assert_eq!(value.place(no_place), None, "{no_place}");
        }
        assert_eq!(value.remove("items.0"), Some(doc([("n", 2.into())])));
        assert_eq!(value.to_string(), "{items: [null, null, {n: 3}]}", "the others keep their numbers");
    }

    #[test]
    fn the_order_of_fields_counts() {
        let one = doc([("a", 1.into()), ("b", 2.into())]);
        assert_ne!(one, doc([("b", 2.into()), ("a", 1.into())]));
        let mut fields = one.as_doc().unwrap().clone();
        fields.insert("a", 3.into());
        fields.insert_first("b", 4.into());
        assert_eq!(Value::Doc(fields).to_string(), "{b: 4, a: 3}");
    }
}
