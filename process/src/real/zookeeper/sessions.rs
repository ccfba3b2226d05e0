//! The real ZooKeeper sessions, which the gate ends behind their clients' backs.

use overtake_host::framing::zookeeper::Session;
use overtake_sim::names::OwnerId;

use super::{attach, close};
use crate::real::Result;
use crate::real::link::Link;
use crate::real::protocol::Address;
use crate::real::server::Servers;

struct Known {
    real: Session,
    /// `None` for that of a setup, and until the step in which it was granted is over.
    simulated: Option<OwnerId>,
    /// Holds the session between its expiry and the removal of its nodes.
    seized: Option<Link>,
}

#[derive(Default)]
pub struct Sessions(Vec<Known>);

impl Sessions {
    pub fn note(&mut self, real: Session) {
        if !self.0.iter().any(|known| known.real == real) {
            self.0.push(Known { real, simulated: None, seized: None });
        }
    }

    /// Gives the sessions that were just granted their name in the trace.
    pub fn name_new(&mut self, simulated: Option<OwnerId>) {
        self.0.iter_mut().for_each(|known| known.simulated = known.simulated.or(simulated));
    }

    /// Takes a session from its client, and leaves its nodes.
    pub fn expire(&mut self, session: OwnerId, servers: &mut Servers) -> Result<()> {
        for known in self.0.iter_mut().filter(|known| known.simulated == Some(session)) {
            attach(&known.real, known.seized.insert(servers.at(Address::ZOOKEEPER).link()))?;
        }
        Ok(())
    }

    pub fn end(&mut self, session: OwnerId, servers: &mut Servers) -> Result<()> {
        self.close(|known| known.simulated == Some(session), servers).map(drop)
    }

    /// Ends the session if it has expired, since a real server would give it back. Returns whether it had.
    pub fn end_if_expired(&mut self, real: &Session, servers: &mut Servers) -> Result<bool> {
        self.close(|known| known.real == *real && known.seized.is_some(), servers)
    }

    pub fn end_all(&mut self, servers: &mut Servers) -> Result<()> {
        self.close(|_| true, servers).map(drop)
    }

    fn close(&mut self, is_meant: impl Fn(&Known) -> bool, servers: &mut Servers) -> Result<bool> {
        let ended: Vec<_> = self.0.extract_if(.., |known| is_meant(known)).collect();
        ended.iter().try_for_each(|known| close(&known.real, servers.at(Address::ZOOKEEPER).link()))?;
        Ok(!ended.is_empty())
    }
}
