//! Nothing is left behind when everybody is done, or when a call has failed.

use overtake_sim::names::{Text, slot_of};

use super::{Property, Requirement};

/// Once all clients have finished, no node is left under the parent.
///
/// Source: CURATOR-45, CURATOR-79 and similar bugs, in which an orphaned node blocks the lock until its session ends.
pub fn no_orphan_node(parent: &'static str) -> Property {
    let parent = Text::new(parent);
    Property::at_rest("no node is left behind", "Netflix/curator#3, CURATOR-45, CURATOR-79", move |view| {
        if !view.everybody_is_done() {
            return Ok(());
        }
        let left: Vec<String> = view.zookeeper().children(parent).iter().map(|p| p.short()).collect();
        match left.is_empty() {
            true => Ok(()),
            false => {
                let are = if left.len() == 1 { "is" } else { "are" };
                Err(format!("everybody is done, and {} {are} still there", left.join(", ")))
            }
        }
    })
    .seen_to_fail()
    .symmetric()
    .requires(Requirement::ZooKeeper)
}

/// Once all clients have finished, the server has no watch for any of them.
///
/// Source: kazoo 9b0a793, in which creation watches accumulate on names that are never created again.
pub fn no_orphan_watch() -> Property {
    Property::at_rest("no watch is left behind", "kazoo 9b0a793, Curator 8a94985c", |view| {
        if !view.everybody_is_done() {
            return Ok(());
        }
        let left: Vec<String> = view
            .zookeeper()
            .watches()
            .map(|(session, _, path)| format!("a watch of client {} on {}", slot_of(session) + 1, path.short()))
            .collect();
        match left.is_empty() {
            true => Ok(()),
            false => Err(format!("everybody is done, and the server still keeps {}", left.join(", "))),
        }
    })
    .seen_to_fail()
    .symmetric()
    .requires(Requirement::ZooKeeper)
}

/// In a quiescent state, a client that gave up (mark `gave up`) has no node under the parent. It never gets the lock.
///
/// Source: kazoo#732, zk-ruby#49, CURATOR-318; kazoo#213 for the grant that comes later.
pub fn failed_calls_leave_nothing(parent: &'static str) -> Property {
    let parent = Text::new(parent);
    Property::at_rest("a failed call leaves no node", "kazoo#732, zk-ruby#49, kazoo#213", move |view| {
        for client in view.clients().filter(|c| c.is_marked("gave up")) {
            let mine = view
                .zookeeper()
                .children(parent)
                .into_iter()
                .find(|path| view.zookeeper().owner(*path).is_some_and(|who| slot_of(who) == client.slot()));
            if let Some(path) = mine {
                return Err(format!("{} gave up, and its node {} is still there", client.name(), path.short()));
            }
        }
        Ok(())
    })
    .seen_to_fail()
    .where_marked(&["gave up"], 1)
    .symmetric()
    .requires(Requirement::ZooKeeper)
}

/// A client that gave up (mark `gave up`) does not hold the lock.
///
/// Source: kazoo#213: a call that returned "not acquired" must not acquire later.
pub fn failed_calls_are_never_granted() -> Property {
    Property::always("a failed call never gets the lock later", "kazoo#213", |view| {
        match view.clients().find(|c| c.is_marked("gave up") && c.is_marked("holds")) {
            None => Ok(()),
            Some(c) => Err(format!("{} was told that it has not got the lock, and holds it", c.name())),
        }
    })
    .seen_to_fail()
    .where_marked(&["gave up"], 1)
    .symmetric()
}
