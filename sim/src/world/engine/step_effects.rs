//! What each step and fault does to a state.

use overtake_base::fault::Fault;

use super::cached_effects::Simple;
use super::{Engine, Words};
use crate::names::who;
use crate::world::Link;
use crate::world::step::{Step, StepKind};

impl Engine<'_> {
    #[inline(always)]
    pub(super) fn take_now(&mut self, next: &mut Words, step: Step) -> u8 {
        let slot = step.slot as usize;
        match step.kind {
            StepKind::Deliver if step.arg == 0 => {
                next[2 + slot] = self.delivered(next[2 + slot]).0;
                0
            }
            StepKind::Serve => {
                let outcome = self.served(next[1], next[2 + slot], step);
                next[2 + slot] = outcome.client;
                self.apply_outcome(outcome, next)
            }
            StepKind::Local => {
                next[2 + slot] = self.local_step(next[2 + slot], step.arg);
                0
            }
            StepKind::Call | StepKind::Answer => {
                self.take_call_step(next, step);
                0
            }
            _ => self.take_rare_step(next, step),
        }
    }

    /// A server goes (all of them, or that one), and with it its connections, and what is on its way to the clients in
    /// `lose`. A program that is over is left alone.
    fn close(&mut self, next: &mut Words, server: Option<u8>, lose: u16) {
        let world = self.world;
        for slot in 0..world.setup.clients.len() {
            let (client, is_over) = (world.clients.get(next[2 + slot]), self.hot_client(next[2 + slot]).over);
            let how = if lose >> slot & 1 == 1 { Simple::Cut } else { Simple::Closed };
            for (at, connection) in client.connections() {
                let is_here = server.is_none_or(|server| world.server_of(client, slot, at) == server);
                if is_here && connection.link == Link::Up && !is_over {
                    next[2 + slot] = self.simple(how, next[2 + slot], (slot, at));
                }
            }
        }
    }

    fn take_rare_step(&mut self, next: &mut Words, step: Step) -> u8 {
        let slot = step.slot as usize;
        // The service's steps have another kind of place.
        let place = if step.kind.is_of_servers() { 0 } else { 2 + slot };
        let (cid, at) = (next[place], step.connection());
        match step.kind {
            StepKind::Deliver => next[place] = self.delivered_on(cid, at),
            StepKind::Serve | StepKind::Local | StepKind::Call | StepKind::Answer => {
                unreachable!("taken above")
            }
            StepKind::NoAnswer | StepKind::Duplicate | StepKind::Ring | StepKind::Store | StepKind::StoreFault => {
                self.take_call_step(next, step);
            }
            StepKind::Interrupt => {
                Fault::Interrupt.spend(&mut next[0]);
                next[place] = self.local_step(cid, step.arg);
            }
            StepKind::Reconnect => {
                let outcome = self.reconnected(next[1], cid, step);
                next[place] = outcome.client;
                return self.apply_outcome(outcome, next);
            }
            StepKind::Unpolled => {
                let what = step.arrives();
                next[place] = self.unpolled(cid).iter().find(|known| known.0 == what).expect("the step is enabled").1;
            }
            StepKind::Notice => next[place] = self.simple(Simple::Notice, cid, (slot, at)),
            StepKind::Cut => {
                Fault::Disconnect.spend(&mut next[0]);
                next[place] = self.simple(Simple::Cut, cid, (slot, at));
                self.disconnect(next, cid, (slot, at));
            }
            StepKind::Crash => {
                Fault::Crash.spend(&mut next[0]);
                next[place] = self.simple(Simple::Crash, cid, (slot, at));
                for (at, _) in self.world.clients.get(cid).connections() {
                    self.disconnect(next, cid, (slot, at));
                }
                if self.stores {
                    self.notice_death(next, slot);
                }
            }
            StepKind::Restart => {
                Fault::Restart.spend(&mut next[0]);
                let started = self.simple(Simple::Restart, cid, (slot, at));
                next[place] = started;
                let session = self.hot_client(started).session as usize;
                if session != 0 {
                    self.change(next, |services| services.ensemble.open_session(who(slot, session)));
                }
            }
            StepKind::Expire | StepKind::Lapse => {
                if step.kind == StepKind::Expire {
                    Fault::Expiry.spend(&mut next[0]);
                }
                if step.kind == StepKind::Expire && self.world.setup.quirks.deposed_leader {
                    self.change(next, |services| services.ensemble.propose_expiry(step.arg));
                    return 0;
                }
                if !self.world.setup.calls_are_steps {
                    next[1] = self.closing(next[1], step.arg);
                    return 0;
                }
                let notified = self.ended(next[1], step, next);
                if self.reductions.forget_gone && step.kind == StepKind::Expire && !self.hot_client(cid).has_further {
                    next[place] = self.simple(Simple::ForgetNames, next[place], (slot, at));
                }
                return notified;
            }
            StepKind::Apply => return self.ended(next[1], step, next),
            StepKind::Write | StepKind::Receipt => self.written(next, step),
            StepKind::GiveUp => next[place] = self.simple(Simple::GiveUp, cid, (slot, at)),
            StepKind::Ask => {
                Fault::Disconnect.spend(&mut next[0]);
                let session = self.world.session_of(self.world.clients.get(cid).connection(at), slot);
                self.change(next, |services| services.ensemble.ask_and_leave(step.arg as u8, session));
            }
            StepKind::Accept | StepKind::Commit => return self.replicated(next[1], step, next),
            StepKind::Elect => {
                Fault::Election.spend(&mut next[0]);
                self.change(next, |services| services.ensemble.elect());
                self.close(next, None, step.arg);
            }
            StepKind::Resync => {
                Fault::Resync.spend(&mut next[0]);
                let quirks = self.world.setup.quirks;
                self.change(next, |services| services.ensemble.resync(step.slot, quirks));
                self.close(next, Some(step.slot), step.arg);
            }
            StepKind::Sweep => {
                Fault::Sweep.spend(&mut next[0]);
                return self.swept(next[1], step.slot, next);
            }
        }
        0
    }
}
