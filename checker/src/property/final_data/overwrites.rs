//! Finds the data to which several clients of a run have written, although each serial order has one writer.
//!
//! Two workers that both take one job and mark it as done leave the data of a serial order. If they return nothing,
//! only the second write shows that the job was done twice.

use std::collections::{BTreeMap, BTreeSet};

use overtake_sim::program::{End, ProgramError};
use overtake_sim::world::{Ignored, Solo, View, World};

use super::groups::{any_order, groups, has_succeeded, turns};
use super::orders::{Aspect, Orders, Serial};
use super::reference::initial_data;

pub(super) struct Overwrites {
    orders: Orders,
    /// The groups that have several writers in a serial order; `None` if no order ends. It is computed once.
    shared: Option<Option<BTreeSet<String>>>,
}

fn with_several_writers<'a>(written: impl Iterator<Item = &'a str>) -> impl Iterator<Item = String> {
    let mut writers = BTreeMap::<_, usize>::new();
    written.for_each(|group| *writers.entry(group).or_default() += 1);
    writers.into_iter().filter(|(_, writers)| *writers > 1).map(|(group, _)| group.into())
}

impl Overwrites {
    pub fn new(world: &World, ignored: Ignored, end: Option<End>) -> Self {
        let solo = Solo::beside(world).until(end).tracking_writes(ignored.clone());
        // No data is compared, and this aspect prepares none.
        Self { orders: Orders::new(solo, initial_data(world.config()), ignored, Aspect::Effects), shared: None }
    }

    /// The tables, collections and keys in question. A cache entry is not one: two misses rightly fill it twice.
    pub fn find(&mut self, view: &View<'_>) -> Result<BTreeSet<String>, ProgramError> {
        let written = view.clients().filter(has_succeeded).flat_map(|client| view.written_by(client.slot()));
        let lasting = written.filter(|(_, is_lasting)| *is_lasting).map(|(group, _)| group);
        let mut suspects: BTreeSet<_> = with_several_writers(lasting).collect();
        if suspects.is_empty() {
            return Ok(suspects);
        }
        if self.shared.is_none() {
            self.shared = Some(self.shared_in_serial_orders(view)?);
        }
        let shared = self.shared.as_ref().and_then(Option::as_ref);
        suspects.retain(|group| shared.is_some_and(|shared| !shared.contains(group)));
        Ok(suspects)
    }

    fn shared_in_serial_orders(&mut self, view: &View<'_>) -> Result<Option<BTreeSet<String>>, ProgramError> {
        let mut groups = groups(view, |_| true);
        groups.iter_mut().for_each(|group| group.allowed = group.required);
        let mut shared = None;
        any_order(&groups, &mut Vec::new(), &mut |order| {
            for Serial { runs, .. } in self.orders.outcomes(&turns(&groups, order), None)? {
                let written = runs.iter().flat_map(|run| &run.written).map(String::as_str);
                shared.get_or_insert_with(BTreeSet::new).extend(with_several_writers(written));
            }
            Ok(false)
        })?;
        Ok(shared)
    }
}
