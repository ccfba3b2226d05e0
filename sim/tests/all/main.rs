//! The world against real rules: conformance cases, renamings, and an explorer that knows no identity.

mod conformance;
mod dht;
mod documents_conformance;
mod documents_transactions;
mod ensemble;
mod messages_conformance;
mod naive;
mod programs;
mod stores_names;
mod surroundings;
mod worlds;
mod zookeeper_names;

/// The size of a sample: `full` under `OVERTAKE_THOROUGH`, which `.ci/full` sets.
fn sample<T>(quick: T, full: T) -> T {
    if std::env::var_os("OVERTAKE_THOROUGH").is_some() { full } else { quick }
}
