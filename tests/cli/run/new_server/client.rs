//! A client of the tally server.

use std::io::{BufRead, BufReader, Result, Write};
use std::net::TcpStream;

/// Adds one by a read and a write. The lock is released when the connection's process ends.
pub fn increment(address: &str, locks: bool) -> Result<()> {
    let mut server = BufReader::new(TcpStream::connect(address)?);
    let mut call = |line: String| -> Result<u32> {
        server.get_mut().write_all((line + "\n").as_bytes())?;
        let mut reply = String::new();
        server.read_line(&mut reply)?;
        reply.trim().parse().map_err(std::io::Error::other)
    };
    if locks {
        call("lock".into())?;
    }
    let count = call("get".into())?;
    call(format!("set {}", count + 1)).map(drop)
}

#[allow(dead_code, reason = "the file is also a program of its own")]
fn main() -> Result<()> {
    increment(&std::env::var("TALLY").unwrap(), std::env::args().any(|word| word == "locked"))
}
