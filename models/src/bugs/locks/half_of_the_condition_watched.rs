//! A waiter can proceed when a lease is returned or the limit is raised, but watches only the leases. When the limit is
//! raised, it keeps waiting although a permit is free. Every input of a condition must wake the clients that wait for
//! it.

use futures_util::future::select;

use super::prelude::*;

pub const BUG: Bug = Bug {
    root_cause: "half of a condition is watched",
    class: Class::Hang,
    reports: &[apache!("CURATOR-75", "a blocked acquire does not notice that the number of permits was raised")],
    shown_by: Evidence::Own(scenarios),
};

/// Takes a lease for life as soon as the limit allows.
async fn acquire(ctx: Context, watches_limit: bool) -> Result<(), ZkError> {
    let zk = ctx.zookeeper();
    let own = enqueue(&ctx, "/leases/l-").await?;
    loop {
        let (more, _, mut raised) = zk.watch_data("/more").await?;
        let (leases, mut changed) = zk.watch_children("/leases").await?;
        if contenders(leases).iter().take(1 + more.len()).any(|name| name == leaf(&own)) {
            ctx.mark_with("holds", &own);
            return Ok(());
        }
        let changed = std::pin::pin!(changed.next());
        match watches_limit {
            true => drop(select(changed, std::pin::pin!(raised.next())).await),
            false => drop(changed.await),
        }
    }
}

async fn operator(ctx: Context) -> Result<(), ZkError> {
    ctx.zookeeper().set_data("/more", b"1", None).await.map(drop)
}

fn scenarios() -> Vec<Scenario> {
    let world = |watches_limit: bool| {
        scenario("")
            .about("Two clients want a lease for life, there is one permit, and an operator adds another.")
            .node("/more")
            .node("/leases")
            .clients(2, move |ctx| acquire(ctx, watches_limit))
            .client("operator", operator)
            .properties(data())
            .property(somebody_holds())
    };
    vec![BUG.faulty("nobody waits forever", world(false)), BUG.repaired(world(true))]
}
