//! Client libraries from crates.io, as they are, inside worlds.
#![cfg(all(target_os = "linux", target_env = "gnu"))]

mod addresses;
mod bad_input;
mod confined;
mod final_data;
mod in_processes;
mod inherited_locks;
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
mod unsupported;
#[expect(dead_code, reason = "the timed tests use the rest")]
#[path = "../timed/wire.rs"]
mod wire;
mod zookeeper_lock;
mod zookeeper_reference;
mod zookeeper_watches;
