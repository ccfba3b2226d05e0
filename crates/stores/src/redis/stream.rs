//! Streams: logs of entries, and groups of consumers that read them.

mod groups;
mod info;
mod read;

use std::collections::BTreeMap;
use std::fmt;

use super::Reply;
use super::turn::{Done, READS, Spec, Stop, Turn, WAITS, WRITES, error, number, spec, syntax};
use overtake_base::names::{Data, Id, VisitIds};

pub(super) const COMMANDS: &[Spec] = &[
    spec("xadd", -5, WRITES, add),
    spec("xlen", 2, READS, |turn| Ok(of(turn)?.map_or(0, |stream| stream.entries.len()).into())),
    spec("xrange", -4, READS, |turn| range(turn, false)),
    spec("xrevrange", -4, READS, |turn| range(turn, true)),
    spec("xdel", -3, WRITES, delete),
    spec("xtrim", -4, WRITES, trim),
    spec("xsetid", -3, WRITES, set_id),
    spec("xread", -4, READS | WAITS, read::read),
    spec("xreadgroup", -7, WRITES | WAITS, read::read),
    spec("xack", -4, WRITES, groups::acknowledge),
    spec("xpending", -3, READS, groups::pending),
    spec("xclaim", -6, WRITES, groups::claim),
    spec("xautoclaim", -6, WRITES, groups::claim_idle),
    spec("xgroup|create", -5, WRITES, groups::create),
    spec("xgroup|setid", -5, WRITES, groups::set_id),
    spec("xgroup|destroy", 4, WRITES, groups::destroy),
    spec("xgroup|createconsumer", 5, WRITES, groups::create_consumer),
    spec("xgroup|delconsumer", 5, WRITES, groups::delete_consumer),
    spec("xinfo|stream", -3, READS, info::stream),
    spec("xinfo|groups", 3, READS, info::groups),
    spec("xinfo|consumers", 4, READS, info::consumers),
];

/// The number of an entry: milliseconds, and a number among those of the same millisecond.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct EntryId(u64, u64);

/// A log of entries.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Stream {
    /// Each with its fields and values, one after the other.
    entries: BTreeMap<EntryId, Vec<Data>>,
    last: EntryId,
    /// The highest that was deleted.
    deleted: EntryId,
    /// How many there ever were.
    added: i64,
    groups: BTreeMap<Data, Group>,
}

/// Consumers that share the entries among them.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
struct Group {
    /// The last entry that was delivered.
    last: EntryId,
    /// How many were read, if that is known.
    read: Option<i64>,
    /// What was delivered and is not acknowledged.
    pending: BTreeMap<EntryId, Pending>,
    /// When each consumer was last seen.
    consumers: BTreeMap<Data, i64>,
}

/// An entry that was delivered and is not acknowledged.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Pending {
    consumer: Data,
    /// When it was delivered.
    at: i64,
    count: i64,
}

impl EntryId {
    const MAX: Self = Self(u64::MAX, u64::MAX);

    /// Reads `ms-seq`, or `ms` alone with `missing` behind it.
    fn read(word: &[u8], missing: u64) -> Result<Self, Stop> {
        let number = |text: &str| text.parse::<u64>().ok();
        let id = std::str::from_utf8(word).ok().and_then(|text| match text.split_once('-') {
            Some((ms, seq)) => Some(Self(number(ms)?, number(seq)?)),
            None => Some(Self(number(text)?, missing)),
        });
        id.map_or_else(|| error("Invalid stream ID specified as stream command argument"), Ok)
    }

    /// The end of a range; `-` and `+` are the lowest and the highest, and behind a `(` stands one that is outside.
    fn limit(word: &Data, is_end: bool) -> Result<Self, Stop> {
        let missing = if is_end { u64::MAX } else { 0 };
        match &**word {
            b"-" => Ok(Self::default()),
            b"+" => Ok(Self::MAX),
            [b'(', rest @ ..] if !rest.is_empty() => {
                let id = Self::read(rest, missing)?;
                let (next, name) = if is_end { (id.before(), "end") } else { (id.next(), "start") };
                next.map_or_else(|| error(format!("invalid {name} ID for the interval")), Ok)
            }
            word => Self::read(word, missing),
        }
    }

    fn next(self) -> Option<Self> {
        match self.1.checked_add(1) {
            Some(seq) => Some(Self(self.0, seq)),
            None => Some(Self(self.0.checked_add(1)?, 0)),
        }
    }

    fn before(self) -> Option<Self> {
        match self.1.checked_sub(1) {
            Some(seq) => Some(Self(self.0, seq)),
            None => Some(Self(self.0.checked_sub(1)?, u64::MAX)),
        }
    }
}

impl From<EntryId> for Data {
    fn from(id: EntryId) -> Self {
        format!("{}-{}", id.0, id.1).into()
    }
}

impl From<EntryId> for Reply {
    fn from(id: EntryId) -> Self {
        Self::Bulk(id.into())
    }
}

impl Stream {
    /// Entries from one to another, the last first if that is wanted.
    fn range(&self, from: EntryId, to: EntryId, falls: bool, count: usize) -> Vec<Reply> {
        if from > to {
            return Vec::new();
        }
        let entries = self.entries.range(from..=to);
        let reply = |(id, fields): (&EntryId, &Vec<Data>)| entry(*id, fields);
        match falls {
            true => entries.rev().take(count).map(reply).collect(),
            false => entries.take(count).map(reply).collect(),
        }
    }

    fn first(&self) -> EntryId {
        self.entries.first_key_value().map_or(EntryId::default(), |(id, _)| *id)
    }

    fn remove(&mut self, id: EntryId) -> bool {
        self.entries.remove(&id).is_some()
    }

    /// Whether something is delivered and not acknowledged, and no time has passed since.
    pub(super) fn is_pending(&self) -> bool {
        self.groups.values().flat_map(|group| group.pending.values()).any(|pending| pending.at != 0)
    }

    /// So much time passes that others may claim what is delivered.
    pub(super) fn idles(&mut self) {
        self.groups.values_mut().flat_map(|group| group.pending.values_mut()).for_each(|pending| pending.at = 0);
    }
}

fn entry(id: EntryId, fields: &[Data]) -> Reply {
    Reply::Array(vec![id.into(), Reply::list(fields)])
}

fn of<'t>(turn: &'t Turn<'_>) -> Result<Option<&'t Stream>, Stop> {
    Ok(turn.read::<Box<Stream>>(turn.key())?.map(|stream| &**stream))
}

/// How a stream is cut.
enum Cut {
    Longest(usize),
    Oldest(EntryId),
}

/// What stands before the number of an entry, or behind the key of `XTRIM`.
#[derive(Default)]
struct Options {
    cut: Option<Cut>,
    /// Only whole nodes of a real server's tree are cut off, and at most so many entries.
    about: Option<usize>,
    only_old: bool,
    /// See [`node_size`].
    node_size: usize,
}

/// Entries in a node of a real server's tree.
fn node_size(turn: &Turn<'_>) -> usize {
    match turn.redis.setting("stream-node-max-entries") {
        size @ 1.. => size as usize,
        _ => usize::MAX,
    }
}

impl Options {
    /// Answers the place of the first word that is no option, too.
    fn read(turn: &Turn<'_>, adds: bool) -> Result<(Self, usize), Stop> {
        let (mut options, mut at, mut limit) = (Self::default(), 2, None);
        let mut is_about = false;
        let words = turn.words;
        while at < words.len() {
            let (name, more) = (words[at].text().to_uppercase(), words.len() - 1 - at);
            match &*name {
                "*" if adds => break,
                "MAXLEN" | "MINID" if more > 0 => {
                    if options.cut.is_some() {
                        return error("syntax error, MAXLEN and MINID options at the same time are not compatible");
                    }
                    is_about = more > 1 && &*words[at + 1] == b"~";
                    at += 1 + usize::from(more > 1 && matches!(&*words[at + 1], b"~" | b"="));
                    options.cut = Some(match &*name {
                        "MAXLEN" => match number(&words[at])? {
                            most @ 0.. => Cut::Longest(most as usize),
                            _ => return error("The MAXLEN argument must be >= 0."),
                        },
                        _ => Cut::Oldest(EntryId::read(&words[at], 0)?),
                    });
                }
                "LIMIT" if more > 0 => {
                    at += 1;
                    match number(&words[at])? {
                        most @ 0.. => limit = Some(most as usize),
                        _ => return error("The LIMIT argument must be >= 0."),
                    }
                }
                "NOMKSTREAM" if adds => options.only_old = true,
                _ if adds => break,
                _ => return syntax(),
            }
            at += 1;
        }
        if adds && at < words.len() && &*words[at] != b"*" {
            new_id(&words[at])?;
        }
        if limit.is_some_and(|limit| limit > 0) && options.cut.is_none() {
            return error("syntax error, LIMIT cannot be used without specifying a trimming strategy");
        }
        if !adds && options.cut.is_none() {
            return error("syntax error, XTRIM must be called with a trimming strategy");
        }
        if limit.is_some() && !is_about {
            return error("syntax error, LIMIT cannot be used without the special ~ option");
        }
        options.node_size = node_size(turn);
        options.about = is_about.then_some(match limit {
            None => options.node_size.saturating_mul(100),
            Some(0) => usize::MAX,
            Some(limit) => limit,
        });
        Ok((options, at))
    }

    /// Cuts the stream; answers how many entries are gone.
    fn apply(&self, stream: &mut Stream) -> usize {
        let mut surplus = match &self.cut {
            None => 0,
            Some(Cut::Longest(most)) => stream.entries.len().saturating_sub(*most),
            Some(Cut::Oldest(id)) => stream.entries.range(..id).count(),
        };
        if let Some(most) = self.about {
            let surplus_nodes = surplus.min(most) / self.node_size * self.node_size;
            // The last node need not be full.
            let takes_all = surplus == stream.entries.len() && surplus <= most;
            surplus = if takes_all { surplus } else { surplus_nodes };
        }
        (0..surplus).for_each(|_| drop(stream.entries.pop_first()));
        surplus
    }
}

/// The number that an entry is given: of `ms-*` only the first part.
fn new_id(word: &Data) -> Result<(EntryId, bool), Stop> {
    match word.strip_suffix(b"-*") {
        Some(ms) => Ok((EntryId::read(ms, 0)?, false)),
        None => Ok((EntryId::read(word, 0)?, true)),
    }
}

fn add(turn: &mut Turn<'_>) -> Done {
    let (options, at) = Options::read(turn, true)?;
    let (key, fields) = (turn.key(), turn.words.get(at + 1..).unwrap_or_default());
    if fields.is_empty() || fields.len() % 2 == 1 {
        return error("wrong number of arguments for 'xadd' command");
    }
    let wanted = if &*turn.words[at] == b"*" { None } else { Some(new_id(&turn.words[at])?) };
    if wanted == Some((EntryId::default(), true)) {
        return error("The ID specified in XADD must be greater than 0-0");
    }
    if of(turn)?.is_none() && options.only_old {
        return Ok(Reply::Nil);
    }
    let now = turn.redis.now as u64;
    let stream = turn.edit_or_new::<Box<Stream>>(key)?;
    if stream.last == EntryId::MAX {
        return error("The stream has exhausted the last possible ID, unable to add more items");
    }
    let id = match wanted {
        None if now > stream.last.0 => Some(EntryId(now, 0)),
        None => stream.last.next(),
        Some((id, true)) => Some(id),
        Some((id, false)) if id.0 == stream.last.0 => stream.last.1.checked_add(1).map(|seq| EntryId(id.0, seq)),
        Some((id, false)) => Some(id),
    };
    let Some(id) = id.filter(|id| *id > stream.last) else {
        return error("The ID specified in XADD is equal or smaller than the target stream top item");
    };
    stream.entries.insert(id, fields.to_vec());
    (stream.last, stream.added) = (id, stream.added + 1);
    let cut = options.apply(stream);
    turn.changed(b't', "xadd", key);
    if cut > 0 {
        turn.notify(b't', "xtrim", key);
    }
    let db = turn.db();
    turn.redis.ready.push((db, key.clone()));
    Ok(id.into())
}

fn range(turn: &mut Turn<'_>, falls: bool) -> Done {
    let (from, to) = if falls { (3, 2) } else { (2, 3) };
    let (from, to) = (EntryId::limit(&turn.words[from], false)?, EntryId::limit(&turn.words[to], true)?);
    let mut count = usize::MAX;
    for option in turn.words[4..].chunks(2) {
        match option {
            [name, most] if super::turn::is(name, "COUNT") => count = number(most)?.max(0) as usize,
            _ => return syntax(),
        }
    }
    match of(turn)? {
        None => Ok(Reply::Array(Vec::new())),
        Some(_) if count == 0 => Ok(Reply::NoList),
        Some(stream) => Ok(Reply::Array(stream.range(from, to, falls, count))),
    }
}

/// The numbers of entries.
fn ids(words: &[Data]) -> Result<Vec<EntryId>, Stop> {
    words.iter().map(|word| EntryId::read(word, 0)).collect()
}

fn delete(turn: &mut Turn<'_>) -> Done {
    let (key, words) = (turn.key(), &turn.words[2..]);
    let Some(stream) = turn.edit::<Box<Stream>>(key)? else { return Ok(0usize.into()) };
    let mut deleted = 0usize;
    for id in ids(words)? {
        if stream.remove(id) {
            stream.deleted = stream.deleted.max(id);
            deleted += 1;
        }
    }
    if deleted > 0 {
        turn.changed(b't', "xdel", key);
    }
    Ok(deleted.into())
}

fn trim(turn: &mut Turn<'_>) -> Done {
    let (options, _) = Options::read(turn, false)?;
    let key = turn.key();
    let Some(stream) = turn.edit::<Box<Stream>>(key)? else { return Ok(0usize.into()) };
    let cut = options.apply(stream);
    if cut > 0 {
        turn.changed(b't', "xtrim", key);
    }
    Ok(cut.into())
}

fn set_id(turn: &mut Turn<'_>) -> Done {
    let (key, id) = (turn.key(), EntryId::read(&turn.words[2], 0)?);
    let (mut added, mut deleted) = (None, None);
    for option in turn.words[3..].chunks(2) {
        let [name, value] = option else { return syntax() };
        match &*name.text().to_uppercase() {
            "ENTRIESADDED" => match number(value)? {
                count @ 0.. => added = Some(count),
                _ => return error("entries_added must be positive"),
            },
            "MAXDELETEDID" => {
                let highest = EntryId::read(value, 0)?;
                if id < highest {
                    return error("The ID specified in XSETID is smaller than the provided max_deleted_entry_id");
                }
                deleted = Some(highest).filter(|id| *id != EntryId::default());
            }
            _ => return syntax(),
        }
    }
    let Some(stream) = turn.edit::<Box<Stream>>(key)? else { return error("no such key") };
    if stream.entries.last_key_value().is_some_and(|(last, _)| id < *last) {
        return error("The ID specified in XSETID is smaller than the target stream top item");
    }
    if !stream.entries.is_empty() && added.is_some_and(|added| (stream.entries.len() as i64) > added) {
        return error("The entries_added specified in XSETID is smaller than the target stream length");
    }
    stream.last = id;
    stream.added = added.unwrap_or(stream.added);
    stream.deleted = deleted.unwrap_or(stream.deleted);
    turn.notify(b't', "xsetid", key);
    Ok(Reply::ok())
}

impl VisitIds for Group {
    fn names(&mut self, visit: &mut dyn FnMut(Id<'_>)) {
        self.pending.values_mut().for_each(|pending| pending.consumer.names(visit));
        self.consumers.names(visit);
    }
}

impl VisitIds for Stream {
    fn names(&mut self, visit: &mut dyn FnMut(Id<'_>)) {
        self.entries.values_mut().flatten().for_each(|data| data.names(visit));
        self.groups.names(visit);
    }
}

impl Stream {
    /// The fields and values of each entry, the oldest first.
    pub(crate) fn contents(&self) -> impl Iterator<Item = &[Data]> {
        self.entries.values().map(Vec::as_slice)
    }

    /// Each group, with the number of entries that it has not acknowledged.
    pub(crate) fn backlogs(&self) -> impl Iterator<Item = (&Data, usize)> {
        let unread = |group: &Group| self.entries.keys().filter(|id| **id > group.last).count();
        self.groups.iter().map(move |(name, group)| (name, group.pending.len() + unread(group)))
    }
}

impl fmt::Display for Stream {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let entries = self.entries.values().map(|fields| {
            let pairs = fields.chunks(2).map(|pair| format!("{}: {:?}", pair[0].short(), pair[1].short()));
            format!("{{{}}}", pairs.collect::<Vec<_>>().join(", "))
        });
        write!(f, "[{}]", entries.collect::<Vec<_>>().join(", "))?;
        for (name, group) in &self.groups {
            write!(f, ", {} has {} not acknowledged", name.short(), group.pending.len())?;
        }
        Ok(())
    }
}
