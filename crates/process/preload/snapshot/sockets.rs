//! Replaces the sockets of a copy with new ones that have the same names, peers and unread bytes.

use super::{Descriptor, MAX_UNREAD, checked, redirect, socket_pair, take};
use crate::network::names::{self, Name};
use crate::network::{bindings, options};
use crate::raw::sys;
use crate::{abi, files, polling};

/// The descriptors of the socket with this inode.
fn take_socket(all: &mut Vec<Descriptor>, inode: Option<u64>) -> Vec<Descriptor> {
    take(all, |descriptor| inode.is_some() && descriptor.inode("socket") == inode)
}

/// Replaces both ends of a socket pair, and returns the new inodes.
pub fn replace_pair(all: &mut Vec<Descriptor>, inodes: [u64; 2]) -> Option<[u64; 2]> {
    let old = inodes.map(|inode| take_socket(all, Some(inode)));
    replace_connection(old, socket_pair(abi::SOCK_STREAM).ok()?)
}

/// Replaces the sockets that are no part of a pair. Connections come first, because each borrows its listener's name.
pub fn replace_named(mut all: Vec<Descriptor>) -> Option<()> {
    let names = |descriptor: &Descriptor| [Name::of(descriptor.number), Name::of_peer(descriptor.number)];
    let mut connected = take(&mut all, |descriptor| Name::of_peer(descriptor.number).is_some());
    while let Some(first) = connected.first() {
        let ([own, peer], inode, number) = (names(first), first.inode("socket"), first.number);
        (sys::socket_option(number, abi::SO_TYPE) == Ok(abi::SOCK_STREAM)).then_some(())?;
        let other = connected.iter().find(|other| names(other) == [peer, own]).and_then(|it| it.inode("socket"));
        // An end that is neither here nor closed has not been accepted yet, or is being sent.
        (other.is_some() || polling::ready(number, 0) & abi::POLLHUP != 0).then_some(())?;
        let (mut old, mut names) = ([inode, other].map(|inode| take_socket(&mut connected, inode)), [own?, peer?]);
        if matches!(names[0], Name::Bound(index) if bindings::get(index).listens) {
            old.reverse();
            names.reverse();
        }
        let near = checked(sys::socket(abi::SOCK_STREAM))?;
        checked(names[0].bind(near))?;
        replace_connection(old, [near, checked(names[1].link(near))?])?;
    }
    while let Some(first) = all.first() {
        let (inode, number) = (first.inode("socket"), first.number);
        replace_unconnected(number, &take_socket(&mut all, inode))?;
    }
    Some(())
}

fn replace_unconnected(old: usize, descriptors: &[Descriptor]) -> Option<()> {
    const SO_ACCEPTCONN: usize = 30;
    let has_peer = sys::peer_name(old, &mut [0; 128], &mut 128) == 0;
    let has_input = polling::ready(old, abi::POLLIN) & abi::POLLIN != 0;
    (sys::socket_option(old, abi::SO_DOMAIN) == Ok(abi::AF_UNIX) && !has_peer && !has_input).then_some(())?;
    let new = checked(sys::socket(sys::socket_option(old, abi::SO_TYPE).ok()?))?;
    checked(Name::of(old).map_or(0, |name| name.bind(new)))?;
    if sys::socket_option(old, SO_ACCEPTCONN) == Ok(1) {
        checked(sys::listen(new, names::BACKLOG))?;
    }
    copy_options(old, new);
    redirect(descriptors, new)
}

fn copy_options(old: usize, new: usize) {
    const TIMEOUTS: [usize; 2] = [20, 21];
    for option in TIMEOUTS {
        let mut timeout = [0; 2];
        sys::get_timeout(old, option, &mut timeout);
        sys::set_timeout(new, option, &timeout);
    }
    options::replace(files::identify(old).1, files::identify(new).1);
}

/// Replaces the descriptors of both ends of a connection, and returns the new inodes. A closed end has none.
fn replace_connection(old: [Vec<Descriptor>; 2], new: [usize; 2]) -> Option<[u64; 2]> {
    const SHUT_RD: usize = 0;
    let mut unread = vec![0u8; MAX_UNREAD];
    for (side, end) in old.iter().enumerate().filter_map(|(side, ends)| Some((side, ends.first()?.number))) {
        if let len @ 1.. = sys::recv(end, &mut unread, abi::MSG_PEEK | abi::MSG_DONTWAIT) {
            let written = sys::send(new[1 - side], &unread[..len as usize], abi::MSG_DONTWAIT);
            (written == len && (len as usize) < MAX_UNREAD).then_some(())?;
        }
        if polling::ready(end, abi::POLLRDHUP) & abi::POLLRDHUP != 0 {
            sys::shutdown(new[side], SHUT_RD);
        }
        copy_options(end, new[side]);
    }
    let inodes = new.map(|end| files::identify(end).1);
    redirect(&old[0], new[0])?;
    redirect(&old[1], new[1])?;
    Some(inodes)
}
