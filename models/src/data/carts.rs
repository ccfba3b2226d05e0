//! Coupons, payments and points over several items, from the code base in Marco Schumacher's talk "Race conditions in
//! distributed systems".

use overtake_recipes::client::stores::documents::{Op, Response, and, eq, inc, set};
use overtake_recipes::client::stores::{DocumentsClient as _, Filter, Isolation, Returning, Value, doc};
use overtake_recipes::data::optimistic::{self, OptimisticError};
use overtake_recipes::{DataEnvironment, StoreError};
use overtake_sim::program::Context;

use super::{pair, somebody_is_told, sum, tell};
use crate::properties::*;
use crate::{Scenario, scenario};
use overtake_recipes::client::library::RetryPolicy;

const SOURCE: &str = "Race conditions in distributed systems: examples from our code base";
const CARTS: &str = "carts";
const CART: &str = "cart";

fn cart() -> Filter {
    eq("_id", CART)
}

/// A coupon is applied and the amount is changed at the same time.
fn coupon_and_amount(repaired: bool) -> Scenario {
    let changes = move |field: &'static str, value: Value| {
        move |ctx: Context| {
            let value = value.clone();
            async move {
                let change = async |mut cart: Value| {
                    cart.set(field, value.clone());
                    cart
                };
                if repaired {
                    optimistic::update(&ctx, CARTS, cart(), &RetryPolicy::forever(), 1, change).await?;
                } else {
                    let cart_before = ctx.documents().find_one(CARTS, cart()).await?.unwrap_or_default();
                    ctx.documents().replace_one(CARTS, cart(), change(cart_before).await).await?;
                }
                ctx.mark("saved");
                Ok::<(), OptimisticError>(())
            }
        }
    };
    scenario("")
        .source(SOURCE)
        .documents([(CARTS, doc([("_id", CART.into()), ("amount", 1.into()), ("version", 1.into())]))])
        .client("amount", changes("amount", 2.into()))
        .client("coupon", changes("coupon", "ten-percent".into()))
        .properties([
            Property::at_rest("coupon and amount are both in", SOURCE, |view| {
                let cart = view.document(CARTS, CART).unwrap_or_default();
                match (cart.text("coupon"), cart.int("amount")) {
                    ("", _) => Err("the coupon was applied, and is gone".into()),
                    (_, 2) => Ok(()),
                    _ => Err("the amount was raised, and is as before".into()),
                }
            }),
            somebody_is(&["saved"], "somebody saves"),
            everybody_is_done(),
        ])
}

/// How a payment is opened over what a cart is worth.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Opens {
    /// Reads the total, and opens the payment.
    AfterALook,
    /// Reads the total, and closes the cart.
    AfterClosing,
    /// Closes the cart, and takes its total from that call.
    ByOneCall,
}

/// A payment opens while an item is added, by somebody who looks whether the cart is closed, or not.
fn payment_opens(opens: Opens, looks: bool) -> Scenario {
    const PAYMENTS: &str = "payments";
    let open = || and([cart(), eq("payment", Value::Null)]);
    let closed = || vec![set("payment", "open")];
    scenario("")
        .source(SOURCE)
        .documents([(CARTS, doc([("_id", CART.into()), ("total", 10.into())]))])
        .client("pays", move |ctx: Context| async move {
            let docs = ctx.documents();
            let found = match opens {
                Opens::ByOneCall => docs.find_and_modify(CARTS, open(), closed(), Returning::After).await?,
                _ => docs.find_one(CARTS, open()).await?,
            };
            if opens == Opens::AfterClosing {
                docs.update_one(CARTS, open(), closed()).await?;
            }
            docs.insert(PAYMENTS, doc([("amount", found.unwrap_or_default().int("total").into())])).await?;
            ctx.mark("opened");
            Ok::<(), StoreError>(())
        })
        .client("adds", move |ctx: Context| async move {
            let filter = if looks { open() } else { cart() };
            tell(&ctx, ctx.documents().update_one(CARTS, filter, vec![inc("total", 5)]).await.map(|r| r.matched > 0))
        })
        .properties([
            Property::at_rest("the payment is what the cart is worth", SOURCE, |view| {
                match (view.documents(PAYMENTS).first(), sum(view, CARTS, "total")) {
                    (Some(payment), total) if payment.int("amount") != total => {
                        Err(format!("the payment is over {}, the cart is worth {total}", payment.int("amount")))
                    }
                    _ => Ok(()),
                }
            }),
            somebody_is(&["opened"], "a payment opens"),
            somebody_is_told(),
            everybody_is_done(),
        ])
}

/// One item of a cart, and not more, counts double. Each decision reads all items and writes one.
fn points(repaired: bool) -> Scenario {
    const ITEMS: &str = "items";
    let isolation = if repaired { Isolation::Serialisable } else { Isolation::Snapshot };
    let doubles = move |item: &'static str| {
        let attempt = async move |ctx: &Context| {
            let transaction = ctx.transaction(isolation).await?;
            if transaction.run(ITEMS, Op::Count(eq("double", true))).await.map(Response::count)? > 0 {
                return Ok(false);
            }
            transaction.update_one(ITEMS, eq("_id", item), vec![set("double", true)]).await?;
            transaction.commit().await.map(|()| true)
        };
        move |ctx: Context| async move {
            loop {
                match attempt(&ctx).await {
                    Err(StoreError::WriteConflict) => {}
                    doubled => return tell(&ctx, doubled),
                }
            }
        }
    };
    let item = |name: &str| (ITEMS, doc([("_id", name.into()), ("double", false.into())]));
    scenario("")
        .source(SOURCE)
        .documents([item("bread"), item("milk")])
        .client("bread", doubles("bread"))
        .client("milk", doubles("milk"))
        .properties([
            Property::always("at most one item counts double", SOURCE, |view| {
                match view.documents(ITEMS).iter().filter(|item| item.at("double").is_some_and(Value::is_true)).count()
                {
                    0 | 1 => Ok(()),
                    double => Err(format!("{double} items count double")),
                }
            }),
            somebody_is_told(),
            somebody_is(&["refused"], "an item does not count double"),
            everybody_is_done(),
        ])
}

/// The scenarios of this module.
pub fn scenarios() -> Vec<Scenario> {
    let worth = "the payment is what the cart is worth";
    let payment = |name: &str, about: &str, opens, looks| {
        let scenario = payment_opens(opens, looks).called(name).about(about);
        scenario.expect_violation(worth).fixed_by("items added while a payment opens, repaired")
    };
    [
        pair(
            "coupon and amount at the same time",
            "coupon and amount are both in",
            "One tab raises the amount, another applies a coupon. Each loads the cart, changes it and saves it whole.",
            coupon_and_amount,
        ),
        pair(
            "items added while a payment opens",
            worth,
            "A payment is opened for the total that was read, and an item is added in between. One call must both \
             close the cart and return its total, and adding an item must check that the cart is open.",
            |repaired| payment_opens(if repaired { Opens::ByOneCall } else { Opens::AfterALook }, repaired),
        ),
        vec![
            payment(
                "items added before the cart closes",
                "The cart is closed against additions, but the total is the one that was read before.",
                Opens::AfterClosing,
                true,
            ),
            payment(
                "items added to a closed cart",
                "The cart is closed correctly, but adding an item does not check that it is open.",
                Opens::ByOneCall,
                false,
            ),
        ],
        pair(
            "points over several items",
            "at most one item counts double",
            "At most one item of a cart may count double. Two transactions read all items and mark one each. Under \
             snapshot isolation both see no mark, write different rows and commit (write skew). A serialisable \
             transaction is aborted if anything that it read has changed.",
            points,
        ),
    ]
    .concat()
}
