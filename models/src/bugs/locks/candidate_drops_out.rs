//! A candidate that failed to create its node, or has lost it, should rejoin the election on some event. On one path
//! the event never arrives, or a flag claims that the candidate has already joined. The process keeps running but never
//! competes again. Every path out of an election must lead back to its start.

use super::prelude::*;

pub const BUG: Bug = Bug {
    root_cause: "a candidate drops out for good",
    class: Class::Hang,
    reports: &[
        apache!("CURATOR-110", "a latch that is started before the first connection waits to be connected again"),
        apache!("CURATOR-73", "a leader that is interrupted stays marked as queued, so that it cannot queue again"),
        apache!("CURATOR-104", "as CURATOR-73"),
    ],
    shown_by: Evidence::Own(scenarios),
};

async fn start(ctx: Context, on_first_connection: bool) -> Result<(), ZkError> {
    let mut events = ctx.zookeeper().session_events();
    let connecting = ctx.clone();
    ctx.spawn(async move {
        let _ = connecting.zookeeper().connect().await;
    });
    ctx.work("until the application starts the latch").await;
    if enqueue(&ctx, "/latch/n-").await.is_ok() {
        return Ok(());
    }
    ctx.mark("is early");
    let mut is_awaited = on_first_connection;
    loop {
        if events.next().await == WatchedEvent::Session(SessionState::Connected) {
            if is_awaited {
                return enqueue(&ctx, "/latch/n-").await.map(drop);
            }
            is_awaited = true;
        }
    }
}

fn scenarios() -> Vec<Scenario> {
    let world = |on_first_connection: bool| {
        scenario("")
            .about("An application connects in the background and starts a latch meanwhile.")
            .node("/latch")
            .clients(1, move |ctx| start(ctx, on_first_connection))
            .unconnected()
            .properties(data())
            .property(somebody_is(&["is early"], "the latch is started before the connection"))
    };
    vec![BUG.faulty("nobody waits forever", world(false)), BUG.repaired(world(true))]
}
