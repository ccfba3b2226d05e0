//! The server keeps state for each connection, such as watched keys and the open transaction, and two tasks share a
//! connection. The first commit clears the watches of both, so the second commits unchecked.
//!
//! Each transaction needs its own connection, and a library must not send commands that its caller does not know of.

use std::cell::Cell;
use std::rc::Rc;

use super::prelude::*;
use overtake_recipes::client::stores::Version;

/// The bug, with its reports and scenarios.
pub static BUG: Bug = Bug {
    root_cause: "two transactions on one connection",
    class: Class::LostUpdate,
    reports: &[
        github!("redis", "node-redis", 1322, "two tasks WATCH one key, and the first EXEC clears both watches"),
        github!("redis", "node-redis", 609, "two tasks WATCH one key, and the first EXEC clears both watches"),
        github!("redis", "redis", 981, "a transaction is aborted by the WATCH of another thread"),
        github!("valkey-io", "valkey-glide-ruby", 214, "the library sends a hidden DISCARD, which clears the watch"),
    ],
    shown_by: Evidence::Own(scenarios),
};

/// What the server keeps for a connection: the version of the key that it watches.
type Connection = Rc<Cell<Option<Version>>>;

async fn add(ctx: Context, connection: Connection, me: &'static str, done: &'static str) -> Ended {
    let get = async || Ok::<_, StoreError>(ctx.hash_table().get("list").await?.expect("nobody deletes it"));
    let watched = get().await?.version;
    connection.set(connection.get().or(Some(watched)));
    let list = doc([("items", with(&get().await?.data, "items", me))]);
    // EXEC takes effect if the watched key is unchanged, or if nothing is watched, and ends the watch.
    let committed = match connection.take() {
        Some(version) => ctx.hash_table().update("list", list, version).await? == Updated::Stored,
        None => store(&ctx, "list", list).await.map(|()| true)?,
    };
    ctx.mark(if committed { done } else { "refused" });
    Ok(())
}

async fn process(ctx: Context, shared: bool) -> Ended {
    let connection = Connection::default();
    let other = if shared { connection.clone() } else { Connection::default() };
    let second = ctx.spawn_task(add(ctx.clone(), other, "b", "added b"));
    add(ctx, connection, "a", "added a").await?;
    second.await
}

fn scenarios() -> Vec<Scenario> {
    const ADDED: &str = "what was committed is there";
    let world = |shared| {
        scenario("")
            .about("Two tasks of one process add an element each to a list, by WATCH and EXEC.")
            .hash_table(HashTable::seed(1).with("list", doc([])))
            .client("process", move |ctx| process(ctx, shared))
            .properties([
                BUG.at_rest(ADDED, |view| {
                    let list = view.item("list").unwrap_or_default();
                    let there = list.at("items").map_or(0, |items| items.strings().len());
                    let told = marked(view, "added a") + marked(view, "added b");
                    ensure(there == told, || format!("{told} tasks have added an element, and the list has {there}"))
                }),
                everybody_is_done(),
            ])
    };
    vec![
        BUG.faulty(ADDED, world(true)),
        BUG.repaired(world(false)).property(somebody_is(&["refused"], "a task is refused")),
    ]
}
