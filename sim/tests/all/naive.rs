//! The engine judged by a naive explorer, on random programs: both must see the same.
//!
//! The naive explorer (`naive/world.rs`) takes every order of events and runs each client anew from its start, with a client
//! library and an executor of its own (`naive/client.rs`). It knows no identity of programs but their whole history, no names,
//! no tables and no reductions; only the servers' values are the same. What is compared is all that anybody outside can see of
//! all states: the servers, marks and outcomes, and where nothing is bound to happen any more.
//!
//! A difference is printed with its seed, as small as it gets. For a long run:
//!
//! ```text
//! OVERTAKE_PROGRAMS=100000 cargo test -p overtake-sim --test all naive::random -- --nocapture
//! ```
//!
//! `OVERTAKE_SEED=N` begins at another seed.

mod acts;
mod client;
mod draw;
mod faces;
mod script;
mod shown;
mod state;
mod world;

use std::fmt;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::rc::Rc;
use std::sync::Mutex;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};

use acts::{Act, Acts, Node, Test};
use draw::Case;
use overtake_recipes::CreateMode;
use overtake_sim::names::Text;
use overtake_sim::program::{Effort, Naming, Program, ProgramError};
use overtake_sim::stores::{Documents, HashTable, Queues, Stores};
use overtake_sim::world::{Budget, ClientSetup, Reductions, Setup, World};
use overtake_sim::zookeeper::ZooKeeper;
use overtake_sim::zookeeper::ensemble::Quirks;
use script::play;
use shown::{Shown, Sight, shown};
use state::{State, Step};

/// States of a program that is worth the time.
const MOST: usize = 2_000;

/// How a comparison ended.
enum Judged {
    Same,
    TooLarge,
    /// The engine says that the program breaks a rule.
    Refused(ProgramError),
    Differs(String),
}

impl fmt::Display for Judged {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Same => f.write_str("no difference"),
            Self::TooLarge => f.write_str("too large"),
            Self::Refused(error) => write!(f, "refused: {error}"),
            Self::Differs(how) => f.write_str(how),
        }
    }
}

fn zookeeper() -> ZooKeeper {
    let mut zookeeper = ZooKeeper::default();
    zookeeper.seed_node(Text::new("/l"), None, CreateMode::Persistent);
    zookeeper.set_counter(Text::new("/l"), 0);
    zookeeper
}

fn stores(data: bool) -> Stores {
    match data {
        true => Stores {
            dht: Some(HashTable::seed(1)),
            documents: Some(Documents::new()),
            messages: Some(Queues::default()),
            ..Stores::default()
        },
        false => Stores::default(),
    }
}

/// All that the naive explorer sees, with the shortest way to it.
fn naively(case: &Case) -> Option<Shown<Vec<Step>>> {
    let mut shown = Shown::default();
    let shorter = |a: &Vec<Step>, b: &Vec<Step>| a.len() < b.len();
    let all = explored(case).explore(MOST, |state, at_rest, way| {
        sight(state).add(&case.clients, at_rest, &mut shown, way.to_vec(), shorter);
    });
    all.then_some(shown)
}

fn explored(case: &Case) -> world::World {
    let body = |script: &usize| {
        let acts: Acts = case.scripts[*script].clone();
        Box::new(move |life| -> client::Main { Box::pin(play(life, acts.clone())) }) as Box<client::Body>
    };
    world::World {
        zookeeper: zookeeper(),
        stores: stores(case.data),
        clients: case.clients.iter().map(body).collect(),
        connected: case.tree,
        budget: case.budget,
    }
}

fn sight(state: &State) -> Sight {
    let client =
        |client: &Rc<state::Client>| client.rest.as_ref().map(|rest| (rest.marks.clone(), rest.outcome.clone()));
    Sight::new(&state.zookeeper, &state.stores, state.clients.iter().map(client).collect())
}

/// The world of the product for the case.
fn setup(case: &Case, whole_histories: bool) -> Setup {
    let program = |acts: &Acts| {
        let acts = acts.clone();
        let program = Program::new("script", move |ctx| play(ctx, acts.clone()));
        if case.tree { program } else { program.unconnected() }
    };
    let client = |(slot, script): (usize, &usize)| ClientSetup::new(format!("client {}", slot + 1), *script as u16);
    Setup {
        zookeeper: zookeeper(),
        followers: 0,
        quirks: Quirks::default(),
        resource: false,
        stores: stores(case.data),
        programs: case.scripts.iter().map(program).collect(),
        clients: case.clients.iter().enumerate().map(client).collect(),
        budget: case.budget,
        naming: Naming { whole_histories, ..Naming::default() },
        calls_are_steps: false,
        zxids: true,
    }
}

/// What of a row tells two states of the engine apart.
type Same = fn(&[u32]) -> &[u32];

/// All of it, if anything is to be proved.
const WHOLE: Same = |row| row;

/// Judges the case. A panic of either side is a difference.
fn judge(case: &Case, same: Same) -> Judged {
    catch_unwind(AssertUnwindSafe(|| compare(case, same))).unwrap_or_else(|panic| {
        let text = panic.downcast_ref::<String>().cloned();
        let text = text.or_else(|| panic.downcast_ref::<&str>().map(|text| (*text).to_owned()));
        Judged::Differs(format!("a panic: {}", text.unwrap_or_default()))
    })
}

/// The engine with all reductions and with none, with programs told by their history, by their memory, and by what is learnt of how
/// they go on, beside the naive explorer.
fn compare(case: &Case, same: Same) -> Judged {
    let Some(naive) = naively(case) else { return Judged::TooLarge };
    let judged = |world: &World, engine: &Shown<Vec<u32>>, how: String| {
        if let Some(error) = world.error() {
            return Some(Judged::Refused(error.clone()));
        }
        let alike = engine.len() == naive.len() && engine.keys().all(|seen| naive.contains_key(seen));
        (!alike).then(|| Judged::Differs(format!("{how}\n{}", difference(case, world, &naive, engine))))
    };
    for reductions in [Reductions::ALL, Reductions::NONE] {
        for whole_histories in [true, false] {
            let world = World::new(setup(case, whole_histories));
            let engine = shown(&world, reductions, &case.clients, same);
            let how = format!("{reductions:?}, whole histories: {whole_histories}");
            if let Some(judged) = judged(&world, &engine, how) {
                return judged;
            }
            let learnt = if whole_histories { None } else { learnt(&world, reductions, &case.clients, same) };
            if let Some(judged) =
                learnt.and_then(|(world, engine)| judged(&world, &engine, format!("{reductions:?}, classes")))
            {
                return judged;
            }
        }
    }
    Judged::Same
}

/// What the engine sees when it has learnt which memories of the programs go on alike, and meets no others.
fn learnt(plain: &World, reductions: Reductions, clients: &[usize], same: Same) -> Option<(World, Shown<Vec<u32>>)> {
    for _ in 0..16 {
        let world = plain.learnt(Effort::Quick, false)?;
        // Half-learnt programs may go on for ever where none does, and come to the limits of a world.
        match catch_unwind(AssertUnwindSafe(|| shown(&world, reductions, clients, same))) {
            Ok(engine) if !world.met_news() => return Some((world, engine)),
            Err(panic) if !world.met_news() => resume_unwind(panic),
            _ => {}
        }
    }
    None
}

/// What only one of the two has seen, and how it comes about.
fn difference(case: &Case, world: &World, naive: &Shown<Vec<Step>>, engine: &Shown<Vec<u32>>) -> String {
    let mut text = String::new();
    let missed = naive.iter().filter(|(seen, _)| !engine.contains_key(seen)).map(|(_, way)| way);
    if let Some(way) = missed.min_by_key(|way| way.len()) {
        let seen = sight(&explored(case).follow(way)).canonical(&case.clients);
        text += &format!("the engine never sees {seen}\nafter {:?}\n", way);
    }
    let made_up = engine.iter().filter(|(seen, _)| !naive.contains_key(seen)).map(|(_, state)| state);
    if let Some(state) = made_up.min() {
        text += &format!("only the engine sees {}\n", shown::sight(world, state).canonical(&case.clients));
    }
    text
}

fn number(name: &str, usual: u64) -> u64 {
    std::env::var(name).map_or(usual, |text| text.parse().unwrap_or_else(|_| panic!("{name} is no number: {text}")))
}

/// Judges so many random programs; answers a text about one that goes wrong, made small. `wrong` says what does.
fn search(programs: u64, numbers: bool, same: Same, wrong: fn(&Judged) -> bool) -> Option<String> {
    let first = number("OVERTAKE_SEED", 0);
    let (next, large, found) = (AtomicU64::new(0), AtomicU64::new(0), Mutex::new(None));
    let work = || {
        while found.lock().unwrap().is_none() {
            let at = next.fetch_add(1, Relaxed);
            if at >= programs {
                return;
            }
            let case = Case::drawn(first + at, numbers);
            let judged = judge(&case, same);
            large.fetch_add(u64::from(matches!(judged, Judged::TooLarge)), Relaxed);
            if wrong(&judged) {
                *found.lock().unwrap() = Some((first + at, case, judged.to_string()));
            }
        }
    };
    std::thread::scope(|scope| {
        for _ in 0..std::thread::available_parallelism().map_or(1, usize::from) {
            scope.spawn(work);
        }
    });
    let Some((seed, mut case, at_first)) = found.into_inner().unwrap() else {
        let large = large.into_inner();
        assert!(large <= programs / 4, "{large} of {programs} programs are too large to be judged");
        return None;
    };
    if !wrong(&judge(&case, same)) {
        return Some(format!("seed {seed}, once and not again:\n{case}\n{at_first}"));
    }
    while let Some(smaller) = case.smaller().into_iter().find(|smaller| wrong(&judge(smaller, same))) {
        case = smaller;
    }
    Some(format!("seed {seed}, made small:\n{case}\n{}", judge(&case, same)))
}

/// Nothing was found. (Where the engine has panicked, its thread may say nothing of later panics.)
fn none(found: Option<String>) {
    if let Some(found) = found {
        println!("{found}");
        panic!("the two see different things");
    }
}

#[test]
fn random_programs_are_seen_alike() {
    let wrong = |judged: &Judged| !matches!(judged, Judged::Same | Judged::TooLarge);
    let found = search(number("OVERTAKE_PROGRAMS", crate::sample(250, 2000)), false, WHOLE, wrong);
    none(found);
}

/// A program that looks into names without saying so is refused, or it makes no difference.
#[test]
fn looks_into_names_make_no_false_proof() {
    let make = Act::Make { ephemeral: false, sequential: true, id: false, keep: 0 };
    let looks = Act::If(Test::Zero(0), [Act::Show(0)].into());
    let script = [make, Act::Renew, Act::Write(Node::Kept(0), 0, true), looks].into();
    let budget = Budget { disconnects: 1, ..Budget::NONE };
    let judged = judge(&Case { scripts: vec![script], clients: vec![0], budget, tree: true, data: false }, WHOLE);
    assert!(matches!(judged, Judged::Refused(_)), "{judged}");
    let programs = number("OVERTAKE_PROGRAMS", crate::sample(100, 500));
    let found = search(programs, true, WHOLE, |judged| matches!(judged, Judged::Differs(_)));
    none(found);
}

/// Cases in which the two once saw different things.
#[test]
fn what_was_seen_differently_is_seen_alike() {
    let make = || Act::Make { ephemeral: false, sequential: true, id: false, keep: 0 };
    let both = |a: Act, b: Act| Act::Both([a].into(), [b].into());
    let either = |a: Act, b: Act| Act::Either([a].into(), [b].into());
    let delete = |at: usize| Act::Delete(if at == 0 { Node::Plain } else { Node::Kept(at) }, false);
    let elections = Budget { elections: 1, ..Budget::NONE };
    for (what, budget, data, acts) in [
        ("a request behind the close of a session", Budget::NONE, false, vec![both(Act::Renew, make())]),
        (
            "the same on a connection that is gone",
            Budget { disconnects: 1, restarts: 1, ..Budget::NONE },
            false,
            vec![both(Act::Renew, make())],
        ),
        ("a close that nobody waits for", Budget::NONE, false, vec![either(Act::Renew, Act::Sleep), make(), Act::Note]),
        ("a call given up that waits for ever", Budget::NONE, true, vec![either(Act::Get, Act::Receive)]),
        (
            "a connection that is closed behind the answer to connect",
            elections,
            false,
            vec![Act::Renew, make(), Act::Note],
        ),
        (
            "calls that fail together, of several tasks",
            Budget::NONE,
            false,
            vec![Act::Task(
                [Act::Task([delete(0), Act::If(Test::Counted(1), [Act::Show(0)].into())].into(), [Act::Renew].into())]
                    .into(),
                [delete(1), make(), Act::Count].into(),
            )],
        ),
        (
            "a counter that stands in the rest of a pointer",
            Budget::NONE,
            false,
            vec![Act::Choose(2), Act::Repeat(3, [make()].into())],
        ),
    ] {
        let case = Case { scripts: vec![acts.into()], clients: vec![0], budget, tree: !data, data };
        let judged = judge(&case, WHOLE);
        assert!(matches!(judged, Judged::Same), "{what}\n{case}\n{judged}");
    }
}

/// The judge judged: an engine that takes different states for one is caught, whatever it forgets.
#[test]
fn an_engine_that_forgets_is_caught() {
    let forget: [(&str, Same); 2] = [("a client", |row| &row[..row.len() - 1]), ("the servers", |row| &row[2..])];
    for (what, same) in forget {
        let found = search(500, false, same, |judged| matches!(judged, Judged::Differs(_)));
        let found = found.unwrap_or_else(|| panic!("nobody sees that the engine forgets {what}"));
        assert!(found.contains("the engine never sees"), "{found}");
        assert!(found.lines().count() < 12, "{found}");
    }
}
