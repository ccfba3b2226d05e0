//! A call ends early because of a timeout, an error or an interrupt, and its node stays in the queue. Once that node is
//! the lowest, the lock belongs to a caller that has left. Every exit path must delete the node.
//!
//! A cleanup that is armed by the reply to the create comes too late: a call that ends between request and reply never
//! learns the name of its node.

use super::prelude::*;

pub const BUG: Bug = Bug {
    root_cause: "a call fails and leaves its node",
    class: Class::LeftBehind,
    reports: &[
        github!("zk-ruby", "zk", 49, "a waiter that times out stays in the queue"),
        github!("zk-ruby", "zk", 51, "a waiter that is cut off by an exception stays in the queue"),
        github!("micro-fan", "aiozk", 34, "as zk#49"),
        apache!("CURATOR-45", "the retries of a create are used up; the node was created all the same"),
        apache!("CURATOR-79", "an interrupt between create and reply bypasses the clean-up"),
        apache!("CURATOR-62", "as CURATOR-79"),
        apache!("CURATOR-335", "a semaphore's acquire fails after it has made its lease, and a permit is lost"),
        github!("yandex", "pgconsul", 196, "the wait for a second lock times out, and the first lock is kept"),
        github!("python-zk", "kazoo", 366, "a consumer locks an item that is gone, gives up, and leaves the lock node"),
        github!(
            "spring-projects",
            "spring-integration",
            2557,
            "each try creates a node to test the connection, and leaves it"
        ),
    ],
    shown_by: Evidence::Own(scenarios),
};

fn scenarios() -> Vec<Scenario> {
    let world = |mistake| {
        two_users(mistake, Call::WaitsForATime)
            .about("Two clients share a lock. Each may time out at any moment, even before it knows its node.")
            .properties([failed_calls_leave_nothing(LOCK), somebody_is(&["gave up"], "somebody gives up")])
    };
    vec![
        BUG.faulty("a failed call leaves no node", world(Some(Mistake::NodeLeftAfterTimeout))),
        BUG.tempting(
            "cleaned up once the create is answered",
            "a failed call leaves no node",
            world(Some(Mistake::BlindCreateRetry)),
        ),
        BUG.repaired(world(None)),
    ]
}
