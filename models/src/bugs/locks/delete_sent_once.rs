//! A release, or a leader that steps down after a connection loss, sends its delete once or not at all. The session
//! survives the connection loss, and so does the node. No client holds the lock, and none can get it. The client must
//! retry the delete until it gets a reply.

use super::prelude::*;

pub const BUG: Bug = Bug {
    root_cause: "the delete is sent once",
    class: Class::LeftBehind,
    reports: &[
        apache!("CURATOR-678", "a release loses its connection and forgets the node"),
        apache!("CURATOR-202", "a leader steps down when its connection breaks, and later waits behind its old node"),
        github!("python-zk", "kazoo", 732, "the clean-up of a failed try is lost with the connection"),
        github!(
            "hashicorp",
            "consul",
            4935,
            "a lock is reported as lost while its session, and the lock with it, is kept alive"
        ),
        github!(
            "tristanls",
            "dynamodb-lock-client",
            21,
            "a release names a version that its heartbeat has replaced, and is refused"
        ),
    ],
    shown_by: Evidence::Own(scenarios),
};

fn scenarios() -> Vec<Scenario> {
    let about = "Two clients share a lock. A connection may break during a release.";
    let world = |mistake| two_users(mistake, Call::Waits).about(about).disconnects(1);
    vec![BUG.faulty("nobody waits forever", world(Some(Mistake::ReleaseWithoutRetry))), BUG.repaired(world(None))]
}
