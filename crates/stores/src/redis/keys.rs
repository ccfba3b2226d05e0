//! Keys, whatever they hold.

use std::hash::{Hash, Hasher};

use rustc_hash::FxHasher;

use super::glob::matches;
use super::numbers::int;
use super::turn::{Done, Options, READS, Spec, Stop, Turn, WRITES, error, number, spec, syntax};
use super::value::{Item, Kind, Value};
use super::{DATABASES, Reply, sort, strings};
use overtake_base::names::Data;

pub(super) const COMMANDS: &[Spec] = &[
    spec("del", -2, WRITES, delete),
    spec("unlink", -2, WRITES, delete),
    spec("exists", -2, READS, exist),
    spec("touch", -2, READS, exist),
    spec("type", 2, READS, kind),
    spec("keys", 2, READS, keys),
    spec("scan", -2, READS, scan_keys),
    spec("randomkey", 1, READS, random),
    spec("rename", 3, WRITES, |turn| rename(turn, false)),
    spec("renamenx", 3, WRITES, |turn| rename(turn, true)),
    spec("copy", -3, WRITES, copy),
    spec("move", 3, WRITES, move_away),
    spec("sort", -2, WRITES, sort::sort),
    spec("sort_ro", -2, READS, sort::sort),
    spec("object|encoding", 3, READS, encoding),
    spec("object|refcount", 3, READS, |turn| about(turn, |_| Reply::Int(1))),
    spec("object|idletime", 3, READS, |turn| about(turn, |_| Reply::Int(0))),
    spec("object|freq", 3, READS, frequency),
];

fn delete(turn: &mut Turn<'_>) -> Done {
    Ok(turn.words[1..].iter().filter(|key| turn.delete(key)).count().into())
}

fn exist(turn: &mut Turn<'_>) -> Done {
    Ok(turn.words[1..].iter().filter(|key| turn.item(key).is_some()).count().into())
}

fn kind(turn: &mut Turn<'_>) -> Done {
    Ok(Reply::Status(turn.item(turn.key()).map_or("none", |item| item.value.kind()).into()))
}

fn keys(turn: &mut Turn<'_>) -> Done {
    let keys = turn.redis.databases[turn.db()].keys();
    Ok(Reply::list(keys.filter(|key| &**turn.key() == b"*" || matches(turn.key(), key))))
}

fn random(turn: &mut Turn<'_>) -> Done {
    let db = turn.db();
    let len = turn.redis.databases[db].len();
    let at = if len == 0 { 0 } else { turn.redis.draw(len) };
    Ok(turn.redis.databases[db].keys().nth(at).into())
}

/// The database of that number.
pub(super) fn database(word: &Data) -> Result<usize, Stop> {
    match usize::try_from(number(word)?) {
        Ok(db) if db < DATABASES => Ok(db),
        _ => error("DB index is out of range"),
    }
}

/// Puts an item under a key of a database, and says so in both places.
fn place(turn: &mut Turn<'_>, item: Item, db: usize, key: &Data, event: &str) {
    turn.redis.put(db, key, item);
    turn.redis.touched(db, key);
    turn.redis.notify(b'g', event, db, key);
}

fn rename(turn: &mut Turn<'_>, only_new: bool) -> Done {
    let [_, from, to] = turn.words else { unreachable!("its arity is 3") };
    let Some(item) = turn.item(from).cloned() else { return error("no such key") };
    if from == to || only_new && turn.item(to).is_some() {
        return Ok(if only_new { false.into() } else { Reply::ok() });
    }
    turn.remove(from);
    turn.remove(to);
    turn.notify(b'g', "rename_from", from);
    place(turn, item, turn.db(), to, "rename_to");
    Ok(if only_new { true.into() } else { Reply::ok() })
}

fn copy(turn: &mut Turn<'_>) -> Done {
    let (from, to, mut db, mut replaces) = (&turn.words[1], &turn.words[2], turn.db(), false);
    let mut options = Options(&turn.words[3..]);
    while let Some(option) = options.next() {
        match &*option {
            "REPLACE" => replaces = true,
            "DB" => db = database(options.word()?)?,
            _ => return syntax(),
        }
    }
    if db == turn.db() && from == to {
        return error("source and destination objects are the same");
    }
    let Some(item) = turn.item(from).cloned() else { return Ok(false.into()) };
    if turn.redis.databases[db].contains_key(to) {
        if !replaces {
            return Ok(false.into());
        }
        turn.redis.databases[db].remove(to);
    }
    place(turn, item, db, to, "copy_to");
    Ok(true.into())
}

fn move_away(turn: &mut Turn<'_>) -> Done {
    let (key, db) = (turn.key(), database(&turn.words[2])?);
    if db == turn.db() {
        return error("source and destination objects are the same");
    }
    let Some(item) = turn.item(key).cloned() else { return Ok(false.into()) };
    if turn.redis.databases[db].contains_key(key) {
        return Ok(false.into());
    }
    turn.remove(key);
    turn.notify(b'g', "move_from", key);
    place(turn, item, db, key, "move_to");
    Ok(true.into())
}

fn about(turn: &mut Turn<'_>, tell: fn(&Item) -> Reply) -> Done {
    Ok(turn.item(&turn.words[2]).map_or(Reply::Nil, tell))
}

fn frequency(turn: &mut Turn<'_>) -> Done {
    match turn.item(&turn.words[2]) {
        None => Ok(Reply::Nil),
        Some(_) => error(
            "An LFU maxmemory policy is not selected, access frequency not tracked. Please note that when switching between \
             policies at runtime LRU and LFU data will take some time to adjust.",
        ),
    }
}

/// How a real server would keep the value that has grown to what it is.
fn encoding(turn: &mut Turn<'_>) -> Done {
    let most = |name: &str| turn.redis.setting(name) as usize;
    // Whether it is small, as settings of that kind have it.
    let is_small = |kind: &str, count: usize, longest: Option<usize>| {
        count <= most(&format!("{kind}-max-listpack-entries"))
            && longest <= Some(most(&format!("{kind}-max-listpack-value")))
    };
    let Some(item) = turn.item(&turn.words[2]) else { return Ok(Reply::Nil) };
    Ok(Reply::text(match &item.value {
        Value::String(data) => strings::encoding(data),
        Value::List(_) => "quicklist",
        Value::Set(set) => {
            match set.len() <= most("set-max-intset-entries") && set.iter().all(|it| int(it).is_some()) {
                true => "intset",
                false => "hashtable",
            }
        }
        Value::Hash(fields) => {
            let longest = fields.iter().map(|(field, value)| field.len().max(value.len())).max();
            if is_small("hash", fields.len(), longest) { "listpack" } else { "hashtable" }
        }
        Value::Sorted(set) => {
            let longest = set.iter().map(|(_, data)| data.len()).max();
            if is_small("zset", set.len(), longest) { "listpack" } else { "skiplist" }
        }
        Value::Stream(_) => "stream",
    }))
}

fn scan_keys(turn: &mut Turn<'_>) -> Done {
    let wants = Scan::read(cursor(&turn.words[1])?, &turn.words[2..], true)?;
    let items = turn.redis.databases[turn.db()].iter();
    let is_kind = |item: &Item| wants.kind.is_none_or(|kind| kind.eq_ignore_ascii_case(item.value.kind().as_bytes()));
    let (next, found) = wants.part(items.map(|(key, item)| (key, is_kind(item))).collect());
    let found = found.into_iter().filter(|(_, is_kind)| *is_kind).map(|(key, _)| key);
    Ok(Reply::Array(vec![Reply::Bulk(next.to_string().into()), Reply::list(found)]))
}

/// Where a walk goes on.
fn cursor(word: &Data) -> Result<u64, Stop> {
    let cursor = std::str::from_utf8(word).ok().and_then(|text| text.parse().ok());
    cursor.map_or_else(|| error("invalid cursor"), Ok)
}

/// Names, each with what is told of it.
type Told<'k> = Vec<(&'k Data, Vec<Reply>)>;

/// One step of a walk through many names. What is there all the time is met.
///
/// Where there are no more names than asked for, all are told at once.
pub(super) struct Scan<'a> {
    cursor: u64,
    count: usize,
    pattern: Option<&'a Data>,
    kind: Option<&'a Data>,
}

impl<'a> Scan<'a> {
    /// The words behind the cursor.
    fn read(cursor: u64, words: &'a [Data], of_keys: bool) -> Result<Self, Stop> {
        let mut scan = Self { cursor, count: 10, pattern: None, kind: None };
        let mut options = Options(words);
        while let Some(option) = options.next() {
            let value = options.word()?;
            match &*option {
                "MATCH" => scan.pattern = Some(value).filter(|pattern| &***pattern != b"*"),
                "TYPE" if of_keys => scan.kind = Some(value),
                "COUNT" => match number(value)? {
                    count @ 1.. => scan.count = count as usize,
                    _ => return syntax(),
                },
                _ => return syntax(),
            }
        }
        Ok(scan)
    }

    /// One step of a scan over a key's elements.
    pub fn of_key<K: Kind>(turn: &Turn<'_>, items: fn(&K) -> Told<'_>) -> Done {
        let cursor = cursor(&turn.words[2])?;
        let (next, found) = match turn.read::<K>(turn.key())? {
            Some(value) => Scan::read(cursor, &turn.words[3..], false)?.part(items(value)),
            None => (0, Vec::new()),
        };
        let found = found.into_iter().flat_map(|(_, told)| told).collect();
        Ok(Reply::Array(vec![Reply::Bulk(next.to_string().into()), Reply::Array(found)]))
    }

    /// The next cursor, and what was found.
    fn part<'k, T>(&self, items: Vec<(&'k Data, T)>) -> (u64, Vec<(&'k Data, T)>) {
        let fits = |name: &Data| self.pattern.is_none_or(|pattern| matches(pattern, name));
        if self.cursor == 0 && items.len() <= self.count {
            return (0, items.into_iter().filter(|(name, _)| fits(name)).collect());
        }
        // In the order of hashes: names that come and go do not move the others.
        let place = |name: &Data| {
            let mut hasher = FxHasher::default();
            name.hash(&mut hasher);
            hasher.finish() >> 16
        };
        let mut items: Vec<_> = items.into_iter().map(|(name, item)| (place(name), name, item)).collect();
        items.retain(|(place, ..)| *place >= self.cursor);
        items.sort_by_key(|(place, ..)| *place);
        let next = items.get(self.count).map_or(0, |(place, ..)| *place);
        let part = items.into_iter().take_while(|(place, ..)| next == 0 || *place < next);
        (next, part.map(|(_, name, item)| (name, item)).filter(|(name, _)| fits(name)).collect())
    }
}
