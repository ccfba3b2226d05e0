//! The log of a check: on standard error while it runs, for `-vv`, and as JSON.

use std::fmt;

use overtake_checker::check::{LOG_TARGET, LogEntry};
use serde_json::{Value, json};
use tracing::field::{Field, Visit};
use tracing::{Event, Level, Metadata, Subscriber};
use tracing_subscriber::layer::{Context, Layer, SubscriberExt};

use super::screen::warn;

/// Prints the log of every later check. Lines begin with their scenario if several may run at once.
pub(super) fn print(names_scenarios: bool) {
    // A program that embeds the command line keeps its own subscriber, which gets the same events.
    _ = tracing::subscriber::set_global_default(tracing_subscriber::registry().with(Printer { names_scenarios }));
}

/// Whether anything receives the log.
pub(super) fn is_printed() -> bool {
    tracing::enabled!(target: LOG_TARGET, Level::DEBUG)
}

/// The keys are part of the interface, but the names of stages and the texts are not.
pub(super) fn json(entries: &[LogEntry]) -> Value {
    let json = |entry: &LogEntry| {
        json!({
            "stage": entry.stage,
            "nesting": entry.nesting,
            "bounds": (!entry.bounds.is_empty()).then_some(&entry.bounds),
            "budget": entry.budget.map(|budget| json!({ "name": budget.name, "amount": budget.amount })),
            "skipped": entry.is_skipped,
            "outcome": entry.outcome,
            "cost": entry.cost,
            "process_starts": entry.process_starts,
        })
    };
    entries.iter().map(json).collect()
}

struct Printer {
    names_scenarios: bool,
}

impl<S: Subscriber> Layer<S> for Printer {
    fn enabled(&self, metadata: &Metadata<'_>, _: Context<'_, S>) -> bool {
        metadata.target() == LOG_TARGET
    }

    fn on_event(&self, event: &Event<'_>, _: Context<'_, S>) {
        let mut line = Line::default();
        event.record(&mut line);
        let prefix = if self.names_scenarios { &line.scenario } else { "plan" };
        warn(format!("{prefix}: {}{}", "  ".repeat(line.nesting), line.message));
    }
}

#[derive(Default)]
struct Line {
    scenario: String,
    nesting: usize,
    message: String,
}

impl Visit for Line {
    fn record_u64(&mut self, field: &Field, value: u64) {
        if field.name() == "nesting" {
            self.nesting = value as usize;
        }
    }

    fn record_str(&mut self, field: &Field, value: &str) {
        if field.name() == "scenario" {
            self.scenario = value.into();
        }
    }

    fn record_debug(&mut self, field: &Field, value: &dyn fmt::Debug) {
        if field.name() == "message" {
            self.message = format!("{value:?}");
        }
    }
}
