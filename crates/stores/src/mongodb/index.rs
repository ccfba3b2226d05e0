//! The keys of documents for unique indexes and sorting. A list in a field or on its path yields one key per element.

use std::cmp::Ordering;

use overtake_recipes::StoreError;
use overtake_recipes::client::stores::documents::Sort;
use overtake_recipes::client::stores::{Doc, first_part, list_index};

use super::super::Value;
use super::filter::{Filter, asked, matches, order, same};
use super::reply::Detail;
use super::{Halt, language, pipeline};
use overtake_base::names::Text;

/// An index. `_id` always has a unique one.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Index {
    pub collection: &'static str,
    pub key: Sort,
    pub unique: bool,
    /// `None` for an index that was not created through the protocol.
    pub name: Option<String>,
    /// `expireAfterSeconds`.
    pub ttl: Option<Value>,
    sparse: bool,
    /// `partialFilterExpression`, as written and as parsed.
    partial: Option<(Value, Filter)>,
}

impl Index {
    pub fn unique(collection: &'static str, fields: &[&'static str]) -> Self {
        let key = Sort(fields.iter().map(|field| ((*field).into(), false)).collect());
        Self { collection, key, unique: true, name: None, ttl: None, sparse: false, partial: None }
    }

    pub fn of_ids(collection: &'static str) -> Self {
        Self::unique(collection, &["_id"])
    }

    /// Reads an entry of `createIndexes`.
    pub fn from_specification(collection: &'static str, specification: &Value) -> Option<Self> {
        let partial = match specification.at("partialFilterExpression") {
            Some(filter) => Some((filter.clone(), language::filter(filter.clone()).ok()?)),
            None => None,
        };
        Some(Self {
            collection,
            key: pipeline::sorting(specification.at("key")?.as_doc()?).filter(|key| !key.0.is_empty())?,
            unique: specification.at("unique").is_some_and(Value::is_true),
            name: Some(specification.at("name")?.as_text()?.full()),
            ttl: specification.at("expireAfterSeconds").cloned(),
            sparse: specification.at("sparse").is_some_and(Value::is_true),
            partial,
        })
    }

    /// The entry of `listIndexes`.
    pub fn specification(&self) -> Value {
        let key = self.key.0.iter().map(|(field, down)| (field.clone(), Value::Int(if *down { -1 } else { 1 })));
        let mut doc = Doc::new();
        doc.insert("v", Value::Int(2));
        doc.insert("key", Value::Doc(key.collect()));
        doc.insert("name", Value::Text(Text::new(&self.name())));
        doc.extend((self.unique && !self.is_of_ids()).then(|| ("unique".into(), Value::Bool(true))));
        doc.extend(self.sparse.then(|| ("sparse".into(), Value::Bool(true))));
        doc.extend(self.partial.clone().map(|(filter, _)| ("partialFilterExpression".into(), filter)));
        doc.extend(self.ttl.clone().map(|seconds| ("expireAfterSeconds".into(), seconds)));
        Value::Doc(doc)
    }

    pub fn is_of_ids(&self) -> bool {
        self.fields() == ["_id"]
    }

    pub fn fields(&self) -> Vec<&str> {
        self.key.0.iter().map(|(field, _)| field.as_ref()).collect()
    }

    pub fn default_name(&self) -> String {
        pipeline::index_name(&self.key)
    }

    pub fn name(&self) -> String {
        self.name.clone().unwrap_or_else(|| if self.is_of_ids() { "_id_".into() } else { self.default_name() })
    }

    pub fn is_equivalent(&self, other: &Self) -> bool {
        (&self.key, self.unique, self.sparse, &self.partial) == (&other.key, other.unique, other.sparse, &other.partial)
    }

    /// Whether the document is in the index. Sparse and partial indexes leave some out.
    pub fn covers(&self, document: &Value) -> bool {
        let has_field = || self.key.0.iter().any(|(field, _)| matches(&Filter::Exists(field.clone(), true), document));
        (!self.sparse || has_field()) && self.partial.as_ref().is_none_or(|(_, filter)| matches(filter, document))
    }

    /// The entries that the document has in the index.
    pub fn keys<'a>(&'a self, document: &'a Value) -> Result<Vec<Key<'a>>, StoreError> {
        if self.covers(document) { keys(document, &self.fields()) } else { Ok(Vec::new()) }
    }

    /// The duplicate key error for one of its keys.
    pub fn clash(&self, key: &Key<'_>) -> Halt {
        Halt::Clash(Detail::Duplicate(self.specification(), self.key_value(key)))
    }

    /// A key as a document of the indexed fields.
    pub fn key_value(&self, key: &Key<'_>) -> Value {
        let fields = self.key.0.iter().zip(key);
        let key = fields.map(|((field, _), value)| (field.clone(), value.cloned().unwrap_or_default()));
        Value::Doc(key.collect())
    }

    /// Whether a query uses the index, because its filter names the index's first field.
    pub fn leads(&self, filter: &Filter) -> bool {
        match filter {
            Filter::Not(filter) => self.leads(filter),
            Filter::And(filters) => filters.iter().any(|filter| self.leads(filter)),
            Filter::Or(filters) => filters.iter().all(|filter| self.leads(filter)),
            Filter::Operator(..) => false,
            one => asked(one).is_some_and(|asked| self.key.0.first().is_some_and(|(first, _)| asked == first)),
        }
    }
}

/// A value for each field: what is missing is null, an empty list is `None`, which is less.
pub(super) type Key<'a> = Vec<Option<&'a Value>>;

/// How far a field has been followed: what stands there, and the rest of its path. An empty rest still looks into a
/// list, none does not.
#[derive(Clone, Copy)]
struct Part<'a> {
    at: Option<&'a Value>,
    rest: Option<&'a str>,
}

const NULL: &Value = &Value::Null;

impl<'a> Part<'a> {
    /// On to the next list, or to the end.
    fn follow(mut self) -> Self {
        while let Some(rest) = self.rest {
            let (name, deeper) = first_part(rest);
            self = match self.at {
                Some(Value::List(list)) => match list_index(name).and_then(|index| list.get(index)) {
                    Some(element) => Part { at: Some(element), rest: deeper.or(Some("")) },
                    None => return self,
                },
                Some(Value::Doc(doc)) if !rest.is_empty() => {
                    Part { at: Some(doc.get(name).unwrap_or(NULL)), rest: deeper.or(Some("")) }
                }
                _ if rest.is_empty() => Part { at: self.at, rest: None },
                _ => Part { at: Some(NULL), rest: None },
            };
        }
        self
    }

    /// The list that is looked into next.
    fn list(self) -> Option<&'a Vec<Value>> {
        let Some(Value::List(list)) = self.at.filter(|_| self.rest.is_some()) else { return None };
        Some(list)
    }
}

fn expand<'a>(parts: Vec<Part<'a>>, keys: &mut Vec<Key<'a>>) -> Result<(), StoreError> {
    let parts: Vec<_> = parts.into_iter().map(Part::follow).collect();
    let Some(list) = parts.iter().find_map(|part| part.list()) else {
        keys.push(parts.into_iter().map(|part| part.at).collect());
        return Ok(());
    };
    let here = |part: &Part<'a>| part.list().is_some_and(|other| std::ptr::eq(other, list));
    if parts.iter().any(|part| part.list().is_some() && !here(part)) {
        return Err(StoreError::BadRequest);
    }
    let with = |element: Option<&'a Value>| {
        let inside = parts.iter().map(|part| match part.rest {
            Some("") if here(part) => Part { at: element, rest: None },
            // Only documents have fields; a list in a list is not looked into.
            Some(_) if here(part) => match element {
                Some(Value::Doc(_)) => Part { at: element, ..*part },
                _ => Part { at: Some(NULL), rest: None },
            },
            _ => *part,
        });
        inside.collect::<Vec<_>>()
    };
    if list.is_empty() {
        return expand(with(None), keys);
    }
    list.iter().try_for_each(|element| expand(with(Some(element)), keys))
}

/// The keys of a document.
///
/// # Errors
/// [`StoreError::BadRequest`] where two of the fields lead to different lists: no index takes such a document.
pub(super) fn keys<'a>(document: &'a Value, fields: &[&'a str]) -> Result<Vec<Key<'a>>, StoreError> {
    let mut keys = Vec::with_capacity(1);
    expand(fields.iter().map(|field| Part { at: Some(document), rest: Some(field) }).collect(), &mut keys)?;
    Ok(keys)
}

/// The order of two values, either of which may be missing.
pub(super) fn order_parts(a: Option<&Value>, b: Option<&Value>) -> Ordering {
    match (a, b) {
        (Some(a), Some(b)) => order(a, b),
        (a, b) => a.is_some().cmp(&b.is_some()),
    }
}

/// The first of `own` that is also among `others`.
pub(super) fn common_key<'k, 'v>(own: &'k [Key<'v>], others: &[Key<'_>]) -> Option<&'k Key<'v>> {
    own.iter().find(|key| others.iter().any(|other| same_key(key, other)))
}

/// Whether two keys are one to a unique index.
fn same_key(a: &Key<'_>, b: &Key<'_>) -> bool {
    a.iter().zip(b).all(|(a, b)| match (a, b) {
        (Some(a), Some(b)) => same(a, b),
        (a, b) => a.is_none() && b.is_none(),
    })
}

/// Sorts. A list counts by its least element, or by its greatest if the order is descending; equal ones stay in the
/// order of their making.
///
/// # Errors
/// As [`keys`].
pub(super) fn sort(documents: &mut Vec<Value>, by: &Sort) -> Result<(), StoreError> {
    let fields: Vec<&str> = by.0.iter().map(|(field, _)| field.as_ref()).collect();
    let compare = |a: &Key<'_>, b: &Key<'_>| {
        let parts = a.iter().zip(b).zip(&by.0).map(|((a, b), (_, descending))| match descending {
            true => order_parts(*b, *a),
            false => order_parts(*a, *b),
        });
        parts.fold(Ordering::Equal, Ordering::then)
    };
    let first = |document| Ok(keys(document, &fields)?.into_iter().min_by(&compare).expect("there is a key"));
    let firsts = documents.iter().map(first).collect::<Result<Vec<_>, StoreError>>()?;
    let mut order: Vec<(Key<'_>, usize)> = firsts.into_iter().zip(0..).collect();
    order.sort_by(|(a, _), (b, _)| compare(a, b));
    let sorted = order.into_iter().map(|(_, at)| documents[at].clone()).collect();
    *documents = sorted;
    Ok(())
}
