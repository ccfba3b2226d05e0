//! Messages about one entity arrive in any order and the last one wins, so an older state replaces a newer one. On a
//! screen, this is the reply to an earlier query; in a store, it is the late delivery of an earlier event.
//!
//! The sender must give each message a sequence number or timestamp, and the write itself must compare it. Comparing
//! before the write is not enough if two handlers run concurrently.

use super::prelude::*;

/// The bug, with its reports and scenarios.
pub static BUG: Bug = Bug {
    root_cause: "older message applied last",
    class: Class::WrongOrder,
    reports: &[
        github!("paypal", "mirakl-hyperwallet-connector", 35, "`rejected` comes after the newer `verified`"),
        github!("mozilla", "sumo", 707, "results for `fire` replace those for `firefox`"),
        github!("gordon-cs", "gordon-360-api", 639, "a short query has more results, and answers last"),
        github!("ava", "use-http", 302, "of three requests only every other is aborted"),
        github!("decocms", "studio", 6641, "a poll brings back a row that was just marked as read"),
        github!("crownshy", "comhairle", 1163, "two autosaves land out of order"),
        github!("artsy", "positron", 1640, "two autosaves land out of order"),
    ],
    shown_by: Evidence::Own(scenarios),
};

#[derive(Clone, Copy, Debug, PartialEq)]
enum Way {
    TakesAny,
    ComparesBefore,
    ComparesInTheWrite,
}

async fn handle(ctx: Context, time: i64, status: &'static str, way: Way) -> Ended {
    if way != Way::ComparesBefore || read(&ctx, "sellers", "seller").await?.int("time") < time {
        let which = match way {
            Way::ComparesInTheWrite => and([by_id("seller"), lt("time", time)]),
            _ => by_id("seller"),
        };
        if change(&ctx, "sellers", which, [set("status", status), set("time", time)]).await? {
            return Ok(());
        }
    }
    ctx.mark("ignores it");
    Ok(())
}

fn scenarios() -> Vec<Scenario> {
    const LATEST: &str = "the status is that of the latest message";
    let world = |way| {
        scenario("")
            .about("A seller is first rejected and then verified. Both messages are handled at the same time.")
            .documents(Documents::new().with("sellers", doc([("_id", "seller".into()), ("time", 0.into())])))
            .client("first message", move |ctx| handle(ctx, 1, "rejected", way))
            .client("second message", move |ctx| handle(ctx, 2, "verified", way))
            .properties([
                BUG.at_rest(LATEST, |view| {
                    let status = row(view, "sellers", "seller").text("status").to_owned();
                    ensure(status == "verified", || format!("the seller was verified last, and is {status}"))
                }),
                everybody_is_done(),
            ])
    };
    vec![
        BUG.faulty(LATEST, world(Way::TakesAny)),
        BUG.tempting("compare before the write", LATEST, world(Way::ComparesBefore)),
        BUG.repaired(world(Way::ComparesInTheWrite)).property(somebody_is(&["ignores it"], "a message is ignored")),
    ]
}
