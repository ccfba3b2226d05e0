//! Optimistic locking: the helper from Marco Schumacher's talk "Race conditions in distributed systems", its diagram,
//! and the bugs of similar helpers.

use std::cell::Cell;

use overtake_recipes::client::library::RetryPolicy;
use overtake_recipes::client::stores::documents::{and, eq, inc, set};
use overtake_recipes::client::stores::{DocumentsClient as _, Filter, Value, doc};
use overtake_recipes::data::optimistic::{self, OptimisticError};
use overtake_recipes::{DataEnvironment, Environment, StoreError};
use overtake_sim::program::Context;
use overtake_sim::world::View;

use super::{pair, somebody_is_told};
use crate::mutants::optimistic::{self as talk, Mistake};
use crate::properties::*;
use crate::{Scenario, scenario};

const SOURCE: &str = "Race conditions in distributed systems: optimistic locking";
const DOCS: &str = "documents";
const COUNTS: &str = "every change is in once";
const FAILS: &str = "no program fails";

/// The document of the talk's picture, the only one.
fn id() -> Filter {
    eq("_id", 1)
}

fn the_document(view: &View<'_>) -> Value {
    view.documents(DOCS).pop().unwrap_or_default()
}

fn with_document() -> Scenario {
    scenario("")
        .source(SOURCE)
        .documents([(DOCS, doc([("version", 1.into()), ("x", 1.into())]))])
        .property(everybody_is_done())
}

fn every_change_is_in_once() -> Property {
    ledger(COUNTS, SOURCE, 1, |view| the_document(view).int("x"))
}

/// Adds to x: what is done in one attempt.
fn plus(mut item: Value, by: i64) -> Value {
    item.set("x", item.int("x") + by);
    item
}

/// Adds by the recipe.
async fn adds(ctx: &Context, by: i64, policy: &RetryPolicy) -> Result<(), OptimisticError> {
    optimistic::update(ctx, DOCS, id(), policy, 1, async |item| plus(item, by)).await.map(drop)
}

/// So many clients of one program, each with an amount of its own.
fn adders(
    clients: usize,
    add: impl AsyncFn(&Context, i64) -> Result<(), OptimisticError> + Copy + Send + Sync + 'static,
) -> Scenario {
    let world = with_document().properties([every_change_is_in_once(), somebody_is_told()]);
    (0..clients).fold(world, |world, place| {
        world.client(format!("client {}", place + 1), move |ctx: Context| async move {
            let by = amount_of(place);
            match add(&ctx, by).await {
                Ok(()) => ctx.mark_with("acknowledged", &by.to_string()),
                Err(OptimisticError::Store(StoreError::Unknown)) => ctx.mark_with("unknown", &by.to_string()),
                Err(error) => return Err(error),
            }
            Ok(())
        })
    })
}

fn by_the_recipe(clients: usize, attempts: u32) -> Scenario {
    adders(clients, async move |ctx, by| adds(ctx, by, &RetryPolicy::attempts(attempts)).await)
}

/// The talk's helper, with its hundred attempts.
fn as_written(mistake: Option<Mistake>) -> Scenario {
    adders(2, async move |ctx, by| {
        talk::update(ctx, DOCS, id(), &RetryPolicy::attempts(100), mistake, async |item| plus(item, by)).await
    })
}

fn helpers() -> Vec<Scenario> {
    let right = "optimistic lock: two clients";
    let three = "optimistic lock: three clients, three attempts";
    let wrong = |mistake, name: &str, about: &str| {
        as_written(Some(mistake)).called(name).about(about).expect_violation(COUNTS).fixed_by(right)
    };
    vec![
        as_written(None).called("optimistic lock: as written").about(
            "The optimistic locking helper from Marco Schumacher's talk “Race conditions in distributed systems”: \
             read the document and its version, change it, and replace it if the version is unchanged. With two \
             clients, no change is lost.",
        ),
        as_written(None).timeouts(1).called("optimistic lock: as written, no answer").about(
            "The helper reports a missing reply as an error. The change may or may not be applied, and is not \
                 acknowledged.",
        ),
        by_the_recipe(2, 100).called(right).about("Two clients add by the recipe, and no change is lost."),
        by_the_recipe(2, 100).crashes(1).called("optimistic lock: a client dies").about(
            "A client crashes at any point. Its replace may or may not be applied, and the other client's change is \
             applied exactly once.",
        ),
        by_the_recipe(2, 100).timeouts(1).called("optimistic lock: answers are lost").about(
            "The replace carries an id by which the store deduplicates it, so it is retried until a reply arrives.",
        ),
        by_the_recipe(3, 3).called(three).about(
            "Each conflict means that another client succeeded, so with as many attempts as clients none gives up.",
        ),
        by_the_recipe(3, 2)
            .called("optimistic lock: attempts used up")
            .about("Three clients have two attempts each. Two of them succeed, and the third runs out of attempts.")
            .expect_violation(FAILS)
            .fixed_by(three),
        wrong(
            Mistake::VersionNotCompared,
            "optimistic lock: the version not compared",
            "The version is incremented, but the replace filters on the id alone.",
        ),
        wrong(
            Mistake::VersionNotRaised,
            "optimistic lock: the version not raised",
            "The replace filters on the version, but writes the same version back.",
        ),
        wrong(
            Mistake::ConflictIgnored,
            "optimistic lock: the conflict ignored",
            "The replace matches nothing, and the update counts as done.",
        ),
        as_written(Some(Mistake::LostAnswerIsConflict))
            .timeouts(1)
            .called("optimistic lock: no answer taken for a conflict")
            .about(
                "The replace is applied and its reply is lost. The loop treats this as a conflict, reads its own \
                 change and applies it again.",
            )
            .expect_violation(COUNTS)
            .fixed_by("optimistic lock: answers are lost"),
    ]
}

/// One adds by the scheme, one beside it.
fn beside_the_scheme(repaired: bool) -> Scenario {
    by_the_recipe(1, 100).client("beside the scheme", move |ctx: Context| async move {
        let mut changes = vec![inc("x", amount_of(1))];
        changes.extend(repaired.then(|| inc("version", 1)));
        ctx.documents().update_one(DOCS, id(), changes).await?;
        ctx.mark_with("acknowledged", &amount_of(1).to_string());
        Ok::<(), StoreError>(())
    })
}

/// A mail is sent, inside the function that is retried or behind the update.
fn side_effect(repaired: bool) -> Scenario {
    const MAILS: &str = "mails";
    adders(2, async move |ctx, by| {
        let me = ctx.unique_id();
        let mail = async || ctx.documents().insert(MAILS, doc([("of", (&me).into())])).await;
        let add = async |item| {
            if !repaired && mail().await.is_err() {
                ctx.mark("no mail");
            }
            plus(item, by)
        };
        optimistic::update(ctx, DOCS, id(), &RetryPolicy::forever(), 1, add).await?;
        if repaired {
            mail().await?;
        }
        Ok(())
    })
    .property(no_duplicates("one mail a change", SOURCE, MAILS, &["of"]))
}

/// One changes a cart by the scheme, another deletes it and makes it again.
fn made_again(repaired: bool) -> Scenario {
    // The cart is named by what it is about; or the store draws a name for each incarnation.
    let cart = move |x: i64| {
        let mut cart = doc([("name", "cart".into()), ("version", 1.into()), ("x", x.into())]);
        if !repaired {
            cart.set("_id", "cart");
        }
        cart
    };
    let named = || eq("name", "cart");
    scenario("")
        .source(SOURCE)
        .documents([(DOCS, cart(1))])
        .client("adds", move |ctx: Context| async move {
            let policy = RetryPolicy::forever();
            match optimistic::update(&ctx, DOCS, named(), &policy, 1, async |item| plus(item, 1)).await {
                Ok(_) => ctx.mark("added"),
                Err(OptimisticError::NotFound) => {}
                Err(error) => return Err(error),
            }
            Ok(())
        })
        .client("makes again", move |ctx: Context| async move {
            ctx.documents().delete_one(DOCS, named()).await?;
            ctx.documents().insert(DOCS, cart(100)).await?;
            Ok::<(), StoreError>(())
        })
        .properties([
            Property::at_rest("the new cart is not the old one", SOURCE, |view| match the_document(view).int("x") {
                x @ ..100 => Err(format!("the new cart was made with x = 100, and x is {x}")),
                _ => Ok(()),
            }),
            somebody_is(&["added"], "somebody adds"),
            everybody_is_done(),
        ])
}

/// Adds one to an order that is open, while another closes it by a plain `$set`.
fn filter_repeated(repaired: bool) -> Scenario {
    const CLOSED: &str = "what is closed stays closed";
    scenario("")
        .source(SOURCE)
        .documents([(DOCS, doc([("version", 1.into()), ("x", 1.into()), ("status", "open".into())]))])
        .client("adds", move |ctx: Context| async move {
            let (open, policy) = (and([id(), eq("status", "open")]), RetryPolicy::forever());
            let add = async |item| plus(item, 1);
            let added = match repaired {
                true => optimistic::update(&ctx, DOCS, open, &policy, 1, add).await.map(drop),
                false => talk::update(&ctx, DOCS, open, &policy, None, add).await,
            };
            match added {
                Ok(()) => ctx.mark("added"),
                Err(OptimisticError::NotFound) => {}
                Err(error) => return Err(error),
            }
            Ok(())
        })
        .client("closes", |ctx: Context| async move {
            ctx.documents().update_one(DOCS, id(), vec![set("status", "closed")]).await?;
            ctx.mark("closed");
            Ok::<(), StoreError>(())
        })
        .properties([
            Property::always(CLOSED, SOURCE, |view| {
                match view.client(1).is_marked("closed") && the_document(view).text("status") != "closed" {
                    true => Err("the order was closed, and is open again".into()),
                    false => Ok(()),
                }
            }),
            somebody_is(&["added"], "somebody adds"),
            everybody_is_done(),
        ])
}

/// The picture: client 1 adds 1, client 2 adds 2, and client 2 needs a second attempt.
fn picture(atomic: bool) -> Scenario {
    let adds = move |by: i64| {
        move |ctx: Context| async move {
            if atomic {
                ctx.documents().update_one(DOCS, id(), vec![inc("x", by), inc("version", 1)]).await?;
            } else {
                let tries = Cell::new(0);
                let add = async |item| {
                    tries.set(tries.get() + 1);
                    plus(item, by)
                };
                talk::update(&ctx, DOCS, id(), &RetryPolicy::attempts(2), None, add).await?;
                if tries.get() > 1 {
                    ctx.mark("second attempt");
                }
            }
            ctx.mark("done");
            Ok::<(), OptimisticError>(())
        }
    };
    with_document().client("client 1", adds(1)).client("client 2", adds(2)).calls_are_steps().property(
        Property::always("nobody needs a second attempt", SOURCE, |view| {
            match view.client(1).is_marked("second attempt") && view.client(0).is_marked("done") {
                true => Err("client 2 has come through at its second attempt".into()),
                false => Ok(()),
            }
        })
        .even_without(&["second attempt"]),
    )
}

/// The scenarios of this module.
pub fn scenarios() -> Vec<Scenario> {
    [
        helpers(),
        pair(
            "optimistic lock: a writer beside the scheme",
            COUNTS,
            "One client uses a plain $inc that does not increment the version. The other's replace finds the expected \
             version and overwrites the addition. Every writer must follow the scheme.",
            beside_the_scheme,
        ),
        pair(
            "optimistic lock: a side effect in the retried function",
            "one mail a change",
            "The function that changes the document sends an email, and runs once per attempt. If the email is sent \
             after the update, it goes out at most once.",
            side_effect,
        ),
        pair(
            "optimistic lock: deleted and made again",
            "the new cart is not the old one",
            "A cart is deleted and recreated with the same id. Its version restarts, so a replace meant for the old \
             cart overwrites the new one. A store-generated id tells the two apart.",
            made_again,
        ),
        pair(
            "optimistic lock: the filter not repeated",
            "what is closed stays closed",
            "A client adds to an open order. Another closes it with a plain $set that leaves the version alone. The \
             replace filters on id and version, matches, and writes the order back as open. If the replace repeats \
             the original filter, it no longer matches.",
            filter_repeated,
        ),
        pair(
            "optimistic lock: the picture",
            "nobody needs a second attempt",
            "Optimistic locking, state by state: both clients read version 1, client 1 writes version 2, and client 2 \
             is rejected, reads version 2 and writes version 3. An atomic update needs no retry.",
            picture,
        ),
    ]
    .concat()
}
