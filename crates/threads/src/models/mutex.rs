//! The rules of `InterProcessMutex` and of its client: timeouts, interrupts, closed clients, lost sessions, listeners.

use std::sync::Arc;
use std::time::Duration;

use overtake_recipes::client::library::ConnectionState;
use overtake_sim::names::Text;

use super::common::*;
use crate::checker::{Program, fault, holds, program, reached, rest, settle, thread};
use crate::client::{Client, Server};
use crate::error::Error;
use crate::executor::Interrupt;
use crate::recipes::mutex::{InterProcessLock, InterProcessMutex};
use crate::sync::{Shuttle, Threads};

const PAGE: &str = "Shared-Reentrant-Lock";
const SOON: Duration = Duration::from_secs(1);
const HAS_A_NODE: &str = "a thread that re-enters has a node";
const REENTERS: &str = "re-entry after the end of the session";

pub(super) fn all() -> Vec<Program> {
    vec![
        rule("a timed acquire while the holder releases", PAGE, timed)
            .about("A thread waits for a lock with a timeout, and gets it or leaves no node.")
            .sometimes(&["granted", "gave up"]),
        rule("an acquire without time is one try", PAGE, one_try)
            .about("The thread creates a node, finds another ahead of it, and deletes its own.")
            .sometimes(&["gave up"]),
        rule("a client that is closed during the wait", PAGE, closed)
            .about("A thread that waits for a lock is told that its client was closed; a timed wait ends like one whose time is up.")
            .sometimes(&["told", "a timed wait ended"]),
        rule("an interrupted acquire", PAGE, interrupted)
            .about("A thread is interrupted while it waits for a lock: its node goes, and the interrupt stays set.")
            .sometimes(&["interrupted"]),
        reentry("re-entry after the end of the session, as shipped", true)
            .expect_violation(HAS_A_NODE)
            .fixed_by(REENTERS),
        reentry(REENTERS, false).sometimes(&["holds by a new node"]),
        rule("listeners are told each change in order", "Framework", listeners)
            .about("Suspended and reconnected; lost when the session is over; reconnected in the next session.")
            .sometimes(&["told of a new session"]),
        rule("a listener that blocks", "Framework", blocked_listener)
            .about("A listener never returns. It runs on its own thread, so another thread still gets the lock.")
            .sometimes(&["the listener blocks"]),
    ]
}

/// A rule of a recipe, by its page in Curator's wiki.
fn rule(name: &str, page: &str, body: impl Fn() + Send + Sync + 'static) -> Program {
    program(name, body).source(format!("https://github.com/Netflix/curator/wiki/{page}"))
}

fn timed() {
    let (server, clients) = clients(2);
    let holder = mutex(&clients[0]);
    thread("holder", move || {
        holder.acquire().expect("granted");
        holder.release().expect("given back");
    });
    let waiter = mutex(&clients[1]);
    thread("waiter", move || match waiter.acquire_timeout(SOON).expect("an answer") {
        true => {
            reached("granted");
            waiter.release().expect("given back");
        }
        false => reached("gave up"),
    });
    rest();
    no_orphan(&server, LOCK);
}

fn one_try() {
    let (server, clients) = clients(2);
    let holder = mutex(&clients[0]);
    holder.acquire().expect("granted");
    assert_eq!(mutex(&clients[1]).acquire_timeout(Duration::ZERO), Ok(false));
    reached("gave up");
    let nodes_so_far = server.with("looks at the counter", |zk| zk.counter(Text::new(LOCK)));
    assert_eq!((below(&server, LOCK).len(), nodes_so_far), (1, 2), "only the holder's node is left");
}

fn closed() {
    let (server, clients) = clients(2);
    let holder = mutex(&clients[0]);
    holder.acquire().expect("granted");
    let (waiter, closer) = (mutex(&clients[1]), clients[1].clone());
    thread("waiter", move || match Shuttle::choose(2, |timed| ["waits", "waits for a time"][timed].into()) {
        0 => {
            assert_eq!(waiter.acquire(), Err(Error::Lost(LOCK.into())));
            reached("told");
        }
        _ => {
            assert_eq!(waiter.acquire_timeout(SOON), Ok(false));
            reached("a timed wait ended");
        }
    });
    thread("closer", move || closer.close());
    rest();
    assert_eq!(below(&server, LOCK).len(), 1, "the session took its node along");
}

fn interrupted() {
    let (server, clients) = clients(2);
    let holder = mutex(&clients[0]);
    holder.acquire().expect("granted");
    let interrupt = Arc::new(Interrupt::<Shuttle>::new());
    let (waiter, signal) = (mutex(&clients[1]), interrupt.clone());
    thread("waiter", move || {
        assert_eq!(waiter.acquire_or(Some(&signal), None), Err(Error::Interrupted));
        assert!(signal.is_set() && !waiter.is_owned_by_current_thread());
        reached("interrupted");
    });
    thread("interrupter", move || interrupt.interrupt());
    rest();
    assert_eq!(below(&server, LOCK).len(), 1, "only the holder's node is left");
}

fn reentry(name: &str, as_shipped: bool) -> Program {
    let built = rule(name, PAGE, move || {
        let (server, clients) = clients(1);
        let mut lock = mutex(&clients[0]);
        lock.reenters_in_any_session = as_shipped;
        lock.acquire().expect("nobody else is there");
        replace_session(&server, &clients[0]);
        reenter(&server, &lock);
    });
    built.about("A thread that holds a lock acquires it again, when its session has ended and another one was opened.")
}

fn replace_session(server: &Server, client: &Client) {
    server.expire(0);
    server.reconnect(0);
    client.connect().expect("the connection is there");
}

fn reenter(server: &Server, lock: &InterProcessMutex) {
    lock.acquire().expect("nothing goes wrong any more");
    holds(!below(server, LOCK).is_empty(), HAS_A_NODE, || "it holds again, and there is no node".into());
    reached("holds by a new node");
}

fn listeners() {
    use ConnectionState::{Lost, Reconnected, Suspended};
    let (server, clients) = clients(1);
    let told = Arc::new(std::sync::Mutex::new(Vec::new()));
    let tells = told.clone();
    clients[0].listen(move |state| tells.lock().expect("nobody panics").push(state));
    let expect = |wanted: &[ConnectionState]| {
        settle();
        assert_eq!(std::mem::take(&mut *told.lock().expect("nobody panics")), wanted);
    };
    server.disconnect(0);
    server.reconnect(0);
    expect(&[Suspended, Reconnected]);
    server.expire(0);
    server.reconnect(0);
    expect(&[Suspended, Lost]);
    clients[0].connect().expect("the connection is there");
    expect(&[Reconnected]);
    reached("told of a new session");
}

fn blocked_listener() {
    let (server, clients) = clients(2);
    let never = Monitor::new("event that never happens", ());
    clients[1].listen(move |_| {
        reached("the listener blocks");
        drop(never.wait(never.lock()));
    });
    let holder = mutex(&clients[0]);
    holder.acquire().expect("granted");
    let waiter = InterProcessMutex::new(&clients[1], LOCK);
    thread("waiter", move || waiter.acquire().expect("granted"));
    settle();
    server.disconnect(1);
    server.reconnect(1);
    holder.release().expect("given back");
}

pub(super) fn sampled() -> Vec<Program> {
    let breaks = |server: &Server| {
        server.disconnect(0);
        server.reconnect(0);
    };
    let expires = |server: &Server| {
        server.expire(0);
        server.reconnect(0);
    };
    vec![
        under_a_fault("a connection that breaks", breaks),
        under_a_fault("a session that expires", expires),
        rule("re-entry while the session is replaced", PAGE, reentry_meanwhile).sometimes(&["holds by a new node"]),
    ]
}

/// The session is replaced by another thread, perhaps between the grant and its record.
fn reentry_meanwhile() {
    let (server, clients) = clients(1);
    let (lock, client) = (mutex(&clients[0]), clients[0].clone());
    let replaced = Monitor::new("session", false);
    let (faulty, replaces) = (server.clone(), replaced.clone());
    thread("session", move || {
        replace_session(&faulty, &client);
        replaces.change(|replaced| *replaced = true);
    });
    thread("worker", move || {
        if lock.acquire().is_ok() {
            drop(replaced.until(|replaced| *replaced));
            reenter(&server, &lock);
        }
    });
}

/// The lock is eventually free, at whatever point the fault hits the thread.
fn under_a_fault(name: &'static str, happens: fn(&Server)) -> Program {
    let built = rule(&format!("a mutex and {name}"), PAGE, move || {
        let (server, clients) = clients(2);
        let faulty = server.clone();
        fault(name, move || happens(&faulty));
        let worker = mutex(&clients[0]);
        thread("worker", move || match worker.acquire() {
            Ok(()) if worker.release().is_err() => reached("a release failed"),
            Ok(()) => reached("released"),
            Err(_) => reached("refused"),
        });
        rest();
        let other = mutex(&clients[1]);
        thread("other client", move || other.acquire().expect("the lock is free"));
    });
    built.sometimes(&["released", "refused", "a release failed"])
}
