//! The semaphore and its mutants.

use overtake_checker::scenario::{Scenario, scenario};
use overtake_recipes::locks::semaphore::Semaphore;
use overtake_recipes::locks::{Acquired, LockError, Queue};
use overtake_sim::program::Context;

use super::programs::{or_give_up, section};
use crate::mutants::semaphore::*;
use crate::properties::*;

const LOCKS: &str = "/semaphore/locks";
const LEASES: &str = "/semaphore/leases";

/// How a lease is acquired.
#[derive(Clone, Copy)]
enum Way {
    Recipe,
    CountsBeforeCreating,
    WaitsByIndex,
}

async fn acquire(way: Way, ctx: &Context, permits: usize) -> Result<Acquired, LockError> {
    match way {
        Way::Recipe => Semaphore::new(ctx.clone(), "/semaphore", permits).acquire().await,
        Way::CountsBeforeCreating => counts_before_creating(&Queue::new(ctx.clone(), LEASES), permits).await,
        Way::WaitsByIndex => waits_by_index(&Queue::new(ctx.clone(), LEASES), permits).await,
    }
}

/// Acquires a lease, works, gives it back. The call may be interrupted at any of its awaits, if the scenario has interrupts.
async fn once(way: Way, ctx: Context, permits: usize) -> Result<(), LockError> {
    ctx.mark("wants");
    let lease = ctx.cancellable(acquire(way, &ctx, permits)).await;
    ctx.unmark("wants");
    let work = async {
        let Some(lease) = lease else {
            ctx.mark("gave up");
            return Ok(());
        };
        let lease = lease?;
        ctx.mark_with("holds", &lease.path);
        section(&ctx).await;
        ctx.unmark("holds");
        Semaphore::new(ctx.clone(), "/semaphore", permits).release(lease).await
    };
    or_give_up(work.await)
}

/// Acquires a lease and keeps it.
async fn keeper(way: Way, ctx: Context, permits: usize) -> Result<(), LockError> {
    let lease = acquire(way, &ctx, permits).await?;
    ctx.mark_with("holds", &lease.path);
    std::future::pending().await
}

fn base(name: &str, permits: usize) -> Scenario {
    scenario(name)
        .source("Curator InterProcessSemaphoreV2")
        .node("/semaphore")
        .node(LOCKS)
        .node(LEASES)
        .properties([no_more_live_leases_than(permits), no_waiter_beside_a_free_permit(permits), no_program_fails()])
        .property(Property::sometimes("all permits are held", move |view| {
            view.clients().filter(|c| c.is_marked("holds")).count() == permits
        }))
        .about(
            "Under a lock, each client creates a lease node and waits until there are no more lease nodes than \
             permits.",
        )
}

fn users(way: Way, name: &str, clients: usize, permits: usize) -> Scenario {
    base(name, permits)
        .clients(clients, move |ctx| once(way, ctx, permits))
        .properties([nobody_waits_forever(), no_orphan_node(LOCKS), no_orphan_node(LEASES), no_orphan_watch()])
        .properties([somebody_waits(), everybody_is_done()])
}

/// One keeps its lease forever, the others give theirs back.
fn with_a_keeper(way: Way, name: &str) -> Scenario {
    base(name, 2)
        .client("keeper", move |ctx| keeper(way, ctx, 2))
        .clients(2, move |ctx| once(way, ctx, 2))
        .property(somebody_waits())
}

/// The scenarios.
pub fn scenarios() -> Vec<Scenario> {
    vec![
        users(Way::Recipe, "semaphore", 3, 2),
        users(Way::Recipe, "semaphore, 1 expiry", 3, 2).expiries(1),
        users(Way::Recipe, "semaphore, 1 permit, 1 disconnect", 2, 1).disconnects(1),
        users(Way::Recipe, "semaphore, 1 crash", 3, 2).crashes(1),
        base("semaphore, 1 interrupt", 1)
            .about(
                "A client is interrupted while it waits for the lock, creates its lease or waits for a permit. It \
                 leaves nothing behind.",
            )
            .clients(2, |ctx| once(Way::Recipe, ctx, 1))
            .interrupts(1)
            .properties([nobody_waits_forever(), no_orphan_node(LOCKS), no_orphan_node(LEASES)])
            .properties([failed_calls_leave_nothing(LOCKS), failed_calls_leave_nothing(LEASES)])
            .properties([failed_calls_are_never_granted(), somebody_is(&["gave up"], "somebody gives up")])
            .properties([somebody_waits(), everybody_is_done()]),
        with_a_keeper(Way::Recipe, "semaphore with a keeper"),
        users(Way::CountsBeforeCreating, "leases counted before creating", 3, 2)
            .about("Two clients count the leases, both find room for one more, and both create.")
            .expect_violation("no more leases than permits")
            .fixed_by("semaphore"),
        with_a_keeper(Way::WaitsByIndex, "waits for a lease by its index")
            .about(
                "With two permits, a third client watches only the first lease. The second is released, and it keeps \
                 waiting.",
            )
            .expect_violation("nobody waits while a permit is free")
            .fixed_by("semaphore with a keeper"),
    ]
}
