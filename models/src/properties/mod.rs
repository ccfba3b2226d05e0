//! What scenarios are judged by. One property a file, each with its source.

mod display;
mod ends;
mod failed_calls;
mod general;
mod grant;
mod groups;
mod herd;
mod independence;
mod ledger;
mod live;
mod one_holder;
mod order;
mod orphans;
mod overtaken;
mod own_keys;
mod permits;
mod replicas;
mod requests;
mod rest;
mod session_ends;
mod sometimes;

pub use overtake_checker::property::{Guard, Kind, Property, everybody_is_done, no_program_fails, no_program_panics};

pub use display::*;
pub use ends::everybody_ends;
pub use failed_calls::{failed_calls_are_never_granted, failed_calls_leave_nothing};
pub use general::{data, lock};
pub use grant::holder_owns_a_live_node;
pub use groups::*;
pub use herd::wake_ups_per_release_at_most;
pub use independence::orders_are_independent;
pub use ledger::{amount_of, ledger, no_cycle_of_waits, no_duplicates, number};
pub use one_holder::{at_most_one_believer, at_most_one_live_holder};
pub use order::grants_in_order_of_creation;
pub use orphans::{no_orphan_node, no_orphan_watch};
pub use overtaken::{log_in_order_of_grants, no_overtaken_write, no_rightful_write_refused};
pub use own_keys::nobody_takes_anothers_key;
pub use permits::{no_more_live_leases_than, no_waiter_beside_a_free_permit};
pub use replicas::equal_zxids_equal_trees;
pub use requests::requests_while_blocked_at_most;
pub use rest::nobody_waits_forever;
pub use session_ends::{session_ends_while, session_of_a_middle_waiter_ends, somebody_holds_in_a_later_session};
pub use sometimes::{somebody_holds, somebody_is, somebody_waits};
