//! Production code, which brings its own runtime and client libraries.

use std::pin::Pin;

use crate::client::context::Context;

/// What a program comes to.
pub type Ends = Pin<Box<dyn Future<Output = Result<(), String>>>>;

/// The code of a program, to be called on the machine.
pub type Code = Box<dyn FnOnce(Context) -> Ends>;

/// Runs the code of a program until nothing moves, each time it is polled.
pub type Machine = fn(Context, Code) -> Ends;
