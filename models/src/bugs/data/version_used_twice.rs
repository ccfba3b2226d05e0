//! A version is reused for a different state: its counter was evicted or lost in a restart, a client wrote an older
//! version, or two changes fell into the same second. A client that still has the first state then passes every check.
//! This is the ABA problem.
//!
//! A lost counter must restart from a value that was never used, and a write may only increase a version.

use super::prelude::*;

/// The bug, with its reports and scenarios.
pub static BUG: Bug = Bug {
    root_cause: "version used twice",
    class: Class::StaleRead,
    reports: &[
        github!("symfony", "symfony", 28445, "the version of a cache is evicted, and cleared entries are back"),
        github!("tedious", "Stash", 117, "the revision of a group is evicted, and cleared entries are back"),
        github!("rails", "rails", 19776, "touch writes the version that it has read plus one, over a higher one"),
        github!("Automattic", "mongoose", 10128, "a save without a change sets the version back"),
        github!("elastic", "elasticsearch", 101178, "a restart forgets deletions, and an older write is accepted"),
        github!("windwalker-io", "framework", 1211, "the version is a time in seconds"),
    ],
    shown_by: Evidence::Own(scenarios),
};

/// The version in the keys of all entries; a missing one begins again.
async fn version(ctx: &Context, never_used: bool) -> Result<String, StoreError> {
    if let Some(item) = ctx.hash_table().get("version").await? {
        return Ok(item.data.as_text().cloned().unwrap_or_default());
    }
    let first = if never_used { ctx.unique_id() } else { "1".into() };
    store(ctx, "version", &first).await?;
    Ok(first)
}

async fn client(ctx: Context, never_used: bool) -> Ended {
    store(&ctx, &format!("entry@{}", version(&ctx, never_used).await?), "old").await?;
    // Clears the cache: nobody asks for entries of the old version any more.
    store(&ctx, "version", if never_used { ctx.unique_id() } else { "2".into() }).await?;
    let entry = ctx.hash_table().get(&format!("entry@{}", version(&ctx, never_used).await?)).await?;
    ctx.mark(if entry.is_some() { "reads what was cleared" } else { "finds nothing" });
    Ok(())
}

fn scenarios() -> Vec<Scenario> {
    const CLEARED: &str = "what was cleared stays cleared";
    let world =
        |never_used| {
            scenario("")
            .about("A cache is cleared by changing a version that is part of every key. The key that holds the version \
                 may be evicted.")
            .hash_table(HashTable::memcached(1).placed("version", 0).placed("entry@", 0))
            .client("client", move |ctx| client(ctx, never_used))
            .evictions(1)
            .properties([
                BUG.never(CLEARED, &["reads what was cleared"]),
                somebody_is(&["finds nothing"], "the cache is empty"),
                everybody_is_done(),
            ])
        };
    vec![BUG.faulty(CLEARED, world(false)), BUG.repaired(world(true))]
}
