//! Redis' protocol, RESP 2 and 3. Searches and ports share the parser and the encoder.

pub mod port;
mod request;
pub mod resp;
pub mod search;
