//! Snippet 4: find the user, then mark it as a legacy one if it is old. The slide shows no fix.

use overtake_recipes::client::stores::Value;
use overtake_recipes::client::stores::documents::{and, lt, set, unset};
use overtake_recipes::{Environment, StoreError};

use super::*;

const USERS: &str = "users";
/// `new Date('2021-01-01')`, as a moment of the scenario.
const BEFORE: i64 = 100;
const MARKED: &str = "an old user is marked";
const ONLY_OLD: &str = "only old users are marked";

/// What is awaited of the snippet.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Awaits {
    /// As it is written.
    Nothing,
    Find,
    /// The fix: one awaited update that contains both the condition and the change.
    OneUpdate,
}

/// ```js
/// const user = users.find({ guid });
/// if (user && user.createdOn < new Date('2021-01-01')) {
///   users.update({ guid }, { $set:{ legacy: true } });
/// }
/// ```
async fn fourth(ctx: &Context, awaits: Awaits) -> Result<(), StoreError> {
    let docs = ctx.documents();
    let (user, legacy) = (eq("guid", GUID), vec![set("legacy", true)]);
    let old = match awaits {
        // `user` is a promise: always there, its createdOn undefined, which is less than no date.
        Awaits::Nothing => false,
        Awaits::Find => {
            docs.find_one(USERS, user.clone()).await?.is_some_and(|u| u.at("createdOn") < Some(&Value::Date(BEFORE)))
        }
        Awaits::OneUpdate => {
            let old = and([user, lt("createdOn", Value::Date(BEFORE))]);
            return docs.update_one(USERS, old, legacy).await.map(drop);
        }
    };
    if old {
        ctx.spawn(async move { drop(docs.update_one(USERS, user, legacy).await) });
    }
    Ok(())
}

/// The program marks an old user, who is created again meanwhile.
fn marks(name: &str, about: &str, awaits: Awaits) -> Scenario {
    world(Documents::new().with(USERS, doc([("guid", GUID.into()), ("createdOn", Value::Date(1))])))
        .called(name)
        .about(about)
        .client("marks", move |ctx: Context| async move {
            fourth(&ctx, awaits).await?;
            ctx.mark("done");
            Ok::<(), StoreError>(())
        })
        .client("is created again", |ctx: Context| async move {
            let changes = vec![set("createdOn", Value::Date(BEFORE + 100)), unset("legacy")];
            ctx.documents().update_one(USERS, eq("guid", GUID), changes).await?;
            ctx.mark("created again");
            Ok::<(), StoreError>(())
        })
        .properties([
            Property::always(MARKED, SOURCE, |view| {
                let user = view.documents(USERS).pop().unwrap_or_default();
                let old = user.at("createdOn") == Some(&Value::Date(1));
                match view.client(0).is_marked("done") && old && user.at("legacy").is_none() {
                    true => Err("the program says that it is done, and the old user is not marked".into()),
                    false => Ok(()),
                }
            }),
            Property::always(ONLY_OLD, SOURCE, |view| {
                let user = view.documents(USERS).pop().unwrap_or_default();
                match user.at("createdOn") != Some(&Value::Date(1)) && user.at("legacy").is_some() {
                    true => Err("the user is marked, and is not old".into()),
                    false => Ok(()),
                }
            })
            .even_without(&["legacy"]),
            somebody_is(&["done"], "the program says that it is done"),
        ])
}

pub(super) fn scenarios() -> Vec<Scenario> {
    let repaired = "mark old users in one update";
    vec![
        marks(
            "mark old users, nobody awaits the find",
            "find returns a promise that is not awaited. It has no createdOn, so the date comparison is always false \
             and no user is marked.",
            Awaits::Nothing,
        )
        .expect_violation(MARKED)
        .fixed_by(repaired),
        marks(
            "mark old users, looked at before",
            "The user is old when it is read, and is recreated before it is marked. The update is not awaited either, \
             so the program finishes while it is in flight.",
            Awaits::Find,
        )
        .expect_violation(ONLY_OLD)
        .fixed_by(repaired),
        marks(repaired, "The update marks the user if it is old at that moment.", Awaits::OneUpdate),
    ]
}
