//! This platform does not fork.
#![allow(unsafe_code, reason = "a signature mirrors that of an unsafe function")]

use super::ChildFailed;

/// Does nothing.
///
/// # Safety
/// There are no requirements here.
pub unsafe fn become_child() {}

/// Fails.
pub fn in_child<G>(_: impl Fn() -> G, _: impl Fn() -> Vec<u8>) -> Result<Vec<u8>, ChildFailed> {
    Err(ChildFailed)
}

/// Does nothing.
pub fn trim_heap() {}
