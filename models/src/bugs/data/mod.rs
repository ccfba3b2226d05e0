//! Bugs in code that uses key-value stores, documents, caches and queues.

pub mod answer_from_before_the_write;
pub mod cache_filled_after_invalidation;
pub mod check_and_write_in_two_steps;
pub mod delete_hits_the_next_lock;
pub mod expired_between_two_calls;
pub mod locks_in_a_circle;
pub mod lower_number_appears_later;
pub mod older_message_applied_last;
pub mod one_change_in_two_writes;
pub mod only_notice_used_up;
pub mod own_write_not_recognised;
mod prelude;
pub mod retry_with_the_old_copy;
pub mod save_brings_back_the_deleted;
pub mod sent_again_as_something_new;
pub mod two_clocks_order_the_writes;
pub mod two_transactions_on_one_connection;
pub mod update_changes_the_deadline;
pub mod version_used_twice;
pub mod whole_value_written_back;

use super::Bug;

/// All bugs in this module.
pub static BUGS: &[&Bug] = &[
    &answer_from_before_the_write::BUG,
    &cache_filled_after_invalidation::BUG,
    &check_and_write_in_two_steps::BUG,
    &delete_hits_the_next_lock::BUG,
    &expired_between_two_calls::BUG,
    &locks_in_a_circle::BUG,
    &lower_number_appears_later::BUG,
    &older_message_applied_last::BUG,
    &one_change_in_two_writes::BUG,
    &only_notice_used_up::BUG,
    &own_write_not_recognised::BUG,
    &retry_with_the_old_copy::BUG,
    &save_brings_back_the_deleted::BUG,
    &sent_again_as_something_new::BUG,
    &two_clocks_order_the_writes::BUG,
    &two_transactions_on_one_connection::BUG,
    &update_changes_the_deadline::BUG,
    &version_used_twice::BUG,
    &whole_value_written_back::BUG,
];
