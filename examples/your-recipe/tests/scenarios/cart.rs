//! Checks `src/cart.rs`.

use overtake::data::{DataEnvironment, StoreError, doc};
use overtake::{Context, Property, Scenario, property};
use your_recipe::cart::put_in;

async fn shops(ctx: Context) -> Result<(), StoreError> {
    match put_in(&ctx.documents(), "apple").await? {
        true => ctx.mark("served"),
        false => ctx.mark("refused"),
    }
    Ok(())
}

/// Three clients want one item each.
pub fn scenario() -> Scenario {
    let fits = Property::always("the cart holds two at most, and counts them", "", |view| {
        let cart = view.document("carts", "cart").unwrap_or_default();
        let items = cart.at("items").map_or(0, |items| items.strings().len());
        if items <= 2 && cart.int("count") == items as i64 { Ok(()) } else { Err(format!("the cart is {cart}")) }
    });
    overtake::scenario("cart")
        .documents([("carts", doc([("_id", "cart".into()), ("count", 0.into())]))])
        .clients(3, shops)
        .properties([fits, property::somebody_is(&["refused"], "somebody is refused"), property::everybody_is_done()])
}
