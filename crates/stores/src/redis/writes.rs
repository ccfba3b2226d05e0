//! Tracks which keys a step writes, and which of those writes are blind.

use super::Redis;
use super::turn::Within;
use overtake_base::footprints::Writes;
use overtake_base::names::Data;

/// A database and a key in it.
pub(crate) type Key = (usize, Data);

fn has_option(words: &[Data], options: &[&str]) -> bool {
    words.iter().any(|word| options.iter().any(|option| word.eq_ignore_ascii_case(option.as_bytes())))
}

/// The keys whose value, or some of whose fields, the command replaces or removes without a condition.
fn overwritten<'a>(name: &str, arguments: &'a [Data]) -> Vec<&'a Data> {
    let options = |from: usize| arguments.get(from..).unwrap_or_default();
    let is_blind = match name {
        "MSET" => return arguments.iter().step_by(2).collect(),
        "DEL" | "UNLINK" => return arguments.iter().collect(),
        "SET" => !has_option(options(2), &["NX"]),
        "ZADD" => {
            let count = options(1).iter().take_while(|word| word.text().parse::<f64>().is_err()).count();
            !has_option(&options(1)[..count], &["NX", "GT", "LT", "INCR"])
        }
        _ => matches!(name, "SETEX" | "PSETEX" | "GETSET" | "HSET" | "HMSET" | "HDEL"),
    };
    arguments.first().filter(|_| is_blind).into_iter().collect()
}

/// The keys in which the command changes something only if that is there.
fn sought<'a>(name: &str, arguments: &'a [Data]) -> &'a [Data] {
    let needs_it = match name {
        "DEL" | "UNLINK" => return arguments,
        "SET" => has_option(arguments.get(2..).unwrap_or_default(), &["XX"]),
        "EXPIRE" | "PEXPIRE" | "EXPIREAT" | "PEXPIREAT" => true,
        _ => matches!(name, "GETDEL" | "HDEL" | "SREM" | "ZREM" | "LREM"),
    };
    &arguments[..arguments.len().min(needs_it.into())]
}

impl Redis {
    /// Starts to note which keys are written, even with the value that they have.
    pub(crate) fn track_writes(&mut self) {
        self.transient.writes = Some(Box::default());
    }

    pub(super) fn note_write(&mut self, db: usize, key: &Data) {
        self.transient.writes.iter_mut().for_each(|writes| writes.accepted.push((db, key.clone())));
    }

    /// Notes a command that a connection is about to execute. A script is assumed to test what it overwrites.
    pub(super) fn note_command(&mut self, connection: usize, command: &[Data], within: Within) {
        let (Some(writes), [name, arguments @ ..]) = (&mut self.transient.writes, command) else { return };
        let (name, db) = (name.text().to_ascii_uppercase(), usize::from(self.connections[connection].db));
        if !matches!(within, Within::Script) {
            writes.blind.extend(overwritten(&name, arguments).into_iter().map(|key| (db, key.clone())));
        }
        writes.sought.extend(sought(&name, arguments).iter().map(|key| (db, key.clone())));
    }

    /// Ends the tracking.
    pub(crate) fn take_writes(&mut self) -> Writes<Key> {
        *self.transient.writes.take().unwrap_or_default()
    }
}
