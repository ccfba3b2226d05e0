//! Who may do what with which node.
//!
//! A world's tree stores permissions that apply to everybody, and has no identities. Before each request, a server on a
//! port sets them to those of the requesting client.

use std::collections::HashMap;
use std::net::Ipv4Addr;

use base64::{Engine, engine::general_purpose::STANDARD};
use overtake_recipes::ZkError;
use overtake_sim::names::Text;
use overtake_sim::zookeeper::{ZooKeeper, permissions};
use sha1_smol::Sha1;

use super::wire::Acl;

/// What a server believes of a client: a scheme, and its id there.
pub type Identity = (String, String);

/// What a client is believed that says this of itself; nothing for a scheme that is not known.
pub fn identify(scheme: &str, said: &[u8]) -> Option<Identity> {
    let user = said.split(|byte| *byte == b':').next().filter(|_| scheme == "digest")?;
    let hash = STANDARD.encode(Sha1::from(said).digest().bytes());
    Some((scheme.into(), format!("{}:{hash}", String::from_utf8_lossy(user))))
}

/// The lists of nodes with which not everybody may do everything, and the versions of all that were changed.
pub struct Access(HashMap<Text, (Vec<Acl>, i32)>);

impl Default for Access {
    fn default() -> Self {
        let read_only = Acl { permissions: permissions::READ, scheme: "world".into(), id: "anyone".into() };
        Self(HashMap::from([(Text::new("/zookeeper/config"), (vec![read_only], -1))]))
    }
}

/// Whether the list lets everybody use the node.
pub fn is_open(acls: &[Acl]) -> bool {
    resolve(acls, &[]).is_ok() && allowed(acls, &[]) | permissions::ADMIN == permissions::ALL
}

/// Parses `10.0.0.0/8` or a single address into an address and a mask.
fn network(id: &str) -> Option<(u32, u32)> {
    let (address, bits) = id.split_once('/').unwrap_or((id, "32"));
    let mask = u32::MAX.unbounded_shl(32u32.checked_sub(bits.parse().ok()?)?);
    Some((address.parse::<Ipv4Addr>().ok()?.into(), mask))
}

fn applies_to(acl: &Acl, (scheme, id): &Identity) -> bool {
    acl.scheme == *scheme
        && match (network(&acl.id), network(id)) {
            (Some((network, mask)), Some((address, _))) => network & mask == address & mask,
            _ => acl.id == *id,
        }
}

fn open() -> Vec<Acl> {
    vec![Acl { permissions: permissions::ALL, scheme: "world".into(), id: "anyone".into() }]
}

/// What they may do.
fn allowed(acls: &[Acl], who: &[Identity]) -> u8 {
    let is_meant = |acl: &&Acl| acl.scheme == "world" || who.iter().any(|identity| applies_to(acl, identity));
    acls.iter().filter(is_meant).fold(0, |all, acl| all | acl.permissions)
}

/// The list as a server keeps it: "whoever I am" is resolved.
pub fn resolve(acls: &[Acl], who: &[Identity]) -> Result<Vec<Acl>, ZkError> {
    let mut resolved = Vec::new();
    for acl in acls {
        let me = who.iter().filter(|(scheme, _)| scheme == "digest");
        let entries: Vec<Acl> = match &*acl.scheme {
            "world" if acl.id == "anyone" => vec![acl.clone()],
            "digest" if acl.id.split(':').count() == 2 => vec![acl.clone()],
            "ip" if network(&acl.id).is_some() => vec![acl.clone()],
            "auth" => me.map(|(scheme, id)| Acl { scheme: scheme.clone(), id: id.clone(), ..*acl }).collect(),
            _ => Vec::new(),
        };
        if entries.is_empty() {
            return Err(ZkError::InvalidAcl);
        }
        resolved.extend(entries.into_iter().filter(|entry| !resolved.contains(entry)).collect::<Vec<_>>());
    }
    if resolved.is_empty() { Err(ZkError::InvalidAcl) } else { Ok(resolved) }
}

impl Access {
    /// From here on the tree is as these may use it.
    pub fn enter(&mut self, zk: &mut ZooKeeper, who: &[Identity]) {
        self.0.retain(|path, _| zk.node(*path).is_some());
        for (path, (acls, _)) in &self.0 {
            zk.set_permissions(*path, allowed(acls, who));
        }
    }

    /// A node was created with that list.
    pub fn created(&mut self, path: Text, acls: Vec<Acl>) {
        match acls == open() {
            true => drop(self.0.remove(&path)),
            false => drop(self.0.insert(path, (acls, 0))),
        }
    }

    /// The list of a node and its version, for somebody who may do one of these things.
    pub fn get(&self, path: Text, who: &[Identity], needed: u8) -> Result<(Vec<Acl>, i32), ZkError> {
        let (acls, version) = self.0.get(&path).cloned().unwrap_or_else(|| (open(), 0));
        if allowed(&acls, who) & needed == 0 { Err(ZkError::NoAuth) } else { Ok((acls, version)) }
    }

    /// Sets the list of a node; answers its version.
    pub fn set(&mut self, path: Text, acls: &[Acl], who: &[Identity], version: Option<i32>) -> Result<i32, ZkError> {
        let resolved = resolve(acls, who)?;
        let (_, before) = self.get(path, who, permissions::ADMIN)?;
        if version.is_some_and(|version| version != before) {
            return Err(ZkError::BadVersion);
        }
        self.0.insert(path, (resolved, before + 1));
        Ok(before + 1)
    }
}
