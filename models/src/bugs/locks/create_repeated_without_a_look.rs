//! The connection breaks after the server has created the node, so the reply is lost. The client reconnects in the same
//! session and creates a second node. The first is orphaned until the session ends, and its own client waits behind it.
//!
//! The node's name must contain an id that the client chose, and the client must search for it before it retries.

use super::prelude::*;

pub const BUG: Bug = Bug {
    root_cause: "a create is repeated without a look",
    class: Class::LeftBehind,
    reports: &[
        github!("Netflix", "curator", 3, "a client that lost the reply of its create waits behind its own node"),
        github!("mozilla-services", "zktools", 2, "as curator#3"),
        github!("apache", "accumulo", 637, "as curator#3"),
        github!("rackerlabs", "otter", 1926, "as curator#3"),
        apache!(
            "CURATOR-190",
            "a member looks for the name of its last node with a new id, and multiplies with each reconnect"
        ),
        apache!("CURATOR-315", "an acquire that starts over in a new session makes a second lease and hands out both"),
    ],
    shown_by: Evidence::Own(scenarios),
};

fn scenarios() -> Vec<Scenario> {
    let about =
        "Two clients share a lock. A connection may break after a create is applied and before its reply arrives.";
    let world = |mistake| two_users(mistake, Call::Waits).about(about).disconnects(1);
    vec![BUG.faulty("nobody waits forever", world(Some(Mistake::BlindCreateRetry))), BUG.repaired(world(None))]
}
