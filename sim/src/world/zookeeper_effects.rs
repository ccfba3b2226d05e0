//! The effects of requests to ZooKeeper, of reconnects and of writes to the resource, computed on values. The engine
//! caches the results.

use overtake_platform::Refusal;
use overtake_recipes::SessionState;

use super::client::{self, ClientState};
use super::connection::{Connection, Frame, Link};
use super::{ServerState, World};
use crate::names::{Id, OwnerId, PER_CLIENT, VisitIds, slot_of, who};
use crate::program::{Operation, ProgramError};
use crate::world::resource::Effect;
use crate::zookeeper::ensemble::{LEADER, Sent, Taken};
use crate::zookeeper::{Effects, Refused, Reply, Request, Response};

/// Indices from this one on refer to the writes and calls that their client no longer waits for, as after a crash.
pub(super) const LATE: u8 = 200;

/// The result of a step of ZooKeeper.
pub(super) struct Served {
    pub services: ServerState,
    /// The client that has taken the step, if any.
    pub client: Option<ClientState>,
    /// The side effects, without the messages that `client` already has.
    pub effects: Effects<Sent>,
}

impl World {
    /// Converts the owners in a value to the client's relative form if `inside` is set, and to the world's ids
    /// otherwise.
    pub(super) fn own_names<T: VisitIds>(&self, value: &mut T, slot: usize, inside: bool) {
        if !self.setup.naming.literal_owners {
            if inside {
                client::to_client(value, slot);
            } else {
                client::to_world(value, slot);
            }
        }
    }

    /// The session on a connection of the client at the slot, in the world's names; 0 for none.
    pub(super) fn session_of(&self, connection: &Connection, slot: usize) -> OwnerId {
        match connection.session_index() {
            0 => 0,
            index => who(slot, index.into()),
        }
    }

    /// The server that a connection leads to. A library picks one at random, so the further connections of a client
    /// that may use any server start at the next ones in turn.
    pub(super) fn server_of(&self, client: &ClientState, slot: usize, at: u8) -> u8 {
        let (connection, setup) = (client.connection(at), &self.setup.clients[slot]);
        let is_new = at > 0 && connection.latest == 0 && setup.roams;
        if is_new { (setup.server + at) % (self.setup.followers as u8 + 1) } else { connection.server }
    }

    /// The frames that a message puts in flight to its client. Closing a connection has none.
    pub(super) fn frames(&self, sent: &Sent) -> Vec<Frame> {
        let (session, mut frames) = match sent {
            Sent::Event(event) => (event.session, vec![Frame::Event(event.kind, event.path)]),
            Sent::Reply(session, reply) => {
                let mut reply = reply.clone();
                self.hide_zxids(&mut reply);
                let opened = matches!(reply.result, Ok(Response::Opened(_)));
                let connected = opened.then_some(Frame::Session(SessionState::Connected));
                (*session, std::iter::once(Frame::Reply(reply)).chain(connected).collect())
            }
            Sent::Closed(_) => return Vec::new(),
        };
        frames.iter_mut().for_each(|frame| self.own_names(frame, slot_of(session), true));
        frames
    }

    /// Clears the zxids that the client must not observe.
    fn hide_zxids(&self, reply: &mut Reply) {
        if !self.setup.zxids {
            reply.zxid = 0;
        }
        if let (true, Ok(response)) = (self.setup.naming.hides_zxids, &mut reply.result) {
            response.names(&mut |name| {
                if let Id::Zxid(zxid) = name {
                    *zxid = 0;
                }
            });
        }
    }

    /// The session that a connection's oldest request uses or opens, with the world's ids.
    pub(super) fn requesting(&self, client: &ClientState, slot: usize, at: u8) -> OwnerId {
        match client.connection(at).out.first() {
            Some(Request::OpenSession) => who(slot, usize::from(client.sessions + 1).min(PER_CLIENT as usize - 1)),
            _ => self.session_of(client.connection(at), slot),
        }
    }

    /// The writes in flight that the server may still apply after this connection has closed. A `CloseSession` and
    /// everything after it are left out, because the session expires anyway.
    pub(super) fn adrift(&self, client: &ClientState, slot: usize, at: u8) -> Vec<Request> {
        // Another session of a living client can see whether they have arrived.
        let is_seen = !client.further.is_empty() && self.setup.budget.disconnects > 0 && !self.setup.calls_are_steps;
        if !self.setup.takes_adrift() && !is_seen {
            return Vec::new();
        }
        let out = client.connection(at).out.iter();
        let mut requests: Vec<_> = out.take_while(|r| **r != Request::CloseSession).cloned().collect();
        requests.retain(|r| r.is_write() && !matches!(r, Request::Sync | Request::OpenSession));
        requests.iter_mut().for_each(|request| self.own_names(request, slot, false));
        requests
    }

    /// Makes the server serve a connection's oldest request. The reply is then in flight, or already delivered if calls
    /// are atomic, or still pending if the request was forwarded to the leader.
    pub(super) fn serve(&self, before: &ServerState, client: &ClientState, slot: usize, at: u8) -> Served {
        let (server, session) = (self.server_of(client, slot, at), self.requesting(client, slot, at));
        let (mut services, mut client) = (before.clone(), client.clone());
        let mut effects = Effects::default();
        let mut request = client.connection_mut(at).out.remove(0);
        self.own_names(&mut request, slot, false);
        if request == Request::OpenSession {
            if u16::from(client.sessions) + 1 == PER_CLIENT {
                let program = self.automaton.program_name(self.setup.clients[slot].program).into();
                self.automaton.fail(ProgramError::TooManySessions { program });
                client.connection_mut(at).closed_by_server();
                return Served { services, client: Some(client), effects };
            }
            client.sessions += 1;
            (client.connection_mut(at).server, client.connection_mut(at).latest) = (server, client.sessions);
        }
        let connection = client.connection_mut(at);
        let mut reply =
            match services.ensemble.serve_request(server, session, &request, &mut effects, self.setup.quirks) {
                Taken::Answered(reply) => reply,
                Taken::Forwarded => return Served { services, client: Some(client), effects },
                Taken::Refused => {
                    connection.closed_by_server();
                    return Served { services, client: Some(client), effects };
                }
            };
        if server == LEADER {
            services.note_decision(self, before, session, &request, &reply);
        }
        if !self.setup.calls_are_steps {
            // The watch events for the client's own session precede the reply to its write.
            let own = |s: &Sent| matches!(s, Sent::Event(e) if e.session == session);
            for event in effects.sent.iter().filter(|s| own(s)) {
                connection.incoming.extend(self.frames(event));
            }
            effects.sent.retain(|s| !own(s));
            connection.incoming.extend(self.frames(&Sent::Reply(session, reply)));
            return Served { services, client: Some(client), effects };
        }
        self.hide_zxids(&mut reply);
        self.own_names(&mut reply, slot, true);
        client.receive_reply(&self.automaton, at, reply);
        Served { services, client: Some(client), effects }
    }

    /// Reconnects a connection to this server, or makes the library learn that its session has ended.
    pub(super) fn reconnect(
        &self,
        services: &ServerState,
        client: &ClientState,
        slot: usize,
        at: u8,
        server: u8,
    ) -> Served {
        let (mut services, mut client) = (services.clone(), client.clone());
        let mut watches = Vec::new();
        if self.setup.clients[slot].resends_watches {
            watches = client.watches(&self.automaton, at);
            for (_, path) in &mut watches {
                self.own_names(path, slot, false);
            }
        }
        let (connection, mut sent) = (client.connection_mut(at), Vec::new());
        let session = self.session_of(connection, slot);
        match services.ensemble.reconnect(server, session, &watches, connection.last_zxid, &mut sent) {
            Ok(()) => {
                connection.link = Link::Up;
                connection.server = server;
                connection.incoming.push(Frame::Session(SessionState::Connected));
                for event in sent {
                    connection.incoming.extend(self.frames(&event));
                }
            }
            Err(_) => connection.loses_session(),
        }
        Served { services, client: Some(client), effects: Effects::default() }
    }

    /// The servers that would accept a reconnect now. If the session has ended, one server is enough to report that.
    pub(super) fn reachable(&self, services: &ServerState, connection: &Connection, slot: usize) -> Vec<u8> {
        let setup = &self.setup.clients[slot];
        let ensemble = &services.ensemble;
        let session = self.session_of(connection, slot);
        let all = 0..ensemble.servers() as u8;
        let mut can = all.filter(|&s| setup.roams || s == setup.server).filter(|&s| {
            let mut ensemble = ensemble.clone();
            let answer = ensemble.reconnect(s, session, &[], connection.last_zxid, &mut Vec::new());
            answer != Err(Refused::ClientAhead)
        });
        if ensemble.leader.is_alive(session) { can.collect() } else { can.next().into_iter().collect() }
    }

    /// Sends the write at this position to the resource. Returns the new services, and whether the write was accepted.
    pub(super) fn write(
        &self,
        services: &ServerState,
        client: &ClientState,
        slot: usize,
        pos: u8,
    ) -> (ServerState, bool) {
        let mut services = services.clone();
        let effect = self.effect(client, slot, pos);
        let resource = services.resource.as_mut().unwrap_or_else(|| {
            Refusal::invalid_scenario(
                "a client writes to the resource, which the scenario does not have",
                "add `.resource()` to the scenario",
            )
            .raise()
        });
        let taken = resource.write(&effect);
        (services, taken)
    }

    /// The write at this position, with the world's ids.
    pub(super) fn effect(&self, client: &ClientState, slot: usize, pos: u8) -> Effect {
        let mut effect = match pos.checked_sub(LATE) {
            Some(at) => client.late[at as usize],
            None => {
                let Operation::Effect(effect) = &self.automaton.state(client.node).ops[pos as usize] else {
                    unreachable!("there is no write at the position")
                };
                let mut effect = *effect;
                client.resolve(&self.automaton, &mut effect);
                effect
            }
        };
        self.own_names(&mut effect, slot, false);
        effect
    }
}
