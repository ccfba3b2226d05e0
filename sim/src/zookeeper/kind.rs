//! ZooKeeper's entry in the registry of servers.

use overtake_base::fault::Fault;
use overtake_stores::server::{Endpoint, Kind, Profile, Wording};

/// Sessions, watches and ordered replies are part of the engine, so ZooKeeper has no `Server`.
pub static KIND: Kind = Kind {
    name: "zookeeper",
    title: "ZooKeeper",
    noun: "ZooKeeper",
    builder: "`.with_zookeeper()`, or `.zookeeper()` for production code,",
    faults: &[Fault::Expiry, Fault::Disconnect, Fault::Sweep, Fault::Election, Fault::Resync],
    profile: Profile::SIMULATED,
    endpoint: Some(Endpoint {
        advertised: 835..=835,
        default_port: 2181,
        members: 5,
        url: |address| address,
        variable: "ZOOKEEPER",
        first_variable: None,
        settings: &[],
        instances: None,
        wording: Wording::PLAIN,
    }),
    create: None,
};
