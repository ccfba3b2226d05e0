//! A client deletes a lock that it believes to be its own, or to have expired. The lock now belongs to another client,
//! so a third one can acquire it.
//!
//! The delete must be conditional on what was read: a version, the holder's token, or a name that is never reused.
//! Checking again before the delete only narrows the window. Even with the fix a former holder can still write, so the
//! protected resource must also compare tokens.

use overtake_recipes::data::lease::{Held, release};

use super::prelude::*;

/// The bug, with its reports and scenarios.
pub static BUG: Bug = Bug {
    root_cause: "delete hits the next lock",
    class: Class::TwoHolders,
    reports: &[
        github!("phpnode", "YiiRedis", 18, "two clients take over an expired lock, and one deletes the other's"),
        github!("redis", "redis-py", 415, "a release after the deadline deletes the next holder's lock"),
        github!("nexspence", "nexspence", 223, "a release after the deadline deletes the next holder's lock"),
        github!("twentyhq", "twenty", 25661, "a release after the deadline deletes the next holder's lock"),
        github!("redis", "redis-py", 1031, "a release reads that the lock is its own, and deletes it in a second step"),
        github!("lukas-krecan", "ShedLock", 2583, "as redis-py#1031"),
        github!("spring-projects", "spring-integration", 8699, "as redis-py#1031"),
        github!("etcd-io", "etcd", 22082, "a retried unlock deletes a newer key of the same name"),
        github!("agenda", "agenda", 260, "a job waits in a queue until its lock is another's, and is run twice"),
        github!("evolution-gaming", "kafka-flow", 828, "the former owner of a partition saves over the new one"),
    ],
    shown_by: Evidence::Own(scenarios),
};

#[derive(Clone, Copy, Debug)]
enum Way {
    Deletes,
    LooksOnceMore,
    DeletesWhatItHasRead,
}

async fn take_over(ctx: Context, way: Way) -> Ended {
    let (table, me) = (ctx.hash_table(), ctx.unique_id());
    let expired = |lock: &Item| lock.data == "expired".into();
    if let Some(lock) = table.get("lock").await?.filter(expired) {
        match way {
            Way::Deletes => drop(table.del("lock").await?),
            Way::LooksOnceMore => {
                if table.get("lock").await?.is_some_and(|lock| expired(&lock)) {
                    table.del("lock").await?;
                }
            }
            Way::DeletesWhatItHasRead => release(&ctx, &Held { key: "lock".into(), version: lock.version }).await?,
        }
    }
    if table.put("lock", (&me).into(), Expiration::Never).await? {
        ctx.mark_with("holds", &me);
    } else {
        ctx.mark("refused");
    }
    Ok(())
}

fn scenarios() -> Vec<Scenario> {
    const ONE: &str = "at most one client believes it holds the lock";
    let world = |way| {
        scenario("")
            .about("Two clients find a lock whose deadline has passed. Each deletes it, and takes it.")
            .hash_table(HashTable::seed(1).with("lock", "expired"))
            .clients(2, move |ctx| take_over(ctx, way))
            .properties([
                at_most_one_believer(),
                somebody_holds(),
                somebody_is(&["refused"], "somebody is refused"),
                everybody_is_done(),
            ])
    };
    vec![
        BUG.faulty(ONE, world(Way::Deletes)),
        BUG.tempting("look once more", ONE, world(Way::LooksOnceMore)),
        BUG.repaired(world(Way::DeletesWhatItHasRead)),
    ]
}
