//! Servers that have applied the same transactions.

use overtake_sim::zookeeper::ZooKeeper;

use super::{Property, Requirement};

/// Any two servers with the same last zxid have the same tree.
///
/// Source: ZOOKEEPER-2355.
pub fn equal_zxids_equal_trees() -> Property {
    Property::always("replicas with equal zxid have equal trees", "ZOOKEEPER-2355", |view| {
        let servers = view.ensemble();
        for a in 0..servers.servers() as u8 {
            for b in 0..a {
                let (a, b) = (servers.at(a), servers.at(b));
                if a.last_zxid() == b.last_zxid()
                    && let Some(path) = difference(a, b)
                {
                    return Err(format!("two servers say that they have the same transactions, and differ at {path}"));
                }
            }
        }
        Ok(())
    })
    .seen_to_fail()
    .requires(Requirement::Ensemble)
}

/// A path at which two trees differ: one that is missing in one of them, if there is any.
fn difference(a: &ZooKeeper, b: &ZooKeeper) -> Option<String> {
    let paths = || a.nodes().chain(b.nodes()).map(|(path, _)| path);
    let missing = paths().find(|path| a.node(*path).is_some() != b.node(*path).is_some());
    let differs = |path: &_| a.node(*path) != b.node(*path) || a.data(*path) != b.data(*path);
    missing.or_else(|| paths().find(differs)).map(|path| path.short())
}
