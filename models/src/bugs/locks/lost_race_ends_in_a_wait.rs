//! Two consumers choose the same item. The loser waits for the list to change, although the next item is free. The list
//! never changes, so the item stays unprocessed while a consumer is idle. A consumer must try the other items before it
//! waits.

use super::prelude::*;

pub const BUG: Bug = Bug {
    root_cause: "a lost race ends in a wait",
    class: Class::Hang,
    reports: &[github!("python-zk", "kazoo", 501, "a locking queue blocks although items remain")],
    shown_by: Evidence::Own(scenarios),
};

/// Locks an item, to work on it for long.
async fn consumer(ctx: Context, tries: usize) -> Result<(), ZkError> {
    let zk = ctx.zookeeper();
    loop {
        let (mut items, mut change) = zk.watch_children("/items").await?;
        let locked = zk.children("/locks").await?;
        items.retain(|item| !locked.contains(item));
        items.sort();
        for item in items.iter().take(tries) {
            match zk.create(&join("/locks", item), b"", CreateMode::Ephemeral).await {
                Err(ZkError::NodeExists) => {}
                answer => return answer.map(drop),
            }
        }
        node_event(&mut change).await;
    }
}

fn scenarios() -> Vec<Scenario> {
    let world = |tries: usize| {
        scenario("")
            .about("Two consumers and two items: one each.")
            .node("/items")
            .node("/items/1")
            .node("/items/2")
            .node("/locks")
            .clients(2, move |ctx| consumer(ctx, tries))
            .properties(data())
    };
    vec![BUG.faulty("nobody waits forever", world(1)), BUG.repaired(world(2))]
}
