//! Message queues like those of Service Bus or AMQP, with priorities, sessions and dead letters. Delivery is at least
//! once. A receiver owns a message until it settles the message or its lock expires.

use std::fmt;

use super::StoreError;
use super::value::{Exchange, Texts, Value};

/// A received message.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Message<T = String> {
    /// Its sequence number in the queue, from 0.
    pub id: u32,
    /// The payload.
    pub body: Value<T>,
    /// Higher priorities are delivered first.
    pub priority: u8,
    /// The delivery count, including this delivery, for [`QueuesClient::settle`]. It invalidates older receipts.
    pub receipt: u32,
}

/// Options for sending a message. A number converts to the options with that priority.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Sending<T = String> {
    /// Higher priorities are delivered first.
    pub priority: u8,
    /// The messages of a session are delivered in order, to one receiver at a time.
    pub session: Option<T>,
    /// The queue drops a message whose id it has seen before.
    pub id: Option<T>,
    /// The message is enqueued at some later time, with a new sequence number.
    pub scheduled: bool,
}

impl<T> From<u8> for Sending<T> {
    fn from(priority: u8) -> Self {
        Self { priority, session: None, id: None, scheduled: false }
    }
}

impl Sending {
    /// Sends the message in a session.
    pub fn in_session(session: &str) -> Self {
        Self { session: Some(session.into()), ..0.into() }
    }

    /// Sets the id for duplicate detection.
    pub fn with_id(id: &str) -> Self {
        Self { id: Some(id.into()), ..0.into() }
    }
}

/// A session that a receiver has locked.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Session<T = String> {
    /// Its name.
    pub name: T,
    /// How often the session has been locked, including this time. It invalidates older locks.
    pub receipt: u32,
}

/// How a receiver settles a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Settle {
    /// Removes the message as handled.
    Acknowledge,
    /// Releases the message to any receiver. A deferred message stays deferred.
    GiveBack,
    /// Sets the message aside until it is requested by its number.
    Defer,
    /// Moves the message to the dead-letter queue.
    DeadLetter,
    /// Renews the lock on the message.
    Renew,
}

/// A request to the queues.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Request<T = String> {
    /// Sends a message.
    Send(&'static str, Value<T>, Sending<T>),
    /// Receives the oldest unlocked message of the highest priority. Waits until there is one.
    Receive(&'static str),
    /// Receives a message without waiting.
    TryReceive(&'static str),
    /// Receives a deferred message by its number.
    ReceiveDeferred(&'static str, u32),
    /// Settles a message, given its number and receipt.
    Settle(&'static str, u32, u32, Settle),
    /// Locks any unlocked session that has a message. Waits until there is one.
    AcceptSession(&'static str),
    /// Receives the next message of a session, if there is one.
    ReceiveIn(&'static str, Session<T>),
    /// Releases a session.
    CloseSession(&'static str, Session<T>),
}

/// A reply from the queues.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Response<T = String> {
    /// Send.
    Done,
    /// The received message, if any.
    Message(Option<Message<T>>),
    /// AcceptSession.
    Session(Session<T>),
    /// Settle, CloseSession: `false` if the lock had expired.
    Was(bool),
}

/// A client of the queues.
pub trait QueuesClient: Clone {
    /// Sends a request.
    async fn request(&self, request: Request) -> Result<Response, StoreError>;

    /// Sends a message, with a priority or other [`Sending`] options.
    async fn send(&self, queue: &'static str, body: Value, how: impl Into<Sending>) -> Result<(), StoreError> {
        self.request(Request::Send(queue, body, how.into())).await.map(drop)
    }

    /// Waits for the next message that belongs to no session.
    async fn receive(&self, queue: &'static str) -> Result<Message, StoreError> {
        let message = self.request(Request::Receive(queue)).await?.message();
        Ok(message.expect("a receive waits for a message"))
    }

    /// Returns the next message without waiting.
    async fn try_receive(&self, queue: &'static str) -> Result<Option<Message>, StoreError> {
        self.request(Request::TryReceive(queue)).await.map(Response::message)
    }

    /// Returns a deferred message, if it exists.
    async fn receive_deferred(&self, queue: &'static str, id: u32) -> Result<Option<Message>, StoreError> {
        self.request(Request::ReceiveDeferred(queue, id)).await.map(Response::message)
    }

    /// Settles a message or renews its lock. Returns `false` if the lock has expired, so another receiver may have the
    /// message.
    async fn settle(&self, queue: &'static str, message: &Message, how: Settle) -> Result<bool, StoreError> {
        self.request(Request::Settle(queue, message.id, message.receipt, how)).await.map(Response::was)
    }

    /// Completes the message. Returns `false` if it has been redelivered.
    async fn acknowledge(&self, queue: &'static str, message: &Message) -> Result<bool, StoreError> {
        self.settle(queue, message, Settle::Acknowledge).await
    }

    /// Abandons the message. Returns `false` if it has been redelivered.
    async fn give_back(&self, queue: &'static str, message: &Message) -> Result<bool, StoreError> {
        self.settle(queue, message, Settle::GiveBack).await
    }

    /// Locks any session with messages; waits until there is one.
    async fn accept_session(&self, queue: &'static str) -> Result<Session, StoreError> {
        match self.request(Request::AcceptSession(queue)).await? {
            Response::Session(session) => Ok(session),
            other => unreachable!("the queue answered with {other:?}"),
        }
    }

    /// Returns the next message of the session, if any. Fails with [`StoreError::LockLost`] if the receiver has lost
    /// the session.
    async fn receive_in(&self, queue: &'static str, session: &Session) -> Result<Option<Message>, StoreError> {
        self.request(Request::ReceiveIn(queue, session.clone())).await.map(Response::message)
    }

    /// Releases the session and its unsettled messages. Returns `false` if the receiver had already lost it.
    async fn close_session(&self, queue: &'static str, session: &Session) -> Result<bool, StoreError> {
        self.request(Request::CloseSession(queue, session.clone())).await.map(Response::was)
    }
}

impl Response {
    fn message(self) -> Option<Message> {
        if let Self::Message(message) = self { message } else { unreachable!("the queue answered with {self:?}") }
    }

    fn was(self) -> bool {
        if let Self::Was(was) = self { was } else { unreachable!("the queue answered with {self:?}") }
    }
}

impl<T> Texts<T> for Message<T> {
    type With<U> = Message<U>;

    fn exchange<U>(self, to: &mut Exchange<'_, T, U>) -> Message<U> {
        Message { id: self.id, body: self.body.exchange(to), priority: self.priority, receipt: self.receipt }
    }
}

impl<T> Texts<T> for Session<T> {
    type With<U> = Session<U>;

    fn exchange<U>(self, to: &mut Exchange<'_, T, U>) -> Session<U> {
        Session { name: to.text(self.name), receipt: self.receipt }
    }
}

impl<T> Texts<T> for Sending<T> {
    type With<U> = Sending<U>;

    fn exchange<U>(self, to: &mut Exchange<'_, T, U>) -> Sending<U> {
        let Self { priority, session, id, scheduled } = self;
        Sending { priority, session: session.map(|name| to.text(name)), id: id.map(|id| to.text(id)), scheduled }
    }
}

impl<T> Texts<T> for Request<T> {
    type With<U> = Request<U>;

    fn exchange<U>(self, to: &mut Exchange<'_, T, U>) -> Request<U> {
        match self {
            Self::Send(queue, body, how) => Request::Send(queue, body.exchange(to), how.exchange(to)),
            Self::Receive(queue) => Request::Receive(queue),
            Self::TryReceive(queue) => Request::TryReceive(queue),
            Self::ReceiveDeferred(queue, id) => Request::ReceiveDeferred(queue, id),
            Self::Settle(queue, id, receipt, how) => Request::Settle(queue, id, receipt, how),
            Self::AcceptSession(queue) => Request::AcceptSession(queue),
            Self::ReceiveIn(queue, session) => Request::ReceiveIn(queue, session.exchange(to)),
            Self::CloseSession(queue, session) => Request::CloseSession(queue, session.exchange(to)),
        }
    }
}

impl<T> Texts<T> for Response<T> {
    type With<U> = Response<U>;

    fn exchange<U>(self, to: &mut Exchange<'_, T, U>) -> Response<U> {
        match self {
            Self::Done => Response::Done,
            Self::Message(message) => Response::Message(message.exchange(to)),
            Self::Session(session) => Response::Session(session.exchange(to)),
            Self::Was(was) => Response::Was(was),
        }
    }
}

impl<T: fmt::Display> fmt::Display for Message<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "message {} {} (priority {})", self.id, self.body, self.priority)?;
        if self.receipt > 1 { write!(f, ", delivery {}", self.receipt) } else { Ok(()) }
    }
}

impl<T: fmt::Display> fmt::Display for Session<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "session {} (lock {})", self.name, self.receipt)
    }
}

impl<T: fmt::Display> fmt::Display for Request<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Send(queue, body, Sending { priority, session, id, scheduled }) => {
                write!(f, "send {body} to {queue} with priority {priority}")?;
                session.iter().try_for_each(|session| write!(f, ", session {session}"))?;
                id.iter().try_for_each(|id| write!(f, ", id {id}"))?;
                f.write_str(if *scheduled { ", for later" } else { "" })
            }
            Self::Receive(queue) => write!(f, "receive from {queue}"),
            Self::TryReceive(queue) => write!(f, "receive from {queue} if there is one"),
            Self::ReceiveDeferred(queue, id) => write!(f, "receive {queue} message {id}, which was deferred"),
            Self::Settle(queue, id, receipt, how) => {
                let how = match how {
                    Settle::Acknowledge => "acknowledge",
                    Settle::GiveBack => "give back",
                    Settle::Defer => "defer",
                    Settle::DeadLetter => "dead-letter",
                    Settle::Renew => "renew the lock on",
                };
                write!(f, "{how} {queue} message {id}, delivery {receipt}")
            }
            Self::AcceptSession(queue) => write!(f, "accept the next session of {queue}"),
            Self::ReceiveIn(queue, session) => write!(f, "receive from {queue} in {session}"),
            Self::CloseSession(queue, session) => write!(f, "close {session} of {queue}"),
        }
    }
}

impl<T: fmt::Display> fmt::Display for Response<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Done => f.write_str("done"),
            Self::Message(Some(message)) => write!(f, "{message}"),
            Self::Message(None) => f.write_str("no message"),
            Self::Session(session) => write!(f, "{session}"),
            Self::Was(true) => f.write_str("yes"),
            Self::Was(false) => f.write_str("no"),
        }
    }
}
