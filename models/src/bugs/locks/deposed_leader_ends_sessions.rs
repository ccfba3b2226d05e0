//! The leader stalls, and a new leader is elected and keeps the clients' sessions alive. The old leader resumes without
//! noticing. By its clock every session has expired, and its proposals are forwarded to the new leader and committed,
//! so a live holder loses its lock. Proposals from an earlier term must be rejected. ZooKeeper does that, and its new
//! leader also resets every session's timeout.

use overtake_sim::zookeeper::ensemble::Forwarded;

use super::prelude::*;

pub const BUG: Bug = Bug {
    root_cause: "a deposed server leader ends sessions",
    class: Class::TwoHolders,
    reports: &[
        github!("etcd-io", "etcd", 15247, "a stalled leader revokes all leases when it comes back"),
        github!("etcd-io", "etcd", 12528, "as etcd#15247"),
    ],
    shown_by: Evidence::Own(scenarios),
};

async fn user(ctx: Context) -> Result<(), ZkError> {
    take(&ctx, "/lock").await?;
    hold(&ctx, "/lock").await
}

/// The deposed leader has proposed the end of a session, and it was of no effect.
fn a_late_proposal_is_refused(view: &View<'_>) -> bool {
    let is_expiry = |f: &Forwarded| matches!(f, Forwarded::Expiry { .. });
    view.budget().expiries == 0
        && !view.ensemble().followers[0].forwarded.iter().any(is_expiry)
        && view.clients().all(|c| c.session().is_some_and(|session| view.zookeeper().is_alive(session)))
}

fn scenarios() -> Vec<Scenario> {
    let world = |old_terms_are_taken: bool| {
        scenario("")
            .about(
                "Two clients share a lock and stay connected to the leader, while a deposed leader is still running.",
            )
            .servers(3)
            .quirks(Quirks { deposed_leader: true, old_terms_are_taken, ..Quirks::default() })
            .clients(2, |ctx| async move { give_up_if_lost(user(ctx).await) })
            .attached_to(2)
            .expiries(1)
            .properties([at_most_one_believer(), somebody_holds(), everybody_is_done()])
            .property(Property::sometimes("a late proposal is of no effect", a_late_proposal_is_refused))
    };
    vec![BUG.faulty("at most one client believes it holds the lock", world(true)), BUG.repaired(world(false))]
}
