//! Two groups that must change together: a table of the faults that each fix survives.
//!
//! The table omits faults that no fix survives. A group that expires, is evicted or is looked up on another node loses
//! its keys, as a single group does.

use overtake_recipes::client::stores::Expiration;
use overtake_recipes::data::lease::LIFE;
use overtake_recipes::data::two_groups::{Pair, intent, locked, one_record, redo};
use overtake_recipes::{Environment, StoreError};
use overtake_sim::program::Context;
use overtake_sim::stores::HashTable;
use overtake_sim::world::View;

use crate::mutants::two_groups as mutant;
use crate::properties::*;
use crate::{Scenario, scenario};

const PAIR: Pair<'static> = Pair { first: "news", second: "sports", life: Expiration::Never };
/// The one record.
const BOTH: &str = "both";
/// The intent record.
const INTENT: &str = "intent";
/// No way has the groups under all of these.
const KEYS: &[&str] = &[BOTH, PAIR.first, PAIR.second];
const SOURCE: &str = "Distributed hash tables: mutual updates to two groups";
const AGREE: &str = "the two groups agree";
const SEEN: &str = "no reader sees the groups disagree";
const ADDED: &str = "what was added is in both groups once";
const ENDS: &str = "everybody ends";

/// How the groups are changed and read.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Way {
    OneThenTheOther,
    OneRecord,
    Redo,
    Intent,
    Leases,
    RedoBySet,
    RedoByNumbersAlone,
    IntentWithoutNumber,
    IntentDeletedEarly,
    LeasesBySet,
}

async fn adds(ctx: &Context, way: Way, pair: Pair<'static>) -> Result<(), StoreError> {
    let me = ctx.unique_id();
    match way {
        Way::OneThenTheOther => mutant::one_then_the_other(ctx, pair, &me).await?,
        Way::OneRecord => one_record::add(ctx, BOTH, &me, pair.life).await?,
        Way::Redo | Way::RedoByNumbersAlone => redo::add(ctx, pair, &me).await?,
        Way::RedoBySet => mutant::redo_by_set(ctx, pair, &me).await?,
        Way::Intent => intent::add(ctx, pair, INTENT, &me).await?,
        Way::IntentWithoutNumber => mutant::intent_without_number(ctx, pair, INTENT, &me).await?,
        Way::IntentDeletedEarly => mutant::intent_deleted_early(ctx, pair, INTENT, &me).await?,
        Way::Leases => locked::add(ctx, pair, &me, &me).await?,
        Way::LeasesBySet => mutant::locked_by_set(ctx, pair, &me, &me).await?,
    }
    ctx.mark_with("added", &me);
    Ok(())
}

async fn reads(ctx: &Context, way: Way, pair: Pair<'static>) -> Result<(), StoreError> {
    let (first, second) = match way {
        Way::OneThenTheOther => mutant::read_each(ctx, pair).await?,
        Way::OneRecord => one_record::read(ctx, BOTH).await?,
        Way::Redo | Way::RedoBySet => redo::read(ctx, pair).await?,
        Way::RedoByNumbersAlone => mutant::read_by_numbers_alone(ctx, pair).await?,
        Way::Intent | Way::IntentWithoutNumber | Way::IntentDeletedEarly => intent::read(ctx, pair, INTENT).await?,
        Way::Leases | Way::LeasesBySet => locked::read(ctx, pair, &ctx.unique_id()).await?,
    };
    ctx.mark_with("first", &first.join(","));
    ctx.mark_with("second", &second.join(","));
    Ok(())
}

/// The keys of both groups, wherever the way keeps them.
fn both(view: &View<'_>) -> [Vec<String>; 2] {
    let list = |key: &str, field: &str| {
        let value = view.item(key);
        value.map_or(Vec::new(), |value| value.at(field).map_or_else(|| value.strings(), |list| list.strings()))
    };
    match view.item(BOTH) {
        Some(_) => [list(BOTH, "first"), list(BOTH, "second")],
        None => [list(PAIR.first, "keys"), list(PAIR.second, "keys")],
    }
}

fn world(name: String) -> Scenario {
    scenario(name)
        .source(SOURCE)
        .hash_table(HashTable::seed(1))
        .properties([somebody_is(&["added"], "somebody adds a key to both"), everybody_is_done()])
}

/// Two clients add a key each. At the end both groups are the same list.
fn writers(way: Way, name: String) -> Scenario {
    world(name).clients(2, move |ctx: Context| async move { adds(&ctx, way, PAIR).await }).properties([
        Property::at_rest(AGREE, SOURCE, |view| match both(view) {
            [first, second] if first == second => Ok(()),
            [first, second] => Err(format!("the first is {}, the second is {}", listed(&first), listed(&second))),
        })
        .even_without(KEYS),
        Property::at_rest(ADDED, SOURCE, |view| {
            for (client, key) in view.clients().filter_map(|client| Some((client, client.shown("added")?))) {
                for keys in both(view) {
                    let times = keys.iter().filter(|k| **k == key).count();
                    if times != 1 {
                        return Err(format!("{} has added a key, and it is {times} times in a group", client.name()));
                    }
                }
            }
            Ok(())
        })
        .even_without(KEYS),
    ])
}

/// So many clients add a key each and may die; another reads at any moment.
fn writers_and_reader(way: Way, name: String, writers: usize, pair: Pair<'static>) -> Scenario {
    world(name)
        .client("reader", move |ctx: Context| async move { reads(&ctx, way, pair).await })
        .spared()
        .clients(writers, move |ctx: Context| async move { adds(&ctx, way, pair).await })
        .properties([readers_see_groups_agree(), somebody_is(&["second"], "somebody reads both")])
}

/// A column: what befalls the clients.
struct Case {
    /// The part of the name behind the cure.
    what: &'static str,
    about: &'static str,
    world: fn(Way, String) -> Scenario,
}

const CASES: [Case; 5] = [
    Case {
        what: "",
        about: "Two clients add a key each to both groups; no call is lost, and nobody dies.",
        world: writers,
    },
    Case {
        what: "a writer dies",
        about: "The writer crashes at any point, and a reader may run at any moment. The reader sees the key in both \
             groups or in neither.",
        world: |way, name| match (way, writers_and_reader(way, name, 1, PAIR).crashes(1)) {
            // Nobody else gives the leases back. That they expire is a fault here, which need not happen, so nobody is sure to come to an end.
            (Way::Leases, scenario) => scenario.key_expiries(2),
            (_, scenario) => scenario.property(everybody_ends()),
        },
    },
    Case {
        what: "answers are lost",
        about: "Two clients add a key each. A request is lost or delayed, or its reply is lost.",
        world: |way, name| match (way, writers(way, name).timeouts(1)) {
            (Way::Leases, scenario) => scenario.key_expiries(1),
            (_, scenario) => scenario,
        },
    },
    Case {
        what: "groups expire",
        about: "Two keys expire, groups or auxiliary records, while one client adds and another reads. The reader sees \
             two equal groups, and terminates.",
        world: |way, name| {
            let pair = Pair { life: LIFE, ..PAIR };
            writers_and_reader(way, name, 1, pair).key_expiries(2).property(everybody_ends())
        },
    },
    Case {
        what: "a node is lost",
        about: "Two clients add a key each. A node fails and may rejoin with its old data. Clients do not rehash, and \
             continue when it is back.",
        world: |way, name| {
            let table = HashTable::seed(2).placed("news", 0).placed("sports", 1).placed(BOTH, 0).placed(INTENT, 0);
            let table = table.placed("lease of news", 0).placed("lease of sports", 1);
            writers(way, name).hash_table(table).node_losses(1).node_returns(1)
        },
    },
];

/// The scenarios of one cure, in the order of the cases; with the property that is violated where it fails.
fn row(way: Way, cure: &str, expected: [Option<&'static str>; CASES.len()]) -> Vec<Scenario> {
    let field = |(Case { what, about, world }, expected): (&Case, Option<&'static str>)| {
        let named =
            |cure| if what.is_empty() { format!("two groups, {cure}") } else { format!("two groups, {cure}, {what}") };
        let scenario = world(way, named(cure)).about(*about);
        match expected {
            None => scenario,
            Some(violated) => scenario.expect_violation(violated).fixed_by(named("redo from the first")),
        }
    };
    CASES.iter().zip(expected).map(field).collect()
}

/// What each cure needs all its parts for.
fn mutants() -> Vec<Scenario> {
    let torn = |way, name: &str, about: &str, violated, repair: &str| {
        writers(way, format!("two groups, {name}")).about(about).expect_violation(violated).fixed_by(repair)
    };
    let evicted = |way, name: &str| {
        writers_and_reader(way, format!("two groups, {name}"), 2, PAIR).evictions(1).about(
            "One writer has changed the first group and not yet the second; the first is evicted, and the other writer begins again, with the \
             same number. Then the first writer's copy arrives.",
        )
    };
    vec![
        torn(
            Way::RedoBySet,
            "redo by SET",
            "A late copy of the first group overwrites a newer one in the second, and no later client repairs it.",
            AGREE,
            "two groups, redo from the first",
        ),
        evicted(Way::RedoByNumbersAlone, "redo, numbers alone compared")
            .expect_violation(SEEN)
            .fixed_by("two groups, redo, evicted"),
        evicted(Way::Redo, "redo, evicted"),
        torn(
            Way::IntentWithoutNumber,
            "intent record, its number ignored",
            "A late helper applies the change again.",
            ADDED,
            "two groups, intent record",
        ),
        writers_and_reader(Way::IntentDeletedEarly, "two groups, intent record, deleted early".into(), 1, PAIR)
            .about(
                "The writer crashes after deleting the record and before changing the second group. The reader loops \
                 forever.",
            )
            .crashes(1)
            .property(everybody_ends())
            .expect_violation(ENDS)
            .fixed_by("two groups, intent record, a writer dies"),
        torn(
            Way::LeasesBySet,
            "ordered leases without fencing",
            "Both leases expire while their holder writes, and another client is granted them.",
            AGREE,
            "two groups, ordered leases, leases expire",
        )
        .key_expiries(2),
        writers(Way::Leases, "two groups, ordered leases, leases expire".into())
            .about("Both leases expire while their holder writes, and another client is granted them.")
            .key_expiries(2),
    ]
}

/// One client adds a key by each cure in turn, to groups of its own.
fn costs() -> Scenario {
    const COSTS: [(Way, Pair<'static>, usize); 4] = [
        (Way::OneRecord, PAIR, 2),
        (Way::Redo, Pair { first: "a1", second: "a2", ..PAIR }, 4),
        (Way::Intent, Pair { first: "b1", second: "b2", ..PAIR }, 8),
        (Way::Leases, Pair { first: "c1", second: "c2", ..PAIR }, 10),
    ];
    scenario("two groups, what an add costs")
        .about("A single client adds a key to two groups with each method, to count the calls.")
        .source(SOURCE)
        .hash_table(HashTable::seed(1).counting_calls())
        .client("writer", |ctx: Context| async move {
            let mut expected = 0;
            for (way, pair, calls) in COSTS {
                adds(&ctx, way, pair).await?;
                expected += calls;
                ctx.mark_with("expected calls", &expected.to_string());
                ctx.work("look").await;
                ctx.unmark("expected calls");
            }
            Ok::<(), StoreError>(())
        })
        .properties([
            Property::always("each cure costs what it should", SOURCE, |view| {
                let (calls, expected) = (hash_table(view).calls(0), number(&view.client(0), "expected calls"));
                match calls as i64 == expected {
                    true => Ok(()),
                    false => Err(format!("{calls} calls were made by then, not {expected}")),
                }
            })
            .where_marked(&["expected calls"], 1),
            everybody_is_done(),
        ])
}

/// The scenarios of the table, and related ones.
pub fn scenarios() -> Vec<Scenario> {
    const HOLDS: Option<&str> = None;
    [
        // Each group by compare-and-set: two clients leave them in different orders, and no call has failed.
        row(
            Way::OneThenTheOther,
            "one after the other",
            [Some(AGREE), Some(SEEN), Some(AGREE), Some(SEEN), Some(AGREE)],
        ),
        row(Way::OneRecord, "one record", [HOLDS; 5]),
        row(Way::Redo, "redo from the first", [HOLDS; 5]),
        // When the record's group is gone, the change is known to the record alone.
        row(Way::Intent, "intent record", [HOLDS, HOLDS, HOLDS, Some(ENDS), HOLDS]),
        row(Way::Leases, "ordered leases", [HOLDS; 5]),
        mutants(),
        vec![costs()],
    ]
    .concat()
}
