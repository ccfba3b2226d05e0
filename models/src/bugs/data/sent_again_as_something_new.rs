//! A call gets no reply, so the client or its library sends it again. The first call has also arrived, and both take
//! effect.
//!
//! A call that is not idempotent needs an id by which the server recognises a retry. The client must keep the id
//! exactly as long as the outcome is unknown: after a definite rejection, the same id would be rejected forever.

use super::prelude::*;

/// The bug, with its reports and scenarios.
pub static BUG: Bug = Bug {
    root_cause: "sent again as something new",
    class: Class::Duplicate,
    reports: &[
        github!("medusajs", "medusa", 16292, "the second attempt to take money has another idempotency key"),
        github!("redis", "redis-py", 261, "a timeout, and the library sends the increment again"),
        github!("redis", "jedis", 3187, "a timeout, and the library sends the command again"),
        github!("redis", "redis-rb", 668, "a timeout, and the library sends the command again"),
        github!("etcd-io", "jetcd", 1444, "a write is repeated in the background, over a later one"),
        github!("etcd-io", "etcd", 18424, "a write is repeated in the background, over a later one"),
        github!("etcd-io", "etcd", 14890, "a write is repeated in the background, over a later one"),
    ],
    shown_by: Evidence::Own(scenarios),
};

#[derive(Clone, Copy, Debug, PartialEq)]
enum Key {
    New,
    Same,
    SameWhileUnknown,
}

/// Takes the money in up to three attempts. The bank answers each idempotency key once and for all; it may decline at
/// first.
async fn pay(ctx: Context, way: Key) -> Ended {
    let declines = ctx.choose(2).await == 1;
    let mut key = 1;
    for attempt in 1..=3 {
        let answer = if attempt == 1 && declines { "declined" } else { "paid" };
        let first = vec![Change::SetOnInsert("answer".into(), answer.into())];
        let call = Op::FindAndModify(by_id(&format!("key {key}")), None, first, Returning::After, true);
        let declined = match ctx.documents().run("bank", call).await.map(|answer| answer.document().unwrap_or_default())
        {
            Ok(answer) if answer.text("answer") == "paid" => {
                ctx.mark("paid");
                return Ok(());
            }
            Ok(_) => true,
            Err(StoreError::Unknown) => false,
            Err(error) => return Err(error),
        };
        if way == Key::New || way == Key::SameWhileUnknown && declined {
            key += 1;
        }
    }
    Ok(())
}

fn payments(view: &View<'_>) -> usize {
    view.documents("bank").iter().filter(|call| call.text("answer") == "paid").count()
}

fn scenarios() -> Vec<Scenario> {
    const ONCE: &str = "money is taken at most once";
    const PAID: &str = "a good card pays in the end";
    let world = |way| {
        scenario("")
            .about(
                "A shop charges through a bank, which may decline at first. A reply may be lost, and the shop \
                 retries.",
            )
            .documents(Documents::new())
            .client("shop", move |ctx| pay(ctx, way))
            .timeouts(1)
            .properties([
                BUG.always(ONCE, |view| ensure(payments(view) <= 1, || "one order is paid twice".into())),
                BUG.at_rest(PAID, |view| {
                    ensure(payments(view) > 0, || "every attempt is told of the first refusal".into())
                }),
                somebody_is(&["paid"], "somebody pays"),
                everybody_is_done(),
            ])
    };
    vec![
        BUG.faulty(ONCE, world(Key::New)),
        BUG.tempting("always the same key", PAID, world(Key::Same)),
        BUG.repaired(world(Key::SameWhileUnknown)),
    ]
}
