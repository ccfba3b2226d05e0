//! The text of a row: its request and reply, cut to the records that matter, and what it has changed.

use super::access::{Access, container, mentions};
use super::rows::{Change, Kind, Row};
use crate::output::values::{change, clipped, fields, only_fields, readable, split};

/// A longer reply is cut to the fields that change later.
const MAX_REPLY: usize = 44;
/// Of the records that one request changes, so many are described.
const MAX_CHANGES: usize = 2;

/// The records of this row that another client uses too, or that the violation names.
fn central(at: usize, accesses: &[Access]) -> impl Iterator<Item = &str> + Clone {
    let is_central = move |it: &&Access| (it.row == at || it.effect == at) && (it.is_contested || it.is_named);
    accesses.iter().filter(is_central).map(|it| it.record.as_str())
}

/// The request and its reply. The reply is empty for any other row.
pub fn text(rows: &[Row], at: usize, accesses: &[Access]) -> (String, String) {
    let Kind::Request { reply, .. } = &rows[at].kind else { return (readable(&rows[at].text), String::new()) };
    let replies = split(reply, ", ");
    // The replies inside a transaction only confirm that each command is queued.
    let is_transaction = rows[at].text.starts_with("MULTI; ") && replies.contains(&"QUEUED");
    let reply = if is_transaction { replies[replies.len() - 1] } else { reply };
    let is_long = readable(reply).chars().count() > MAX_REPLY;
    let repeats_change = rows[at].changes.iter().any(|it| it.before.is_some()) && reply.starts_with('{');
    let cut = match is_long {
        true if repeats_change => Some("{…}".into()),
        true => only_fields(reply, &changing_fields(rows, at, accesses)),
        false => None,
    };
    (
        readable(&commands(&rows[at].text, central(at, accesses))),
        clipped(&cut.unwrap_or_else(|| readable(reply)), MAX_REPLY),
    )
}

/// A long pipeline or transaction, with only the commands that name one of the records.
fn commands<'a>(request: &str, records: impl Iterator<Item = &'a str> + Clone) -> String {
    const MAX_COMMANDS: usize = 4;
    const MAX_COMMAND: usize = 40;
    let all = split(request, "; ");
    let names_one = |command: &str| records.clone().any(|record| mentions(command, record));
    if all.len() <= MAX_COMMANDS || !all.iter().any(|it| names_one(it)) {
        return request.into();
    }
    let kept = |command: &&str| match names_one(command) || ["MULTI", "EXEC"].contains(command) {
        true => clipped(&readable(command), MAX_COMMAND),
        false => "…".into(),
    };
    let mut kept: Vec<_> = all.iter().map(kept).collect();
    kept.dedup();
    kept.join("; ")
}

fn changed_fields(Change { before, after, .. }: &Change) -> Vec<String> {
    let [was, is] = [before, after].map(|it| it.as_deref().and_then(fields).unwrap_or_default());
    let changed = is.iter().filter(|field| !was.is_empty() && !was.contains(field));
    // A field that has had a value is one that an earlier read has seen.
    let (old, new): (Vec<_>, Vec<_>) =
        changed.partition(|(name, _)| was.iter().any(|(own, value)| own == name && *value != "\"\""));
    (if old.is_empty() { new } else { old }).into_iter().map(|(name, _): &(&str, &str)| (*name).to_owned()).collect()
}

/// The fields of the row's records that it changes, or else that the next write to them changes.
fn changing_fields(rows: &[Row], at: usize, accesses: &[Access]) -> Vec<String> {
    let is_own = |it: &&Change| accesses.iter().any(|access| access.row == at && access.record == it.name);
    let changes = rows[at..].iter().flat_map(|row| &row.changes).filter(is_own);
    changes.map(changed_fields).find(|names| !names.is_empty()).unwrap_or_default()
}

/// What the row has changed, where its request does not say so already.
pub fn changes(rows: &[Row], at: usize, accesses: &[Access]) -> Vec<String> {
    let row = &rows[at];
    let is_request = matches!(row.kind, Kind::Request { .. });
    let is_central = |name: &str| row.changes.len() == 1 || !is_request || central(at, accesses).any(|it| it == name);
    let is_told = |name: &str| mentions(&row.text, name) || container(name).is_some_and(|it| mentions(&row.text, it.0));
    let describe = |Change { name, before, after }: &Change| {
        let text = match (before, after) {
            (Some(before), Some(after)) => change(before, after),
            _ if is_told(name) || name.starts_with('/') && row.text.starts_with("create ") => return None,
            (_, Some(after)) => format!("created as {}", readable(after)),
            (_, None) => "deleted".into(),
        };
        Some(format!("{}: {text}", readable(name)))
    };
    row.changes.iter().filter(|it| is_central(&it.name)).filter_map(describe).take(MAX_CHANGES).collect()
}
