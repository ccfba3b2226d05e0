//! A reader searches all contenders for a writer to wait for, and finds one behind itself. That writer waits for the
//! reader, so they deadlock. A contender may wait only for lower numbers.

use super::prelude::*;

pub const BUG: Bug = Bug {
    root_cause: "a reader waits for a later writer",
    class: Class::Hang,
    reports: &[github!("python-zk", "kazoo", 649, "a reader and a writer of a read-write lock wait for each other")],
    shown_by: Evidence::Own(scenarios),
};

async fn writer(ctx: Context) -> Result<(), ZkError> {
    let own = enqueue(&ctx, "/lock/write-").await?;
    turn(&ctx, "/lock", &own).await?;
    hold(&ctx, &own).await
}

async fn reader(ctx: Context, looks_behind: bool) -> Result<(), ZkError> {
    let own = enqueue(&ctx, "/lock/read-").await?;
    loop {
        let mut line = line(&ctx, "/lock").await?;
        if !looks_behind {
            line.truncate(place(&line, &own).expect("nobody else deletes the node"));
        }
        match line.iter().rfind(|path| path.starts_with("/lock/write-")) {
            Some(writer) => wait_for(&ctx, writer).await?,
            None => return hold(&ctx, &own).await,
        }
    }
}

fn scenarios() -> Vec<Scenario> {
    let world = |looks_behind: bool| {
        scenario("")
            .about("Two writers and a reader share a read-write lock.")
            .node("/lock")
            .clients(2, writer)
            .client("reader", move |ctx| reader(ctx, looks_behind))
            .properties(data())
            .property(somebody_holds())
    };
    vec![BUG.faulty("nobody waits forever", world(true)), BUG.repaired(world(false))]
}
