//! The interface that client code sees: the `Context`, its handles, and the operations behind them.

pub mod addresses;
pub(crate) mod clock;
pub(crate) mod connection;
pub mod context;
pub mod current;
pub(crate) mod deployment;
pub(crate) mod holders;
pub mod learnt;
pub mod observation;
pub mod operations;
pub(crate) mod origins;
pub(crate) mod output;
pub(crate) mod provenance;
pub(crate) mod remote;
pub mod stores;
pub mod uuids;
pub mod zookeeper;
