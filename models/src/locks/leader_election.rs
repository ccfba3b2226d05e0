//! Leader election and its mutants.

use overtake_checker::scenario::{Scenario, scenario};
use overtake_recipes::locks::LockError;
use overtake_recipes::locks::leader_election::{Election, LeaderElection};
use overtake_sim::program::Context;

use crate::locks::programs::{or_give_up, section};
use crate::mutants::leader_election::*;
use crate::properties::*;

const ELECTION: &str = "/election";

/// Volunteers, runs the leader's procedure, says so, leads, and steps down.
async fn elected<L: Election<Context>>(ctx: Context) -> Result<(), LockError> {
    let election = L::new(ctx.clone(), ELECTION);
    let term = async {
        let elected = election.volunteer().await?;
        ctx.mark_with("leads", &elected.path);
        ctx.mark("has led");
        election.proclaim(&elected).await?;
        section(&ctx).await;
        ctx.unmark("leads");
        election.resign(elected).await
    };
    let over = term.await;
    ctx.unmark("leads");
    or_give_up(over)
}

/// Asks who leads.
async fn follower<L: Election<Context>>(ctx: Context) -> Result<(), LockError> {
    let leader = L::new(ctx.clone(), ELECTION).leader().await;
    or_give_up(leader.map(|leader| ctx.mark_with("follows", &leader)))
}

fn election<L: Election<Context> + 'static>(name: &str, candidates: usize) -> Scenario {
    scenario(name)
        .about(
            "Candidates form a queue. The elected one runs the leader's procedure and then announces itself in a \
             separate node, which a follower reads.",
        )
        .source("https://zookeeper.apache.org/doc/r3.8.0/recipes.html#sc_leaderElection")
        .node(ELECTION)
        .clients(candidates, elected::<L>)
        .properties([at_most_one_leader(), no_program_fails()])
        .properties([no_orphan_node(ELECTION), somebody_is(&["leads"], "somebody leads"), everybody_is_done()])
}

/// An election with a client that asks who leads.
fn followed<L: Election<Context> + 'static>(name: &str, candidates: usize) -> Scenario {
    election::<L>(name, candidates)
        .client("follower", follower::<L>)
        .spared()
        .properties([a_followed_leader_knows_it(), somebody_is(&["follows"], "somebody follows")])
}

/// The scenarios.
pub fn scenarios() -> Vec<Scenario> {
    vec![
        election::<LeaderElection<_>>("leader election", 3).property(nobody_waits_forever()),
        followed::<LeaderElection<_>>("leader election, followed", 2),
        election::<LeaderElection<_>>("leader election, 1 expiry", 2).expiries(1).property(nobody_waits_forever()),
        election::<LeaderElection<_>>("leader election, 1 crash", 2).crashes(1).property(nobody_waits_forever()),
        election::<LeaderElection<_>>("leader election, 1 disconnect", 2)
            .disconnects(1)
            .property(nobody_waits_forever()),
        followed::<LeaderElection<_>>("leader election, followed, 1 expiry", 2).expiries(1),
        followed::<SmallestTakenForLeader<_>>("smallest taken for the leader", 2)
            .about("A follower looks for the lowest candidate, which does not know yet that it is elected.")
            .expect_violation("a followed leader knows it")
            .fixed_by("leader election, followed"),
        election::<OfficeOutlivesLeader<_>>("office outlives its leader", 2)
            .about(
                "The node that names the leader survives the leader's crash, and the successor waits for it to \
                 disappear.",
            )
            .crashes(1)
            .property(nobody_waits_forever())
            .expect_violation("nobody waits forever")
            .fixed_by("leader election, 1 crash"),
    ]
}
