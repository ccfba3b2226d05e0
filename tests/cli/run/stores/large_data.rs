//! Setups with more data than a state could have a copy of.

use super::{SERIAL, expect, run};

#[test]
fn a_race_is_found_among_many_keys_and_shown_without_them() {
    let found = run("--setup './client pipeline 6000'", "racy user:4321");
    expect(&found, 1, &[SERIAL, "user:4321 is \"8\", and would be \"9\""]);
    assert!(!found.out.contains("user:1234"), "{}", found.out);
    expect(&run("--setup './client keys 500'", "send 'INCR user:432' 'DEL user:7'"), 0, &[SERIAL]);
}

#[test]
fn a_key_that_only_the_serial_order_writes_is_compared() {
    expect(&run("--setup './client pipeline 500'", "claim"), 1, &["user:1 is \"7\", and would be \"claimed\""]);
}

#[test]
fn a_check_reads_untouched_keys() {
    let check = "--setup './client pipeline 500' --check './client send \"RENAME user:9 nine\"'";
    expect(&run(check, "send 'INCR user:8'"), 0, &["the check passes"]);
    expect(&run(check, "send 'DEL user:9'"), 1, &["no such key"]);
}

#[test]
fn many_documents_have_generated_ids_and_a_unique_index() {
    let run = |client: &str| run("--mongodb --setup './client documents 400'", client);
    expect(&run("racy-visit 321"), 1, &[SERIAL, "visits: 1}, and would be"]);
    expect(&run("atomic-visit 321"), 0, &[SERIAL]);
    expect(&run("duplicate 12"), 0, &[]);
}

#[test]
fn a_setup_is_bounded() {
    let endless = run("--setup './client endless'", "racy count");
    expect(&endless, 5, &["setup failed", "has not ended within 10000 steps that add hardly any data"]);
    let large = run("--memory 8MiB --setup './client keys 1000000'", "racy count");
    expect(&large, 5, &["need more than 8 MiB", "raise `--memory`", "in the setup of"]);
    assert!(!large.err.contains("make the setup succeed"), "{}", large.err);
}

#[test]
fn a_long_value_is_abridged() {
    let found = run("", "racy count 100000");
    assert!(found.out.len() < 10_000, "{}", found.out.len());
    expect(&found, 1, &[r#"count is "1xxxxxxxxxxxx…, and would be "2xxxxxxxxxxxx…"#]);
}
