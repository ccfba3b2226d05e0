//! The regression corpus: each trace in `tests/corpus/` is a test of its own name. Put any finding there.

use std::path::Path;
use std::process::ExitCode;
use std::sync::Arc;

use libtest_mimic::{Arguments, Failed, Trial};
use overtake::threads::checker::Program;
use overtake::traces::guard;
use overtake::{Scenario, Trace};

fn main() -> ExitCode {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/corpus");
    let (scenarios, programs) = (Arc::new(overtake::scenarios()), Arc::new(overtake::threads::models::all()));
    let files = std::fs::read_dir(&folder).expect("tests/corpus exists").flatten().map(|file| file.path());
    let traces = files.filter(|path| path.extension().is_some_and(|extension| extension == "trace"));
    let trials = traces.map(|path| {
        let name = path.file_stem().unwrap_or_default().to_string_lossy().into_owned();
        let (scenarios, programs) = (scenarios.clone(), programs.clone());
        Trial::test(name, move || guards(&path, &scenarios, &programs).map_err(Failed::from))
    });
    libtest_mimic::run(&Arguments::from_args(), trials.collect()).exit_code()
}

fn guards(path: &Path, scenarios: &[Scenario], programs: &[Program]) -> Result<(), String> {
    let trace = Trace::read(path)?;
    match programs.iter().find(|program| program.name() == trace.scenario) {
        Some(program) => overtake::threads::checker::guard(program, &trace),
        None => guard(scenarios, &trace),
    }
}
