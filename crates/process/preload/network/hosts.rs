//! Host names. Each resolves to a loopback address of its own, so that a connection says which name the client used.

use std::net::{IpAddr, Ipv4Addr};

use crate::raw::{Global, UserPtr, sys};
use crate::wire;

/// A system call of the library's own: stores what to look up instead of a name, and returns whether there is anything.
pub const RESOLVE: usize = 0x4F56;

/// Room for `localhost` or an IPv4 address, as a C string.
pub type Substitute = [u8; 16];

static ALIASES: Global<Vec<(Ipv4Addr, String)>> = Global::new(Vec::new());

/// Whether the address is in 127.128.0.0/9, from which names get theirs.
pub fn is_alias(ip: IpAddr) -> bool {
    matches!(ip, IpAddr::V4(ip) if matches!(ip.octets(), [127, 128..=255, _, _]))
}

/// The name under which the client has reached a loopback address, unless that is this machine's.
pub fn name(ip: IpAddr) -> Option<String> {
    let known = ALIASES.with(|all| all.iter().find(|(alias, _)| ip == *alias).map(|(_, name)| name.clone()));
    known.or_else(|| is_alias(ip).then(|| ip.to_string()))
}

pub fn resolve(name: UserPtr, substitute: UserPtr) -> isize {
    let mut system = [0u8; 6 * 65];
    sys::uname(&mut system);
    let own = String::from_utf8_lossy(system[65..].split(|byte| *byte == 0).next().unwrap_or_default()).to_lowercase();
    let name = String::from_utf8_lossy(&name.read_text()).trim_end_matches('.').to_lowercase();
    // The C library parses or rejects these without a query.
    if name.is_empty() || name.split('%').next().is_some_and(|it| it.parse::<IpAddr>().is_ok()) {
        return 0;
    }
    let text = if name == "localhost" || name == own { "localhost".into() } else { alias(name).to_string() };
    substitute.write_bytes(sys::text(text).as_bytes_with_nul());
    1
}

/// All processes agree on the address, because it follows from the name.
fn alias(name: String) -> Ipv4Addr {
    let hash = name.bytes().fold(0, |hash, byte| wire::split_mix(&mut (hash ^ u64::from(byte))));
    let [first, second, third, ..] = hash.to_le_bytes();
    let ip = Ipv4Addr::new(127, first | 128, second, third.clamp(1, 254));
    ALIASES.with(|all| {
        if all.iter().all(|(known, _)| *known != ip) {
            all.push((ip, name));
        }
    });
    ip
}
