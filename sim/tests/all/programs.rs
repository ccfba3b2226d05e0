//! Programs as automata: what they may do, and how they are caught at what they may not.

use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};

use overtake_recipes::{AddWatchMode, CreateMode, Environment, Watch, WatchedEvent, ZooKeeper};
use overtake_sim::program::{Context, Naming, Outcome, ProgramError};
use overtake_sim::world::{Budget, Engine, Reductions, World};

use super::worlds::{error, explore, outcomes, setup, world};

#[test]
fn a_call_that_nobody_awaits_is_not_sent() {
    let forgets = |ctx: Context| async move {
        let zk = ctx.zookeeper();
        drop(zk.create("/lock/a", b"", CreateMode::Persistent));
        let later = zk.create("/lock/b", b"", CreateMode::Persistent);
        ctx.work("step").await;
        let found = zk.children("/lock").await.unwrap();
        assert!(found.is_empty(), "{found:?}");
        later.await.unwrap();
    };
    assert_eq!(outcomes(&world(1, Budget::default(), Naming::default(), forgets)), [None, Some(Outcome::Finished)]);
}

#[test]
fn names_and_data_come_back_as_they_were() {
    let program = |ctx: Context| async move {
        let zk = ctx.zookeeper();
        let first = zk.create("/lock/n-", b"", CreateMode::Persistent).await.unwrap();
        let number = zk.create("/lock/n-", b"", CreateMode::PersistentSequential).await.unwrap();
        for prefix in ["/lock/x--", &first, &number] {
            let token = u64::MAX - 1;
            let own = zk.create(prefix, &token.to_be_bytes(), CreateMode::PersistentSequential).await.unwrap();
            let (data, stat) = zk.get_data(&own).await.unwrap();
            assert_eq!((data, stat.data_length), (token.to_be_bytes().to_vec(), 8));
            zk.delete(&own, None).await.unwrap();
        }
    };
    let world = world(1, Budget::default(), Naming::default(), program);
    assert_eq!(outcomes(&world), [None, Some(Outcome::Finished)]);
}

/// The node that a client hears of first when another's session with two nodes ends.
async fn first_gone(ctx: Context, closes: bool) -> Result<(), String> {
    let zk = ctx.zookeeper();
    let create = |path| zk.create(path, b"", CreateMode::Ephemeral);
    if create("/lock/a").await.is_ok() {
        create("/lock/b").await.map_err(|_| "")?;
        if closes {
            zk.close().await.map_err(|_| "")?;
        }
        return std::future::pending().await;
    }
    let mut watch = zk.add_watch("/lock", AddWatchMode::PersistentRecursive).await.map_err(|_| "")?;
    for path in ["/lock/a", "/lock/b"] {
        zk.exists(path).await.ok().flatten().ok_or("")?;
    }
    match watch.next().await {
        WatchedEvent::Node { path, .. } => Err(path),
        WatchedEvent::Session(_) => Ok(()),
    }
}

#[test]
fn the_nodes_of_a_session_that_ends_go_in_either_order() {
    let expiry = Budget { expiries: 1, ..Budget::default() };
    for (closes, budget) in [(true, Budget::default()), (false, expiry)] {
        for followers in [0, 1] {
            let program = move |ctx| first_gone(ctx, closes);
            let mut setup = setup(2, budget, Naming::default(), program);
            setup.followers = followers;
            setup.clients[1].server = followers as u8;
            let outcomes = outcomes(&World::new(setup));
            for path in ["/lock/a", "/lock/b"] {
                let first = Some(Outcome::Failed(path.into()));
                assert!(outcomes.contains(&first), "{path}, {followers} followers, closed: {closes}");
            }
        }
    }
}

#[test]
fn a_program_with_a_memory_of_its_own_is_not_deterministic() {
    static RUNS: AtomicUsize = AtomicUsize::new(0);
    let remembers = |ctx: Context| async move {
        ctx.work("step").await;
        ctx.mark_with("run", &RUNS.fetch_add(1, Ordering::Relaxed).to_string());
    };
    let caught = error(Naming::default(), remembers);
    assert!(matches!(&caught, ProgramError::NotDeterministic { program, .. } if program == "program"), "{caught}");
    assert!(caught.to_string().contains("only through the servers"));
}

/// Padding may hold the name of something that is no more, and in another run of the same it does not.
#[test]
fn a_name_left_over_in_memory_is_no_difference() {
    static LEAVES: AtomicBool = AtomicBool::new(true);
    let program = |ctx: Context| async move {
        let make =
            || async { ctx.zookeeper().create("/lock/n-", b"", CreateMode::PersistentSequential).await.unwrap() };
        let left = Some(make().await).filter(|_| LEAVES.load(Ordering::Relaxed));
        ctx.mark_with("has", &make().await);
        ctx.work("step").await;
        drop(left);
    };
    let world = world(1, Budget::default(), Naming::default(), program);
    explore(&world, Reductions::NONE);
    LEAVES.store(false, Ordering::Relaxed);
    world.automaton().run_again();
    assert_eq!(world.error(), None);
}

#[test]
fn a_program_that_looks_into_a_number_is_caught_unless_it_says_so() {
    async fn odd(ctx: Context) {
        let made = ctx.zookeeper().create("/lock/n-", b"", CreateMode::PersistentSequential).await.unwrap();
        let number: u64 = made[made.len() - 10..].parse().unwrap();
        ctx.mark(if number % 2 == 1 { "odd" } else { "even" });
        ctx.work("step").await;
    }
    assert!(matches!(error(Naming::default(), odd), ProgramError::LooksIntoNames { .. }));
    // Without its zeros 10 comes before 9.
    async fn as_text(ctx: Context) {
        let make =
            || async { ctx.zookeeper().create("/lock/n-", b"", CreateMode::PersistentSequential).await.unwrap() };
        let [one, two] =
            [make().await, make().await].map(|made| made["/lock/n-".len()..].trim_start_matches('0').to_owned());
        ctx.mark(if one < two { "in order" } else { "out of order" });
        ctx.work("step").await;
    }
    let texts = world(1, Budget::default(), Naming::default(), as_text);
    explore(&texts, Reductions::NONE);
    texts.automaton().run_again();
    assert!(matches!(texts.error(), Some(ProgramError::LooksIntoNames { .. })), "{:?}", texts.error());
    // Whether a session's number is even.
    let is_even = |ctx: Context| async move {
        let even = ctx.zookeeper().session_id() % 2 == 0;
        ctx.work("step").await;
        ctx.mark(if even { "even" } else { "odd" });
        ctx.work("step").await;
    };
    let sessions = world(1, Budget::default(), Naming::default(), is_even);
    explore(&sessions, Reductions::NONE);
    sessions.automaton().run_again();
    assert!(sessions.error().is_some());
    let world = world(2, Budget::default(), Naming { literal_numbers: true, ..Naming::default() }, odd);
    assert_eq!(outcomes(&world), [None, Some(Outcome::Finished)]);
}

#[test]
fn a_task_may_watch_for_ever_and_can_be_aborted() {
    async fn watches(ctx: Context) {
        let (zk, listens) = (ctx.zookeeper(), ctx.clone());
        let listen = async move {
            let Ok((_, mut watch)) = zk.watch_children("/lock").await else { return };
            loop {
                watch.next().await;
                listens.mark("heard");
            }
        };
        match ctx.choose(3).await {
            0 => drop(ctx.spawn_task(listen)),
            1 => drop(ctx.spawn_background(listen)),
            _ => {
                let task = ctx.spawn_task(listen);
                ctx.work("something").await;
                task.abort();
            }
        }
    }
    let world = world(1, Budget::default(), Naming::default(), watches);
    let mut engine = Engine::new(&world, Reductions::NONE);
    let mut ends = Vec::new();
    for state in explore(&world, Reductions::NONE) {
        if engine.successors(&state, |_, _, _| {}) == 0 {
            let view = world.view(&state);
            ends.push((view.client(0).is_over(), view.client(0).watched_paths().len()));
        }
    }
    ends.sort_unstable();
    // Waits for ever; is over, and still watches; has nothing left.
    assert_eq!(ends, [(false, 1), (true, 0), (true, 1)]);
}

#[test]
fn a_program_that_makes_a_number_up_is_caught() {
    let guesses = |ctx: Context| async move {
        let _ = ctx.zookeeper().exists("/lock/n-0000000000").await;
    };
    let caught = error(Naming::default(), guesses);
    assert!(matches!(&caught, ProgramError::LooksIntoNames { .. }), "{caught}");
}

#[test]
fn a_program_that_never_waits_is_caught() {
    let spins = |ctx: Context| async move {
        ctx.mark("spins");
        std::future::poll_fn(|cx| {
            cx.waker().wake_by_ref();
            std::task::Poll::<()>::Pending
        })
        .await;
    };
    let caught = error(Naming::default(), spins);
    assert!(matches!(caught, ProgramError::NeverRests { .. }), "{caught}");
}
