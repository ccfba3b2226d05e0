//! A reader misses the cache and reads the store. Before it fills the cache, a writer updates the store and invalidates
//! the cache. The reader then caches the old value, and nothing removes it.
//!
//! A miss must grant a lease that every invalidation revokes, and only the lease's owner may fill the cache. The value
//! must come from the primary store, because a replica may still have the old value while the lease is valid.

use super::prelude::*;

/// The bug, with its reports and scenarios.
pub static BUG: Bug = Bug {
    root_cause: "cache filled after its invalidation",
    class: Class::StaleRead,
    reports: &[
        github!("hazelcast", "hazelcast", 5459, "a near cache is filled with what was read before the invalidation"),
        github!("Shopify", "identity_cache", 154, "a deleted key looks as if it had never been cached"),
        github!("duomark", "epocxy", 43, "the cache is invalidated before the store is written"),
        github!("Basekick-Labs", "arc", 499, "a deleted row is cached again"),
        github!("utopia-php", "cache", 79, "the lease is good, and the replica that is read lags behind"),
        github!("dhis2", "dhis2-core", 24916, "an old transaction fills the cache after a newer one has emptied it")
            .disputed("its repair takes the old value out again, so the cache is stale for a moment"),
    ],
    shown_by: Evidence::Own(scenarios),
};

#[derive(Clone, Copy, Debug, PartialEq)]
enum Way {
    Plain,
    LeaseAndReplica,
    Lease,
}

async fn reader(ctx: Context, way: Way) -> Ended {
    let (cache, me) = (ctx.hash_table(), Value::from(ctx.unique_id()));
    if way != Way::Plain {
        cache.put("row", me.clone(), Expiration::Never).await?;
    }
    let lease = cache.get("row").await?.filter(|item| item.data == me);
    let found = match way {
        Way::LeaseAndReplica => ctx.documents().at_replica("rows", Op::FindOne(by_id("row"))).await?.document(),
        _ => ctx.documents().find_one("rows", by_id("row")).await?,
    };
    let value = found.unwrap_or_default().int("value");
    let filled = match lease {
        Some(lease) => cache.update("row", value.into(), lease.version).await? == Updated::Stored,
        None if way == Way::Plain => store(&ctx, "row", value).await.map(|()| true)?,
        None => false,
    };
    ctx.mark(if filled { "fills the cache" } else { "does not fill the cache" });
    Ok(())
}

async fn writer(ctx: Context) -> Ended {
    ctx.mark("writes");
    change(&ctx, "rows", by_id("row"), [set("value", 2)]).await?;
    ctx.hash_table().del("row").await?;
    ctx.unmark("writes");
    Ok(())
}

fn scenarios() -> Vec<Scenario> {
    const FITS: &str = "the cache has nothing or what the store has";
    let world = |way| {
        scenario("")
            .about("A reader fills the cache with a row while a writer changes the row and empties the cache.")
            .documents(Documents::new().with("rows", doc([("_id", "row".into()), ("value", 1.into())])).with_replica())
            .hash_table(HashTable::seed(1))
            .client("reader", move |ctx| reader(ctx, way))
            .client("writer", writer)
            .properties([
                BUG.always(FITS, |view| {
                    let (stored, cached) =
                        (row(view, "rows", "row").int("value"), view.item("row").and_then(|item| item.as_int()));
                    let fits = marked(view, "writes") > 0 || cached.is_none_or(|cached| cached == stored);
                    ensure(fits, || format!("the store has {stored}, and the cache {}", cached.unwrap_or_default()))
                }),
                somebody_is(&["fills the cache"], "the cache is filled"),
                everybody_is_done(),
            ])
    };
    vec![
        BUG.faulty(FITS, world(Way::Plain)),
        BUG.tempting("a lease, and a replica", FITS, world(Way::LeaseAndReplica)),
        BUG.repaired(world(Way::Lease)).property(somebody_is(&["does not fill the cache"], "a lease is revoked")),
    ]
}
