//! Steps that deliver several inputs before one poll.

use smallvec::SmallVec;

use super::Engine;
use crate::world::arrival::Arrival;
use crate::world::state::ClientId;
use crate::world::step::Step;

impl Engine<'_> {
    /// Visits the inputs of a client whose poll was deferred. No other step is enabled until it has been polled.
    #[cold]
    pub(super) fn arrivals(
        &mut self,
        client_id: ClientId,
        slot: usize,
        visit: &mut impl FnMut(&mut Self, Step),
    ) -> usize {
        let arrivals: Vec<_> = self.world.clients.get(client_id).arrivals(&self.world.automaton).collect();
        arrivals.iter().for_each(|what| visit(self, Step::arrival(slot, *what)));
        self.unpolled_steps(client_id, slot, visit);
        arrivals.len()
    }

    /// Visits the steps that deliver an input and defer the poll.
    pub(super) fn unpolled_steps(&mut self, client_id: ClientId, slot: usize, visit: &mut impl FnMut(&mut Self, Step)) {
        for (what, _) in self.unpolled(client_id) {
            visit(self, Step::unpolled(slot, what));
        }
    }

    /// The inputs after which the poll can be deferred, each with the resulting client.
    pub(super) fn unpolled(&mut self, client_id: ClientId) -> SmallVec<[(Arrival, ClientId); 1]> {
        if let Some(known) = &self.client(client_id).unpolled {
            return known.clone();
        }
        let world = self.world;
        let client = world.clients.get(client_id);
        let after = |what| client.clone().receives_unpolled(&world.automaton, world.setup.quirks, what);
        let arrivals: Vec<_> = client.arrivals(&world.automaton).collect();
        // Only the oldest frame is an arrival, but those behind it can also be the second input.
        let inputs = arrivals.len() + client.first.incoming.len().saturating_sub(1);
        let known: SmallVec<[(Arrival, ClientId); 1]> = match inputs {
            0 | 1 => SmallVec::new(),
            _ => arrivals.into_iter().filter_map(|what| Some((what, world.clients.intern(after(what)?)))).collect(),
        };
        self.client(client_id).unpolled = Some(known.clone());
        known
    }
}
