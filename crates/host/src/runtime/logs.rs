//! Captures a client's `log` and `tracing` output, which a counterexample shows between its steps.

use std::fmt::{Debug, Write};
use std::sync::OnceLock;

use tracing_core::field::{Field, Visit};
use tracing_core::span::{Attributes, Id, Record};
use tracing_core::{Event, Level, Metadata, Subscriber};

/// Takes the logger of a forked process, unless the binary has set one.
pub fn take_logger(keep: fn(String)) {
    overtake_platform::internal_static! {
        static LOGGER: OnceLock<Logger> = OnceLock::new();
    }
    if log::set_logger(LOGGER.get_or_init(|| Logger(keep))).is_ok() {
        log::set_max_level(log::LevelFilter::Info);
    }
}

struct Logger(fn(String));

impl log::Log for Logger {
    fn enabled(&self, metadata: &log::Metadata<'_>) -> bool {
        metadata.level() <= log::Level::Info
    }

    fn log(&self, record: &log::Record<'_>) {
        if self.enabled(record.metadata()) {
            self.0(format!("{} {}: {}", record.level(), record.target(), record.args()));
        }
    }

    fn flush(&self) {}
}

/// Takes events of the crate `tracing`.
#[derive(Debug)]
pub struct Events(pub fn(String));

/// An event in words: its message, then its other fields.
#[derive(Default)]
struct Words(String, String);

impl Visit for Words {
    fn record_debug(&mut self, field: &Field, value: &dyn Debug) {
        let _ = match field.name() {
            "message" => write!(self.0, "{value:?}"),
            name => write!(self.1, " {name}={value:?}"),
        };
    }
}

impl Subscriber for Events {
    fn enabled(&self, metadata: &Metadata<'_>) -> bool {
        *metadata.level() <= Level::INFO
    }

    fn event(&self, event: &Event<'_>) {
        let mut words = Words::default();
        event.record(&mut words);
        let (level, target) = (event.metadata().level(), event.metadata().target());
        self.0(format!("{level} {target}: {}{}", words.0, words.1));
    }

    fn new_span(&self, _: &Attributes<'_>) -> Id {
        Id::from_u64(1)
    }

    fn record(&self, _: &Id, _: &Record<'_>) {}
    fn record_follows_from(&self, _: &Id, _: &Id) {}
    fn enter(&self, _: &Id) {}
    fn exit(&self, _: &Id) {}
}
