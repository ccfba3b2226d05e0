//! `XREAD` and `XREADGROUP`.

use super::{EntryId, Group, Pending, Stream, entry};
use crate::redis::Reply;
use crate::redis::turn::{self, Done, Stop, Turn, Wait, Within, error, fails, number, syntax};
use overtake_base::names::Data;

/// What the words before the streams say.
#[derive(Default)]
struct Options<'a> {
    count: Option<usize>,
    /// For how many milliseconds it may wait; 0 for ever.
    block: Option<i64>,
    /// The group and the consumer.
    group: Option<(&'a Data, &'a Data)>,
    /// Nothing has to be acknowledged.
    forgets: bool,
}

impl<'a> Options<'a> {
    /// Answers the words behind `STREAMS`, too.
    fn read(turn: &Turn<'a>, in_group: bool) -> Result<(Self, &'a [Data]), Stop> {
        let (mut options, mut words) = (Self::default(), turn::Options(&turn.words[1..]));
        while let Some(option) = words.next() {
            match (&*option, words.0) {
                ("BLOCK", [_, ..]) if turn.within == Within::Script => {
                    let name = turn.words[0].text();
                    return error(format!("{name} command is not allowed with BLOCK option from scripts"));
                }
                ("BLOCK", _) => match number(words.word()?) {
                    Ok(millis @ 0..) => options.block = Some(millis),
                    Ok(_) => return error("timeout is negative"),
                    Err(_) => return error("timeout is not an integer or out of range"),
                },
                ("COUNT", _) => options.count = usize::try_from(number(words.word()?)?).ok().filter(|count| *count > 0),
                ("STREAMS", streams @ [_, ..]) => return Ok((options, streams)),
                ("GROUP", [_, _, ..]) | ("NOACK", _) if !in_group => {
                    return error(format!(
                        "The {option} option is only supported by XREADGROUP. You called XREAD instead."
                    ));
                }
                ("GROUP", _) => options.group = words.words().map(|[group, consumer]| Some((group, consumer)))?,
                ("NOACK", _) => options.forgets = true,
                _ => return syntax(),
            }
        }
        syntax()
    }
}

pub(super) fn read(turn: &mut Turn<'_>) -> Done {
    let in_group = turn.words[0].len() > 5;
    let (options, streams) = Options::read(turn, in_group)?;
    if streams.len() % 2 == 1 {
        return error("Unbalanced XREAD list of streams: for each stream key an ID or '$' must be specified.");
    }
    if in_group && options.group.is_none() {
        return error("Missing GROUP option for XREADGROUP");
    }
    let (keys, ids) = streams.split_at(streams.len() / 2);
    if let Some(ready) = turn.ready {
        return read_again(turn, ready, keys, ids, &options);
    }
    let since =
        keys.iter().zip(ids).map(|(key, id)| since(turn, key, id, &options)).collect::<Result<Vec<_>, Stop>>()?;
    let mut found = Vec::new();
    for (key, since) in keys.iter().zip(&since) {
        found.extend(deliver(turn, key, *since, &options)?.map(|entries| (key.into(), Reply::Array(entries))));
    }
    match options.block {
        _ if !found.is_empty() => Ok(Reply::Table(found)),
        Some(millis) if turn.within == Within::Nothing => {
            let words = turn.words[..turn.words.len() - ids.len()].iter().cloned();
            let since = since.into_iter().map(|since| since.map_or_else(|| Data::from(">"), Data::from));
            let until = (millis > 0).then(|| turn.redis.now.saturating_add(millis));
            Err(Stop::Waits(Wait { keys: keys.to_vec(), command: words.chain(since).collect(), until }))
        }
        _ => Ok(Reply::NoList),
    }
}

/// Something has happened to a stream for which the command has waited.
fn read_again(turn: &mut Turn<'_>, key: &Data, keys: &[Data], ids: &[Data], options: &Options<'_>) -> Done {
    let stream = turn.read::<Box<Stream>>(key).ok().flatten();
    let waits = |turn: &Turn<'_>| turn.waits(keys, None, Reply::NoList);
    match (stream, options.group) {
        (None, None) => return waits(turn),
        (None, Some(_)) => return fails("UNBLOCKED the stream key no longer exists"),
        (Some(stream), Some((group, _))) if !stream.groups.contains_key(group) => {
            return fails("NOGROUP the consumer group this client was blocked on no longer exists");
        }
        _ => {}
    }
    let id = keys.iter().zip(ids).find(|(other, _)| *other == key).expect("it has waited for it").1;
    let since = since(turn, key, id, options)?;
    let stream = turn.read::<Box<Stream>>(key)?.expect("it is there");
    let seen = since.unwrap_or_else(|| options.group.map_or(stream.last, |(group, _)| stream.groups[group].last));
    if stream.last <= seen {
        return waits(turn);
    }
    // What was added may be gone already.
    let entries = give(turn, key, since, options)?;
    Ok(Reply::Table(vec![(key.into(), Reply::Array(entries))]))
}

/// The entry behind which the reader wants to go on; nothing for "what the group has not seen".
fn since(turn: &Turn<'_>, key: &Data, id: &Data, options: &Options<'_>) -> Result<Option<EntryId>, Stop> {
    let stream = turn.read::<Box<Stream>>(key)?;
    if let Some((group, _)) = options.group
        && !stream.is_some_and(|stream| stream.groups.contains_key(group))
    {
        let (key, group) = (key.text(), group.text());
        return fails(&format!(
            "NOGROUP No such key '{key}' or consumer group '{group}' in XREADGROUP with GROUP option"
        ));
    }
    match (&**id, options.group) {
        (b"$", Some(_)) => error(
            "The $ ID is meaningless in the context of XREADGROUP: you want to read the history of this consumer by specifying a \
             proper ID, or use the > ID to get new messages. The $ ID would just return an empty result set.",
        ),
        (b"$", None) => Ok(Some(stream.map_or(EntryId::default(), |stream| stream.last))),
        (b">", Some(_)) => Ok(None),
        (b">", None) => {
            error("The > ID can be specified only when calling XREADGROUP using the GROUP <group> <consumer> option.")
        }
        (id, group) => {
            // A real server has no other word for what is new to a group.
            let id = EntryId::read(id, 0)?;
            Ok(Some(id).filter(|id| group.is_none() || *id != EntryId::MAX))
        }
    }
}

/// The entries that the reader gets; nothing where there are no new ones.
fn deliver(
    turn: &mut Turn<'_>,
    key: &Data,
    since: Option<EntryId>,
    options: &Options<'_>,
) -> Result<Option<Vec<Reply>>, Stop> {
    let Some(stream) = turn.read::<Box<Stream>>(key)? else { return Ok(None) };
    let seen = match (since, options.group) {
        (Some(seen), None) => seen,
        (None, Some((group, _))) => stream.groups[group].last,
        // What the consumer was given before is told in any case.
        _ => return give(turn, key, since, options).map(Some),
    };
    match stream.entries.last_key_value() {
        Some((last, _)) if *last > seen => give(turn, key, since, options).map(Some),
        _ => Ok(None),
    }
}

/// The entries behind that one, or behind what the group has seen.
fn give(turn: &mut Turn<'_>, key: &Data, since: Option<EntryId>, options: &Options<'_>) -> Result<Vec<Reply>, Stop> {
    let (now, most) = (turn.redis.now, options.count.unwrap_or(usize::MAX));
    let stream = turn.edit::<Box<Stream>>(key)?.expect("it is there");
    let Some((name, consumer)) = options.group else {
        let from = since.and_then(EntryId::next).unwrap_or(EntryId::MAX);
        return Ok(stream.range(from, EntryId::MAX, false, most));
    };
    let mut group = stream.groups.remove(name).expect("it was looked for");
    let from = since.unwrap_or(group.last).next().unwrap_or(EntryId::MAX);
    let is_new = group.consumers.insert(consumer.clone(), now).is_none();
    let entries = match since {
        Some(_) => group.again(stream, consumer, from, most, now),
        None => group.further(stream, consumer, from, most, now, options.forgets),
    };
    stream.groups.insert(name.clone(), group);
    if is_new {
        turn.notify(b't', "xgroup-createconsumer", key);
    }
    Ok(entries)
}

impl Group {
    /// What the consumer has been given before, and has not acknowledged.
    fn again(&mut self, stream: &Stream, consumer: &Data, from: EntryId, most: usize, now: i64) -> Vec<Reply> {
        let own = self.pending.range_mut(from..).filter(|(_, pending)| pending.consumer == *consumer);
        let entries = own.take(most).map(|(id, pending)| match stream.entries.get(id) {
            Some(fields) => {
                (pending.at, pending.count) = (now, pending.count + 1);
                entry(*id, fields)
            }
            None => Reply::Array(vec![(*id).into(), Reply::NoList]),
        });
        entries.collect()
    }

    /// What nobody of the group has been given.
    fn further(
        &mut self,
        stream: &Stream,
        consumer: &Data,
        from: EntryId,
        most: usize,
        now: i64,
        forgets: bool,
    ) -> Vec<Reply> {
        let entries = stream.entries.range(from..).take(most).map(|(id, fields)| {
            self.read = match self.read {
                Some(read) if !stream.has_gaps_from(*id) => Some(read + 1),
                _ => stream.position(*id),
            };
            self.last = *id;
            if !forgets {
                self.pending.insert(*id, Pending { consumer: consumer.clone(), at: now, count: 1 });
            }
            entry(*id, fields)
        });
        entries.collect()
    }
}

impl Stream {
    /// Whether an entry may be missing there or behind.
    pub(super) fn has_gaps_from(&self, id: EntryId) -> bool {
        let is_there = !self.entries.is_empty() && self.deleted != EntryId::default();
        is_there && self.first() <= self.deleted && id <= self.deleted
    }

    /// How many entries there ever were up to that one, if that can be told.
    pub(super) fn position(&self, id: EntryId) -> Option<i64> {
        let (len, first) = (self.entries.len() as i64, self.first());
        match () {
            () if self.added == 0 => Some(0),
            () if len == 0 && id <= self.last || id == self.last => Some(self.added),
            () if id > self.last => None,
            () if self.deleted != EntryId::default() && self.deleted >= first => None,
            () if id < first => Some(self.added - len),
            () if id == first => Some(self.added - len + 1),
            () => None,
        }
    }
}
