//! What the reduction leaves out makes no difference: random small programs have the same outcomes under the systematic search, under an
//! unreduced one, and under shuttle alone.

use std::collections::BTreeSet;
use std::sync::atomic::Ordering::SeqCst;
use std::sync::{Arc, Mutex as Plain};

use overtake_threads::checker::{Engine, Limits, Verdict, program, rest, search, settle};
use overtake_threads::sync::{Part, Role, Shuttle, Threads};
use proptest::prelude::*;

/// One thing that a thread does. Numbers say with which of the two things of its kind.
#[derive(Clone, Copy, Debug)]
enum Act {
    Load(usize),
    Store(usize),
    Add(usize),
    /// Reads and then writes what a mutex guards, in one section.
    Section(usize),
    /// Reads or writes one part of what a mutex guards.
    Part(u32, bool),
    /// Adds to the other number inside of a section.
    Around(usize),
    /// Parks until its time is up.
    TimedPark,
    Notify,
    /// Notifies inside of a section.
    NotifyWithin(usize),
    /// Waits for the end of a thread that it starts, which adds to a number.
    Child(usize),
    /// Two sections, one inside the other. From here on a thread may hang, or something is chosen.
    Nested(usize),
    /// Waits on the monitor, whatever it guards.
    Wait,
    Park,
    /// Unparks the first thread.
    Unpark,
    /// What is chosen decides what the step uses.
    Choose,
}

fn act(may_hang: bool) -> BoxedStrategy<Act> {
    let two = || 0..2usize;
    let plain = prop_oneof![
        3 => two().prop_map(Act::Load),
        3 => two().prop_map(Act::Store),
        2 => two().prop_map(Act::Add),
        2 => two().prop_map(Act::Section),
        4 => (0..2u32, any::<bool>()).prop_map(|(part, writes)| Act::Part(part, writes)),
        2 => two().prop_map(Act::Around),
        1 => Just(Act::TimedPark),
        1 => Just(Act::Notify),
        1 => two().prop_map(Act::NotifyWithin),
        1 => two().prop_map(Act::Child),
    ];
    let hangs = [Act::Nested(0), Act::Nested(1), Act::Wait, Act::Park, Act::Unpark, Act::Choose];
    match may_hang {
        true => prop_oneof![3 => plain, 1 => proptest::sample::select(hangs.to_vec())].boxed(),
        false => plain.boxed(),
    }
}

fn programs(may_hang: bool) -> impl Strategy<Value = Vec<Vec<Act>>> {
    let thread = move |most| proptest::collection::vec(act(may_hang), 1..=most);
    prop_oneof![
        2 => proptest::collection::vec(thread(3), 2..=2),
        1 => proptest::collection::vec(thread(2), 3..=3),
    ]
}

struct Things {
    words: [<Shuttle as Threads>::Word; 2],
    guarded: [<Shuttle as Threads>::Mutex<usize>; 2],
    parts: <Shuttle as Threads>::Mutex<[usize; 2]>,
    changed: <Shuttle as Threads>::Condvar,
    first: Plain<Option<<Shuttle as Threads>::Thread>>,
    /// What each thread has seen.
    seen: Plain<Vec<Vec<usize>>>,
}

impl Things {
    fn new(threads: usize) -> Arc<Self> {
        Arc::new(Self {
            words: [0, 1].map(|_| Shuttle::word("word", 0)),
            guarded: [0, 1].map(|_| Shuttle::mutex("guarded", 0)),
            parts: Shuttle::mutex("parts", [0, 0]),
            changed: Shuttle::condvar("changed"),
            first: Plain::new(None),
            seen: Plain::new(vec![Vec::new(); threads]),
        })
    }

    /// What a deadlock has left locked is not looked at.
    fn outcome(&self) -> String {
        let last = [0, 1].map(|which| Shuttle::load(&self.words[which], SeqCst));
        let parts = *Shuttle::lock(&self.parts);
        format!("{:?} {last:?} {parts:?}", self.seen.lock().unwrap())
    }

    /// A thread does one thing after the other, and sees something each time.
    fn play(self: &Arc<Self>, number: usize, acts: &[Act]) {
        for (place, act) in acts.iter().enumerate() {
            let seen = self.act(*act, 10 * (number + 1) + place);
            self.seen.lock().unwrap()[number].push(seen);
        }
    }

    /// `own` is a number that no other act writes.
    fn act(self: &Arc<Self>, act: Act, own: usize) -> usize {
        match act {
            Act::Load(which) => return Shuttle::load(&self.words[which], SeqCst),
            Act::Store(which) => Shuttle::store(&self.words[which], own, SeqCst),
            Act::Add(which) => return Shuttle::fetch_add(&self.words[which], 100, SeqCst),
            Act::Section(which) => return std::mem::replace(&mut *Shuttle::lock(&self.guarded[which]), own),
            Act::Part(number, writes) => {
                let mut parts = Shuttle::lock_parts(&self.parts, &[Part { number, writes }], String::new);
                let part = &mut parts[number as usize];
                return if writes { std::mem::replace(part, own) } else { *part };
            }
            Act::Around(which) => {
                let mut locked = Shuttle::lock(&self.guarded[which]);
                *locked += Shuttle::fetch_add(&self.words[1 - which], 100, SeqCst);
                return *locked;
            }
            Act::TimedPark => Shuttle::park_timeout(),
            Act::Notify => Shuttle::notify_all(&self.changed),
            Act::NotifyWithin(which) => {
                let mut locked = Shuttle::lock(&self.guarded[which]);
                Shuttle::notify_all(&self.changed);
                return std::mem::replace(&mut *locked, own);
            }
            Act::Child(which) => {
                let theirs = self.clone();
                let body = move || Shuttle::fetch_add(&theirs.words[which], 1_000, SeqCst);
                return Shuttle::join(Shuttle::spawn(Role::Daemon, format!("child of {own}"), body));
            }
            Act::Nested(which) => {
                let mut outer = Shuttle::lock(&self.guarded[which]);
                return std::mem::replace(&mut *outer, own) + *Shuttle::lock(&self.guarded[1 - which]);
            }
            Act::Wait => return *Shuttle::wait(&self.changed, Shuttle::lock(&self.guarded[0])),
            Act::Park => Shuttle::park(),
            Act::Unpark => {
                let first = self.first.lock().unwrap().clone();
                Shuttle::unpark(&first.expect("there before all others"));
            }
            Act::Choose => match Shuttle::choose(2, |which| format!("takes {which}")) {
                0 => return Shuttle::load(&self.words[0], SeqCst),
                _ => Shuttle::store(&self.words[1], own, SeqCst),
            },
        }
        0
    }
}

const MOST: u64 = 20_000;

/// All outcomes, and the number of executions; nothing where there are too many. Threads may hang: that is an outcome like others.
fn outcomes(engine: Engine, threads: &[Vec<Act>]) -> Option<(BTreeSet<String>, u64)> {
    let outcomes = Arc::new(Plain::new(BTreeSet::new()));
    let (collected, threads) = (outcomes.clone(), threads.to_vec());
    let program = program("a random program", move || {
        let things = Things::new(threads.len());
        let begun = Arc::new((Shuttle::mutex("begun", false), Shuttle::condvar("begun")));
        for (number, acts) in threads.iter().cloned().enumerate() {
            let (things, begun) = (things.clone(), begun.clone());
            drop(Shuttle::spawn(Role::Daemon, format!("thread {number}"), move || {
                if number == 0 {
                    *things.first.lock().unwrap() = Some(Shuttle::current());
                    let mut may = Shuttle::lock(&begun.0);
                    while !*may {
                        may = Shuttle::wait(&begun.1, may);
                    }
                }
                things.play(number, &acts);
            }));
            if number == 0 {
                // It says who it is before there is anybody to unpark it.
                settle();
            }
        }
        *Shuttle::lock(&begun.0) = true;
        Shuttle::notify_all(&begun.1);
        rest();
        collected.lock().unwrap().insert(things.outcome());
    });
    let outcome = search(&program, engine, &Limits { executions: MOST, ..Limits::default() });
    let outcomes = std::mem::take(&mut *outcomes.lock().unwrap());
    match &outcome.verdict {
        Verdict::Proved => Some((outcomes, outcome.executions)),
        Verdict::Inconclusive(why) if why.contains("execution limit") => None,
        other => panic!("{other:?}"),
    }
}

/// The outcomes by shuttle's own runner and depth-first search, unless that takes too many executions.
fn by_shuttle_alone(threads: &[Vec<Act>]) -> Option<BTreeSet<String>> {
    let outcomes = Arc::new(Plain::new(BTreeSet::new()));
    let (collected, threads) = (outcomes.clone(), threads.to_vec());
    let mut config = shuttle::Config::new();
    config.failure_persistence = shuttle::FailurePersistence::None;
    let limit = if std::env::var_os("OVERTAKE_THOROUGH").is_some() { MOST as usize } else { 2_000 };
    let scheduler = shuttle::scheduler::DfsScheduler::new(Some(limit), false);
    let executions = shuttle::Runner::new(scheduler, config).run(move || {
        let things = Things::new(threads.len());
        let spawn = |(number, acts): (usize, Vec<Act>)| {
            let things = things.clone();
            shuttle::thread::spawn(move || things.play(number, &acts))
        };
        let handles: Vec<_> = threads.iter().cloned().enumerate().map(spawn).collect();
        handles.into_iter().for_each(|handle| handle.join().unwrap());
        collected.lock().unwrap().insert(things.outcome());
    });
    (executions < limit).then(|| std::mem::take(&mut *outcomes.lock().unwrap()))
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 120, failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn reduced_searches_come_to_the_same_outcomes(threads in programs(true)) {
        let whole = outcomes(Engine::Preemptions(usize::MAX), &threads);
        prop_assume!(whole.is_some());
        let (whole, executions) = whole.unwrap();
        let (reduced, fewer) = outcomes(Engine::Systematic, &threads).expect("no more than without");
        prop_assert_eq!(&reduced, &whole, "{} of {} executions", fewer, executions);
        prop_assert!(fewer <= executions, "{} of {} executions", fewer, executions);
    }

    /// Our scheduler does not try locks that are held, and does not wait with unlocks: that makes no difference either.
    #[test]
    fn shuttle_alone_comes_to_the_same_outcomes(threads in programs(false)) {
        let theirs = by_shuttle_alone(&threads);
        prop_assume!(theirs.is_some());
        let (ours, _) = outcomes(Engine::Systematic, &threads).expect("no more than without");
        prop_assert_eq!(ours, theirs.unwrap());
    }
}

/// Found by the random programs above.
#[test]
fn a_write_behind_locks_in_opposite_orders_is_tried_last_too() {
    let threads = [vec![Act::Nested(0)], vec![Act::Nested(1), Act::Store(0)], vec![Act::Store(0)]];
    let whole = outcomes(Engine::Preemptions(usize::MAX), &threads).expect("a few").0;
    assert_eq!(outcomes(Engine::Systematic, &threads).expect("fewer").0, whole);
}
