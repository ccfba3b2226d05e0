//! A search begins with a number that stands for "not found", and the number exists. A waiter looks for the highest number below its
//! own, from 0 upwards: a holder with number 0 is not found, the watch is asked for a node without a name, and the waiter tries again
//! at full speed. The search has to begin below every number, or say in another way that it found nothing.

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
