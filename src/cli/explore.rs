//! `explore`: a scenario or a trace in the browser.

use std::path::Path;

use overtake_checker::explorer::{self, ExploreError};

use super::bounds::Bounds;
use super::exit::{Exit, Failure, Outcome};
use super::replay::stale_sentence;
use super::screen::{FAINT, STRONG, say, styled};
use super::{CommandLine, screen, stored};
use crate::traces::bounded_as;

/// Serves until the process ends.
pub(super) fn explore(line: &CommandLine, what: &str, bounds: &Bounds, port: u16) -> Outcome {
    let path = Path::new(what);
    let is_file = path.is_file() || path.extension().is_some_and(|extension| extension == "trace");
    let (scenario, trace) = if is_file {
        if bounds.any() {
            return Err(Failure::new(Exit::Usage, format!("{what} sets its own bounds; remove the flags for bounds")));
        }
        let trace = stored::open(line, path)?;
        if stored::program_of(line, &trace).is_some() {
            return Err(Failure::bad_input(format!(
                "{what}: the explorer cannot show the trace of a threaded program; use `replay`"
            )));
        }
        let in_file = |why| Failure::bad_input(format!("{what}: {why}"));
        (bounded_as(&line.scenarios, &trace).map_err(in_file)?, Some(trace))
    } else {
        (bounds.apply(line.scenario(what)?)?, None)
    };
    let ready = |link: &str| {
        let told = say(format!("{} ({})", styled(STRONG, scenario.name()), scenario.bounds()))
            .and_then(|()| say(format!("  {link}")))
            .and_then(|()| say(styled(FAINT, "  listening on loopback only; press Ctrl-C to stop")));
        if let Err(failure) = told {
            screen::warn(failure.sentence);
        }
    };
    let Err(error) = explorer::explore(&scenario, trace.as_ref(), port, ready);
    Err(match error {
        ExploreError::Port(why) => {
            let why =
                if why.kind() == std::io::ErrorKind::AddrInUse { "taken".into() } else { format!("refused: {why}") };
            Failure::new(Exit::PortTaken, format!("port {port} is {why}; choose another one with --port"))
        }
        ExploreError::Stale(stale) => Failure::new(Exit::Stale, format!("{what}: {}", stale_sentence(&stale))),
        ExploreError::Scenario(why) => Failure::bad_input(why),
    })
}
