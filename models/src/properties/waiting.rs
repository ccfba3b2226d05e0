//! Waiting ends, and costs little: no lost wake-up, livelock, herd or polling.

use overtake_sim::names::slot_of;

use super::{Property, Requirement};

/// No deadlock or lost wake-up: in every quiescent state, each client has finished or crashed.
///
/// Source: “Distributed Locks with ZooKeeper”, section 2: a release wakes the next waiter. Lost wake-ups and deadlocks
/// appear as a wait in a quiescent state.
pub fn nobody_waits_forever() -> Property {
    Property::at_rest("nobody waits forever", "ZooKeeper recipes: Locks, steps 4 and 5", |view| {
        let stuck: Vec<String> = view
            .clients()
            .filter(|c| !c.is_crashed() && !c.is_over() && !c.is_polling())
            .map(|c| {
                let waits = c.waits_for();
                match waits.is_empty() {
                    true => format!("{} waits forever for something that never happens", c.name()),
                    false => format!("{} waits forever for {}", c.name(), waits.join(" and ")),
                }
            })
            .collect();
        match stuck.is_empty() {
            true => Ok(()),
            false => Err(stuck.join(", and ")),
        }
    })
    .seen_to_fail()
    .symmetric()
}

/// Termination: in every fair run, all clients finish.
///
/// Source: "with stable connections some candidate becomes leader" (CURATOR-645); starvation freedom of a queue lock.
pub fn everybody_ends() -> Property {
    Property::eventually("everybody ends", "CURATOR-645; ZooKeeper recipes: Locks", |view| view.everybody_is_done())
        .seen_to_fail()
        .symmetric()
        .monotone()
}

/// No thundering herd: a release, or the end of a session, wakes at most this many clients.
///
/// Source: “Distributed Locks with ZooKeeper”, section 2.3: a release must wake only the next waiter.
pub fn wake_ups_per_release_at_most(most: usize) -> Property {
    Property::at_most_notified("a release wakes no herd", "ZooKeeper recipes: Locks; kazoo 7dd4c4c", most)
}

/// No busy waiting: a client that waits for the lock (mark `wants`) makes at most this many requests between two
/// events. The scenario needs `.count_requests()`.
///
/// Source: samuel/go-zookeeper#145: `Lock()` spins at full speed.
pub fn requests_while_blocked_at_most(most: u8) -> Property {
    assert!(most < 15, "requests are counted up to 15");
    Property::always("a waiting client does not poll", "samuel/go-zookeeper#145", move |view| {
        let asks = view.clients().find(|c| c.is_marked("wants") && c.requests_since_event() > most);
        match asks {
            None => Ok(()),
            Some(c) => Err(format!(
                "{} made {} requests without an event in between and is still blocked",
                c.name(),
                c.requests_since_event()
            )),
        }
    })
    .seen_to_fail()
    .where_marked(&["wants"], 1)
    .symmetric()
    .requires(Requirement::RequestCounts)
}

/// A client never waits for the node of a client that works on another order (mark `order`).
///
/// Source: “Distributed Locks with ZooKeeper”, section 1.2.2: `LOCK_PATH + orderId` has no separator, so all orders are
/// one queue.
pub fn orders_are_independent() -> Property {
    Property::always("no order waits for another", "“Distributed Locks with ZooKeeper”, section 1.2.2", |view| {
        for client in view.clients() {
            let Some(order) = client.mark("order") else { continue };
            for path in client.watched_paths() {
                let Some(owner) = view.zookeeper().owner(path).map(slot_of) else { continue };
                let other = view.clients().nth(owner).and_then(|c| c.mark("order"));
                if other.is_some_and(|other| other != order) {
                    return Err(format!("{} waits for {}, which is of another order", client.name(), path.short()));
                }
            }
        }
        Ok(())
    })
    .seen_to_fail()
    .symmetric()
    .requires(Requirement::ZooKeeper)
}
