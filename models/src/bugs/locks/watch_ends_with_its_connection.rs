//! A client reconnects in the same session. The Java library then registers its watches again, but others do not, so
//! their clients miss both the changes in between and all later ones. With such a library, a client must read again
//! after every reconnect. With any library, it must do so in a new session.

use super::prelude::*;

pub const BUG: Bug = Bug {
    root_cause: "a watch ends with its connection",
    class: Class::Hang,
    reports: &[
        github!("python-zk", "kazoo", 151, "the library does not register its watches again"),
        github!("bonifaido", "rust-zookeeper", 97, "as kazoo#151"),
        github!("python-zk", "kazoo", 170, "a waiter sleeps at the head of the queue after a short break"),
        apache!("CURATOR-623", "a queue's consumer does not list again in a new session, and idles beside new items"),
        apache!("CURATOR-311", "a shared value keeps what it was before the break"),
    ],
    shown_by: Evidence::Own(scenarios),
};

/// Waits until the value is written.
async fn reader(ctx: Context, reads_again: bool) -> Result<(), ZkError> {
    let zk = ctx.zookeeper();
    loop {
        let (value, _, mut watch) = retry(&ctx, || zk.watch_data("/value")).await?;
        if !value.is_empty() {
            return Ok(());
        }
        ctx.mark("waits");
        loop {
            match watch.next().await {
                WatchedEvent::Node { .. } => break,
                WatchedEvent::Session(SessionState::Connected) if reads_again => break,
                WatchedEvent::Session(_) => {}
            }
        }
    }
}

async fn writer(ctx: Context) -> Result<(), ZkError> {
    ctx.zookeeper().set_data("/value", b"new", None).await.map(drop)
}

fn scenarios() -> Vec<Scenario> {
    let world = |reads_again: bool| {
        scenario("")
            .about("A reader waits for a value, a writer writes it. The reader's connection may break; its library forgets the watch.")
            .node("/value")
            .client("reader", move |ctx| reader(ctx, reads_again))
            .without_set_watches()
            .client("writer", writer)
            .spared()
            .disconnects(1)
            .properties(data())
            .property(somebody_is(&["waits"], "the reader waits"))
    };
    vec![BUG.faulty("nobody waits forever", world(false)), BUG.repaired(world(true))]
}
