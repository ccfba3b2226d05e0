//! Leader election. A leader carries the mark `leads`; on ZooKeeper its value is the path of the leader's node.

use overtake_sim::names::{Text, slot_of};
use overtake_sim::world::{ClientView, Link};

use super::holders::has_live_mark;
use super::{Property, Requirement};

const SOURCE: &str = "ZooKeeper recipes: Leader Election";

/// No two clients lead at once. On ZooKeeper, a client whose node is gone does not count.
pub fn at_most_one_leader() -> Property {
    Property::always("at most one leader", SOURCE, |view| {
        let leaders: Vec<&str> = view.clients().filter(|c| has_live_mark(view, c, "leads")).map(|c| c.name()).collect();
        match leaders.len() {
            0 | 1 => Ok(()),
            _ => Err(format!("{} lead at the same time", leaders.join(" and "))),
        }
    })
    .seen_to_fail()
    .where_marked(&["leads"], 2)
    .symmetric()
}

/// A client stops leading once its library has reported that the connection is lost.
///
/// Source: Curator's `LeaderLatch` with its default error policy, under which SUSPENDED ends leadership.
pub fn nobody_leads_while_suspended() -> Property {
    let source = "Curator LeaderLatch, StandardConnectionStateErrorPolicy";
    Property::always("nobody leads while suspended", source, |view| {
        let is_suspended = |c: &ClientView<'_>| c.link() != Link::Up && c.incoming().is_empty();
        match view.clients().find(|c| c.is_marked("leads") && is_suspended(c)) {
            Some(c) => Err(format!("{} knows that its connection is gone, and leads on", c.name())),
            None => Ok(()),
        }
    })
    .requires(Requirement::ZooKeeper)
    .seen_to_fail()
    .where_marked(&["leads"], 1)
    .symmetric()
}

/// In every quiescent state, the owner of the lowest node under `parent` leads.
///
/// Source: CURATOR-645: with stable connections, some candidate leads.
pub fn the_first_in_line_leads(parent: &'static str) -> Property {
    let parent = Text::new(parent);
    Property::at_rest("the first in line leads", "CURATOR-645", move |view| {
        let line = view.zookeeper().children(parent);
        let Some(first) = line.into_iter().min_by_key(|path| path.leaf().last_seq()) else {
            return Ok(());
        };
        match view.clients().any(|c| c.mark("leads").flatten() == Some(first)) {
            true => Ok(()),
            false => Err(format!("{} is the first in line for ever, and does not lead", first.short())),
        }
    })
    .requires(Requirement::ZooKeeper)
    .seen_to_fail()
    .symmetric()
}

/// A candidate that is being followed knows that it was elected.
///
/// Followers carry the mark `follows` with the path of the leader's node. Elected candidates carry `has led`.
pub fn a_followed_leader_knows_it() -> Property {
    Property::always("a followed leader knows it", SOURCE, |view| {
        for follower in view.clients() {
            let Some(path) = follower.mark("follows").flatten() else { continue };
            let slot = view.zookeeper().owner(path).map(slot_of);
            let leader = view.clients().find(|c| Some(c.slot()) == slot && !c.is_crashed());
            if let Some(leader) = leader.filter(|leader| !leader.is_marked("has led")) {
                let (name, path) = (leader.name(), path.short());
                return Err(format!("{} follows {path}, and {name} does not know that it leads", follower.name()));
            }
        }
        Ok(())
    })
    .requires(Requirement::MarkedNodes)
    .seen_to_fail()
    .where_marked(&["follows"], 1)
    .symmetric()
}
