//! Which clients write in the serial orders, and what those return.
//!
//! Two workers that both take one job and mark it as done leave the data of a serial order. If they return nothing,
//! only the second write shows that the job was done twice.

use std::collections::{BTreeMap, BTreeSet};

use overtake_sim::program::{End, ProgramError};
use overtake_sim::world::{ClientView, Ignored, Solo, View, World};

use super::groups::{any_order, groups, has_succeeded, turns};
use super::orders::{Aspect, Orders, Serial};
use super::reference::initial_data;

pub(super) struct Writers {
    orders: Orders,
    /// It is computed when it is first needed.
    summary: Option<Summary>,
}

/// The writes of all complete serial orders.
#[derive(Default)]
struct Summary {
    has_order: bool,
    /// The groups that have several writers in one order.
    shared: BTreeSet<String>,
    /// The results of the clients that have written, if they have any.
    results: BTreeSet<Vec<String>>,
}

fn with_several_writers<'a>(written: impl Iterator<Item = &'a str>) -> impl Iterator<Item = String> {
    let mut writers = BTreeMap::<_, usize>::new();
    written.for_each(|group| *writers.entry(group).or_default() += 1);
    writers.into_iter().filter(|(_, writers)| *writers > 1).map(|(group, _)| group.into())
}

impl Writers {
    pub fn new(world: &World, ignored: Ignored, end: Option<End>) -> Self {
        let solo = Solo::beside(world).until(end).tracking_writes(ignored.clone());
        // No data is compared, and this aspect prepares none.
        Self { orders: Orders::new(solo, initial_data(world.config()), ignored, Aspect::Effects), summary: None }
    }

    /// The tables, collections and keys that several clients of a run have written, although each serial order has one
    /// writer. A cache entry is not one: two misses rightly fill it twice.
    pub fn overwritten(&mut self, view: &View<'_>) -> Result<BTreeSet<String>, ProgramError> {
        let written = view.clients().filter(has_succeeded).flat_map(|client| view.written_by(client.slot()));
        let lasting = written.filter(|(_, is_lasting)| *is_lasting).map(|(group, _)| group);
        let mut suspects: BTreeSet<_> = with_several_writers(lasting).collect();
        if !suspects.is_empty() {
            let summary = self.summary(view)?;
            suspects.retain(|group| summary.has_order && !summary.shared.contains(group));
        }
        Ok(suspects)
    }

    /// Whether the server has let the client pass over locked rows, and it has then rightly done nothing. It has not if
    /// it tells its caller the same as a client that has done the work.
    pub fn is_empty_poll(&mut self, view: &View<'_>, client: &ClientView<'_>) -> Result<bool, ProgramError> {
        let Some(output) = client.output().filter(|_| client.has_only_skipped()) else { return Ok(false) };
        Ok(output.results.is_empty() || !self.summary(view)?.results.contains(&output.results))
    }

    fn summary(&mut self, view: &View<'_>) -> Result<&Summary, ProgramError> {
        let summary = self.summary.take().map_or_else(|| self.summarise(view), Ok)?;
        Ok(self.summary.insert(summary))
    }

    fn summarise(&mut self, view: &View<'_>) -> Result<Summary, ProgramError> {
        let (mut groups, mut summary) = (groups(view, |_| true), Summary::default());
        groups.iter_mut().for_each(|group| group.allowed = group.required);
        any_order(&groups, &mut Vec::new(), &mut |order| {
            for Serial { runs, .. } in self.orders.outcomes(&turns(&groups, order), None)? {
                summary.has_order = true;
                let written = runs.iter().flat_map(|run| &run.written).map(String::as_str);
                summary.shared.extend(with_several_writers(written));
                let writers = runs.iter().filter(|run| !run.written.is_empty());
                summary.results.extend(writers.map(|run| run.output.results.clone()));
            }
            Ok(false)
        })?;
        Ok(summary)
    }
}
