//! A client closes its session, and immediately sends a create on the same connection. The server validates the session
//! when a request arrives, but removes it only when the close commits. Both requests commit, and the node belongs to a
//! session that can never end again. The server must mark the session as closing when the close arrives.

use futures_util::future::join;

use super::prelude::*;

pub const BUG: Bug = Bug {
    root_cause: "a server takes a create behind a close",
    class: Class::LeftBehind,
    reports: &[apache!("ZOOKEEPER-1208", "an ephemeral node stays although its session is long gone")],
    shown_by: Evidence::Own(scenarios),
};

/// Both requests are on the wire before either is answered.
async fn close_and_create(ctx: Context) -> Result<(), ZkError> {
    let zk = ctx.zookeeper();
    let close = async {
        zk.close().await?;
        ctx.mark("closed");
        Ok(())
    };
    let create = async {
        if zk.create("/member", b"", CreateMode::Ephemeral).await.is_err() {
            ctx.mark("refused");
        }
    };
    join(close, create).await.0
}

fn no_ephemeral_without_owner() -> Property {
    Property::always("no ephemeral node without a live owner", "ZOOKEEPER-1208", |view| {
        let zk = view.zookeeper();
        let ownerless = |path: &_| zk.owner(*path).is_some_and(|session| !zk.is_known(session));
        match zk.nodes().map(|(path, _)| path).find(ownerless) {
            Some(path) => Err(format!("{} belongs to a session that is over", path.short())),
            None => Ok(()),
        }
    })
    .seen_to_fail()
}

fn scenarios() -> Vec<Scenario> {
    let world = |close_checked_late: bool| {
        scenario("")
            .about("A client closes its session and creates a node without waiting for the reply.")
            .quirks(Quirks { close_checked_late, ..Quirks::default() })
            .clients(1, close_and_create)
            .properties([no_ephemeral_without_owner(), somebody_is(&["closed"], "the session is closed")])
    };
    vec![
        BUG.faulty("no ephemeral node without a live owner", world(true)),
        BUG.repaired(world(false).property(somebody_is(&["refused"], "the create is refused"))),
    ]
}
