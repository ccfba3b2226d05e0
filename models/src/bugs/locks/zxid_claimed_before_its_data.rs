//! A follower that is synchronising records the last zxid before it has the transactions up to it, and crashes. A
//! session closes in the meantime. After a restart the follower reports the high zxid, so the leader sends nothing, and
//! the follower never deletes that session's node. Its readers see the node, and so does every client once it leads. A
//! follower may record a zxid only after it has the data.

use overtake_recipes::client::events::appears;

use super::prelude::*;

pub const BUG: Bug = Bug {
    root_cause: "a server claims a zxid before it has the data",
    class: Class::LeftBehind,
    reports: &[apache!(
        "ZOOKEEPER-2355",
        "a follower that fails while it synchronises keeps an ephemeral node forever"
    )],
    shown_by: Evidence::Own(scenarios),
};

async fn come_and_go(ctx: Context) -> Result<(), ZkError> {
    let zk = ctx.zookeeper();
    zk.create("/member", b"", CreateMode::Ephemeral).await?;
    zk.close().await
}

async fn see_it_go(ctx: Context) -> Result<(), LockError> {
    let zk = ctx.zookeeper();
    appears(&ctx, "/member").await?;
    while let (Some(_), mut watch) = retry(&ctx, || zk.watch_exists("/member")).await? {
        node_event(&mut watch).await;
    }
    ctx.mark("saw it go");
    Ok(())
}

fn scenarios() -> Vec<Scenario> {
    let world = |resync_trusts_zxid: bool| {
        scenario("")
            .about(
                "A member joins and leaves while the follower that an observer reads from drops out and \
                 resynchronises.",
            )
            .servers(3)
            .quirks(Quirks { resync_trusts_zxid, ..Quirks::default() })
            .client("member", come_and_go)
            .client("observer", see_it_go)
            .attached_to(1)
            .stays()
            .resyncs(1)
            .properties([equal_zxids_equal_trees(), somebody_is(&["saw it go"], "the node is seen to go")])
    };
    vec![BUG.faulty("replicas with equal zxid have equal trees", world(true)), BUG.repaired(world(false))]
}
