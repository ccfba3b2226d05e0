//! A client reads a record, another client deletes it, and the first saves its copy with an upsert, which recreates the
//! record. In this way sessions survive a logout, and carts survive their order.
//!
//! Only the code that creates records may insert. Every other write must update an existing record, and do nothing if
//! it is missing. Checking first that the record exists only narrows the window.

use super::prelude::*;

/// The bug, with its reports and scenarios.
pub static BUG: Bug = Bug {
    root_cause: "save brings back what was deleted",
    class: Class::LostUpdate,
    reports: &[
        github!("expressjs", "session", 632, "a long request saves the session after the logout"),
        github!("tj", "connect-redis", 328, "a long request saves the session after the logout"),
        github!("boj", "redistore", 2, "a long request saves the session after the logout"),
        github!("shopware", "shopware", 15501, "a cart that was ordered is back, and can be ordered again"),
        github!("kubernetes-sigs", "cluster-api", 6741, "a controller creates anew what was deleted while it computed"),
    ],
    shown_by: Evidence::Own(scenarios),
};

#[derive(Clone, Copy, Debug, PartialEq)]
enum Way {
    InsertsOrUpdates,
    LooksFirst,
    Updates,
}

async fn long_request(ctx: Context, way: Way) -> Ended {
    let is_there = async || read(&ctx, "sessions", "s").await.map(|session| session != Value::Null);
    if !is_there().await? || way == Way::LooksFirst && !is_there().await? {
        return Ok(());
    }
    let visits = vec![inc("visits", 1)];
    match way {
        Way::Updates => drop(change(&ctx, "sessions", by_id("s"), visits).await?),
        _ => drop(ctx.documents().upsert_one("sessions", by_id("s"), visits).await?),
    }
    ctx.mark("saved");
    Ok(())
}

async fn logout(ctx: Context) -> Ended {
    ctx.documents().delete_one("sessions", by_id("s")).await?;
    ctx.mark("logged out");
    Ok(())
}

fn scenarios() -> Vec<Scenario> {
    const STAYS: &str = "whoever has logged out stays logged out";
    let world = |way| {
        scenario("")
            .about("A long request loads the session and saves it at its end. In between the user logs out.")
            .documents(Documents::new().with("sessions", doc([("_id", "s".into()), ("visits", 0.into())])))
            .client("request", move |ctx| long_request(ctx, way))
            .client("logout", logout)
            .properties([
                BUG.always(STAYS, |view| {
                    let back = marked(view, "logged out") > 0 && !view.documents("sessions").is_empty();
                    ensure(!back, || "the user has logged out, and the session is there again".into())
                }),
                somebody_is(&["saved"], "the request saves"),
                everybody_is_done(),
            ])
    };
    vec![
        BUG.faulty(STAYS, world(Way::InsertsOrUpdates)),
        BUG.tempting("a look whether it still exists", STAYS, world(Way::LooksFirst)),
        BUG.repaired(world(Way::Updates)),
    ]
}
