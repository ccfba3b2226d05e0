//! Describes the two steps of a tested race: which record they share, and what their clients do with it.

use overtake_sim::world::Action;

use super::super::moment::named;
use super::access::{Access, Mode, container, mentions, overwrites};
use super::cause::{Cause, STEP};
use super::rows::{Kind, Row};
use super::sql;
use crate::finding::race::Race;
use crate::finding::replay::Taken;
use crate::output::values::readable;

/// The row of the request in this step.
pub fn row_of(rows: &[Row], step: usize) -> Option<usize> {
    rows.iter().position(|row| row.step == step && matches!(row.kind, Kind::Request { .. }))
}

/// The records that a row changes, or writes for a later commit.
fn written<'a>(rows: &'a [Row], at: usize, accesses: &'a [Access]) -> Vec<&'a str> {
    let writes = accesses.iter().filter(|it| it.row == at && it.mode == Mode::Write).map(|it| it.record.as_str());
    let mut records: Vec<_> = rows[at].changes.iter().map(|it| it.name.as_str()).chain(writes).collect();
    records.sort_unstable();
    records.dedup();
    records
}

/// For each step, whether it executes a request that writes, or a part of one.
pub fn writing_steps(taken: &[Taken], rows: &[Row], accesses: &[Access]) -> Vec<bool> {
    let writes = |step: usize| row_of(rows, step).is_some_and(|row| !written(rows, row, accesses).is_empty());
    let last_part = |step: usize| {
        let Action::Call { call, outcome: None, .. } = &taken[step].detail.action else { return None };
        let is_last = |action: &Action| matches!(action, Action::Call { call: it, outcome: Some(_), .. } if it == call);
        let client = taken[step].step.client();
        (step..taken.len()).find(|later| taken[*later].step.client() == client && is_last(&taken[*later].detail.action))
    };
    (0..taken.len()).map(|step| writes(step) || last_part(step).is_some_and(writes)).collect()
}

struct Conflict<'a> {
    rows: &'a [Row],
    accesses: &'a [Access],
}

/// What two requests have in common.
struct Subject<'a> {
    record: &'a str,
    /// The record, or its table if the reader may not have seen that very record.
    name: &'a str,
}

/// Adds the sentences for a race. Both of its steps have a row.
pub fn describe(cause: &mut Cause, race: Race, headline: &str, rows: &[Row], accesses: &[Access]) {
    let (Some(first), Some(second)) = (row_of(rows, race.first), row_of(rows, race.second)) else { return };
    let conflict = Conflict { rows, accesses };
    let own = named(&rows[first].actor);
    let other =
        if rows[first].slot == rows[second].slot { "another of its tasks".into() } else { named(&rows[second].actor) };
    match conflict.subject(second, first).or_else(|| conflict.subject(first, second)) {
        Some(subject) => conflict.describe(cause, [first, second], [&own, &other], &subject),
        None => cause.add(format!("{own} in step {STEP} races with {other} in step {STEP}"), [first, second]),
    }
    if let Some(row) = conflict.rejection(headline).filter(|row| *row > first) {
        cause.add(format!("the server rejected {}'s request in step {STEP}", named(&rows[row].actor)), [row]);
    }
    if race.is_enough {
        cause.add(format!("the violation disappears if step {STEP} waits for step {STEP}"), [first, second]);
    }
}

impl<'a> Conflict<'a> {
    fn written(&self, at: usize) -> Vec<&'a str> {
        written(self.rows, at, self.accesses)
    }

    fn is_named(&self, record: &str) -> bool {
        self.accesses.iter().any(|it| it.record == record && it.is_named)
    }

    /// The record that one row writes and the other concerns, preferably one that the violation names.
    fn subject(&self, writer: usize, rival: usize) -> Option<Subject<'a>> {
        let (all, rivals, row) = (self.written(writer), self.written(rival), &self.rows[rival]);
        // A column may have the name of another table.
        let text = if row.is_sql { &sql::shorter_forms(&row.text)[1] } else { &row.text };
        let is_exact = |record: &str| rivals.contains(&record) || mentions(text, record);
        let is_in_group = |record: &str| {
            let group = container(record).map(|(group, _)| group);
            group.is_some_and(|it| mentions(text, it) || it.rsplit_once('.').is_some_and(|it| mentions(text, it.1)))
        };
        // A view, a function or a script need not name what it reads.
        let is_only_one = all.len() == 1 && self.accesses.iter().all(|it| it.row != rival);
        let shared = all.iter().copied().filter(|it| is_exact(it) || is_in_group(it) || is_only_one);
        let record = shared.rev().max_by_key(|record| (is_exact(record), self.is_named(record)))?;
        let group = container(record).map_or(record, |(group, _)| group);
        let has_siblings = all.iter().any(|it| *it != record && container(it).is_some_and(|it| it.0 == group));
        let mut changes = self.rows[writer..].iter().flat_map(|row| &row.changes);
        let is_new = changes.find(|it| it.name == record).is_some_and(|it| it.before.is_none());
        Some(Subject { record, name: if !is_exact(record) && (has_siblings || is_new) { group } else { record } })
    }

    /// The statement whose write to the record this row commits; the row itself if it is no commit.
    fn statement(&self, at: usize, record: &str) -> usize {
        let is_committed = |it: &&Access| it.mode == Mode::Write && it.effect == at && it.record == record;
        self.accesses.iter().rfind(is_committed).map_or(at, |it| it.row)
    }

    fn verb(&self, at: usize, record: &str) -> &'static str {
        let may_write = |it: &Access| it.row == at && it.mode != Mode::Read;
        match () {
            () if self.written(at).contains(&record) => "wrote",
            () if self.accesses.iter().any(may_write) => "accessed",
            () => "read",
        }
    }

    /// What a row does to `what`, as in "read it in step 3", and the rows that this names.
    fn action(&self, at: usize, what: &str, record: &str) -> (String, Vec<usize>) {
        match self.statement(at, record) {
            statement if statement == at => (format!("{} {what} in step {STEP}", self.verb(at, record)), vec![at]),
            statement => (format!("committed a write to {what} (step {STEP}) in step {STEP}"), vec![statement, at]),
        }
    }

    fn describe(&self, cause: &mut Cause, [first, second]: [usize; 2], [own, other]: [&str; 2], subject: &Subject<'_>) {
        let Subject { record, name } = *subject;
        let (early, mut cited) = self.action(first, &format!("`{}`", readable(name)), record);
        let (late, rival_rows) = self.action(second, "it", record);
        cited.extend(rival_rows);
        let is_stale_read = self.verb(first, record) == "read" && self.verb(second, record) == "wrote";
        let is_own_write = |it: &&Access| {
            let is_same = it.record == name || container(&it.record).is_some_and(|(group, _)| group == name);
            it.mode == Mode::Write && Some(it.slot) == self.rows[first].slot && it.row > first.max(second) && is_same
        };
        let sentence = match self.accesses.iter().find(is_own_write).filter(|_| is_stale_read) {
            _ if second < first => format!("{own} {early} from a snapshot that was taken before {other} {late}"),
            None => format!("{own} {early}, before {other} {late}"),
            Some(write) => {
                let is_reread = |it: &Access| {
                    (it.slot, &it.record, it.mode) == (write.slot, &write.record, Mode::Read)
                        && (second..write.row).contains(&it.row)
                };
                let is_blind = overwrites(&self.rows[write.row].text) && !self.accesses.iter().any(is_reread);
                let lead = if is_blind && write.is_named { "an update is lost: " } else { "" };
                let again = if is_blind { " without reading it again" } else { "" };
                let first_again = if self.rows[first].slot == self.rows[second].slot { "the first task" } else { own };
                cited.push(write.row);
                format!("{lead}{own} {early}, {other} {late}, and {first_again} wrote it in step {STEP}{again}")
            }
        };
        cause.add(sentence, cited);
    }

    /// The last request of a failed client that a server has rejected.
    fn rejection(&self, headline: &str) -> Option<usize> {
        let is_error = |reply: &str| ["ERROR", "error ", "duplicate key"].iter().any(|it| reply.starts_with(it));
        self.rows.iter().rposition(|row| {
            ["failed: ", "ended with the error"].iter().any(|how| headline.starts_with(&format!("{} {how}", row.actor)))
                && matches!(&row.kind, Kind::Request { reply, .. } if is_error(reply))
        })
    }
}
