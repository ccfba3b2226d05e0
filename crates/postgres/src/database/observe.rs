//! Runs a step on the server, and finds out what it has done there.

use std::sync::Arc;

use overtake_platform::Refusal;

use super::locks::{Census, blockers};
use super::tables::{SCHEMA_CHANGE, Version};
use super::transition::Effects;
use super::{Database, Sent};
use crate::Result;
use crate::cluster::backend::{Backend, Input};
use crate::orders::{Action, Footprint, Wait};
use crate::script::has_only_tracked_commands;
use crate::state::{Image, Session, State};
use crate::variant::Variant;
use crate::wire::{self, Summary};

/// The sessions that wait for locks.
struct Waits {
    /// Each waiting session, with a session that blocks it.
    blockers: Vec<[usize; 2]>,
    /// Whether a session waits for the guard, which locks the cold tables.
    is_guarded: bool,
}

impl Database {
    /// Takes the step, and updates the image's data. Returns `None` if it must be taken again, from a restored state.
    pub(super) fn attempt(
        &mut self,
        state: &State,
        at: usize,
        input: &mut Option<Input>,
        image: &mut Image,
    ) -> Result<Option<(Sent, Effects)>> {
        // During the setup, nothing is dumped and no table is guarded.
        let Some(tables) = &mut self.tables else {
            let sent = self.apply(at, input.as_ref(), &listeners(state))?;
            let blockers = self.waits()?.blockers;
            return Ok(Some((sent, Effects { blockers, ..Effects::default() })));
        };
        let census = if image.first_table_lock.is_some() { Census::take(&mut self.admin)? } else { Census::default() };
        let versions_before = tables.versions(&mut self.admin, &tables.readable(&census))?;

        let sent = self.apply(at, input.as_ref(), &listeners(state))?;
        refuse_schema_change(&sent.output)?;
        let census = Census::take(&mut self.admin)?;
        let Waits { blockers, is_guarded } = self.waits()?;
        census.refuse_locked_sequence(&self.catalog())?;
        let guarded = self.guarded_tables(at, &census, is_guarded, &sent.output);
        let gap = self.report(at).and_then(|report| report.gap);
        // The step is repeated if it needs a cold table, which must be heated first, or if the request has a gap at
        // which it was not yet told to yield.
        if let Some(input) = input.as_mut().filter(|it| gap.is_some() && it.yields_at.is_none() || !guarded.is_empty())
        {
            // What the guard has held back may show an earlier gap.
            input.yields_at = gap.filter(|_| guarded.is_empty());
            self.close_sessions(0)?;
            let tables = self.tables.as_mut().expect("the setup is over");
            tables.touch();
            return tables.heat(&mut self.admin, &guarded).map(|()| None);
        }

        let summary = Summary::of(&sent.output);
        let mut effects = Effects { census, blockers, ..self.reported(&state.sessions[at], at, &summary) };
        effects.footprint.is_opaque |= self.may_have_deferred_check(image, &state.sessions[at], &effects.footprint);
        let Footprint { may_write, is_opaque, .. } = effects.footprint;
        let is_whole = |it: &Input| it.action == Action::Send && wire::is_self_contained(&it.request, &sent.output);
        effects.is_quiet = !may_write
            && (!is_opaque || Variant::MemoisesOpaqueReads.is_active() && !effects.has_marked)
            && summary.status.is_some()
            && has_only_tracked_commands(&summary)
            && input.as_ref().is_some_and(is_whole);
        if !effects.is_quiet || image.first_table_lock.is_some() {
            let sequences = self.compare_sequences(at, image, &summary, &mut effects)?;
            self.compare_tables(image, &versions_before, &sequences, &mut effects)?;
        }
        Ok(Some((sent, effects)))
    }

    /// The effects that the gate has reported for the step of the session at this index.
    fn reported(&self, old: &Session, at: usize, summary: &Summary) -> Effects {
        let closed = Footprint { is_opaque: true, ..Footprint::EMPTY };
        let mut footprint = self.backends[at].as_ref().map_or(closed, Backend::footprint);
        let has_ended_writer = match &self.backends[at] {
            Some(backend) => backend.report.is_none_or(|report| report.has_ended_writer),
            None => old.claims.transaction_ids > 0,
        };
        footprint.is_opaque |= has_ended_writer || summary.error.is_some();
        Effects { footprint, has_marked: has_ended_writer, ..Effects::default() }
    }

    /// Whether the session's transaction has written to a table with a deferrable index, in this step or before.
    ///
    /// Of two conflicting writes to such an index, only the second one queues a check, which later waits for the first.
    /// No reply shows that order, and the check runs without an executor.
    fn may_have_deferred_check(&self, image: &Image, session: &Session, footprint: &Footprint) -> bool {
        let catalog = &self.tables.as_ref().expect("the setup is over").catalog;
        let own = image.log.items().into_iter().filter(|entry| Some(entry.seat) == session.seat);
        let mut written =
            own.flat_map(|entry| entry.effect.written.clone()).chain(catalog.tables_in(&footprint.written));
        written.any(|table| catalog.tables[table].has_deferrable_index) && !Variant::CommutesDeferredChecks.is_active()
    }

    /// Finds the sequences that the step has advanced, and returns their new values.
    fn compare_sequences(
        &mut self,
        at: usize,
        before: &Image,
        summary: &Summary,
        effects: &mut Effects,
    ) -> Result<Vec<(usize, String)>> {
        let tables = self.tables.as_ref().expect("the setup is over");
        // A transaction keeps a lock on each sequence that it has used, so those suffice unless one has ended.
        let is_open = summary.status == Some(b'T') && !summary.has_tag(&["COMMIT", "ROLLBACK"]);
        let process = self.process(at).filter(|_| is_open && !effects.footprint.is_opaque);
        let candidates = process.map(|process| effects.census.sequences(process, &tables.catalog));
        let mut values = tables.sequences(&mut self.admin, candidates)?;
        let old = |sequence: usize| tables.catalog.sequence(&before.data, sequence);
        values.retain(|(sequence, value)| value != old(*sequence));
        values.sort_unstable();
        values.dedup();
        effects.drawn =
            values.iter().map(|(sequence, new)| (*sequence, [old(*sequence).clone(), new.clone()])).collect();
        effects.has_marked |= !values.is_empty();
        Ok(values)
    }

    /// Finds the rows that the step has locked and the tables that it has committed, and updates the image's data.
    fn compare_tables(
        &mut self,
        image: &mut Image,
        versions_before: &[Arc<Version>],
        sequences: &[(usize, String)],
        effects: &mut Effects,
    ) -> Result<()> {
        let tables = self.tables.as_mut().expect("the setup is over");
        let before = |table: usize| versions_before.iter().find(|version| version.table == table);
        for version in tables.versions(&mut self.admin, &tables.readable(&effects.census))? {
            let Version { table, ref rows, ref locks } = *version;
            if before(table).is_none_or(|it| it.rows != *rows) {
                effects.written.push(table);
            }
            let new = locks.iter().filter(|lock| before(table).is_none_or(|it| !it.locks.contains(*lock)));
            effects.locked.extend(new.filter_map(|lock| Some((table, lock.split_once('=')?.1.to_owned()))));
        }
        effects.locked.sort_unstable();
        let data = tables.dump(&mut self.admin, &image.data, &effects.written, sequences)?;
        // A table that was locked exclusively is only known to be written if its rows differ.
        let differs = |table: usize| tables.catalog.rows(&data, table) != tables.catalog.rows(&image.data, table);
        effects.written.retain(|table| before(*table).is_some() || differs(*table));
        image.data = data.into();
        Ok(())
    }

    fn waits(&mut self) -> Result<Waits> {
        let sessions = 0..self.backends.len();
        let is_waiting = |at: &usize| self.report(*at).is_some_and(|report| report.wait == Wait::Lock);
        let waiting: Vec<_> = sessions.clone().filter(is_waiting).filter_map(|at| self.process(at)).collect();
        let pairs = blockers(&mut self.admin, &waiting)?;
        let session = |process| sessions.clone().find(|at| self.process(*at) == Some(process));
        let mut found: Vec<_> = pairs.iter().filter_map(|pair| Some([session(pair[0])?, session(pair[1])?])).collect();
        found.sort_unstable();
        let is_guarded = self.tables.iter().any(|tables| pairs.iter().any(|pair| pair[1] == tables.guard.process));
        Ok(Waits { blockers: found, is_guarded })
    }

    /// The cold tables that the step needs.
    fn guarded_tables(&self, at: usize, census: &Census, is_guarded: bool, output: &[u8]) -> Vec<usize> {
        let tables = self.tables.as_ref().expect("the setup is over");
        let awaited = self.process(at).filter(|_| is_guarded).and_then(|process| census.awaited(process));
        // `LOCK TABLE … NOWAIT` fails instead of waiting.
        let is_any =
            Summary::of(output).error.is_some_and(|[code, why]| code == "55P03" && why.contains("on relation"));
        let needed = |table: &usize| is_any || awaited == Some(&tables.catalog.tables[*table].id);
        (0..tables.catalog.tables.len()).filter(|table| !tables.is_hot(*table)).filter(needed).collect()
    }
}

fn listeners(state: &State) -> Vec<usize> {
    (0..state.sessions.len()).filter(|at| state.sessions[*at].script.listens).collect()
}

/// A restore only replaces rows and sequences.
fn refuse_schema_change(output: &[u8]) -> Result<()> {
    // No event trigger sees these.
    let is_global =
        |tag: &String| ["ROLE", "DATABASE", "TABLESPACE", "SYSTEM", "EVENT TRIGGER"].iter().any(|it| tag.ends_with(it));
    let tags = wire::split(output).filter(|(kind, _)| *kind == b'C');
    let global = tags.map(|(_, tag)| wire::text(tag.strip_suffix(b"\0").unwrap_or(tag))).find(is_global);
    let refused = Summary::of(output).error.and_then(|[_, why]| why.strip_prefix(SCHEMA_CHANGE).map(str::to_owned));
    refused.or(global).map_or(Ok(()), |tag| {
        if tag == "REFRESH MATERIALIZED VIEW" {
            let evidence = "the client fills or empties a materialized view `WITH NO DATA`";
            return Err(Refusal::unsupported(evidence, "refresh the view in the setup, and keep it filled"));
        }
        let help =
            "create the schema in the setup; a client may repeat `CREATE … IF NOT EXISTS`, and use temporary tables";
        Err(Refusal::unsupported(format!("the client changes PostgreSQL's schema with `{tag}`"), help))
    })
}
