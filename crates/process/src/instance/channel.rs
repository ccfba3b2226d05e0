//! The checker's end of the socket to one process.

use std::io::{self, IoSlice, IoSliceMut};
use std::mem::MaybeUninit;
use std::os::fd::{BorrowedFd, OwnedFd};
use std::time::Duration;

use rustix::io::Errno;
use rustix::net::sockopt::{Timeout, set_socket_timeout};
use rustix::net::{
    AddressFamily, RecvAncillaryBuffer, RecvAncillaryMessage, RecvFlags, SendAncillaryBuffer, SendAncillaryMessage,
    SendFlags, SocketFlags, SocketType, recvmsg, sendmsg, socketpair,
};

use crate::wire::{Frame, HEADER_LEN};

/// How often a receiver that waits gets control.
pub const TICK: Duration = Duration::from_millis(50);

pub struct Channel(OwnedFd);

pub enum Received {
    Frame(Frame, Option<OwnedFd>),
    /// Nothing has arrived for one [`TICK`].
    Nothing,
    /// The process has exited.
    Closed,
}

impl Channel {
    pub fn new(socket: OwnedFd) -> io::Result<Self> {
        set_socket_timeout(&socket, Timeout::Recv, Some(TICK))?;
        Ok(Self(socket))
    }

    /// A new channel, and the end for the process.
    pub fn pair() -> io::Result<(Self, OwnedFd)> {
        let (near, far) = socketpair(AddressFamily::UNIX, SocketType::STREAM, SocketFlags::CLOEXEC, None)?;
        Ok((Self::new(near)?, far))
    }

    /// A number that no other open channel on this machine has.
    pub fn inode(&self) -> io::Result<u64> {
        Ok(rustix::fs::fstat(&self.0)?.st_ino)
    }

    /// Sends a frame. If the process has exited, the next `receive` says so.
    pub fn send(&self, frame: &Frame, mut descriptor: Option<BorrowedFd<'_>>) {
        let encoded = frame.encode();
        let mut rest = &encoded[..];
        while !rest.is_empty() {
            let mut space = [MaybeUninit::uninit(); rustix::cmsg_space!(ScmRights(1))];
            let mut control = SendAncillaryBuffer::new(&mut space);
            if descriptor.is_some() {
                control.push(SendAncillaryMessage::ScmRights(descriptor.as_slice()));
            }
            match sendmsg(&self.0, &[IoSlice::new(rest)], &mut control, SendFlags::NOSIGNAL) {
                Ok(sent) => (rest, descriptor) = (&rest[sent..], None),
                Err(Errno::INTR) => {}
                Err(_) => return,
            }
        }
    }

    pub fn receive(&self) -> Received {
        let (mut header, mut descriptor) = ([0; HEADER_LEN], None);
        if let Err(instead) = self.fill(&mut header, &mut descriptor, true) {
            return instead;
        }
        let Some(mut frame) = Frame::decode(&header) else { return Received::Closed };
        self.fill(&mut frame.bytes, &mut descriptor, false).err().unwrap_or(Received::Frame(frame, descriptor))
    }

    fn fill(&self, buffer: &mut [u8], descriptor: &mut Option<OwnedFd>, is_start: bool) -> Result<(), Received> {
        let mut filled = 0;
        while filled < buffer.len() {
            let mut space = [MaybeUninit::uninit(); rustix::cmsg_space!(ScmRights(1))];
            let mut control = RecvAncillaryBuffer::new(&mut space);
            match recvmsg(&self.0, &mut [IoSliceMut::new(&mut buffer[filled..])], &mut control, RecvFlags::CMSG_CLOEXEC)
            {
                Ok(message) if message.bytes > 0 => filled += message.bytes,
                Err(Errno::AGAIN) if is_start && filled == 0 => return Err(Received::Nothing),
                Err(Errno::AGAIN | Errno::INTR) => {}
                _ => return Err(Received::Closed),
            }
            if let Some(RecvAncillaryMessage::ScmRights(mut descriptors)) = control.drain().next() {
                *descriptor = descriptors.next();
            }
        }
        Ok(())
    }
}
