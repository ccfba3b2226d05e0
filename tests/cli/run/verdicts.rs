//! Each buggy program is falsified, and its twin passes.

use super::{SERIAL, expect, run};

#[test]
fn a_lost_update_is_found_without_a_property() {
    expect(&run("", "racy"), 1, &[SERIAL]);
    let threads = "threads run until they block, the oldest first; in 1 reordering, the newest first";
    expect(&run("--clients 3", "atomic"), 0, &["holds", SERIAL, threads, "not tested"]);
    expect(&run("--without serial", "racy"), 0, &[]);
    expect(&run("--ignore 'cou*'", "racy"), 0, &["cou*"]);
}

#[test]
fn the_default_properties_fit_every_server() {
    expect(&run("--memcached --mongodb --zookeeper", "atomic"), 0, &[]);
}

#[test]
fn setup_and_check_are_programs() {
    let flags = "--setup './client set 5' --check './client expect 7'";
    expect(&run(flags, "racy"), 1, &["the check passes", "the count is wrong"]);
    expect(&run(flags, "atomic"), 0, &["the check passes"]);
}

#[test]
fn sleeps_and_leases_share_the_clock() {
    expect(&run("", "lock 4"), 1, &["hold the lock at the same time"]);
    expect(&run("", "lock 2"), 0, &["at most one live holder"]);
    expect(&run("--pauses 1 --without holds", "lock 2"), 1, &["nobody takes another's key"]);
}

#[test]
fn clients_may_share_an_expiring_key_that_is_no_lock() {
    expect(&run("", "rate-limit"), 0, &[]);
}

#[test]
fn a_busy_wait_takes_time() {
    expect(&run("--long-waits 0", "busy-lock 5"), 1, &["hold the lock at the same time"]);
}

#[test]
fn a_thread_renews_a_lease() {
    expect(&run("", "renewed-lock 4"), 1, &["hold the lock at the same time"]);
    expect(&run("", "renewed-lock 2"), 0, &[]);
}

#[test]
fn each_client_has_its_own_statics() {
    expect(&run("", "static"), 1, &[SERIAL]);
}

#[test]
fn the_threads_of_one_client_race() {
    expect(&run("--clients 1", "threads"), 0, &["with 1 warning", "client 1 has concurrent requests"]);
    expect(&run("", "threads"), 1, &["count is \"1\", and would be"]);
}

#[test]
fn threads_run_in_another_order() {
    expect(&run("--clients 1", "thread-order"), 1, &["the newer thread ran first"]);
    expect(&run("--clients 1 --reorderings 0", "thread-order"), 0, &["in 0 reorderings"]);
}

#[test]
fn a_client_must_neither_hang_nor_crash() {
    expect(&run("", "deadlock"), 1, &["waits forever"]);
    expect(&run("", "abort"), 1, &["no program fails", "an abort"]);
}

#[test]
fn clients_differ_in_process_id_and_random_numbers_but_not_in_constants() {
    expect(&run("--without serial", "process-id"), 0, &["2 sampled streams"]);
    expect(&run("--without serial", "random"), 0, &[]);
    expect(&run("--without serial", "constant"), 1, &["the name is taken"]);
}

#[test]
fn a_late_client_has_a_later_wall_clock() {
    expect(&run("--without serial", "timestamp 6"), 1, &["the timestamp is old"]);
    expect(&run("--without serial", "timestamp 4"), 0, &[]);
    expect(&run("--without serial --clock-skew 10s", "timestamp 4"), 1, &["the timestamp is old"]);
}

#[test]
fn a_child_process_is_controlled_too() {
    expect(&run("", "parent racy"), 1, &[SERIAL]);
    expect(&run("", "orphan racy"), 1, &[SERIAL]);
    expect(&run("", "parent lock 2"), 0, &["at most one live holder"]);
}

#[test]
fn requests_are_executed_after_their_client_has_exited() {
    expect(&run("", "no-reply"), 1, &[SERIAL]);
}

#[test]
fn a_temporary_directory_belongs_to_one_run() {
    expect(&run("", "temporary"), 0, &[]);
}

#[test]
fn the_usual_port_a_log_file_and_large_values_are_no_obstacle() {
    for program in ["usual-port", "log", "large"] {
        expect(&run("--clients 1", program), 0, &[]);
    }
}
