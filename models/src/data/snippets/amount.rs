//! Snippets 1 and 2: an amount is read in one call and written in another.

use overtake_recipes::client::stores::documents::{eq, inc, set};
use overtake_recipes::client::stores::{Isolation, doc};

use super::*;
use crate::data::pair;

/// ```js
/// const basketItem = await basketItems.find({ guid });
/// basketItem.amount++;
/// await basketItems.replace({ guid }, basketItem);
/// ```
async fn first(ctx: &Context) -> Told {
    let found = ctx.documents().find_one(ITEMS, eq("guid", GUID)).await?;
    let mut item = found.ok_or("TypeError: cannot read properties of null")?;
    item.set("amount", item.int("amount") + 1);
    ctx.documents().replace_one(ITEMS, eq("guid", GUID), item).await?;
    Ok(true)
}

/// ```js
/// const basketItem = await basketItems.find({ guid });
/// await basketItems.update({ guid }, { $set: { amount: item.amount + 1 } });
/// ```
/// There is no `item`; `right_variable` reads `basketItem` instead.
async fn second(ctx: &Context, right_variable: bool) -> Told {
    let item = ctx.documents().find_one(ITEMS, eq("guid", GUID)).await?;
    let item = item.filter(|_| right_variable).ok_or("ReferenceError: item is not defined")?;
    let more = vec![set("amount", item.int("amount") + 1)];
    ctx.documents().update_one(ITEMS, eq("guid", GUID), more).await?;
    Ok(true)
}

/// The talk's repair of both: `update({ guid }, { $inc: { amount: 1 } })`. Whether there was such an item is in the result.
async fn increment(ctx: &Context) -> Told {
    Ok(ctx.documents().update_one(ITEMS, eq("guid", GUID), vec![inc("amount", 1)]).await?.matched > 0)
}

/// The same, and the customer is told that it was added, whatever the result.
async fn increment_unseen(ctx: &Context) -> Told {
    increment(ctx).await.map(|_| true)
}

/// The basket's total is another document, changed by a call of its own or in the same transaction.
fn total(repaired: bool) -> Scenario {
    const TOTALS: &str = "totals";
    world(with_item().with(TOTALS, doc([("total", 1.into())])))
        .crashes(1)
        .client("adds", move |ctx: Context| async move {
            if repaired {
                let transaction = ctx.transaction(Isolation::ReadCommitted).await?;
                transaction.update_one(ITEMS, eq("guid", GUID), vec![inc("amount", 1)]).await?;
                transaction.update_one(TOTALS, eq("_id", 1), vec![inc("total", 1)]).await?;
                transaction.commit().await?;
            } else {
                increment(&ctx).await?;
                ctx.documents().update_one(TOTALS, eq("_id", 1), vec![inc("total", 1)]).await?;
            }
            tell(&ctx, Told::Ok(true))
        })
        .property(Property::at_rest("the total fits the items", SOURCE, |view| {
            let (items, total) = (sum(view, ITEMS, "amount"), sum(view, TOTALS, "total"));
            if items == total { Ok(()) } else { Err(format!("the items come to {items}, the total is {total}")) }
        }))
        .property(somebody_is_told())
}

pub(super) fn scenarios() -> Vec<Scenario> {
    let repaired = "find, add one, replace, repaired";
    let deleted = "$inc while the item is deleted";
    [
        vec![
            two_customers(with_item(), async |ctx| first(ctx).await)
                .property(every_addition_counts(1))
                .called("find, add one, replace")
                .about(
                    "Two customers add one to the same item: each reads the amount, adds one and writes the whole item back. Both read 1, both \
                     write 2: a lost update.",
                )
                .expect_violation(COUNTS)
                .fixed_by(repaired),
            two_customers(with_item(), async |ctx| increment(ctx).await)
                .property(every_addition_counts(1))
                .called(repaired)
                .about("Two customers add one by $inc, which reads and writes in one step."),
            two_customers(with_item(), async |ctx| second(ctx, false).await)
                .property(every_addition_counts(1))
                .called("find, then $set from the wrong variable")
                .about("The document is stored in basketItem, but the code reads item, which is undefined.")
                .expect_violation(FAILS)
                .fixed_by(repaired),
            two_customers(with_item(), async |ctx| second(ctx, true).await)
                .property(every_addition_counts(1))
                .called("find, then $set")
                .about("With the right variable the amount is still read in one call and set in another: both read 1, both set 2.")
                .expect_violation(COUNTS)
                .fixed_by(repaired),
            beside_a_delete(async |ctx| first(ctx).await)
                .called("find, add one, replace while the item is deleted")
                .about("The item may be deleted before the find, which raises a TypeError, or before the replace, \
                     which goes unnoticed.")
                .expect_violation(FAILS)
                .fixed_by(deleted),
            beside_a_delete(async |ctx| increment_unseen(ctx).await)
                .called("$inc while the item is deleted, its result ignored")
                .about("The item may be deleted: then nothing matches, nothing is added, and the customer is told that it was.")
                .expect_violation(COUNTS)
                .fixed_by(deleted),
            beside_a_delete(async |ctx| increment(ctx).await)
                .called(deleted)
                .about("The item may be deleted: then nothing matches, and the customer is told so."),
        ],
        pair(
            "$inc and a total elsewhere",
            "the total fits the items",
            "The $inc is atomic for the item. The total of the basket is another document, and the process dies in between.",
            total,
        ),
    ]
    .concat()
}
