//! How clients are run: the `Runner` interface, and the sandbox under unusual conditions.
//!
//! `.ci/full` also runs these tests with the feature `own-allocator`, and with `OVERTAKE_PORTABLE=1`.

#[cfg(all(feature = "host", target_os = "linux", target_env = "gnu"))]
mod fail_closed;
#[cfg(feature = "own-allocator")]
mod own_allocator;
mod scripted;
