//! A program that does nothing. The checker runs it to test that the library can be preloaded.

fn main() {}
