//! Consumer groups and their pending entries.

use super::{EntryId, Group, Pending, Stream, entry, ids, of};
use crate::redis::Reply;
use crate::redis::command_table::wrong_subcommand;
use crate::redis::turn::{Done, Options, Stop, Turn, error, fails, is, number, syntax};
use overtake_base::names::Data;

/// The stream and the group that the second and third argument of `XGROUP` name.
fn named<'t>(turn: &'t mut Turn<'_>) -> Result<&'t mut Group, Stop> {
    let (key, name) = (&turn.words[2], &turn.words[3]);
    match existing(turn)?.groups.get_mut(name) {
        Some(group) => Ok(group),
        None => fails(&format!("NOGROUP No such consumer group '{}' for key name '{}'", name.text(), key.text())),
    }
}

fn existing<'t>(turn: &'t mut Turn<'_>) -> Result<&'t mut Stream, Stop> {
    match turn.edit::<Box<Stream>>(&turn.words[2])? {
        Some(stream) => Ok(stream),
        None => error(
            "The XGROUP subcommand requires the key to exist. Note that for CREATE you may want to use the MKSTREAM option to \
             create an empty stream automatically.",
        ),
    }
}

/// `MKSTREAM`, and the number behind `ENTRIESREAD`.
fn options(turn: &Turn<'_>, creates: bool) -> Result<(bool, Option<i64>), Stop> {
    let (mut makes, mut read) = (false, None);
    let mut words = turn.words[5..].iter();
    while let Some(word) = words.next() {
        match words.as_slice() {
            _ if creates && is(word, "MKSTREAM") => makes = true,
            [count, ..] if is(word, "ENTRIESREAD") => {
                read = match number(count)? {
                    -1 => None,
                    count @ 0.. => Some(count),
                    _ => return error("value for ENTRIESREAD must be positive or -1"),
                };
                words.next();
            }
            _ => return wrong_subcommand(turn.words).map(|_| (false, None)),
        }
    }
    Ok((makes, read))
}

pub(super) fn create(turn: &mut Turn<'_>) -> Done {
    let (makes, read) = options(turn, true)?;
    if turn.words.len() > 8 {
        return wrong_subcommand(turn.words);
    }
    let (key, name, id) = (&turn.words[2], &turn.words[3], &turn.words[4]);
    if !makes {
        existing(turn)?;
    }
    let last = turn.read::<Box<Stream>>(key)?.map_or(EntryId::default(), |stream| stream.last);
    let last = if &**id == b"$" { last } else { EntryId::read(id, 0)? };
    if turn.item(key).is_none() {
        turn.edit_or_new::<Box<Stream>>(key)?;
        let db = turn.db();
        turn.redis.touched(db, key);
    }
    let groups = &mut turn.edit::<Box<Stream>>(key)?.expect("it is there").groups;
    if groups.contains_key(name) {
        return fails("BUSYGROUP Consumer Group name already exists");
    }
    groups.insert(name.clone(), Group { last, read, ..Group::default() });
    turn.notify(b't', "xgroup-create", key);
    Ok(Reply::ok())
}

pub(super) fn set_id(turn: &mut Turn<'_>) -> Done {
    let (_, read) = options(turn, false)?;
    let (key, id) = (&turn.words[2], &turn.words[4]);
    named(turn)?;
    let last = match &**id {
        b"$" => existing(turn)?.last,
        _ => EntryId::limit(id, false)?,
    };
    let group = named(turn)?;
    (group.last, group.read) = (last, read);
    turn.notify(b't', "xgroup-setid", key);
    Ok(Reply::ok())
}

pub(super) fn destroy(turn: &mut Turn<'_>) -> Done {
    let (key, name, db) = (&turn.words[2], &turn.words[3], turn.db());
    if existing(turn)?.groups.remove(name).is_none() {
        return Ok(false.into());
    }
    turn.notify(b't', "xgroup-destroy", key);
    turn.redis.ready.push((db, key.clone()));
    Ok(true.into())
}

pub(super) fn create_consumer(turn: &mut Turn<'_>) -> Done {
    let (now, name) = (turn.redis.now, &turn.words[4]);
    let group = named(turn)?;
    if group.consumers.contains_key(name) {
        return Ok(false.into());
    }
    group.consumers.insert(name.clone(), now);
    turn.notify(b't', "xgroup-createconsumer", &turn.words[2]);
    Ok(true.into())
}

pub(super) fn delete_consumer(turn: &mut Turn<'_>) -> Done {
    let name = &turn.words[4];
    let group = named(turn)?;
    if group.consumers.remove(name).is_none() {
        return Ok(0usize.into());
    }
    let before = group.pending.len();
    group.pending.retain(|_, pending| pending.consumer != *name);
    let dropped = before - group.pending.len();
    turn.notify(b't', "xgroup-delconsumer", &turn.words[2]);
    Ok(dropped.into())
}

pub(super) fn acknowledge(turn: &mut Turn<'_>) -> Done {
    let [_, key, name, words @ ..] = turn.words else { unreachable!("its arity is 4 at least") };
    let stream = turn.edit::<Box<Stream>>(key)?;
    let Some(group) = stream.and_then(|stream| stream.groups.get_mut(name)) else { return Ok(0usize.into()) };
    Ok(ids(words)?.iter().filter(|id| group.pending.remove(id).is_some()).count().into())
}

/// The error for a group that is not there.
fn no_group<T>(turn: &Turn<'_>) -> Result<T, Stop> {
    let (key, group) = (turn.key().text(), turn.words[2].text());
    fails(&format!("NOGROUP No such key '{key}' or consumer group '{group}'"))
}

pub(super) fn pending(turn: &mut Turn<'_>) -> Done {
    let (mut words, mut idle) = (&turn.words[3..], 0);
    if !words.is_empty() && !(3..=6).contains(&words.len()) {
        return syntax();
    }
    if let [name, millis, rest @ ..] = words
        && is(name, "IDLE")
    {
        idle = number(millis)?;
        if rest.len() < 3 {
            return syntax();
        }
        words = rest;
    }
    let wanted = match words {
        [] => None,
        [from, to, count, consumer @ ..] => {
            let count = number(count)?.max(0) as usize;
            Some((EntryId::limit(from, false)?, EntryId::limit(to, true)?, count, consumer.first()))
        }
        _ => return syntax(),
    };
    let Some(group) = of(turn)?.and_then(|stream| stream.groups.get(&turn.words[2])) else { return no_group(turn) };
    let Some((from, to, count, consumer)) = wanted else { return Ok(summary(group)) };
    if from > to {
        return Ok(Reply::Array(Vec::new()));
    }
    let now = turn.redis.now;
    let pending = group.pending.range(from..=to).filter(|(_, pending)| {
        consumer.is_none_or(|consumer| pending.consumer == *consumer) && (idle == 0 || now - pending.at >= idle)
    });
    let replies = pending.take(count).map(|(id, pending)| {
        let idle = (now - pending.at).max(0);
        Reply::Array(vec![(*id).into(), (&pending.consumer).into(), idle.into(), pending.count.into()])
    });
    Ok(Reply::Array(replies.collect()))
}

fn summary(group: &Group) -> Reply {
    let pending = &group.pending;
    let (Some((first, _)), Some((last, _))) = (pending.first_key_value(), pending.last_key_value()) else {
        return Reply::Array(vec![0usize.into(), Reply::Nil, Reply::Nil, Reply::NoList]);
    };
    let consumers = group.consumers.keys().filter_map(|name| {
        let count = group.of(name).count() as i64;
        (count > 0).then(|| Reply::Array(vec![name.into(), Reply::Bulk(count.into())]))
    });
    Reply::Array(vec![pending.len().into(), (*first).into(), (*last).into(), Reply::Array(consumers.collect())])
}

impl Group {
    /// What the consumer answers for.
    pub(super) fn of<'g>(&'g self, consumer: &'g Data) -> impl Iterator<Item = (&'g EntryId, &'g Pending)> {
        self.pending.iter().filter(move |(_, pending)| pending.consumer == *consumer)
    }
}

/// What is said about entries that change their consumer.
#[derive(Default)]
struct Claim {
    /// For how long somebody else must have had them.
    least: i64,
    /// When they count as delivered.
    at: i64,
    count: Option<i64>,
    forced: bool,
    only_ids: bool,
}

impl Claim {
    /// Gives the entry to the consumer, if that may have it. One that was deleted is not pending any more.
    fn take(&self, turn: &mut Turn<'_>, id: EntryId) -> Result<Option<Reply>, Stop> {
        let (key, name, consumer, now) = (turn.key(), &turn.words[2], &turn.words[3], turn.redis.now);
        let Stream { entries, groups, .. } = &mut **turn.edit::<Box<Stream>>(key)?.expect("it was looked for");
        let group = groups.get_mut(name).expect("it was looked for");
        let Some(fields) = entries.get(&id) else {
            group.pending.remove(&id);
            return Ok(None);
        };
        let count = match group.pending.get(&id) {
            Some(pending) if self.least <= 0 || now - pending.at >= self.least => pending.count,
            None if self.forced => 1,
            _ => return Ok(None),
        };
        let count = self.count.unwrap_or(count + i64::from(!self.only_ids));
        group.pending.insert(id, Pending { consumer: consumer.clone(), at: self.at, count });
        let reply = if self.only_ids { id.into() } else { entry(id, fields) };
        if group.consumers.insert(consumer.clone(), now).is_none() {
            turn.notify(b't', "xgroup-createconsumer", key);
        }
        Ok(Some(reply))
    }
}

pub(super) fn claim(turn: &mut Turn<'_>) -> Done {
    let (name, now, words) = (&turn.words[2], turn.redis.now, &turn.words[4..]);
    if of(turn)?.is_none_or(|stream| !stream.groups.contains_key(name)) {
        return no_group(turn);
    }
    let invalid = |what: &str| error(format!("Invalid {what} argument for XCLAIM"));
    let Ok(least) = number(&words[0]) else { return invalid("min-idle-time") };
    let words = &words[1..];
    let entries: Vec<EntryId> = words.iter().map_while(|word| EntryId::read(word, 0).ok()).collect();
    let (mut claim, mut last) = (Claim { least, at: now, ..Claim::default() }, EntryId::default());
    let mut options = words[entries.len()..].iter();
    while let Some(option) = options.next() {
        let value = options.as_slice().first();
        match (&*option.text().to_uppercase(), value) {
            ("FORCE", _) => claim.forced = true,
            ("JUSTID", _) => claim.only_ids = true,
            (name @ ("IDLE" | "TIME" | "RETRYCOUNT"), Some(value)) => {
                let Ok(number) = number(value) else { return invalid(&format!("{name} option")) };
                match name {
                    "IDLE" => claim.at = now.wrapping_sub(number),
                    "TIME" => claim.at = number,
                    _ => claim.count = Some(number).filter(|count| *count >= 0),
                }
                options.next();
            }
            ("LASTID", Some(value)) => {
                last = EntryId::read(value, 0)?;
                options.next();
            }
            _ => return error(format!("Unrecognized XCLAIM option '{}'", option.text())),
        }
    }
    let stream = turn.edit::<Box<Stream>>(turn.key())?.expect("it was looked for");
    let group = stream.groups.get_mut(name).expect("it was looked for");
    group.last = group.last.max(last);
    if !(0..=now).contains(&claim.at) {
        claim.at = now;
    }
    let mut claimed = Vec::new();
    for id in entries {
        claimed.extend(claim.take(turn, id)?);
    }
    Ok(Reply::Array(claimed))
}

pub(super) fn claim_idle(turn: &mut Turn<'_>) -> Done {
    let (name, now) = (&turn.words[2], turn.redis.now);
    let Ok(least) = number(&turn.words[4]) else { return error("Invalid min-idle-time argument for XAUTOCLAIM") };
    let from = EntryId::limit(&turn.words[5], false)?;
    let (mut claim, mut most) = (Claim { least, at: now, ..Claim::default() }, 100);
    let mut options = Options(&turn.words[6..]);
    while let Some(option) = options.next() {
        match &*option {
            "COUNT" => {
                most = match number(options.word()?) {
                    Ok(count) if (1..=i64::MAX / 16).contains(&count) => count as usize,
                    _ => return error("COUNT must be > 0"),
                }
            }
            "JUSTID" => claim.only_ids = true,
            _ => return syntax(),
        }
    }
    let stream = of(turn)?;
    let Some(group) = stream.and_then(|stream| stream.groups.get(name)) else { return no_group(turn) };
    let pending: Vec<EntryId> = group.pending.range(from..).map(|(id, _)| *id).collect();
    let (mut claimed, mut deleted, mut next) = (Vec::new(), Vec::new(), EntryId::default());
    // A real server looks at ten times as many as it may claim.
    for (looked, id) in pending.into_iter().enumerate() {
        if claimed.len() + deleted.len() == most || looked == most.saturating_mul(10) {
            next = id;
            break;
        }
        if of(turn)?.is_some_and(|stream| !stream.entries.contains_key(&id)) {
            deleted.push(id);
        }
        claimed.extend(claim.take(turn, id)?);
    }
    Ok(Reply::Array(vec![next.into(), Reply::Array(claimed), Reply::list(deleted)]))
}
