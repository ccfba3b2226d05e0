//! Types that servers, clients and the world share.

pub mod access_log;
pub mod fault;
pub mod fenced_write;
pub(crate) mod footprints;
pub(crate) mod glob;
pub(crate) mod record;
