//! A notification is sent once, and arrives before the record that it refers to exists. The handler acknowledges it
//! anyway and no client checks again, so an order stays unpaid or a list stays stale.
//!
//! The client that creates the record must read the current state itself, after creating it. Reading before leaves the
//! same race.

use super::prelude::*;

/// The bug, with its reports and scenarios.
pub static BUG: Bug = Bug {
    root_cause: "only notice used up",
    class: Class::Hang,
    reports: &[
        github!("duncanmcclean", "statamic-cargo", 190, "the webhook of a payment comes before the order exists"),
        github!("macro-inc", "macro", 4604, "an update cancels all requests, and with them a list's only refresh"),
        github!("memcached", "memcached", 1067, "an item is stale, and the only right to refresh it is used up"),
    ],
    shown_by: Evidence::Own(scenarios),
};

#[derive(Clone, Copy, Debug, PartialEq)]
enum Looks {
    Never,
    Before,
    After,
}

/// The payment is confirmed, and the shop's handler is told.
async fn payment(ctx: Context) -> Ended {
    change(&ctx, "payments", by_id("p"), [set("confirmed", true)]).await?;
    if !change(&ctx, "orders", by_id("o"), [set("status", "paid")]).await? {
        ctx.mark("finds no order");
    }
    Ok(())
}

/// The customer comes back from the payment page.
async fn customer(ctx: Context, looks: Looks) -> Ended {
    let is_paid = async || read(&ctx, "payments", "p").await.map(|payment| payment.at("confirmed").is_some());
    let status = if looks == Looks::Before && is_paid().await? { "paid" } else { "pending" };
    ctx.documents().insert("orders", doc([("_id", "o".into()), ("status", status.into())])).await?;
    if looks == Looks::After && is_paid().await? {
        change(&ctx, "orders", by_id("o"), [set("status", "paid")]).await?;
    }
    Ok(())
}

fn scenarios() -> Vec<Scenario> {
    const PAID: &str = "a paid order is not pending for good";
    let world = |looks| {
        scenario("")
            .about("A customer pays and comes back to the shop, which then creates the order. The payment is announced once.")
            .documents(Documents::new().with("payments", doc([("_id", "p".into())])))
            .client("payment", payment)
            .client("customer", move |ctx| customer(ctx, looks))
            .properties([
                BUG.at_rest(PAID, |view| {
                    let status = row(view, "orders", "o").text("status").to_owned();
                    ensure(status == "paid", || format!("the payment is confirmed, and the order is {status}"))
                }),
                somebody_is(&["finds no order"], "the notice comes before the order"),
                everybody_is_done(),
            ])
    };
    vec![
        BUG.faulty(PAID, world(Looks::Never)),
        BUG.tempting("look before the order is created", PAID, world(Looks::Before)),
        BUG.repaired(world(Looks::After)),
    ]
}
