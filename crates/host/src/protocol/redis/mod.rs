//! Redis' protocol, RESP 2 and 3. Searches, ports and `--real` share the parser and the encoder.

#[doc(hidden)]
pub mod framing;
pub mod in_check;
mod numbers;
pub mod port;
mod request;
pub mod resp;
mod roster;
