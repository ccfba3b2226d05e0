//! The server's end of a connection.

use std::io::{ErrorKind, Read, Write};
use std::net::{Shutdown, TcpStream};

use overtake_platform::Refusal;

/// A client that leaves more than this many bytes unread is disconnected.
const MAX_BACKLOG: usize = 256 << 20;

/// A connection over something that never blocks.
#[derive(Debug)]
pub struct Socket<S = TcpStream> {
    stream: S,
    /// What has come and was not taken.
    pub input: Vec<u8>,
    /// What did not fit yet.
    output: Vec<u8>,
    /// The client has closed its end.
    pub is_closed: bool,
    /// In a check, the name of the server, until its first bytes have shown that the client does not use TLS.
    plaintext_server: Option<&'static str>,
    /// Ends the stream for the client.
    shut_down: fn(&S),
}

impl Socket {
    /// A connection to this server in a check, which ends if the client starts a TLS handshake.
    ///
    /// Dropping it shuts the stream down. A program that another thread is starting has a copy of the descriptor
    /// until its `exec`, so a mere close would reach the client at a random moment.
    pub(crate) fn in_check(stream: TcpStream, server: &'static str) -> Self {
        let mut socket = Self::new(stream);
        socket.plaintext_server = Some(server);
        socket.shut_down = |stream| _ = stream.shutdown(Shutdown::Both);
        socket
    }
}

impl<S> Drop for Socket<S> {
    fn drop(&mut self) {
        (self.shut_down)(&self.stream);
    }
}

impl<S: Write> Socket<S> {
    pub fn new(stream: S) -> Self {
        let (input, output) = Default::default();
        Self { stream, input, output, is_closed: false, plaintext_server: None, shut_down: |_| {} }
    }

    /// Sends the bytes, as fast as the client takes them.
    pub fn send(&mut self, bytes: &[u8]) {
        if self.output.len() > MAX_BACKLOG {
            self.is_closed = true;
            return;
        }
        self.output.extend(bytes);
        self.flush();
    }

    /// Sends what did not fit before; answers whether there was anything.
    pub fn flush(&mut self) -> bool {
        let mut sent = 0;
        while sent < self.output.len() {
            match self.stream.write(&self.output[sent..]) {
                Ok(written) => sent += written,
                Err(error) if error.kind() == ErrorKind::Interrupted => {}
                Err(error) if error.kind() == ErrorKind::WouldBlock => break,
                Err(_) => sent = self.output.len(),
            }
        }
        self.output.drain(..sent);
        sent > 0
    }
}

impl<S: Read + Write> Socket<S> {
    /// Reads what has arrived, and returns whether there was anything.
    ///
    /// The end of the stream is left for the next call if bytes precede it, because a server still executes those.
    pub fn receive(&mut self) -> bool {
        let before = (self.input.len(), self.is_closed);
        let mut buffer = [0; 4096];
        while !self.is_closed {
            match self.stream.read(&mut buffer) {
                Ok(0) if self.input.len() > before.0 => break,
                Ok(0) => self.is_closed = true,
                Ok(read) => self.input.extend(&buffer[..read]),
                Err(error) if error.kind() == ErrorKind::Interrupted => {}
                Err(error) if error.kind() == ErrorKind::WouldBlock => break,
                Err(_) => self.is_closed = true,
            }
        }
        // A handshake record of TLS, with a `ClientHello`.
        if let Some(server) = self.plaintext_server.take_if(|_| !self.input.is_empty())
            && matches!(self.input[..], [0x16, 3, 1..=4, _, _, 1, ..])
        {
            let evidence = format!("the client has started a TLS handshake, and the simulated {server} has no TLS");
            let help = "turn off TLS for the check: write `redis://` for `rediss://`, and remove options such as \
                        `tls=true` and `ssl=True`";
            Refusal::unsupported(evidence, help).raise();
        }
        self.flush() | (before != (self.input.len(), self.is_closed))
    }
}

#[cfg(all(test, unix))]
mod tests {
    use std::os::fd::OwnedFd;
    use std::os::unix::net::UnixStream;

    use super::*;

    #[test]
    fn a_copy_of_the_descriptor_does_not_delay_the_end_of_the_stream() {
        let (mut client, server) = UnixStream::pair().unwrap();
        client.set_nonblocking(true).unwrap();
        let _inherited = server.try_clone().unwrap();
        drop(Socket::in_check(OwnedFd::from(server).into(), "Redis"));
        assert_eq!(client.read(&mut [0]).unwrap(), 0);
    }
}
