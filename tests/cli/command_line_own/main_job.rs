//! The main job ends with its conclusions, and with the traces that support them.

use crate::command_line_common::{Folder, Ran, called_with, ran_test, this_test};

const EVIDENCE: [(&str, &str, &str); 5] = [
    ("Locks:", "wake-up taken for my turn", "predecessor lock, 1 disconnect and 1 expiry"),
    ("Herds:", "watches the parent", "watches the predecessor"),
    ("Full GCs:", "a write without a token", "fenced by czxid"),
    ("Lost updates:", "find, add one, replace", "find, add one, replace, repaired"),
    ("Lost keys:", "group by plain SET", "group by compare-and-set"),
];

/// Not a test but the main job over the built-in scenarios that the arguments name.
#[test]
fn the_program() {
    let Some(names) = called_with() else { return };
    let mut scenarios = overtake::scenarios();
    scenarios.retain(|scenario| names.lines().any(|name| name == scenario.name()));
    std::process::exit(i32::from(overtake::CommandLine::new(scenarios).run_from(["overtake"]) as u8));
}

fn main_job(folder: &Folder, names: &[&str]) -> Ran {
    let ran = ran_test(&mut this_test("command_line_own::main_job::the_program", folder, &names.join("\n")));
    assert_eq!(ran.code, 0, "{ran:?}");
    ran
}

#[test]
fn each_conclusion_has_a_proof_and_a_trace_that_replays() {
    let folder = Folder::new();
    let names: Vec<&str> = EVIDENCE.iter().flat_map(|&(_, falsified, proved)| [falsified, proved]).collect();
    let out = main_job(&folder, &names).out;
    assert!(out.contains("5 traces saved in findings/"), "{out}");
    for (topic, falsified, proved) in EVIDENCE {
        let lesson = out.split("\n\n").find(|part| part.starts_with(topic));
        let lesson = lesson.unwrap_or_else(|| panic!("no {topic} in\n{out}"));
        assert!(lesson.contains(&format!("✗ {falsified}: ")), "{lesson}");
        assert!(lesson.contains(&format!("✓ {proved}: proved for")), "{lesson}");
        let file = lesson.lines().map(str::trim).find(|line| line.ends_with(".trace")).expect("a trace");
        assert_eq!(folder.run(&["replay", file]).code, 0, "{file}");
    }
}

#[test]
fn a_conclusion_without_its_proof_is_left_out() {
    let out = main_job(&Folder::new(), &["group by plain SET"]).out;
    assert!(!out.contains("Lost keys:") && out.contains("For example, group by plain SET violates"), "{out}");
}
