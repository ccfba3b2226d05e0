//! A search uses a valid number as its sentinel for "not found". A waiter searches for the highest number below its
//! own, starting from 0, and so misses a holder with number 0. It then watches a node with an empty name, and retries
//! in a busy loop. The search must start below every valid number, or report a miss in another way.

use super::prelude::*;

pub const BUG: Bug = Bug {
    root_cause: "“not found” is a legal number",
    class: Class::NeedlessWork,
    reports: &[
        github!("samuel", "go-zookeeper", 145, "a waiter behind number 0 asks for its predecessor without pause"),
        apache!("CURATOR-307", "a reader's place begins at infinity, so it never notices that its node is missing"),
        apache!("CURATOR-211", "as CURATOR-307"),
    ],
    shown_by: Evidence::Own(scenarios),
};

fn scenarios() -> Vec<Scenario> {
    let world = |mistake| {
        two_users(mistake, Call::Waits)
            .about("Two clients share a lock under a new parent, whose first child has number 0.")
            .literal_numbers()
            .count_requests()
            .property(requests_while_blocked_at_most(6))
    };
    vec![BUG.faulty("a waiting client does not poll", world(Some(Mistake::HotSpinFromZero))), BUG.repaired(world(None))]
}
