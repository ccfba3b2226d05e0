//! The world against real rules: conformance cases, renamings, and an explorer that knows no identity.

mod conformance;
mod dht;
mod documents_conformance;
mod documents_transactions;
mod ensemble;
mod messages_conformance;
mod naive;
mod programs;
mod stores_names;
mod surroundings;
mod worlds;
mod zookeeper_names;
