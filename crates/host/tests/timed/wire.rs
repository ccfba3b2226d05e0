//! Minimal clients without timers or background tasks, so that a test controls every request.

use std::io::{Error, Result};
use std::time::Duration;

use overtake_sim::program::Context;
use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::net::TcpStream;

pub struct Redis(BufReader<TcpStream>);

impl Redis {
    pub async fn connect(host: &Context) -> Result<Self> {
        Self::connect_to(&host.redis_url()).await
    }

    pub async fn connect_to(url: &str) -> Result<Self> {
        Ok(Self(BufReader::new(TcpStream::connect(url.trim_start_matches("redis://")).await?)))
    }

    /// Sends the words of a command. Returns a status, an integer or a string, or `nil`.
    pub async fn call(&mut self, command: &str) -> Result<String> {
        let line = self.first_line(command).await?;
        match line.split_at(1) {
            ("$" | "*", "-1") => Ok("nil".into()),
            ("$", _) => self.line().await,
            ("-", error) => Err(Error::other(error)),
            (_, value) => Ok(value.into()),
        }
    }

    /// Like [`call`](Self::call), for a string of several lines.
    pub async fn text(&mut self, command: &str) -> Result<String> {
        let mut text = vec![0; self.first_line(command).await?[1..].parse::<usize>().map_err(Error::other)? + 2];
        self.0.read_exact(&mut text).await?;
        String::from_utf8(text).map_err(Error::other)
    }

    async fn first_line(&mut self, command: &str) -> Result<String> {
        let words: Vec<_> = command.split(' ').map(|word| format!("${}\r\n{word}\r\n", word.len())).collect();
        self.0.write_all(format!("*{}\r\n{}", words.len(), words.concat()).as_bytes()).await?;
        self.line().await
    }

    pub async fn line(&mut self) -> Result<String> {
        let mut line = String::new();
        match self.0.read_line(&mut line).await? {
            0 => Err(Error::other("the connection is closed")),
            _ => Ok(line.trim_end().into()),
        }
    }
}

pub struct ZooKeeper {
    stream: TcpStream,
    xid: i32,
}

const NO_NODE: i32 = -101;
const NODE_EXISTS: i32 = -110;

fn text(text: &str) -> Vec<u8> {
    [&(text.len() as i32).to_be_bytes(), text.as_bytes()].concat()
}

impl ZooKeeper {
    pub async fn connect(host: &Context, timeout: Duration) -> Result<Self> {
        let mut client = Self { stream: TcpStream::connect(host.zookeeper_address()).await?, xid: 0 };
        let timeout = (timeout.as_millis() as i32).to_be_bytes();
        client.exchange(&[&[0; 12], &timeout, &[0; 8], &16i32.to_be_bytes(), &[0; 17]]).await?;
        Ok(client)
    }

    async fn exchange(&mut self, parts: &[&[u8]]) -> Result<Vec<u8>> {
        let body = parts.concat();
        self.stream.write_all(&[&(body.len() as i32).to_be_bytes(), &body[..]].concat()).await?;
        self.frame().await
    }

    async fn frame(&mut self) -> Result<Vec<u8>> {
        let mut reply = vec![0; self.stream.read_i32().await? as usize];
        self.stream.read_exact(&mut reply).await?;
        Ok(reply)
    }

    /// Whether the request succeeds. An error other than a missing or an existing node means that the session is over.
    async fn request(&mut self, xid: i32, opcode: i32, body: &[&[u8]]) -> Result<bool> {
        let reply = self.exchange(&[&xid.to_be_bytes(), &opcode.to_be_bytes(), &body.concat()]).await?;
        match i32::from_be_bytes(reply[12..16].try_into().unwrap()) {
            0 => Ok(true),
            NO_NODE | NODE_EXISTS => Ok(false),
            code => Err(Error::other(format!("error {code}"))),
        }
    }

    async fn numbered(&mut self, opcode: i32, body: &[&[u8]]) -> Result<bool> {
        self.xid += 1;
        self.request(self.xid, opcode, body).await
    }

    pub async fn create_ephemeral(&mut self, path: &str) -> Result<bool> {
        let open = [&1i32.to_be_bytes()[..], &31i32.to_be_bytes(), &text("world"), &text("anyone")].concat();
        self.numbered(1, &[&text(path), &text(""), &open, &1i32.to_be_bytes()]).await
    }

    pub async fn delete(&mut self, path: &str) -> Result<bool> {
        self.numbered(2, &[&text(path), &(-1i32).to_be_bytes()]).await
    }

    pub async fn exists(&mut self, path: &str) -> Result<bool> {
        self.numbered(3, &[&text(path), &[0]]).await
    }

    /// Whether the node existed.
    pub async fn await_deletion(&mut self, path: &str) -> Result<bool> {
        // Unlike `exists`, `getData` leaves no watch on a missing node.
        Ok(self.numbered(4, &[&text(path), &[1]]).await? && self.frame().await.map(|_| true)?)
    }

    pub async fn ping(&mut self) -> Result<bool> {
        self.request(-2, 11, &[]).await
    }
}
