//! Finds out whether a server's clock shows in its replies or in its data.

use super::{Ending, Solo, SoloRun, run_to_end};
use crate::bounds::SOLO_STALL_THRESHOLD;
use crate::world::ServerData;

impl Solo {
    /// Runs the clients one after another, for so many observations each, and each again a millisecond later. Returns
    /// whether that changes a reply or the data, or `true` if that cannot be told.
    #[doc(hidden)]
    pub fn shows_time(mut self, depths: impl Iterator<Item = u16>) -> bool {
        let mut data = ServerData::initial(self.setup.zookeeper.clone(), self.setup.stores.clone());
        for (slot, depth) in depths.enumerate() {
            let Some((first, branches)) = self.probe(slot, depth, data.clone()) else { return true };
            let Some((later, all_branches)) = self.probe(slot, depth, data.clone().at(data.now + 1)) else {
                return true;
            };
            if all_branches > branches || first.data.stores.data_print() != later.data.stores.data_print() {
                return true;
            }
            if matches!(first.ending, Ending::Ended(_)) {
                data = first.data;
            }
        }
        false
    }

    /// A run that is not verified, and how often the tree of histories has branched so far.
    fn probe(&mut self, slot: usize, depth: u16, data: ServerData) -> Option<(SoloRun, u64)> {
        let (now, mut selection) = (data.now, self.selection());
        (selection.depth, selection.max_idle) = (depth, SOLO_STALL_THRESHOLD.get());
        let world = self.world(self.setup.clients[slot].clone(), data, selection);
        let run = run_to_end(&world, now, None);
        world.automaton.unpark();
        world.error().is_none().then(|| (run, world.automaton.runs()))
    }
}
