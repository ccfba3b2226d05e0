//! Checks `src/counter.rs`.

use overtake::data::DataEnvironment;
use overtake::{Context, Property, Scenario, property};
use your_recipe::counter::{add_one, add_one_blindly};

/// Three clients add one each.
pub fn scenario() -> Scenario {
    counting("counter").clients(3, |ctx: Context| async move { add_one(&ctx.hash_table()).await })
}

/// The same with the program that loses updates.
pub fn lost_update() -> Scenario {
    counting("lost update").clients(3, |ctx: Context| async move { add_one_blindly(&ctx.hash_table()).await })
}

fn counting(name: &str) -> Scenario {
    let counts = Property::at_rest("each addition counts", "", |view| match view.item("count") {
        Some(count) if count == 3.into() => Ok(()),
        count => Err(format!("three have added one, and the count is {}", count.unwrap_or_default())),
    });
    overtake::scenario(name).hash_table([("count", 0)]).properties([counts, property::everybody_is_done()])
}
