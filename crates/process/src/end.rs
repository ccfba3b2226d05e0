//! The client's end of a connection to a simulated server.

use std::io;
use std::net::{Shutdown, TcpStream};
use std::os::fd::OwnedFd;
use std::os::unix::net::UnixStream;

/// The server sees the end of the stream as soon as this is dropped.
///
/// Closing the descriptor is not enough: a program that another thread is starting has a copy until its `exec`.
pub struct End(pub UnixStream);

impl End {
    /// A new connection, with the server's end. Neither end blocks.
    pub fn pair() -> io::Result<(Self, TcpStream)> {
        let (near, far) = UnixStream::pair()?;
        near.set_nonblocking(true)?;
        far.set_nonblocking(true)?;
        Ok((Self(near), OwnedFd::from(far).into()))
    }
}

impl Drop for End {
    fn drop(&mut self) {
        let _ = self.0.shutdown(Shutdown::Both);
    }
}

#[cfg(test)]
mod tests {
    use std::io::{Read, Write};

    use super::*;

    #[test]
    fn a_copy_of_the_descriptor_does_not_delay_the_end_of_the_stream() {
        let (mut end, mut server) = End::pair().unwrap();
        let _inherited = end.0.try_clone().unwrap();
        end.0.write_all(b"QUIT").unwrap();
        drop(end);
        let mut received = Vec::new();
        server.read_to_end(&mut received).unwrap();
        assert_eq!(received, b"QUIT");
    }
}
