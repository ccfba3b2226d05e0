//! Snippet 5: find the open payments, then close them by force.

use overtake_recipes::StoreError;
use overtake_recipes::client::stores::documents::{Change, and, ne, one_of, set};
use overtake_recipes::client::stores::{Filter, Value};
use overtake_sim::stores::documents::NOW;

use super::*;

const PAYMENTS: &str = "payments";
const EITHER: &str = "a payment is paid or closed by force";
const CLOCK: &str = "payments are closed at the server's time";
const CLOSED: &str = "no payment stays open";

/// Open.
fn is_null() -> Filter {
    eq("completedOn", Value::Null)
}

/// `{ $set:{ wasForceClosed: true }, $currentDate: { completedOn: true } }`
fn closed() -> Vec<Change> {
    vec![set("wasForceClosed", true), Change::CurrentDate("completedOn".into())]
}

/// How the open payments are closed.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Closes {
    AsWritten,
    StaleList,
    ClientsClock,
    TalksRepair,
    OnlyOne,
    Once,
    Repaired,
}

async fn closes(ctx: &Context, how: Closes) -> Result<(), StoreError> {
    let docs = ctx.documents();
    match how {
        // const openPayments = payments.find({ completedOn: { $ne: null } });
        // payments.update({ guid: { $in: openPayments.map(x => x.guid) } }, { $set:{ completedOn: now, wasForceClosed: true } });
        Closes::AsWritten | Closes::StaleList => {
            let filter = if how == Closes::AsWritten { ne("completedOn", Value::Null) } else { is_null() };
            let open = docs.find(PAYMENTS, filter).await?;
            let listed = one_of("guid", open.iter().map(|payment| payment.text("guid")));
            docs.update_many(PAYMENTS, listed, closed()).await.map(drop)
        }
        Closes::ClientsClock => {
            let now = vec![set("wasForceClosed", true), set("completedOn", Value::Date(NOW - 1))];
            docs.update_many(PAYMENTS, is_null(), now).await.map(drop)
        }
        // payments.update({ completedOn: { $ne: null }, { $set:{ wasForceClosed: true }, $currentDate: { completedOn: true } });
        Closes::TalksRepair => docs.update_one(PAYMENTS, ne("completedOn", Value::Null), closed()).await.map(drop),
        Closes::OnlyOne => docs.update_one(PAYMENTS, is_null(), closed()).await.map(drop),
        Closes::Once | Closes::Repaired => loop {
            match docs.update_many(PAYMENTS, is_null(), closed()).await {
                // What is closed does not match any more, so it can go again.
                Err(StoreError::HalfDone | StoreError::Unavailable | StoreError::Unknown)
                    if how == Closes::Repaired => {}
                Err(StoreError::HalfDone | StoreError::Unavailable | StoreError::Unknown) => return Ok(()),
                other => return other.map(drop),
            }
        },
    }
}

/// Payments p and r are open, q is paid. The customer pays p meanwhile, and looks whether it is open, or not. The server may stop half-way.
fn world_of(name: &str, about: &str, how: Closes, looks: bool) -> Scenario {
    let payment = |guid: &str, on: Value| {
        let paid = on != Value::Null;
        doc([("guid", guid.into()), ("completedOn", on), ("paid", paid.into())])
    };
    let payments = Documents::new()
        .with(PAYMENTS, payment("p", Value::Null))
        .with(PAYMENTS, payment("q", Value::Date(1)))
        .with(PAYMENTS, payment("r", Value::Null));
    world(payments)
        .called(name)
        .about(about)
        .client("closes", move |ctx: Context| async move { closes(&ctx, how).await })
        .client("pays", move |ctx: Context| async move {
            let paid = vec![set("completedOn", Value::Date(NOW)), set("paid", true)];
            let filter = if looks { and([eq("guid", "p"), is_null()]) } else { eq("guid", "p") };
            tell(&ctx, ctx.documents().update_one(PAYMENTS, filter, paid).await.map(|result| result.matched > 0))
        })
        .node_losses(1)
        .properties([
            Property::always(EITHER, SOURCE, |view| {
                let is = |payment: &Value, field| payment.at(field).is_some_and(Value::is_true);
                match view.documents(PAYMENTS).iter().any(|p| is(p, "paid") && is(p, "wasForceClosed")) {
                    true => Err("a payment is paid, and was closed by force".into()),
                    false => Ok(()),
                }
            }),
            Property::always(CLOCK, SOURCE, |view| {
                let forced = |payment: &&Value| payment.at("wasForceClosed").is_some_and(Value::is_true);
                match view
                    .documents(PAYMENTS)
                    .iter()
                    .filter(forced)
                    .all(|p| matches!(p.at("completedOn"), Some(Value::Date(NOW..))))
                {
                    true => Ok(()),
                    false => Err("a payment was closed at a time that is not the server's".into()),
                }
            }),
            Property::at_rest(CLOSED, SOURCE, |view| {
                match view.documents(PAYMENTS).iter().filter(|p| p.at("completedOn") == Some(&Value::Null)).count() {
                    0 => Ok(()),
                    open => Err(format!("payments that are still open: {open}")),
                }
            }),
            somebody_is_told(),
        ])
}

pub(super) fn scenarios() -> Vec<Scenario> {
    let repaired = "close payments in one update";
    let wrong = |name: &str, violated, how, about: &str| {
        world_of(name, about, how, true).expect_violation(violated).fixed_by(repaired)
    };
    vec![
        wrong(
            "close payments, the filter inverted",
            EITHER,
            Closes::AsWritten,
            "The filter selects what is completed: a paid payment is closed by force. (The find is awaited here, unlike on the slide.)",
        ),
        wrong(
            "close payments, listed before",
            EITHER,
            Closes::StaleList,
            "The open payments are listed, then closed by their guids. A customer pays in between.",
        ),
        wrong(
            "close payments, by the client's clock",
            CLOCK,
            Closes::ClientsClock,
            "The closing time comes from the client's clock, which differs from the server's.",
        ),
        wrong(
            "close payments, the talk's repair",
            EITHER,
            Closes::TalksRepair,
            "The fix from Marco Schumacher's talk “Race conditions in distributed systems” puts condition and effect \
             into one update and uses the server's clock, but keeps the inverted filter.",
        ),
        wrong(
            "close payments, one only",
            CLOSED,
            Closes::OnlyOne,
            "An update without the multi option changes only one document.",
        ),
        wrong(
            "close payments, stopped half-way",
            CLOSED,
            Closes::Once,
            "The server stops after one of two payments: an update of many is not atomic.",
        ),
        world_of(
            "close payments, paid without a look",
            "The payments are closed correctly, but paying filters on the guid alone and completes a closed payment.",
            Closes::Repaired,
            false,
        )
        .expect_violation(EITHER)
        .fixed_by(repaired),
        world_of(
            repaired,
            "Each payment is closed on condition that it is open at that moment. When the server stops half-way the update is sent again.",
            Closes::Repaired,
            true,
        ),
    ]
}
