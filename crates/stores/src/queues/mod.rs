//! Queues of messages: with priorities, sessions, deferred messages and dead letters. A message is delivered at least
//! once, and is there until it is acknowledged. The rules are those of Service Bus, which AMQP 0.9.1 and SQS share as
//! far as they have the same things:
//!
//! - <https://learn.microsoft.com/azure/service-bus-messaging/message-transfers-locks-settlement>
//! - <https://learn.microsoft.com/azure/service-bus-messaging/message-sessions>
//! - <https://learn.microsoft.com/azure/service-bus-messaging/service-bus-dead-letter-queues>
//! - <https://learn.microsoft.com/azure/service-bus-messaging/duplicate-detection>
//!
//! The next message is the oldest unlocked one of the highest priority. A receiver owns a delivered message until it
//! settles it or its lock expires, which returns the message to its old position. An expiry is a fault while the
//! receiver is alive, even right after a renewal, and always happens once it has crashed. A delivery's receipt is its
//! number, counted from 1, and only the latest is valid. A message in a session is covered by the session's lock.
//!
//! A receiver may get any available session, and the search tries each of up to 256. Closing a session does not count
//! towards [`Queues::most_deliveries`], but an expired lock does. A deferred message stays deferred when it is given
//! back. A scheduled message joins the end of the queue when it is due, with a new number.
//!
//! The model is not tested against a real broker, and differs from one as follows:
//!
//! - Queues need no declaration. There are no exchanges, TTLs or prefetch limits, and dead letters cannot be received.
//! - A receive that got no reply never takes a message later.
//! - If a consumer finishes without settling a message, or never learns of its delivery, only a `redeliveries` fault
//!   brings the message back.
//! - The deduplication window is unlimited.

mod as_server;

use std::collections::BTreeMap;
use std::convert::Infallible;

use overtake_platform::Refusal;
use overtake_recipes::StoreError;
use overtake_recipes::client::stores::messages as wire;
use overtake_recipes::client::stores::messages::Settle;

#[doc(hidden)]
pub use self::as_server::KIND;
use super::value::inside;
use super::{Served, Value};
use overtake_base::access_log as looks;
use overtake_base::fault::Fault;
use overtake_base::names::{Id, OwnerId, Text, VisitIds};

/// A request.
pub type Request = wire::Request<Text>;
/// A response.
pub type Response = wire::Response<Text>;
/// A message as it is delivered.
pub type Message = wire::Message<Text>;

/// An internal step of the queues.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Inner {
    /// The message with this number is ready again; whether its receiver may still be at work on it.
    Redeliver(&'static str, u32, bool),
    /// The lock on the session at this index expires. The flag is set if its receiver may still be working.
    LoseSession(&'static str, u32, bool),
    /// A scheduled message becomes due.
    Due(&'static str, u32),
}

/// Where a message is.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum Place {
    Scheduled,
    Ready,
    /// The holder of the last receipt has it.
    Out,
    Deferred,
    Dead,
}

/// A message that is not acknowledged.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Kept {
    body: Value,
    priority: u8,
    /// The place of its session.
    session: Option<u32>,
    /// How often it was delivered.
    deliveries: u32,
    /// Deliveries that ended because the receiver closed its session. They do not count towards dead-lettering.
    uncounted: u32,
    /// A message that was deferred stays deferred when its lock is released.
    deferred: bool,
    place: Place,
    /// Who has it, unless that process is dead.
    holder: Option<OwnerId>,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Session {
    name: Text,
    /// How often it was locked.
    locks: u32,
    locked: bool,
    /// Who has locked it, unless that process is dead.
    holder: Option<OwnerId>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
struct Queue {
    /// How many messages were ever sent to it.
    sent: u32,
    /// The next sequence number. A scheduled message uses two: one when it is sent, one when it is due.
    next: u32,
    kept: BTreeMap<u32, Kept>,
    /// In the order of their first messages.
    sessions: Vec<Session>,
    /// Ids of messages that were sent.
    ids: Vec<Text>,
    /// Deliveries after which a message that comes back goes to the dead letters.
    most_deliveries: Option<u32>,
}

/// The queues.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Queues {
    /// Those to which something was ever sent.
    queues: BTreeMap<&'static str, Queue>,
    /// Which of the available sessions `AcceptSession` locks. Set only while a step is computed.
    offered: u8,
}

/// Messages of priority 0, by their queues.
impl<V: Into<overtake_recipes::Value>, const N: usize> From<[(&'static str, V); N]> for Queues {
    fn from(messages: [(&'static str, V); N]) -> Self {
        messages.into_iter().fold(Self::default(), |queues, (queue, body)| queues.with(queue, body, 0))
    }
}

impl Queues {
    /// The same with one more message in a queue.
    #[must_use]
    pub fn with(mut self, queue: &'static str, body: impl Into<overtake_recipes::Value>, priority: u8) -> Self {
        self.queues.entry(queue).or_default().put(inside(body.into()), priority.into());
        self
    }

    /// Moves a message to the dead letters when it returns after this number of deliveries.
    #[must_use]
    pub fn most_deliveries(mut self, queue: &'static str, most: u32) -> Self {
        self.queues.entry(queue).or_default().most_deliveries = Some(most);
        self
    }

    /// How many messages were ever sent to the queue, those that it began with included.
    pub fn sent(&self, queue: &str) -> u32 {
        looks::queue(queue);
        self.queues.get(queue).map_or(0, |queue| queue.sent)
    }

    fn kept(&self, queue: &str, is_wanted: impl Fn(Place) -> bool) -> impl Iterator<Item = Message> {
        looks::queue(queue);
        let kept = self.queues.get(queue).into_iter().flat_map(|queue| &queue.kept);
        kept.filter(move |(_, kept)| is_wanted(kept.place)).map(|(id, kept)| kept.message(*id))
    }

    /// Returns the unacknowledged messages by number, without dead letters. The receipt is that of the last delivery,
    /// or 0 before the first.
    pub fn unacknowledged(&self, queue: &str) -> impl Iterator<Item = Message> {
        self.kept(queue, |place| place != Place::Dead)
    }

    /// Returns the dead letters.
    pub fn dead_letters(&self, queue: &str) -> impl Iterator<Item = Message> {
        self.kept(queue, |place| place == Place::Dead)
    }

    /// Returns the queues with their unacknowledged messages.
    pub fn queues(&self) -> impl Iterator<Item = (&'static str, Vec<Message>)> {
        self.queues.keys().map(|queue| (*queue, self.unacknowledged(queue).collect()))
    }

    /// Records that the client has crashed, so its messages will eventually be redelivered.
    pub fn died(&mut self, client: OwnerId) {
        for queue in self.queues.values_mut() {
            let kept = queue.kept.values_mut().map(|kept| &mut kept.holder);
            let holders = kept.chain(queue.sessions.iter_mut().map(|session| &mut session.holder));
            holders.filter(|holder| **holder == Some(client)).for_each(|holder| *holder = None);
        }
    }

    /// The number of sessions that the broker can choose from for this request.
    pub(crate) fn session_choices(&self, request: &Request) -> usize {
        let Request::AcceptSession(name) = request else { return 0 };
        self.queues.get(name).map_or(0, |queue| queue.available_sessions().len())
    }

    /// Selects one of these sessions; 0 is the one with the oldest message.
    pub(crate) fn offer_session(&mut self, choice: u8) {
        self.offered = choice;
    }

    pub(super) fn retain(&mut self, keep: &mut dyn FnMut(&mut Value) -> bool) {
        self.queues.values_mut().for_each(|queue| queue.kept.retain(|_, kept| keep(&mut kept.body)));
    }

    /// Returns the messages that a consumer could receive now, in delivery order.
    pub fn ready(&self, queue: &str) -> Vec<Message> {
        let mut ready: Vec<_> = self.kept(queue, |place| place == Place::Ready).collect();
        ready.sort_by_key(|message| (std::cmp::Reverse(message.priority), message.id));
        ready
    }
}

impl Queue {
    fn put(&mut self, body: Value, how: wire::Sending<Text>) {
        if let Some(id) = how.id {
            if self.ids.contains(&id) {
                return;
            }
            self.ids.push(id);
        }
        let session = how.session.map(|name| {
            self.session(&name).unwrap_or_else(|| {
                self.sessions.push(Session { name, locks: 0, locked: false, holder: None });
                self.sessions.len() as u32 - 1
            })
        });
        let place = if how.scheduled { Place::Scheduled } else { Place::Ready };
        let priority = how.priority;
        self.append(Kept {
            body,
            priority,
            session,
            deliveries: 0,
            uncounted: 0,
            deferred: false,
            place,
            holder: None,
        });
        self.sent += 1;
    }

    fn append(&mut self, message: Kept) {
        self.kept.insert(self.next, message);
        self.next += 1;
    }

    fn session(&self, name: &Text) -> Option<u32> {
        self.sessions.iter().position(|session| session.name == *name).map(|at| at as u32)
    }

    /// Delivers the oldest message of the highest priority that nobody has.
    fn take(&mut self, session: Option<u32>, holder: OwnerId) -> Option<Message> {
        let ready = self.kept.iter_mut().filter(|(_, kept)| kept.place == Place::Ready && kept.session == session);
        let (id, kept) = ready.min_by_key(|(id, kept)| (std::cmp::Reverse(kept.priority), **id))?;
        Some(kept.deliver(*id, holder))
    }

    /// The unlocked sessions that have a message ready, ordered by their oldest message.
    fn available_sessions(&self) -> Vec<u32> {
        let mut available = Vec::new();
        for at in self.kept.values().filter(|kept| kept.place == Place::Ready).filter_map(|kept| kept.session) {
            if !self.sessions[at as usize].locked && !available.contains(&at) {
                available.push(at);
            }
        }
        available
    }

    /// Locks one of the available sessions. Service Bus promises no order among them.
    fn accept(&mut self, holder: OwnerId, choice: u8) -> Option<wire::Session<Text>> {
        let available = self.available_sessions();
        if available.len() > 1 << u8::BITS {
            Refusal::limit("a queue has more than 256 available sessions", "use fewer sessions").raise();
        }
        let at = *available.get(usize::from(choice))?;
        let session = &mut self.sessions[at as usize];
        (session.locked, session.holder) = (true, Some(holder));
        session.locks += 1;
        Some(wire::Session { name: session.name, receipt: session.locks })
    }

    /// The place of a session that is still under this lock.
    fn locked(&self, lock: &wire::Session<Text>) -> Option<u32> {
        let session = |at: &u32| &self.sessions[*at as usize];
        self.session(&lock.name).filter(|at| session(at).locked && session(at).locks == lock.receipt)
    }

    /// The receiver closes the session. Unlike an expired lock, this does not count against its unsettled messages.
    fn close(&mut self, at: u32) {
        let out = self.kept.values_mut().filter(|kept| kept.session == Some(at) && kept.place == Place::Out);
        out.for_each(|kept| kept.uncounted += 1);
        self.unlock(at);
    }

    /// Nobody has the session any more, nor what was delivered in it.
    fn unlock(&mut self, at: u32) {
        let session = &mut self.sessions[at as usize];
        (session.locked, session.holder) = (false, None);
        let most = self.most_deliveries;
        let out = self.kept.values_mut().filter(|kept| kept.session == Some(at) && kept.place == Place::Out);
        out.for_each(|kept| kept.come_back(most));
    }

    fn settle(&mut self, id: u32, receipt: u32, how: Settle) -> bool {
        let most = self.most_deliveries;
        let held = |kept: &&mut Kept| kept.place == Place::Out && kept.deliveries == receipt;
        let Some(kept) = self.kept.get_mut(&id).filter(held) else { return false };
        match how {
            Settle::Acknowledge => drop(self.kept.remove(&id)),
            Settle::GiveBack => kept.come_back(most),
            Settle::Defer => {
                kept.deferred = true;
                kept.rests(Place::Deferred);
            }
            Settle::DeadLetter => kept.rests(Place::Dead),
            Settle::Renew => {}
        }
        true
    }
}

impl Kept {
    fn message(&self, id: u32) -> Message {
        Message { id, body: self.body.clone(), priority: self.priority, receipt: self.deliveries }
    }

    fn deliver(&mut self, id: u32, holder: OwnerId) -> Message {
        (self.place, self.holder) = (Place::Out, Some(holder));
        self.deliveries += 1;
        self.message(id)
    }

    fn come_back(&mut self, most: Option<u32>) {
        let is_dead = most.is_some_and(|most| self.deliveries - self.uncounted >= most);
        let origin = if self.deferred { Place::Deferred } else { Place::Ready };
        self.rests(if is_dead { Place::Dead } else { origin });
    }

    fn rests(&mut self, place: Place) {
        (self.place, self.holder) = (place, None);
    }
}

impl Queues {
    pub(crate) fn serve(
        &mut self,
        caller: OwnerId,
        request: &Request,
        _: Option<&Infallible>,
    ) -> Served<Response, Infallible> {
        let (Request::Send(name, ..)
        | Request::Receive(name)
        | Request::TryReceive(name)
        | Request::ReceiveDeferred(name, _)
        | Request::Settle(name, ..)
        | Request::AcceptSession(name)
        | Request::ReceiveIn(name, _)
        | Request::CloseSession(name, _)) = request;
        if let Request::Send(_, body, how) = request {
            self.queues.entry(name).or_default().put(body.clone(), how.clone());
            return Served::Done(Ok(Response::Done));
        }
        let mut nothing = Queue::default();
        let queue = self.queues.get_mut(name).unwrap_or(&mut nothing);
        Served::Done(Ok(match request {
            Request::Send(..) => unreachable!("it is done"),
            Request::Receive(_) => match queue.take(None, caller) {
                Some(message) => Response::Message(Some(message)),
                None => return Served::Waits,
            },
            Request::TryReceive(_) => Response::Message(queue.take(None, caller)),
            Request::ReceiveDeferred(_, id) => {
                let deferred = queue.kept.get_mut(id).filter(|kept| kept.place == Place::Deferred);
                Response::Message(deferred.map(|kept| kept.deliver(*id, caller)))
            }
            Request::Settle(_, id, receipt, how) => Response::Was(queue.settle(*id, *receipt, *how)),
            Request::AcceptSession(_) => match queue.accept(caller, self.offered) {
                Some(session) => Response::Session(session),
                None => return Served::Waits,
            },
            Request::ReceiveIn(_, session) => match queue.locked(session) {
                Some(at) => Response::Message(queue.take(Some(at), caller)),
                None => return Served::Done(Err(StoreError::LockLost)),
            },
            Request::CloseSession(_, session) => {
                Response::Was(queue.locked(session).map(|at| queue.close(at)).is_some())
            }
        }))
    }

    pub(crate) fn inner(&self) -> Vec<Inner> {
        let of = |(name, queue): (&&'static str, &Queue)| {
            let name = *name;
            let of_message = |(id, kept): (&u32, &Kept)| match kept.place {
                // One that was deferred may be received by whoever does not hold its session.
                Place::Out if kept.session.is_none_or(|at| !queue.sessions[at as usize].locked) => {
                    Some(Inner::Redeliver(name, *id, kept.holder.is_some()))
                }
                Place::Scheduled => Some(Inner::Due(name, *id)),
                _ => None,
            };
            let locked = (0..).zip(&queue.sessions).filter(|(_, session)| session.locked);
            let sessions = locked.map(|(at, session)| Inner::LoseSession(name, at, session.holder.is_some()));
            queue.kept.iter().filter_map(of_message).chain(sessions).collect::<Vec<_>>()
        };
        self.queues.iter().flat_map(of).collect()
    }

    pub(crate) fn fault(inner: &Inner) -> Option<Fault> {
        match inner {
            // What a dead process had comes back in any case.
            Inner::Redeliver(_, _, is_held) | Inner::LoseSession(_, _, is_held) => is_held.then_some(Fault::Redelivery),
            Inner::Due(..) => None,
        }
    }

    pub(crate) fn take(&mut self, inner: &Inner) {
        let (Inner::Redeliver(name, at, _) | Inner::LoseSession(name, at, _) | Inner::Due(name, at)) = *inner;
        let queue = self.queues.get_mut(name).expect("it is there");
        let most = queue.most_deliveries;
        match inner {
            Inner::LoseSession(..) => queue.unlock(at),
            Inner::Redeliver(..) => queue.kept.get_mut(&at).expect("it is out").come_back(most),
            Inner::Due(..) => {
                let message = queue.kept.remove(&at).expect("it is scheduled");
                queue.append(Kept { place: Place::Ready, ..message });
            }
        }
    }

    pub(crate) fn describe(&self, inner: &Inner) -> String {
        match inner {
            Inner::Redeliver(queue, id, is_held) => {
                let why = if *is_held { "unacknowledged" } else { "its receiver is dead" };
                let state = if self.queues[queue].kept[id].deferred { "deferred" } else { "ready" };
                format!("{queue} message {id} is {state} again, {why}")
            }
            Inner::LoseSession(queue, at, _) => {
                format!(
                    "the lock on session {} of {queue} is over",
                    self.queues[queue].sessions[*at as usize].name.short()
                )
            }
            Inner::Due(queue, id) => format!("{queue} message {id} is due"),
        }
    }
}

impl VisitIds for Queues {
    fn names(&mut self, visit: &mut dyn FnMut(Id<'_>)) {
        for queue in self.queues.values_mut() {
            for kept in queue.kept.values_mut() {
                kept.body.names(visit);
                kept.holder.iter_mut().for_each(|holder| visit(Id::Owner(holder)));
            }
            for session in &mut queue.sessions {
                session.name.names(visit);
                session.holder.iter_mut().for_each(|holder| visit(Id::Owner(holder)));
            }
            queue.ids.iter_mut().for_each(|id| id.names(visit));
        }
    }
}
