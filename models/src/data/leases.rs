//! A lease by PUT with an expiration, with and without a fencing number.

use overtake_recipes::client::stores::{DataEnvironment, HashTableClient};
use overtake_recipes::data::lease::{LIFE, acquire, release, write_fenced};
use overtake_recipes::{Environment, StoreError};
use overtake_sim::program::Context;
use overtake_sim::stores::HashTable;
use overtake_sim::world::ClientView;

use crate::mutants::lease as mutant;
use crate::properties::*;
use crate::{Scenario, scenario};

const LEASE: &str = "lease";
const RECORD: &str = "record";
const SOURCE: &str = "https://martin.kleppmann.com/2016/02/08/how-to-do-distributed-locking.html";
const OVERTAKEN: &str = "no write of a former holder replaces a later one";
const REFUSED: &str = "no holder is refused";

/// How a holder works.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Way {
    Right,
    Unfenced,
    DrawnLate,
}

/// Is granted the lease, writes the record once, gives the lease back. A paused holder is one whose next steps do not
/// come while others' do.
async fn holder(ctx: Context, way: Way) -> Result<(), StoreError> {
    let me = ctx.unique_id();
    ctx.mark_with("named", &me);
    let held = acquire(&ctx, LEASE, &me, LIFE).await?;
    let number = if way == Way::DrawnLate { mutant::draw_number(&ctx, "counter").await? } else { held.number() };
    ctx.mark_with("holds", &me);
    ctx.mark_with("granted number", &held.number().to_string());
    let written = match way {
        Way::Unfenced => mutant::write_unfenced(&ctx, RECORD, me.as_str().into(), number).await?,
        _ => write_fenced(&ctx, RECORD, me.as_str().into(), number).await?,
    };
    ctx.mark(if written { "wrote" } else { "refused" });
    ctx.unmark("holds");
    release(&ctx, &held).await
}

/// The leases of Redlock: each lies at a server that knows of no other.
const LEASES: [&str; 3] = ["lease 1", "lease 2", "lease 3"];

/// Redlock: whoever is granted most of the leases holds the lock. Others give up, and would try again later.
async fn redlock(ctx: Context) -> Result<(), StoreError> {
    let me = ctx.unique_id();
    let dht = ctx.hash_table();
    let mut granted = 0;
    for lease in LEASES {
        granted += usize::from(dht.put(lease, me.as_str().into(), LIFE).await?);
    }
    if 2 * granted > LEASES.len() {
        ctx.mark_with("holds", &me);
        ctx.work("work").await;
        ctx.unmark("holds");
    }
    for key in LEASES {
        let lease = dht.get(key).await?.filter(|lease| lease.data.as_text().is_some_and(|owner| *owner == *me));
        if let Some(lease) = lease {
            dht.del_if(key, lease.version).await?;
        }
    }
    Ok(())
}

/// Two clients want the lock. The clock of a server may jump: the lease there is over at once.
fn redlocks(name: &str, about: &str) -> Scenario {
    scenario(name)
        .about(about)
        .source(SOURCE)
        .clients(2, redlock)
        .hash_table(LEASES.iter().zip(0..).fold(HashTable::seed(3), |table, (lease, node)| table.placed(lease, node)))
        .properties([at_most_one_believer(), somebody_holds(), everybody_is_done()])
}

/// The number of a client's grant: the version of the lease.
fn grant(client: ClientView<'_>) -> Option<u64> {
    client.shown("granted number")?.parse().ok()
}

/// Once a holder knows that it has written, nothing of a former one is written any more.
fn no_former_holder_writes() -> Property {
    Property::always(OVERTAKEN, SOURCE, |view| {
        let record = view.item(RECORD).unwrap_or_default();
        let Some(last) = view.clients().find(|c| c.shown("named").is_some_and(|me| record.text("value") == me)) else {
            return Ok(());
        };
        match view.clients().find(|c| c.is_marked("wrote") && grant(*c) > grant(last)) {
            None => Ok(()),
            Some(c) => {
                let (later, last) = (c.name(), last.name());
                Err(format!("{later} was granted the lease later and has written, and the record is {last}'s"))
            }
        }
    })
    .where_marked(&["wrote"], 1)
}

/// Nobody is refused while the lease is its own.
fn no_holder_is_refused() -> Property {
    Property::always(REFUSED, SOURCE, |view| {
        let Some(lease) = hash_table(view).item(LEASE) else { return Ok(()) };
        let own = |c: &ClientView<'_>| {
            c.is_marked("refused")
                && lease.data.as_text().copied() == c.mark("named").flatten()
                && grant(*c) == Some(lease.version)
        };
        match view.clients().find(own) {
            None => Ok(()),
            Some(c) => Err(format!("{} was refused, and the lease is its own", c.name())),
        }
    })
    .where_marked(&["refused"], 1)
    .even_without(&["refused"])
}

fn world(name: &str, about: &str, way: Way) -> Scenario {
    scenario(name)
        .about(about)
        .source(SOURCE)
        .clients(2, move |ctx| holder(ctx, way))
        .hash_table(HashTable::seed(1))
        .properties([somebody_holds(), somebody_is(&["wrote"], "somebody writes"), everybody_is_done()])
}

/// Leases, right and wrong, and where no lease is safe.
pub fn scenarios() -> Vec<Scenario> {
    let fenced = "lease with a fencing number";
    let plain = "lease, nothing goes wrong";
    // At the node of the lease something was stored before.
    let apart = HashTable::seed(2).placed(LEASE, 0).placed(RECORD, 1).with("lease of old", "somebody");
    let mut scenarios = vec![
        world(
            plain,
            "Two clients want the lease. PUT grants it to one, and to the other after its release.",
            Way::Right,
        )
        .properties([at_most_one_believer(), no_former_holder_writes(), no_holder_is_refused()]),
        world(
            "lease alone",
            "The holder is paused, its lease expires and the next client gets it. Both believe that they hold it.",
            Way::Right,
        )
        .key_expiries(1)
        .property(at_most_one_believer())
        .expect_violation("at most one client believes it holds the lock")
        .kept_within_bounds_of(plain),
        world(
            fenced,
            "The record compares fencing tokens, so it rejects a former holder once a later one has written.",
            Way::Right,
        )
        .key_expiries(1)
        .properties([
            no_former_holder_writes(),
            no_holder_is_refused(),
            somebody_is(&["refused"], "a late write is refused"),
        ]),
        world(
            "lease without a fencing number",
            "The holder is paused before its write and its lease expires. The next holder writes, and then the old \
             holder's write arrives.",
            Way::Unfenced,
        )
        .key_expiries(1)
        .property(no_former_holder_writes())
        .expect_violation(OVERTAKEN)
        .fixed_by(fenced),
        world(
            "lease, number drawn after the grant",
            "A former holder gets its fencing token after its lease has expired, so its token is higher than the \
             current holder's.",
            Way::DrawnLate,
        )
        .key_expiries(1)
        .property(no_holder_is_refused())
        .expect_violation(REFUSED)
        .fixed_by(fenced),
        world(
            "lease, answers are lost",
            "Requests and replies are lost, delayed or duplicated. A client without a reply checks who owns the \
             lease. A lease that its owner does not know about has to expire.",
            Way::Right,
        )
        .timeouts(1)
        .duplicates(1)
        .key_expiries(1)
        .properties([no_former_holder_writes(), no_holder_is_refused()]),
        world(
            "lease, its node starts again",
            "The lease's node restarts and its versions reset, so the current holder has a lower token than the \
             former one.",
            Way::Right,
        )
        .hash_table(apart)
        .node_restarts(1)
        .property(no_holder_is_refused())
        .expect_violation(REFUSED)
        .kept_within_bounds_of(fenced),
        world(
            "lease while rings differ",
            "The lease's node fails, and each client rehashes when it learns of that. Both get the lease, on \
             different nodes.",
            Way::Right,
        )
        .hash_table(HashTable::seed(2).placed("", 0).rehashing())
        .node_losses(1)
        .node_returns(1)
        .property(at_most_one_believer())
        .expect_violation("at most one client believes it holds the lock")
        .kept_within_bounds_of(plain),
    ];
    let kept = "Redlock, all clocks keep time";
    scenarios.push(redlocks(kept, "A client holds the lock if it gets the lease on two of three servers."));
    scenarios.push(
        redlocks(
            "Redlock, a clock jumps",
            "One server's clock jumps and its lease expires at once, so a second client also gets two of three.",
        )
        .key_expiries(1)
        .expect_violation("at most one client believes it holds the lock")
        .kept_within_bounds_of(kept),
    );
    scenarios
}
