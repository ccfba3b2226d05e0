//! Everything in one binary: it is linked once.
mod checker;
mod engines;
mod programs;
