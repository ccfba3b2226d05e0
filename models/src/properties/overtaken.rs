//! No write of an earlier holder after that of a later one.

use overtake_sim::names::{Id, Text, VisitIds, slot_of};
use overtake_sim::world::View;

use super::{Property, Requirement};

/// The resource never accepts an earlier holder's write after a later holder's. This checks the effect on the data,
/// whatever clients believe. Holders are ordered by the transactions that created their lock nodes, not by their
/// tokens.
///
/// Source: Kleppmann 2016, "How to do distributed locking".
pub fn no_overtaken_write() -> Property {
    Property::always(
        "no earlier holder writes after a later one",
        "Kleppmann 2016: making the lock safe with fencing",
        |view| match view.resource().and_then(|resource| resource.overtaken()) {
            Some((earlier, later)) => Err(format!(
                "the storage accepted {} write ({}) after that of a later holder{} ({})",
                holder(view, earlier).map_or("a".into(), |name| format!("{name}'s")),
                earlier.short(),
                holder(view, later).map_or(String::new(), |name| format!(", {name}")),
                later.short()
            )),
            None => Ok(()),
        },
    )
    .seen_to_fail()
    .symmetric()
    .requires(Requirement::ZooKeeper)
}

/// The client whose unique id is in the name of a lock node.
fn holder<'a>(view: &View<'a>, mut path: Text) -> Option<&'a str> {
    let mut holder = None;
    path.names(&mut |id| {
        if let Id::Owner(owner) = id {
            holder = Some(view.client(slot_of(*owner)).name());
        }
    });
    holder
}

/// The resource rejects only holders that have a successor. Tokens that decrease would lock out the current holder.
///
/// Source: sequence numbers start again with the parent.
pub fn no_rightful_write_refused() -> Property {
    Property::always("the current holder's write is never refused", "ZooKeeper 3.8: the counter of a parent", |view| {
        match view.resource().and_then(|resource| resource.wrongly_refused()) {
            Some(path) => {
                Err(format!("the storage refused the holder ({}), although no later one has written", path.short()))
            }
            None => Ok(()),
        }
    })
    .seen_to_fail()
    .symmetric()
    .requires(Requirement::ZooKeeper)
}

/// The children of `log` are in the order of the lock nodes that their data names, so no earlier holder's entry follows
/// a later holder's.
///
/// Source: as [`no_overtaken_write`], for data in ZooKeeper itself.
pub fn log_in_order_of_grants(log: &'static str) -> Property {
    Property::always("the log is in the order of the holders", "ZooKeeper 3.8: multi with a check", move |view| {
        let Some(resource) = view.resource() else { return Ok(()) };
        let (mut latest, mut by) = (0, None);
        for entry in view.zookeeper().children(Text::new(log)) {
            let Some(path) = view.zookeeper().data(entry).flatten() else { continue };
            let born = resource.births(path).last().unwrap_or(0);
            if born < latest {
                let later: Option<Text> = by;
                let later = later.map_or(String::new(), |later| later.short());
                return Err(format!(
                    "the entry of the earlier holder ({}) comes after that of a later one ({later})",
                    path.short()
                ));
            }
            (latest, by) = (born, Some(path));
        }
        Ok(())
    })
    .seen_to_fail()
    .symmetric()
    .requires(Requirement::ZooKeeper)
}
