//! The four notes on Curator's mutex in "Distributed Locks with ZooKeeper", with their stated outcomes. They describe
//! ownership by objects and threads.

use std::sync::Arc;

use super::common::*;
use crate::checker::{NO_HANG, Program, program, reached, rest, thread};
use crate::error::Error;
use crate::recipes::mutex::{InterProcessLock, InterProcessMutex};
use crate::recipes::semaphore::InterProcessSemaphoreMutex;

const REENTRANT: &str = "one instance, acquired twice";

pub(super) fn all() -> Vec<Program> {
    let notes = [
        program("two instances in one thread", two_instances)
            .about("A thread acquires a lock through two objects on the same path, and waits for itself.")
            .expect_violation(NO_HANG)
            .fixed_by(REENTRANT),
        program(REENTRANT, reentrant)
            .about("A thread acquires a lock twice through one object, and must release it twice.")
            .sometimes(&["released twice"]),
        program("release by another instance", another_instance)
            .about("A thread tries to release a lock through an object that does not hold it, and is refused.")
            .sometimes(&["refused"]),
        program("release from another thread", another_thread)
            .about("A thread tries to release a lock that another thread holds, and is refused.")
            .sometimes(&["refused"]),
        program("semaphore mutex, release from another thread", semaphore_mutex_from_another_thread)
            .about("Unlike InterProcessMutex, an InterProcessSemaphoreMutex may be released by any thread.")
            .sometimes(&["released"]),
        program("semaphore mutex, twice in one thread", semaphore_mutex_twice)
            .about("A thread acquires a semaphore mutex twice. The mutex is not re-entrant, so it waits for itself.")
            .expect_violation(NO_HANG)
            .fixed_by(REENTRANT),
    ];
    notes.map(|note| note.source("Distributed Locks with ZooKeeper, section 1.1.1")).into()
}

fn two_instances() {
    let (_, clients) = clients(1);
    thread("main", move || {
        InterProcessMutex::new(&clients[0], LOCK).acquire().expect("nobody else is there");
        InterProcessMutex::new(&clients[0], LOCK).acquire().expect("it never comes back");
    });
}

fn reentrant() {
    let (server, clients) = clients(1);
    thread("main", move || {
        let mutex = InterProcessMutex::new(&clients[0], LOCK);
        mutex.acquire().expect("the first time");
        mutex.acquire().expect("the second time");
        assert_eq!(below(&server, LOCK).len(), 1, "one node, however often");
        mutex.release().expect("the first of two");
        assert!(mutex.is_owned_by_current_thread() && below(&server, LOCK).len() == 1);
        mutex.release().expect("the second of two");
        assert!(!mutex.is_owned_by_current_thread() && below(&server, LOCK).is_empty());
        assert_eq!(mutex.release(), Err(Error::NotOwner(LOCK.into())), "no more than it was acquired");
        reached("released twice");
    });
}

/// The second object has no record of a holder in this thread. The note's reason, that node 1 holds the lock rather
/// than node 2, is wrong: no node is read.
fn another_instance() {
    let (server, clients) = clients(1);
    thread("main", move || {
        let mutex = InterProcessMutex::new(&clients[0], LOCK);
        mutex.acquire().expect("nobody else is there");
        let refused = InterProcessMutex::new(&clients[0], LOCK).release().expect_err("it holds nothing");
        assert_eq!(refused.to_string(), "You do not own the lock: /curator/lock");
        assert!(mutex.is_acquired_in_this_process() && below(&server, LOCK).len() == 1, "the lock is as it was");
        reached("refused");
    });
}

fn another_thread() {
    let (server, clients) = clients(1);
    let mutex = Arc::new(InterProcessMutex::new(&clients[0], LOCK));
    mutex.acquire().expect("nobody else is there");
    let shared = mutex.clone();
    thread("new thread", move || {
        assert_eq!(shared.release(), Err(Error::NotOwner(LOCK.into())));
        reached("refused");
    });
    rest();
    assert!(mutex.is_owned_by_current_thread() && below(&server, LOCK).len() == 1, "the lock is as it was");
}

fn semaphore_mutex_from_another_thread() {
    let (_, clients) = clients(1);
    let mutex = Arc::new(InterProcessSemaphoreMutex::new(&clients[0], LOCK));
    mutex.acquire().expect("nobody else is there");
    let shared = mutex.clone();
    thread("new thread", move || {
        shared.release().expect("any thread may");
        reached("released");
    });
    rest();
    assert_eq!(mutex.release(), Err(Error::NotAcquired));
}

fn semaphore_mutex_twice() {
    let (_, clients) = clients(1);
    thread("main", move || {
        let mutex = InterProcessSemaphoreMutex::new(&clients[0], LOCK);
        mutex.acquire().expect("nobody else is there");
        mutex.acquire().expect("it never comes back");
    });
}
