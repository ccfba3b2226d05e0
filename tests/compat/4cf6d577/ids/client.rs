//! A client of Redis whose keys and values are UUIDs. It uses only the standard library.

use std::env;
use std::hash::{BuildHasher, RandomState};
use std::io::{BufRead, BufReader, Write};
use std::net::TcpStream;

fn call(redis: &mut BufReader<TcpStream>, command: &str) -> String {
    redis.get_mut().write_all(format!("{command}\r\n").as_bytes()).unwrap();
    let mut lines = redis.lines().map(Result::unwrap);
    match lines.next().unwrap() {
        nil if nil == "$-1" => String::new(),
        length if length.starts_with('$') => lines.next().unwrap(),
        line => line[1..].into(),
    }
}

fn uuid() -> String {
    let digits = format!("{:016x}{:016x}", RandomState::new().hash_one(0), RandomState::new().hash_one(1));
    format!("{}-{}-4{}-9{}-{}", &digits[..8], &digits[8..12], &digits[13..16], &digits[17..20], &digits[20..])
}

fn main() {
    let redis = &mut BufReader::new(TcpStream::connect("127.0.0.1:6379").unwrap());
    match env::args().nth(1).unwrap().as_str() {
        "setup" => {
            let account = uuid();
            call(redis, &format!("MSET current {account} balance:{account} 100"));
        }
        "withdraw" => {
            let account = call(redis, "GET current");
            let balance: u32 = call(redis, &format!("GET balance:{account}")).parse().unwrap();
            call(redis, &format!("SET balance:{account} {}", balance - 10));
        }
        "join" => {
            if call(redis, "GET session").is_empty() {
                call(redis, &format!("SET session {}", uuid()));
            }
            println!("overtake: result {}", call(redis, "GET session"));
        }
        "register" => {
            if call(redis, "SCARD users") == "0" {
                call(redis, &format!("SADD users {}", uuid()));
            }
        }
        other => panic!("there is no program {other}"),
    }
}
