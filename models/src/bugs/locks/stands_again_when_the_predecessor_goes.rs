//! A latch that finds its predecessor gone deletes its own node and rejoins at the end. Its successor then does the
//! same, and so on. This is a livelock: no candidate ever leads, even with stable connections. A candidate must keep
//! its node and list the children again.

use futures_util::future::{Either, select};

use super::prelude::*;

pub const BUG: Bug = Bug {
    root_cause: "a candidate stands again when its predecessor goes",
    class: Class::NeedlessWork,
    reports: &[
        apache!("CURATOR-645", "two latches reset each other forever after one reconnect"),
        apache!("CURATOR-644", "as CURATOR-645"),
        github!("apache", "curator", 1161, "as CURATOR-645"),
    ],
    shown_by: Evidence::Own(scenarios),
};

async fn candidate(ctx: Context, keeps_its_node: bool) -> Result<(), ZkError> {
    loop {
        let own = enqueue(&ctx, "/latch/n-").await?;
        let has_led = stand(&ctx, &own, keeps_its_node).await?;
        delete_surely(&ctx, &own).await?;
        if has_led {
            return Ok(());
        }
        ctx.mark("stands again");
    }
}

/// Waits for its turn and leads. `false`: it has to stand again.
async fn stand(ctx: &Context, own: &str, keeps_its_node: bool) -> Result<bool, ZkError> {
    loop {
        let line = line(ctx, "/latch").await?;
        let at = place(&line, own).expect("nobody else deletes the node");
        let Some(before) = line[..at].last() else {
            return Ok(lead(ctx).await);
        };
        match ctx.zookeeper().watch_data(before).await {
            Ok((_, _, mut watch)) => drop(node_event(&mut watch).await),
            Err(ZkError::NoNode) if keeps_its_node => {}
            Err(ZkError::NoNode) => return Ok(false),
            Err(error) => return Err(error),
        }
    }
}

/// Leads for a while. `false`: the connection was broken and is back.
async fn lead(ctx: &Context) -> bool {
    let mut events = ctx.zookeeper().session_events();
    let connected = async { while events.next().await != WatchedEvent::Session(SessionState::Connected) {} };
    ctx.mark("leads");
    let has_led = matches!(select(Box::pin(ctx.work("lead")), Box::pin(connected)).await, Either::Left(_));
    ctx.unmark("leads");
    has_led
}

fn scenarios() -> Vec<Scenario> {
    let world = |keeps_its_node: bool| {
        scenario("")
            .about(
                "Two candidates lead for a while each. A leader's connection may break, and it then rejoins the \
                 election.",
            )
            .node("/latch")
            .clients(2, move |ctx| candidate(ctx, keeps_its_node))
            .hit_while("leads")
            .disconnects(1)
            .properties([everybody_ends(), somebody_is(&["leads"], "somebody leads"), everybody_is_done()])
            .property(somebody_is(&["stands again"], "somebody stands again"))
    };
    vec![BUG.faulty("everybody ends", world(false)), BUG.repaired(world(true))]
}
