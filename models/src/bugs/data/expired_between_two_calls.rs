//! A client checks that a key exists, and then uses it. The key expires or is evicted between the two calls, so the
//! second has an unintended effect: it creates a counter that never expires, or a lock that no client holds.
//!
//! Each call must be correct whether or not the key exists.

use std::time::Duration;

use super::prelude::*;

/// The bug, with its reports and scenarios.
pub static BUG: Bug = Bug {
    root_cause: "expired between two calls",
    class: Class::LeftBehind,
    reports: &[
        github!("Tabcorp", "redis-rate-limiter", 1, "a counter expires, and its increment makes one without end"),
        github!("jsocol", "django-ratelimit", 78, "a counter is evicted before its increment, which fails"),
        github!("oaeproject", "Hilary", 793, "a lock is released before its deadline is repaired, and is set again"),
        github!("errorception", "redis-lock", 4, "a lock is released before its deadline is repaired"),
        github!("kenn", "redis-mutex", 6, "a lock is released before its deadline is repaired"),
        github!("alibaba", "jetcache", 25, "an expired entry is absent for a read, and in the way of put-if-absent"),
        github!("elastic", "elasticsearch", 26516, "a read ignores an expired entry, computeIfAbsent does not"),
        github!("ben-manes", "caffeine", 26, "putIfAbsent returns an expired value"),
    ],
    shown_by: Evidence::Own(scenarios),
};

const MINUTE: Expiration = Expiration::After(Duration::from_secs(60));

/// Counts a request of this minute.
async fn count(ctx: Context, at_once: bool) -> Ended {
    let table = ctx.hash_table();
    if !at_once {
        table.put("requests", 0.into(), MINUTE).await?;
    }
    // As Redis does it, an increment creates what is missing.
    let life = if at_once { MINUTE } else { Expiration::Never };
    while table.increment("requests", 1).await?.is_none() && !table.put("requests", 1.into(), life).await? {}
    ctx.mark("counted");
    Ok(())
}

fn scenarios() -> Vec<Scenario> {
    const ENDS: &str = "every counter has an end";
    let world = |at_once| {
        scenario("")
            .about("A rate limiter creates the counter of this minute if there is none, and increments it. The counter may expire.")
            .hash_table(HashTable::seed(1).with_expiring("requests", 5))
            .client("client", move |ctx| count(ctx, at_once))
            .key_expiries(1)
            .properties([
                BUG.always(ENDS, |view| {
                    let endless = hash_table(view).item("requests").is_some_and(|item| item.until == Expiration::Never);
                    ensure(!endless, || "the counter never expires, and once it is full nobody gets in".into())
                }),
                somebody_is(&["counted"], "a request is counted"),
                everybody_ends(),
            ])
    };
    vec![BUG.faulty(ENDS, world(false)), BUG.repaired(world(true))]
}
