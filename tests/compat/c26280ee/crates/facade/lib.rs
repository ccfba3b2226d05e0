//! Overtake with the `CommandLine` of commit c26280ee.
//!
//! `CommandLine::threads` took two arguments then and takes one in release 95dcd2ce. One type cannot accept both.

pub use overtake::compat::CommandLine;
pub use overtake::*;
