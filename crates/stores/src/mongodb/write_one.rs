//! Single-document writes: insert, update, replace, delete and `findAndModify`.

use overtake_recipes::StoreError;
use overtake_recipes::client::stores::documents::{Op, Returning, Sort, UpdateResult};

use super::index::{Index, sort};
use super::replica::Entry;
use super::update;
use super::{Answered, At, Command, Documents, Filter, Halt, Response, Step, Value, What, Write, limits, upsert};
use overtake_base::names::OwnerId;

/// A write to the first document that matches.
pub(super) struct One<'a> {
    pub filter: &'a Filter,
    pub sort: Option<&'a Sort>,
    pub what: What<'a>,
    pub upsert: bool,
    /// Which version of the document `findAndModify` returns.
    pub returning: Option<Returning>,
}

impl<'a> One<'a> {
    /// Converts an operation into a write.
    pub fn of(op: &'a Op<overtake_base::names::Text>) -> Result<Self, StoreError> {
        let plain = |filter, what, upsert| Self { filter, sort: None, what, upsert, returning: None };
        Ok(match op {
            Op::UpdateOne(filter, changes, upsert) => {
                update::check(changes)?;
                plain(filter, What::Change(changes), *upsert)
            }
            Op::Replace(filter, document, upsert) | Op::LegacyUpdate(filter, document, upsert) => {
                update::check_replacement(document)?;
                plain(filter, What::Replace(document), *upsert)
            }
            Op::FindAndModify(filter, sort, changes, returning, upsert) => {
                update::check(changes)?;
                let what = What::Change(changes);
                Self { filter, sort: sort.as_ref(), what, upsert: *upsert, returning: Some(*returning) }
            }
            Op::DeleteOne(filter) => plain(filter, What::Delete, false),
            Op::FindAndDelete(filter, sort) => {
                Self { sort: sort.as_ref(), returning: Some(Returning::Before), ..plain(filter, What::Delete, false) }
            }
            other => unreachable!("{other:?} is no write to one document"),
        })
    }

    fn answer(&self, before: Option<Value>, after: Option<Value>, modified: bool) -> Response {
        match self.returning {
            Some(Returning::Before) => Response::Document(before),
            Some(Returning::After) => Response::Document(after),
            None if matches!(self.what, What::Delete) => Response::Count(before.is_some().into()),
            None => {
                let modified = modified.into();
                let inserted = after.filter(|_| before.is_none());
                let upserted = inserted.and_then(|document| document.at("_id").cloned());
                Response::Updated(UpdateResult { matched: u32::from(before.is_some()), modified, upserted })
            }
        }
    }
}

fn id_of(document: &Value) -> Value {
    document.at("_id").expect("documents have an _id").clone()
}

impl Documents {
    /// The first matching document in scan order or sort order.
    pub(super) fn first(
        &self,
        by: Option<usize>,
        request: &Command<'_>,
        filter: &Filter,
        order: Option<&Sort>,
    ) -> Result<Option<Value>, StoreError> {
        let mut found = self.matching(&self.visible(by, request.collection), request, filter);
        order.map_or(Ok(()), |order| sort(&mut found, order))?;
        Ok(found.into_iter().next())
    }

    /// Looks up a document by `_id`.
    fn by_id(&self, by: Option<usize>, collection: &'static str, id: &Value) -> Option<Value> {
        self.visible(by, collection).find(id).map(|(_, document)| document.clone())
    }

    /// One step of a write to one document.
    pub(super) fn write_one(
        &mut self,
        (caller, by): (OwnerId, Option<usize>),
        request: &Command<'_>,
        one: &One<'_>,
        at: Option<&At>,
    ) -> Result<Step, Halt> {
        let collection = request.collection;
        self.looks(by, collection, one.filter);
        let document = match at {
            Some(At::Absent) => None,
            Some(At::Found(id, passed)) => self.still_matching(by, request, one, (id, passed))?,
            _ => {
                let found = self.first(by, request, one.filter, one.sort)?;
                match found.as_ref().and_then(|old| self.taken_apart(by, request, one, old)) {
                    Some(step) => return Ok(Step::Going(step)),
                    None => found,
                }
            }
        };
        match document {
            Some(old) => self.change((caller, by), request, one, old),
            None if !one.upsert => Ok(Step::Done(one.answer(None, None, false))),
            None if !matches!(at, Some(At::Absent)) && self.inserts_later(by, request, one) => {
                Ok(Step::Going(At::Absent))
            }
            None => self.make((caller, by), request, one),
        }
    }

    /// Returns the candidate if it still matches, or else the next match after it. A sorted command restarts.
    fn still_matching(
        &self,
        by: Option<usize>,
        request: &Command<'_>,
        one: &One<'_>,
        (id, passed): (&Value, &[Value]),
    ) -> Result<Option<Value>, StoreError> {
        if one.sort.is_some() {
            let found = self.by_id(by, request.collection, id).filter(|document| self.matches(one.filter, document));
            return found.map_or_else(|| self.first(by, request, one.filter, one.sort), |found| Ok(Some(found)));
        }
        // Unless it was deleted, the candidate directly follows the documents already scanned.
        let ahead =
            self.scan(by, request, one.filter).into_iter().skip_while(|document| passed.contains(&id_of(document)));
        Ok(ahead.into_iter().find(|document| self.matches(one.filter, document)))
    }

    /// The second step of the write, if this store separates lookup from modification.
    fn taken_apart(&self, by: Option<usize>, request: &Command<'_>, one: &One<'_>, old: &Value) -> Option<At> {
        if !self.settings.looks_first || !self.sees_the_newest(by) {
            return None;
        }
        let id = id_of(old);
        let before = self.scan(by, request, one.filter).into_iter().map(|document| id_of(&document));
        let passed = if one.sort.is_some() { Vec::new() } else { before.take_while(|other| *other != id).collect() };
        Some(At::Found(id, passed))
    }

    /// Whether a step sees commits since the previous step, which holds unless it reads from a snapshot.
    fn sees_the_newest(&self, by: Option<usize>) -> bool {
        by.is_none_or(|at| self.open[at].snapshot.is_none())
    }

    /// Whether an upsert without a match inserts in a second step. If a unique index covers the filter, the server
    /// retries on a conflict, which is equivalent to one atomic step. A snapshot cannot change between the steps.
    fn inserts_later(&self, by: Option<usize>, request: &Command<'_>, one: &One<'_>) -> bool {
        let is_covered = |index: &Index| match upsert::document(one.filter, &one.what, self.now()) {
            Ok(document) => index.covers(&document),
            Err(_) => true,
        };
        let guards = |index: &Index| upsert::starts_over(index, one.filter, &one.what) && is_covered(index);
        let guarded = self.indexes(request.collection).iter().any(guards);
        !guarded && self.sees_the_newest(by)
    }

    fn change(
        &mut self,
        me: (OwnerId, Option<usize>),
        request: &Command<'_>,
        one: &One<'_>,
        old: Value,
    ) -> Result<Step, Halt> {
        let (new, modified) = match &one.what {
            What::Change(changes) => {
                let (new, modified) = self.updated(&old, one.filter, changes)?;
                (Some(new), modified)
            }
            What::Replace(by) => {
                let new = update::replace(old.at("_id").cloned(), by)?;
                let modified = update::is_modified(&old, &new, &one.what, self.now());
                (Some(new), modified)
            }
            What::Delete => (None, true),
        };
        let answer = one.answer(Some(old.clone()), new.clone(), modified);
        if !modified {
            self.match_unchanged(me.1, request.collection, &id_of(&old))?;
            return Ok(Step::Done(answer));
        }
        self.put(me, request, id_of(&old), Some(&old), new, answer)
    }

    fn make(&mut self, me: (OwnerId, Option<usize>), request: &Command<'_>, one: &One<'_>) -> Result<Step, Halt> {
        let document = upsert::document(one.filter, &one.what, self.now())?;
        let document = self.identified(request.collection, document);
        let answer = one.answer(None, Some(document.clone()), false);
        self.put(me, request, id_of(&document), None, Some(document), answer)
    }

    /// Inserts a document.
    pub(super) fn insert(
        &mut self,
        me: (OwnerId, Option<usize>),
        request: &Command<'_>,
        new: &Value,
    ) -> Result<Step, Halt> {
        update::check_replacement(new)?;
        self.looks(me.1, request.collection, &Filter::In("_id".into(), Vec::new()));
        let document = self.identified(request.collection, new.clone());
        let id = id_of(&document);
        self.put(me, request, id.clone(), None, Some(document), Response::Inserted(id))
    }

    /// Writes one document unless it is locked or violates a unique index.
    pub(super) fn put(
        &mut self,
        (caller, by): (OwnerId, Option<usize>),
        request: &Command<'_>,
        id: Value,
        old: Option<&Value>,
        new: Option<Value>,
        answer: Response,
    ) -> Result<Step, Halt> {
        let collection = request.collection;
        match &new {
            Some(new) => self.claim_keys(by, collection, old, new)?,
            None => self.acquire(by, collection, &id)?,
        }
        if request.is_protocol {
            new.iter().try_for_each(limits::check).map_err(Halt::Code)?;
        }
        let upserted = (old.is_none() && matches!(request.op, Op::FindAndModify(..))).then(|| id.clone());
        let write = Write { collection, id, new };
        match by {
            Some(at) => {
                let writes = &mut self.open[at].writes;
                let same = |before: &&mut Write| before.collection == write.collection && before.id == write.id;
                match writes.iter_mut().rev().find(same) {
                    // A document that is deleted and reinserted moves to the end.
                    Some(before) if before.new.is_some() || write.new.is_none() => before.new = write.new,
                    _ => writes.push(write),
                }
            }
            None => {
                let answered = request.operation.map(|operation| Answered {
                    caller,
                    session: request.options.turn.map(|turn| turn.session),
                    operation,
                    response: answer.clone(),
                    upserted: upserted.clone(),
                });
                self.commit(Entry { writes: vec![write], answered, committed: None });
            }
        }
        Ok(Step::written(answer, upserted))
    }
}
