//! The five "Spot the problem" snippets from Marco Schumacher's talk "Race conditions in distributed systems": as
//! written, with their mistakes, and fixed.

mod amount;
mod close_payments;
mod insert_or_update;
mod legacy_users;

use std::error::Error;

use overtake_recipes::DataEnvironment;
use overtake_recipes::client::stores::documents::{Op, eq};
use overtake_recipes::client::stores::{DocumentsClient as _, doc};
use overtake_sim::program::Context;
use overtake_sim::stores::Documents;

use super::{somebody_is_told, sum, tell};
use crate::properties::*;
use crate::{Scenario, scenario};

const SOURCE: &str = "Race conditions in distributed systems: spot the problem";
const COUNTS: &str = "every addition counts once";
const FAILS: &str = "no program fails";
/// The baskets' items: `{guid, itemId, amount}`.
const ITEMS: &str = "basketItems";
/// The guid of the item.
const GUID: &str = "g";
/// The item.
const ITEM: &str = "i";

/// What the customer is told: that it was added, or not; or what the language throws.
type Told = Result<bool, Box<dyn Error>>;

/// The scenarios of this module.
pub fn scenarios() -> Vec<Scenario> {
    [amount::scenarios(), insert_or_update::scenarios(), legacy_users::scenarios(), close_payments::scenarios()]
        .concat()
}

/// A world whose store holds one item of amount 1.
fn with_item() -> Documents {
    Documents::new().with(ITEMS, doc([("guid", GUID.into()), ("itemId", ITEM.into()), ("amount", 1.into())]))
}

fn world(documents: Documents) -> Scenario {
    scenario("").source(SOURCE).documents(documents).property(everybody_is_done())
}

/// Two customers who do the same.
fn two_customers(
    documents: Documents,
    program: impl AsyncFn(&Context) -> Told + Copy + Send + Sync + 'static,
) -> Scenario {
    world(documents)
        .clients(2, move |ctx: Context| async move { tell(&ctx, program(&ctx).await) })
        .property(somebody_is_told())
}

/// A customer who adds one, while another takes the item away.
fn beside_a_delete(program: impl AsyncFn(&Context) -> Told + Copy + Send + Sync + 'static) -> Scenario {
    world(with_item())
        .client("adds", move |ctx: Context| async move { tell(&ctx, program(&ctx).await) })
        .client("deletes", |ctx: Context| async move {
            let row = ctx.documents().run(ITEMS, Op::FindAndDelete(eq("guid", GUID), None)).await?.document();
            if let Some(row) = row {
                ctx.mark_with("took", &row.int("amount").to_string());
            }
            Ok::<(), Box<dyn Error>>(())
        })
        .properties([every_addition_counts(1), somebody_is_told()])
}

/// The amounts of all rows, and what was in the row that was taken away, come to what the customers were told.
fn every_addition_counts(initial: i64) -> Property {
    ledger(COUNTS, SOURCE, initial, |view| {
        sum(view, ITEMS, "amount") + view.clients().map(|client| number(&client, "took")).sum::<i64>()
    })
    .even_without(&["unknown", "took"])
}
