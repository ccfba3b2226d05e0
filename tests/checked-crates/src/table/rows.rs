//! The rows and columns of the table, and why some cells have no scenario.

use Column::{Death, Expiry, Loss, Pause};
use Gap::{NoVerdict, NothingExpires, Only};

/// The fault that may occur once.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Column {
    NoFaults,
    Death,
    Loss,
    Pause,
    Expiry,
}

impl Column {
    pub const ALL: [Self; 5] = [Self::NoFaults, Death, Loss, Pause, Expiry];

    pub fn title(self) -> &'static str {
        match self {
            Self::NoFaults => "no faults",
            Death => "a process dies",
            Loss => "a connection is lost",
            Pause => "a pause or a late answer",
            Expiry => "the key or session expires",
        }
    }

    /// What follows the program in the name of a scenario.
    pub fn suffixes(self) -> &'static [&'static str] {
        match self {
            Self::NoFaults => &[""],
            Death => &[", a process dies"],
            Loss => &[", a connection is lost"],
            Pause => &[", a process pauses", ", an answer is late"],
            Expiry => &[", the key expires", ", a session expires"],
        }
    }
}

/// Why a program has no scenario with a fault.
#[derive(Clone, Copy)]
pub enum Gap {
    /// This narrower variant has one.
    Only(&'static str),
    NothingExpires,
    NoVerdict,
}

pub const NOTHING_EXPIRES: (&str, &str) = ("n/a", "Nothing that the program stores expires during a run.");
pub const NO_VERDICT: (&str, &str) = ("?", "The search had no verdict after 10 CPU seconds.");

/// A crate with a program that uses it.
pub struct Row {
    /// The name of its scenario without faults.
    pub program: &'static str,
    pub gaps: &'static [(Column, Gap)],
}

const fn row(program: &'static str, gaps: &'static [(Column, Gap)]) -> Row {
    Row { program, gaps }
}

const LASTS: (Column, Gap) = (Expiry, NothingExpires);
const ONE_TRY: Gap = Only("one try");
const NO_WAITS: Gap = Only("no long waits");

pub const ROWS: &[Row] = &[
    row("rslock 0.9.1", &[(Loss, ONE_TRY)]),
    row("async-redis-lock 0.4.0", &[(Death, NO_WAITS), (Loss, NO_WAITS)]),
    row("redis-lock 0.5.1", &[(Loss, ONE_TRY)]),
    row("zookeeper-client 0.8.1", &[]),
    row("zookeeper-client 0.11.2", &[(Death, NO_WAITS), (Loss, NO_WAITS), (Pause, NO_WAITS)]),
    row(
        "zookeeper-client 0.8.1, create or watch",
        &[(Death, NO_WAITS), (Loss, NO_WAITS), (Pause, NO_WAITS), (Expiry, NO_WAITS)],
    ),
    row("zookeeper-client 0.8.1, election", &[(Loss, NO_WAITS), (Pause, NoVerdict), (Expiry, NO_WAITS)]),
    row("mongo-lock-async 0.4.0", &[]),
    row("distributed-lock-mongo 0.2.0", &[(Pause, ONE_TRY)]),
    row("mongodb-lock 0.3.0", &[LASTS]),
    row("redis-work-queue 0.3.0", &[]),
    row("rsmq_async 18.0.0", &[(Loss, Only("producer only")), (Pause, NoVerdict), LASTS]),
    row("chainmq 1.3.2", &[LASTS]),
    row("rusty-sidekiq 0.15.2", &[LASTS]),
    row("rusty-sidekiq 0.15.2, unique jobs", &[]),
    row("queue_workers 0.5.1", &[LASTS]),
    row("rustvello-mongo 0.9.0", &[(Pause, NoVerdict), LASTS]),
    row("apalis-redis 1.0.0", &[LASTS]),
    row("axum_session_mongo 0.10.0", &[]),
    row("axum_session_mongo 0.10.0, logging in", &[LASTS]),
    row("bb8-memcached 0.7.0", &[LASTS]),
    row("deadpool-memcached 0.5.0", &[LASTS]),
    row("redis-rate 0.1.1", &[]),
];
