//! The leader latch and its mutants.

use futures_util::future::{Either, select};
use overtake_checker::scenario::{Scenario, scenario};
use overtake_recipes::locks::LockError;
use overtake_recipes::locks::leader_latch::{Latch, LeaderLatch, Listener};
use overtake_sim::program::Context;

use crate::locks::programs::or_give_up;
use crate::mutants::leader_latch::*;
use crate::properties::*;

const ELECTION: &str = "/election";

/// Shows leadership to the properties.
struct Shown(Context);

impl Listener for Shown {
    fn is_leader(&self, node: &str) {
        self.0.mark_with("leads", node);
    }

    fn not_leader(&self) {
        self.0.unmark("leads");
    }
}

/// Stays a candidate forever.
async fn candidate<L: Latch<Context>>(ctx: Context) -> Result<(), LockError> {
    or_give_up(L::new(ctx.clone(), ELECTION).run(&Shown(ctx)).await)
}

/// Is a candidate until it closes the latch, which it does at any moment.
async fn closing<L: Latch<Context>>(ctx: Context) -> Result<(), LockError> {
    let (latch, shown) = (L::new(ctx.clone(), ELECTION), Shown(ctx.clone()));
    let run = std::pin::pin!(latch.run(&shown));
    let close = std::pin::pin!(ctx.work("close"));
    match select(run, close).await {
        Either::Left((over, _)) => or_give_up(over),
        Either::Right(_) => Ok(()),
    }
}

fn latches<L: Latch<Context> + 'static>(name: &str, candidates: usize) -> Scenario {
    scenario(name)
        .about(
            "Candidates never step down. The first in line leads, stops leading while its connection is suspended, \
             and checks again after reconnecting.",
        )
        .source("Curator LeaderLatch")
        .node(ELECTION)
        .clients(candidates, candidate::<L>)
        .properties(latch_properties())
        .property(Property::sometimes("somebody leads while another waits", |view| {
            let waits =
                |c: &overtake_sim::world::ClientView<'_>| !c.is_marked("leads") && !c.watched_paths().is_empty();
            view.clients().any(|c| c.is_marked("leads")) && view.clients().any(|c| waits(&c))
        }))
}

fn latch_properties() -> Vec<Property> {
    vec![
        at_most_one_leader(),
        nobody_leads_while_suspended(),
        the_first_in_line_leads(ELECTION),
        no_program_fails(),
        somebody_is(&["leads"], "somebody leads"),
    ]
}

/// The scenarios.
pub fn scenarios() -> Vec<Scenario> {
    let latch = |what: &str, candidates| latches::<LeaderLatch<_>>(&format!("leader latch{what}"), candidates);
    vec![
        latch(", 1 expiry", 3).expiries(1),
        latch(", 1 disconnect", 2).disconnects(1),
        latch(", 1 disconnect and 1 expiry", 2).disconnects(1).expiries(1),
        latch(", 1 crash", 3).crashes(1),
        scenario("leader latch, closed")
            .about("Candidates who close their latch at any moment: before they lead, while they do, or in between.")
            .source("Curator LeaderLatch: close")
            .node(ELECTION)
            .clients(2, closing::<LeaderLatch<_>>)
            .properties(latch_properties())
            .properties([nobody_waits_forever(), no_orphan_node(ELECTION), everybody_is_done()]),
        latches::<LeadsThroughSuspension<_>>("leads through a suspension", 2)
            .about(
                "The leader learns that its connection is lost, but keeps leading until it learns that its session \
                 has expired.",
            )
            .disconnects(1)
            .expect_violation("nobody leads while suspended")
            .fixed_by("leader latch, 1 disconnect"),
        latches::<GivesUpForGood<_>>("leadership given up for good", 2)
            .about("The leader steps down when its connection breaks. Its node stays first in line, so nobody leads.")
            .disconnects(1)
            .expect_violation("the first in line leads")
            .fixed_by("leader latch, 1 disconnect"),
        latches::<OldNodeKept<_>>("old node kept in line", 2)
            .about("The leader queues again after a suspension and leaves its old node, behind which everybody waits.")
            .disconnects(1)
            .expect_violation("the first in line leads")
            .fixed_by("leader latch, 1 disconnect"),
    ]
}
