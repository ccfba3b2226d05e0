//! Searches that show the results of an outdated input.

use std::pin::pin;
use std::time::Duration;

use futures_util::future::{AbortHandle, Either, select};
use overtake_recipes::Environment;
use overtake_recipes::data::search::{BETWEEN_INPUTS, Screen, look_up};
use overtake_sim::program::Context;

/// Shows whichever reply arrives: mozilla/sumo#707. With `cancels`, an input cancels the previous query, which is too
/// late for a reply that is already queued: ava/use-http#302.
pub async fn last_arrival(ctx: &Context, screen: &impl Screen, inputs: &'static [&'static str], cancels: bool) {
    let mut before: Option<AbortHandle> = None;
    for text in inputs {
        ctx.sleep(BETWEEN_INPUTS).await;
        if let Some(before) = before.take().filter(|_| cancels) {
            before.abort();
        }
        screen.typed(text);
        before = Some(look_up(ctx, screen, text, || true));
    }
}

/// Debounces the input, and assumes that this orders the replies. The race becomes rarer, but a query in flight can
/// still be overtaken.
pub async fn debounce(ctx: &Context, screen: &impl Screen, inputs: &'static [&'static str]) {
    ctx.sleep(BETWEEN_INPUTS).await;
    for (number, text) in inputs.iter().enumerate() {
        screen.typed(text);
        if number + 1 == inputs.len() {
            look_up(ctx, screen, text, || true);
            break;
        }
        let mut next = pin!(ctx.sleep(BETWEEN_INPUTS));
        if let Either::Right(_) = select(&mut next, pin!(ctx.sleep(Duration::from_millis(300)))).await {
            look_up(ctx, screen, text, || true);
            next.await;
        }
    }
}
