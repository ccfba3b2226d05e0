//! `XINFO`.

use super::{EntryId, Group, Pending, Stream, node_size};
use crate::redis::Reply;
use crate::redis::command_table::wrong_subcommand;
use crate::redis::turn::{Done, Stop, Turn, error, fails, is, number};
use overtake_base::names::Data;

fn named<'t>(turn: &'t Turn<'_>) -> Result<&'t Stream, Stop> {
    turn.read::<Box<Stream>>(&turn.words[2])?.map_or_else(|| error("no such key"), |stream| Ok(&**stream))
}

/// How many entries the group has still to be given, if that can be told.
fn lag(stream: &Stream, group: &Group) -> Option<i64> {
    match group.read {
        _ if stream.added == 0 => Some(0),
        Some(read) if !stream.has_gaps_from(group.last) => Some(stream.added - read),
        _ => stream.position(group.last).map(|read| stream.added - read),
    }
}

pub(super) fn groups(turn: &mut Turn<'_>) -> Done {
    let stream = named(turn)?;
    let groups = stream.groups.iter().map(|(name, group)| {
        Reply::map([
            ("name", name.into()),
            ("consumers", group.consumers.len().into()),
            ("pending", group.pending.len().into()),
            ("last-delivered-id", group.last.into()),
            ("entries-read", group.read.into()),
            ("lag", lag(stream, group).into()),
        ])
    });
    Ok(Reply::Array(groups.collect()))
}

pub(super) fn consumers(turn: &mut Turn<'_>) -> Done {
    let (key, name) = (&turn.words[2], &turn.words[3]);
    let Some(group) = named(turn)?.groups.get(name) else {
        return fails(&format!("NOGROUP No such consumer group '{}' for key name '{}'", name.text(), key.text()));
    };
    let consumers = group.consumers.iter().map(|(name, seen)| {
        let idle = (turn.redis.now - seen).max(0);
        Reply::map([("name", name.into()), ("pending", group.of(name).count().into()), ("idle", idle.into())])
    });
    Ok(Reply::Array(consumers.collect()))
}

pub(super) fn stream(turn: &mut Turn<'_>) -> Done {
    let stream = named(turn)?;
    let count = match &turn.words[3..] {
        [] => None,
        [full] if is(full, "FULL") => Some(10),
        [full, name, count] if is(full, "FULL") && is(name, "COUNT") => Some(match number(count)? {
            0 => usize::MAX,
            count => usize::try_from(count).unwrap_or(10),
        }),
        _ => return wrong_subcommand(turn.words),
    };
    let nodes = stream.entries.len().div_ceil(node_size(turn));
    let head = [
        ("length", stream.entries.len().into()),
        ("radix-tree-keys", nodes.into()),
        ("radix-tree-nodes", (nodes + 1).into()),
        ("last-generated-id", stream.last.into()),
        ("max-deleted-entry-id", stream.deleted.into()),
        ("entries-added", stream.added.into()),
        ("recorded-first-entry-id", stream.first().into()),
    ];
    let one = |falls| stream.range(EntryId::default(), EntryId::MAX, falls, 1).pop().unwrap_or(Reply::Nil);
    let rest = match count {
        None => vec![("groups", stream.groups.len().into()), ("first-entry", one(false)), ("last-entry", one(true))],
        Some(count) => {
            let groups = stream.groups.iter().map(|(name, group)| whole_group(stream, name, group, count));
            let entries = stream.range(EntryId::default(), EntryId::MAX, false, count);
            vec![("entries", Reply::Array(entries)), ("groups", Reply::Array(groups.collect()))]
        }
    };
    Ok(Reply::Map(head.into_iter().chain(rest).map(|(name, value)| (Reply::text(name), value)).collect()))
}

fn whole_group(stream: &Stream, name: &Data, group: &Group, count: usize) -> Reply {
    let delivered = |(id, pending): (&EntryId, &Pending), with_consumer: bool| {
        let consumer = with_consumer.then(|| Reply::from(&pending.consumer));
        let rest = [pending.at.into(), pending.count.into()];
        Reply::Array(std::iter::once((*id).into()).chain(consumer).chain(rest).collect())
    };
    let consumers = group.consumers.iter().map(|(name, seen)| {
        let pending = group.of(name).take(count).map(|one| delivered(one, false));
        Reply::map([
            ("name", name.into()),
            ("seen-time", (*seen).into()),
            ("pel-count", group.of(name).count().into()),
            ("pending", Reply::Array(pending.collect())),
        ])
    });
    Reply::map([
        ("name", name.into()),
        ("last-delivered-id", group.last.into()),
        ("entries-read", group.read.into()),
        ("lag", lag(stream, group).into()),
        ("pel-count", group.pending.len().into()),
        ("pending", Reply::Array(group.pending.iter().take(count).map(|one| delivered(one, true)).collect())),
        ("consumers", Reply::Array(consumers.collect())),
    ])
}
