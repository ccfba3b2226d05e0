//! The store keeps the write with the latest timestamp, and the timestamps come from different clocks. A later write
//! with an earlier timestamp is acknowledged but has no effect.
//!
//! Writes must be ordered by a single source: the store's conditional writes, or a number that follows the one that was
//! read.

use super::prelude::*;

/// The bug, with its reports and scenarios.
pub static BUG: Bug = Bug {
    root_cause: "two clocks order the writes",
    class: Class::LostUpdate,
    reports: &[
        github!("apache", "cassandra-gocql-driver", 995, "a lock is deleted by a clock that runs ahead"),
        github!("AppScale", "gts", 2399, "a task is deleted by a clock that is behind: half of its row stays"),
        github!("linagora", "james-project", 3135, "rows are inserted by one clock, and deleted by another"),
        github!("infinispan", "infinispan", 18037, "a cache is invalid for the next minute, whatever is written"),
    ],
    shown_by: Evidence::Own(scenarios),
};

/// Writes at that time, or right after what it has read.
async fn write(ctx: &Context, value: &str, clock: Option<i64>) -> Ended {
    loop {
        let last = read(ctx, "rows", "row").await?.int("time");
        let (accepted, time) = match clock {
            Some(now) => (lt("time", now), now),
            None => (eq("time", last), last + 1),
        };
        let written =
            change(ctx, "rows", and([by_id("row"), accepted]), [set("value", value), set("time", time)]).await?;
        // A write that is older than what is there is acknowledged like any other.
        if written || clock.is_some() {
            return Ok(());
        }
    }
}

async fn second(ctx: Context, clock: Option<i64>) -> Ended {
    if read(&ctx, "rows", "row").await?.text("value") == "first" {
        write(&ctx, "second", clock).await?;
        ctx.mark("wrote after the first");
    }
    Ok(())
}

fn scenarios() -> Vec<Scenario> {
    const LAST: &str = "the later write stays";
    let world = |clocks: [Option<i64>; 2]| {
        scenario("")
            .about("One client writes a row, another reads that and writes the next value. The clock of the first is ahead.")
            .documents(Documents::new().with("rows", doc([("_id", "row".into()), ("time", 0.into())])))
            .client("first", move |ctx: Context| async move { write(&ctx, "first", clocks[0]).await })
            .client("second", move |ctx| second(ctx, clocks[1]))
            .properties([
                BUG.always(LAST, |view| {
                    let lost = marked(view, "wrote after the first") > 0 && row(view, "rows", "row").text("value") == "first";
                    ensure(!lost, || "the second value was written after the first, and the first is still there".into())
                }),
                somebody_is(&["wrote after the first"], "the second value is written"),
                everybody_is_done(),
            ])
    };
    vec![BUG.faulty(LAST, world([Some(100), Some(5)])), BUG.repaired(world([None, None]))]
}
