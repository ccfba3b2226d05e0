//! A client writes, and then continues with a copy from before its write: a reply that was in flight, a cache that lags
//! behind the store, or an object in memory. It shows stale data, or conflicts with its own write.
//!
//! After a write, the client must read again, from a source that has the write.

use super::prelude::*;

/// The bug, with its reports and scenarios.
pub static BUG: Bug = Bug {
    root_cause: "answer from before the write",
    class: Class::StaleRead,
    reports: &[
        github!("TanStack", "query", 471, "a refetch after a write joins a request that was sent before it"),
        github!("kubernetes", "kubernetes", 16134, "a controller reads its cache, and conflicts with its last write"),
        github!("tedious", "Stash", 116, "a process keeps the revision of a group after others have cleared it"),
        github!("rails", "rails", 16449, "a counter raises the version behind the object in memory, whose save fails"),
        github!("rails", "rails", 39115, "a counter raises the version behind the object in memory, whose save fails"),
    ],
    shown_by: Evidence::Own(scenarios),
};

#[derive(Clone, Copy, Debug, PartialEq)]
enum Way {
    JoinsTheFirstRead,
    AsksAReplica,
    ReadsAgain,
}

async fn page(ctx: Context, way: Way) -> Ended {
    let first = ctx.spawn_task({
        let ctx = ctx.clone();
        async move { read(&ctx, "rows", "row").await }
    });
    change(&ctx, "rows", by_id("row"), [set("value", 2)]).await?;
    let row = match way {
        Way::JoinsTheFirstRead => first.await?,
        Way::AsksAReplica => {
            let answer = ctx.documents().at_replica("rows", Op::FindOne(by_id("row"))).await?;
            answer.document().unwrap_or_default()
        }
        Way::ReadsAgain => read(&ctx, "rows", "row").await?,
    };
    ctx.mark(if row.int("value") == 2 { "shows its write" } else { "shows what was before its write" });
    Ok(())
}

fn scenarios() -> Vec<Scenario> {
    const SEEN: &str = "a read after a write sees it";
    let world = |way| {
        scenario("")
            .about("A page reads a row. The user changes the row, and the page asks for it again.")
            .documents(Documents::new().with("rows", doc([("_id", "row".into()), ("value", 1.into())])).with_replica())
            .client("page", move |ctx| page(ctx, way))
            .properties([
                BUG.never(SEEN, &["shows what was before its write"]),
                somebody_is(&["shows its write"], "the page shows the write"),
                everybody_is_done(),
            ])
    };
    vec![
        BUG.faulty(SEEN, world(Way::JoinsTheFirstRead)),
        BUG.tempting("ask a replica", SEEN, world(Way::AsksAReplica)),
        BUG.repaired(world(Way::ReadsAgain)),
    ]
}
