//! `replay --real`: forces a trace on real servers, and reports whether they confirm it.

use overtake_checker::check::guarded;
use overtake_checker::finding::replay::replay;
use overtake_checker::finding::stored::Run;
use overtake_checker::finding::trace::excerpt;
use overtake_checker::{Feature, Trace};
use overtake_process::real::{self, Confirmation, Place, Recording, Stop};
use serde_json::json;

use super::report::Real;
use crate::cli::exit::{Exit, Failure, Outcome};

/// The property whose violation must be confirmed by running the check.
const CHECK_PASSES: &str = "the check passes";

/// `run` violates the trace's property.
pub(super) fn confirm(run: &Run, trace: &Trace) -> Outcome<Real> {
    run.scenario.require(Feature::RealReplay).map_err(Failure::bad_input)?;
    let steps: Vec<_> = run.taken.iter().map(|taken| taken.text.clone()).collect();
    let confirmation = guarded(|| {
        let recording = Recording::start();
        let world = run.scenario.world()?;
        let taken = replay(&world, &steps).map_err(|stale| stale.to_string());
        let taken =
            world.error().map_or(taken, |error| Err(error.message(crate::cli::scenario_source::SOURCE.get())))?;
        let run = real::Run {
            scenario: run.scenario.name(),
            world: &world,
            steps: taken.iter().map(|taken| (taken.step, &taken.detail, &taken.state[..])).collect(),
            failed_check: (trace.violates == CHECK_PASSES).then_some(&trace.because),
        };
        Ok(real::confirm(&recording, &run))
    });
    let confirmation = confirmation.map_err(|sentence| Failure::new(Exit::NotCheckable, sentence))?;
    Ok(report(confirmation, &steps, run.cycle > 0))
}

fn report(Confirmation { servers, stop }: Confirmation, steps: &[String], has_cycle: bool) -> Real {
    let names = servers.join(" and ");
    let mut json = json!({ "outcome": "confirmed", "servers": servers, "step": null, "difference": null });
    let Some((place, stop)) = stop else {
        let sentence = format!("confirmed on {names}{}", if has_cycle { ", with one round of the loop" } else { "" });
        return Real { exit: Exit::AsExpected, sentence, json };
    };
    let place = match place {
        Place::Start => "the start".into(),
        Place::End => "the end".into(),
        Place::Step(at) => {
            json["step"] = json!(at + 1);
            format!("step {} ({})", at + 1, excerpt(&steps[at]))
        }
    };
    let (exit, outcome, sentence) = match stop {
        Stop::Differs { what, simulated, real } => {
            json["difference"] = json!({ "what": what, "trace": simulated, "real": real });
            let (what, simulated, real) = (excerpt(&what), excerpt(&simulated), excerpt(&real));
            let both = format!("\n  in the trace: {simulated}\n  real:         {real}");
            (Exit::Differs, "differs", format!("not confirmed on {names}: at {place}, {what} differs{both}"))
        }
        Stop::Unforceable(why) => {
            (Exit::Inconclusive, "cannot be forced", format!("{place} cannot be forced: {}", excerpt(&why)))
        }
        Stop::Failed(refusal) => (Exit::NotCheckable, "failed", refusal.to_string()),
    };
    json["outcome"] = json!(outcome);
    Real { exit, sentence, json }
}
