//! A process restarts before its old session has ended, or its library opens a new session after a connection loss. Its
//! old node still exists, but will be deleted with the old session. The client must neither rely on that node nor
//! mistake it for a rival's. It must delete the node and create a new one, or wait until the node is gone.

use super::prelude::*;

pub const BUG: Bug = Bug {
    root_cause: "a restarted client relies on its old node",
    class: Class::LeftBehind,
    reports: &[
        report(
            "Box: a gotcha with ephemeral nodes",
            "https://blog.box.com/a-gotcha-when-using-zookeeper-ephemeral-nodes",
            "a service writes its address into the old node, which then vanishes under it",
        ),
        apache!("KAFKA-14845", "a broker takes the node of a session it never learned of for a rival's, and gives up"),
        report(
            "go-zookeeper e37691e",
            "https://github.com/go-zookeeper/zk/commit/e37691e",
            "the library takes each broken connection for the end of the session, and the client queues behind its own node",
        ),
    ],
    shown_by: Evidence::Own(scenarios),
};

#[derive(Clone, Copy)]
enum OldNode {
    Kept,
    TakenForARival,
    Replaced,
}

async fn serve(ctx: Context, old: OldNode) -> Result<(), ZkError> {
    let zk = ctx.zookeeper();
    while let Err(error) = zk.create("/service", b"", CreateMode::Ephemeral).await {
        ctx.mark("finds a node");
        match old {
            OldNode::Kept => break,
            OldNode::TakenForARival => return Err(error),
            OldNode::Replaced => match zk.delete("/service", None).await {
                // It went with its session just now.
                Ok(()) | Err(ZkError::NoNode) => {}
                Err(error) => return Err(error),
            },
        }
    }
    ctx.mark_with("holds", "/service");
    ctx.work("serve").await;
    Ok(())
}

fn scenarios() -> Vec<Scenario> {
    let world = |old: OldNode| {
        scenario("")
            .about("A service registers, dies, and is back before its first session has ended.")
            .clients(1, move |ctx| serve(ctx, old))
            .crashes(1)
            .restarts(1)
            .properties([holder_owns_a_live_node(), somebody_holds(), everybody_is_done()])
            .property(somebody_is(&["finds a node"], "the service finds its old node"))
    };
    vec![
        BUG.faulty("the holder's lock node exists and belongs to its session", world(OldNode::Kept)),
        BUG.tempting("taken for a rival's", "no program fails", world(OldNode::TakenForARival)),
        BUG.repaired(world(OldNode::Replaced)),
    ]
}
