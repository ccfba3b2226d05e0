//! A client asks a slow follower to revalidate its session, disconnects, and reconnects to another server. The
//! follower's request reaches the leader last, so the leader assigns the session to that follower. From then on, it
//! rejects every write on the live connection with `SessionMoved`. The server must close that connection, so that
//! reconnecting records the right server.

use overtake_sim::world::Link;

use super::prelude::*;

pub const BUG: Bug = Bug {
    root_cause: "a moved session keeps its connection",
    class: Class::Hang,
    reports: &[apache!("ZOOKEEPER-710", "every write of a connected client is refused with SESSIONMOVED")],
    shown_by: Evidence::Own(scenarios),
};

async fn write(ctx: Context) -> Result<(), ZkError> {
    let zk = ctx.zookeeper();
    retry(&ctx, || zk.set_data("/value", b"mine", None)).await.map(drop)
}

fn scenarios() -> Vec<Scenario> {
    let world = |moved_keeps_connection: bool| {
        scenario("")
            .about(
                "A client's connection breaks twice, and it reconnects to another server before the previous one has \
                 revalidated its session.",
            )
            .node("/value")
            .servers(3)
            .quirks(Quirks { asks_and_leaves: true, moved_keeps_connection, ..Quirks::default() })
            .clients(1, write)
            .disconnects(2)
            .property(everybody_ends())
            .property(Property::sometimes("a session is recorded where it is not", |view| {
                let is_elsewhere = |c: &ClientView<'_>| {
                    c.session().is_some_and(|session| view.ensemble().owner(session) != c.server())
                };
                view.clients().any(|c| c.link() == Link::Up && is_elsewhere(&c))
            }))
    };
    vec![BUG.faulty("everybody ends", world(true)), BUG.repaired(world(false))]
}
