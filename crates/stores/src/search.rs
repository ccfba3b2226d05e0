//! A stateless search endpoint.

use std::convert::Infallible;
use std::hash::Hasher;

use overtake_base::access_log::Named;
use overtake_base::names::{Id, OwnerId, Text, VisitIds};
use overtake_base::record::Record;

use crate::Value;
use crate::server::{Kind, Profile, RecordNames, Served, Server, Writes};

#[doc(hidden)]
pub static KIND: Kind = Kind {
    name: "search",
    title: "search",
    noun: "a search endpoint",
    builder: "`.search()`",
    faults: &[],
    profile: Profile::SIMULATED,
    endpoint: None,
    create: Some(|| Box::new(Search)),
};

/// A stateless search endpoint. Each result is named after its query, so only the order of replies can vary.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct Search;

impl VisitIds for Search {
    fn names(&mut self, _: &mut dyn FnMut(Id<'_>)) {}
}

impl Server for Search {
    type Request = Text;
    type Reply = Text;
    type Progress = Infallible;
    type Event = Infallible;
    type Expiring = Infallible;

    const KIND: &'static Kind = &KIND;

    fn describe_request(query: &Text) -> String {
        format!("search {}", query.short())
    }

    fn describe_reply(query: &Text) -> String {
        format!("results of {}", query.short())
    }

    fn outlives_its_caller(_: &Text) -> bool {
        false
    }

    fn take_strings(query: &Text, sink: &mut dyn Hasher) -> Option<Text> {
        sink.write(query.short().as_bytes());
        Some(Text::new(""))
    }

    fn serve(&mut self, _: OwnerId, query: &Text, _: Option<&Infallible>) -> Served<Text, Infallible> {
        Served::Done(Ok(*query))
    }

    fn records(&self, _: RecordNames<'_>, _: i64) -> Vec<Record> {
        Vec::new()
    }

    fn contents(&self) -> Vec<(String, String)> {
        Vec::new()
    }

    fn hash_data(&self, _: &mut dyn Hasher) {}

    fn writes(&mut self, _: &Self, _: &Text, _: Option<&Text>, _: RecordNames<'_>) -> Writes {
        Writes::default()
    }

    fn values(&self, _: &Named) -> Option<Vec<&Value>> {
        Some(Vec::new())
    }
}
