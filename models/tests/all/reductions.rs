//! Reductions change no verdict: every scenario small enough, with each of them on and off.

use overtake_checker::expected::{Entry, Manifest};
use overtake_checker::search::Limits;
use overtake_models::properties::{everybody_is_done, nobody_waits_forever};
use overtake_models::{Options, Property, Verdict, all, check, scenario};
use overtake_recipes::client::stores::{DataEnvironment, Expiration, HashTableClient};
use overtake_recipes::{CreateMode, Environment, Watch, ZkError, ZooKeeper};
use overtake_sim::names::Text;
use overtake_sim::program::Context;
use overtake_sim::stores::HashTable;
use overtake_sim::world::{ClientView, Link, Reductions, View};

/// States, under all reductions, up to which the unreduced space is small enough here.
const SMALL: usize = 1_500;

fn verdict(
    scenario: &overtake_models::Scenario,
    reductions: Reductions,
) -> Option<(&'static str, Vec<&'static str>, u64)> {
    let limits = Limits { every_property: true, memory: 48 << 20, ..Limits::default() };
    let checked = check(scenario, &Options { reductions, limits }).unwrap();
    if matches!(checked.verdict, Verdict::Inconclusive(_)) {
        return None;
    }
    let mut violated: Vec<&'static str> = match &checked.verdict {
        Verdict::Falsified(findings) => findings.iter().map(|f| f.property).collect(),
        _ => Vec::new(),
    };
    violated.sort_unstable();
    Some((checked.verdict.word(), violated, checked.seen.reached))
}

#[test]
fn each_reduction_keeps_every_verdict_and_every_violated_property() {
    let mut compared = 0;
    let manifest: Manifest = include_str!("../../expected.txt").parse().expect("models/manifest.txt");
    let is_large = |e: &Entry| e.expected == "proved" && e.states.is_none_or(|n| n > SMALL);
    let large = |name: &str| manifest.entries.iter().any(|e| e.name == name && is_large(e));
    let stride = crate::sample(6, 1);
    for scenario in all().into_iter().filter(|s| !large(s.name())).step_by(stride) {
        let limits = Limits { memory: 48 << 20, ..Limits::default() };
        // A space without end comes to the memory allowed, or to what a world can name, whichever is first.
        let Ok(all) = check(&scenario, &Options { limits, ..Options::default() }) else { continue };
        if all.seen.states > SMALL || matches!(all.verdict, Verdict::Inconclusive(_)) {
            continue;
        }
        // A faulty program may have a space without end behind its first violation.
        let Some(plain) = verdict(&scenario, Reductions::NONE) else { continue };
        for reductions in [
            Reductions::ALL,
            Reductions::EXACT,
            Reductions { renumber: true, ..Reductions::NONE },
            Reductions { symmetry: true, ..Reductions::NONE },
            Reductions { deliver_first: true, ..Reductions::NONE },
        ] {
            assert_eq!(verdict(&scenario, reductions), Some(plain.clone()), "{} under {reductions:?}", scenario.name());
        }
        compared += 1;
    }
    assert!(compared > 200 / stride, "only {compared} scenarios were small enough to compare");
}

/// Watches for `/there` to be made, makes it, and hears of it.
async fn makes_what_it_watches(ctx: Context) {
    let zk = ctx.zookeeper();
    let (_, mut made) = zk.watch_exists("/there").await.unwrap();
    let _ = zk.create("/there", b"", CreateMode::Persistent).await;
    made.next().await;
    ctx.work("work").await;
}

/// Violated only in states that a delivery passes over when it goes first.
#[test]
fn deliveries_do_not_pass_over_what_a_property_looks_at() {
    type Look = fn(&ClientView<'_>, bool) -> bool;
    let looks: [(&str, Look); 7] = [
        ("watches what has come", |client, there| there && !client.watched_paths().is_empty()),
        ("waits for what is done", |client, there| there && client.waits_for().iter().any(|w| w.contains("create"))),
        ("is sent something", |client, _| !client.frames().is_empty()),
        ("is sent something, in words", |client, _| !client.incoming().is_empty()),
        ("has asked for nothing", |client, there| !there && client.requests().is_empty()),
        ("has asked for nothing, in words", |client, there| !there && client.outgoing().is_empty()),
        ("stands where it is answered", |client, there| there && client.key().is_some_and(|key| key.ops.len() > 1)),
    ];
    for (name, look) in looks {
        let check_it = move |view: &View<'_>| {
            let there = view.zookeeper().node(Text::new("/there")).is_some();
            let found = view.clients().any(|client| look(&client, there));
            if found { Err(name.to_owned()) } else { Ok(()) }
        };
        let alone = scenario("looks").clients(1, makes_what_it_watches).property(everybody_is_done());
        let scenario = alone.clone().property(Property::always(name, "details of a client", check_it));
        let plain = verdict(&scenario, Reductions::NONE).unwrap();
        assert_eq!((plain.0, &plain.1[..]), ("falsified", &[name][..]));
        assert_eq!(verdict(&scenario, Reductions::ALL), Some(plain), "{name}");
        let sometimes = Property::sometimes("it happens", move |view| check_it(view).is_err());
        let scenario =
            alone.property(Property::always("nothing", "nothing", |_| Ok(())).seen_to_fail()).property(sometimes);
        assert_eq!(verdict(&scenario, Reductions::ALL).map(|found| found.0), Some("proved"), "{name}");
    }
}

/// Two clients are alike, and the property is about one of them: whichever it is, it may be the first.
#[test]
fn symmetry_does_not_hide_which_client_it_was() {
    async fn works(ctx: Context) {
        ctx.work("arrival").await;
        ctx.mark("holds");
        ctx.work("work").await;
    }
    type Which = fn(&View<'_>, usize) -> bool;
    let ways: [(&str, Which); 4] = [
        ("by place", |view, one| view.client(one).is_marked("holds")),
        ("by order", |view, one| view.clients().nth(one).unwrap().is_marked("holds")),
        ("by slot", |view, one| view.clients().any(|c| c.slot() == one && c.is_marked("holds"))),
        ("by name", |view, one| {
            view.clients().any(|c| c.name().ends_with(&(one + 1).to_string()) && c.is_marked("holds"))
        }),
    ];
    for (name, holds) in ways {
        for one in 0..3 {
            let first = move |view: &View<'_>| {
                let others = view.clients().filter(|c| c.is_marked("holds")).count();
                if holds(view, one) && others == 1 { Err("it is the first".into()) } else { Ok(()) }
            };
            let scenario = scenario("first").clients(3, works);
            let scenario = scenario.properties([Property::always(name, "a client", first), everybody_is_done()]);
            assert_eq!(verdict(&scenario, Reductions::ALL).map(|found| found.1), Some(vec![name]), "{name} {one}");
        }
    }
}

/// A parent that is created again counts from 0: the third node has the name of the third before. Numbers that were renumbered meanwhile would miss
/// each other.
#[test]
fn a_name_that_comes_again_is_the_same_name() {
    async fn third(ctx: &Context) -> Result<String, ZkError> {
        let zk = ctx.zookeeper();
        zk.create("/parent", b"", CreateMode::Persistent).await?;
        for _ in 0..2 {
            let made = zk.create("/parent/n-", b"", CreateMode::PersistentSequential).await?;
            zk.delete(&made, None).await?;
        }
        zk.create("/parent/n-", b"", CreateMode::PersistentSequential).await
    }
    async fn deletes_it_twice(ctx: Context) -> Result<(), ZkError> {
        let (zk, first) = (ctx.zookeeper(), third(&ctx).await?);
        zk.delete(&first, None).await?;
        zk.delete("/parent", None).await?;
        third(&ctx).await?;
        assert_eq!(zk.delete(&first, None).await, Err(ZkError::NoNode), "somebody else's");
        Ok(())
    }
    // The numbers under two parents come together at the fourth.
    async fn compares(ctx: Context) -> Result<(), ZkError> {
        let mut last = [0, 0];
        for (last, parent) in last.iter_mut().zip(["/one/n-", "/other/n-"]) {
            for _ in 0..4 {
                let made = ctx.zookeeper().create(parent, b"", CreateMode::PersistentSequential).await?;
                ctx.zookeeper().delete(&made, None).await?;
                *last = made[parent.len()..].parse::<u32>().expect("a number");
            }
        }
        assert!(last[0] != last[1], "they are the same");
        Ok(())
    }
    let two = scenario("two parents").node("/one").node("/other").clients(1, compares).property(nobody_waits_forever());
    assert!(matches!(two.check().verdict, Verdict::Falsified(_)));
    let checked = scenario("twice").clients(1, deletes_it_twice).property(nobody_waits_forever()).check();
    assert!(matches!(checked.verdict, Verdict::Falsified(_)), "{:?}", checked.verdict);
}

/// A client writes a key and goes on as given. Another can read the key before the reply has reached the writer, and
/// the claim about the writer is false only then.
fn is_falsified_after_a_write<F: Future + 'static>(then: fn(Context) -> F, claim: fn(&ClientView<'_>) -> bool) -> bool {
    let writer = move |ctx: Context| async move {
        ctx.hash_table().set("key", 1.into(), Expiration::Never).await.unwrap();
        then(ctx).await;
    };
    let reader = |ctx: Context| async move {
        if ctx.hash_table().get("key").await.unwrap().is_some() {
            ctx.mark("saw");
        }
    };
    let by_then = move |view: &View<'_>| match view.client(1).is_marked("saw") && !claim(&view.client(0)) {
        true => Err("not yet".into()),
        false => Ok(()),
    };
    let servers = scenario("after a write").with_zookeeper().hash_table(HashTable::memcached(1));
    let both = servers.client("writer", writer).unconnected().client("reader", reader);
    // With renumbering, a small proof would be searched again without early replies.
    let options = Options { reductions: Reductions { deliver_first: true, ..Reductions::NONE }, ..Options::default() };
    let checked = both.property(Property::always("by then", "", by_then)).check_with(&options);
    matches!(checked.verdict, Verdict::Falsified(_))
}

#[test]
fn a_property_may_read_messages_only_in_quiescent_states() {
    assert!(is_falsified_after_a_write(|_| std::future::pending::<()>(), |writer| writer.flights().is_empty()));
}

#[test]
fn a_reply_that_opens_a_session_is_visible() {
    let connects = |ctx: Context| async move { ctx.zookeeper().connect().await };
    assert!(is_falsified_after_a_write(connects, |writer| writer.link() == Link::Up));
}
