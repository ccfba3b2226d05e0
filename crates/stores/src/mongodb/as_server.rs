//! The document store as a [`Server`].

use std::hash::{Hash, Hasher};

use overtake_base::access_log::{self, Named};
use overtake_base::fault::Fault;
use overtake_base::names::OwnerId;
use overtake_base::record::{ANY_ID, Life, Record};
use overtake_recipes::client::stores::Texts;
use rustc_hash::FxHashMap;

use super::options::Command;
use super::ttl::TTL_MONITOR_PERIOD;
use super::{Documents, Inner, Progress, Request, Response, describe, writes};
use crate::Value;
use crate::server::{Deadline, Endpoint, Kind, Profile, RecordNames, Served, Server, Wording, Writes};
use crate::value::{shape, short};

#[doc(hidden)]
pub static KIND: Kind = Kind {
    name: "mongodb",
    title: "MongoDB",
    noun: "a document store",
    builder: "`.documents(…)`, or `.mongodb()` for production code,",
    faults: &[Fault::NodeLoss],
    profile: Profile::SIMULATED,
    endpoint: Some(Endpoint {
        advertised: 834..=834,
        default_port: 27017,
        members: 1,
        url: |address| format!("mongodb://{address}/?directConnection=true"),
        variable: "MONGODB_URI",
        first_variable: None,
        settings: &[],
        instances: None,
        wording: Wording::PLAIN,
    }),
    create: Some(|| Box::new(Documents::default())),
};

/// A collection and an `_id`.
type Place = (&'static str, Value);

impl Server for Documents {
    type Request = Request;
    type Reply = Response;
    type Progress = Progress;
    type Event = Inner;
    type Expiring = Place;

    const KIND: &'static Kind = &KIND;

    fn deploy(&mut self, _: Option<usize>) {
        *self = std::mem::take(self).for_machines();
    }

    fn has_replica(&self) -> bool {
        Self::has_replica(self)
    }

    fn describe_request(request: &Request) -> String {
        describe::request(request)
    }

    fn describe_reply(reply: &Response) -> String {
        describe::response(reply)
    }

    fn outlives_its_caller(request: &Request) -> bool {
        Command::new(request).is_write()
    }

    fn was_implicit(request: &Request) -> bool {
        Command::new(request).only_declares_schema()
    }

    fn without_options(request: &Request) -> Request {
        Command::new(request).request.into_owned()
    }

    /// The names of fields and collections may hold a date too, and they are no texts, so nothing is left.
    fn take_strings(request: &Request, mut sink: &mut dyn Hasher) -> Option<Request> {
        request.clone().map(&mut |text| text.short()).hash(&mut sink);
        None
    }

    fn serve(&mut self, caller: OwnerId, request: &Request, progress: Option<&Progress>) -> Served<Response, Progress> {
        Self::serve(self, caller, request, progress)
    }

    fn yields(progress: &Progress) -> bool {
        progress.yields()
    }

    /// In the other way, a new document gets a lower id than all earlier ones.
    fn select_way(&mut self, way: u8) {
        self.draw_low_ids(way > 0);
    }

    fn finish_way(&mut self, _: u8, before: &Self, _: &Request, _: Option<&mut Response>) -> u8 {
        self.draw_low_ids(false);
        self.drew_id_since(before).into()
    }

    fn died(&mut self, client: OwnerId) {
        Self::died(self, client);
    }

    fn is_unobserved(&self, client: OwnerId) -> bool {
        self.open.iter().all(|open| open.caller != client)
    }

    fn forget_clients(&mut self) {
        Self::forget_clients(self);
    }

    fn events(&self) -> Vec<Inner> {
        self.inner()
    }

    fn fault(event: &Inner) -> Option<Fault> {
        Self::fault(event)
    }

    fn take(&mut self, event: &Inner) {
        Self::take(self, event);
    }

    fn describe_event(&self, event: &Inner) -> String {
        self.describe(event)
    }

    fn stop_clock(&mut self, _: i64) {
        Self::stop_clock(self);
    }

    fn set_time(&mut self, now: i64) {
        Self::set_time(self, now);
    }

    fn deadlines(&self) -> Vec<Deadline<Place>> {
        let deadline = |(name, id, due): (_, _, i64)| Deadline {
            latest: due.saturating_add(TTL_MONITOR_PERIOD),
            ..Deadline::at(due, (name, id))
        };
        self.expiring().into_iter().map(deadline).collect()
    }

    fn expire(&mut self, (collection, id): &Place) {
        Self::expire(self, collection, id);
    }

    fn describe_expiring(&self, (collection, id): &Place) -> String {
        format!("{collection} {}", short(id))
    }

    fn numbers(&self, until: i64) -> Vec<i64> {
        let mut numbers = Vec::new();
        self.rows().for_each(|(_, rows)| rows.map().numbers(until, &mut numbers));
        numbers.extend(self.expiring().into_iter().map(|(.., due)| due));
        numbers
    }

    fn records(&self, RecordNames { ignored, .. }: RecordNames<'_>, now: i64) -> Vec<Record> {
        let mut records = Vec::new();
        // Of several indexes, the first counts.
        let expiring: FxHashMap<_, _> =
            self.expiring().into_iter().rev().map(|(of, id, due)| ((of, id), due)).collect();
        for (collection, documents) in self.rows() {
            // A pattern need not name the database.
            let paths = [collection, collection.split_once('.').map_or(collection, |(_, name)| name)].map(String::from);
            for document in documents.iter().filter(|_| !paths.iter().any(|path| ignored.covers(path))) {
                let id = document.at("_id").cloned().unwrap_or_default();
                let name = match paths.iter().any(|path| ignored.covers(&format!("{path}._id"))) {
                    true => format!("{collection} {ANY_ID}"),
                    false => format!("{collection} {}", shape(&id, &[], ignored)),
                };
                let life = expiring.get(&(collection, id)).map_or(Life::Lasting, |due| Life::Expiring(due - now));
                let value = shape(document, &paths, ignored);
                records.push(Record { name, group: collection.into(), value, life, is_cached: false });
            }
        }
        records
    }

    fn contents(&self) -> Vec<(String, String)> {
        let documents = self.rows().flat_map(|(name, all)| all.iter().map(move |document| (name, document)));
        let contents = documents.map(|(collection, document)| {
            let id = document.at("_id").map_or_else(|| "?".into(), short);
            (format!("{collection} {id}"), short(document))
        });
        contents.collect()
    }

    /// Under a TTL index, the life of a document can change although the document does not.
    fn differences(&self, other: &Self) -> Option<[Self; 2]> {
        self.rows().chain(other.rows()).find(|(_, rows)| rows.map().is_large())?;
        let indexes = || self.settings.indexes.iter().chain(&other.settings.indexes);
        let expires = |name: &str| indexes().any(|index| index.collection == name && index.ttl.is_some());
        let [mut first, mut second] = [self.clone(), other.clone()];
        for (name, own) in first.data.collections.iter_mut().filter(|(name, _)| !expires(name)) {
            let Some(other) = second.data.collections.get_mut(name) else { continue };
            if own.documents.map().is_large() || other.documents.map().is_large() {
                [own.documents, other.documents] = own.documents.differences(&other.documents);
            }
        }
        Some([first, second])
    }

    fn summarised_bytes(&self) -> usize {
        self.rows().map(|(_, rows)| rows.map().summarised_bytes()).sum()
    }

    fn hash_data(&self, mut hasher: &mut dyn Hasher) {
        self.rows().for_each(|(name, rows)| (name, rows.map().summary().data_print).hash(&mut hasher));
    }

    fn writes(&mut self, _: &Self, request: &Request, reply: Option<&Response>, _: RecordNames<'_>) -> Writes {
        writes::of(request, reply)
    }

    fn has(&self, item: &Named) -> bool {
        matches!(item, Named::Collection(name) if self.rows().any(|(other, _)| other == name))
    }

    fn values(&self, item: &Named) -> Option<Vec<&Value>> {
        let Named::Collection(name) = item else { return Some(Vec::new()) };
        access_log::collection(name);
        Some(self.rows().filter(|(other, _)| other == name).flat_map(|(_, rows)| rows.iter()).collect())
    }

    fn retain(&mut self, keep: &mut dyn FnMut(&mut Value) -> bool) {
        Self::retain(self, keep);
    }
}
