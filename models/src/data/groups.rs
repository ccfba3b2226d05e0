//! Groups of keys: changed by several clients, read in as few calls as there are nodes; and groups that hold copies.

use overtake_recipes::client::stores::{DataEnvironment, Expiration, HashTableClient as _, Updated, Value};
use overtake_recipes::data::group::{GroupError, add, change_copies, items, publish, retract};
use overtake_recipes::{Environment, StoreError};
use overtake_sim::program::Context;
use overtake_sim::stores::HashTable;
use overtake_sim::stores::dht::Versions;

use crate::mutants::group as mutant;
use crate::properties::*;
use crate::{Scenario, scenario};

use super::pair;

const GROUP: &str = "news";
const SOURCE: &str = "Distributed hash tables: groups of items";
const ADDED: &str = "what was added is in the group once";
const NO_DEAD_KEY: &str = "no key of a group without an item";
const STAYS: &str = "no key leaves the group";
const ORDER: &str = "the group is read in its order";

fn keys(keys: &[&str]) -> Value {
    keys.to_vec().into()
}

fn somebody_adds() -> Property {
    somebody_is(&["added"], "somebody adds a key")
}

/// So many clients add a key of their own each.
fn adders(
    name: &str,
    clients: usize,
    add: impl AsyncFn(&Context, &str) -> Result<(), GroupError> + Copy + Send + Sync + 'static,
) -> Scenario {
    scenario(name)
        .source(SOURCE)
        .clients(clients, move |ctx: Context| async move {
            let key = ctx.unique_id();
            add(&ctx, &key).await?;
            ctx.mark_with("added", &key);
            Ok::<(), GroupError>(())
        })
        .hash_table(HashTable::seed(1).with(GROUP, keys(&["item-1"])))
        .property(what_was_added_is_there_once(GROUP))
}

fn compare_and_set() -> Vec<Scenario> {
    let goals = || [somebody_adds(), everybody_is_done()];
    let right = |name: &str, clients| {
        adders(name, clients, async |ctx, key| add(ctx, GROUP, key, 4).await)
            .property(nothing_leaves(GROUP, &["item-1"]))
            .properties(goals())
    };
    let absent = |scenario: Scenario| {
        scenario
            .about(
                "The group does not exist yet, so UPDATE has no version to compare, and two clients may try to create \
                 it.",
            )
            .hash_table(HashTable::seed(1))
            .properties([everybody_ends(), Property::sometimes("there is no group", |view| view.item(GROUP).is_none())])
    };
    let unanswered = |scenario: Scenario| {
        scenario
            .about(
                "A request is lost, delayed or duplicated, or its reply is lost. A client without a reply reads again \
                 to see whether its key was added.",
            )
            .timeouts(1)
            .duplicates(1)
    };
    let two_nodes = || HashTable::seed(2).placed("", 0).with(GROUP, keys(&["item-1"]));
    vec![
        right("group by compare-and-set", 3)
            .about("Three clients read a group, add a key each, and write it back if it has not changed since; else they start again."),
        adders("group by plain SET", 3, async |ctx, key| mutant::plain_set(ctx, GROUP, key).await)
            .about("Three clients read a group, add a key each, and write it back. The last one wins, and the others' keys are gone.")
            .properties(goals())
            .expect_violation(ADDED)
            .fixed_by("group by compare-and-set"),
        absent(adders("group absent at first", 2, async |ctx, key| add(ctx, GROUP, key, 2).await)),
        absent(adders("group absent, and no case for that", 2, async |ctx, key| {
            mutant::absence_forgotten(ctx, GROUP, key).await
        }))
        .expect_violation("everybody ends")
        .fixed_by("group absent at first"),
        unanswered(right("group, answers are lost", 2)),
        unanswered(adders("group, added again without a look", 2, async |ctx, key| {
            mutant::blind_retry(ctx, GROUP, key).await
        }))
        .properties(goals())
        .expect_violation(ADDED)
        .fixed_by("group, answers are lost"),
        // What no program can help: the table forgets.
        right("group that expires", 2)
            .about("UPDATE keeps the expiration, so the group eventually expires with all its keys while the items \
                 remain.")
            .hash_table(HashTable::seed(1).with_expiring(GROUP, keys(&["item-1"])))
            .key_expiries(1)
            .expect_violation(STAYS)
            .kept_within_bounds_of("group by compare-and-set"),
        right("group while rings differ", 2)
            .about("The group's node fails and rejoins with its old data. Each client rehashes when it learns of the \
                 change, so a key added on the other node is lost.")
            .hash_table(two_nodes().rehashing())
            .may_fail()
            .node_losses(1)
            .node_returns(1)
            .expect_violation(STAYS)
            .kept_within_bounds_of("group by compare-and-set"),
    ]
}

/// Somebody else writes the group all the time.
fn busy(repaired: bool) -> Scenario {
    scenario("")
        .source(SOURCE)
        .client("adder", move |ctx: Context| async move {
            match if repaired { add(&ctx, GROUP, "k", 2).await } else { mutant::unbounded(&ctx, GROUP, "k").await } {
                Err(GroupError::TooManyRounds) => ctx.mark("gave up"),
                outcome => outcome?,
            }
            Ok::<(), GroupError>(())
        })
        .client("busy", |ctx: Context| async move {
            let dht = ctx.hash_table();
            while let Some(group) = dht.get(GROUP).await? {
                dht.update(GROUP, group.data, group.version).await?;
            }
            Ok::<(), StoreError>(())
        })
        .hash_table(HashTable::seed(1).versions(Versions::Below(3)).with(GROUP, keys(&[])))
        .properties([
            Property::eventually("whoever adds comes to an end", SOURCE, |view| view.client(0).is_over()),
            Property::sometimes("a key is added", |view| keys_of(view, GROUP) == ["k"]),
        ])
}

/// One client publishes an item, another takes one back. Either may die.
fn publishing(repaired: bool) -> Scenario {
    scenario("")
        .source(SOURCE)
        .client("publisher", move |ctx: Context| async move {
            let (key, item) = ("item-2", "amazing revelations".into());
            match repaired {
                true => publish(&ctx, GROUP, key, item, 2).await?,
                false => mutant::key_before_item(&ctx, GROUP, key, item).await?,
            }
            ctx.mark("added");
            Ok::<(), GroupError>(())
        })
        .client("editor", |ctx: Context| async move { retract(&ctx, GROUP, "item-1", 2).await })
        .hash_table(HashTable::seed(1).with("item-1", "astounding occurrences").with(GROUP, keys(&["item-1"])))
        .crashes(1)
        .properties([no_key_without_item(GROUP), somebody_adds(), everybody_is_done()])
}

/// A key is added while the node of another item is lost.
fn beside_a_lost_node(
    name: &str,
    add: impl AsyncFn(&Context) -> Result<(), GroupError> + Copy + Send + Sync + 'static,
) -> Scenario {
    let table = HashTable::seed(2).placed(GROUP, 0).placed("item-1", 1).placed("item-2", 0);
    scenario(name)
        .about(
            "An item is on a node that is down for a while. A client that adds another key must not treat that item \
             as deleted, and must write back keys, not items.",
        )
        .source(SOURCE)
        .client("adder", move |ctx: Context| async move {
            match add(&ctx).await {
                Err(GroupError::TooManyRounds | GroupError::Store(StoreError::Unavailable)) => ctx.mark("refused"),
                outcome => {
                    outcome?;
                    ctx.mark("added");
                }
            }
            Ok::<(), GroupError>(())
        })
        .hash_table(
            table.with("item-1", "astounding occurrences").with("item-2", "revelations").with(GROUP, keys(&["item-1"])),
        )
        .node_losses(1)
        .node_returns(1)
        .properties([
            nothing_leaves(GROUP, &["item-1"]),
            no_key_without_item(GROUP),
            somebody_adds(),
            everybody_is_done(),
        ])
}

/// Reads a group of four keys on three nodes, the group on a node that owns a key, too.
fn reading(
    name: &str,
    items: impl AsyncFn(&Context) -> Result<Vec<Value>, StoreError> + Copy + Send + Sync + 'static,
) -> Scenario {
    let table = HashTable::seed(3).counting_calls().placed(GROUP, 1).placed("x", 2).placed("y", 0).placed("z", 1);
    scenario(name)
        .source(SOURCE)
        .client("reader", move |ctx: Context| async move {
            match items(&ctx).await {
                Err(StoreError::Unavailable) => ctx.mark("no group"),
                items => {
                    let items: Vec<String> = items?.iter().map(ToString::to_string).collect();
                    ctx.mark_with("read", &items.join(","));
                }
            }
            Ok::<(), StoreError>(())
        })
        .hash_table(
            table
                .with("x1", "1")
                .with("y1", "2")
                .with("z1", "3")
                .with("x2", "4")
                .with(GROUP, keys(&["x1", "y1", "z1", "x2"])),
        )
        .properties([
            reads_in_order("1,2,3,4"),
            Property::sometimes("the whole group is read", |view| {
                view.client(0).shown("read").is_some_and(|r| r == "1,2,3,4")
            }),
            everybody_is_done(),
        ])
}

fn get_group() -> Vec<Scenario> {
    let in_batches = |name: &str| reading(name, async |ctx| items(&ctx.hash_table(), GROUP).await);
    let a_part_is_read = || {
        Property::sometimes("a part is read", |view| view.client(0).shown("read").is_some_and(|read| read == "1,3,4"))
    };
    vec![
        in_batches("GetGroup in batches")
            .about("One call reads the group, then one concurrent call goes to each node that owns any of its keys: 1 \
                 + owners calls, not (N mod M) + 1. The results are sorted into the group's order.")
            .property(one_call_a_node(GROUP)),
        reading("GetGroup in the order of the nodes", async |ctx| mutant::in_node_order(ctx, GROUP).await)
            .about("Results are appended batch by batch, so the most recent item is no longer first.")
            .expect_violation(ORDER)
            .fixed_by("GetGroup in batches"),
        reading("GetGroup one by one", async |ctx| mutant::one_by_one(ctx, GROUP).await)
            .about("One call reads the group and one reads each key: N + 1 calls, wherever the keys are stored.")
            .property(one_call_a_node(GROUP))
            .expect_violation("calls are 1 + distinct owners")
            .fixed_by("GetGroup in batches"),
        in_batches("GetGroup while an item is taken back")
            .about("The key leaves the group before the item is deleted. A reader that has seen the key may find nothing, and leaves it out.")
            .client("editor", |ctx: Context| async move { retract(&ctx, GROUP, "y1", 2).await })
            .properties([no_key_without_item(GROUP), a_part_is_read()]),
        in_batches("GetGroup with a node lost")
            .about("A node that does not reply counts as a miss, and the rest of the group is read.")
            .node_losses(1)
            .properties([somebody_is(&["no group"], "the node of the group is lost"), a_part_is_read()]),
    ]
}

/// An article that is in two groups is changed: by its key, or as a copy in each group that the writer knows.
fn copies(name: &str, about: &str, known: &'static [&'static str]) -> Scenario {
    const OLD: &str = "revelations";
    const NEW: &str = "amazing revelations";
    let list = |own: &str| if known.is_empty() { keys(&["article"]) } else { keys(&[OLD, own]) };
    scenario(name)
        .about(about)
        .source(SOURCE)
        .client("editor", move |ctx: Context| async move {
            change_copies(&ctx, "article", &OLD.into(), &NEW.into(), known).await?;
            ctx.mark("changed");
            Ok::<(), StoreError>(())
        })
        .hash_table(HashTable::seed(1).with("article", OLD).with("news", list("rain")).with("sports", list("2:1")))
        .properties([
            Property::at_rest("no stale copy of an article", SOURCE, |view| {
                let changed = view.item("article") == Some(NEW.into());
                match ["news", "sports"].iter().find(|group| changed && keys_of(view, group).iter().any(|c| c == OLD)) {
                    None => Ok(()),
                    Some(group) => Err(format!("the article was changed, and {group} holds the old one")),
                }
            }),
            somebody_is(&["changed"], "the article is changed"),
            everybody_is_done(),
        ])
}

fn denormalised() -> Vec<Scenario> {
    let stale = "no stale copy of an article";
    vec![
        copies(
            "denormalised groups, both named",
            "Two groups hold a copy of the article each. Its writer knows both, changes the article and then the copies.",
            &["news", "sports"],
        ),
        copies(
            "denormalised groups, one forgotten",
            "The writer does not know that a second group holds a copy.",
            &["news"],
        )
        .expect_violation(stale)
        .fixed_by("denormalised groups, both named"),
        copies(
            "denormalised groups, the writer dies",
            "The writer crashes after updating the article and before updating the copies, which stay stale.",
            &["news", "sports"],
        )
        .crashes(1)
        .expect_violation(stale)
        .fixed_by("groups of keys, the writer dies"),
        copies(
            "groups of keys, the writer dies",
            "Both groups hold only the article's key, so one call updates it.",
            &[],
        )
        .crashes(1),
    ]
}

/// The group by compare-and-set as other checkers model it: a step for each call and one to modify the list. With `compares` off, its twin by
/// plain SET.
pub fn peer_group(clients: usize, compares: bool) -> Scenario {
    scenario("peer group")
        .about("The group by compare-and-set with calls as single steps, as other checkers model it.")
        .source(SOURCE)
        .clients(clients, move |ctx: Context| async move {
            let (dht, me) = (ctx.hash_table(), ctx.unique_id());
            loop {
                let Some(group) = dht.get(GROUP).await? else { return Err(StoreError::BadRequest) };
                let mut list = group.data.strings();
                ctx.work("modify").await;
                list.push(me.clone());
                if !compares {
                    return dht.set(GROUP, list.into(), Expiration::Never).await;
                }
                if dht.update(GROUP, list.into(), group.version).await? == Updated::Stored {
                    return Ok(());
                }
            }
        })
        .hash_table(HashTable::seed(1).with(GROUP, keys(&[])))
        .calls_are_steps()
        .properties([
            Property::at_rest("every key is in the group", SOURCE, |view| {
                match (keys_of(view, GROUP).len(), view.clients().count()) {
                    (n, clients) if n == clients => Ok(()),
                    (n, clients) => Err(format!("{n} keys of {clients} are in the group")),
                }
            }),
            everybody_is_done(),
        ])
}

/// Groups.
pub fn scenarios() -> Vec<Scenario> {
    let peer = "group by compare-and-set, calls as steps";
    [
        compare_and_set(),
        pair(
            "group with a busy writer",
            "whoever adds comes to an end",
            "Another client keeps writing the group. Compare-and-set guarantees a winner in each round, but one \
             client can starve, so the loop needs a bound.",
            busy,
        ),
        pair(
            "group, key before item",
            NO_DEAD_KEY,
            "One client publishes an item and another withdraws one. Either may crash at any moment. A key must never \
             dangle; an unreferenced item is harmless.",
            publishing,
        ),
        vec![
            beside_a_lost_node("group with a node lost", async |ctx| add(ctx, GROUP, "item-2", 2).await),
            beside_a_lost_node("group, what was found is written back", async |ctx| {
                mutant::found_written_back(ctx, GROUP, "item-2").await
            })
            .expect_violation(STAYS)
            .fixed_by("group with a node lost"),
            beside_a_lost_node("group, items written where keys belong", async |ctx| {
                mutant::items_for_keys(ctx, GROUP, "item-2").await
            })
            .expect_violation(NO_DEAD_KEY)
            .fixed_by("group with a node lost"),
        ],
        get_group(),
        denormalised(),
        vec![
            peer_group(3, true).called(peer),
            peer_group(3, false)
                .called("group by plain SET, calls as steps")
                .about(
                    "Each client reads the group, adds its key and writes the group back unconditionally, so a key is \
                     lost.",
                )
                .expect_violation("every key is in the group")
                .fixed_by(peer),
        ],
    ]
    .concat()
}
