//! Snippet 3: find by the item, then update or insert.

use overtake_recipes::Environment;
use overtake_recipes::client::stores::documents::{inc, set_on_insert};

use super::*;

const ONE_ROW: &str = "one row an item";
const WHOLE: &str = "every row has its item";

/// ```js
/// const basketItem = await basketItems.find({ itemId });
/// if (basketItem) {
///   await basketItems.update({ guid: item.guid}, { amount: item.amount + 1 });
/// } else {
///   await basketItems.insert({ guid: genGuid(), itemId, amount: 1 });
/// }
/// ```
/// With `item` read as `basketItem`. An `update` without an operator replaces the document.
async fn third(ctx: &Context) -> Told {
    let docs = ctx.documents();
    match docs.find_one(ITEMS, eq("itemId", ITEM)).await? {
        Some(item) => {
            let plain = doc([("amount", (item.int("amount") + 1).into())]);
            docs.run(ITEMS, Op::LegacyUpdate(eq("guid", item.text("guid")), plain, false)).await?;
        }
        None => {
            let row = doc([("guid", ctx.unique_id().into()), ("itemId", ITEM.into()), ("amount", 1.into())]);
            docs.insert(ITEMS, row).await?;
        }
    }
    Ok(true)
}

/// The talk's repair, but for its collection, which it calls `basketitems`:
///
/// ```js
/// update({ itemId }, { $inc: { amount: 1 }, $setOnInsert: { guid: genGuid() } }, { upsert: true })
/// ```
async fn upsert(ctx: &Context) -> Told {
    let changes = vec![inc("amount", 1), set_on_insert("guid", ctx.unique_id())];
    ctx.documents().upsert_one(ITEMS, eq("itemId", ITEM), changes).await?;
    Ok(true)
}

/// Two customers, in a store with or without the unique index that the upsert needs.
fn customers(
    documents: Documents,
    index: bool,
    program: impl AsyncFn(&Context) -> Told + Copy + Send + Sync + 'static,
) -> Scenario {
    let documents = if index { documents.unique(ITEMS, &["itemId"]) } else { documents };
    two_customers(documents, program).properties([
        no_duplicates(ONE_ROW, SOURCE, ITEMS, &["itemId"]),
        Property::always(WHOLE, SOURCE, |view| {
            let lost =
                view.documents(ITEMS).iter().any(|row| row.text("itemId").is_empty() || row.text("guid").is_empty());
            if lost { Err("a row has neither guid nor itemId".into()) } else { Ok(()) }
        }),
    ])
}

pub(super) fn scenarios() -> Vec<Scenario> {
    let repaired = "upsert with a unique index";
    vec![
        customers(Documents::new(), false, async |ctx| third(ctx).await)
            .called("find by the item, then insert")
            .about("Two customers put the same item into an empty basket. Both find nothing, both insert.")
            .expect_violation(ONE_ROW)
            .fixed_by(repaired),
        customers(with_item(), false, async |ctx| third(ctx).await)
            .called("find, then update without an operator")
            .about(
                "The row exists and the update has no operator, so the plain document replaces the row and drops guid \
                 and itemId.",
            )
            .expect_violation(WHOLE)
            .fixed_by(repaired),
        customers(Documents::new(), false, async |ctx| upsert(ctx).await)
            .called("upsert without a unique index")
            .about("An upsert queries and then inserts. Without a unique index, both may query before either inserts.")
            .expect_violation(ONE_ROW)
            .fixed_by(repaired),
        customers(Documents::new(), true, async |ctx| upsert(ctx).await)
            .called(repaired)
            .about(
                "Two upserts find nothing. One inserts; the unique index rejects the other, and the server retries \
                 it.",
            )
            .property(every_addition_counts(0)),
    ]
}
