//! What a program keeps in its memory is its state, whatever way it came there.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};

use futures_util::stream::FuturesUnordered;
use futures_util::{FutureExt, StreamExt};
use overtake_checker::finding::replay::replay;
use overtake_models::properties::{
    at_most_one_live_holder, everybody_ends, everybody_is_done, nobody_waits_forever, somebody_holds,
};
use overtake_models::{Options, Scenario, Verdict, check, scenario};
use overtake_recipes::client::stores::documents::eq;
use overtake_recipes::client::stores::{DataEnvironment, DocumentsClient, doc};
use overtake_recipes::{CreateMode, Environment, FencedResource, Token, Watch, ZkError, ZooKeeper};
use overtake_sim::program::{Context, ProgramResult};
use overtake_sim::stores::Documents;
use overtake_sim::world::Reductions;

fn world<F, Fut>(clients: usize, program: F) -> Scenario
where
    F: Fn(Context) -> Fut + Send + Sync + 'static,
    Fut: Future + 'static,
    Fut::Output: ProgramResult,
{
    let world = scenario("a program").node("/lock").clients(clients, program);
    world.properties([nobody_waits_forever(), everybody_is_done()])
}

/// The verdict, whether or not it is learnt which of the program's states go on alike.
fn verdict(scenario: &Scenario) -> Verdict {
    let reductions = Reductions { forget_gone: true, ..Reductions::ALL };
    let learnt = check(scenario, &Options { reductions, ..Options::default() }).unwrap().verdict;
    let plain = check(scenario, &Options::default()).unwrap().verdict;
    assert_eq!(learnt.word(), plain.word(), "{learnt:?} {plain:?}");
    plain
}

/// The name of the property that is violated, or the verdict.
fn violated(scenario: &Scenario) -> String {
    match verdict(scenario) {
        Verdict::Falsified(findings) => {
            assert_eq!(findings[0].trace.to_string().parse().as_ref(), Ok(&findings[0].trace));
            findings[0].property.into()
        }
        other => other.word().into(),
    }
}

async fn enqueue(ctx: &Context) -> Result<(String, Vec<String>), ZkError> {
    let zk = ctx.zookeeper();
    let path = zk.create("/lock/n-", b"", CreateMode::PersistentSequential).await?;
    Ok((path["/lock/".len()..].to_owned(), zk.children("/lock").await?))
}

#[test]
fn lists_come_in_more_than_one_order_to_whoever_trusts_it() {
    async fn first_in_the_list(ctx: Context) -> Result<(), ZkError> {
        let (own, names) = enqueue(&ctx).await?;
        if names[0] == own {
            ctx.mark_with("holds", &format!("/lock/{own}"));
            ctx.work("work").await;
            ctx.unmark("holds");
        }
        Ok(())
    }
    let world = world(2, first_in_the_list).properties([at_most_one_live_holder(), somebody_holds()]);
    assert_eq!(violated(&world), "at most one live holder");
}

#[test]
fn memory_that_never_repeats_is_no_proof_unless_that_is_allowed() {
    async fn keeps_a_log(ctx: Context) {
        let mut log = Vec::new();
        while let n @ 1.. = ctx.choose(2).await {
            log.push(n);
        }
    }
    let world = world(1, keeps_a_log);
    match verdict(&world) {
        Verdict::Inconclusive(why) => assert!(why.contains("client memory never repeats"), "{why}"),
        other => panic!("{other:?}"),
    }
    let allowed = check(&world.memory_may_grow(), &Options::default()).unwrap();
    assert!(matches!(allowed.verdict, Verdict::Proved), "{:?}", allowed.verdict);
    assert!(allowed.taken_to_be_alike > 0);
}

/// Makes a node, keeps only what `key` makes of its number, and looks for the same in the list.
async fn finds<K: PartialEq + 'static>(ctx: Context, key: fn(&str) -> K) -> bool {
    let zk = ctx.zookeeper();
    let number = |path: &str| key(path.rsplit('-').next().expect("a number"));
    let mine = number(&zk.create("/lock/n-", b"", CreateMode::EphemeralSequential).await.expect("no faults"));
    ctx.work("between").await;
    zk.children("/lock").await.expect("no faults").iter().any(|name| number(name) == mine)
}

#[test]
fn what_a_program_has_made_of_a_name_is_known_again() {
    fn hash(number: &str) -> u64 {
        number.bytes().fold(7, |hash, byte| (hash ^ u64::from(byte)).wrapping_mul(0x9E37_79B9_7F4A_7C15))
    }
    let digits = |number: &str| number.trim_start_matches('0').to_owned();
    let right = |found: bool| assert!(found, "its own node is not in the list");
    for scenario in [
        world(1, move |ctx| async move { right(finds(ctx, digits).await) }),
        world(1, move |ctx| async move { right(finds(ctx, hash).await) }),
    ] {
        assert_eq!(violated(&scenario), "proved");
    }
    let wrong = world(1, move |ctx| async move { assert!(!finds(ctx, hash).await, "it is in the list") });
    assert_eq!(violated(&wrong), "no program panics");
}

#[test]
fn two_pieces_of_work_of_one_name_are_told_apart() {
    async fn program(ctx: Context) {
        let done = std::rc::Rc::new(std::cell::Cell::new(false));
        let (other, seen) = (ctx.clone(), done.clone());
        let task = ctx.spawn_task(async move {
            other.work("w").await;
            assert!(seen.get(), "the other comes first");
        });
        ctx.work("w").await;
        done.set(true);
        task.await;
    }
    assert_eq!(violated(&world(1, program)), "no program panics");
}

fn number(path: &str) -> i64 {
    path[path.len() - 10..].parse().expect("ten digits")
}

/// A server that has just begun gives the numbers 0, 1, 2 …, of which a client sees some.
#[test]
fn a_certain_number_or_distance_is_met() {
    type Holds = fn(&[i64]) -> bool;
    let right: [Holds; 6] = [
        |own| own[0] != 2,
        |own| own[0] != 1,
        |own| own[0] % 3 != 1,
        |own| (own[0] ^ own[1]) & 1 == 1,
        |own| own[1] - own[0] >= own[2] - own[1],
        |own| own[1] - own[0] <= own[2] - own[1],
    ];
    for holds in right {
        let creates = move |ctx: Context| async move {
            let mut own = Vec::new();
            for _ in 0..3 {
                own.push(number(&ctx.zookeeper().create("/lock/n-", b"", CreateMode::PersistentSequential).await?));
            }
            assert!(holds(&own), "another number");
            Ok::<_, ZkError>(())
        };
        assert_eq!(violated(&world(2, creates)), "not checkable");
    }
}

#[test]
fn ones_own_id_is_not_always_the_lowest() {
    async fn lowest(ctx: Context) -> Result<(), ZkError> {
        let (zk, own) = (ctx.zookeeper(), ctx.unique_id());
        zk.create(&format!("/lock/{own}"), b"", CreateMode::Persistent).await?;
        assert!(zk.children("/lock").await?.iter().all(|other| *other >= own), "another is lower");
        Ok(())
    }
    assert_eq!(violated(&world(2, lowest)), "not checkable");
    assert_eq!(violated(&world(2, lowest).literal_owners()), "no program panics");
    async fn in_order(ctx: Context) {
        let (one, two) = (ctx.unique_id(), ctx.unique_id());
        ctx.work("work").await;
        assert!(one < two, "ids are random");
    }
    assert_eq!(violated(&world(1, in_order)), "not checkable");
    assert_eq!(violated(&world(1, in_order).literal_owners()), "proved");
}

/// The end of a run is not the end of the program.
#[test]
fn what_panics_when_it_is_dropped_too_early_does_no_harm() {
    struct Bomb(bool);
    impl Drop for Bomb {
        fn drop(&mut self) {
            assert!(self.0, "not released");
        }
    }
    async fn releases(ctx: Context) {
        let mut bomb = Bomb(false);
        ctx.work("work").await;
        bomb.0 = true;
    }
    assert_eq!(violated(&world(2, releases)), "proved");
}

#[test]
fn memory_that_another_thread_has_made_counts() {
    async fn six_times(ctx: Context) {
        let count = std::thread::spawn(|| Box::new(std::cell::Cell::new(0))).join().expect("no panic");
        while ctx.choose(2).await == 0 {
            count.set(count.get() + 1);
            assert!(count.get() < 6, "six times");
        }
    }
    assert_eq!(violated(&world(1, six_times)), "no program panics");
}

/// A task that is polled late sees at once what has come meanwhile.
#[test]
fn two_things_may_have_come_before_a_program_looks() {
    async fn chunks(ctx: Context) {
        let both: FuturesUnordered<_> = [ctx.work("one"), ctx.work("other")].into_iter().collect();
        let mut chunks = both.ready_chunks(2);
        while let Some(chunk) = chunks.next().await {
            assert!(chunk.len() == 1, "both at once");
        }
    }
    async fn events(ctx: Context) -> Result<(), ZkError> {
        let zk = ctx.zookeeper();
        let (_, stat, mut one) = zk.watch_data("/lock").await?;
        let (_, mut other) = zk.watch_children("/lock").await?;
        if stat.version == 0 {
            Watch::next(&mut one).await;
            assert!(Watch::next(&mut other).now_or_never().is_none(), "both at once");
        }
        Ok(())
    }
    async fn writes(ctx: Context) -> Result<(), ZkError> {
        let zk = ctx.zookeeper();
        zk.set_data("/lock", b"", None).await?;
        zk.create("/lock/a", b"", CreateMode::Persistent).await.map(drop)
    }
    /// It does with two what it does with one after the other.
    async fn drains(ctx: Context) {
        let both: FuturesUnordered<_> = [ctx.work("one"), ctx.work("other")].into_iter().collect();
        let done: usize = both.ready_chunks(2).map(|chunk| chunk.len()).fold(0, async |sum, len| sum + len).await;
        assert_eq!(done, 2);
    }
    assert_eq!(violated(&world(1, chunks)), "no program panics");
    assert_eq!(violated(&world(1, events).client("writer", writes)), "no program panics");
    assert_eq!(violated(&world(1, drains)), "proved");
}

/// Two at a time are tried wherever they may come; three only when a small proof is looked at once more.
#[test]
fn three_answers_may_come_before_a_program_looks() {
    let program = |ctx: Context| async move {
        let zk = ctx.zookeeper();
        let mut reads = (0..3).map(|_| zk.exists("/lock")).collect::<FuturesUnordered<_>>().ready_chunks(3);
        while let Some(answers) = reads.next().await {
            assert!(answers.len() < 3, "all at once");
        }
    };
    assert!(matches!(check(&world(1, program), &Options::default()).unwrap().verdict, Verdict::Falsified(_)));
}

#[test]
fn answers_of_the_resource_overtake_each_other_and_come_together() {
    /// The lower token is refused only after the higher one was taken.
    async fn writes_twice(ctx: Context, is_wrong: fn(&[bool]) -> bool) {
        let resource = ctx.resource();
        let writes: FuturesUnordered<_> =
            [1, 2].map(|n| resource.write("/lock", Token::Counter(n))).into_iter().collect();
        let mut answers = writes.map(|answer| answer.is_ok()).ready_chunks(2);
        assert!(!is_wrong(&answers.next().await.expect("there are two")), "a message\n of two lines");
    }
    let first_answers = |is_wrong| violated(&world(1, move |ctx| writes_twice(ctx, is_wrong)).resource());
    assert_eq!(first_answers(|taken| taken == [false]), "no program panics");
    assert_eq!(first_answers(|taken| taken.len() == 2), "no program panics");
    assert_eq!(first_answers(|taken| taken == [false, false]), "proved");
}

#[test]
fn ids_of_documents_do_not_tell_which_came_first() {
    async fn inserts(ctx: Context, holds: fn(i64, i64) -> bool) {
        let documents = ctx.documents();
        documents.insert("bids", doc([("by", "late".into())])).await.unwrap();
        let id = async |by: &str| documents.find_one("bids", eq("by", by)).await.unwrap().unwrap().int("_id");
        assert!(holds(id("early").await, id("late").await));
    }
    let bids = || Documents::from([("bids", doc([("by", "early".into())]))]);
    let verdict = |holds| violated(&world(1, move |ctx| inserts(ctx, holds)).documents(bids()));
    assert_eq!(verdict(|early, late| early < late), "no program panics");
    assert_eq!(verdict(|early, late| early != late), "proved");
}

#[test]
fn nobody_may_count_on_a_background_task_after_the_end() {
    async fn program(ctx: Context, joins: bool) {
        let zk = ctx.zookeeper();
        let task = ctx.spawn_background(async move { zk.set_data("/lock", b"", None).await.is_ok() });
        if joins {
            task.await;
        }
    }
    let leaves = world(1, |ctx| program(ctx, false));
    assert!(verdict(&leaves).why().is_some_and(|why| why.contains("writes after the program has returned")));
    let spared = leaves.clone().spared().client("other", |ctx| ctx.work("work"));
    assert_eq!(violated(&spared.crashes(1)), "inconclusive");
    assert_eq!(violated(&leaves.crashes(1)), "proved");
    assert_eq!(violated(&world(1, |ctx| program(ctx, true))), "proved");
}

#[cfg(all(target_os = "linux", target_env = "gnu"))]
#[test]
fn a_captured_flag_that_only_the_first_run_finds_is_named() {
    fn fails_later(is_first: impl Fn() -> bool + Send + Sync + 'static) -> Verdict {
        let program = move |ctx: Context| {
            let is_first = is_first();
            async move {
                ctx.work("work").await;
                assert!(!is_first);
            }
        };
        check(&world(2, program), &Options::default()).unwrap().verdict
    }
    let (flag, token) = (AtomicBool::new(true), Arc::new(Mutex::new(Some(7))));
    for verdict in [
        fails_later(move || flag.swap(false, Ordering::Relaxed)),
        fails_later(move || token.lock().unwrap().take().is_some()),
    ] {
        assert!(verdict.why().is_some_and(|why| why.contains("its closure has captured")), "{verdict:?}");
    }
    let setting = Arc::new(Mutex::new(false));
    assert_eq!(fails_later(move || *Arc::clone(&setting).lock().unwrap()).word(), "proved");
}

async fn write(ctx: &Context, token: i64) -> bool {
    ctx.resource().write("/lock", Token::Counter(token)).await.is_ok()
}

#[test]
fn others_may_learn_of_a_write_before_its_writer() {
    let marks = |token, taken, mark| {
        move |ctx: Context| async move {
            if write(&ctx, token).await == taken {
                ctx.mark(mark);
            }
        }
    };
    let both = world(1, marks(2, true, "leads")).client("former", marks(1, false, "deposed")).resource();
    let both = both.always("somebody leads", |view| {
        let is_vacant = view.client(1).is_marked("deposed") && !view.client(0).is_marked("leads");
        if is_vacant { Err("nobody does".into()) } else { Ok(()) }
    });
    assert_eq!(violated(&both), "somebody leads");
}

#[test]
fn a_write_is_answered_however_many_others_are() {
    async fn program(ctx: Context) {
        let done = std::cell::Cell::new(false);
        futures_util::join!(write(&ctx, 2).map(|_| done.set(true)), async {
            while !done.get() {
                write(&ctx, 1).await;
            }
        });
    }
    assert_eq!(violated(&world(1, program).resource().crashes(1).property(everybody_ends())), "proved");
}

#[test]
fn equal_answers_that_come_together_replay() {
    async fn program(ctx: Context) {
        let writes: FuturesUnordered<_> = (0..3).map(|at| write(&ctx, 1).map(move |_| at)).collect();
        assert_ne!(writes.ready_chunks(3).next().await, Some(vec![1, 0]));
    }
    let scenario = world(1, program).resource();
    let Verdict::Falsified(found) = check(&scenario, &Options::default()).unwrap().verdict else {
        panic!("no finding")
    };
    replay(&scenario.world().unwrap(), &found[0].trace.steps).unwrap();
}
