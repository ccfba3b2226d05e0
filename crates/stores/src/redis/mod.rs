//! A Redis server: each command takes effect as a whole, and nothing else does.
//!
//! Real clients use its wire protocol (`host`). Commands that a connection sends together arrive together, but other
//! connections' commands can run between them. A key expires in a step of its own. Without the shared clock, that step
//! and the timeout of a blocking command can occur at any moment.

mod acquisition;
mod admin;
mod as_server;
mod bits;
mod client;
mod command_table;
mod connection;
mod expiry;
mod handover;
mod hashes;
mod keys;
mod lists;
mod numbers;
mod pubsub;
mod records;
mod replica;
mod reply;
#[cfg(feature = "lua")]
mod script;
mod sequential;
mod service;
mod sets;
mod sort;
mod sorted;
mod stream;
mod strings;
mod transient;
mod turn;
mod unsupported;
mod value;
mod wording;
mod writes;

use std::collections::{BTreeMap, BTreeSet};

#[doc(hidden)]
pub use self::as_server::KIND;
pub use self::connection::{About, Connection};
use self::replica::{Databases, Replica};
pub use self::reply::{Reply, Score, list};
pub use self::service::{Ask, Inner, Progress, Request, Response};
pub use self::sorted::SortedSet;
pub use self::stream::Stream;
use self::transient::Transient;
pub use self::value::{Item, Value};
use super::Value as Stored;
use super::locks::Locks;
pub use super::seized::Seized;
use crate::shared_map::SharedMap;
use overtake_base::names::{Data, OwnerId, Text};
use overtake_base::time::Rng;
use overtake_base::{access_log as looks, glob};
use overtake_platform::environment::EPOCH;

/// A command with its arguments.
pub type Command = Vec<Data>;

/// A connection: the client, and which of its connections.
pub type ConnectionId = (OwnerId, u8);

/// How many databases there are.
const DATABASES: usize = 16;

/// A server.
///
/// ```
/// use overtake_stores::{Redis, redis::Reply};
///
/// let mut redis = Redis::default().with("stock", "3");
/// assert_eq!(redis.execute(&["DECR", "stock"]), Reply::Int(2));
/// assert_eq!(redis.get("stock").as_deref(), Some("2"));
/// ```
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Redis {
    databases: Databases,
    replica: Replica,
    /// Those of which the server has to know something, by client and number.
    connections: Vec<Connection>,
    /// Those that wait, in the order in which they have begun to.
    waiting: Vec<ConnectionId>,
    /// Keys for which somebody may have waited; empty when no command is carried out.
    ready: Vec<(usize, Data)>,
    /// Processes that are dead, or have come to their end.
    dead: Vec<OwnerId>,
    /// What the last request has taken from another process.
    seized: Option<Seized>,
    pub(super) locks: Locks,
    /// Connections that somebody wants to be closed; empty in worlds.
    killed: Vec<ConnectionId>,
    /// Settings that were changed, and those with which a replica begins.
    config: BTreeMap<Data, Data>,
    first_config: BTreeMap<Data, Data>,
    /// Scripts that it has seen, by their hashes.
    scripts: BTreeSet<[u8; 20]>,
    /// Milliseconds since 1970. They stand still in a world without the shared clock.
    now: i64,
    /// What it draws random numbers from; 0 for a server that always takes the first.
    seed: u64,
    transient: Transient,
}

impl Default for Redis {
    fn default() -> Self {
        Self {
            databases: Default::default(),
            replica: Replica::None,
            connections: Vec::new(),
            waiting: Vec::new(),
            ready: Vec::new(),
            dead: Vec::new(),
            seized: None,
            locks: Locks::default(),
            killed: Vec::new(),
            config: BTreeMap::new(),
            first_config: BTreeMap::new(),
            scripts: BTreeSet::new(),
            // As the clocks of programs.
            now: 1000 * EPOCH + 999,
            seed: 0,
            transient: Transient::default(),
        }
    }
}

impl Redis {
    /// The same with a string that is there from the start.
    #[must_use]
    pub fn with(mut self, key: &str, value: &str) -> Self {
        self.execute(&["SET", key, value]);
        self
    }

    /// Seeds the random choices of commands such as `SPOP` and `RANDOMKEY`, so that they vary between calls.
    #[must_use]
    pub fn with_seed(mut self, seed: u64) -> Self {
        self.seed = seed | 1 << 63;
        self
    }

    /// Executes a command as a client that sends nothing else.
    pub fn execute(&mut self, command: &[&str]) -> Reply {
        let command: Command = command.iter().map(|word| Data::from(*word)).collect();
        let of = (OwnerId::MAX, 0);
        let reply = self.command(of, &command).unwrap_or(Reply::NoList);
        self.close(of);
        reply
    }

    /// Returns the key that the last request took from another process.
    pub fn seized(&self) -> Option<&Seized> {
        self.seized.as_ref()
    }

    /// The string under a key.
    pub fn get(&self, key: &str) -> Option<String> {
        looks::key(Text::new(key));
        match &self.databases[0].get(key.as_bytes())?.value {
            Value::String(data) => Some(data.text().into_owned()),
            _ => None,
        }
    }

    /// Evaluates a command without changing the server, for use in properties.
    ///
    /// ```
    /// use overtake_stores::{Redis, redis::Reply};
    ///
    /// let mut redis = Redis::default();
    /// redis.execute(&["RPUSH", "queue", "job"]);
    /// assert_eq!(redis.ask(&["LLEN", "queue"]), Reply::Int(1));
    /// ```
    pub fn ask(&self, command: &[&str]) -> Reply {
        let is_of = |spec: &&turn::Spec| command[0].eq_ignore_ascii_case(spec.name);
        if let Some(key) = command.get(1).filter(|_| !admin::COMMANDS.iter().any(|spec| is_of(&spec))) {
            looks::key(Text::new(key));
        }
        self.clone().execute(command)
    }

    /// Returns all keys with their values and database numbers.
    pub fn items(&self) -> impl Iterator<Item = (usize, &Data, &Item)> {
        let databases = self.used_databases().iter().enumerate();
        databases.flat_map(|(db, items)| items.iter().map(move |(key, item)| (db, key, item)))
    }

    /// Those of the [items](Self::items) that have a deadline or unacknowledged entries.
    fn active_items(&self) -> impl Iterator<Item = (usize, &Data, &Item)> {
        let databases = self.used_databases().iter().enumerate();
        databases.flat_map(|(db, items)| items.active().into_iter().map(move |(key, item)| (db, key, item)))
    }

    /// The databases up to the last one that has a key. Most clients use only the first of the sixteen.
    fn used_databases(&self) -> &[SharedMap<Data, Item>] {
        let mut used = self.databases.as_slice();
        while let [earlier @ .., last] = used
            && last.is_empty()
        {
            used = earlier;
        }
        used
    }

    /// The time on its clock, in milliseconds since 1970.
    pub fn now(&self) -> i64 {
        self.now
    }

    /// Advances the clock, which expires keys and times out blocking commands.
    pub fn advance_to(&mut self, now: i64) {
        self.now = now;
        self.expire_due_keys();
        self.time_out_until(now);
    }

    pub(super) fn follow_clock(&mut self) {
        self.transient.follows_clock = true;
    }

    /// The next instant at which a blocking command times out.
    pub(super) fn next_timeout(&self) -> Option<i64> {
        self.timeouts().map(|(_, until)| until).filter(|until| *until > self.now).min()
    }

    /// Like [`advance_to`](Self::advance_to), but leaves the keys that are due, and the commands that time out in this
    /// very instant. Each ends in a step of its own, which other steps of the instant can precede.
    pub(super) fn set_time(&mut self, now: i64) {
        self.now = now;
        self.time_out_until(now - 1);
    }

    /// The blocked connections that have a timeout, in the order in which they began to wait, and when it ends.
    fn timeouts(&self) -> impl Iterator<Item = (ConnectionId, i64)> {
        self.waiting.iter().filter_map(|of| {
            let connection = self.connections.iter().find(|connection| connection.of == *of)?;
            Some((*of, connection.waits.as_ref()?.until?))
        })
    }

    /// Whether the connection's blocking command can time out now. Without a clock it can at any moment.
    fn may_time_out(&self, of: ConnectionId) -> bool {
        !self.transient.follows_clock || self.timeouts().any(|(other, until)| other == of && until <= self.now)
    }

    fn time_out_until(&mut self, last: i64) {
        let due: Vec<_> = self.timeouts().filter(|(_, until)| *until <= last).collect();
        due.into_iter().for_each(|(of, _)| self.time_out(of));
    }

    fn expire(&mut self, db: usize, key: &Data) {
        let deadline = self.databases[db].get(key).and_then(|item| item.deadline);
        if self.remove(db, key) {
            self.expires_at_replica(db, key, deadline.unwrap_or(i64::MIN));
            self.notify(b'x', "expired", db, key);
        }
    }

    /// Removes a key; answers whether it was there.
    fn remove(&mut self, db: usize, key: &Data) -> bool {
        let Some(entry) = self.databases[db].remove(key) else { return false };
        self.touched(db, key);
        self.is_over(db, key, &entry.value);
        true
    }

    /// Strings as values that may be changed or left out.
    pub(super) fn retain(&mut self, keep: &mut dyn FnMut(&mut Stored) -> bool) {
        // There are other keys of the same kind, too.
        let other = |(key, item): (&Data, &Item)| (format!("{}-2", key.text()).into_bytes().into(), item.clone());
        let own = self.databases[0].iter().map(|(key, item)| (key.clone(), item.clone()));
        let mut items: BTreeMap<Data, Item> = own.chain(self.databases[0].iter().map(other)).collect();
        self.transient.deadlines = None;
        items.retain(|_, item| {
            let Value::String(data) = &mut item.value else { return keep(&mut Stored::Null) };
            let mut value = Stored::Text(Text::from_bytes(data));
            let is_kept = keep(&mut value);
            match value {
                Stored::Text(changed) => *data = changed.to_bytes().into(),
                Stored::Int(number) => *data = number.into(),
                _ => {}
            }
            is_kept
        });
        self.databases[0] = items.into_iter().collect();
    }

    /// Changes what [`retain`](Self::retain) leaves alone: whether keys expire, and how many elements they have.
    pub(super) fn shuffle(&mut self, rng: &mut Rng) {
        self.transient.deadlines = None;
        for (db, key) in self.items().map(|(db, key, _)| (db, key.clone())).collect::<Vec<_>>() {
            let item = self.databases[db].get_mut(&key).expect("it was listed");
            if rng.chance(0.25) {
                item.deadline = if item.deadline.is_some() { None } else { Some(self.now + 60_000) };
            }
            let other = |data: &Data| Data::from([&data[..], b"-2"].concat());
            match &mut item.value {
                _ if rng.chance(0.5) => {}
                Value::List(items) => items.extend(items.clone()),
                Value::Set(members) => members.extend(members.iter().map(other).collect::<Vec<_>>()),
                Value::Hash(fields) if rng.chance(0.5) => fields.values_mut().for_each(|it| *it = (-1i64).into()),
                Value::Hash(fields) => fields.extend(fields.clone().into_iter().map(|(name, it)| (other(&name), it))),
                Value::Sorted(set) => {
                    let members: Vec<_> = set.iter().map(|(score, member)| (other(member), score)).collect();
                    members.into_iter().for_each(|(member, score)| set.insert(member, score));
                }
                Value::String(_) | Value::Stream(_) => {}
            }
        }
    }

    /// Sets what a key holds. Who watches it is not told.
    fn put(&mut self, db: usize, key: &Data, item: Item) {
        if let Some(deadline) = item.deadline {
            self.index_deadline(key, deadline);
        }
        match self.databases[db].insert(key.clone(), item) {
            None => {
                self.ready.push((db, key.clone()));
                self.transient.created.extend(self.locks.is_tracked().then(|| (db, key.clone())));
                self.notify(b'n', "new", db, key);
            }
            Some(before) => self.is_over(db, key, &before.value),
        }
    }

    /// Groups that wait for more of a stream do so in vain.
    fn is_over(&mut self, db: usize, key: &Data, item: &Item) {
        let waits = |connection: &Connection| {
            connection.waits.as_ref().is_some_and(|wait| wait.command[0].eq_ignore_ascii_case(b"XREADGROUP"))
        };
        if matches!(item.value, Value::Stream(_)) && self.connections.iter().any(waits) {
            self.ready.push((db, key.clone()));
        }
    }

    /// A number below `n`, which is not 0.
    fn draw(&mut self, n: usize) -> usize {
        if self.seed == 0 {
            return 0;
        }
        // Xorshift.
        self.seed ^= self.seed << 13;
        self.seed ^= self.seed >> 7;
        self.seed ^= self.seed << 17;
        (self.seed >> 11) as usize % n
    }
}
