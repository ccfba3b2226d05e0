//! A client reads a value, changes it in memory and writes all of it back, which loses other clients' updates in
//! between. A request that changed nothing does the same damage if it saves its session at the end.
//!
//! The write must be conditional on the version that was read, or be an operation that the store computes itself
//! (`$inc`, `$push`). A lock helps only if it is acquired before the read, and all clients use the same one.

use super::prelude::*;

/// The bug, with its reports and scenarios.
pub static BUG: Bug = Bug {
    root_cause: "whole value written back",
    class: Class::LostUpdate,
    reports: &[
        github!("shopware", "shopware", 8724, "of two items added to a cart at once, one is gone"),
        github!("Automattic", "mongoose", 2367, "of two payments into one account, one is gone"),
        github!("voxel51", "fiftyone", 3187, "a list field is saved as a whole, without the other's element"),
        github!("MongoEngine", "mongoengine", 1938, "a list field is saved as a whole, without the other's element"),
        github!("django", "django", 10252, "update_or_create saves all columns of a row it never locked"),
        github!("fushengqian", "fuint", 71, "points are sent to several friends, and deducted once"),
        github!("eugeneware", "levels", 1, "two merges into one key, and one survives"),
        github!("Netflix", "EVCache", 58, "the list of a user's keys misses some, which no flush reaches"),
        github!("woocommerce", "woocommerce", 11062, "a request for a missing image saves the old session"),
        github!("expressjs", "session", 383, "a saved session is saved again at the end, over a later one"),
        github!("bavix", "laravel-wallet", 124, "the balance is read before the lock is taken"),
        github!("OptimalBits", "bull", 347, "one job at a time, but for each priority: two change one record"),
    ],
    shown_by: Evidence::Own(scenarios),
};

#[derive(Clone, Copy, Debug)]
enum Way {
    Whole,
    LockedToSave,
    ByVersion,
}

async fn add_item(ctx: Context, way: Way) -> Ended {
    let item = ctx.unique_id();
    loop {
        let cart = read(&ctx, "carts", "cart").await?;
        let items = set("items", with(&cart, "items", &item));
        let saved = match way {
            Way::Whole => change(&ctx, "carts", by_id("cart"), [items]).await?,
            Way::LockedToSave => {
                let request = ctx.transaction(Isolation::ReadCommitted).await?;
                request.run("carts", Op::FindForUpdate(by_id("cart"))).await?;
                request.update_one("carts", by_id("cart"), vec![items]).await?;
                request.commit().await.map(|()| true)?
            }
            Way::ByVersion => {
                change(&ctx, "carts", at_version("cart", cart.int("version")), [items, inc("version", 1)]).await?
            }
        };
        if saved {
            ctx.mark_with("added", &item);
            return Ok(());
        }
    }
}

fn scenarios() -> Vec<Scenario> {
    let world = |way| {
        scenario("")
            .about("Two requests add an item each to one cart: both load it, add to it, and save it.")
            .documents(Documents::new().with("carts", doc([("_id", "cart".into()), ("version", 0.into())])))
            .clients(2, move |ctx| add_item(ctx, way))
            .properties([
                BUG.at_rest("what was added is there", |view| {
                    what_was_added_is_in(view, &row(view, "carts", "cart"), "items")
                }),
                everybody_ends(),
                everybody_is_done(),
            ])
    };
    vec![
        BUG.faulty("what was added is there", world(Way::Whole)),
        BUG.tempting("a lock for saving", "what was added is there", world(Way::LockedToSave)),
        BUG.repaired(world(Way::ByVersion)),
    ]
}
