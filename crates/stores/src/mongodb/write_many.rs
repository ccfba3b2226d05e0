//! Multi-document writes. Each step re-evaluates the filter and writes one document, so other operations interleave.

use overtake_recipes::StoreError;
use overtake_recipes::client::stores::documents::{Op, UpdateResult};
use rustc_hash::FxHashSet;

use super::update;
use super::{At, Change, Command, Documents, Filter, Halt, Request, Response, Step, Value};
use overtake_base::names::OwnerId;

impl Documents {
    /// Runs one step: `Some(changes)` updates and `None` deletes. The final step finds no further match.
    pub(super) fn write_many(
        &mut self,
        me: (OwnerId, Option<usize>),
        request: &Command<'_>,
        (filter, changes): (&Filter, Option<&[Change]>),
        at: Option<&At>,
    ) -> Result<Step, Halt> {
        if let Some(changes) = changes {
            update::check(changes)?;
        }
        let nothing = (Vec::new(), 0, 0);
        let (mut passed, mut matched, mut modified) = match at {
            Some(At::Many { passed, matched, modified }) => (passed.clone(), *matched, *modified),
            _ => nothing,
        };
        let (by, collection) = (me.1, request.collection);
        self.looks(by, collection, filter);
        let mut next = None;
        let mut ahead = Vec::new();
        let is_passed: FxHashSet<_> = passed.iter().collect();
        for document in self.scan(by, request, filter) {
            let id = document.at("_id").expect("documents have an _id").clone();
            if is_passed.contains(&id) {
                continue;
            }
            ahead.push(id);
            if self.matches(filter, &document) {
                next = Some(document);
                break;
            }
        }
        let Some(old) = next else {
            let counts = UpdateResult { matched, modified, upserted: None };
            let deletes = matches!(request.op, Op::DeleteMany(_));
            let answer = if deletes { Response::Count(modified) } else { Response::Updated(counts) };
            return Ok(Step::Done(answer));
        };
        passed.append(&mut ahead);
        let updated = changes.map(|changes| self.updated(&old, filter, changes)).transpose()?;
        let id: Value = passed.last().expect("it was passed").clone();
        let done = updated.as_ref().is_none_or(|(_, modified)| *modified);
        if done {
            self.put(me, request, id, Some(&old), updated.map(|(new, _)| new), Response::Done)?;
        } else {
            self.match_unchanged(by, collection, &id)?;
        }
        matched += 1;
        modified += u32::from(done);
        Ok(Step::Going(At::Many { passed, matched, modified }))
    }

    /// The error for a call interrupted by a server stop. Completed writes persist, except in a transaction, which
    /// aborts.
    pub(super) fn stopped(request: &Request, at: &At) -> StoreError {
        match at {
            At::Many { modified: 1.., .. } if request.transaction.is_none() => StoreError::HalfDone,
            At::Replicating(..) => StoreError::Unknown,
            _ => StoreError::Unavailable,
        }
    }
}
