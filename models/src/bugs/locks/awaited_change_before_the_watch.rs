//! The predecessor is deleted between listing the children and setting the watch. The watch is then set on a node that
//! is never recreated, or is not set at all. No event arrives, so the lock is free but is never granted. A client must
//! check again after it has set its watch.
//!
//! Checking the result of `exists` is not enough: each such race leaves a creation watch behind until the session ends.
//! Reading the data sets no watch on a missing node.

use super::prelude::*;

pub const BUG: Bug = Bug {
    root_cause: "the awaited change comes before the watch",
    class: Class::Hang,
    reports: &[
        github!("shayhatsor", "zookeeper", 26, "ZooKeeper's own WriteLock ignores that exists found no predecessor"),
        github!(
            "samuel",
            "go-zookeeper",
            10,
            "a read of the missing node gives no channel, and the waiter receives from none"
        ),
        report(
            "go-zookeeper f86b881",
            "https://github.com/go-zookeeper/zk/commit/f86b881",
            "the event arrives before the caller has put its watch into the library's table",
        ),
        github!(
            "spring-projects",
            "spring-integration",
            3716,
            "the release is published before the waiter's listener runs"
        ),
        github!("hashicorp", "consul", 2767, "the waiter finds the lock free, takes that for a delay, and sleeps"),
        apache!("CURATOR-527", "the deletion comes between the look that sets the watch and the sleep on the monitor")
            .disputed("Curator holds the monitor from the look until it sleeps"),
        github!("apache", "curator", 1157, "as CURATOR-527").disputed("as CURATOR-527"),
        apache!("CURATOR-54", "the connection is lost before the leader is recorded for being cancelled"),
        report(
            "kazoo 9b0a793",
            "https://github.com/python-zk/kazoo/commit/9b0a793",
            "exists leaves a watch on each predecessor that was gone",
        ),
        report("Curator 8a94985c", "https://github.com/apache/curator/commit/8a94985c", "as kazoo 9b0a793"),
        report("go-zookeeper 90bc964", "https://github.com/go-zookeeper/zk/commit/90bc964", "as kazoo 9b0a793"),
    ],
    shown_by: Evidence::Own(scenarios),
};

fn scenarios() -> Vec<Scenario> {
    let about = "Two clients share a lock. The holder deletes its node after the other has listed it and before that \
         one watches it.";
    let world = |mistake| two_users(mistake, Call::Waits).about(about).property(no_orphan_watch());
    vec![
        BUG.faulty("nobody waits forever", world(Some(Mistake::PredecessorGoneIgnored))),
        BUG.tempting(
            "the answer of exists is looked at",
            "no watch is left behind",
            world(Some(Mistake::ExistsLeavesWatches)),
        ),
        BUG.repaired(world(None)),
    ]
}
