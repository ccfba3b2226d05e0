//! Two clients lock the same rows in different orders, and deadlock. Or one client deadlocks with itself: it holds a
//! row, and calls code that locks the same row again.
//!
//! All clients must lock in the same order, and code that is called under a lock must know that the lock is held.

use super::prelude::*;

/// The bug, with its reports and scenarios.
pub static BUG: Bug = Bug {
    root_cause: "locks in a circle",
    class: Class::Hang,
    reports: &[
        github!("django-oscar", "django-oscar", 4594, "two orders lock the stock of their lines in different order"),
        github!("antiwork", "gumroad", 4766, "two requests of one cart change its rows in different order"),
        github!("shopware", "shopware", 11716, "a request is refused by the lock that it holds itself"),
    ],
    shown_by: Evidence::Own(scenarios),
};

#[derive(Clone, Copy, Debug, PartialEq)]
enum Way {
    AsTheyCome,
    SortedButLockedAgain,
    Sorted,
}

async fn order(ctx: Context, mut goods: [&'static str; 2], way: Way) -> Ended {
    if way != Way::AsTheyCome {
        goods.sort_unstable();
    }
    let order = ctx.transaction(Isolation::ReadCommitted).await?;
    for name in goods {
        order.run("stock", Op::FindForUpdate(by_id(name))).await?;
    }
    if way == Way::SortedButLockedAgain {
        ctx.transaction(Isolation::ReadCommitted).await?.run("stock", Op::FindForUpdate(by_id(goods[0]))).await?;
    }
    order.commit().await?;
    ctx.mark("ordered");
    Ok(())
}

fn scenarios() -> Vec<Scenario> {
    const NONE: &str = "no cycle of waits";
    let world = |way| {
        let stock = |name: &str| doc([("_id", name.into())]);
        scenario("")
            .about(
                "Two orders lock the stock of the same two products. They deadlock if they lock in different orders.",
            )
            .documents(Documents::new().with("stock", stock("apples")).with("stock", stock("pears")))
            .client("first", move |ctx| order(ctx, ["apples", "pears"], way))
            .client("second", move |ctx| order(ctx, ["pears", "apples"], way))
            .properties([no_cycle_of_waits(), somebody_is(&["ordered"], "somebody orders"), everybody_is_done()])
    };
    vec![
        BUG.faulty(NONE, world(Way::AsTheyCome)),
        BUG.tempting("one order, and a call that locks again", NONE, world(Way::SortedButLockedAgain)),
        BUG.repaired(world(Way::Sorted)),
    ]
}
