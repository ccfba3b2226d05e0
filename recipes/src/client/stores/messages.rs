//! Queues of messages, as those of Service Bus or AMQP: with priorities, sessions and dead letters. A message is delivered at least
//! once, and is the receiver's until it settles it or its lock is over.

use std::fmt;

use super::StoreError;
use super::value::{Exchange, Texts, Value};

/// A message as a consumer gets it.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Message<T = String> {
    /// Its number within its queue, from 0: in the order of sending.
    pub id: u32,
    /// What it says.
    pub body: Value<T>,
    /// Higher goes first.
    pub priority: u8,
    /// For [`QueuesClient::settle`]: how often it has been delivered, this time included. An older receipt is void.
    pub receipt: u32,
}

/// How a message is sent. From a number: with that priority.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Sending<T = String> {
    /// Higher goes first.
    pub priority: u8,
    /// Messages of one session go to one receiver at a time, in their order.
    pub session: Option<T>,
    /// A message with an id that the queue has seen before is dropped.
    pub id: Option<T>,
    /// The queue has it at some later time, at its end and with a new number.
    pub scheduled: bool,
}

impl<T> From<u8> for Sending<T> {
    fn from(priority: u8) -> Self {
        Self { priority, session: None, id: None, scheduled: false }
    }
}

impl Sending {
    /// A message of a session.
    pub fn in_session(session: &str) -> Self {
        Self { session: Some(session.into()), ..0.into() }
    }

    /// A message that is dropped where one with the same id was sent before.
    pub fn with_id(id: &str) -> Self {
        Self { id: Some(id.into()), ..0.into() }
    }
}

/// A session that a receiver has locked.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Session<T = String> {
    /// Its name.
    pub name: T,
    /// How often it has been locked, this time included. An older lock is over.
    pub receipt: u32,
}

/// What a receiver does with a message that it has.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Settle {
    /// It is handled and goes away.
    Acknowledge,
    /// Anyone may take it. A deferred message stays deferred.
    GiveBack,
    /// It stays aside until somebody asks for it by its number.
    Defer,
    /// Nobody can handle it: it goes to the dead letters.
    DeadLetter,
    /// It is still at work on it.
    Renew,
}

/// What a client asks of the queues.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Request<T = String> {
    /// Puts a message into a queue.
    Send(&'static str, Value<T>, Sending<T>),
    /// Takes the next message: the oldest of the highest priority among those that nobody has. Waits until there is one.
    Receive(&'static str),
    /// The same; answers at once when there is none.
    TryReceive(&'static str),
    /// Takes a message that was deferred, by its number.
    ReceiveDeferred(&'static str, u32),
    /// What becomes of a message, by number and receipt.
    Settle(&'static str, u32, u32, Settle),
    /// Locks any unlocked session that has a message. Waits until there is one.
    AcceptSession(&'static str),
    /// Takes the next message of a session, if there is one.
    ReceiveIn(&'static str, Session<T>),
    /// Gives a session back.
    CloseSession(&'static str, Session<T>),
}

/// What the queues answer.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Response<T = String> {
    /// Send.
    Done,
    /// What was received.
    Message(Option<Message<T>>),
    /// AcceptSession.
    Session(Session<T>),
    /// Settle, CloseSession: `false` when the lock was over.
    Was(bool),
}

/// A client's handle.
pub trait QueuesClient: Clone {
    /// Sends a request.
    async fn request(&self, request: Request) -> Result<Response, StoreError>;

    /// Puts a message into the queue: with a priority, or as [`Sending`] says.
    async fn send(&self, queue: &'static str, body: Value, how: impl Into<Sending>) -> Result<(), StoreError> {
        self.request(Request::Send(queue, body, how.into())).await.map(drop)
    }

    /// The next message that is in no session; waits until there is one.
    async fn receive(&self, queue: &'static str) -> Result<Message, StoreError> {
        let message = self.request(Request::Receive(queue)).await?.message();
        Ok(message.expect("a receive waits for a message"))
    }

    /// The next message, if there is one now.
    async fn try_receive(&self, queue: &'static str) -> Result<Option<Message>, StoreError> {
        self.request(Request::TryReceive(queue)).await.map(Response::message)
    }

    /// A message that was deferred, if it is there.
    async fn receive_deferred(&self, queue: &'static str, id: u32) -> Result<Option<Message>, StoreError> {
        self.request(Request::ReceiveDeferred(queue, id)).await.map(Response::message)
    }

    /// Settles a message, or renews the lock on it: `false` when that is over, and another receiver may have the message.
    async fn settle(&self, queue: &'static str, message: &Message, how: Settle) -> Result<bool, StoreError> {
        self.request(Request::Settle(queue, message.id, message.receipt, how)).await.map(Response::was)
    }

    /// The message is handled: `false` when it has been delivered again meanwhile.
    async fn acknowledge(&self, queue: &'static str, message: &Message) -> Result<bool, StoreError> {
        self.settle(queue, message, Settle::Acknowledge).await
    }

    /// The message is given back: `false` when it has been delivered again meanwhile.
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

    /// The next message of the session, if there is one. [`StoreError::LockLost`] when the session is not the receiver's any more.
    async fn receive_in(&self, queue: &'static str, session: &Session) -> Result<Option<Message>, StoreError> {
        self.request(Request::ReceiveIn(queue, session.clone())).await.map(Response::message)
    }

    /// The session is given back, with what was not settled: `false` when it was lost before.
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
