//! The clock and random numbers of a program are the checker's. Only where the C library's answers can be replaced; elsewhere the clock goes on by itself, and
//! hash maps differ by chance.
#![cfg(all(target_os = "linux", target_env = "gnu"))]

use std::cell::Cell;
use std::collections::HashMap;
use std::future::ready;
use std::pin::Pin;
use std::sync::OnceLock;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::{Duration, Instant, SystemTime};

use futures_util::FutureExt;
use overtake_recipes::{CreateMode, Environment, ZooKeeper};
use overtake_sim::program::{Context, Naming, Outcome, ProgramError};
use overtake_sim::world::{Budget, Reductions, World};

use super::worlds::{error, explore, outcomes, setup, world};

#[test]
fn a_deadline_by_the_machines_clock_is_named() {
    let gives_up = |ctx: Context| async move {
        let begin = Instant::now();
        while begin.elapsed() < Duration::from_secs(5) {
            if ctx.zookeeper().exists("/lock/free").await.unwrap().is_some() {
                return;
            }
        }
        panic!("gives up");
    };
    let error = error(Naming::default(), gives_up).to_string();
    assert!(error.contains("depends on the system clock"), "{error}");
}

#[test]
fn the_order_of_a_hash_map_is_named() {
    let asks_in_any_order = |ctx: Context| async move {
        let paths: HashMap<String, u8> = (0..20).map(|n| (format!("/lock/{n}"), n)).collect();
        for path in paths.keys() {
            ctx.zookeeper().exists(path).await.unwrap();
        }
    };
    let error = error(Naming::default(), asks_in_any_order).to_string();
    assert!(error.contains("order of a hash map"), "{error}");
}

#[test]
fn logs_with_the_time_and_maps_that_are_only_looked_up_do_no_harm() {
    let program = |ctx: Context| async move {
        let mut kept: HashMap<u8, String> = HashMap::new();
        for round in 0..3 {
            let fresh: HashMap<u8, SystemTime> = (0..9).map(|key| (key, SystemTime::now())).collect();
            kept.insert(round, format!("{:?}", fresh[&3]));
            ctx.zookeeper().exists("/lock").await.unwrap();
        }
    };
    let world = world(2, Budget::default(), Naming::default(), program);
    assert_eq!(outcomes(&world), [None, Some(Outcome::Finished)]);
}

#[test]
fn memory_with_hash_maps_repeats() {
    async fn retries(ctx: Context) {
        let mut seen = HashMap::from([("tries", 0)]);
        loop {
            let round: HashMap<&str, u8> = [("a", 1), ("b", 2)].into();
            seen.insert("last", round["b"]);
            ctx.zookeeper().exists("/lock").await.unwrap();
        }
    }
    let world = world(1, Budget::default(), Naming::default(), retries);
    assert!(explore(&world, Reductions::NONE).len() < 20);
    assert_eq!(world.error(), None);
}

#[test]
fn other_deadlines_processes_and_addresses_are_named() {
    fn seconds() -> u64 {
        SystemTime::now().duration_since(SystemTime::UNIX_EPOCH).unwrap().as_secs()
    }
    type Rule = (fn() -> bool, &'static str);
    let rules: [Rule; 6] = [
        (|| seconds() < 1_900_000_000, "the system clock"),
        (|| seconds() / 3600 % 24 == 3, "the system clock"),
        (|| seconds() / 86_400 % 7 == 6, "the system clock"),
        (|| std::process::id().is_multiple_of(2), "the process id"),
        (|| std::process::id() % 10 == 7, "the process id"),
        (
            || {
                let (one, two) = (Box::new(1), Box::new(2));
                &raw const *one < &raw const *two
            },
            "addresses",
        ),
    ];
    for (rule, cause) in rules {
        let error = error(Naming::default(), move |ctx: Context| async move {
            ctx.work(if rule() { "one" } else { "two" }).await;
        });
        assert!(error.to_string().contains(cause), "{error}");
    }
}

#[test]
fn whoever_waits_for_the_clock_in_a_loop_comes_to_an_end() {
    let spins = |_: Context| async move {
        let begin = Instant::now();
        while begin.elapsed() < Duration::from_millis(1) {}
    };
    assert_eq!(outcomes(&world(1, Budget::default(), Naming::default(), spins)), [Some(Outcome::Finished)]);
}

/// Which of two things that are ready comes first is tried both ways.
#[test]
fn select_takes_either_branch() {
    const FIRST: [&str; 4] = ["one one", "one two", "two one", "two two"];
    let selects = |ctx: Context| async move {
        let mut first = Vec::new();
        for _ in 0..2 {
            let (mut one, mut two) = (FutureExt::fuse(ready("one")), FutureExt::fuse(ready("two")));
            first.push(futures_util::select! { one = one => one, two = two => two });
        }
        ctx.work("step").await;
        ctx.mark(FIRST.into_iter().find(|both| *both == first.join(" ")).expect("one of these"));
    };
    let setup = setup(1, Budget::default(), Naming::default(), selects);
    let world = World::new(setup.clone());
    explore(&world, Reductions::NONE);
    world.automaton().run_again();
    assert!(matches!(world.error(), Some(ProgramError::LearntMore { .. })), "{:?}", world.error());
    // From now on the search chooses.
    let world = World::new(setup);
    let states = explore(&world, Reductions::NONE);
    let is_seen = |mark: &&&str| states.iter().any(|state| world.view(state).client(0).is_marked(mark));
    assert_eq!(FIRST.iter().filter(is_seen).count(), 4);
    world.automaton().run_again();
    assert_eq!(world.error(), None);
}

/// Both choices leave the same memory behind, so they are one state: what tells them apart lies elsewhere.
#[test]
fn what_a_static_remembers_of_another_way_is_found_out() {
    static CHOSEN: AtomicUsize = AtomicUsize::new(0);
    let remembers = |ctx: Context| async move {
        CHOSEN.store(ctx.choose(2).await.into(), Ordering::SeqCst);
        ctx.work("step").await;
        ctx.work(["one", "two"][CHOSEN.load(Ordering::SeqCst)]).await;
    };
    let world = world(1, Budget::default(), Naming::default(), remembers);
    explore(&world, Reductions::NONE);
    world.automaton().run_again();
    assert!(matches!(world.error(), Some(ProgramError::NotDeterministic { .. })), "{:?}", world.error());
}

/// A few seconds between two looks are another thing than none, and than days.
#[test]
fn a_few_seconds_are_tried_too() {
    let waits = |ctx: Context| async move {
        let begin = Instant::now();
        ctx.work("step").await;
        let took = begin.elapsed().as_secs();
        ctx.work(if (5..30).contains(&took) { "one" } else { "two" }).await;
    };
    let world = world(1, Budget::default(), Naming::default(), waits);
    explore(&world, Reductions::NONE);
    world.automaton().run_again();
    assert!(matches!(world.error(), Some(ProgramError::DependsOnSurroundings { .. })), "{:?}", world.error());
}

#[test]
fn clients_that_count_who_is_inside_are_found_out() {
    static INSIDE: AtomicUsize = AtomicUsize::new(0);
    struct Inside;
    impl Drop for Inside {
        fn drop(&mut self) {
            INSIDE.fetch_sub(1, Ordering::SeqCst);
        }
    }
    let counts = |ctx: Context| async move {
        assert!(INSIDE.fetch_add(1, Ordering::SeqCst) == 0, "two are inside");
        let _inside = Inside;
        ctx.work("step").await;
    };
    let world = world(2, Budget::default(), Naming::default(), counts);
    explore(&world, Reductions::NONE);
    assert_eq!(world.error(), None);
    world.automaton().run_again();
    assert!(matches!(world.error(), Some(ProgramError::NotDeterministic { .. })), "{:?}", world.error());
}

/// All clients share what one of them has made here; as processes, each would make its own.
#[test]
fn a_static_that_the_first_run_sets_is_found_out() {
    async fn once(ctx: Context, value: &'static OnceLock<u8>, made: impl Fn(u8) -> u8) {
        let chosen = ctx.choose(2).await;
        let kept = *value.get_or_init(|| made(chosen));
        ctx.work(["one", "two"][usize::from(kept)]).await;
    }
    static CHOSEN: OnceLock<u8> = OnceLock::new();
    static SAME: OnceLock<u8> = OnceLock::new();
    let error = |program: fn(Context) -> Pin<Box<dyn Future<Output = ()>>>| {
        let world = world(1, Budget::default(), Naming::default(), program);
        explore(&world, Reductions::NONE);
        world.automaton().run_again();
        world.error().cloned()
    };
    let caught = error(|ctx| Box::pin(once(ctx, &CHOSEN, |chosen| chosen)));
    assert!(matches!(caught, Some(ProgramError::NotDeterministic { .. })), "{caught:?}");
    assert_eq!(error(|ctx| Box::pin(once(ctx, &SAME, |_| 1))), None);
}

#[cfg(unix)]
#[test]
fn what_is_in_a_pipe_is_no_memory() {
    let writes = |ctx: Context| async move {
        let pipe = std::os::unix::net::UnixStream::pair().expect("a pipe");
        ctx.work("step").await;
        drop(pipe);
    };
    let caught = error(Naming::default(), writes);
    assert!(caught.to_string().contains("keeps a file open"), "{caught}");
}

/// The descriptor table belongs to the process. Here another thread holds a descriptor exactly while the client lives.
#[cfg(unix)]
#[test]
fn a_descriptor_of_another_thread_is_not_the_clients() {
    use std::sync::atomic::{AtomicU8, Ordering::SeqCst};
    const IDLE: u8 = 0;
    const OPEN: u8 = 1;
    const CLOSE: u8 = 2;
    const STOP: u8 = 3;
    static ORDER: AtomicU8 = AtomicU8::new(IDLE);
    fn order(what: u8) {
        ORDER.store(what, SeqCst);
        while ORDER.load(SeqCst) != IDLE {
            std::thread::yield_now();
        }
    }
    struct Closes;
    impl Drop for Closes {
        fn drop(&mut self) {
            order(CLOSE);
        }
    }
    let other = std::thread::spawn(|| {
        let mut held = Vec::new();
        loop {
            match ORDER.load(SeqCst) {
                OPEN => held.push(std::fs::File::open("/dev/null").unwrap()),
                CLOSE => held.clear(),
                STOP => return,
                _ => {
                    std::thread::yield_now();
                    continue;
                }
            }
            ORDER.store(IDLE, SeqCst);
        }
    });
    let world = world(1, Budget::default(), Naming::default(), |ctx: Context| async move {
        order(OPEN);
        let _closes = Closes;
        ctx.work("step").await;
    });
    explore(&world, Reductions::NONE);
    ORDER.store(STOP, SeqCst);
    other.join().unwrap();
    assert_eq!(world.error(), None);
}

#[cfg(unix)]
#[test]
fn a_destructor_may_read_a_file() {
    struct Reads;
    impl Drop for Reads {
        fn drop(&mut self) {
            drop(std::fs::File::open("/dev/null").unwrap());
        }
    }
    let world = world(1, Budget::default(), Naming::default(), |ctx: Context| async move {
        let _reads = Reads;
        ctx.work("step").await;
    });
    explore(&world, Reductions::NONE);
    assert_eq!(world.error(), None);
}

/// Each of them does something wrong only where it finds one of many values, or only in the first run of all.
#[test]
fn what_shows_in_one_way_of_many_is_caught() {
    async fn asks_again_if(ctx: Context, is_wrong: bool) {
        ctx.work("work").await;
        if is_wrong {
            ctx.zookeeper().exists("/lock").await.unwrap();
        }
    }
    let at_half_past = |ctx: Context| {
        let now = SystemTime::now().duration_since(SystemTime::UNIX_EPOCH).unwrap().as_secs();
        asks_again_if(ctx, now / 60 % 60 == 30)
    };
    let when_set_back = |ctx: Context| asks_again_if(ctx, SystemTime::now().elapsed().is_err());
    let with_a_certain_id = |ctx: Context| {
        let is_wrong = ctx.unique_id().ends_with('7');
        asks_again_if(ctx, is_wrong)
    };
    let first = AtomicUsize::new(0);
    let in_the_first_run = move |ctx: Context| {
        let is_first = first.fetch_add(1, Ordering::Relaxed) == 0;
        // So deep that the first run has to be repeated.
        std::hint::black_box([7u8; 40 << 10]);
        async move {
            if is_first {
                ctx.zookeeper().exists("/lock").await.unwrap();
            }
        }
    };
    thread_local! { static STARTS: Cell<u32> = const { Cell::new(0) } }
    let at_first_on_its_thread = |ctx: Context| {
        let is_first = STARTS.replace(STARTS.get() + 1) == 0;
        asks_again_if(ctx, is_first)
    };
    let worlds = [
        world(2, Budget::default(), Naming::default(), when_set_back),
        world(2, Budget::default(), Naming::default(), at_half_past),
        world(2, Budget::default(), Naming::default(), with_a_certain_id),
        world(2, Budget::default(), Naming::default(), in_the_first_run),
        world(2, Budget::default(), Naming::default(), at_first_on_its_thread),
    ];
    let is_caught = worlds.map(|world| {
        explore(&world, Reductions::NONE);
        world.automaton().run_again();
        world.error().is_some()
    });
    assert_eq!(is_caught, [true; 5]);
}

/// Each round leaves the memory as it was, so one state stands for all of them.
#[test]
fn a_static_that_counts_rounds_is_found_out() {
    static ROUND: AtomicUsize = AtomicUsize::new(0);
    async fn fails_in_the_third(ctx: Context) {
        ROUND.store(0, Ordering::SeqCst);
        loop {
            ctx.work("round").await;
            assert!(ROUND.fetch_add(1, Ordering::SeqCst) < 2, "the third round");
        }
    }
    let world = world(1, Budget::default(), Naming::default(), fails_in_the_third);
    explore(&world, Reductions::NONE);
    world.automaton().run_again();
    assert!(world.error().is_some());
}

/// The one in the middle is the same when the list is turned round.
#[test]
fn a_list_of_three_comes_in_more_than_two_orders() {
    let looks_at_the_middle = |ctx: Context| async move {
        let zk = ctx.zookeeper();
        for name in ["/lock/a", "/lock/b", "/lock/c"] {
            zk.create(name, b"", CreateMode::Persistent).await.unwrap();
        }
        let names = zk.children("/lock").await.unwrap();
        zk.exists(&format!("/lock/{}", names[1])).await.unwrap();
    };
    let world = world(1, Budget::default(), Naming::default(), looks_at_the_middle);
    explore(&world, Reductions::NONE);
    world.automaton().run_again();
    assert!(world.automaton().orders_of_lists() > 2);
}
