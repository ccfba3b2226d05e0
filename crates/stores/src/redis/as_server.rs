//! Independent Redis servers as one [`Server`].

use std::hash::{Hash, Hasher};

use overtake_base::access_log::Named;
use overtake_base::fault::Fault;
use overtake_base::names::{Data, OwnerId};
use overtake_base::record::Record;
use overtake_base::time::Rng;
use overtake_recipes::StoreError;

use super::connection::Connection;
use super::records::{contents, place, record_name, records};
use super::{Ask, DATABASES, Inner, Item, Progress, Redis, Request, Response, Seized, list};
use crate::StoredValue;
use crate::server::{Deadline, Endpoint, Features, Kind, Profile, RecordNames, Served, Server, Writes, absent};
use crate::shared_map::SharedMap;

#[doc(hidden)]
pub static KIND: Kind = Kind {
    name: "redis",
    title: "Redis",
    noun: "Redis",
    builder: "`.redis()`",
    faults: &[Fault::KeyExpiry, Fault::NodeLoss],
    profile: Profile { has_keys: true, fails_over: true, ..Profile::SIMULATED },
    endpoint: Some(Endpoint {
        advertised: 954..=988,
        default_port: 6379,
        members: 1,
        url: |address| format!("redis://{address}"),
        variable: "REDIS_URLS",
        first_variable: Some("REDIS_URL"),
        settings: &[],
        instances: Some("independent servers"),
        wording: super::wording::WORDING,
    }),
    create: Some(|| Box::new(vec![Redis::default()])),
};

/// The index of a server, a database, and a key in it.
type Key = (u8, u8, Data);

fn databases(servers: &[Redis]) -> impl Iterator<Item = &SharedMap<Data, Item>> {
    servers.iter().flat_map(Redis::used_databases)
}

impl Server for Vec<Redis> {
    type Request = Request;
    type Reply = Response;
    type Progress = Progress;
    /// With the index of its server.
    type Event = (u8, Inner);
    type Expiring = Key;

    const KIND: &'static Kind = &KIND;

    fn instances(&self) -> usize {
        self.len()
    }

    fn deploy(&mut self, instances: Option<usize>) {
        self.resize_with(instances.unwrap_or(self.len()), Redis::default);
    }

    fn enable(&mut self, features: Features) {
        self.iter_mut().filter(|_| features.locks).for_each(|redis| redis.locks.track());
        if features.replica {
            *self = self.drain(..).map(Redis::with_replica).collect();
        }
    }

    fn has_replica(&self) -> bool {
        self.iter().any(Redis::has_replica)
    }

    fn normalise(&mut self) {
        self.iter_mut().for_each(Redis::normalise);
    }

    fn describe_request(request: &Request) -> String {
        request.to_string()
    }

    fn describe_reply(replies: &Response) -> String {
        struct Replies<'a>(&'a Response);

        impl std::fmt::Display for Replies<'_> {
            fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
                list(f, self.0)
            }
        }

        Replies(replies).to_string()
    }

    fn outlives_its_caller(request: &Request) -> bool {
        request.outlives_its_caller()
    }

    fn may_block(_: &Request) -> bool {
        true
    }

    fn instance(request: &Request) -> u8 {
        request.server
    }

    fn data_requests(request: &Request) -> usize {
        request.requests()
    }

    fn only_closes(request: &Request) -> bool {
        matches!(request.ask, Ask::Close { .. })
    }

    fn was_implicit(request: &Request) -> bool {
        matches!(&request.ask, Ask::Commands(all) if all.iter().all(|command| Redis::name_of(command) == Some("info")))
    }

    fn hash_operation(request: &Request, mut hasher: &mut dyn Hasher) {
        match &request.ask {
            Ask::Commands(commands) => commands.iter().for_each(|command| command.first().hash(&mut hasher)),
            _ => request.outlives_its_caller().hash(&mut hasher),
        }
    }

    fn take_strings(request: &Request, sink: &mut dyn Hasher) -> Option<Request> {
        let mut request = request.clone();
        if let Ask::Commands(commands) = &mut request.ask {
            // The name of a command is structure.
            let arguments = commands.iter_mut().flat_map(|command| command.iter_mut().skip(1));
            arguments.for_each(|argument| sink.write(std::mem::take(argument).short().as_bytes()));
        }
        Some(request)
    }

    fn serve(&mut self, caller: OwnerId, request: &Request, progress: Option<&Progress>) -> Served<Response, Progress> {
        self.get_mut(usize::from(request.server)).unwrap_or_else(|| absent(&KIND)).serve(caller, request, progress)
    }

    fn serve_at_once(&mut self, caller: OwnerId, request: &Request) -> Option<Result<Response, StoreError>> {
        if !matches!(&request.ask, Ask::Commands(all) if !all.iter().any(|command| Redis::may_wait(command))) {
            return None;
        }
        match self.get_mut(usize::from(request.server))?.serve_commands(caller, request, None, false) {
            Served::Done(result) => Some(result),
            Served::Going(_) | Served::Waits => unreachable!("none of the commands waits"),
        }
    }

    fn expect_late_calls(&mut self, caller: OwnerId, request: &Request, late: &[&Request]) {
        if let Some(redis) = self.get_mut(usize::from(request.server)) {
            redis.expect_late_calls(caller, request, late);
        }
    }

    /// In the other way, every unordered list in the reply is reversed.
    fn finish_way(&mut self, way: u8, _: &Self, request: &Request, reply: Option<&mut Response>) -> u8 {
        let mut varies = false;
        request.each_unordered(reply.map_or(&mut [], |replies| replies), &mut |list| {
            varies |= list.len() > 1;
            if way > 0 {
                list.reverse();
            }
        });
        varies.into()
    }

    fn died(&mut self, client: OwnerId) {
        self.iter_mut().for_each(|redis| redis.died(client));
    }

    fn ended(&mut self, client: OwnerId) {
        self.iter_mut().for_each(|redis| redis.ended(client));
    }

    fn is_unobserved(&self, client: OwnerId) -> bool {
        let is_idle = |it: &Connection| it.of.0 != client || it.subscriptions() == 0 && it.waits.is_none();
        self.iter().all(|redis| !redis.has_replica() && redis.connections.iter().all(is_idle))
    }

    fn forget_clients(&mut self) {
        self.iter_mut().for_each(Redis::forget_clients);
    }

    fn events(&self) -> Vec<(u8, Inner)> {
        self.iter().zip(0..).flat_map(|(redis, at)| redis.inner().into_iter().map(move |event| (at, event))).collect()
    }

    fn fault((_, event): &(u8, Inner)) -> Option<Fault> {
        Redis::fault(event)
    }

    fn take(&mut self, (server, event): &(u8, Inner)) {
        self[usize::from(*server)].take(event);
    }

    fn describe_event(&self, (server, event): &(u8, Inner)) -> String {
        self[usize::from(*server)].describe(event) + &place(self, (*server).into())
    }

    fn left_by(&self, (server, event): &(u8, Inner)) -> Option<OwnerId> {
        self[usize::from(*server)].left_by(event)
    }

    fn start_clock(&mut self, _: i64) {
        self.iter_mut().for_each(Redis::follow_clock);
    }

    fn stop_clock(&mut self, start: i64) {
        self.iter_mut().for_each(|redis| redis.stop_clock(start));
    }

    fn set_time(&mut self, now: i64) {
        self.iter_mut().for_each(|redis| redis.set_time(now));
    }

    fn advance_own_clock(&mut self, millis: i64) {
        self.iter_mut().for_each(|redis| redis.advance_to(redis.now() + millis));
    }

    fn deadlines(&self) -> Vec<Deadline<Key>> {
        let mut deadlines = Vec::new();
        for (server, redis) in self.iter().enumerate() {
            for (database, key, item) in redis.active_items() {
                let Some(last) = item.deadline else { continue };
                // A key lives through the last millisecond of its TTL.
                let deadline = Deadline::at(last.saturating_add(1), (server as u8, database as u8, key.clone()));
                let holder = item.holder.filter(|it| *it != OwnerId::MAX);
                deadlines.push(Deadline { holder, is_lease: true, ..deadline });
            }
        }
        deadlines
    }

    fn expire(&mut self, (server, database, key): &Key) {
        self[usize::from(*server)].take(&Inner::Expires(*database, key.clone()));
    }

    fn describe_expiring(&self, (server, _, key): &Key) -> String {
        key.short() + &place(self, (*server).into())
    }

    fn next_timeout(&self) -> Option<i64> {
        self.iter().filter_map(Redis::next_timeout).min()
    }

    fn numbers(&self, until: i64) -> Vec<i64> {
        let mut numbers = Vec::new();
        databases(self).for_each(|items| items.numbers(until, &mut numbers));
        numbers
    }

    fn records(&self, names: RecordNames<'_>, now: i64) -> Vec<Record> {
        records(self, names.ignored, now)
    }

    fn contents(&self) -> Vec<(String, String)> {
        contents(self)
    }

    fn differences(&self, other: &Self) -> Option<[Self; 2]> {
        databases(self).chain(databases(other)).find(|items| items.is_large())?;
        let [mut own, mut other] = [self.clone(), other.clone()];
        let pairs = own.iter_mut().zip(&mut other).flat_map(|(a, b)| a.databases.iter_mut().zip(&mut b.databases));
        for (own, other) in pairs.filter(|(own, other)| own.is_large() || other.is_large()) {
            [*own, *other] = own.differences(other);
        }
        Some([own, other])
    }

    fn summarised_bytes(&self) -> usize {
        databases(self).map(SharedMap::summarised_bytes).sum()
    }

    fn hash_data(&self, mut hasher: &mut dyn Hasher) {
        for (server, redis) in self.iter().enumerate() {
            for (database, items) in redis.used_databases().iter().enumerate().filter(|(_, items)| !items.is_empty()) {
                (server * DATABASES + database, items.summary().data_print).hash(&mut hasher);
            }
        }
    }

    fn track_writes(&mut self) {
        self.iter_mut().for_each(Redis::track_writes);
    }

    fn writes(&mut self, _: &Self, _: &Request, _: Option<&Response>, names: RecordNames<'_>) -> Writes {
        let mut writes = Writes::default();
        for server in 0..self.len() {
            let keys = self[server].take_writes();
            writes.extend(keys, |(database, key)| record_name(self, server, database, names.ignored.data(&key)));
        }
        writes
    }

    fn has(&self, item: &Named) -> bool {
        let Named::Key(key) = item else { return false };
        databases(self).any(|items| items.get(&key.to_bytes()[..]).is_some())
    }

    fn retain(&mut self, keep: &mut dyn FnMut(&mut StoredValue) -> bool) {
        self.iter_mut().for_each(|redis| redis.retain(keep));
    }

    fn shuffle(&mut self, rng: &mut Rng) {
        self.iter_mut().for_each(|redis| redis.shuffle(rng));
    }

    fn has_held_key(&self) -> bool {
        self.iter().flat_map(Redis::active_items).any(|(.., item)| item.holder.is_some())
    }

    fn seized(&self) -> Option<&Seized> {
        self.iter().find_map(Redis::seized)
    }

    fn is_lock(&self, key: &Data) -> bool {
        self.iter().any(|redis| redis.locks.contains(key))
    }
}
