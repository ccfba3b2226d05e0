//! The lock is a persistent node, so it is never deleted if its holder crashes. An ephemeral node is deleted when its
//! holder's session ends.

use super::prelude::*;

pub const BUG: Bug = Bug {
    root_cause: "the lock outlives its holder",
    class: Class::LeftBehind,
    reports: &[apache!(
        "HBASE-16144",
        "the process that locked a table by a persistent node dies, and the table stays locked"
    )],
    shown_by: Evidence::Own(scenarios),
};

fn scenarios() -> Vec<Scenario> {
    let about = "Two clients share a lock. One may crash while holding it.";
    let world = |mistake| two_users(mistake, Call::Waits).about(about).crashes(1);
    vec![BUG.faulty("nobody waits forever", world(Some(Mistake::PersistentNode))), BUG.repaired(world(None))]
}
