//! Public bugs that need threads, grouped by root cause. Each is a pair of programs, as reported and fixed. Where this
//! crate's recipes are the fix, they are checked. Single-threaded bugs are scenarios in `overtake-models`.

use std::collections::VecDeque;
use std::sync::Arc;
use std::sync::atomic::Ordering::SeqCst;

use overtake_recipes::CreateMode;
use overtake_recipes::client::names::{contenders, leaf};

use super::common::*;
use crate::checker::{NO_HANG, Program, daemon, holds, in_the_end, program, reached, rest, thread};
use crate::client::Client;
use crate::error::Error;
use crate::recipes::mutex::InterProcessLock;
use crate::recipes::semaphore::{InterProcessSemaphoreMutex, Lease};
use crate::sync::{Mutex, Shuttle, Threads};

const EPHEMERAL: CreateMode = CreateMode::EphemeralSequential;

/// A public bug.
struct Report {
    /// Its public name, and what goes wrong.
    name: &'static str,
    /// Where it was reported, and others with the same root cause.
    source: &'static str,
    /// The description.
    about: &'static str,
    /// The violated property.
    violates: &'static str,
    /// The body of both programs. Its argument selects the fixed version.
    body: fn(bool),
    /// The goals that the fixed program must reach.
    happens: &'static str,
}

pub(super) fn all() -> Vec<Program> {
    let reports = [
        Report {
            name: "CURATOR-495 event thread blocked",
            source: "https://github.com/apache/curator/issues/1015; https://github.com/apache/kafka/pull/7988",
            about: "A thread calls the server under the recipe's monitor while the connection is down. Its watcher needs the monitor.",
            violates: NO_HANG,
            body: event_thread_blocked,
            happens: "connected again",
        },
        Report {
            name: "CURATOR-653 flag survives a reset",
            source: "https://github.com/apache/curator/issues/1169; https://github.com/apache/curator/pull/414",
            about: "A state listener resets a latch while an older list is on its way to the latch's event thread.",
            violates: "at most one leader",
            body: flag_survives_a_reset,
            happens: "the reset is over",
        },
        Report {
            name: "CURATOR-3 node after close",
            source: "https://github.com/apache/curator/issues/524; https://github.com/tristanls/dynamodb-lock-client/issues/1",
            about: "A latch is closed while a handler of it is looking for its node, and creates a new one.",
            violates: NO_ORPHAN,
            body: node_after_close,
            happens: "created while it was being closed",
        },
        Report {
            name: "kazoo#291 re-entrant for every thread",
            source: "https://github.com/python-zk/kazoo/issues/291, https://github.com/python-zk/kazoo/issues/134",
            about: "Two threads share a lock object, which the second one finds already held.",
            violates: ONE_HOLDER,
            body: reentrant_for_all,
            happens: "a thread had it",
        },
        Report {
            name: "CURATOR-376 release clears the next lease",
            source: "https://github.com/apache/curator/issues/896",
            about: "Two threads share a mutex that keeps its lease in a field; one releases while the other waits.",
            violates: "a thread that holds can release",
            body: next_lease_cleared,
            happens: "the second released",
        },
    ];
    let pair = |report: Report| {
        let Report { name, source, about, violates, body, happens } = report;
        let name = format!("threads: {name}");
        let repaired = format!("{name}, repaired");
        [
            program(&name, move || body(false)).expect_violation(violates).fixed_by(&repaired),
            program(&repaired, move || body(true)).sometimes(&[happens]),
        ]
        .map(|program| program.source(source).about(about))
    };
    reports.into_iter().flat_map(pair).collect()
}

/// In the fix, the watcher hands its work to another thread.
fn event_thread_blocked(repaired: bool) {
    enum Event {
        Expired,
        Connected,
        End,
    }
    let queue = Monitor::new("event queue", VecDeque::new());
    let [connected, recipe] = [Monitor::new("connection", false), Monitor::new("recipe", false)];
    let (events, connection, watcher) = (queue.clone(), connected.clone(), recipe.clone());
    daemon("event thread", move || {
        loop {
            let event = events.until(|events| !events.is_empty()).pop_front();
            let watcher = watcher.clone();
            let told = move || watcher.change(|told| *told = true);
            match event {
                Some(Event::Expired) if repaired => daemon("executor", told),
                Some(Event::Expired) => told(),
                Some(Event::Connected) => connection.change(|connected| *connected = true),
                _ => return,
            }
        }
    });
    let ends = queue.clone();
    in_the_end(move || ends.change(|events| events.push_back(Event::End)));
    thread("caller", move || {
        let inside = recipe.lock();
        // The call is tried again until there is a connection.
        drop(connected.until(|connected| *connected));
        reached("connected again");
        drop(inside);
    });
    thread("network", move || {
        queue.change(|events| events.push_back(Event::Expired));
        queue.change(|events| events.push_back(Event::Connected));
    });
}

/// In the fix, every evaluation writes the flag.
fn flag_survives_a_reset(repaired: bool) {
    let (server, clients) = clients(2);
    let name = |path: String| leaf(&path).to_owned();
    let first = create(&clients[0], "/curator/lock/latch-", EPHEMERAL).map(name).expect("a node");
    let other = create(&clients[1], "/curator/lock/latch-", EPHEMERAL).map(name).expect("a node");
    let node = Arc::new(Shuttle::mutex("node", first.clone()));
    let leads = Arc::new(Shuttle::mutex("flag", false));
    let lists = Monitor::new("lists", VecDeque::from([Some(contenders(below(&server, LOCK)))]));
    let (own, flag, received) = (node.clone(), leads.clone(), lists.clone());
    daemon("event thread of the latch", move || {
        while let Some(list) = received.until(|lists| !lists.is_empty()).pop_front().flatten() {
            let is_first = list.first() == Some(&*Shuttle::lock(&own));
            if is_first || repaired {
                *Shuttle::lock(&flag) = is_first;
            }
        }
    });
    let (closing, flag, listening) = (lists.clone(), leads.clone(), server.clone());
    in_the_end(move || closing.change(|lists| lists.push_back(None)));
    let client = clients[0].clone();
    thread("state listener", move || {
        *Shuttle::lock(&flag) = false;
        delete(&client, &format!("{LOCK}/{first}")).expect("the old node");
        *Shuttle::lock(&node) = create(&client, "/curator/lock/latch-", EPHEMERAL).map(name).expect("a new node");
        let list = contenders(below(&listening, LOCK));
        lists.change(|lists| lists.push_back(Some(list)));
        reached("the reset is over");
    });
    rest();
    let other_leads = contenders(below(&server, LOCK)).first() == Some(&other);
    let both = other_leads && *Shuttle::lock(&leads);
    holds(!both, "at most one leader", || "both candidates lead".into());
}

/// In the fix, the handler checks again after the create.
fn node_after_close(repaired: bool) {
    let (server, clients) = clients(1);
    let open = Arc::new(Shuttle::word("mark that the latch is open", 1));
    let node = Arc::new(Shuttle::mutex("node", None::<String>));
    let forget = |client: Client, node: Arc<Mutex<Option<String>>>| {
        move || {
            let node = Shuttle::lock(&node).take();
            node.into_iter().for_each(|node| delete(&client, &node).expect("it is there"));
        }
    };
    let (client, is_open, own) = (clients[0].clone(), open.clone(), node.clone());
    let forgets = forget(clients[0].clone(), node.clone());
    thread("handler", move || {
        if Shuttle::load(&is_open, SeqCst) == 0 {
            return;
        }
        let new = create(&client, "/curator/lock/latch-", EPHEMERAL).expect("a node");
        *Shuttle::lock(&own) = Some(new);
        if repaired && Shuttle::load(&is_open, SeqCst) == 0 {
            reached("created while it was being closed");
            forgets();
        }
    });
    let forgets = forget(clients[0].clone(), node);
    thread("closer", move || {
        Shuttle::store(&open, 0, SeqCst);
        forgets();
    });
    rest();
    no_orphan(&server, LOCK);
}

/// As reported, an object that holds the lock admits every thread, and the first release deletes the node. The fix is
/// this crate's mutex.
fn reentrant_for_all(repaired: bool) {
    let (server, clients) = clients(1);
    let mutex = Arc::new(mutex(&clients[0]));
    let held = Arc::new(Shuttle::mutex("mark that the object holds", false));
    let inside = Arc::new(Shuttle::word("critical section", 0));
    for _ in 0..2 {
        let (mutex, held, inside) = (mutex.clone(), held.clone(), inside.clone());
        thread("worker", move || {
            let lets_in = !repaired && *Shuttle::lock(&held);
            if !lets_in {
                mutex.acquire().expect("granted");
            }
            if !repaired {
                *Shuttle::lock(&held) = true;
            }
            let others = Shuttle::fetch_add(&inside, 1, SeqCst);
            holds(others == 0, ONE_HOLDER, || "both threads are in the critical section".into());
            reached("a thread had it");
            Shuttle::fetch_sub(&inside, 1, SeqCst);
            if !lets_in {
                mutex.release().expect("given back");
            }
        });
    }
    rest();
    no_orphan(&server, LOCK);
}

/// The fix is this crate's semaphore mutex.
fn next_lease_cleared(repaired: bool) {
    let (_, clients) = clients(1);
    let lock: Arc<dyn InterProcessLock> = match repaired {
        true => Arc::new(InterProcessSemaphoreMutex::new(&clients[0], LOCK)),
        false => Arc::new(LeaseInAField { client: clients[0].clone(), lease: Shuttle::mutex("lease field", None) }),
    };
    lock.acquire().expect("nobody else is there");
    let first = lock.clone();
    thread("first", move || first.release().expect("it holds"));
    thread("second", move || {
        lock.acquire().expect("granted");
        let released = lock.release();
        holds(released.is_ok(), "a thread that holds can release", || format!("it holds, and is told: {released:?}"));
        reached("the second released");
    });
}

/// Closing the lease lets the next thread store its own in the field, and then the first one empties it.
struct LeaseInAField {
    client: Client,
    lease: Mutex<Option<Arc<Lease>>>,
}

impl InterProcessLock for LeaseInAField {
    fn acquire(&self) -> Result<(), Error> {
        let lease = Lease::acquire(&self.client, LOCK)?;
        *Shuttle::lock(&self.lease) = Some(Arc::new(lease));
        Ok(())
    }

    fn release(&self) -> Result<(), Error> {
        let lease = Shuttle::lock(&self.lease).clone();
        lease.ok_or(Error::NotAcquired)?.close()?;
        *Shuttle::lock(&self.lease) = None;
        Ok(())
    }
}
