//! The execution context of one command.

use super::numbers::{float, int};
use super::value::{Item, Kind, Value};
use super::{Redis, Reply, Seized};
use overtake_base::names::{Data, OwnerId};

/// A command that the server knows.
#[derive(Clone, Copy, Debug)]
pub(super) struct Spec {
    /// In small letters; a command with a word behind it as `xgroup|create`.
    pub name: &'static str,
    /// The number of words, or the negated minimum.
    pub arity: i8,
    /// Flags such as [`READS`] and [`WRITES`].
    pub is: u8,
    pub run: fn(&mut Turn<'_>) -> Done,
}

/// A command, as the tables have it: its name, how many words it has, what is true of it, what it does.
pub(super) const fn spec(name: &'static str, arity: i8, is: u8, run: fn(&mut Turn<'_>) -> Done) -> Spec {
    Spec { name, arity, is, run }
}

/// It reads data and changes none.
pub(super) const READS: u8 = 1;
/// It may change data.
pub(super) const WRITES: u8 = 2;
/// No script may call it.
pub(super) const NO_SCRIPT: u8 = 4;
/// No transaction may hold it.
pub(super) const NO_MULTI: u8 = 8;
/// It may have to wait.
pub(super) const WAITS: u8 = 16;
/// It is about the connection, and neither asks for the server's data nor changes it.
pub(super) const ASIDE: u8 = 32;

/// How a command ends.
pub(super) type Done = Result<Reply, Stop>;

/// Why there is no ordinary reply.
#[derive(Clone, Debug)]
pub(super) enum Stop {
    /// An error message.
    Error(Data),
    /// It has to wait for one of the keys.
    Waits(Wait),
}

/// What a connection waits for.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Wait {
    pub keys: Vec<Data>,
    /// The command, to be tried again when a key is there.
    pub command: Vec<Data>,
    /// When it gives up, in milliseconds of the server's clock.
    pub until: Option<i64>,
}

/// In what a command is carried out.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Within {
    /// It was sent by itself.
    Nothing,
    /// `EXEC`: nothing waits.
    Exec,
    /// A script: nothing waits, and some commands are not for scripts.
    Script,
}

/// An error of the general kind.
pub(super) fn error<T>(text: impl AsRef<str>) -> Result<T, Stop> {
    fails(&format!("ERR {}", text.as_ref()))
}

/// An error of a kind of its own.
pub(super) fn fails<T>(text: &str) -> Result<T, Stop> {
    Err(Stop::Error(text.into()))
}

/// The error for words that make no sense.
pub(super) fn syntax<T>() -> Result<T, Stop> {
    error("syntax error")
}

/// The error for a key that holds another kind of value.
pub(super) const WRONG_TYPE: &str = "WRONGTYPE Operation against a key holding the wrong kind of value";

/// A whole number.
pub(super) fn number(word: &[u8]) -> Result<i64, Stop> {
    int(word).map_or_else(|| error("value is not an integer or out of range"), Ok)
}

/// A number from 0 on.
pub(super) fn positive(word: &[u8]) -> Result<i64, Stop> {
    int(word).filter(|n| *n >= 0).map_or_else(|| error("value is out of range, must be positive"), Ok)
}

/// A number with a fraction.
pub(super) fn fraction(word: &[u8]) -> Result<f64, Stop> {
    float(word).map_or_else(|| error("value is not a valid float"), Ok)
}

/// Whether the word is that one, in whatever letters.
pub(super) fn is(word: &[u8], name: &str) -> bool {
    word.eq_ignore_ascii_case(name.as_bytes())
}

/// Options that are read one after another, with what stands behind them.
pub(super) struct Options<'a>(pub &'a [Data]);

impl<'a> Options<'a> {
    /// So many words behind an option.
    pub fn words<const N: usize>(&mut self) -> Result<&'a [Data; N], Stop> {
        let Some((taken, rest)) = self.0.split_first_chunk() else { return syntax() };
        self.0 = rest;
        Ok(taken)
    }

    /// The word behind an option.
    pub fn word(&mut self) -> Result<&'a Data, Stop> {
        self.words().map(|[word]| word)
    }
}

/// The options, in capitals.
impl Iterator for Options<'_> {
    type Item = String;

    fn next(&mut self) -> Option<String> {
        self.word().ok().map(|word| word.text().to_uppercase())
    }
}

/// The part of something of that length from `start` to `end`, both of which may count from its end.
pub(super) fn range(start: i64, end: i64, len: usize) -> std::ops::Range<usize> {
    let len = len as i64;
    let place = |at: i64| if at < 0 { at.saturating_add(len).max(0) } else { at };
    let (start, end) = (place(start), if end < 0 { end.saturating_add(len) } else { end.min(len - 1) });
    if start > end || start >= len { 0..0 } else { start as usize..end as usize + 1 }
}

/// A command's turn.
pub(super) struct Turn<'a> {
    pub redis: &'a mut Redis,
    /// The place of the connection.
    pub me: usize,
    /// The command with its arguments.
    pub words: &'a [Data],
    pub within: Within,
    /// The command has waited, and this key is there now.
    pub ready: Option<&'a Data>,
}

impl<'a> Turn<'a> {
    /// The number of the database.
    pub fn db(&self) -> usize {
        self.redis.connections[self.me].db.into()
    }

    /// The first argument; most often it is the key.
    pub fn key(&self) -> &'a Data {
        &self.words[1]
    }

    /// The command's name in small letters.
    pub fn name(&self) -> String {
        self.words[0].text().to_lowercase()
    }

    /// The error for words of which there are too few or too many.
    pub fn miscounted<T>(&self) -> Result<T, Stop> {
        error(format!("wrong number of arguments for '{}' command", self.name()))
    }

    pub fn item(&self, key: &Data) -> Option<&Item> {
        self.redis.databases[self.db()].get(key)
    }

    pub fn item_mut(&mut self, key: &Data) -> Option<&mut Item> {
        let db = self.db();
        self.redis.databases[db].get_mut(key)
    }

    /// Returns a key's value, if it has the type that the command expects.
    pub fn read<K: Kind>(&self, key: &Data) -> Result<Option<&K>, Stop> {
        match self.item(key) {
            None => Ok(None),
            Some(item) => K::of(&item.value).map_or_else(|| fails(WRONG_TYPE), |value| Ok(Some(value))),
        }
    }

    /// A copy of it; an empty one where there is no key.
    pub fn copy<K: Kind + Clone>(&self, key: &Data) -> Result<K, Stop> {
        Ok(self.read::<K>(key)?.cloned().unwrap_or_default())
    }

    /// The same, to be changed.
    pub fn edit<K: Kind>(&mut self, key: &Data) -> Result<Option<&mut K>, Stop> {
        match self.item_mut(key) {
            None => Ok(None),
            Some(item) => K::of_mut(&mut item.value).map_or_else(|| fails(WRONG_TYPE), |value| Ok(Some(value))),
        }
    }

    /// The same; where there is no key, there is now one that holds nothing.
    pub fn edit_or_new<K: Kind>(&mut self, key: &Data) -> Result<&mut K, Stop> {
        self.read::<K>(key)?;
        if self.item(key).is_none() {
            self.put(key, K::default().into(), None);
        }
        Ok(self.edit(key)?.expect("it is there"))
    }

    /// Removes elements from a key's value, and returns how many existed.
    pub fn take_out<K: Kind>(&mut self, class: u8, event: &str, take: fn(&mut K, &Data) -> bool) -> Done {
        let (key, parts) = (self.key(), &self.words[2..]);
        let Some(value) = self.edit::<K>(key)? else { return Ok(0usize.into()) };
        let taken = parts.iter().filter(|part| take(value, part)).count();
        if taken > 0 {
            self.changed(class, event, key);
        }
        Ok(taken.into())
    }

    /// Stores a result and returns its size. An empty result deletes the key.
    pub fn store(&mut self, key: &Data, value: impl Into<Value>, len: usize, (class, event): (u8, &str)) -> Done {
        if len == 0 {
            self.delete(key);
        } else {
            self.put(key, value.into(), None);
            self.changed(class, event, key);
        }
        Ok(len.into())
    }

    /// The process whose command it is.
    pub fn process(&self) -> OwnerId {
        self.redis.connections[self.me].of.0
    }

    /// Notes it where the key is another's.
    pub fn seizes(&mut self, key: &Data, how: &'static str) {
        let by = self.process();
        if let Some(from) = self.item(key).and_then(|item| item.holder).filter(|from| *from != by) {
            self.redis.seized = Some(Seized { key: key.clone(), from, by, how });
        }
    }

    /// Sets a key's value, without notifying its watchers.
    pub fn put(&mut self, key: &Data, value: Value, deadline: Option<i64>) {
        self.seizes(key, "overwritten");
        let db = self.db();
        self.redis.put(db, key, Item { value, deadline, holder: deadline.map(|_| self.process()) });
    }

    /// Removes a key, and returns whether it existed.
    pub fn remove(&mut self, key: &Data) -> bool {
        self.seizes(key, "deleted");
        let db = self.db();
        self.redis.remove(db, key)
    }

    /// Removes a key, and sends the notifications.
    pub fn delete(&mut self, key: &Data) -> bool {
        let removed = self.remove(key);
        if removed {
            self.notify(b'g', "del", key);
        }
        removed
    }

    /// Notifies the watchers and subscribers of a changed key, and removes the key if it is empty.
    pub fn changed(&mut self, class: u8, event: &str, key: &Data) {
        let db = self.db();
        self.redis.touched(db, key);
        self.notify(class, event, key);
        if self.item(key).is_some_and(|item| item.value.is_gone()) {
            self.redis.databases[db].remove(key);
            self.notify(b'g', "del", key);
        }
    }

    /// Sends a keyspace notification.
    pub fn notify(&mut self, class: u8, event: &str, key: &Data) {
        let db = self.db();
        self.redis.notify(class, event, db, key);
    }

    /// The first of the keys that holds something of that kind; of a command that has waited the one that is there now.
    pub fn first<'k, K: Kind>(&self, keys: &'k [Data]) -> Result<Option<&'k Data>, Stop> {
        for key in keys.iter().filter(|key| self.ready.is_none_or(|ready| ready == *key)) {
            match self.read::<K>(key) {
                Ok(Some(_)) => return Ok(Some(key)),
                Err(error) if self.ready.is_none() => return Err(error),
                _ => {}
            }
        }
        Ok(None)
    }

    /// The command waits for one of the keys; `empty` is the reply where nothing may wait.
    pub fn waits(&self, keys: &[Data], until: Option<i64>, empty: Reply) -> Done {
        match self.within {
            Within::Nothing => Err(Stop::Waits(Wait { keys: keys.to_vec(), command: self.words.to_vec(), until })),
            _ => Ok(empty),
        }
    }

    /// Returns the deadline of a command that blocks for this number of seconds. 0 means none.
    pub fn until(&self, seconds: &[u8]) -> Result<Option<i64>, Stop> {
        let Some(seconds) = float(seconds) else { return error("timeout is not a float or out of range") };
        let millis = (seconds * 1000.0).ceil();
        match millis {
            _ if millis > i64::MAX as f64 => error("timeout is out of range"),
            _ if millis < 0.0 => error("timeout is negative"),
            0.0 => Ok(None),
            _ => match self.redis.now.checked_add(millis as i64) {
                Some(until) => Ok(Some(until)),
                None => error("timeout is out of range"),
            },
        }
    }
}
