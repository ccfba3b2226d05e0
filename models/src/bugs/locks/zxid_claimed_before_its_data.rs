//! A follower that synchronises writes down the last zxid before it has read what leads to it, and fails. A session closes meanwhile.
//! Started again, the follower reports the high zxid, so the leader sends nothing, and the deletion of the session's node is missing:
//! for its readers, and for everybody once it leads. The zxid may be written down only when the data is in.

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
