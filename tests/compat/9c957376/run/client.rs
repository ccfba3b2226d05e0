//! The program behind the traces and the hunt in this folder. It uses only the standard library.

use std::io::{BufRead, BufReader, Write};
use std::net::TcpStream;
use std::time::Duration;
use std::{env, process, thread};

struct Server(BufReader<TcpStream>);

impl Server {
    fn at(address: &str) -> Self {
        Self(BufReader::new(TcpStream::connect(address).unwrap_or_else(|_| fail("no connection"))))
    }

    fn redis() -> Self {
        Self::at(&env::var("REDIS_URL").unwrap()["redis://".len()..])
    }

    fn line(&mut self) -> String {
        match (&mut self.0).lines().next() {
            Some(Ok(line)) => line,
            _ => fail("no reply"),
        }
    }

    /// Returns the first line of the reply.
    fn send(&mut self, request: &str) -> String {
        self.0.get_mut().write_all(request.as_bytes()).unwrap_or_else(|_| fail("no connection"));
        self.line()
    }

    /// Returns the reply of Redis as text, which is empty for nil.
    fn call(&mut self, command: &str) -> String {
        let words: Vec<_> = command.split(' ').map(|word| format!("${}\r\n{word}\r\n", word.len())).collect();
        match self.send(&format!("*{}\r\n{}", words.len(), words.concat())) {
            nil if nil == "$-1" => String::new(),
            length if length.starts_with('$') => self.line(),
            line => line[1..].into(),
        }
    }

    fn count(&mut self) -> u64 {
        self.call("GET count").parse().unwrap_or(0)
    }
}

fn fail(why: &str) -> ! {
    eprintln!("{why}");
    process::exit(1)
}

fn main() {
    let args: Vec<String> = env::args().collect();
    let number = || args[2].parse::<u64>().unwrap();
    match args[1].as_str() {
        "racy" => {
            let mut redis = Server::redis();
            let step = env::var("STEP").map_or(1, |step| step.parse().unwrap());
            let count = redis.count();
            redis.call(&format!("SET count {}", count + step));
        }
        "atomic" => _ = Server::redis().call("INCR count"),
        "set" => _ = Server::redis().call(&format!("SET count {}", number())),
        "expect" if Server::redis().count() == number() => {}
        "expect" => fail("the count is wrong"),
        // Works for so many seconds under a lease of three.
        "lock" => {
            let mut redis = Server::redis();
            while redis.call("SET lock token NX PX 3000").is_empty() {
                thread::sleep(Duration::from_secs(1));
            }
            println!("overtake: mark holds");
            thread::sleep(Duration::from_secs(number()));
            println!("overtake: unmark holds");
            redis.call("DEL lock");
        }
        // Alone, a client finds the counter as it has left it.
        "claim" => {
            let mut redis = Server::redis();
            if redis.call("INCR count") != redis.call("GET count") {
                fail("the count has changed");
            }
        }
        // Passes on a token, which is lost if its holder dies.
        "token" => {
            let mut redis = Server::redis();
            if redis.call("SETNX created 1") == "0" {
                redis.call("BLMOVE token taken LEFT LEFT 0");
            }
            redis.call("RPUSH token 1");
        }
        "append" => {
            let mut memcached = Server::at(&env::var("MEMCACHED").unwrap());
            let mut value = String::from("x");
            if memcached.send("get list\r\n") != "END" {
                value += &memcached.line();
                memcached.line();
            }
            memcached.send(&format!("set list 0 0 {}\r\n{value}\r\n", value.len()));
        }
        other => fail(&format!("there is no program {other}")),
    }
}
