//! A client checks a condition in one step and acts on it in another. Two clients pass the check together: the last
//! item is sold twice, a coupon pays for two orders, or two writes with the same etag succeed.
//!
//! The condition must be part of the write, and only the client whose write took effect may continue. A transaction at
//! the usual isolation level does not help, because both clients read before either writes.

use super::prelude::*;

/// The bug, with its reports and scenarios.
pub static BUG: Bug = Bug {
    root_cause: "check and write in two steps",
    class: Class::StaleCheck,
    reports: &[
        github!("macrozheng", "mall", 1003, "one coupon pays for several orders"),
        github!("saleor", "saleor", 543, "checkouts allocate more stock than there is"),
        github!("saleor", "saleor", 544, "a voucher is used more often than its limit allows"),
        github!("Azuriom", "Plugin-Shop", 285, "a gift card is spent twice"),
        github!("shopware", "shopware", 11245, "a code for one use is accepted in several carts"),
        github!("vendurehq", "vendure", 4930, "stock is checked when ordered, and allocated when paid")
            .disputed("its repair gives a paid order less than was paid for when stock has run out"),
        github!("nightscout", "nocturne", 326, "a refresh token gets two successors, and one is taken for stolen"),
        github!("GluuFederation", "oxAuth", 1909, "a refresh token works twice: nobody asks if the delete deleted"),
        github!("Automattic", "woocommerce-payments", 3520, "redirect and webhook both complete a payment"),
        github!("rails", "rails", 14735, "two deletions of one record both lower the counter"),
        github!("JavaScriptSolidServer", "JavaScriptSolidServer", 600, "etags are compared before the write"),
        github!("MassTransit", "MassTransit", 1096, "a saga's version is compared by the client"),
        github!("memcached", "memcached", 469, "delete looks up, then unlinks: an item incremented in between stays"),
        github!("ServiceStack", "ServiceStack.Redis", 215, "an attempt to lock writes first and compares afterwards"),
    ],
    shown_by: Evidence::Own(scenarios),
};

#[derive(Clone, Copy, Debug, PartialEq)]
enum Way {
    ChecksFirst,
    InATransaction,
    ChecksInTheWrite,
}

async fn redeem(ctx: &Context, store: &impl DocumentsClient, way: Way) -> Ended {
    let unused = and([by_id("coupon"), eq("used", false)]);
    if store.find_one("coupons", unused.clone()).await?.is_some() {
        let which = if way == Way::ChecksInTheWrite { unused } else { by_id("coupon") };
        if store.update_one("coupons", which, vec![set("used", true)]).await?.matched > 0 {
            store.insert("orders", doc([("coupon", "coupon".into())])).await?;
            return Ok(());
        }
    }
    ctx.mark("refused");
    Ok(())
}

async fn order(ctx: Context, way: Way) -> Ended {
    if way != Way::InATransaction {
        return redeem(&ctx, &ctx.documents(), way).await;
    }
    let transaction = ctx.transaction(Isolation::ReadCommitted).await?;
    redeem(&ctx, &*transaction, way).await?;
    transaction.commit().await
}

fn scenarios() -> Vec<Scenario> {
    const ONE: &str = "a coupon pays for one order";
    let world = |way| {
        scenario("")
            .about("Two customers order with the same coupon, which may be used once.")
            .documents(Documents::new().with("coupons", doc([("_id", "coupon".into()), ("used", false.into())])))
            .clients(2, move |ctx| order(ctx, way))
            .properties([
                BUG.always(ONE, |view| {
                    let orders = view.documents("orders").len();
                    ensure(orders <= 1, || format!("{orders} orders were paid with one coupon"))
                }),
                somebody_is(&["refused"], "somebody is refused"),
                everybody_is_done(),
            ])
    };
    vec![
        BUG.faulty(ONE, world(Way::ChecksFirst)),
        BUG.tempting("a transaction", ONE, world(Way::InATransaction)),
        BUG.repaired(world(Way::ChecksInTheWrite)),
    ]
}
