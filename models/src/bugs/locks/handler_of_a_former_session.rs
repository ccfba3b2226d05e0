//! A slow handler is started for one session. That session ends and the library opens another, in which the handler
//! continues and creates its node. The new session's handler does not expect that node. An action that was decided for
//! one session must run in that session or not at all.

use overtake_sim::names::Text;

use super::prelude::*;

pub const BUG: Bug = Bug {
    root_cause: "the handler of a former session acts in the new one",
    class: Class::FormerHolder,
    reports: &[github!("apache", "helix", 641, "a late handler makes an instance live that is not ready yet")],
    shown_by: Evidence::Own(scenarios),
};

const INSTANCE: &str = "/instance";

/// Makes the instance live. The data says for which session that was decided.
async fn handle(ctx: Context, checks: bool) {
    let zk = ctx.zookeeper();
    let session = zk.session_id();
    ctx.work("the handler is slow").await;
    if !checks || zk.session_id() == session {
        let _ = zk.create(INSTANCE, format!("{session:x}").as_bytes(), CreateMode::Ephemeral).await;
        ctx.mark("handled");
    }
}

async fn participate(ctx: Context, checks: bool) -> Result<(), ZkError> {
    ctx.spawn(handle(ctx.clone(), checks));
    session_lost(&ctx).await;
    ctx.zookeeper().connect().await?;
    ctx.mark("has a second session");
    ctx.spawn(handle(ctx.clone(), checks));
    Ok(())
}

fn done_in_its_session() -> Property {
    let instance = Text::new(INSTANCE);
    Property::always("what is decided for a session is done in it", "helix#641", move |view| {
        let owner = view.zookeeper().owner(instance);
        let decided = view.zookeeper().data(instance).flatten();
        match (owner, decided) {
            (Some(owner), Some(decided)) if decided.who[0] != owner => {
                Err(format!("{} was decided for session {} and made in another", instance.short(), decided.short()))
            }
            _ => Ok(()),
        }
    })
    .seen_to_fail()
}

fn scenarios() -> Vec<Scenario> {
    let world = |checks: bool| {
        scenario("")
            .about("A session ends while its handler is about to make an instance live.")
            .clients(1, move |ctx| participate(ctx, checks))
            .expiries(1)
            .property(done_in_its_session())
            .property(somebody_is(&["handled"], "an instance is made live"))
            .property(somebody_is(&["has a second session"], "a second session is opened"))
    };
    vec![BUG.faulty("what is decided for a session is done in it", world(false)), BUG.repaired(world(true))]
}
