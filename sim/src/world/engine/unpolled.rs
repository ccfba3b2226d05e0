//! Steps by which something comes to a client whose tasks are polled only once more has come.

use smallvec::SmallVec;

use super::Engine;
use crate::world::arrival::Arrival;
use crate::world::step::Step;

impl Engine<'_> {
    /// More comes to a client that is to be polled: nothing else happens before.
    #[cold]
    pub(super) fn arrivals(&mut self, cid: u32, slot: usize, visit: &mut impl FnMut(&mut Self, Step)) -> usize {
        let arrivals: Vec<_> = self.world.clients.get(cid).arrivals(&self.world.automaton).collect();
        arrivals.iter().for_each(|what| visit(self, Step::arrival(slot, *what)));
        self.unpolled_steps(cid, slot, visit);
        arrivals.len()
    }

    /// Something comes to a client, and more before it is polled.
    pub(super) fn unpolled_steps(&mut self, cid: u32, slot: usize, visit: &mut impl FnMut(&mut Self, Step)) {
        for (what, _) in self.unpolled(cid) {
            visit(self, Step::unpolled(slot, what));
        }
    }

    /// What may come to a client before it is polled, with the client after it.
    pub(super) fn unpolled(&mut self, cid: u32) -> SmallVec<[(Arrival, u32); 1]> {
        if let Some(known) = &self.client(cid).unpolled {
            return known.clone();
        }
        let world = self.world;
        let client = world.clients.get(cid);
        let after = |what| client.clone().receives_unpolled(&world.automaton, world.setup.quirks, what);
        let arrivals: Vec<_> = client.arrivals(&world.automaton).collect();
        let known: SmallVec<[(Arrival, u32); 1]> = match arrivals.len() + client.first.incoming.len().saturating_sub(1)
        {
            0 | 1 => SmallVec::new(),
            _ => arrivals.into_iter().filter_map(|what| Some((what, world.clients.intern(after(what)?)))).collect(),
        };
        self.client(cid).unpolled = Some(known.clone());
        known
    }
}
