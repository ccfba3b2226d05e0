//! Records get ascending numbers, but become visible in a different order: number 2 can commit before number 1. A
//! reader that has seen 2 assumes that all records up to 2 are handled, and skips 1 permanently.
//!
//! A reader may delete or skip only the records that it has actually read.

use super::prelude::*;
use overtake_recipes::client::stores::documents::{lte, one_of};

/// The bug, with its reports and scenarios.
pub static BUG: Bug = Bug {
    root_cause: "lower number appears later",
    class: Class::LostUpdate,
    reports: &[
        github!("brandur", "sorg", 159, "staged jobs are deleted up to the last one read, one of them unread"),
        github!("get-convex", "workos-authkit", 73, "the cursor passes an event that the provider does not list yet"),
    ],
    shown_by: Evidence::Own(scenarios),
};

async fn writer(ctx: Context) -> Ended {
    let next = vec![inc("last", 1)];
    let counter = ctx.documents().find_and_modify("numbers", by_id("jobs"), next, Returning::After).await?;
    let number = counter.unwrap_or_default().int("last");
    ctx.documents().insert("jobs", doc([("number", number.into())])).await?;
    ctx.mark_with("committed", &number.to_string());
    Ok(())
}

async fn runner(ctx: Context, up_to_the_last: bool) -> Ended {
    let jobs = ctx.documents().find("jobs", Filter::All).await?;
    let numbers: Vec<i64> = jobs.iter().map(|job| job.int("number")).collect();
    let Some(last) = numbers.iter().max() else { return Ok(()) };
    let text: Vec<String> = numbers.iter().map(i64::to_string).collect();
    ctx.mark_with("has run", &text.join(" "));
    let handled = if up_to_the_last { lte("number", *last) } else { one_of("number", numbers) };
    ctx.documents().run("jobs", Op::DeleteMany(handled)).await.map(drop)
}

fn scenarios() -> Vec<Scenario> {
    const RUN: &str = "no committed job disappears";
    let world = |up_to_the_last| {
        scenario("")
            .about("Two clients take a number each and commit a job under it. A runner runs the jobs that it finds, and deletes them.")
            .documents(Documents::new().with("numbers", doc([("_id", "jobs".into()), ("last", 0.into())])))
            .clients(2, writer)
            .client("runner", move |ctx| runner(ctx, up_to_the_last))
            .properties([
                BUG.always(RUN, |view| {
                    let run = view.clients().find_map(|client| client.shown("has run")).unwrap_or_default();
                    let mut known: Vec<String> = run.split(' ').map(str::to_owned).collect();
                    known.extend(view.documents("jobs").iter().map(|job| job.int("number").to_string()));
                    let lost = view.clients().filter_map(|client| client.shown("committed")).find(|job| !known.contains(job));
                    ensure(lost.is_none(), || format!("job {} is gone, and was never run", lost.unwrap_or_default()))
                }),
                somebody_is(&["has run"], "jobs are run"),
                everybody_is_done(),
            ])
    };
    vec![BUG.faulty(RUN, world(true)), BUG.repaired(world(false))]
}
