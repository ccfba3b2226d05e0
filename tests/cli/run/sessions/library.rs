//! A ZooKeeper library on tokio without timers or background tasks, so that a test controls every request.

use std::io::{ErrorKind, Result};

use overtake::Context;
use tokio::net::TcpStream;

use super::program::{CREATE, EXISTS, creation, handshake, is_ok, request, sized};

const SYNC: i32 = 9;
const CLOSE: i32 = -11;
const EVENT_XID: [u8; 4] = (-1_i32).to_be_bytes();

pub struct Session {
    stream: TcpStream,
    /// The id and the password, as they appear on the wire.
    credentials: Vec<u8>,
    /// How many watch events have arrived.
    pub events: usize,
}

impl Session {
    pub async fn open(host: &Context) -> Result<Self> {
        Self::connect(&host.zookeeper_address(), None).await
    }

    pub async fn connect(address: &str, credentials: Option<&[u8]>) -> Result<Self> {
        let mut session = Self { stream: TcpStream::connect(address).await?, credentials: Vec::new(), events: 0 };
        session.send(&handshake(credentials)).await?;
        session.credentials = session.receive().await?[8..36].to_vec();
        Ok(session)
    }

    /// Connects again. Returns whether the session is still alive.
    pub async fn resume(&mut self, address: &str) -> Result<bool> {
        let resumed = Self::connect(address, Some(&self.credentials)).await?;
        self.stream = resumed.stream;
        Ok(resumed.credentials == self.credentials)
    }

    async fn send(&mut self, mut bytes: &[u8]) -> Result<()> {
        while !bytes.is_empty() {
            self.stream.writable().await?;
            match self.stream.try_write(bytes) {
                Err(error) if error.kind() == ErrorKind::WouldBlock => {}
                written => bytes = &bytes[written?..],
            }
        }
        Ok(())
    }

    async fn read(&mut self, len: usize) -> Result<Vec<u8>> {
        let (mut bytes, mut filled) = (vec![0; len], 0);
        while filled < len {
            self.stream.readable().await?;
            match self.stream.try_read(&mut bytes[filled..]) {
                Ok(0) => return Err(ErrorKind::UnexpectedEof.into()),
                Err(error) if error.kind() == ErrorKind::WouldBlock => {}
                read => filled += read?,
            }
        }
        Ok(bytes)
    }

    async fn receive(&mut self) -> Result<Vec<u8>> {
        let len = self.read(4).await?.try_into().unwrap();
        let frame = self.read(u32::from_be_bytes(len) as usize).await?;
        self.events += usize::from(frame[..4] == EVENT_XID);
        Ok(frame)
    }

    /// Returns whether the request succeeds.
    async fn call(&mut self, request: &[u8]) -> Result<bool> {
        self.send(request).await?;
        loop {
            let frame = self.receive().await?;
            if frame[..4] != EVENT_XID {
                return Ok(is_ok(&frame));
            }
        }
    }

    pub async fn create(&mut self, path: &str, mode: i32) -> Result<bool> {
        self.call(&request(CREATE, path, &creation(mode))).await
    }

    pub async fn exists(&mut self, path: &str) -> Result<bool> {
        self.call(&request(EXISTS, path, &[0])).await
    }

    pub async fn watch(&mut self, path: &str) -> Result<bool> {
        self.call(&request(EXISTS, path, &[1])).await
    }

    pub async fn sync(&mut self) -> Result<bool> {
        self.call(&request(SYNC, "/", &[])).await
    }

    pub async fn close(mut self) -> Result<bool> {
        self.call(&sized(&[1_i32.to_be_bytes(), CLOSE.to_be_bytes()].concat())).await
    }
}
