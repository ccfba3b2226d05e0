//! Read-write locks. Holders carry the mark `reads` or `writes`; on ZooKeeper its value is the path of their node.

use overtake_recipes::locks::read_write::Access;
use overtake_sim::names::slot_of;

use super::holders::has_live_mark;
use super::{Property, Requirement};

const SOURCE: &str = "ZooKeeper recipes: Shared Locks";

/// While a client writes, no other client reads or writes. On ZooKeeper, a client whose node is gone does not count.
pub fn readers_and_writers_apart() -> Property {
    Property::always("readers and writers apart", SOURCE, |view| {
        let holders = |mark: &'static str| view.clients().filter(move |c| has_live_mark(view, c, mark));
        let mut writers = holders("writes");
        let Some(writer) = writers.next() else { return Ok(()) };
        if let Some(other) = writers.next() {
            return Err(format!("{} and {} write at the same time", writer.name(), other.name()));
        }
        match holders("reads").find(|reader| reader.slot() != writer.slot()) {
            Some(reader) => Err(format!("{} writes while {} reads", writer.name(), reader.name())),
            None => Ok(()),
        }
    })
    .seen_to_fail()
    .where_marked(&["writes", "reads"], 2)
    .symmetric()
}

/// A writer holds the lock only with no node in front of its own, and a reader only with no writer's node in front.
pub fn shared_grants_in_order() -> Property {
    Property::always("shared grants in order", SOURCE, |view| {
        for client in view.clients() {
            for (mark, access) in [("writes", Access::Write), ("reads", Access::Read)] {
                let path = client.mark(mark).flatten().filter(|_| has_live_mark(view, &client, mark));
                let Some(path) = path else { continue };
                let number = path.leaf().last_seq();
                let siblings = path.parent().map_or(Vec::new(), |parent| view.zookeeper().children(parent));
                let earlier = siblings.iter().find(|other| {
                    let conflicts = access == Access::Write || Access::Write.is_of(&other.leaf().full());
                    conflicts && other.leaf().last_seq().is_some_and(|n| Some(n) < number)
                });
                if let Some(earlier) = earlier {
                    let (name, path, earlier) = (client.name(), path.short(), earlier.short());
                    return Err(format!("{name} {mark} by {path} although {earlier} came earlier and is still there"));
                }
            }
        }
        Ok(())
    })
    .requires(Requirement::MarkedNodes)
    .seen_to_fail()
    .where_marked(&["writes", "reads"], 1)
    .symmetric()
}

/// A client with the mark `wants to read` never watches a reader's node.
pub fn readers_wait_for_writers_only() -> Property {
    Property::always("readers wait for writers only", SOURCE, |view| {
        for client in view.clients().filter(|c| c.is_marked("wants to read")) {
            // Reading the client's list of watches instead of the server's would disable partial-order reduction.
            let mut watches = view.zookeeper().watches().filter(|(session, ..)| slot_of(*session) == client.slot());
            if let Some((_, _, path)) = watches.find(|(_, _, path)| Access::Read.is_of(&path.leaf().full())) {
                return Err(format!("{} wants to read and waits for {}, a reader", client.name(), path.short()));
            }
        }
        Ok(())
    })
    .requires(Requirement::ZooKeeper)
    .seen_to_fail()
    .where_marked(&["wants to read"], 1)
    .symmetric()
}
