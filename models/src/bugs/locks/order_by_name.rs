//! Node names contain more than the sequence number. If they are sorted as strings, a session id in front of the number
//! decides the order. A newcomer with a small id then comes first, and holds the lock together with the holder.
//!
//! Comparing only the digits is not enough either. The counter has 32 bits, and after it overflows, names end in
//! `-2147483648`, `-2147483647` and so on, which decrease if the sign is dropped. Servers from 3.8 on refuse to create
//! such nodes; older ones do not.

use super::prelude::*;

pub const BUG: Bug = Bug {
    root_cause: "contenders are ordered by name",
    class: Class::TwoHolders,
    reports: &[
        apache!("ZOOKEEPER-2931", "WriteLock sorts by names that begin with the session's id"),
        apache!("ZOOKEEPER-4372", "the sequence number overflows, and parsers lose its sign"),
        report("go-zookeeper 21b4929", "https://github.com/go-zookeeper/zk/commit/21b4929", "as ZOOKEEPER-4372"),
    ],
    shown_by: Evidence::Own(scenarios),
};

type Sort = fn(Vec<String>) -> Vec<String>;

async fn user(ctx: Context, sort: Sort) -> Result<(), ZkError> {
    let zk = ctx.zookeeper();
    let own = enqueue(&ctx, &format!("/lock/{:x}-n-", zk.session_id())).await?;
    loop {
        let names = sort(zk.children("/lock").await?);
        let at = names.iter().position(|name| name == leaf(&own)).expect("nobody else deletes the node");
        match names[..at].last() {
            Some(before) => wait_for(&ctx, &join("/lock", before)).await?,
            None => return hold(&ctx, &own).await,
        }
    }
}

fn by_name(mut names: Vec<String>) -> Vec<String> {
    names.sort();
    names
}

fn by_digits(mut names: Vec<String>) -> Vec<String> {
    names.sort_by_key(|name| name.rsplit('-').next().and_then(|digits| digits.parse::<u32>().ok()));
    names
}

fn scenarios() -> Vec<Scenario> {
    let world = |sort: Sort| {
        scenario("")
            .about(
                "Two clients share a lock whose nodes are named by session and sequence number. The counter has just \
                 overflowed.",
            )
            .node_with_counter("/lock", i32::MIN)
            .literal_numbers()
            .literal_owners()
            .clients(2, move |ctx| user(ctx, sort))
            .properties(lock())
    };
    let violated = "at most one live holder";
    vec![
        BUG.faulty(violated, world(by_name)),
        BUG.tempting("by the digits", violated, world(by_digits)),
        BUG.repaired(world(contenders)),
    ]
}
