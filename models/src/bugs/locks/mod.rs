//! Bugs in locks, elections and other ZooKeeper clients, and in the servers.
//!
//! If a bug is a mutant of a recipe, that recipe is the fixed program. Races between the threads of one process are in
//! `overtake-threads`.

mod awaited_change_before_the_watch;
mod call_fails_and_leaves_its_node;
mod candidate_drops_out;
mod create_repeated_without_a_look;
mod create_taken_behind_a_close;
mod delete_sent_once;
mod deposed_leader_ends_sessions;
mod half_of_the_condition_watched;
mod handler_of_a_former_session;
mod listed_node_is_gone;
mod lock_outlives_its_holder;
mod lost_race_ends_in_a_wait;
mod moved_session_keeps_its_connection;
mod new_session_reads_old_state;
mod node_of_its_own_not_watched;
mod not_found_is_a_legal_number;
mod order_by_name;
mod prelude;
mod restart_finds_its_old_node;
mod stands_again_when_the_predecessor_goes;
mod waits_for_a_later_contender;
mod watch_ends_with_its_connection;
mod zxid_claimed_before_its_data;
mod zxid_taken_from_events;

use super::Bug;

/// All bugs in this module.
pub const BUGS: &[&Bug] = &[
    &order_by_name::BUG,
    &node_of_its_own_not_watched::BUG,
    &handler_of_a_former_session::BUG,
    &awaited_change_before_the_watch::BUG,
    &watch_ends_with_its_connection::BUG,
    &half_of_the_condition_watched::BUG,
    &candidate_drops_out::BUG,
    &lost_race_ends_in_a_wait::BUG,
    &waits_for_a_later_contender::BUG,
    &stands_again_when_the_predecessor_goes::BUG,
    &not_found_is_a_legal_number::BUG,
    &create_repeated_without_a_look::BUG,
    &call_fails_and_leaves_its_node::BUG,
    &delete_sent_once::BUG,
    &lock_outlives_its_holder::BUG,
    &restart_finds_its_old_node::BUG,
    &listed_node_is_gone::BUG,
    &new_session_reads_old_state::BUG,
    &deposed_leader_ends_sessions::BUG,
    &moved_session_keeps_its_connection::BUG,
    &create_taken_behind_a_close::BUG,
    &zxid_claimed_before_its_data::BUG,
    &zxid_taken_from_events::BUG,
];
