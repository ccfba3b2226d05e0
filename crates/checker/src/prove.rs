//! Checking scenarios in tests: `prove` and `falsify` pass, or panic with a full report.

use std::fmt::Write as _;
use std::hash::BuildHasher as _;
use std::io::Write as _;
use std::panic::Location;
use std::path::{Path, PathBuf};
use std::sync::atomic::Ordering;
use std::sync::mpsc::channel;
use std::time::{Duration, Instant};

use rustc_hash::FxBuildHasher;

use crate::check::{Checked, Finding, Options, Verdict, Warning};
use crate::expected::{as_expected, expected_finding};
use crate::explorer::{ExploreError, explore_finding};
use crate::finding::trace::Trace;
use crate::output::{escape, files};
use crate::property::no_program_fails;
use crate::scenario::Scenario;
use crate::search::now_and_then;
use crate::story::{Origins, Timeline, advice, headline, opening, page_with_command, sentences, standing};

/// The environment variable that names the directory in which `prove` saves traces.
pub const OUT: &str = "OVERTAKE_OUT";

/// The environment variable that makes `prove` and `falsify` open their counterexample in the explorer. `1` picks a
/// free port, and a number from 1024 up names one.
pub const EXPLORE: &str = "OVERTAKE_EXPLORE";

/// The folder for the traces of warnings and notices, below that for counterexamples.
#[doc(hidden)]
pub const WARNINGS: &str = "warnings";

impl Scenario {
    /// Checks the scenario with [`Options::default`].
    ///
    /// # Panics
    /// If the scenario is invalid. The message says why.
    #[track_caller]
    pub fn check(&self) -> Checked {
        self.check_with(&Options::default())
    }

    /// Checks the scenario.
    ///
    /// # Panics
    /// If the scenario is invalid. The message says why.
    #[track_caller]
    pub fn check_with(&self, options: &Options) -> Checked {
        match told(self, options) {
            Ok(checked) => {
                if let Some(hint) = slow_build(overtake_sim::search::OPT_LEVEL, checked.seen.time) {
                    // Tests show what they print only where they fail, and this is for those that pass.
                    let _ = std::io::stderr().write_all(hint.as_bytes());
                }
                checked
            }
            Err(why) => panic!("{}", escape::terminal(&why)),
        }
    }

    /// Proves the scenario, for use in a test.
    ///
    /// # Panics
    /// Unless the verdict is [`Verdict::Proved`]. A search that hit a limit or missed a `sometimes` goal is not a
    /// proof. The message shows the shortest counterexample, which is also saved as a trace in `target/overtake` or in
    /// the directory named by [`OUT`]. If [`EXPLORE`] is set, the test serves the counterexample instead of ending.
    /// A [warning](Checked::warnings) or a [notice](Checked::notices) is printed even if the test passes.
    #[track_caller]
    pub fn prove(&self) {
        let checked = self.check();
        if let Some(message) = disproof(self, &checked, &folder()) {
            if std::env::var_os("GITHUB_ACTIONS").is_some() {
                println!("{}", annotation(Location::caller(), self, &checked));
                summarise(&message);
            }
            if let Verdict::Falsified(findings) = &checked.verdict {
                findings.iter().take(1).for_each(|finding| explore_if_asked(self, &checked, finding, &message));
            }
            panic!("{}", escape::terminal(&message));
        }
        println!("{}", escape::terminal(&proof(self, &checked)));
        report_warnings(Location::caller(), self, &checked);
    }

    /// Asserts that the named property is violated, for use in a test. Returns the counterexample and prints it (`cargo
    /// test -- --show-output`), or serves it if [`EXPLORE`] is set.
    ///
    /// # Panics
    /// If no violation of that property is found.
    #[track_caller]
    pub fn falsify(&self, property: &str) -> Finding {
        let property = self.current_property_name(property);
        let Some(known) = self.all_properties().iter().find(|p| p.name == property) else {
            panic!("the scenario {:?} has no property {property:?}; it has {}", self.name(), names(self));
        };
        let mut options = Options::default();
        let mut checked = self.check_with(&options);
        if matches!(&checked.verdict, Verdict::Falsified(all) if !all.iter().any(|f| f.property == property)) {
            // Another one was violated first: go on to the end.
            options.limits.every_property = true;
            checked = self.check_with(&options);
        }
        let expecting = self.clone().expect_violation(known.name);
        let Some(finding) = expected_finding(&expecting, &checked) else {
            let why = as_expected(&expecting, &checked).unwrap_err();
            let message = format!("{property:?} was expected to be violated in {:?}: {why}", self.name());
            panic!("{}", escape::terminal(&message));
        };
        let mut out = String::new();
        violation(&mut out, &checked, finding, &folder());
        explore_if_asked(self, &checked, finding, &out);
        println!("{}", escape::terminal(&out));
        finding.clone()
    }
}

/// If [`EXPLORE`] is set, prints the report and serves the finding until the process ends. Returns if the explorer
/// cannot start, so that the test ends as it would have.
fn explore_if_asked(scenario: &Scenario, checked: &Checked, finding: &Finding, report: &str) {
    // The test harness holds back `eprintln!` until the test ends, and this one does not end.
    let tell = |text: String| drop(writeln!(std::io::stderr(), "{}", escape::terminal(&text)));
    let value = std::env::var(EXPLORE).unwrap_or_default();
    let port = match value.parse::<u16>() {
        _ if value.is_empty() => return,
        Ok(0) => return,
        Ok(1) => 0,
        Ok(port @ 1024..) => port,
        _ => return tell(format!("overtake: {EXPLORE} is {value:?}; set it to 1, or to a port from 1024 to 65535")),
    };
    let ready = |link: &str| {
        tell(format!(
            "{report}
exploring {:?} until Ctrl-C:
  {link}",
            scenario.name()
        ))
    };
    let Err(error) = explore_finding(scenario, &checked.world, &finding.trace, port, ready);
    let why = match error {
        ExploreError::Port(why) => format!("port {port}: {why}; {EXPLORE}=1 picks a free port"),
        ExploreError::Stale(stale) => stale.to_string(),
        ExploreError::Scenario(why) => why,
    };
    tell(format!("overtake: the explorer cannot start: {why}"));
}

/// Checks the scenario, and says now and then how far a long search is. Tests show what they print only at their end, and only where they
/// fail, so this goes past them.
fn told(scenario: &Scenario, options: &Options) -> Result<Checked, String> {
    let (over, is_over) = channel();
    let progress = &options.limits.progress;
    std::thread::scope(|scope| {
        scope.spawn(move || {
            let start = Instant::now();
            now_and_then(&is_over, || {
                let line = format!(
                    "overtake: {:?} has been running for {} s: {} states, depth {}\n",
                    scenario.name(),
                    start.elapsed().as_secs(),
                    progress.states.load(Ordering::Relaxed),
                    progress.depth.load(Ordering::Relaxed)
                );
                let _ = std::io::stderr().write_all(escape::terminal(&line).as_bytes());
            });
        });
        let checked = crate::check(scenario, options);
        drop(over);
        checked
    })
}

/// What to do about a search that took long because nothing is optimised: a crate cannot say so for the crates that use it.
fn slow_build(opt_level: &str, took: Duration) -> Option<String> {
    let slow = opt_level == "0" && took > Duration::from_secs(2);
    slow.then(|| {
        format!(
            "overtake: searched for {:.0} s without optimisation. It is many times faster with `opt-level = 2` for \
             overtake-platform, overtake-base, overtake-stores, overtake-sim and overtake-checker, under \
             [profile.dev.package] in the workspace's Cargo.toml.\n",
            took.as_secs_f64()
        )
    })
}

fn names(scenario: &Scenario) -> String {
    scenario.all_properties().iter().map(|p| format!("{:?}", p.name)).collect::<Vec<_>>().join(", ")
}

fn proof(scenario: &Scenario, checked: &Checked) -> String {
    let coverage = checked.coverage.as_ref();
    let reservation = coverage.and_then(|it| it.reservation()).map(|it| format!(", {it}")).unwrap_or_default();
    let list =
        |label: &str, items: Vec<String>| (!items.is_empty()).then(|| format!("\n  {label}: {}", items.join("; ")));
    let lines = [
        list("covered", coverage.iter().map(|it| it.extent().into()).collect()),
        list("not tested", coverage.iter().flat_map(|it| &it.untested).map(|it| it.to_string()).collect()),
        list("results", checked.tested().results.clone()),
        list("written", checked.tested().written_in_short()),
        list("warnings", checked.warnings().iter().map(|it| it.kind.into()).collect()),
        list("notices", checked.notices().iter().map(|it| it.kind.into()).collect()),
    ];
    let bounds = coverage.iter().flat_map(|it| it.lines()).map(|line| format!("\n  within: {line}"));
    let assumptions = checked.assumptions().iter().map(|it| format!("\n  assumes: {it}"));
    let help = coverage.iter().filter_map(|it| it.help()).map(|help| format!("\n  help: {help}"));
    let details: String = lines.into_iter().flatten().chain(bounds).chain(assumptions).chain(help).collect();
    format!(
        "{}: {} for {}{reservation}: {} states, {} transitions, depth {}; hash collision probability {:.0e}{details}",
        scenario.name(),
        checked.word(),
        scenario.bounds(),
        checked.seen.states,
        checked.seen.transitions,
        checked.seen.depth,
        checked.collision_odds
    )
}

/// The warnings and then the notices, each with the name of its level.
fn with_levels(checked: &Checked) -> impl Iterator<Item = (&'static str, &Warning)> {
    let warnings = checked.warnings().iter().map(|it| ("warning", it));
    warnings.chain(checked.notices().iter().map(|it| ("notice", it)))
}

/// Writes the warnings and notices of a pass past the test harness, which shows the output of failed tests only.
fn report_warnings(at: &Location<'_>, scenario: &Scenario, checked: &Checked) {
    for (level, warning) in with_levels(checked) {
        let advice = format!("{}\n  help: {}", warning.message, warning.help);
        let mut text = format!("{level}: {}: {advice}", scenario.name());
        warning.trace.iter().for_each(|trace| _ = save(&mut text, trace, &folder().join(WARNINGS)));
        let mut text = escape::terminal(text.trim_end());
        if std::env::var_os("GITHUB_ACTIONS").is_some() {
            text = format!("{text}\n{}", workflow_command(level, at, scenario, &advice));
        }
        let _ = writeln!(std::io::stderr(), "\n{text}");
    }
}

/// The report on a failed check, whose trace is saved in the usual folder; `None` for a pass.
pub(crate) fn explanation(scenario: &Scenario, checked: &Checked) -> Option<String> {
    disproof(scenario, checked, &folder())
}

/// What to say when the verdict is no proof; `None` when it is one.
fn disproof(scenario: &Scenario, checked: &Checked, folder: &Path) -> Option<String> {
    let (name, bounds) = (scenario.name(), scenario.bounds());
    let mut out = match &checked.verdict {
        Verdict::Falsified(_) if checked.failure_alone().is_some() => {
            format!("{name:?} fails for {bounds}\n\n{}\n", checked.failure_alone()?)
        }
        Verdict::Falsified(_) => format!(
            "{name:?} fails for {bounds}\n\nOvertake ran this code against simulated servers in every order of events, \
             and injected the faults\nthat the test allows (✕) at every point. One of these runs violates a property. \
             In its timeline\ntime runs down, and each client and server has a column.\n"
        ),
        Verdict::Inconclusive(why) => format!("{name:?} is not proved for {bounds}\n\nnot proved: {why}\n"),
        Verdict::NotCheckable(why) => format!("{name:?} is not proved for {bounds}\n\nnot checkable: {why}\n"),
        Verdict::Proved => return None,
    };
    if let Verdict::Falsified(findings) = &checked.verdict {
        findings.iter().for_each(|finding| violation(&mut out, checked, finding, folder));
    }
    let is_denied = |level| if level == "warning" { scenario.denies_warnings() } else { scenario.denies_notices() };
    for (level, Warning { property, help, .. }) in with_levels(checked).filter(|(level, _)| is_denied(*level)) {
        let _ = writeln!(out, "\n“{property}” is a {level} that the scenario denies\n  help: {help}");
    }
    let _ = write!(out, "\nreproduce: {}", reproduce());
    Some(out)
}

/// The command that runs the current test again.
fn reproduce() -> String {
    format!("cargo test{}", test_name())
}

/// The test that runs, as an argument. Its thread is called so, unless all tests share one.
fn test_name() -> String {
    let thread = std::thread::current();
    thread.name().filter(|name| *name != "main").map_or_else(String::new, |name| format!(" {}", escape::shell(name)))
}

/// Marks the line of the test in a pull request on GitHub.
fn annotation(at: &Location<'_>, scenario: &Scenario, checked: &Checked) -> String {
    let why = match &checked.verdict {
        Verdict::Falsified(all) => {
            all.iter().map(|f| format!("“{}” does not hold: {}", f.property, f.because)).collect()
        }
        Verdict::Inconclusive(why) | Verdict::NotCheckable(why) => vec![why.to_string()],
        Verdict::Proved => Vec::new(),
    };
    let why: Vec<String> = checked.failure_alone().map(String::from).into_iter().chain(why).collect();
    workflow_command("error", at, scenario, &why.join("\n"))
}

fn workflow_command(level: &str, at: &Location<'_>, scenario: &Scenario, message: &str) -> String {
    let title = escape::annotation_property(scenario.name());
    let file = escape::annotation_property(&in_repository(at.file()).unwrap_or_else(|| at.file().into()));
    format!("::{level} file={file},line={},title={title}::{}", at.line(), escape::annotation_message(message))
}

/// The compiler names files from the folder of the workspace, and GitHub from that of the repository.
fn in_repository(file: &str) -> Option<String> {
    let (here, repository) = (std::env::current_dir().ok()?, std::env::var_os("GITHUB_WORKSPACE")?);
    let file = here.ancestors().map(|folder| folder.join(file)).find(|file| file.is_file())?;
    Some(file.strip_prefix(repository).ok()?.display().to_string())
}

/// Adds the message to the summary of the job, if the environment names a file for it.
fn summarise(message: &str) {
    let Some(file) = std::env::var_os("GITHUB_STEP_SUMMARY") else { return };
    let file = std::fs::OpenOptions::new().append(true).create(true).open(file);
    // The message is in the log of the test in any case.
    let (head, rest) = message.split_once('\n').unwrap_or((message, ""));
    let _ =
        file.and_then(|mut file| write!(file, "### {}\n\n{}", escape::markdown(head), escape::code_block(rest.trim())));
}

fn violation(out: &mut String, checked: &Checked, finding: &Finding, folder: &Path) {
    let (world, taken) = (&checked.world, &finding.taken);
    let steps = if taken.len() == 1 { "1 step".into() } else { format!("{} steps", taken.len()) };
    let _ = writeln!(out, "\n{}", headline(&finding.because));
    let may_fail =
        if finding.property == no_program_fails().name { " (if errors are expected, add .may_fail())" } else { "" };
    let _ = writeln!(out, "violates: {}{may_fail}", finding.property);
    let which = if checked.is_shortest(finding) { "The shortest" } else { "A" };
    let _ = writeln!(out, "\n{which} counterexample ({steps}):\n");
    out.push_str(&Timeline::new(world, taken, finding.cycle, &finding.because).text(80));
    let _ = writeln!(out, "\nStep by step: {}", opening(world));
    let origins = Origins::of(world, taken);
    for (number, sentence) in (1..).zip(sentences(world, taken, finding.cycle)) {
        let _ = writeln!(out, "  {number:>2}. {}", origins.after(number, &sentence));
    }
    let facts = standing(world, taken);
    if !facts.is_empty() {
        let _ = writeln!(out, "\nIn the end:");
    }
    for fact in facts {
        let _ = writeln!(out, "  - {fact}");
    }
    if let Some(advice) = advice(&finding.because) {
        let _ = writeln!(out, "\nhelp: {advice}");
    }
    saved(out, checked, finding, folder);
}

/// Saves the trace, and a page of it, and says where, and what can be done with them.
fn saved(out: &mut String, checked: &Checked, finding: &Finding, folder: &Path) {
    let Some(file) = save(out, &finding.trace, folder) else { return };
    let html = file.with_extension("html");
    let page = page_with_command(&checked.world, &finding.taken, &finding.trace, &reproduce());
    if std::fs::write(&html, page).is_ok() {
        let _ = writeln!(out, "step through it in a browser: {}", html.display());
    }
    let _ = writeln!(out, "explore other orders of events: {EXPLORE}=1 {}", reproduce());
}

/// Saves the running test's trace in `folder` and appends its path to `out`. If saving fails, appends the whole trace.
pub fn save(out: &mut String, trace: &Trace, folder: &Path) -> Option<PathBuf> {
    let file = place(folder, trace);
    match files::store_trace(&file, &trace.to_string()) {
        Ok(file) => {
            let _ = writeln!(out, "\ntrace saved in {}", file.display());
            Some(file)
        }
        Err(error) => {
            let file = file.display();
            let _ = writeln!(
                out,
                "\nThe trace could not be saved in {file}: {error}; {OUT} names another folder. It is:\n\n{trace}"
            );
            None
        }
    }
}

/// The file of a trace that the running test saves in the folder. Another test, or one with other bounds, has another file, though its
/// scenario may be called the same.
fn place(folder: &Path, trace: &Trace) -> PathBuf {
    let program = std::env::current_exe().unwrap_or_default();
    let program = program.file_name().unwrap_or_default().to_string_lossy();
    // Cargo puts a hash behind the name that changes with the compiler.
    let program = program.rsplit_once('-').map_or(&*program, |(name, _)| name);
    let of = FxBuildHasher.hash_one((program, test_name(), trace.clients, &trace.faults));
    folder.join(trace.file_name(&format!("{:06x}", of >> 40)))
}

/// The directory for traces: the one named by [`OUT`], or `overtake` in Cargo's target directory.
pub fn folder() -> PathBuf {
    if let Some(folder) = std::env::var_os(OUT) {
        return folder.into();
    }
    let (program, here) = (std::env::current_exe().unwrap_or_default(), std::env::current_dir().unwrap_or_default());
    let target = program.ancestors().find(|folder| folder.join("CACHEDIR.TAG").is_file());
    let target = target.map_or(Path::new("target"), |target| target.strip_prefix(here).unwrap_or(target));
    target.join("overtake")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_test_has_files_of_its_own() {
        let in_test = |name: &str, clients| {
            let place = move || place(Path::new("found"), &Trace { clients, ..Trace::default() });
            let test = std::thread::Builder::new().name(name.into()).spawn(place);
            test.expect("a thread").join().expect("a place")
        };
        assert_eq!(in_test("one", 2), in_test("one", 2), "a second run writes the same file");
        assert_ne!(in_test("one", 2), in_test("other", 2), "another test");
        assert_ne!(in_test("one", 2), in_test("one", 3), "other bounds");
    }

    #[test]
    fn a_long_search_without_optimisation_says_how_to_have_it() {
        let long = Duration::from_secs(3);
        assert!(slow_build("0", long).is_some_and(|hint| hint.contains("opt-level = 2") && hint.lines().count() == 1));
        assert_eq!(slow_build("2", long), None);
        assert_eq!(slow_build("0", Duration::from_secs(1)), None);
    }
}
