//! Client libraries from crates.io, as they are, inside worlds.
#![cfg(all(target_os = "linux", target_env = "gnu"))]

mod addresses;
mod bad_input;
mod confined;
mod final_data;
mod in_processes;
mod machine;
mod memcached_reference;
mod memcached_world;
#[cfg(feature = "mongodb")]
mod mongodb_reference;
mod passes;
mod ports;
mod properties;
mod real;
mod redis_late;
mod redis_linearizable;
mod redis_reference;
mod redis_world;
mod stored_traces;
mod timed;
mod unsupported;
mod zookeeper_lock;
mod zookeeper_reference;
mod zookeeper_watches;

/// The size of a sample: `full` under `OVERTAKE_THOROUGH`, which CI sets.
fn sample<T>(quick: T, full: T) -> T {
    if std::env::var_os("OVERTAKE_THOROUGH").is_some() { full } else { quick }
}
