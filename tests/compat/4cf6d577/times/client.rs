//! Takes each argument as a step: `sql QUERY`, `sleep MILLIS`, or a command for Redis. It fails at the first error.
//!
//! `$` stands for the last value that was returned, `$+` for its successor, and `@` for the Unix time in milliseconds.

use std::io::{Read, Result, Write};
use std::net::TcpStream;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

fn framed(body: &[u8]) -> Vec<u8> {
    [&(body.len() as u32 + 4).to_be_bytes(), body].concat()
}

fn exchange(postgres: &mut TcpStream, request: &[u8], value: &mut String) -> Result<()> {
    postgres.write_all(request)?;
    loop {
        let mut header = [0; 5];
        postgres.read_exact(&mut header)?;
        let [kind, len @ ..] = header;
        let mut body = vec![0; u32::from_be_bytes(len) as usize - 4];
        postgres.read_exact(&mut body)?;
        match kind {
            b'D' => *value = String::from_utf8_lossy(&body[6..]).into(),
            b'E' => std::process::exit(1),
            b'Z' => return Ok(()),
            _ => {}
        }
    }
}

fn redis(command: &str) -> Result<String> {
    let words: Vec<_> = command.split(' ').map(|word| format!("${}\r\n{word}\r\n", word.len())).collect();
    let (mut stream, mut reply) = (TcpStream::connect("127.0.0.1:6379")?, [0; 512]);
    stream.write_all(format!("*{}\r\n{}", words.len(), words.concat()).as_bytes())?;
    let len = stream.read(&mut reply)?;
    Ok(String::from_utf8_lossy(&reply[..len]).lines().last().unwrap_or_default().into())
}

fn main() -> Result<()> {
    let (mut postgres, mut value) = (None, String::new());
    for step in std::env::args().skip(1) {
        let now = SystemTime::now().duration_since(UNIX_EPOCH).unwrap().as_millis().to_string();
        let successor = (value.parse().unwrap_or(0u64) + 1).to_string();
        let step = step.replace('@', &now).replace("$+", &successor).replace('$', &value);
        if let Some(query) = step.strip_prefix("sql ") {
            if postgres.is_none() {
                let stream = postgres.insert(TcpStream::connect("127.0.0.1:5432")?);
                exchange(stream, &framed(b"\0\x03\0\0user\0app\0database\0shop\0\0"), &mut value)?;
            }
            let request = [b"Q", &framed(format!("{query}\0").as_bytes())[..]].concat();
            exchange(postgres.as_mut().unwrap(), &request, &mut value)?;
        } else if let Some(millis) = step.strip_prefix("sleep ") {
            std::thread::sleep(Duration::from_millis(millis.parse().unwrap()));
        } else {
            value = redis(&step)?;
        }
    }
    Ok(())
}
