//! Decides which reductions apply to a step that the server has taken.

use super::Catalog;
use super::locks::Census;
use super::reads::Scope;
use crate::digest::digest;
use crate::orders::{Footprint, Wait};
use crate::state::{Effect, Image, Session};
use crate::variant::Variant;

/// What a step has done to the server.
#[derive(Default)]
pub struct Effects {
    pub census: Census,
    /// Each waiting session, with a session that blocks it.
    pub blockers: Vec<[usize; 2]>,
    /// The gate's report. A step that has failed, or has ended a transaction with an id, also counts as opaque.
    pub footprint: Footprint,
    /// Whether the step is a whole request that has written nothing, locked no row, left no portal and is not opaque.
    pub is_quiet: bool,
    /// Whether a transaction with an id has ended, or a sequence has advanced.
    pub has_marked: bool,
    /// Each sequence that has advanced, with its old and its new value.
    pub drawn: Vec<(usize, [String; 2])>,
    /// The tables to which the step has committed a write.
    pub written: Vec<usize>,
    /// The table and the hash of each committed row that the step has locked.
    pub locked: Vec<(usize, String)>,
}

/// The facts about a step that decide which reductions apply to it.
pub struct Transition<'a> {
    /// The session that has taken the step, before and after it.
    pub old: &'a Session,
    pub new: &'a Session,
    /// The image after the step, whose log does not have the step yet.
    pub image: &'a Image,
    pub effects: &'a Effects,
    /// `None` during the setup.
    pub catalog: Option<&'a Catalog>,
    /// Whether the request has done more than change settings, or begin or end a transaction.
    pub is_query: bool,
    /// Whether all its command tags are those of reads.
    pub is_read: bool,
    pub reads_clock: bool,
    /// Whether the server has drawn random numbers.
    pub has_drawn: bool,
    pub has_temporary_schema: bool,
}

impl Transition<'_> {
    /// Whether the session's script rebuilds it both before and after the step, and the step has changed no data. That
    /// is never assumed of the setup, whose steps are all replayed.
    fn is_stateless(&self) -> bool {
        !self.old.holds && !self.new.holds && !self.effects.has_marked && !self.image.is_in_setup
    }

    /// Whether the step commutes with every step of another session, so that the search need not interleave it.
    pub fn is_local(&self) -> bool {
        // Even a weak lock, which a script can take again, delays another session's `LOCK` or `TRUNCATE`.
        let is_invisible = self.is_stateless() && self.old.is_inert() && self.new.is_inert();
        // Other sessions change the data, the clock and the next seed, and they notify a listener.
        let depends_on_others = self.is_query || self.reads_clock || self.has_drawn || self.new.script.listens;
        is_invisible && !depends_on_others
    }

    /// Whether the step has changed nothing but its session's script, and depends on no other open transaction.
    fn is_private(&self) -> bool {
        let Self { old, new, .. } = *self;
        let is_at_rest = old.waiting.is_none() && old.deadline.is_none() && !old.is_unsettled && !new.script.listens;
        let keeps_session = *new == Session { script: new.script.clone(), ..old.clone() };
        self.effects.is_quiet && is_at_rest && keeps_session && !self.has_drawn && self.image.first_table_lock.is_none()
    }

    /// What the step depends on, if it is private.
    pub fn scope(&self) -> Option<Scope> {
        let catalog = self.catalog.filter(|_| self.is_private())?;
        // The catalog has no temporary tables, and an older snapshot shows other rows than the committed ones.
        let sees_more = self.has_temporary_schema || self.old.claims.has_snapshot || !self.old.script.is_complete();
        let tables = catalog.tables_in(&self.effects.footprint.opened);
        Some(Scope { tables, has_whole_history: sees_more || !self.is_read })
    }

    /// Whether a restore reaches the same state without the step, so that it need not be logged.
    pub fn is_traceless(&self) -> bool {
        if self.is_private() {
            // A seat is restored from the log alone. So the first read of a table is logged, for its table lock.
            let keeps_locks = self.new.script == self.old.script || Variant::OmitsLockingReads.is_active();
            return !self.old.holds || self.is_read && keeps_locks;
        }
        // Once a table lock conflicts with weak locks, the order in which those were requested decides who waits.
        let is_lock_order_relevant = self.image.first_table_lock.is_some();
        // Under SERIALIZABLE, even a finished read can make another transaction fail.
        let may_conflict = self.is_query && self.effects.census.has_predicate_locks();
        self.is_stateless() && !is_lock_order_relevant && !may_conflict
    }

    /// What the backend's step has done besides replying. Logs are merged only if these agree.
    pub fn effect(&self) -> Effect {
        let Some(catalog) = self.catalog.filter(|_| !self.is_private()) else { return Effect::silent(self.new) };
        let Effects { census, footprint, has_marked, written, locked, .. } = self.effects;
        let may_write = *has_marked || self.new.claims.transaction_ids > 0;
        // A write or an open snapshot depends on the committed data in ways that the reply does not show.
        let seen = (may_write || self.new.claims.has_snapshot).then(|| self.data_seen(catalog));
        let is_blocked = self.new.waiting.as_ref().is_some_and(|waiting| waiting.wait == Wait::Lock);
        Effect {
            digest: digest(&(locked, seen, written)),
            may_write,
            commits: !written.is_empty(),
            is_serializable: census.has_predicate_locks(),
            is_opaque: footprint.is_opaque,
            locks_rows: !locked.is_empty(),
            transaction_ids: self.new.claims.transaction_ids,
            written: catalog.tables_in(&footprint.written),
            probed: if is_blocked { catalog.tables_in(&footprint.used()) } else { Vec::new() },
        }
    }

    /// A hash of the committed data on which the step's writes or its snapshot depend.
    fn data_seen(&self, catalog: &Catalog) -> u128 {
        let Effects { footprint, drawn, .. } = self.effects;
        if footprint.is_opaque {
            return self.image.data.digest();
        }
        let tables = match self.new.claims.has_snapshot {
            _ if Variant::ForgetsRowsSeen.is_active() => Vec::new(),
            // A later step can read any table with that snapshot.
            true => Vec::from_iter(0..catalog.tables.len()),
            false => catalog.tables_in(&footprint.used()),
        };
        let drawn = (!Variant::ForgetsSequenceValues.is_active()).then_some(drawn);
        digest(&(self.image.data.digest_of(&tables), drawn))
    }
}
