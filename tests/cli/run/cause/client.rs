//! Sends each argument to Redis as a command. `$` stands for the last reply as a number, plus one.
//!
//! `unless-set` ends the client unless the last reply is nil, `sleep` takes a second, and `result …` is a result.

use std::io::{BufRead, BufReader, Write};
use std::net::TcpStream;
use std::thread;
use std::time::Duration;

/// Returns the reply as text, which is empty for nil.
fn call(redis: &mut BufReader<TcpStream>, command: &str) -> String {
    let words: Vec<_> = command.split(' ').map(|word| format!("${}\r\n{word}\r\n", word.len())).collect();
    redis.get_mut().write_all(format!("*{}\r\n{}", words.len(), words.concat()).as_bytes()).unwrap();
    let mut lines = redis.lines().map(Result::unwrap);
    match lines.next().expect("a reply") {
        nil if nil == "$-1" => String::new(),
        length if length.starts_with('$') => lines.next().unwrap(),
        line => line[1..].into(),
    }
}

fn main() {
    let (mut redis, mut reply) = (BufReader::new(TcpStream::connect("127.0.0.1:6379").unwrap()), String::new());
    for line in std::env::args().skip(1) {
        match line.as_str() {
            "unless-set" if reply.is_empty() => {}
            "unless-set" => return println!("overtake: result refused"),
            "sleep" => thread::sleep(Duration::from_secs(1)),
            _ if line.starts_with("result ") => println!("overtake: {line}"),
            _ => reply = call(&mut redis, &line.replace('$', &(reply.parse().unwrap_or(0) + 1).to_string())),
        }
    }
}
