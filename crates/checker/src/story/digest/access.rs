//! Which records each request reads and writes. Only records that change during the run are considered.

use std::collections::{BTreeMap, BTreeSet};

use super::rows::{Kind, Row};
use crate::output::values::{readable, split};
use crate::story::wording::only_reads;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Mode {
    /// A request that could have written, such as a conditional write that has failed.
    Use,
    Read,
    Write,
}

#[derive(Clone, Debug)]
pub struct Access {
    pub row: usize,
    /// The row in which it takes effect: the commit, for a write in an SQL transaction.
    pub effect: usize,
    pub slot: usize,
    pub record: String,
    pub mode: Mode,
    /// Whether the request names only the table, the collection or the parent node.
    pub is_by_predicate: bool,
    /// Whether the violation names the record.
    pub is_named: bool,
    /// Whether another client accesses the record too.
    pub is_contested: bool,
}

/// The table, the collection or the parent node of a record, and what identifies the record in it.
pub fn container(record: &str) -> Option<(&str, &str)> {
    match record.strip_suffix(']').and_then(|it| it.split_once('[')) {
        Some(row) => Some(row),
        None if record.starts_with('/') => record.rsplit_once('/').filter(|(parent, _)| !parent.is_empty()),
        None => record.split_once(' ').filter(|(collection, _)| collection.contains('.')),
    }
}

/// Whether the text has this name, and not only a longer one.
pub fn mentions(text: &str, name: &str) -> bool {
    let is_part = |letter: char| letter.is_alphanumeric() || "/-_".contains(letter);
    text.match_indices(name).any(|(at, _)| {
        !text[..at].ends_with(|letter| is_part(letter) || letter == ':')
            && !text[at + name.len()..].trim_start_matches([':', '.']).starts_with(is_part)
    })
}

fn verb(command: &str) -> &str {
    command.split(' ').next().unwrap_or_default()
}

fn is_any(word: &str, words: &[&str]) -> bool {
    words.iter().any(|it| word.eq_ignore_ascii_case(it))
}

const OVERWRITES: [&str; 8] = ["set", "setex", "psetex", "mset", "hset", "hmset", "setData", "replace"];

/// Whether the request writes a value that the client has computed, and not one that the server derives from the old.
pub fn overwrites(request: &str) -> bool {
    split(request, "; ").into_iter().any(|command| {
        let assignments = command.split(" WHERE ").next().unwrap_or_default();
        let is_relative =
            ["$inc", "$push", "$addToSet", " + ", " - ", " || "].iter().any(|it| assignments.contains(it));
        is_any(verb(command), &OVERWRITES) || is_any(verb(command), &["update"]) && !is_relative
    })
}

/// How a request that has not changed a record has accessed it. A write of the same value is a write.
fn mode(command: &str, reply: &str, may_write: bool) -> Option<Mode> {
    let (verb, last) = (verb(command), split(reply, ", ").pop().unwrap_or_default());
    let has_count = |it: &str| it.rsplit(' ').next().is_some_and(|count| count != "0");
    match () {
        () if is_any(verb, &["watch", "unwatch", "expire", "pexpire", "persist"]) => None,
        () if command.starts_with("a unique index ") => None,
        () if !may_write || only_reads(verb) || is_any(verb, &["select", "with"]) => Some(Mode::Read),
        () if is_any(verb, &OVERWRITES) && (["OK", "done", "0"].contains(&last) || last.starts_with('[')) => {
            Some(Mode::Write)
        }
        () if verb == "setData" && reply.starts_with("set") => Some(Mode::Write),
        () if is_any(verb, &["update", "insert", "delete"]) && reply.starts_with(&verb.to_uppercase()) => {
            Some(if has_count(reply) { Mode::Write } else { Mode::Use })
        }
        () if is_any(verb, &["update", "replace"]) && reply.starts_with("matched ") => {
            Some(if reply.starts_with("matched 0") { Mode::Use } else { Mode::Write })
        }
        () => Some(Mode::Use),
    }
}

/// The row at which the SQL transaction of this row ends; the row itself if there is none.
fn end_of_transaction(rows: &[Row], at: usize) -> usize {
    let is_boundary = |row: &usize| {
        let boundaries = ["begin", "start", "commit", "end", "rollback"];
        rows[*row].slot == rows[at].slot && is_any(verb(&rows[*row].text).trim_end_matches(';'), &boundaries)
    };
    let next = (at + 1..rows.len()).find(is_boundary);
    next.filter(|row| !is_any(verb(&rows[*row].text), &["begin", "start"])).unwrap_or(at)
}

/// How the request in this row accesses the record, and whether it does so by a predicate.
fn access(rows: &[Row], at: usize, record: &str, all: &BTreeSet<&str>) -> Option<(Mode, bool)> {
    let (row, changes) = (&rows[at], |row: &Row| row.changes.iter().any(|it| it.name == record));
    let Kind::Request { reply, may_write } = &row.kind else { return None };
    if changes(row) {
        return (!is_any(verb(&row.text), &["commit", "end"])).then_some((Mode::Write, false));
    }
    // Such a request executes no query, although it may have the text of one.
    if row.is_sql && !may_write {
        return None;
    }
    let commands = split(&row.text, "; ");
    let of = |name| commands.iter().filter(|it| mentions(it, name)).filter_map(|it| mode(it, reply, *may_write)).max();
    if let Some(mode) = of(record) {
        return Some((mode, false));
    }
    let (group, id) = container(record)?;
    let mode = of(group).or_else(|| of(group.rsplit_once('.')?.1).filter(|_| record.ends_with(']')))?;
    let is_named = |id| mentions(&row.text, id) || mentions(reply, id);
    let siblings = || all.iter().filter_map(|it| container(it)).filter(|it| it.0 == group && it.1 != id);
    let changes_sibling = |row: &Row| row.changes.iter().any(|it| container(&it.name).is_some_and(|it| it.0 == group));
    let effect = &rows[end_of_transaction(rows, at)];
    match mode {
        Mode::Write if changes(effect) => Some((mode, false)),
        Mode::Write if is_any(verb(&effect.text), &["rollback"]) => Some((Mode::Use, true)),
        Mode::Write | Mode::Use if changes_sibling(effect) => None,
        _ if is_named(id) => Some((mode, false)),
        _ if siblings().any(|(_, id)| is_named(id)) => None,
        _ => Some((mode, true)),
    }
}

/// All accesses, in the order of their rows. `headline` describes the violation.
pub fn accesses(rows: &[Row], headline: &str) -> Vec<Access> {
    /// Of a longer run, only the end is analysed.
    const MAX_ROWS: usize = 400;
    /// The analysis is quadratic in the records. Those that the violation names come first, then the latest.
    const MAX_RECORDS: usize = 100;
    let start = rows.len().saturating_sub(MAX_ROWS);
    let is_named = |record: &str| {
        let any_id = container(record).map(|(group, _)| [format!("{group} <id>"), format!("{group}[<id>]")]);
        mentions(headline, &readable(record)) || any_id.into_iter().flatten().any(|it| headline.contains(&it))
    };
    let changed = || rows[start..].iter().rev().flat_map(|row| &row.changes).map(|it| it.name.as_str());
    let mut records = BTreeSet::new();
    for record in changed().filter(|it| is_named(it)).chain(changed()) {
        records.extend((records.len() < MAX_RECORDS).then_some(record));
    }
    let (mut accesses, mut users) = (Vec::new(), BTreeMap::<_, BTreeSet<_>>::new());
    for (at, slot) in (start..rows.len()).filter_map(|at| Some((at, rows[at].slot?))) {
        for record in &records {
            let Some((mode, is_by_predicate)) = access(rows, at, record, &records) else { continue };
            let effect = if mode == Mode::Write { end_of_transaction(rows, at) } else { at };
            users.entry(*record).or_default().insert(slot);
            let (is_named, record) = (is_named(record), (*record).to_owned());
            accesses.push(Access {
                row: at,
                effect,
                slot,
                record,
                mode,
                is_by_predicate,
                is_named,
                is_contested: false,
            });
        }
    }
    let is_alone = rows.iter().all(|row| row.slot.is_none_or(|slot| slot == 0));
    accesses.iter_mut().for_each(|it| it.is_contested = is_alone || users[it.record.as_str()].len() > 1);
    accesses
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_longer_name_is_another_record() {
        assert!(mentions("GET counter", "counter") && mentions("FROM \"stock\" WHERE", "stock"));
        assert!(!mentions("GET counter:lock", "counter") && !mentions("GET my:counter", "counter"));
    }

    #[test]
    fn a_relative_update_overwrites_nothing() {
        assert!(overwrites("MULTI; SET n 2; EXEC") && overwrites("UPDATE t SET n = 2 WHERE id = 1 + 1"));
        assert!(!overwrites("INCR n") && !overwrites("UPDATE t SET n = n + 1 WHERE id = 1"));
    }

    #[test]
    fn a_refused_write_is_no_write() {
        assert_eq!(mode("SET a 1", "OK", true), Some(Mode::Write));
        assert_eq!(mode("SET a 1 NX", "nil", true), Some(Mode::Use));
        assert_eq!(mode("SET a 1", "OK, QUEUED, nil", true), Some(Mode::Use));
        assert_eq!(mode("UPDATE t SET a = 1", "UPDATE 0", true), Some(Mode::Use));
        #[cfg(feature = "host")]
        assert_eq!(mode("HGETALL a", "OK, QUEUED, [{}]", true), Some(Mode::Read));
    }
}
