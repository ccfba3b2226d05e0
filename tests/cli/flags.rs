//! Flags change what is computed, or say that they do not.

use serde_json::Value;

use super::command_line_common::Folder;

const LOCK: &str = "predecessor lock";

fn check(name: &str, flags: &str) -> Value {
    Folder::new().run_on("check", name, &format!("{flags} --json")).json()["scenarios"][0].take()
}

#[test]
fn each_builder_method_for_a_fault_has_a_flag_of_its_name() {
    let source = include_str!("../../crates/checker/src/scenario/faults.rs");
    let methods = source.lines().filter(|line| line.ends_with(": u8) -> Self {") && !line.contains('$'));
    let methods = methods.filter_map(|line| line.trim().strip_prefix("pub fn ")?.split('(').next());
    // A macro generates the others from the kinds of faults.
    let names: Vec<&str> = methods.chain(overtake_sim::world::Fault::NAMES).collect();
    assert!(names.contains(&"failovers"), "{names:?}");
    for command in ["check", "explore", "hunt", "frontier"] {
        let help = Folder::new().run(&[command, "--help"]).out;
        for name in &names {
            assert!(help.contains(&format!("--{} <N>", name.replace('_', "-"))), "{command} lacks {name}");
        }
    }
    assert_eq!(check(LOCK, "--clients 1 --connection-losses 1")["bounds"], "1 client, 1 disconnect");
    let with_store = check("group by plain SET", "--clients 1 --connection-losses 1 --failovers 1");
    assert_eq!(with_store["bounds"], "1 client, 1 timeout, 1 node-loss");
    Folder::new().run_on("check", LOCK, "--pauses 1").is(5, "`--pauses` applies only to production code");
}

#[test]
fn the_help_for_a_bound_out_of_range_leads_to_a_verdict() {
    let name = "a write without a token";
    for (flags, advice) in [("--expiries 16", "--expiries 1"), ("--clients 13", "--clients 2")] {
        let refused = Folder::new().run_on("check", name, flags);
        refused.is(5, "error: invalid scenario\n  ");
        let (_, help) = refused.err.split_once("\n  help: ").expect("a help line");
        assert_eq!(help.split('`').nth(1), Some(advice));
        assert_eq!(check(name, advice)["verdict"], "falsified");
    }
}

#[test]
fn a_reproduce_line_keeps_a_bound_of_zero() {
    let proved = check("a lock alone", "--expiries 0");
    assert_eq!(proved["reproduce"], "overtake check 'a lock alone' --clients 2 --expiries 0");
}

#[test]
fn each_reduction_can_be_turned_off() {
    let states = |flags| check(LOCK, flags)["states"].as_u64().unwrap();
    for flag in ["--no-symmetry", "--no-renumber", "--no-deliver-first"] {
        assert!(states(flag) > states(""), "{flag}");
    }
    assert_eq!(states("--no-symmetry --no-renumber --no-deliver-first"), states("--no-reductions"));
}

#[test]
fn an_engine_decides_the_schedules() {
    let search = |engine| {
        let flags = format!("--json --executions 300 --engine {engine}");
        Folder::new().run_on("threads", "threads: CURATOR-3 node after close, repaired", &flags).json()["threads"][0]
            .take()
    };
    assert!(search("exhaustive")["executions"].as_u64() > search("systematic")["executions"].as_u64());
    assert_eq!(search("preemptions=0")["verdict"], "inconclusive");
    assert_eq!(search("pct --seed 7")["engine"], "a sample by PCT, seed 7");
}

#[test]
fn flags_of_removed_mechanisms_get_a_notice() {
    for (command, name, flags) in [
        ("check", LOCK, "--order dfs"),
        ("hunt", LOCK, "--flat 100 --runs 1"),
        ("threads", "one instance, acquired twice", "--engine random --executions 1"),
        ("odds", "find, add one, replace", "--method split"),
        ("odds", "find, add one, replace", "--time drift=10ppm"),
        ("odds", "find, add one, replace", "--crashes 1"),
    ] {
        let ran = Folder::new().run_on(command, name, flags);
        let notice = format!("note: `{}", flags.split(' ').next().unwrap());
        assert!(matches!(ran.code, 0 | 3) && ran.err.starts_with(&notice), "{ran:?}");
    }
}

#[test]
#[cfg(unix)]
fn a_small_stack_limit_is_no_obstacle() {
    let script = r#"ulimit -s 256 && exec "$0" check "fenced by czxid""#;
    let output =
        std::process::Command::new("sh").args(["-c", script, env!("CARGO_BIN_EXE_overtake")]).output().unwrap();
    assert!(output.status.success(), "{output:?}");
}
