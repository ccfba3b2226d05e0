//! The interface between the engine and a kind of server.
//!
//! A [`Server`] is a value that the search copies and hashes. It may hold its data itself, or only an interned id of a
//! state that lives elsewhere, beside a shared backend that takes no part in equality.
//!
//! A call can take several steps, such as a batch of reads or an update of many documents. Other steps can interleave,
//! so the server returns its progress and is called again. A server's own actions, such as an expiry or a replica
//! catching up, are *events*. Some of them are faults with a budget.
//!
//! The engine holds servers in a [`ServerSet`], and their messages as [`AnyRequest`] and [`AnyReply`], so it names none
//! of them. This module is not part of the stable API.

mod any;
mod data;
mod kind;
mod messages;
mod overseer;
mod set;
mod wording;

use std::fmt::Debug;
use std::hash::{Hash, Hasher};
use std::sync::Arc;

use overtake_base::access_log::Named;
use overtake_base::fault::Fault;
pub use overtake_base::footprints::Writes;
use overtake_base::names::{Data, OwnerId, VisitIds};
use overtake_base::record::Record;
use overtake_base::time::Rng;
use overtake_platform::Refusal;
use overtake_recipes::StoreError;

pub use self::any::AnyServer;
pub use self::data::{Deadline, Features, RecordNames};
pub(crate) use self::data::{in_millis, numbers_in_text, numbers_in_value};
pub use self::kind::{Endpoint, Kind, Profile};
pub use self::messages::{AnyEvent, AnyExpiring, AnyProgress, AnyReply, AnyRequest};
pub use self::overseer::Overseer;
pub use self::set::ServerSet;
pub(crate) use self::set::absent;
pub use self::wording::Wording;
use crate::StoredValue;
use crate::seized::Seized;

/// The result of one step of a call.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Served<R, P> {
    /// The reply.
    Done(Result<R, StoreError>),
    /// The call has made this progress, and needs more steps.
    Going(P),
    /// The call is blocked, as on a lock or an empty queue. The step is not taken, so its changes are discarded.
    Waits,
}

/// What can be part of a state.
pub trait Value: Clone + Debug + Eq + Hash + Send + Sync + 'static {}

impl<T: Clone + Debug + Eq + Hash + Send + Sync + 'static> Value for T {}

/// All servers of one kind in a world. Times are milliseconds since 1970.
///
/// The provided methods describe one server without events, deadlines or connection state.
#[expect(unused_variables, reason = "the provided methods name their arguments")]
pub trait Server: Value + VisitIds {
    /// The request of a call.
    type Request: Value + VisitIds;
    /// Its reply.
    type Reply: Value + VisitIds;
    /// How far a call with several steps has come.
    type Progress: Value + VisitIds;
    /// A step that the server takes by itself.
    type Event: Value;
    /// Identifies something that has a deadline.
    type Expiring: Value;

    /// The name, addresses, faults and profile.
    const KIND: &'static Kind;

    // Configuration.

    /// How many servers or nodes clients can address.
    fn instances(&self) -> usize {
        1
    }

    /// Adapts the server to client libraries that speak its wire protocol. `instances` is the number that the scenario
    /// states.
    fn deploy(&mut self, instances: Option<usize>) {}

    /// Turns on what the scenario's properties and faults need.
    fn enable(&mut self, features: Features) {}

    /// Precedes the scenario's setup, which ends with [`forget_clients`](Self::forget_clients).
    fn start_setup(&mut self) {}

    /// Whether a replica can take over.
    fn has_replica(&self) -> bool {
        false
    }

    /// Restores the canonical order of the contents after ids were renamed.
    fn normalise(&mut self) {}

    // Requests.

    /// The request as it appears in traces.
    fn describe_request(request: &Self::Request) -> String;

    /// For a request with SQL: its text as in traces, but with whole statements.
    fn whole_sql(request: &Self::Request) -> Option<String> {
        None
    }

    /// The reply as it appears in traces.
    fn describe_reply(reply: &Self::Reply) -> String;

    /// Whether the request still has an effect once its caller stops waiting. A read has none.
    fn outlives_its_caller(request: &Self::Request) -> bool;

    /// Whether the request can change data.
    fn may_write(request: &Self::Request) -> bool {
        Self::outlives_its_caller(request)
    }

    /// Whether the request may stay blocked for as long as no other client acts.
    fn may_block(request: &Self::Request) -> bool {
        false
    }

    /// The index of the server or node that the request goes to.
    fn instance(request: &Self::Request) -> u8 {
        0
    }

    /// How many independent requests for data it contains. A wait for a message is none.
    fn data_requests(request: &Self::Request) -> usize {
        1
    }

    /// Whether the request only opens a connection.
    fn only_opens(request: &Self::Request) -> bool {
        false
    }

    /// Whether the request only tells the server that a connection is closed.
    fn only_closes(request: &Self::Request) -> bool {
        false
    }

    /// Whether a trace may not mention the request, because release 0.1.1 or a search has served it without a step.
    fn was_implicit(request: &Self::Request) -> bool {
        false
    }

    /// The request as properties see it, without the options of a wire protocol.
    fn without_options(request: &Self::Request) -> Self::Request {
        request.clone()
    }

    /// Hashes which operation it is, without its arguments.
    fn hash_operation(request: &Self::Request, mut hasher: &mut dyn Hasher) {
        Self::outlives_its_caller(request).hash(&mut hasher);
    }

    /// Passes the request's strings to `sink`, one `write` each, and returns what is left of it. Any structure that is
    /// not left must be written as numbers. A client may use other strings in a replay, so the default takes none.
    fn take_strings(request: &Self::Request, sink: &mut dyn Hasher) -> Option<Self::Request> {
        Some(request.clone())
    }

    // Serving.

    /// Takes one step of a call. `caller` names one life of a client.
    fn serve(
        &mut self,
        caller: OwnerId,
        request: &Self::Request,
        progress: Option<&Self::Progress>,
    ) -> Served<Self::Reply, Self::Progress>;

    /// Takes all steps of a call at once, and without copying data. Returns `None`, and changes nothing, if the call
    /// may have to wait.
    fn serve_at_once(&mut self, caller: OwnerId, request: &Self::Request) -> Option<Result<Self::Reply, StoreError>> {
        let (mut next, mut progress) = (self.clone(), None);
        loop {
            match next.serve(caller, request, progress.as_ref()) {
                Served::Done(result) => {
                    *self = next;
                    return Some(result);
                }
                Served::Going(going) => progress = Some(going),
                Served::Waits => return None,
            }
        }
    }

    /// Whether the request takes one step that commutes with every step of other clients, now and later. The search
    /// then tries only one moment for it.
    fn is_local(&self, caller: OwnerId, request: &Self::Request) -> bool {
        false
    }

    /// Each client whose call waits for a lock, with a client that is in its way.
    fn blockers(&self) -> Vec<[OwnerId; 2]> {
        Vec::new()
    }

    /// Whether other steps may interleave at this point even if calls are otherwise atomic.
    fn yields(progress: &Self::Progress) -> bool {
        false
    }

    /// Whether the call has stopped just before it takes a lock, or just after it has taken or released one. Up to
    /// release 0.1.3, a step went on there.
    fn is_at_lock(progress: &Self::Progress) -> bool {
        false
    }

    /// Precedes a step of `request`, with the caller's abandoned requests that are still in flight.
    fn expect_late_calls(&mut self, caller: OwnerId, request: &Self::Request, late: &[&Self::Request]) {}

    /// Selects how the next step resolves what a real server leaves unspecified. Way 0 is the default.
    fn select_way(&mut self, way: u8) {}

    /// Applies `way` to the reply, and restores the default. Returns how many ways the step has besides the default.
    fn finish_way(&mut self, way: u8, before: &Self, request: &Self::Request, reply: Option<&mut Self::Reply>) -> u8 {
        0
    }

    // Clients.

    /// The client has crashed.
    fn died(&mut self, client: OwnerId) {}

    /// The client's process has exited, which closes its connections.
    fn ended(&mut self, client: OwnerId) {}

    /// Whether nobody can tell when the client closes its connections, exits or crashes, because it has nothing like
    /// a subscription or an open transaction. The search then tries only one moment for that.
    fn is_unobserved(&self, client: OwnerId) -> bool {
        false
    }

    /// Keeps the data and the settings for another world, and drops whatever refers to a client or a connection.
    fn forget_clients(&mut self) {}

    /// The version of the ring by which models choose a node. A client learns of a new one in a step of its own.
    fn ring_version(&self) -> u16 {
        0
    }

    /// Whether that version can change.
    fn ring_changes(&self) -> bool {
        false
    }

    // Events.

    /// The enabled events, in the same order for equal values.
    fn events(&self) -> Vec<Self::Event> {
        Vec::new()
    }

    /// The fault that the event is; `None` for one that happens eventually in any case.
    fn fault(event: &Self::Event) -> Option<Fault> {
        None
    }

    /// The client that the fault hits, which the scenario may spare.
    fn victim(&self, event: &Self::Event) -> Option<OwnerId> {
        None
    }

    /// Takes an enabled event.
    fn take(&mut self, event: &Self::Event) {}

    /// The event as it appears in traces. It must be unique among the enabled ones.
    fn describe_event(&self, event: &Self::Event) -> String {
        format!("{event:?}")
    }

    /// The client whose key expires in this event because nobody renews it any more.
    fn left_by(&self, event: &Self::Event) -> Option<OwnerId> {
        None
    }

    // Time.

    /// From now on, only the shared clock lets data expire without a fault, and ends a blocked call.
    fn start_clock(&mut self, now: i64) {}

    /// Undoes [`start_clock`](Self::start_clock), and goes back to `start`. Data keeps its remaining TTL.
    fn stop_clock(&mut self, start: i64) {}

    /// Moves the clock. What is due stays until it [expires](Self::expire) in a step of its own.
    fn set_time(&mut self, now: i64) {}

    /// Without the shared clock: advances the clock that [leases](Deadline::is_lease) refer to.
    fn advance_own_clock(&mut self, millis: i64) {}

    /// Everything that will expire, in the same order for equal values.
    fn deadlines(&self) -> Vec<Deadline<Self::Expiring>> {
        Vec::new()
    }

    /// Lets something expire whose deadline is reached.
    fn expire(&mut self, what: &Self::Expiring) {}

    /// Its name in traces.
    fn describe_expiring(&self, what: &Self::Expiring) -> String {
        format!("{what:?}")
    }

    /// When the next blocked call times out.
    fn next_timeout(&self) -> Option<i64> {
        None
    }

    /// The numbers in the data that may be instants, such as the deadline in the value of a lock. Those that cannot
    /// lie between the start of the run and `until` may be left out.
    fn numbers(&self, until: i64) -> Vec<i64> {
        Vec::new()
    }

    // Data.

    /// The committed data, for the comparison with serial orders.
    fn records(&self, names: RecordNames<'_>, now: i64) -> Vec<Record>;

    /// The stored items for a reader, each with a stable name. Equal values list them in the same order.
    fn contents(&self) -> Vec<(String, String)>;

    /// Both versions without the large data that they share, for their [records](Self::records) and
    /// [contents](Self::contents). What a request has written must stay, even if it has the value that it had. `None`
    /// stands for both as they are.
    fn differences(&self, other: &Self) -> Option<[Self; 2]> {
        None
    }

    /// The size of the data that the server's hash has as one cached number.
    fn summarised_bytes(&self) -> usize {
        0
    }

    /// Hashes the data without its deadlines, so that renewing a lease changes nothing.
    fn hash_data(&self, hasher: &mut dyn Hasher);

    /// Precedes a step that is passed to [`writes`](Self::writes).
    fn track_writes(&mut self) {}

    /// What one step has written or tried to write, besides the changes that its records show. A write of the
    /// value that is already there must be reported, because that is how an update is lost.
    fn writes(
        &mut self,
        before: &Self,
        request: &Self::Request,
        reply: Option<&Self::Reply>,
        names: RecordNames<'_>,
    ) -> Writes;

    /// Whether that step has passed over data because another client has locked it.
    fn has_skipped_locked_data(&self) -> bool {
        false
    }

    /// Whether an item that a property reads exists.
    fn has(&self, item: &Named) -> bool {
        false
    }

    /// The values of that item, or `None` if the server does not hold its data as such values.
    fn values(&self, item: &Named) -> Option<Vec<&StoredValue>> {
        None
    }

    /// For imagined states: changes the stored values, and keeps those for which `keep` returns `true`.
    fn retain(&mut self, keep: &mut dyn FnMut(&mut StoredValue) -> bool) {}

    /// For imagined states: changes the other data at random.
    fn shuffle(&mut self, rng: &mut Rng) {}

    // Real servers.

    /// Puts the steps of this value and its copies under the limits of a check.
    fn oversee(&mut self, overseer: &Arc<dyn Overseer>) {}

    /// Advances the sequences of ids in the initial data, and returns those that it has advanced.
    fn advance_sequences(&mut self) -> Vec<overtake_base::record::Sequence> {
        Vec::new()
    }

    /// Makes the server draw other random numbers and UUIDs from now on, and leaves its data alone. Returns whether it
    /// can draw any.
    fn reseed(&mut self) -> bool {
        false
    }

    /// From now on, the value remembers every step, for an [`audit`](Self::audit).
    fn record_history(&mut self) {}

    /// Repeats the recorded steps on the real server, without a restore in between.
    ///
    /// # Errors
    /// If a reply or the data differs.
    fn audit(&self) -> Result<(), Refusal> {
        Ok(())
    }

    /// What a pass assumes about this server.
    fn assumptions(&self) -> Vec<String> {
        Vec::new()
    }

    // Locks in expiring keys.

    /// Whether a client has set the expiration of a key.
    fn has_held_key(&self) -> bool {
        false
    }

    /// The expiring key of another client that the last request has deleted, overwritten or renewed.
    fn seized(&self) -> Option<&Seized> {
        None
    }

    /// Whether a client has created the key, earlier in this run, with a request that fails while the key exists. A key
    /// that was changed in place since then is a counter, and no lock.
    fn is_lock(&self, key: &Data) -> bool {
        false
    }
}
