//! The real ZooKeeper sessions, which the gate ends behind their clients' backs.

use overtake_host::framing::zookeeper::Session;
use overtake_sim::names::{OwnerId, PER_CLIENT, who};

use super::{ADDRESS, attach, close};
use crate::real::Result;
use crate::real::link::Link;
use crate::real::protocol::Request;
use crate::real::server::Servers;

struct Known {
    real: Session,
    /// Its index among the sessions of its client. That of a setup has none.
    index: Option<u16>,
    /// `None` for that of a setup, and until the turn in which it was granted is over.
    simulated: Option<OwnerId>,
    /// Holds the session between its expiry and the removal of its nodes.
    seized: Option<Link>,
}

/// If the simulated reply to a request on this link grants a session: its index among those of its client.
pub fn granted_index(link: &Link, request: &Request, simulated: &[u8]) -> Option<u16> {
    let is_handshake = request.is_first && link.address == ADDRESS;
    is_handshake.then(|| Session::granted(simulated))?.map(|session| session.id() as OwnerId % PER_CLIENT)
}

#[derive(Default)]
pub struct Sessions(Vec<Known>);

impl Sessions {
    /// Notes the session that a reply on this link grants, if any.
    pub fn note(&mut self, link: &Link, index: Option<u16>, request: &Request, reply: &[u8]) {
        if request.is_first
            && link.address == ADDRESS
            && let Some(real) = Session::granted(reply)
            && !self.0.iter().any(|known| known.real == real)
        {
            self.0.push(Known { real, index, simulated: None, seized: None });
        }
    }

    /// Gives the sessions that were just granted to the client at this slot their names in the trace.
    pub fn name_new(&mut self, slot: usize) {
        for known in self.0.iter_mut().filter(|known| known.simulated.is_none()) {
            known.simulated = known.index.map(|index| who(slot, index.into()));
        }
    }

    /// Takes a session from its client, and leaves its nodes.
    pub fn expire(&mut self, session: OwnerId, servers: &mut Servers) -> Result<()> {
        for known in self.0.iter_mut().filter(|known| known.simulated == Some(session)) {
            attach(&known.real, known.seized.insert(servers.at(ADDRESS).link()))?;
        }
        Ok(())
    }

    pub fn end(&mut self, session: OwnerId, servers: &mut Servers) -> Result<()> {
        self.close(|known| known.simulated == Some(session), servers).map(drop)
    }

    /// Ends an expired session that the link is about to resume, since a real server would give it back. Returns
    /// whether there was one.
    pub fn end_if_expired(&mut self, link: &Link, servers: &mut Servers) -> Result<bool> {
        let handshake = link.held.front().filter(|request| request.is_first && link.address == ADDRESS);
        let Some(real) = handshake.and_then(|request| Session::wanted(&request.bytes)) else { return Ok(false) };
        self.close(|known| known.real == real && known.seized.is_some(), servers)
    }

    pub fn end_all(&mut self, servers: &mut Servers) -> Result<()> {
        self.close(|_| true, servers).map(drop)
    }

    fn close(&mut self, is_meant: impl Fn(&Known) -> bool, servers: &mut Servers) -> Result<bool> {
        let ended: Vec<_> = self.0.extract_if(.., |known| is_meant(known)).collect();
        ended.iter().try_for_each(|known| close(&known.real, servers.at(ADDRESS).link()))?;
        Ok(!ended.is_empty())
    }
}
