//! `action.yml`, run as on a GitHub runner: inputs and `GITHUB_…` in the environment, and a `gh` that logs its calls.

use std::path::Path;
use std::process::Command;

use super::command_line_common::{Folder, Ran, in_folder, ran};

/// An input's value if nobody gives one.
fn default(action: &str, input: &str) -> String {
    let line = action.lines().find(|line| line.starts_with(&format!("  {input}: {{"))).expect("an input of that name");
    let (_, value) = line.rsplit_once("default: ").expect("every input has a default");
    value.trim_end_matches(" }").trim_matches('"').to_owned()
}

/// Runs the action's own step in the folder, in the seventh run of a workflow.
pub(super) fn act(folder: &Folder, with: &[(&str, &str)]) -> Ran {
    let root = Path::new(env!("CARGO_MANIFEST_DIR"));
    let action = std::fs::read_to_string(root.join("action.yml")).expect("the action");
    let step = action.lines().find_map(|line| line.trim().strip_prefix("run: bash ")).expect("its step");
    let bin = folder.path().join("bin");
    std::fs::create_dir_all(&bin).expect("a folder");
    let gh =
        "#!/bin/sh\nprintf '%s\\n' \"$*\" >>asked\ncase \"$2\" in list) cat issues ;; create) cat >>bodies ;; esac\n";
    folder.write("bin/gh", gh);
    in_folder(Command::new("chmod"), folder).args(["+x", "bin/gh"]).status().expect("chmod");

    let mut command = in_folder(Command::new("bash"), folder);
    command.args(["--noprofile", "--norc", "-eo", "pipefail", "-c", &format!("bash {step}")]);
    for line in action.lines() {
        if let Some((name, input)) = line.trim().trim_end_matches(" }}").split_once(": ${{ inputs.")
            && name.chars().all(|letter| letter.is_ascii_uppercase() || letter == '_')
        {
            let given = with.iter().find(|(name, _)| *name == input).map(|(_, value)| (*value).to_owned());
            command.env(name, given.unwrap_or_else(|| default(&action, input)));
        }
    }
    let path = std::env::var("PATH").expect("a path");
    command
        .env("PATH", format!("{}:{path}", bin.display()))
        .env("GITHUB_ACTION_PATH", root)
        .env("GITHUB_STEP_SUMMARY", folder.path().join("summary.md"))
        .env("GITHUB_SERVER_URL", "https://github.com")
        .env("GITHUB_REPOSITORY", "somebody/something")
        .env("GITHUB_RUN_ID", "4711")
        .env("GITHUB_RUN_NUMBER", "7");
    ran(&mut command)
}

pub(super) const OVERTAKE: (&str, &str) = ("command", env!("CARGO_BIN_EXE_overtake"));

#[test]
fn the_corpus_is_replayed() {
    let folder = Folder::new();
    assert!(act(&folder, &[OVERTAKE]).out.contains("::error title=Overtake::no trace is at tests/corpus/*.trace"));
    let trace = include_str!("../corpus/a-lock-alone.trace");
    folder.write("good.trace", trace);
    let replayed = act(&folder, &[OVERTAKE, ("traces", "*.trace")]);
    assert_eq!(replayed.code, 0, "{replayed:?}");
    folder.write("stale.trace", &trace.replace("steps:\n", "steps:\n  the moon falls\n"));
    assert_eq!(act(&folder, &[OVERTAKE, ("traces", "*.trace")]).code, 4);
    assert!(folder.read("summary.md").contains("1 of 2 traces fail: stale.trace"), "{}", folder.read("summary.md"));
    assert!(folder.read("findings/junit.xml").contains("the moon falls"));
}

#[test]
fn scenarios_are_checked() {
    let folder = Folder::new();
    let names = "predecessor lock\n\na write without a token\n";
    let with = [OVERTAKE, ("task", "check"), ("scenarios", names), ("options", "--time 5m")];
    assert_eq!(act(&folder, &with).code, 1);
    assert!(folder.read("findings/junit.xml").contains("tests=\"2\" skipped=\"0\" failures=\"1\""));
    assert_eq!(folder.files("findings").len(), 2, "the trace, too");
}

#[test]
fn a_night_goes_on_where_the_last_one_ended_and_files_what_is_new() {
    let folder = Folder::new();
    assert_eq!(act(&folder, &[OVERTAKE, ("task", "report")]).code, 2, "there is nothing to report on");
    for part in ["0", "1"] {
        let with = [("scenarios", "group by plain SET"), ("runs", "300"), ("parts", "2"), ("part", part)];
        let hunted = act(&folder, &[&[OVERTAKE, ("task", "hunt")][..], &with].concat());
        assert_eq!(hunted.code, 0, "{hunted:?}");
    }
    let progress = folder.read("hunts/1/group-by-plain-set/progress.json");
    assert!(progress.contains("\"from\": 4500") && progress.contains("\"to\": 4800"), "{progress}");

    folder.write("issues", "something else\n");
    let reported = act(&folder, &[OVERTAKE, ("task", "report")]);
    assert_eq!(reported.code, 0, "{reported:?}");
    assert!(folder.read("summary.md").contains("of 600 runs"), "{}", folder.read("summary.md"));
    let title = "group by plain SET violates: what was added is in the group once";
    let created = format!("issue create --title {title} --body-file -");
    let asked = folder.read("asked");
    assert_eq!(asked.lines().filter(|asked| asked.starts_with("issue create")).collect::<Vec<_>>(), [created]);
    let body = folder.read("bodies");
    assert!(body.contains("https://github.com/somebody/something/actions/runs/4711"), "{body}");
    assert!(body.contains("overtake trace 1") && body.contains("client 1"), "{body}");

    folder.write("issues", &format!("{title}\n"));
    assert_eq!(act(&folder, &[OVERTAKE, ("task", "report")]).code, 0);
    assert_eq!(folder.read("bodies"), body, "the next night files nothing");
}

#[test]
fn every_line_of_the_options_counts() {
    let options = ("options", "--clients 2\r\n--key-expiries 1\n");
    let with = [OVERTAKE, ("task", "check"), ("scenarios", "Redlock, all clocks keep time"), options];
    assert_eq!(act(&Folder::new(), &with).code, 1);
}

#[test]
fn numbers_are_decimal_and_never_evaluated() {
    let folder = Folder::new();
    let usual = [OVERTAKE, ("task", "hunt"), ("scenarios", "predecessor lock"), ("runs", "010"), ("parts", "10")];
    let hunt = |input, value| act(&folder, &[&[(input, value)][..], &usual].concat());
    for input in ["runs", "parts", "part"] {
        for value in ["GITHUB_RUN_ID[$(touch mark)]", "1\n::warning::x", "999999999999999999"] {
            let ran = hunt(input, value);
            assert!(ran.code == 2 && ran.out.lines().count() == 1, "{input}: {ran:?}");
        }
    }
    assert!(!folder.path().join("mark").exists());
    assert_eq!(hunt("part", "08").code, 0);
    assert!(folder.read("hunts/8/predecessor-lock/progress.json").contains("\"from\": 780"));
}

#[test]
fn output_cannot_close_the_code_block_of_the_summary() {
    let folder = Folder::new();
    folder.write("prints", "printf '```\\n<b>'");
    act(&folder, &[("command", "sh prints"), ("task", "check")]);
    assert_eq!(folder.read("summary.md"), "\n``````text\n```\n<b>\n``````\n");
}

#[test]
fn every_pattern_must_match_and_may_be_recursive() {
    let folder = Folder::new();
    std::fs::create_dir_all(folder.path().join("a/b/c")).unwrap();
    folder.write("a/b/c/deep.trace", "");
    folder.write("top.trace", "");
    let replay = |traces| act(&folder, &[("command", "echo"), ("traces", traces)]);
    assert!(replay("a/**/*.trace\r\n*.trace\r\n").out.contains("-- a/b/c/deep.trace top.trace\n"));
    let missing = replay("*.trace typo/*.trace");
    assert!(missing.code == 2 && missing.out.contains("no trace is at typo/*.trace"), "{missing:?}");
}

#[test]
fn a_hunt_or_a_report_without_results_fails() {
    let folder = Folder::new();
    let fails = |command, task, cause: &str| {
        let ended = act(&folder, &[("command", command), ("task", task), ("scenarios", "any"), ("part", "0")]);
        assert!(ended.code == 2 && ended.out.contains(cause), "{ended:?}");
    };
    fails("false", "hunt", "no progress.json");
    fails("true", "hunt", "no progress.json");
    std::fs::create_dir_all(folder.path().join("hunts/0/any")).unwrap();
    folder.write("hunts/0/any/progress.json", "damaged");
    folder.write("issues", "");
    fails("false", "hunt", "no trace");
    fails(OVERTAKE.1, "report", "none of the hunts can be read");
}
