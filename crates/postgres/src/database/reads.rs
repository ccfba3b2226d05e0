//! Memoises *private* steps, which no other session can notice and whose result depends on no other open transaction.
//!
//! A plain read is private, and so are most requests that prepare a statement, change a setting or set a savepoint. The
//! memo has two levels, like a build cache with discovered dependencies: the session and the request lead to the tables
//! that the request has opened before, and the session's view of those tables leads to the result.

use std::collections::HashMap;

use crate::cluster::backend::Input;
use crate::digest::{Bytes, Shared, digest};
use crate::script::Script;
use crate::state::{Entry, Image, Session};
use crate::variant::Variant;

/// The result of a private step.
#[derive(Clone)]
pub struct Read {
    /// The only part of the session that it can change.
    pub script: Shared<Script>,
    pub output: Bytes,
    pub is_local: bool,
    pub is_traceless: bool,
}

/// What a private step depends on, besides its session and its request.
#[derive(PartialEq, Eq, Hash)]
pub struct Scope {
    /// By their index in the catalog.
    pub tables: Vec<usize>,
    /// Whether it can depend on any earlier step of its session, even one that has written none of those tables.
    pub has_whole_history: bool,
}

#[derive(Default)]
pub struct Reads {
    scopes: HashMap<u128, Vec<Scope>>,
    results: HashMap<u128, Read>,
}

impl Reads {
    pub fn get(&self, image: &Image, session: &Session, input: &Input) -> Option<&Read> {
        // Behind a table lock, even a plain read can wait.
        if image.first_table_lock.is_some() {
            return None;
        }
        let request = request_key(session, input);
        self.scopes.get(&request)?.iter().find_map(|scope| self.results.get(&scope.key(request, image, session)))
    }

    /// The image and the session are those before the step.
    pub fn insert(&mut self, image: &Image, session: &Session, input: &Input, scope: Scope, read: Read) {
        let request = request_key(session, input);
        self.results.insert(scope.key(request, image, session), read);
        let scopes = self.scopes.entry(request).or_default();
        if !scopes.contains(&scope) {
            scopes.push(scope);
        }
    }
}

/// A private step draws no random numbers, so its seed does not matter.
fn request_key(session: &Session, input: &Input) -> u128 {
    digest(&(Session { seat: None, ..session.clone() }, Input { seed: 0, ..input.clone() }))
}

impl Scope {
    fn key(&self, request: u128, image: &Image, session: &Session) -> u128 {
        let rows = image.data.digest_of(&self.tables);
        let entries = image.log.items();
        let is_own = |entry: &&Entry| Some(entry.seat) == session.seat;
        let writes_scope = |entry: &Entry| entry.effect.written.iter().any(|table| self.tables.contains(table));

        // An opaque step may have changed the session, and any earlier step may have determined what a write wrote.
        let matters = |entry: &Entry| self.has_whole_history || entry.effect.is_opaque || writes_scope(entry);
        let last = entries.iter().rposition(|entry| is_own(entry) && matters(entry));
        let past = &entries[..last.filter(|_| !Variant::MemoForgetsOwnWrites.is_active()).map_or(0, |last| last + 1)];
        let own = Vec::from_iter(past.iter().copied().filter(is_own).map(|it| Entry { seat: 0, ..it.clone() }));

        // The entry of an opaque write or of a wait does not determine its effect, but the log up to there does.
        let is_undetermined = |it: &Entry| it.effect.may_write && it.effect.is_opaque || !it.effect.probed.is_empty();
        let context = match past.iter().rposition(|entry| is_own(entry) && is_undetermined(entry)) {
            // The whole log decides where the session's rows lie among those that were committed meanwhile.
            _ if own.iter().any(writes_scope) && image.base.digest_of(&self.tables) != rows => &entries[..],
            Some(last) => &entries[..=last],
            None => &[],
        };
        let context = (!context.is_empty()).then_some((&image.base, context, session.seat));
        digest(&(request, self, (!Variant::MemoForgetsRows.is_active()).then_some(rows), own, context))
    }
}
