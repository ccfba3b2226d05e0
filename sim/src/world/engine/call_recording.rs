//! Writes the history of calls in worlds that record it.

use super::Engine;
use crate::world::arrival::Arrival;
use crate::world::client::CallStatus;
use crate::world::state::{Row, State};
use crate::world::step::{Step, StepKind};

impl Engine<'_> {
    /// Before `step` is taken, records the calls made since the previous step and those that `step` ends.
    #[cold]
    pub(super) fn record_calls(&mut self, next: &mut State, step: Step) {
        let world = self.world;
        let mut services = world.services.get(next.services()).clone();
        let Some(log) = &mut services.call_log else { return };
        for slot in 0..world.setup.clients.len() {
            let client = world.clients.get(next.client(slot));
            let recorded = log.pending(slot).count();
            for at in recorded..client.flights.len() {
                log.start(slot, client.lives, world.call_at(client, slot, at as u8).0);
            }
        }
        let (slot, at) = (usize::from(step.slot), usize::from(step.arg & 0xFF));
        let reply = |at: usize| {
            let CallStatus::Answered(mut reply) = world.clients.get(next.client(slot)).flights[at].clone() else {
                unreachable!("the step delivers a reply")
            };
            reply.iter_mut().for_each(|reply| world.own_names(reply, slot, false));
            Some(reply)
        };
        match step.kind {
            StepKind::Answer => log.finish(slot, at, reply(at)),
            StepKind::Unpolled => {
                if let Arrival::Answer(at) = step.arrives() {
                    log.finish(slot, at.into(), reply(at.into()));
                }
            }
            StepKind::NoAnswer => log.finish(slot, at, None),
            StepKind::Crash => {
                let pending = log.pending(slot).count();
                (0..pending).for_each(|_| log.finish(slot, 0, None));
            }
            _ => {}
        }
        next.set_services(world.services.intern(services));
    }
}
