//! Takes the calls of a connection one step further.

use std::sync::atomic::Ordering::Relaxed;

use overtake_base::names::{Id, VisitIds};
use overtake_recipes::StoreError;
use overtake_stores::server::Served;

use super::{ConnectionId, Postgres};
use crate::Result;
use crate::cluster::backend::Input;
use crate::messages::{Ask, Messages, Reply};
use crate::orders::{Action, Wait};

/// A request that has begun.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Begun {
    /// It has stopped where it takes or releases a lock.
    pub is_at_lock: bool,
}

impl VisitIds for Begun {
    fn names(&mut self, _: &mut dyn FnMut(Id<'_>)) {}
}

impl Postgres {
    /// Takes one step of a call, and says whether that is local.
    pub(super) fn take_call(
        &mut self,
        id: ConnectionId,
        ask: &Ask,
        has_begun: bool,
    ) -> Result<(Served<Reply, Begun>, bool)> {
        let (known, descends) = (self.find(id), self.aside.way == 1);
        let done = |reply| Ok((Served::Done(Ok(reply)), false));
        match (ask, known) {
            (Ask::Open(startup), _) => {
                let (mut startup, mut aliases) = (startup.clone(), self.aliases.clone());
                aliases.apply(&mut startup, false);
                let mut messages =
                    Messages::new(self.aside.oracle.greeting(&self.image, &startup.to_vec().into())?.to_vec(), |_| {});
                aliases.resolve(&mut messages);
                Ok((Served::Done(Ok(Reply { messages, is_idle: true, ..Reply::default() })), true))
            }
            (Ask::Send { .. }, Some(at))
                if self.connections[at].is_closed && (has_begun || !self.connections[at].is_idle()) =>
            {
                Ok((Served::Done(Err(StoreError::Unknown)), false))
            }
            (Ask::Send { .. }, Some(at)) if self.connections[at].session.is_over => done(self.reply(at, &[])),
            (Ask::Send { .. }, Some(at)) if has_begun => match self.connections[at].next_action() {
                Some(action) => self.take_input(at, Input::new(action, self.now)),
                None => Ok((Served::Waits, false)),
            },
            (Ask::Send { .. }, None) if has_begun => Ok((Served::Done(Err(StoreError::Unknown)), false)),
            (Ask::Send { .. }, _) if self.connections.iter().any(|connection| connection.goes_first) => {
                self.aside.oracle.has_assumed_fairness.store(true, Relaxed);
                Ok((Served::Waits, false))
            }
            (Ask::Send { startup, messages, .. }, _) => {
                let (mut startup, mut messages, count) = (startup.clone(), messages.clone(), self.aliases.len());
                self.aliases.apply(&mut startup, descends);
                self.aliases.apply(&mut messages, descends);
                let at = self.find_or_open(id, startup.to_vec().into());
                let (served, is_local) = self.take_input(at, Input::send(messages.to_bytes(|_| {}), self.now))?;
                Ok((served, is_local && self.aliases.len() == count))
            }
            (Ask::Push, Some(at)) if !self.connections[at].is_closed => {
                let connection = &self.connections[at];
                if connection.outbox.is_empty() && connection.session.expects_push() {
                    return Ok((Served::Waits, false));
                }
                let reply = self.reply(at, &[]);
                self.connections[at].pushes += u32::from(reply.messages != Messages::default());
                done(reply)
            }
            (Ask::Cancel, Some(at)) if self.connections[at].session.waiting.is_some() => {
                self.connections[at].interrupt.get_or_insert(Action::Cancel);
                done(Reply::default())
            }
            // A request that is still on its way needs the session's settings.
            (Ask::Close, Some(at)) if !self.aside.is_late || !self.connections[at].is_idle() => {
                self.close(at)?;
                done(Reply::default())
            }
            (Ask::Push | Ask::Cancel | Ask::Close, _) => done(Reply::default()),
        }
    }

    pub(super) fn take_input(&mut self, at: usize, input: Input) -> Result<(Served<Reply, Begun>, bool)> {
        let outcome = self.step(at, Some(input))?;
        let wait = self.connections[at].session.waiting.as_ref().map(|waiting| waiting.wait);
        let served = match &outcome.reply {
            Some(bytes) => Served::Done(Ok(self.reply(at, bytes))),
            None => Served::Going(Begun { is_at_lock: matches!(wait, Some(Wait::Release | Wait::AdvisoryLock)) }),
        };
        if self.aside.is_late || self.connections[at].is_closed {
            self.close(at)?;
        }
        Ok((served, outcome.is_local))
    }
}
