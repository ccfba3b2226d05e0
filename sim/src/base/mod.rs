//! Types that servers, clients and the world share.

pub mod access_log;
pub mod fault;
pub mod fenced_write;
