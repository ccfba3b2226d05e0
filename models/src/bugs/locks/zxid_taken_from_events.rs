//! A reconnecting client sends the last zxid that it has seen, and a server that lags behind it refuses the connection.
//! The headers of events and pings carry no valid zxid. A library that stores theirs sends one that is too low, so the
//! client reads an older state in which its node is missing. Only the zxids of replies count.

use super::prelude::*;

pub const BUG: Bug = Bug {
    root_cause: "the last zxid is taken from an event",
    class: Class::StaleRead,
    reports: &[report(
        "rust-zookeeper 49c272a",
        "https://github.com/bonifaido/rust-zookeeper/commit/49c272a",
        "events and pings reset the zxid that the client has seen",
    )],
    shown_by: Evidence::Own(scenarios),
};

/// Registers, watches the value, and looks for its node when it is back after a broken connection.
async fn member(ctx: Context) -> Result<(), ZkError> {
    let zk = ctx.zookeeper();
    match retry(&ctx, || zk.create("/member", b"", CreateMode::Ephemeral)).await {
        // The reply to an earlier try was lost; nobody else creates this node.
        Ok(_) | Err(ZkError::NodeExists) => {}
        Err(error) => return Err(error),
    }
    let mut connection = zk.session_events();
    let (_, _, watch) = retry(&ctx, || zk.watch_data("/value")).await?;
    while connection.next().await != WatchedEvent::Session(SessionState::Connected) {}
    let found = retry(&ctx, || zk.exists("/member")).await?;
    drop(watch);
    ctx.mark(if found.is_some() { "sees its node" } else { "misses its node" });
    Ok(())
}

async fn writer(ctx: Context) -> Result<(), ZkError> {
    ctx.zookeeper().set_data("/value", b"new", None).await.map(drop)
}

fn time_never_goes_back() -> Property {
    let name = "a session never reads a state older than it has seen";
    Property::always(name, "ZooKeeper: single system image", |view| {
        match view.clients().find(|c| c.is_marked("misses its node")) {
            Some(c) => Err(format!("{} was told that its node exists, and reads now that it does not", c.name())),
            None => Ok(()),
        }
    })
    .even_without(&["misses its node"])
}

fn scenarios() -> Vec<Scenario> {
    let world = |events_reset_zxid: bool| {
        scenario("")
            .about(
                "A client registers at the leader and receives an event. Its connection breaks, and it reconnects to \
                 a lagging follower.",
            )
            .node("/value")
            .servers(2)
            .quirks(Quirks { events_reset_zxid, ..Quirks::default() })
            .client("member", member)
            .client("writer", writer)
            .spared()
            .disconnects(1)
            .properties([
                time_never_goes_back(),
                somebody_is(&["sees its node"], "a member that was disconnected sees its node"),
            ])
            .property(Property::sometimes("a member comes back at the follower", |view| {
                view.client(0).server() == 1 && view.client(0).is_marked("sees its node")
            }))
    };
    vec![BUG.faulty("a session never reads a state older than it has seen", world(true)), BUG.repaired(world(false))]
}
