//! Builds the [`Detail`] of an enabled step from its state. `trace_line.rs` has that type and its text.

use overtake_recipes::StoreError;
use overtake_stores::server::AnyReply;

use super::client::CallStatus;
use super::clock::TimedStep;
use super::state::Row;
use super::trace_line::{AT_LOCK, session_text};
use super::zookeeper_effects::LATE;
use super::{Action, Detail, Frame, Step, StepKind, Unanswered, World};
use crate::names::{OwnerId, slot_of};
use crate::program::Operation;
use crate::zookeeper::Request;
use crate::zookeeper::ensemble::{Commit, Forwarded, LEADER};

impl World {
    /// Returns the full description of a step.
    pub fn detail(&self, row: &[u32], step: Step) -> Detail {
        if let Some(event) = TimedStep::from(step).event() {
            return self.clock_detail(row, step.into(), event);
        }
        let plain = step.usual_way();
        let mut action = match plain.kind.is_of_servers() {
            true => self.action_of_servers(row, plain),
            false if plain.kind == StepKind::Call => self.action_of_call(row, step),
            false => self.action_of_client(row, plain),
        };
        let client = plain.client().map_or_else(String::new, |slot| {
            let client = self.view(row).client(slot);
            match plain.is_on_connection() {
                true => client.name().to_owned() + &client.on(plain.connection()).session_label(),
                false => client.name().into(),
            }
        });
        if let (1, Action::Reconnect { failed, .. }) = (step.way(), &mut action) {
            let slot = usize::from(step.slot);
            let mut requests = self.clients.get(row.client(slot)).connection(step.connection()).out.clone();
            requests.iter_mut().for_each(|request| self.own_names(request, slot, false));
            *failed = requests.iter().map(ToString::to_string).collect();
        }
        let unpolled = step.kind == StepKind::Unpolled;
        let is_named = step.kind == StepKind::Call && {
            let slot = usize::from(step.slot);
            self.call_at(self.clients.get(row.client(slot)), slot, step.arg as u8).0.kind().profile.names_ways
        };
        let order = if step.kind == StepKind::Reconnect || is_named { 0 } else { step.way() };
        let is_at_lock = matches!(action, Action::Call { outcome: None, .. }) && self.stops_at_lock(row, step);
        Detail { client, action, order: order | if is_at_lock { AT_LOCK } else { 0 }, unpolled }
    }

    fn stops_at_lock(&self, row: &[u32], step: Step) -> bool {
        let (slot, at) = (usize::from(step.slot), step.arg as u8);
        let (services, client) = (self.services.get(row.services()), self.clients.get(row.client(slot)));
        let called = self.call_in_way(services, client, slot, at, step.way());
        called.and_then(|called| self.call_at(&called.client, slot, at).1).is_some_and(|progress| progress.is_at_lock())
    }

    /// Returns a step's line in a trace.
    pub fn describe(&self, row: &[u32], step: Step) -> String {
        self.detail(row, step).to_string()
    }

    fn action_of_client(&self, row: &[u32], step: Step) -> Action {
        let slot = usize::from(step.slot);
        let client = self.clients.get(row.client(slot));
        let connection = client.connection(step.connection());
        match step.kind {
            StepKind::Deliver => {
                let mut frame = connection.incoming[0].clone();
                self.own_names(&mut frame, slot, false);
                match frame {
                    Frame::Reply(_) => {
                        let asked = client.key(&self.automaton).and_then(|key| {
                            let mut request = key.first_request(step.connection())?.1.clone();
                            client.resolve(&self.automaton, &mut request);
                            self.own_names(&mut request, slot, false);
                            Some(subject(&request))
                        });
                        Action::Reply { asked: asked.unwrap_or_default(), answer: frame.to_string() }
                    }
                    Frame::Event(kind, path) => Action::Event { path: path.short(), kind },
                    Frame::Session(state) => Action::Connection(state),
                }
            }
            StepKind::Serve => {
                let mut request = connection.out[0].clone();
                self.own_names(&mut request, slot, false);
                Action::Request {
                    server: self.server_of(client, slot, step.connection()),
                    request: request.to_string(),
                }
            }
            StepKind::Local | StepKind::Interrupt => {
                let key = self.automaton.state(client.node);
                let at = usize::from(step.arg & 0xFF);
                let is_like = |op: &&Operation| matches!(op, Operation::Timer(_) | Operation::Interrupt);
                let nth = key.ops[..at].iter().filter(is_like).count();
                match &key.ops[at] {
                    Operation::Work(label) => Action::Work(label),
                    Operation::Choice(_) => Action::Choice(step.arg >> 8),
                    Operation::Interrupt if self.automaton.profile(key.program).own_clock && !self.has_clock() => {
                        Action::Pause
                    }
                    Operation::Interrupt => Action::Interrupt(nth),
                    _ => Action::Timer(nth),
                }
            }
            StepKind::Reconnect => {
                let known = step.arg as u8 != LEADER || self.setup.followers > 0;
                Action::Reconnect { server: known.then_some(step.arg as u8), failed: Vec::new() }
            }
            StepKind::Ask => Action::AskAndLeave { server: step.arg as u8 },
            StepKind::GiveUp => Action::GiveUp,
            StepKind::Write => {
                let effect = self.effect(client, slot, step.arg as u8);
                let taken = self.write(self.services.get(row.services()), client, slot, step.arg as u8).1;
                Action::Write { path: effect.path.short(), token: effect.token.to_string(), taken }
            }
            StepKind::Receipt => Action::Receipt {
                token: self.effect(client, slot, step.arg as u8).token.to_string(),
                taken: client.receipt(&self.automaton, step.arg as u8) == Some(true),
            },
            StepKind::Notice => Action::Notice,
            StepKind::Cut => {
                let mut connection = connection.clone();
                self.own_names(&mut connection, slot, false);
                Action::Disconnect {
                    unserved: connection.out.iter().map(ToString::to_string).collect(),
                    undelivered: connection.incoming.iter().map(ToString::to_string).collect(),
                }
            }
            StepKind::Crash => Action::Crash,
            StepKind::Restart => Action::Restart,
            StepKind::Expire | StepKind::Lapse => Action::Expire {
                session: session_text(step.arg),
                at_once: self.setup.calls_are_steps,
                by_deposed_leader: step.kind == StepKind::Expire && self.setup.quirks.deposed_leader,
            },
            StepKind::Apply => Action::End { session: session_text(step.arg) },
            StepKind::Ring => {
                Action::Ring { nodes: (0..16).filter(|n| step.arg >> n & 1 == 1).map(|n| n + 1).collect() }
            }
            _ => self.action_of_call(row, step),
        }
    }

    fn action_of_call(&self, row: &[u32], step: Step) -> Action {
        let slot = usize::from(step.slot);
        let (services, client) = (self.services.get(row.services()), self.clients.get(row.client(slot)));
        let at = (step.arg & 0xFF) as u8;
        let text = |at: u8| self.call_at(client, slot, at).0.to_string();
        let mut call = text(at);
        // Calls of one client with the same text are told apart by a number.
        let others = if at < LATE { 0..at } else { LATE..at };
        let before = others.filter(|other| text(*other) == call).count();
        if before > 0 {
            call += &format!(" ({})", before + 1);
        }
        let reply_text = |answer: &Result<AnyReply, StoreError>| match answer {
            Ok(answer) => answer.to_string(),
            Err(error) => error.to_string(),
        };
        let flight = || &client.flights[usize::from(at)];
        match step.kind {
            StepKind::Call => {
                let outcome = self.call_in_way(services, client, slot, at, step.way()).and_then(|called| called.answer);
                Action::Call { call, late: at >= LATE, outcome: outcome.as_ref().map(reply_text) }
            }
            StepKind::Answer => {
                let CallStatus::Answered(result) = flight() else { unreachable!("not answered") };
                let mut result = result.clone();
                if let Ok(answer) = &mut result {
                    self.own_names(answer, slot, false);
                }
                Action::Answer { call, answer: reply_text(&result) }
            }
            StepKind::NoAnswer => {
                let why = match flight() {
                    CallStatus::Answered(_) => Unanswered::Done,
                    _ if step.arg >> 8 == 0 => Unanswered::Lost,
                    _ => Unanswered::Late,
                };
                Action::NoAnswer { call, why }
            }
            _ => Action::Duplicate { call },
        }
    }

    fn action_of_servers(&self, row: &[u32], step: Step) -> Action {
        let services = self.services.get(row.services());
        let client = |session: OwnerId| self.view(row).client(slot_of(session));
        let name = |session: OwnerId| client(session).name().to_owned() + &client(session).label_of(session);
        let follower = step.slot;
        match step.kind {
            StepKind::Store | StepKind::StoreFault => {
                let event = &services.stores.events()[usize::from(step.arg)];
                Action::Store(services.stores.at(event.kind()).describe_event(event))
            }
            StepKind::Accept if follower == LEADER => {
                let (session, request) = &services.ensemble.adrift[usize::from(step.arg)];
                Action::Accept { follower, what: format!("{request} of {}", name(*session)) }
            }
            StepKind::Accept => {
                let what = match &services.ensemble.followers[usize::from(follower) - 1].forwarded[0] {
                    Forwarded::Write { session, request, .. } => format!("{request} of {}", name(*session)),
                    Forwarded::Expiry { session } => format!("word that the session of {} is over", name(*session)),
                    Forwarded::Revalidation { session } => format!("word that {} is there", name(*session)),
                };
                Action::Accept { follower, what }
            }
            StepKind::Commit => {
                let what = match &services.ensemble.followers[usize::from(follower) - 1].behind[0].commit {
                    Commit::Write { session, request, .. } => format!("{request} of {}", name(*session)),
                    Commit::End(session) => {
                        let name = client(*session).name();
                        format!("the end of session {} of {name}, its nodes go", session_text(*session))
                    }
                    Commit::Sweep(path) => format!("the empty container {} is swept away", path.short()),
                    Commit::Sync { session, .. } => format!("all up to the sync of {}", name(*session)),
                    Commit::Moved { session, .. } => format!("that {} has moved", name(*session)),
                };
                Action::Commit { follower, what }
            }
            StepKind::Elect => Action::Elect { alone: services.ensemble.servers() == 1, losers: self.losers(step.arg) },
            StepKind::Resync => Action::Resync { follower, losers: self.losers(step.arg) },
            _ => Action::Sweep { path: services.zookeeper().sweepable()[usize::from(follower)].short() },
        }
    }

    /// The names of the clients whose frames in flight are lost with a server.
    fn losers(&self, lost: u16) -> Vec<String> {
        let clients = self.setup.clients.iter().enumerate();
        clients.filter(|(slot, _)| lost >> slot & 1 == 1).map(|(_, client)| client.name.clone()).collect()
    }
}

/// The request without its parenthesised details, so that a reply such as `[n-0]` says which node it is about.
fn subject(request: &Request) -> String {
    let text = match request {
        Request::Write(write) | Request::Create2(write) => write.to_string(),
        Request::Multi(_) => String::new(),
        other => other.to_string(),
    };
    text.split(" (").next().unwrap_or_default().to_owned()
}
