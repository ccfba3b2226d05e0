//! What the workloads share.

use std::str::FromStr;

/// The command-line argument at `position`, counted from 1.
///
/// # Panics
/// If it is missing or malformed.
pub fn argument<T: FromStr>(position: usize, name: &str) -> T {
    let value = std::env::args().nth(position).and_then(|text| text.parse().ok());
    value.unwrap_or_else(|| panic!("argument {position} must be {name}"))
}
