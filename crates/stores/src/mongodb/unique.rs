//! Unique indexes under concurrency.
//!
//! A writer that adds a key to a secondary index claims it. Concurrent claims of one key conflict, even if the key has
//! been removed again. Otherwise the writer's snapshot decides: a key in it is a duplicate, even if somebody else is
//! removing it. For `_id` the snapshot is consulted first.

use std::collections::BTreeMap;

use overtake_recipes::StoreError;

use super::filter::same;
use super::index::{Index, Key, common_key};
use super::rows::{Position, Rows};
use super::{Documents, Halt, Value};

/// A collection, and a key as a document of the indexed fields.
pub(super) type Claim = (&'static str, Value);

/// The keys that `new` has and `old` lacks.
fn added_keys<'a>(index: &'a Index, old: Option<&Value>, new: &'a Value) -> Result<Vec<Key<'a>>, StoreError> {
    let before = old.and_then(|old| index.keys(old).ok()).unwrap_or_default();
    let mut keys = index.keys(new)?;
    keys.retain(|key| common_key(std::slice::from_ref(key), &before).is_none());
    Ok(keys)
}

/// The documents that have one of the keys, and maybe others.
pub(super) fn candidates<'a>(documents: &'a Rows, keys: &[Key<'_>]) -> BTreeMap<Position, &'a Value> {
    keys.iter().flat_map(|key| documents.containing(key.iter().flatten().copied())).collect()
}

impl Documents {
    /// Checks an insert or update against the indexes, and claims the keys that it adds.
    pub(super) fn claim_keys(
        &mut self,
        by: Option<usize>,
        collection: &'static str,
        old: Option<&Value>,
        new: &Value,
    ) -> Result<(), Halt> {
        let mut claims = Vec::new();
        for index in self.indexes(collection) {
            // Any index refuses a document whose keys are invalid.
            let keys = added_keys(&index, old, new)?;
            if index.is_of_ids() {
                self.check_duplicates(by, &index, &keys)?;
                new.at("_id").into_iter().try_for_each(|id| self.acquire(by, collection, id))?;
            } else if index.unique {
                for claim in keys.iter().map(|key| (collection, index.key_value(key))) {
                    self.check_claim(by, &claim)?;
                    claims.push(claim);
                }
                self.check_duplicates(by, &index, &keys)?;
            }
        }
        match by {
            Some(at) => extend(&mut self.open[at].claims, &claims),
            None => self.publish_claims(&claims),
        }
        Ok(())
    }

    /// Tells the open transactions of claims that are being committed.
    pub(super) fn publish_claims(&mut self, claims: &[Claim]) {
        for open in self.open.iter_mut().filter(|open| open.snapshot.is_some()) {
            extend(&mut open.claimed_by_others, claims);
        }
    }

    fn check_claim(&self, by: Option<usize>, claim: &Claim) -> Result<(), Halt> {
        if let Some(other) = self.others(by).find(|other| contains(&other.claims, claim)) {
            return Err(self.held(by, (other.caller, other.number)));
        }
        let is_taken = by.is_some_and(|at| contains(&self.open[at].claimed_by_others, claim));
        if is_taken { Err(StoreError::WriteConflict.into()) } else { Ok(()) }
    }

    fn check_duplicates(&self, by: Option<usize>, index: &Index, keys: &[Key<'_>]) -> Result<(), Halt> {
        if keys.is_empty() {
            return Ok(());
        }
        let collection = index.collection;
        let shared =
            |document: &Value| Some((common_key(keys, &index.keys(document).ok()?)?, document.at("_id")?.clone()));
        if let Some((key, id)) = candidates(&self.visible(by, collection), keys).into_values().find_map(shared) {
            // With row locks, which MongoDB does not have, the writer waits to see whether the row goes away.
            return Err(match self.others(by).find(|other| other.locks_by_writing(collection, &id)) {
                Some(other) => self.held(by, (other.caller, other.number)),
                None => index.clash(key),
            });
        }
        // Keys without a claim: ids that differ only in their numeric type, and keys that are older than their index.
        for other in self.others(by) {
            let written = other.writes.iter().filter(|write| write.collection == collection);
            if written.filter_map(|write| write.new.as_ref()).any(|new| shared(new).is_some()) {
                return Err(self.held(by, (other.caller, other.number)));
            }
        }
        let Some(open) = by.map(|at| &self.open[at]) else { return Ok(()) };
        let documents = self.data.documents(collection);
        let mut committed = candidates(&documents, keys).into_values().filter_map(shared);
        let is_hidden = committed.any(|(_, id)| open.written(collection, &id).is_none());
        if is_hidden { Err(StoreError::WriteConflict.into()) } else { Ok(()) }
    }
}

fn contains(claims: &[Claim], (collection, key): &Claim) -> bool {
    claims.iter().any(|(of, other)| of == collection && same(other, key))
}

fn extend(claims: &mut Vec<Claim>, more: &[Claim]) {
    for claim in more {
        if !contains(claims, claim) {
            claims.push(claim.clone());
        }
    }
}
