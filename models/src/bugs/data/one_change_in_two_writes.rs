//! A client writes an entry and its index separately. It can crash between the two writes, or other clients can
//! interleave with them. That leaves an entry without an index, or an index without an entry.
//!
//! The order of the writes only decides which half is left behind. Both must be in one record or one transaction.

use super::prelude::*;

/// The bug, with its reports and scenarios.
pub static BUG: Bug = Bug {
    root_cause: "one change in two writes",
    class: Class::LeftBehind,
    reports: &[
        github!("laravel", "framework", 61328, "a cache entry written while its tag is flushed is never flushed again"),
        github!("laravel", "framework", 61480, "an entry lives longer, but not in its group, which forgets it"),
        github!("spring-projects", "spring-data-redis", 1299, "an entity expires, and the index still names it"),
        github!("calimero-network", "core", 2634, "a log has an entry more than its head says, or one less"),
        github!("pravega", "pravega", 5456, "half of a deletion fails, and no retry can succeed any more"),
        github!("HarperFast", "harper", 1968, "two writes in one transaction leave the index entry of the first"),
        github!("tursodatabase", "turso", 5143, "an insert fails at its second index, and is left in the first"),
        github!("meteor", "meteor", 3290, "a setting is removed to be replaced, and a reader finds none"),
        github!("laravel", "horizon", 1738, "updating single fields does not raise the version"),
        github!("lukas-krecan", "ShedLock", 65, "a lock gets its deadline in a second call, which never comes"),
        github!("redis", "redis-py", 818, "a lock gets its deadline in a second call, which never comes"),
        github!("marcosbarbero", "spring-cloud-zuul-ratelimit", 162, "a counter gets its deadline in a second call"),
    ],
    shown_by: Evidence::Own(scenarios),
};

#[derive(Clone, Copy, Debug, PartialEq)]
enum Way {
    IndexFirst,
    EntryFirst,
    Together,
}

async fn writer(ctx: Context, way: Way) -> Ended {
    let named = Change::AddToSet("names".into(), "entry".into());
    let entry = async || change(&ctx, "cache", by_id("entry"), [set("data", "new")]).await;
    match way {
        Way::IndexFirst => {
            change(&ctx, "cache", by_id("tag"), [named]).await?;
            entry().await?;
        }
        Way::EntryFirst => {
            entry().await?;
            change(&ctx, "cache", by_id("tag"), [named]).await?;
        }
        Way::Together => drop(change(&ctx, "cache", by_id("tag"), [named, set("data", "new")]).await?),
    }
    ctx.mark("written");
    Ok(())
}

/// Empties all entries that the tag names.
async fn flusher(ctx: Context, way: Way) -> Ended {
    let unnamed = Change::Pull("names".into(), "entry".into());
    if way == Way::Together {
        change(&ctx, "cache", by_id("tag"), [unnamed, set("data", "")]).await?;
    } else if !read(&ctx, "cache", "tag").await?.at("names").map_or(Vec::new(), Value::strings).is_empty() {
        change(&ctx, "cache", by_id("entry"), [set("data", "")]).await?;
        change(&ctx, "cache", by_id("tag"), [unnamed]).await?;
    }
    ctx.mark("flushed");
    Ok(())
}

fn scenarios() -> Vec<Scenario> {
    const NAMED: &str = "every entry is named by its tag";
    let world = |way| {
        scenario("")
            .about(
                "One client writes a cache entry under a tag. Another invalidates the tag's entries. Either may \
                 crash.",
            )
            .documents(
                Documents::new()
                    .with("cache", doc([("_id", "tag".into())]))
                    .with("cache", doc([("_id", "entry".into())])),
            )
            .client("writer", move |ctx| writer(ctx, way))
            .client("flusher", move |ctx| flusher(ctx, way))
            .crashes(1)
            .properties([
                BUG.at_rest(NAMED, |view| {
                    let full = view.documents("cache").iter().any(|entry| entry.text("data") == "new");
                    let named = row(view, "cache", "tag").at("names").is_some_and(|names| !names.strings().is_empty());
                    ensure(named || !full, || "the entry is there, and its tag does not name it".into())
                }),
                somebody_is(&["written"], "the entry is written"),
                somebody_is(&["flushed"], "the tag is flushed"),
                everybody_is_done(),
            ])
    };
    vec![
        BUG.faulty(NAMED, world(Way::IndexFirst)),
        BUG.tempting("the other order", NAMED, world(Way::EntryFirst)),
        BUG.repaired(world(Way::Together)),
    ]
}
