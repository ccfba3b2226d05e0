//! A conditional write takes effect, but its reply is lost. The client retries, conflicts with its own write, and
//! reports a failure: a lock is taken but has no holder, or a "failed" insert exists.
//!
//! A write must identify its writer. Comparing only the value is wrong if two clients write the same one, because both
//! then report success. If the old value can return in between, the id must also be part of the condition, or the write
//! takes effect twice.

use super::prelude::*;

/// The bug, with its reports and scenarios.
pub static BUG: Bug = Bug {
    root_cause: "own write not recognised",
    class: Class::WrongAnswer,
    reports: &[
        github!("infinispan", "infinispan", 2254, "a replace is tried again at an owner that has its value already"),
        github!("infinispan", "infinispan", 2949, "a replace is tried again at an owner that has its value already"),
        github!("sboesebeck", "morphium", 359, "an insert is sent again, and clashes with itself"),
        github!("portworx", "kvdb", 18, "after a timeout the value decides, and two clients wrote the same one"),
        github!("palantir", "atlasdb", 2988, "a lock is taken, and its holder is told that it is not"),
        github!("paradoxical-io", "cassieq", 38, "a compare-and-set times out although it was applied"),
    ],
    shown_by: Evidence::Own(scenarios),
};

#[derive(Clone, Copy, Debug, PartialEq)]
enum Way {
    TakesItForRefused,
    ComparesTheValue,
    ComparesAnId,
}

async fn claim(ctx: Context, way: Way) -> Ended {
    let value = if way == Way::ComparesAnId { ctx.unique_id() } else { "taken".into() };
    let free = and([by_id("seat"), eq("by", "")]);
    let mut sent_before = false;
    let claimed = loop {
        match change(&ctx, "seats", free.clone(), [set("by", &value)]).await {
            Err(StoreError::Unknown) => sent_before = true,
            Ok(false) if sent_before && way != Way::TakesItForRefused => {
                break read(&ctx, "seats", "seat").await?.text("by") == value;
            }
            answer => break answer?,
        }
    };
    ctx.mark(if claimed { "told yes" } else { "told no" });
    Ok(())
}

fn scenarios() -> Vec<Scenario> {
    const TRUE: &str = "who has the seat is told so, and nobody else";
    let world = |way| {
        scenario("")
            .about("Two clients claim the same seat. One reply may be lost, and that client retries.")
            .documents(Documents::new().with("seats", doc([("_id", "seat".into()), ("by", "".into())])))
            .clients(2, move |ctx| claim(ctx, way))
            .timeouts(1)
            .properties([
                BUG.at_rest(TRUE, |view| {
                    let told = marked(view, "told yes");
                    ensure(told == 1, || format!("the seat is taken, and {told} clients are told that it is theirs"))
                }),
                somebody_is(&["told yes"], "somebody gets the seat"),
                everybody_is_done(),
            ])
    };
    vec![
        BUG.faulty(TRUE, world(Way::TakesItForRefused)),
        BUG.tempting("compare the value", TRUE, world(Way::ComparesTheValue)),
        BUG.repaired(world(Way::ComparesAnId)),
    ]
}
