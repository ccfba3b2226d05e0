//! Keeps each backend where the trace has its session.

use std::time::{Duration, Instant};

use overtake_postgres::stock::{Next, SessionView, Wait};
use overtake_postgres::{Ask, Event, Postgres};
use overtake_sim::names::{OwnerId, slot_of, who};
use overtake_sim::world::{CallStatus, Step, View};

use super::requests::Kind;
use super::{Connection, Database, likeness};
use crate::real::calls::FIRST_LATE;
use crate::real::{Result, Stop};

/// The server's default.
const DEADLOCK_TIMEOUT: Duration = Duration::from_secs(1);

const BETWEEN_STATEMENTS: &str =
    "a stock server cannot be stopped between two statements of one request, or within one";
const SLEEP: &str = "`pg_sleep` follows the real clock";

type Id = (OwnerId, u16);

pub fn simulated<'a>(view: &'a View<'_>) -> &'a Postgres {
    view.servers().of::<Postgres>().expect("the world has PostgreSQL")
}

fn session(view: &View<'_>, id: Id) -> Option<SessionView> {
    simulated(view).sessions().into_iter().find(|session| session.id == id)
}

fn describe(wait: Option<Wait>) -> String {
    match wait {
        Some(Wait::Lock) => "it waits for a lock".into(),
        Some(Wait::Sleep) => "it sleeps".into(),
        None => "it ends".into(),
    }
}

/// Whether a request on this connection is still on its way, or its reply is. `life` is the client's current one.
fn has_call(view: &View<'_>, id: Id, life: OwnerId) -> bool {
    let client = view.client(slot_of(id.0));
    let calls = (0..client.statuses().len()).filter_map(|at| Some((life, client.pending_call(at)?.0)));
    let late = client.abandoned_calls().iter().map(|late| (who(client.slot(), late.life.into()), late.call.clone()));
    calls.chain(late).any(|(owner, call)| {
        call.of::<Postgres>()
            .is_some_and(|it| (owner, it.connection) == id && !matches!(it.ask, Ask::Push | Ask::Close))
    })
}

impl Database {
    fn position(&self, id: Id) -> Option<usize> {
        self.connections.iter().position(|connection| connection.id == id)
    }

    /// Takes a step of a call to PostgreSQL. `life` is the client's current one.
    pub fn take_call(&mut self, step: Step, mut life: OwnerId, [before, after]: [&View<'_>; 2]) -> Result<()> {
        let (slot, number) = (slot_of(life), usize::from(step.arg as u8));
        let client = before.client(slot);
        let (call, progress) = client.pending_call(number).unwrap_or_else(|| {
            let late = &client.abandoned_calls()[number - FIRST_LATE];
            life = who(slot, late.life.into());
            (late.call.clone(), late.progress.clone())
        });
        let request = call.of::<Postgres>().expect("the call goes to PostgreSQL");
        let id = (life, request.connection);
        let at = match request.ask {
            // It has a connection of its own.
            Ask::Cancel => self
                .connections
                .iter()
                .position(|it| it.id.0 == life && it.requests.held.iter().any(|request| request.kind == Kind::Cancel)),
            _ => self.position(id),
        };
        let Some(at) = at else { return Ok(()) };
        match request.ask {
            Ask::Open(_) | Ask::Cancel => return self.serve(at).map(drop),
            Ask::Push | Ask::Close => return Ok(()),
            // Only events take the request of a closed connection further.
            Ask::Send { .. } if session(before, id).is_some_and(|it| it.is_closed && it.next.is_some()) => {
                return Ok(());
            }
            Ask::Send { .. } if progress.is_none() => {
                let Connection { backend, requests, .. } = &mut self.connections[at];
                if let (Some(backend), Some(next)) = (backend, requests.held.front())
                    && session(after, id).is_some_and(|it| it.next.is_some())
                {
                    backend.bracket(&mut self.stock, next)?;
                }
                self.forward(at)?;
            }
            Ask::Send { .. } => {}
        }
        self.advance(at, [before, after])?;

        // The client may never get this reply.
        let caller = after.client(slot);
        let Some(CallStatus::Answered(Ok(reply))) = caller.statuses().get(number) else { return Ok(()) };
        let (Some(reply), connection) = (reply.of::<Postgres>(), &self.connections[at]) else { return Ok(()) };
        let inbox = connection.backend.iter().flat_map(|backend| &backend.inbox);
        let real: Vec<_> = inbox.skip(connection.reply_start).flatten().copied().collect();
        let what = format!("the reply of {} to {}", self.title, caller.name());
        likeness::compare_outcomes(&what, &reply.messages.to_bytes(|_| {}), &real)
    }

    /// Lets the request of a closed connection go on, or breaks a connection.
    pub fn take_event(&mut self, event: Event, views: [&View<'_>; 2]) -> Result<()> {
        let (Event::GoesOn(index) | Event::Breaks(index)) = event;
        let Some(at) = self.position(simulated(views[0]).sessions()[index].id) else { return Ok(()) };
        match event {
            Event::GoesOn(_) => self.advance(at, views),
            Event::Breaks(_) => self.connections[at].backend.iter_mut().try_for_each(|backend| backend.close()),
        }
    }

    /// Runs a backend as far as its session goes between two states.
    fn advance(&mut self, at: usize, views: [&View<'_>; 2]) -> Result<()> {
        self.note_overtaking(at);
        let [before, after] = views.map(|view| session(view, self.connections[at].id).filter(|it| it.next.is_some()));
        let is_interrupted =
            before.is_some_and(|it| matches!(it.next, Some(Next::ChecksDeadlock | Next::IsInterrupted)));
        let expected = after.and_then(|session| match session.next {
            Some(Next::Waits(wait)) => Some(wait),
            _ => session.is_blocked.then_some(Wait::Lock),
        });
        let is_bracketed = self.connections[at].backend.as_ref().is_some_and(|backend| backend.is_bracketed);
        let is_between_statements =
            after.is_some_and(|it| !(it.is_before_commit && is_bracketed)) && expected.is_none();
        let begun = Instant::now();
        // The wait goes on until the server's own timer fires.
        let stops = |wait| Some(wait) == expected || wait == Wait::Lock && !(is_interrupted && after.is_none());
        self.run(at, stops)?;
        if let Some(backend) = self.connections[at].backend.as_mut().filter(|it| after.is_none() && !it.is_busy()) {
            backend.end_bracket(&mut self.stock)?;
        }
        let real = self.connections[at].backend.as_ref().and_then(|backend| backend.wait);

        if is_interrupted && after.is_some() {
            self.deviation = Some("a timer of a stock server cannot be forced inside a request that goes on");
        } else if expected == Some(Wait::Lock) && begun.elapsed() >= DEADLOCK_TIMEOUT {
            self.deviation = Some("a backend may have looked for a deadlock before it could be stopped");
        }
        self.connections[at].is_ahead = match expected {
            Some(Wait::Sleep) if real != expected => Some(SLEEP),
            _ => is_between_statements.then_some(BETWEEN_STATEMENTS),
        };
        if self.connections[at].is_ahead.is_some() {
            return Ok(());
        }
        let name = views[0].client(slot_of(self.connections[at].id.0)).name().to_owned();
        Stop::unless_equal(format!("the request of {name} in {}", self.title), describe(expected), describe(real))
    }

    /// This connection takes a step, which another may have overtaken by going further than the trace.
    fn note_overtaking(&mut self, own: usize) {
        let mut others = self.connections.iter().enumerate().filter(|(at, _)| *at != own);
        self.deviation = self.deviation.or(others.find_map(|(_, connection)| connection.is_ahead));
    }

    /// Ends the sessions that have ended in this state. `lives` has the current one of each client.
    pub fn follow(&mut self, view: &View<'_>, lives: &[OwnerId]) -> Result<()> {
        self.elapsed = view.now().as_millis() as i64;
        if simulated(view).has_ordered_ids() && self.caveats.is_empty() {
            self.note("the order of generated ids cannot be chosen");
        }
        for at in 0..self.connections.len() {
            let Connection { id, socket, backend: Some(backend), .. } = &mut self.connections[at] else { continue };
            if backend.has_exited() {
                continue;
            }
            let session = session(view, *id);
            let is_over = session.is_some_and(|it| it.is_over);
            let is_alive = session.is_some_and(|it| !it.is_closed || it.next.is_some());
            if socket.is_some() {
                if is_over && !backend.listen(|backend| backend.has_exited())? {
                    return Err(Stop::Unforceable("a stock server ends a session only by the real clock".into()));
                }
            } else if is_over || !is_alive && !has_call(view, *id, lives[slot_of(id.0)]) {
                backend.close()?;
                self.note_overtaking(at);
            }
        }
        Ok(())
    }

    /// Fails if the server has sent something that the trace does not have, as that could wake a client.
    pub fn finish(&mut self, view: &View<'_>) -> Result<()> {
        if let Some(why) = self.connections.iter().find_map(|connection| connection.is_ahead) {
            return Err(Stop::Unforceable(why.into()));
        }
        for Connection { id, socket, backend, .. } in &mut self.connections {
            let (Some(_), Some(backend), client) = (socket, backend, view.client(slot_of(id.0))) else { continue };
            let has_more = session(view, *id).is_some_and(|it| it.has_push || it.next.is_some());
            if !has_more && client.statuses().iter().all(|status| !matches!(status, CallStatus::Answered(_))) {
                backend.drain()?;
                let real = likeness::describe(&Vec::from_iter(backend.inbox.drain(..).flatten()));
                let what = format!("what {} has sent to {}", self.title, client.name());
                Stop::unless_equal(what, likeness::describe(&[]), real)?;
            }
        }
        self.compare_data(view)
    }
}
