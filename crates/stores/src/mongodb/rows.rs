//! The documents of a collection in the order of their making, which states share.

use std::fmt;
use std::hash::{Hash, Hasher};
use std::sync::{Arc, OnceLock};

use overtake_base::names::{Id, VisitIds};

use super::filter::number;
use super::{Filter, Value};
use crate::server::numbers_in_value;
use crate::shared_map::{SharedMap, Stored, scrambled};

/// A collection with more documents than this gets an inverted index.
const MAX_SCANNED: usize = 32;

/// Orders the documents, and is no part of the data.
pub(super) type Position = i64;

#[derive(Clone, Default)]
pub(super) struct Rows {
    documents: SharedMap<Position, Value>,
    /// The [terms] of each document. It only narrows scans, so it does not affect results.
    terms: Option<SharedMap<(u64, Position), ()>>,
    /// For the released API, which lends the documents as a slice.
    slice: Arc<OnceLock<Vec<Value>>>,
}

impl Stored<Position> for Value {
    const HAS_KEY: bool = false;

    fn numbers(&self, numbers: &mut Vec<i64>) {
        numbers_in_value(self, numbers);
    }
}

/// Adds a hash of each scalar in the value except null, which a missing field equals. Values that are the
/// [same](super::same) have the same terms.
fn terms(value: &Value, found: &mut Vec<u64>) {
    match value {
        Value::Null => {}
        Value::List(list) => list.iter().for_each(|value| terms(value, found)),
        Value::Doc(doc) => doc.iter().for_each(|(_, value)| terms(value, found)),
        scalar => found.push(match number(scalar).map(|number| number.as_f64()) {
            Some(number) if number == 0.0 || number.is_nan() => 0,
            Some(number) => number.to_bits(),
            None => scrambled(scalar),
        }),
    }
}

fn terms_of<'a>(values: impl IntoIterator<Item = &'a Value>) -> Vec<u64> {
    let mut found = Vec::new();
    values.into_iter().for_each(|value| terms(value, &mut found));
    found.sort_unstable();
    found.dedup();
    found
}

/// The values that each document contains which matches the filter.
fn required(filter: &Filter) -> Vec<&Value> {
    match filter {
        Filter::Eq(_, value) => vec![value],
        Filter::In(_, values) if values.len() == 1 => vec![&values[0]],
        Filter::And(filters) => filters.iter().flat_map(required).collect(),
        _ => Vec::new(),
    }
}

impl Rows {
    pub fn map(&self) -> &SharedMap<Position, Value> {
        &self.documents
    }

    pub fn iter(&self) -> impl Iterator<Item = &Value> {
        self.documents.values()
    }

    pub fn as_slice(&self) -> &[Value] {
        self.slice.get_or_init(|| self.iter().cloned().collect())
    }

    /// The documents that contain all of these values, and maybe others, in order.
    pub fn containing<'a>(&self, values: impl IntoIterator<Item = &'a Value>) -> Vec<(Position, &Value)> {
        let wanted = self.terms.as_ref().map(|index| (index, terms_of(values)));
        let Some((index, wanted)) = wanted.filter(|(_, wanted)| !wanted.is_empty()) else {
            return self.documents.iter().map(|(at, document)| (*at, document)).collect();
        };
        let positions = |term: u64| {
            index.iter_from(&(term, Position::MIN)).map_while(move |(&(other, at), ())| (other == term).then_some(at))
        };
        // The list that ends first is that of the rarest term.
        let mut lists: Vec<_> = wanted.iter().map(|term| positions(*term)).collect();
        let rarest = loop {
            if let Some(at) = lists.iter_mut().position(|list| list.next().is_none()) {
                break wanted[at];
            }
        };
        positions(rarest).map(|at| (at, self.documents.get(&at).expect("the index is up to date"))).collect()
    }

    /// The documents that match the filter, and maybe others, in order.
    pub fn candidates(&self, filter: &Filter) -> impl Iterator<Item = &Value> + use<'_> {
        self.containing(required(filter)).into_iter().map(|(_, document)| document)
    }

    pub fn find(&self, id: &Value) -> Option<(Position, &Value)> {
        self.containing([id]).into_iter().find(|(_, document)| document.at("_id") == Some(id))
    }

    pub fn push(&mut self, document: Value) {
        self.set(self.documents.last_key().map_or(0, |last| last + 1), Some(document));
        if self.terms.is_none() && self.documents.len() > MAX_SCANNED {
            let entries = |(&at, document)| terms_of([document]).into_iter().map(move |term| ((term, at), ()));
            self.terms = Some(self.documents.iter().flat_map(entries).collect());
        }
    }

    /// Replaces or removes the document at a position.
    pub fn set(&mut self, at: Position, new: Option<Value>) {
        if let Some(index) = &mut self.terms {
            let (old, new) = (terms_of(self.documents.get(&at)), terms_of(&new));
            old.iter().filter(|term| new.binary_search(term).is_err()).for_each(|term| _ = index.remove(&(*term, at)));
            for term in new.iter().filter(|term| old.binary_search(term).is_err()) {
                index.insert((*term, at), ());
            }
        }
        match new {
            Some(new) => self.documents.insert(at, new),
            None => self.documents.remove(&at),
        };
        self.slice = Arc::default();
    }

    /// The documents of each that the other does not share, and the first one, so that a collection which a request
    /// has written without changing it still has a record.
    pub fn differences(&self, other: &Self) -> [Self; 2] {
        let mut differences = self.documents.differences(&other.documents);
        if let Some((at, first)) = self.documents.iter().next().filter(|(at, _)| !differences[0].contains_key(at)) {
            differences.iter_mut().for_each(|documents| _ = documents.insert(*at, first.clone()));
        }
        differences.map(|documents| Self { documents, ..Self::default() })
    }
}

impl FromIterator<Value> for Rows {
    fn from_iter<I: IntoIterator<Item = Value>>(documents: I) -> Self {
        let mut rows = Self::default();
        documents.into_iter().for_each(|document| rows.push(document));
        rows
    }
}

impl PartialEq for Rows {
    fn eq(&self, other: &Self) -> bool {
        self.documents == other.documents
    }
}

impl Eq for Rows {}

impl Hash for Rows {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self.documents.hash(hasher);
    }
}

impl fmt::Debug for Rows {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_list().entries(self.iter()).finish()
    }
}

impl VisitIds for Rows {
    fn names(&mut self, visit: &mut dyn FnMut(Id<'_>)) {
        self.documents.renamed(visit).into_iter().for_each(|(at, (_, document))| self.set(at, Some(document)));
    }
}
