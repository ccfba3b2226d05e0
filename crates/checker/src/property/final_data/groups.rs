//! Which clients a serial order must have and may have, and the orders that result.

use std::collections::{BTreeMap, BTreeSet};

use overtake_sim::program::{Outcome, ProgramError};
use overtake_sim::world::{ClientView, Fault, Setup, View};

use super::orders::Turn;

/// The mark of a client that has rightly done nothing.
pub(crate) const SKIPPED: &str = "skipped";

/// Clients that run the same program, and are therefore interchangeable.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Group {
    pub slots: Vec<usize>,
    /// How many runs a serial order must have, and how many it may have.
    pub required: usize,
    pub allowed: usize,
    /// Background workers run last, and may also run after each other client. Their runs are counted from the last
    /// turn of such a client.
    pub is_background: bool,
}

pub(super) fn has_struck(view: &View<'_>, fault: Fault) -> usize {
    (view.world().setup().budget.get(fault) - view.budget().get(fault)).into()
}

/// Whether the client has ended without an error, and does not say that it has done nothing.
pub(super) fn has_succeeded(client: &ClientView<'_>) -> bool {
    client.outcome() == Some(&Outcome::Finished) && !client.is_marked(SKIPPED)
}

pub(super) fn groups(view: &View<'_>, is_required: impl Fn(&ClientView<'_>) -> bool) -> Vec<Group> {
    // A client that was restarted may have done its work before, too.
    let allowed = has_struck(view, Fault::Restart);
    let mut groups = BTreeMap::new();
    for (client, setup) in view.clients().zip(&view.world().setup().clients) {
        // Orders are tried by the positions of their groups, and workers rarely need to run before the end.
        let is_background = client.is_background();
        let group = groups.entry((is_background, setup.program));
        let group = group.or_insert(Group { slots: Vec::new(), required: 0, allowed, is_background });
        group.slots.push(client.slot());
        group.required += usize::from(is_required(&client));
        group.allowed += 1;
    }
    groups.into_values().collect()
}

/// Whether a sequence of groups has the required runs.
pub(super) fn is_complete(groups: &[Group], order: &[usize]) -> bool {
    groups.iter().enumerate().all(|(at, group)| runs(groups, order, at) >= group.required)
}

fn runs(groups: &[Group], order: &[usize], group: usize) -> usize {
    let counted = order.iter().rev().take_while(|it| !groups[group].is_background || groups[**it].is_background);
    counted.filter(|it| **it == group).count()
}

/// Different workers can pass a job back and forth, so they alternate for as many rounds as there are groups of them.
fn may_run(groups: &[Group], order: &[usize], at: usize) -> bool {
    let rounds = if groups[at].is_background { groups.iter().filter(|it| it.is_background).count() } else { 1 };
    let in_a_row = order.iter().rev().take_while(|it| **it == at).count();
    runs(groups, order, at) < rounds * groups[at].allowed && in_a_row < groups[at].allowed
}

/// The number of turns of clients that are no background workers.
pub(super) fn foreground_turns(groups: &[Group], order: &[usize]) -> usize {
    order.iter().filter(|group| !groups[**group].is_background).count()
}

/// The number of clients that are no background workers.
pub(super) fn foreground_size(groups: &[Group]) -> usize {
    groups.iter().filter(|group| !group.is_background).map(|group| group.slots.len()).sum()
}

/// Tests each sequence of groups that extends `order` and has the required runs, before any of its prefixes.
pub(super) fn any_order(
    groups: &[Group],
    order: &mut Vec<usize>,
    test: &mut impl FnMut(&[usize]) -> Result<bool, ProgramError>,
) -> Result<bool, ProgramError> {
    for at in 0..groups.len() {
        if may_run(groups, order, at) {
            order.push(at);
            if any_order(groups, order, test)? {
                return Ok(true);
            }
            order.pop();
        }
    }
    Ok(is_complete(groups, order) && test(order)?)
}

pub(super) fn turns(groups: &[Group], order: &[usize]) -> Vec<Turn> {
    order.iter().map(|group| Turn::Run(groups[*group].slots[0])).collect()
}

/// The turns of an order, and with `late` also those in which one client and its successors start at that time.
pub(super) fn schedules(groups: &[Group], order: &[usize], late: Option<u64>) -> Vec<Vec<Turn>> {
    let plain = turns(groups, order);
    let delayed = |time, at| [&plain[..at], &[Turn::WaitUntil(time)], &plain[at..]].concat();
    let delayed = late.into_iter().flat_map(|time| (0..order.len()).map(move |at| delayed(time, at)));
    std::iter::once(plain.clone()).chain(delayed).collect()
}

/// The clients of an order.
pub(super) fn names<'a>(setup: &'a Setup, groups: &[Group], order: &[usize]) -> Vec<&'a str> {
    let name = |(at, group): (usize, &usize)| {
        let slots = &groups[*group].slots;
        setup.clients[slots[runs(groups, &order[..at], *group) % slots.len()]].name.as_str()
    };
    order.iter().enumerate().map(name).collect()
}

/// The tables, collections and keys that several clients have written to.
pub(super) fn contended(view: &View<'_>) -> BTreeSet<String> {
    let mut writers = BTreeMap::<_, BTreeSet<_>>::new();
    for slot in view.clients().map(|client| client.slot()) {
        view.written_by(slot).for_each(|(group, _)| _ = writers.entry(group).or_default().insert(slot));
    }
    writers.into_iter().filter(|(_, slots)| slots.len() > 1).map(|(group, _)| group.into()).collect()
}
