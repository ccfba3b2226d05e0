//! The flags for time, `margin`, and hunts, on production code.
#![cfg(all(feature = "host", target_os = "linux", target_env = "gnu"))]

use std::path::{Path, PathBuf};
use std::sync::Once;
use std::time::{Duration, Instant};

use overtake::checker::property::no_program_panics;
use overtake::{CommandLine, Context, Exit, Options, Scenario, Trace, scenario};

fn deadline() -> Scenario {
    let client = |host: Context| async move {
        let start = Instant::now();
        host.work("work").await;
        assert!(start.elapsed() <= Duration::from_secs(5), "too late");
    };
    scenario("deadline").redis().clients(1, client).longest_work(Duration::from_secs(2)).property(no_program_panics())
}

fn run(command: &str, path: &Path) -> Exit {
    let words = ["overtake"].into_iter().chain(command.split(' ')).chain(path.to_str());
    CommandLine::new(vec![deadline(), scenario("model").clients(1, |_: Context| async {})]).run_from(words)
}

fn traces(folder: &Path) -> Vec<PathBuf> {
    let files = std::fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path());
    files.filter(|file| file.extension().is_some_and(|it| it == "trace")).collect()
}

#[test]
fn flags_replace_the_bounds_on_time() {
    let out = tempfile::tempdir().unwrap();
    for (flags, exit) in [
        ("deadline --longest-work 5s", Exit::AsExpected),
        ("deadline --strict", Exit::Inconclusive),
        ("deadline --strict --longest-work 0", Exit::AsExpected),
        ("deadline --longest-work soon", Exit::Usage),
        ("deadline --horizon 9000h", Exit::BadInput),
        ("model --longest-work 5s", Exit::BadInput),
        ("deadline --longest-work 5001ms", Exit::Falsified),
    ] {
        assert_eq!(run(&format!("check {flags} --out"), out.path()), exit, "{flags}");
    }
    let [trace] = &traces(out.path())[..] else { panic!("one check has failed") };
    assert!(Trace::read(trace).unwrap().found_by.ends_with("--longest-work 5.001s"));
    assert_eq!(run("replay", trace), Exit::AsExpected);
    assert_eq!(run(&format!("shrink {} --out", trace.display()), &out.path().join("small")), Exit::AsExpected);
}

#[test]
fn a_margin_has_traces_and_an_exit_code() {
    let out = tempfile::tempdir().unwrap();
    assert_eq!(run("margin deadline --at-least 3s --out", out.path()), Exit::AsExpected);
    assert_eq!(run("margin deadline --at-least 3001ms --json --out", out.path()), Exit::Falsified);
    assert_eq!(run("margin model --out", out.path()), Exit::BadInput);
    let traces = traces(out.path());
    assert_eq!(traces.len(), 2, "one for the pause, and one for the work");
    traces.iter().for_each(|trace| assert_eq!(run("replay", trace), Exit::AsExpected));
}

#[test]
fn the_searches_of_a_margin_share_the_time_limit() {
    let (limit, first) = (Duration::from_secs(1), Once::new());
    // Only the first search is slow.
    let slow = deadline().always("slow", move |_| {
        first.call_once(|| std::thread::sleep(limit));
        Ok(())
    });
    let mut options = Options::default();
    options.limits.time = Some(limit);
    let margins = overtake::margin::margins(&slow.seen_to_fail(), &options).unwrap();
    assert!(margins.skew.to_string().contains("no verdict at 120 s: search stopped: time limit"), "{margins}");
}

#[test]
fn a_hunt_runs_under_the_clock_and_resumes() {
    let out = tempfile::tempdir().unwrap();
    for runs in [20, 40] {
        assert_eq!(run(&format!("hunt deadline --longest-work 6s --runs {runs} --out"), out.path()), Exit::Falsified);
    }
    assert_eq!(run("hunt deadline --search timed --runs 1 --out", &out.path().join("timed")), Exit::BadInput);
}
