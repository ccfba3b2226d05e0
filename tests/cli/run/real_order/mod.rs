//! `replay --real` on replies whose order Redis does not promise.

#[expect(dead_code, reason = "it is a program of its own, and a module only so that it is linted")]
mod client;

use std::os::unix::fs::PermissionsExt;
use std::path::PathBuf;
use std::sync::LazyLock;

use super::config::finding;
use super::{compile, expect};
use crate::command_line_common::{Folder, Ran, overtake, ran};

/// The simulated server sorts these. The real one keeps the order of a small hash, and sorts numbers by value.
const DATA: [&str; 2] = ["HSET|h|z|1|y|2|x|3", "SADD|s|9|10|100"];

/// Finds the lost update behind these commands, and replays it on a real server with these flags.
fn replay(commands: &[&str], server_flags: &str) -> Ran {
    static CLIENT: LazyLock<PathBuf> = LazyLock::new(|| compile("real-order-client", include_str!("client.rs"), &[]));
    let folder = Folder::new();
    let run = ["run", "--redis", "--name", "bug", "--save", "overtake.toml", "--", CLIENT.to_str().unwrap()];
    expect(&folder.run(&[&run, commands].concat()), 1, &[]);
    folder.write("redis-server", &format!("#!/bin/sh\nPATH=${{PATH#*:}}\nexec redis-server \"$@\" {server_flags}\n"));
    std::fs::set_permissions(folder.path().join("redis-server"), PermissionsExt::from_mode(0o755)).unwrap();
    let path = format!("{}:{}", folder.path().display(), std::env::var("PATH").unwrap());
    ran(overtake(&folder).args(["replay", "--real", &finding(&folder, ".trace")]).env("PATH", path))
}

#[track_caller]
fn confirms(commands: &[&str]) {
    for hello in ["HELLO|2", "HELLO|3"] {
        expect(&replay(&[&[hello], &DATA[..], commands].concat(), ""), 0, &["confirmed on Redis"]);
    }
}

#[test]
#[ignore = "needs redis-server; cargo test --test cli real -- --ignored"]
fn any_order_is_confirmed_in_a_pipeline_and_a_transaction() {
    let reads = ["HGETALL|h", "HKEYS|h", "HVALS|h", "HSCAN|h|0", "HRANDFIELD|h|9|WITHVALUES", "SMEMBERS|s", "KEYS|?"];
    confirms(&reads);
    // Neither the discarded command nor the refused one has a reply in `EXEC`.
    confirms(&[&["MULTI", "GET|k", "DISCARD", "MULTI", "WATCH|k"], &reads[..], &["EXEC"]].concat());
}

#[test]
#[ignore = "needs redis-server; cargo test --test cli real -- --ignored"]
fn any_order_is_confirmed_in_the_reply_of_a_script() {
    let hash = "return {7, redis.call('hgetall', 'h'), {'first', unpack(redis.call('hgetall', 'h'))}}";
    let by_sum = format!("EVALSHA|{}|0", sha1_smol::Sha1::from(hash).hexdigest());
    let set = "EVAL|return {{redis.call('smembers', 's')}, redis.call('hkeys', 'h')}|0";
    confirms(&[&format!("SCRIPT|LOAD|{hash}"), &by_sum, set, "MULTI", &by_sum, "HGETALL|h", "EXEC"]);
}

#[test]
#[ignore = "needs redis-server; cargo test --test cli real -- --ignored"]
fn another_order_of_a_list_is_a_difference() {
    let pushes_left = "--rename-command RPUSH UNUSED --rename-command LPUSH RPUSH";
    let script = "EVAL|return {redis.call('lrange', 'l', 0, -1)}|0";
    for read in ["LRANGE|l|0|-1", script] {
        // The list is deleted, so only the reply shows the difference.
        let transaction = ["MULTI", "RPUSH|l|a|b", "SMEMBERS|s", read, "DEL|l", "EXEC"];
        let replayed = replay(&[&DATA[..], &transaction].concat(), pushes_left);
        expect(&replayed, 10, &["not confirmed", r#"["a", "b"]"#, r#"["b", "a"]"#]);
    }
}
