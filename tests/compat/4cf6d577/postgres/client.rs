//! Sends each argument to PostgreSQL as a simple query, and fails at the first error.
//!
//! `$` stands for the last value that a query has returned. `redis …` is a command for Redis, and `result …` declares a
//! result. If the connection breaks, it starts again once.

use std::io::{self, Read, Write};
use std::net::TcpStream;

fn framed(body: &[u8]) -> Vec<u8> {
    [&(body.len() as u32 + 4).to_be_bytes(), body].concat()
}

fn read_reply(stream: &mut TcpStream, value: &mut String) -> io::Result<()> {
    loop {
        let mut header = [0; 5];
        stream.read_exact(&mut header)?;
        let [kind, len @ ..] = header;
        let mut body = vec![0; u32::from_be_bytes(len) as usize - 4];
        stream.read_exact(&mut body)?;
        match kind {
            b'D' => *value = String::from_utf8_lossy(&body[6..]).into(),
            b'E' => std::process::exit(1),
            b'Z' => return Ok(()),
            _ => {}
        }
    }
}

fn redis(command: &str) -> io::Result<()> {
    let words: Vec<_> = command.split(' ').map(|word| format!("${}\r\n{word}\r\n", word.len())).collect();
    let mut stream = TcpStream::connect("127.0.0.1:6379")?;
    stream.write_all(format!("*{}\r\n{}", words.len(), words.concat()).as_bytes())?;
    stream.read_exact(&mut [0])
}

fn run() -> io::Result<()> {
    const TLS: u32 = 80_877_103;
    let (mut stream, mut value) = (TcpStream::connect("127.0.0.1:5432")?, String::new());
    stream.write_all(&framed(&TLS.to_be_bytes()))?;
    stream.read_exact(&mut [0])?;
    stream.write_all(&framed(b"\0\x03\0\0user\0app\0database\0shop\0\0"))?;
    read_reply(&mut stream, &mut value)?;
    for argument in std::env::args().skip(1) {
        let argument = argument.replace('$', &value);
        if let Some(command) = argument.strip_prefix("redis ") {
            redis(command)?;
        } else if argument.starts_with("result ") {
            println!("overtake: {argument}");
        } else {
            stream.write_all(&[b"Q", &framed(format!("{argument}\0").as_bytes())[..]].concat())?;
            read_reply(&mut stream, &mut value)?;
        }
    }
    Ok(())
}

fn main() -> io::Result<()> {
    run().or_else(|_| run())
}
