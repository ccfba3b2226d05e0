//! Operations on stored findings that need a search: guarding and shrinking. They are public as part of `finding`.

pub mod corpus;
pub mod guard;
pub mod shrink;
