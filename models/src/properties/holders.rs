//! Properties of locks and leases: mutual exclusion, ownership, queue order and permits.

use overtake_sim::names::{Text, slot_of};
use overtake_sim::world::{ClientView, View};

use super::{Property, Requirement};

/// Names the client and the node it believes to hold by.
fn told(client: &ClientView<'_>, mark: &str) -> String {
    match client.mark(mark).flatten() {
        Some(path) => format!("{} ({})", client.name(), path.short()),
        None => client.name().to_owned(),
    }
}

/// Each client with each of its marks as a holder. One process may have several holders.
fn holders<'a>(view: &View<'a>) -> impl Iterator<Item = (ClientView<'a>, &'static str)> + use<'a> {
    view.clients().flat_map(|client| client.holder_marks().map(move |mark| (client, mark)))
}

fn live_holders<'a>(view: &View<'a>) -> impl Iterator<Item = (ClientView<'a>, &'static str)> {
    view.clients().flat_map(|client| live_marks(view, &client).into_iter().map(move |mark| (client, mark)))
}

/// One mark for each of the client's holders that may rely on its node.
fn live_marks(view: &View<'_>, client: &ClientView<'_>) -> Vec<&'static str> {
    let (mut live, holders) = (Vec::new(), client.holder_marks().count());
    if holders == 0 {
        return live;
    }
    // If a session has expired, another one of the same client may have created its node again.
    let may_repeat = holders > 1 && client.has_several_sessions() && !client.keeps_its_sessions();
    for mark in client.possible_holder_marks().filter(|mark| has_live_mark(view, client, mark)) {
        let is_same_node =
            |other: &&str| client.mark(mark).flatten().is_some() && client.mark(other) == client.mark(mark);
        if live.len() < holders && !(may_repeat && live.iter().any(is_same_node)) {
            live.push(mark);
        }
    }
    live
}

/// Checks the node of every holder. An unmark does not say which of a client's holders has left, so as many nodes may
/// fail as holders have left.
fn each_held_node(view: &View<'_>, check: impl Fn(&ClientView<'_>, Text) -> Result<(), String>) -> Result<(), String> {
    for client in view.clients().filter(|client| client.is_marked("holds")) {
        let (mut marks, mut errors) = (0, Vec::new());
        for mark in client.possible_holder_marks() {
            marks += 1;
            if let Some(Some(path)) = client.mark(mark)
                && let Err(error) = check(&client, path)
            {
                errors.push(error);
            }
        }
        if !errors.is_empty()
            && let Some(error) = errors.into_iter().nth(marks - client.holder_marks().count())
        {
            return Err(error);
        }
    }
    Ok(())
}

/// Names one of the holders in a client's process.
fn holder(client: &ClientView<'_>, mark: &str) -> String {
    if mark == "holds" { told(client, mark) } else { format!("another task of {}", told(client, mark)) }
}

/// Mutual exclusion: at most one client carries the mark `holds`. On ZooKeeper, a client whose node is gone does not
/// count. Production code that sets the mark again before it removes it counts twice.
///
/// Source: the lock recipe, “Distributed Locks with ZooKeeper”, section 2: the lowest number holds the lock.
pub fn at_most_one_live_holder() -> Property {
    Property::always("at most one live holder", "ZooKeeper recipes: Locks", |view| {
        if live_holders(view).count() < 2 {
            return Ok(());
        }
        let holders: Vec<String> = live_holders(view).map(|(client, mark)| holder(&client, mark)).collect();
        Err(format!("{} hold the lock at the same time", holders.join(" and ")))
    })
    .seen_to_fail()
    .where_marked(&["holds"], 2)
    .symmetric()
    .monotone()
}

/// At most one client believes that it holds the lock, whatever the server says. A lock with leases violates this when
/// a lease expires under its holder, so protect data with fencing instead.
pub fn at_most_one_believer() -> Property {
    Property::always(
        "at most one client believes it holds the lock",
        "Kleppmann 2016: pause between grant and use",
        |view| {
            let holders: Vec<String> = holders(view).map(|(client, mark)| holder(&client, mark)).collect();
            match holders.len() {
                0 | 1 => Ok(()),
                _ => Err(format!("{} both believe that they hold the lock", holders.join(" and "))),
            }
        },
    )
    .seen_to_fail()
    .where_marked(&["holds"], 2)
    .symmetric()
    .monotone()
}

/// While a holder's sessions are alive on the server, its lock node exists and belongs to one of them.
///
/// Source: CURATOR-604, CURATOR-696: a grant must rest on a node of the caller's *current* session.
pub fn holder_owns_a_live_node() -> Property {
    Property::always("the holder's lock node exists and belongs to its session", "CURATOR-604, CURATOR-696", |view| {
        each_held_node(view, |client, path| {
            if !client.keeps_its_sessions() {
                return Ok(());
            }
            let fault = match view.zookeeper().node(path) {
                None => "does not exist",
                Some(stat) if client.sessions().all(|session| stat.owner != Some(session)) => {
                    "does not belong to its session"
                }
                Some(_) => return Ok(()),
            };
            Err(format!("{} holds the lock by {}, which {fault}", client.name(), path.short()))
        })
    })
    .seen_to_fail()
    .where_marked(&["holds"], 1)
    .symmetric()
    .monotone()
    .requires(Requirement::MarkedNodes)
}

/// While a holder's node exists, no sibling has a lower sequence number.
///
/// Source: the lock recipe: the lowest sequence number has the lock.
pub fn grants_in_order_of_creation() -> Property {
    Property::always("the lock is granted in queue order", "ZooKeeper recipes: Locks, step 3", |view| {
        each_held_node(view, |client, path| {
            if view.zookeeper().node(path).is_none() {
                return Ok(());
            }
            let siblings = path.parent().map_or(Vec::new(), |parent| view.zookeeper().children(parent));
            let number = |path: &Text| path.leaf().last_seq();
            match siblings.iter().find(|s| number(s) < number(&path) && number(s).is_some()) {
                None => Ok(()),
                Some(earlier) => Err(format!(
                    "{} holds the lock by {}, although {} came earlier and still exists",
                    client.name(),
                    path.short(),
                    earlier.short()
                )),
            }
        })
    })
    .seen_to_fail()
    .where_marked(&["holds"], 1)
    .symmetric()
    .monotone()
    .requires(Requirement::MarkedNodes)
}

/// In Redis, memcached and hash tables, only the process that set a key's expiration deletes, overwrites or renews the
/// key. Once a lock's key has expired, another client may hold the lock, and the former holder must not release it.
///
/// Source: <https://redis.io/docs/latest/develop/clients/patterns/distributed-locks/>, which compares a random value in
/// a script for this reason.
pub fn nobody_takes_anothers_key() -> Property {
    let source = "Redis: Distributed Locks, “Correct Implementation with a Single Instance”";
    Property::always("nobody takes another's key", source, |view| {
        let Some(seized) = view.servers().iter().find_map(|server| server.seized()) else { return Ok(()) };
        // A key from the initial data belongs to no client.
        if slot_of(seized.from) >= view.clients().count() {
            return Ok(());
        }
        let name = |process| view.client(slot_of(process)).name().to_owned();
        let (by, from) = (name(seized.by), name(seized.from));
        Err(format!("{by} has {} `{}`, a key of {from}", seized.how, seized.key.short()))
    })
    .seen_to_fail()
    .symmetric()
    .monotone()
    .requires(Requirement::ExpiringKeys)
}

/// The clients that carry the mark `holds` never outnumber the permits. A client whose node is gone does not count.
///
/// Source: Curator `InterProcessSemaphoreV2`; semantics of a semaphore.
pub fn no_more_live_leases_than(permits: usize) -> Property {
    Property::always("no more leases than permits", "Curator InterProcessSemaphoreV2", move |view| {
        let holders: Vec<&str> = live_holders(view).map(|(client, _)| client.name()).collect();
        match holders.len() <= permits {
            true => Ok(()),
            false => Err(format!("{} hold a lease at the same time, {permits} may", holders.join(" and "))),
        }
    })
    .seen_to_fail()
    .where_marked(&["holds"], permits + 1)
    .symmetric()
    .monotone()
}

/// In a quiescent state, no client waits for a lease (mark `wants`) while a permit is free.
///
/// Source: semantics of a semaphore: a release lets a waiter in, whichever lease is released.
pub fn no_waiter_beside_a_free_permit(permits: usize) -> Property {
    Property::at_rest("nobody waits while a permit is free", "Curator InterProcessSemaphoreV2", move |view| {
        let held = live_holders(view).count();
        match view.clients().find(|c| c.is_marked("wants")) {
            Some(waiter) if held < permits => {
                Err(format!("{} waits forever, and only {held} of {permits} permits are held", waiter.name()))
            }
            _ => Ok(()),
        }
    })
    .seen_to_fail()
    .where_marked(&["wants"], 1)
    .symmetric()
}

/// Whether the client carries the mark and, if the mark names a ZooKeeper node, may still rely on that node.
pub(super) fn has_live_mark(view: &View<'_>, client: &ClientView<'_>, mark: &str) -> bool {
    client.mark(mark).is_some_and(|path| path.is_none_or(|path| is_live(view, client, path)))
}

/// Whether what the client shows is no path of a node, or the node is in the tree, and a session of the client owns it,
/// or nobody. A client whose session is over may not know it yet; that somebody else has made such a node since is not
/// held against the recipe. One whose session lives has taken the node of another for its own: both rely on it.
fn is_live(view: &View<'_>, client: &ClientView<'_>, path: Text) -> bool {
    if path.parent().is_none() || !view.has_zookeeper() {
        return true;
    }
    let zk = view.zookeeper();
    let Some(stat) = zk.node(path) else { return false };
    stat.owner.is_none_or(|who| slot_of(who) == client.slot()) || client.keeps_its_sessions()
}
