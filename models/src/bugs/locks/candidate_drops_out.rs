//! A candidate that could not create its node, or has lost it, is to stand again when some event comes. One way to that state is
//! forgotten: the event does not come, or finds a flag that says that the candidate stands already. The process lives and never competes
//! again. Every way out of an election has to lead back to its start.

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
