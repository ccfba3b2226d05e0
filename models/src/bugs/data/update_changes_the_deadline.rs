//! A record has a time to live. An unrelated update removes or extends its deadline, so the record never expires.
//!
//! The store must keep the deadline when it changes the value. Reading the remaining time and writing it back revives a
//! record that has expired in between.

use std::time::Duration;

use super::prelude::*;

/// The bug, with its reports and scenarios.
pub static BUG: Bug = Bug {
    root_cause: "update changes the deadline",
    class: Class::LeftBehind,
    reports: &[
        github!("GluuFederation", "oxCore", 199, "an update deletes the key, and adds it without a deadline"),
        github!("redis", "redis-om-node", 236, "an update stores the record without its deadline"),
        github!("google", "guava", 3700, "computeIfAbsent gives an entry that is there a new deadline"),
    ],
    shown_by: Evidence::Own(scenarios),
};

#[derive(Clone, Copy, Debug)]
enum Way {
    DeletesAndAdds,
    WritesBackWhatIsLeft,
    Updates,
}

async fn client(ctx: Context, way: Way) -> Ended {
    let table = ctx.hash_table();
    let Some(session) = table.get("session").await? else { return Ok(()) };
    match way {
        Way::DeletesAndAdds => {
            if table.del("session").await? {
                store(&ctx, "session", "changed").await?;
            }
        }
        // What is left came with the read.
        Way::WritesBackWhatIsLeft => {
            table.set("session", "changed".into(), Expiration::After(Duration::from_secs(60))).await?;
        }
        Way::Updates => drop(table.update("session", "changed".into(), session.version).await?),
    }
    ctx.mark("changed");
    Ok(())
}

fn scenarios() -> Vec<Scenario> {
    const KEPT: &str = "an update keeps the deadline";
    let world = |way| {
        scenario("")
            .about("A session has a deadline. It is updated, and may expire at any time.")
            .hash_table(HashTable::seed(1).with_expiring("session", "new"))
            .client("client", move |ctx| client(ctx, way))
            .key_expiries(1)
            .properties([
                BUG.always(KEPT, |view| {
                    let Some(session) = hash_table(view).item("session") else { return Ok(()) };
                    ensure(session.until != Expiration::Never, || "the session lives forever".into())?;
                    ensure(view.budget().key_expiries > 0, || "the session has expired, and is there again".into())
                }),
                somebody_is(&["changed"], "the session is changed"),
                everybody_is_done(),
            ])
    };
    vec![
        BUG.faulty(KEPT, world(Way::DeletesAndAdds)),
        BUG.tempting("write back what is left", KEPT, world(Way::WritesBackWhatIsLeft)),
        BUG.repaired(world(Way::Updates)),
    ]
}
