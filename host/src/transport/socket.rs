//! The server's end of a connection.

use std::io::{ErrorKind, Read, Write};
use std::net::TcpStream;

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
}

impl<S: Write> Socket<S> {
    pub fn new(stream: S) -> Self {
        Self { stream, input: Vec::new(), output: Vec::new(), is_closed: false, plaintext_server: None }
    }

    /// A connection to this server in a check, which ends if the client starts a TLS handshake.
    pub(crate) fn refusing_tls(stream: S, server: &'static str) -> Self {
        Self { plaintext_server: Some(server), ..Self::new(stream) }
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
