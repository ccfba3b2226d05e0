//! Reachability goals, which rule out vacuous proofs.

use overtake_sim::names::{Text, slot_of};
use overtake_sim::world::{ClientView, View};

use super::{Property, Requirement};

/// In some state, a client holds the lock.
pub fn somebody_holds() -> Property {
    somebody_is(&["holds"], "somebody holds the lock")
}

/// In some state, one client holds the lock while another waits for it.
pub fn somebody_waits() -> Property {
    Property::sometimes("somebody waits while another holds", |view| {
        view.clients().any(|c| c.is_marked("holds")) && view.clients().any(|c| c.is_marked("wants"))
    })
    .where_marked(&["holds"], 1)
    .symmetric()
}

/// In some state, a client carries the mark.
pub fn somebody_is(mark: &'static [&'static str; 1], name: &'static str) -> Property {
    Property::sometimes(name, move |view| view.clients().any(|c| c.is_marked(mark[0])))
        .where_marked(mark, 1)
        .symmetric()
}

/// Whether the server has begun to end the session that the client relies on.
fn is_ending(view: &View<'_>, client: &ClientView<'_>) -> bool {
    client.sessions().any(|session| !view.zookeeper().is_alive(session))
}

/// In some run, a client's session ends while it carries the mark.
pub fn session_ends_while(mark: &'static [&'static str; 1], name: &'static str) -> Property {
    Property::sometimes(name, move |view| view.clients().any(|c| c.is_marked(mark[0]) && is_ending(view, &c)))
        .where_marked(mark, 1)
        .symmetric()
        .requires(Requirement::ZooKeeper)
}

/// In some run, the session of a waiter (mark `wants`) ends while there are nodes both ahead of it and behind it.
pub fn session_of_a_middle_waiter_ends(parent: &'static str) -> Property {
    let parent = Text::new(parent);
    Property::sometimes("the session of a middle waiter ends", move |view| {
        let zk = view.zookeeper();
        let mut queue = zk.children(parent);
        queue.sort_by_key(|path| path.leaf().last_seq());
        let place = |c: &ClientView<'_>| {
            queue.iter().position(|path| zk.owner(*path).is_some_and(|who| slot_of(who) == c.slot()))
        };
        let is_middle = |at: usize| at > 0 && at + 1 < queue.len();
        view.clients().any(|c| c.is_marked("wants") && is_ending(view, &c) && place(&c).is_some_and(is_middle))
    })
    .where_marked(&["wants"], 1)
    .symmetric()
    .requires(Requirement::ZooKeeper)
}

/// In some state, a client holds the lock in a session other than its first.
pub fn somebody_holds_in_a_later_session() -> Property {
    let is_later = |c: &ClientView<'_>| c.session().is_some_and(|session| session % 16 > 1);
    Property::sometimes("somebody holds the lock in a later session", move |view| {
        view.clients().any(|c| c.is_marked("holds") && is_later(&c))
    })
    .where_marked(&["holds"], 1)
    .symmetric()
    .requires(Requirement::ZooKeeper)
}
