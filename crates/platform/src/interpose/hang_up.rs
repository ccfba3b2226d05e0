//! Lets a simulated server see at once that a hosted client has closed its connection.
//!
//! A program that another thread is starting has a copy of every descriptor until its `exec`. The kernel would report
//! the end of the stream only then, which is at a random moment of the run.

use std::cell::RefCell;
use std::mem::MaybeUninit;

use libc::c_int;

use crate::sandbox;

/// One end of a socket pair. The inode tells whether its number has been reused.
#[derive(Clone, Copy)]
struct End {
    descriptor: c_int,
    inode: Option<u64>,
}

thread_local! {
    /// The client's end and the server's end of each connection of this thread.
    static CONNECTIONS: RefCell<Vec<[End; 2]>> = const { RefCell::new(Vec::new()) };
}

fn inode(descriptor: c_int) -> Option<u64> {
    let mut status = MaybeUninit::<libc::stat64>::uninit();
    // SAFETY: the buffer has the right type, and is read only if the call has filled it.
    unsafe { (libc::fstat64(descriptor, status.as_mut_ptr()) == 0).then(|| status.assume_init().st_ino) }
}

pub(super) fn note_connection(client: c_int, server: c_int) {
    let ends = [client, server].map(|descriptor| End { descriptor, inode: inode(descriptor) });
    sandbox::outside(|| CONNECTIONS.with_borrow_mut(|all| all.push(ends)));
}

/// Follows the close of a descriptor by a hosted client.
pub(super) fn note_close(descriptor: c_int) {
    let take = |all: &RefCell<Vec<[End; 2]>>| {
        let mut all = all.try_borrow_mut().ok()?;
        let at = all.iter().rposition(|[client, _]| client.descriptor == descriptor)?;
        Some(all.remove(at))
    };
    let Ok(Some([client, server])) = CONNECTIONS.try_with(take) else { return };
    if is_open(server) && !sandbox::outside(|| has_own_copy(client)) {
        // SAFETY: the call takes no pointer, and the server on this thread still owns the descriptor.
        unsafe { libc::shutdown(server.descriptor, libc::SHUT_RD) };
    }
}

/// Whether the end exists, and has not seen the end of the stream.
fn is_open(end: End) -> bool {
    let mut entry = libc::pollfd { fd: end.descriptor, events: libc::POLLRDHUP, revents: 0 };
    let no_time = libc::timespec { tv_sec: 0, tv_nsec: 0 };
    // SAFETY: there is one entry, and no signal mask.
    let ready = unsafe { libc::syscall(libc::SYS_ppoll, &raw mut entry, 1usize, &raw const no_time, 0usize, 0usize) };
    ready == 0 && end.inode.is_some() && inode(end.descriptor) == end.inode
}

/// Whether this process may have another descriptor for the end, as after `try_clone`.
fn has_own_copy(end: End) -> bool {
    let Ok(entries) = std::fs::read_dir("/proc/self/fd") else { return true };
    let mut numbers = entries.flatten().filter_map(|entry| entry.file_name().to_str()?.parse().ok());
    numbers.any(|number| inode(number) == end.inode)
}

#[cfg(test)]
mod tests {
    use std::io::{ErrorKind, Read};
    use std::os::fd::{AsRawFd, OwnedFd};
    use std::os::unix::net::UnixStream;
    use std::process::{Command, Stdio};

    use super::*;

    /// Closes the client's end, and returns what `keep` has made of a copy and what the server then reads.
    fn close_beside<T>(keep: impl FnOnce(OwnedFd) -> T) -> (T, Result<usize, ErrorKind>) {
        let (client, mut server) = UnixStream::pair().unwrap();
        server.set_nonblocking(true).unwrap();
        let descriptor = client.as_raw_fd();
        note_connection(descriptor, server.as_raw_fd());
        let kept = keep(client.try_clone().unwrap().into());
        drop(client);
        note_close(descriptor);
        (kept, server.read(&mut [0]).map_err(|error| error.kind()))
    }

    #[test]
    fn a_copy_in_another_process_does_not_delay_the_end_of_the_stream() {
        let (mut child, read) = close_beside(|copy| Command::new("cat").stdin(Stdio::piped()).stdout(copy).spawn());
        child.as_mut().unwrap().wait().unwrap();
        assert_eq!(read, Ok(0));
    }

    #[test]
    fn a_copy_of_the_clients_own_keeps_the_connection_open() {
        assert_eq!(close_beside(|copy| copy).1, Err(ErrorKind::WouldBlock));
    }
}
