//! What each step and fault of a client or of ZooKeeper does to a state, regardless of the clock.
//!
//! This file spends the budget and updates the row. `cached_effects.rs` computes the new values, and the steps of
//! stores are passed on to `store_steps_and_faults.rs`.

use overtake_base::fault::Fault;

use super::cached_effects::ClientChange;
use super::{Engine, UNKNOWN};
use crate::names::who;
use crate::world::Link;
use crate::world::state::{Row, State};
use crate::world::step::{Step, StepKind};

impl Engine<'_> {
    /// Applies an enabled step. Returns the number of watch events that it sent, if it deleted nodes.
    #[inline(always)]
    pub(super) fn take_step(&mut self, next: &mut State, step: Step) -> u8 {
        if self.records_calls {
            self.record_calls(next, step);
        }
        let before = (self.has_stores && !step.kind.is_of_servers()).then(|| next.client(usize::from(step.slot)));
        let notified = self.apply_step(next, step);
        if let Some(before) = before {
            self.notify_exit(next, step.slot.into(), before);
        }
        notified
    }

    /// Handles the most frequent kinds of step inline.
    #[inline(always)]
    fn apply_step(&mut self, next: &mut State, step: Step) -> u8 {
        let slot = step.slot as usize;
        match step.kind {
            StepKind::Deliver if step.arg == 0 => {
                next.set_client(slot, self.delivered(next.client(slot)).client);
                0
            }
            StepKind::Serve => {
                let outcome = self.served(next.services(), next.client(slot), step);
                next.set_client(slot, outcome.client);
                self.apply_outcome(outcome, next)
            }
            StepKind::Local => {
                next.set_client(slot, self.local_step(next.client(slot), step.arg));
                0
            }
            StepKind::Call | StepKind::Answer => {
                self.take_call_step(next, step);
                0
            }
            _ => self.apply_rare_step(next, step),
        }
    }

    /// Closes the connections to a failed server, or to all servers for `None`. The clients in `lose`, as bits by slot,
    /// also lose their frames in flight. Clients that have exited are not affected.
    fn close_connections(&mut self, next: &mut State, server: Option<u8>, lose: u16) {
        let world = self.world;
        for slot in 0..world.setup.clients.len() {
            let (client, is_over) = (world.clients.get(next.client(slot)), self.hot_client(next.client(slot)).over);
            let how = if lose >> slot & 1 == 1 { ClientChange::Cut } else { ClientChange::Closed };
            for (at, connection) in client.connections() {
                let is_here = server.is_none_or(|server| world.server_of(client, slot, at) == server);
                if is_here && connection.link == Link::Up && !is_over {
                    next.set_client(slot, self.changed_client(how, next.client(slot), (slot, at)));
                }
            }
        }
    }

    fn apply_rare_step(&mut self, next: &mut State, step: Step) -> u8 {
        let slot = step.slot as usize;
        // The slot of a step that involves only servers is not that of a client, and no such step uses `client_id`.
        let client_id = step.client().map_or(UNKNOWN, |slot| next.client(slot));
        let at = step.connection();
        match step.kind {
            StepKind::Deliver => next.set_client(slot, self.delivered_on(client_id, at)),
            StepKind::Serve | StepKind::Local | StepKind::Call | StepKind::Answer => {
                unreachable!("taken above")
            }
            StepKind::NoAnswer | StepKind::Duplicate | StepKind::Ring | StepKind::Store | StepKind::StoreFault => {
                self.take_call_step(next, step);
            }
            StepKind::Interrupt => {
                next.spend(Fault::Interrupt);
                next.set_client(slot, self.local_step(client_id, step.arg));
            }
            StepKind::Reconnect => {
                let outcome = self.reconnected(next.services(), client_id, step);
                next.set_client(slot, outcome.client);
                return self.apply_outcome(outcome, next);
            }
            StepKind::Unpolled => {
                let mut deferred = self.unpolled(client_id).into_iter();
                let (_, after) = deferred.find(|(input, _)| *input == step.arrives()).expect("the step is enabled");
                next.set_client(slot, after);
            }
            StepKind::Notice => next.set_client(slot, self.changed_client(ClientChange::Notice, client_id, (slot, at))),
            StepKind::Cut => {
                next.spend(Fault::Disconnect);
                next.set_client(slot, self.changed_client(ClientChange::Cut, client_id, (slot, at)));
                self.disconnect(next, client_id, (slot, at));
            }
            StepKind::Crash => {
                next.spend(Fault::Crash);
                next.set_client(slot, self.changed_client(ClientChange::Crash, client_id, (slot, at)));
                for (at, _) in self.world.clients.get(client_id).connections() {
                    self.disconnect(next, client_id, (slot, at));
                }
                if self.has_stores {
                    self.notify_crash(next, slot);
                }
            }
            StepKind::Restart => {
                next.spend(Fault::Restart);
                let started = self.changed_client(ClientChange::Restart, client_id, (slot, at));
                next.set_client(slot, started);
                let session = self.hot_client(started).session as usize;
                if session != 0 {
                    self.update_services(next, |services| services.ensemble.open_session(who(slot, session)));
                }
            }
            StepKind::Expire | StepKind::Lapse => {
                if step.kind == StepKind::Expire {
                    next.spend(Fault::Expiry);
                }
                // A deposed leader can only propose the expiry. The real leader decides on it in a later step.
                if step.kind == StepKind::Expire && self.world.setup.quirks.deposed_leader {
                    self.update_services(next, |services| services.ensemble.propose_expiry(step.arg));
                    return 0;
                }
                // An expiry normally only marks the session as closing, and a later `Apply` step deletes its nodes.
                if !self.world.setup.calls_are_steps {
                    next.set_services(self.closing(next.services(), step.arg));
                    return 0;
                }
                let notified = self.end_session(next.services(), step, next);
                if self.reductions.forget_gone
                    && step.kind == StepKind::Expire
                    && !self.hot_client(client_id).has_further
                {
                    next.set_client(
                        slot,
                        self.changed_client(ClientChange::ForgetNames, next.client(slot), (slot, at)),
                    );
                }
                return notified;
            }
            StepKind::Apply => return self.end_session(next.services(), step, next),
            StepKind::Write | StepKind::Receipt => self.take_write_step(next, step),
            StepKind::GiveUp => next.set_client(slot, self.changed_client(ClientChange::GiveUp, client_id, (slot, at))),
            StepKind::Ask => {
                next.spend(Fault::Disconnect);
                let session = self.world.session_of(self.world.clients.get(client_id).connection(at), slot);
                self.update_services(next, |services| services.ensemble.ask_and_leave(step.arg as u8, session));
            }
            StepKind::Accept | StepKind::Commit => return self.take_replication_step(next.services(), step, next),
            StepKind::Elect => {
                next.spend(Fault::Election);
                self.update_services(next, |services| services.ensemble.elect());
                self.close_connections(next, None, step.arg);
            }
            StepKind::Resync => {
                next.spend(Fault::Resync);
                let quirks = self.world.setup.quirks;
                self.update_services(next, |services| services.ensemble.resync(step.slot, quirks));
                self.close_connections(next, Some(step.slot), step.arg);
            }
            StepKind::Sweep => {
                next.spend(Fault::Sweep);
                return self.sweep(next.services(), step.slot, next);
            }
        }
        0
    }
}
