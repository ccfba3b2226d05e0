//! A write is rejected because the record has changed. The client retries with the same stale copy, and is rejected
//! forever.
//!
//! Each attempt must start from a fresh copy, and reuse nothing that the previous attempt computed. Refreshing only the
//! version is worse: the check passes, and the other client's update is lost.

use super::prelude::*;

/// The bug, with its reports and scenarios.
pub static BUG: Bug = Bug {
    root_cause: "retry with the old copy",
    class: Class::Hang,
    reports: &[
        github!("UNC-Libraries", "box-c", 908, "a retry sends the token that was just refused"),
        github!("scireum", "sirius-biz", 607, "the loop never reads the entity again"),
        github!("microsoft", "garnet", 1833, "a retry counts on from the failed attempt: one item added, two reported"),
        github!("CJSCommonPlatform", "microservice_framework_version_6", 356, "append fetches the version"),
        github!("hashicorp", "consul", 304, "a client reads the new version of its own write, and gets another's"),
    ],
    shown_by: Evidence::Own(scenarios),
};

#[derive(Clone, Copy, Debug)]
enum Fetches {
    Nothing,
    TheVersion,
    Everything,
}

async fn increment(ctx: Context, fetches: Fetches) -> Ended {
    let mut copy = read(&ctx, "counters", "c").await?;
    while !change(
        &ctx,
        "counters",
        at_version("c", copy.int("version")),
        [set("count", copy.int("count") + 1), inc("version", 1)],
    )
    .await?
    {
        ctx.mark("tries again");
        match fetches {
            Fetches::Nothing => {}
            Fetches::TheVersion => copy.set("version", read(&ctx, "counters", "c").await?.int("version")),
            Fetches::Everything => copy = read(&ctx, "counters", "c").await?,
        }
    }
    ctx.mark("incremented");
    Ok(())
}

fn scenarios() -> Vec<Scenario> {
    const COUNTED: &str = "every increment is counted";
    let world = |fetches| {
        let counter = doc([("_id", "c".into()), ("count", 0.into()), ("version", 0.into())]);
        scenario("")
            .about("Two clients increment a counter by its version. One of them is refused, and tries again.")
            .documents(Documents::new().with("counters", counter))
            .clients(2, move |ctx| increment(ctx, fetches))
            .properties([
                BUG.at_rest(COUNTED, |view| {
                    let (count, done) = (row(view, "counters", "c").int("count"), marked(view, "incremented"));
                    ensure(count == done as i64, || {
                        format!("{done} increments have succeeded, and the counter is at {count}")
                    })
                }),
                somebody_is(&["tries again"], "somebody tries again"),
                everybody_ends(),
            ])
    };
    vec![
        BUG.faulty("everybody ends", world(Fetches::Nothing)),
        BUG.tempting("fetch the newest version", COUNTED, world(Fetches::TheVersion)),
        BUG.repaired(world(Fetches::Everything)),
    ]
}
