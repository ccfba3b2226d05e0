//! The steps of a client with several connections to ZooKeeper. Only production code has those, so none is memoised.

use smallvec::SmallVec;

use super::cached_effects::{CLOSED, ClientChange};
use super::{Engine, HotClient};
use crate::world::state::{ClientId, Row, State};
use crate::world::{Fault, Link, Step, StepKind};

impl Engine<'_> {
    /// The summary of a client that describes its connection with the index `at` instead of the first.
    pub(super) fn hot_connection(&mut self, client_id: ClientId, at: u8) -> HotClient {
        let client = self.world.clients.get(client_id);
        self.hot_client(client_id).on(client, client.key(&self.world.automaton), at)
    }

    /// The steps between one connection and the servers, and how many of them are forced.
    pub(super) fn steps_on(&mut self, state: &State, slot: usize, at: u8) -> (SmallVec<[Step; 4]>, usize) {
        let (service, hot) = (self.hot_service(state.services()), self.hot_connection(state.client(slot), at));
        let mut steps = SmallVec::new();
        let forced = self.connection_steps(state, (slot, at), service, hot, &mut |_, step| steps.push(step));
        (steps, forced)
    }

    /// Visits the steps and faults of the connections after the first. Returns the number of forced steps.
    #[cold]
    #[inline(never)]
    pub(super) fn further_steps(
        &mut self,
        state: &State,
        slot: usize,
        visit: &mut impl FnMut(&mut Self, Step),
    ) -> usize {
        let (client_id, mut all_forced) = (state.client(slot), 0);
        let may_break = state.may_inject(Fault::Disconnect)
            && self.is_fault_target(slot, client_id)
            && !self.hot_client(client_id).over;
        for (at, connection) in self.world.clients.get(client_id).connections().skip(1) {
            let (mut steps, forced) = self.steps_on(state, slot, at);
            if may_break && connection.link == Link::Up {
                steps.push(Step::new(StepKind::Cut, slot, 0).on(at));
            }
            steps.into_iter().for_each(|step| visit(self, step));
            all_forced += forced;
        }
        all_forced
    }

    /// The client after the delivery of the oldest frame of a further connection.
    #[cold]
    pub(super) fn delivered_on(&mut self, client_id: ClientId, at: u8) -> u32 {
        self.stats.computed += 1;
        let mut client = self.world.clients.get(client_id).clone();
        client.deliver(&self.world.automaton, at, self.world.setup.quirks);
        self.world.clients.intern(client)
    }

    /// The client after a server has sent a frame to the session with this index, or has closed its connection.
    #[cold]
    pub(super) fn sent_to_session(&mut self, client_id: ClientId, slot: usize, session: u8, frame: u32) -> u32 {
        let world = self.world;
        let client = world.clients.get(client_id);
        let mut open = client.connections().filter(|(_, connection)| connection.link == Link::Up).map(|(at, _)| at);
        let Some(at) = open.find(|at| self.hot_connection(client_id, *at).has(session.into())) else {
            return client_id;
        };
        if frame == CLOSED {
            return self.changed_client(ClientChange::Closed, client_id, (slot, at));
        }
        let mut client = client.clone();
        client.connection_mut(at).incoming.push(world.frames.get(frame).clone());
        world.clients.intern(client)
    }
}
