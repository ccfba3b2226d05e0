//! The queues as a [`Server`].

use std::convert::Infallible;
use std::hash::{Hash, Hasher};

use overtake_base::access_log::Named;
use overtake_base::fault::Fault;
use overtake_base::names::OwnerId;
use overtake_base::record::Record;

use super::{Inner, Queues, Request, Response};
use crate::Value;
use crate::server::{Kind, Profile, RecordNames, Served, Server, Writes};
use crate::value::{short, take_texts};

#[doc(hidden)]
pub static KIND: Kind = Kind {
    name: "queues",
    title: "Service Bus",
    noun: "queues",
    builder: "`.queues(…)`",
    faults: &[Fault::Redelivery],
    // The reply names the session that was chosen.
    profile: Profile { names_ways: true, ..Profile::SIMULATED },
    endpoint: None,
    create: Some(|| Box::new(Queues::default())),
};

impl Server for Queues {
    type Request = Request;
    type Reply = Response;
    type Progress = Infallible;
    type Event = Inner;
    type Expiring = Infallible;

    const KIND: &'static Kind = &KIND;

    fn describe_request(request: &Request) -> String {
        short(request)
    }

    fn describe_reply(reply: &Response) -> String {
        short(reply)
    }

    fn outlives_its_caller(request: &Request) -> bool {
        !matches!(request, Request::Receive(_) | Request::AcceptSession(_))
    }

    fn may_block(_: &Request) -> bool {
        true
    }

    fn take_strings(request: &Request, sink: &mut dyn Hasher) -> Option<Request> {
        Some(take_texts(request.clone(), sink))
    }

    fn serve(&mut self, caller: OwnerId, request: &Request, _: Option<&Infallible>) -> Served<Response, Infallible> {
        Self::serve(self, caller, request, None)
    }

    fn select_way(&mut self, way: u8) {
        self.offer_session(way);
    }

    fn finish_way(&mut self, _: u8, before: &Self, request: &Request, _: Option<&mut Response>) -> u8 {
        self.offer_session(0);
        before.session_choices(request).saturating_sub(1) as u8
    }

    fn died(&mut self, client: OwnerId) {
        Self::died(self, client);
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

    /// Only models reach the queues, and they are never compared with serial orders.
    fn records(&self, _: RecordNames<'_>, _: i64) -> Vec<Record> {
        Vec::new()
    }

    fn contents(&self) -> Vec<(String, String)> {
        let messages = self.queues().flat_map(|(queue, all)| all.into_iter().map(move |message| (queue, message)));
        let contents = messages.map(|(queue, message)| {
            let what = format!("{} (priority {})", short(&message.body), message.priority);
            (format!("{queue} message {}", message.id), what)
        });
        contents.collect()
    }

    fn hash_data(&self, mut hasher: &mut dyn Hasher) {
        self.hash(&mut hasher);
    }

    fn writes(&mut self, _: &Self, _: &Request, _: Option<&Response>, _: RecordNames<'_>) -> Writes {
        Writes::default()
    }

    fn has(&self, item: &Named) -> bool {
        matches!(item, Named::Queue(name) if self.queues().any(|(other, _)| other == name))
    }

    fn values(&self, _: &Named) -> Option<Vec<&Value>> {
        Some(Vec::new())
    }

    fn retain(&mut self, keep: &mut dyn FnMut(&mut Value) -> bool) {
        Self::retain(self, keep);
    }
}
