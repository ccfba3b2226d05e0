//! A client of Redis and MongoDB that uses only the standard library.

use std::env;
use std::io::{BufRead, BufReader, Read, Write};
use std::net::TcpStream;
use std::time::Duration;

struct Redis(BufReader<TcpStream>);

impl Redis {
    fn connect() -> Self {
        Self(BufReader::new(TcpStream::connect("127.0.0.1:6379").unwrap()))
    }

    /// The next reply, which is empty for nil.
    fn reply(&mut self) -> String {
        let mut line = String::new();
        self.0.read_line(&mut line).unwrap();
        assert!(!line.starts_with('-'), "{line}");
        match (&line[..1], line[1..].trim_end().parse::<usize>()) {
            ("$", Ok(len)) => {
                let mut text = vec![0; len + 2];
                self.0.read_exact(&mut text).unwrap();
                String::from_utf8_lossy(&text[..len]).into()
            }
            ("$", _) => String::new(),
            _ => line[1..].trim_end().into(),
        }
    }

    fn call(&mut self, command: &str) -> String {
        let words: Vec<_> = command.split(' ').map(|word| format!("${}\r\n{word}\r\n", word.len())).collect();
        self.0.get_mut().write_all(format!("*{}\r\n{}", words.len(), words.concat()).as_bytes()).unwrap();
        self.reply()
    }

    fn read_and_write(&mut self, key: &str, padding: usize) {
        let count: u64 = self.call(&format!("GET {key}")).trim_end_matches('x').parse().unwrap_or(0);
        self.call(&format!("SET {key} {}{}", count + 1, "x".repeat(padding)));
    }
}

fn element(kind: u8, name: &str, value: &[u8]) -> Vec<u8> {
    [&[kind], name.as_bytes(), &[0], value].concat()
}

fn document(elements: &[Vec<u8>]) -> Vec<u8> {
    let body = elements.concat();
    [&(body.len() as i32 + 5).to_le_bytes()[..], &body, &[0]].concat()
}

fn int(name: &str, number: i32) -> Vec<u8> {
    element(16, name, &number.to_le_bytes())
}

fn text(name: &str, text: &str) -> Vec<u8> {
    element(2, name, &[&(text.len() as i32 + 1).to_le_bytes(), text.as_bytes(), &[0]].concat())
}

fn nested(name: &str, elements: &[Vec<u8>]) -> Vec<u8> {
    element(3, name, &document(elements))
}

fn list(name: &str, documents: impl IntoIterator<Item = Vec<Vec<u8>>>) -> Vec<u8> {
    let elements: Vec<_> = documents.into_iter().enumerate().map(|(at, it)| nested(&at.to_string(), &it)).collect();
    element(4, name, &document(&elements))
}

/// What follows the first occurrence of a pattern.
fn after<'a>(bytes: &'a [u8], pattern: &[u8]) -> Option<&'a [u8]> {
    Some(&bytes[bytes.windows(pattern.len()).position(|it| it == pattern)? + pattern.len()..])
}

struct MongoDb(TcpStream);

impl MongoDb {
    fn connect() -> Self {
        Self(TcpStream::connect("127.0.0.1:27017").unwrap())
    }

    fn call(&mut self, command: &[Vec<u8>]) -> Vec<u8> {
        let body = document(&[command.concat(), text("$db", "app")]);
        let head = [body.len() as i32 + 21, 0, 0, 2013, 0].map(i32::to_le_bytes).concat();
        self.0.write_all(&[head, vec![0], body].concat()).unwrap();
        let mut len = [0; 4];
        self.0.read_exact(&mut len).unwrap();
        let mut reply = vec![0; u32::from_le_bytes(len) as usize - 4];
        self.0.read_exact(&mut reply).unwrap();
        reply
    }

    /// Inserts users with generated ids, and returns whether one was a duplicate.
    fn insert(&mut self, users: impl Iterator<Item = i32>) -> bool {
        let now = std::time::UNIX_EPOCH.elapsed().unwrap().as_secs() as u32;
        let id = |user: i32| element(7, "_id", &[now, std::process::id(), user as u32].map(u32::to_be_bytes).concat());
        let users = users.map(|user| vec![id(user), text("mail", &format!("{user}@localhost")), int("visits", 0)]);
        after(&self.call(&[text("insert", "users"), list("documents", users)]), b"E11000").is_some()
    }

    fn update(&mut self, filter: Vec<u8>, change: Vec<u8>) {
        self.call(&[text("update", "users"), list("updates", [vec![nested("q", &[filter]), nested("u", &[change])]])]);
    }
}

fn main() {
    let args: Vec<String> = env::args().collect();
    let number = || args[2].parse::<usize>().unwrap();
    let mail = || text("mail", &format!("{}@localhost", args[2]));
    match args[1].as_str() {
        "send" => {
            let mut redis = Redis::connect();
            args[2..].iter().for_each(|command| _ = redis.call(command));
        }
        "login" => {
            let mut redis = Redis::connect();
            redis.call(&args[2]);
            redis.read_and_write("count", 0);
        }
        "tls" => {
            let mut stream = TcpStream::connect(format!("127.0.0.1:{}", args[2])).unwrap();
            stream.write_all(&[0x16, 3, 1, 0, 4, 1, 0, 0, 0]).unwrap();
            stream.read_exact(&mut [0]).unwrap();
        }
        "list" => {
            let [mut gone, mut other] = [Redis::connect(), Redis::connect()];
            gone.call("QUIT");
            _ = ["SELECT 3", "CLIENT SETNAME other", "INCR count"].map(|command| other.call(command));
            let mut own = Redis::connect();
            own.call("CLIENT SETNAME own");
            let list = own.call("CLIENT LIST");
            let has = |parts: [&str; 3]| list.lines().any(|line| parts.iter().all(|part| line.contains(part)));
            let id = format!("id={} addr=127.0.0.1:", own.call("CLIENT ID"));
            assert!(
                has([&id, "name=own ", "cmd=client|list "]) && has(["name=other ", "db=3 ", "cmd=incr "]),
                "{list}"
            );
            assert_eq!(list.lines().count(), 2, "{list}");
        }
        // Like a driver, it hangs up on a member of another replica set, and gives up after 30 s.
        "replica-set" => {
            let (mut server, name) = (MongoDb::connect(), args[2].rsplit('=').next().unwrap());
            if after(&server.call(&[int("hello", 1)]), &text("setName", name)).is_none() {
                drop(server);
                std::thread::sleep(Duration::from_secs(30));
                panic!("no server");
            }
            server.update(mail(), nested("$inc", &[int("visits", 1)]));
        }
        "unused-mongodb" => {
            let mut server = MongoDb::connect();
            server.call(&[int("hello", 1)]);
            std::thread::sleep(Duration::from_secs(30));
            assert_eq!(Redis::connect().call("INCR count"), "1");
        }
        "scram" => _ = MongoDb::connect().call(&[int("saslStart", 1), text("mechanism", "SCRAM-SHA-256")]),
        "keys" => {
            let mut redis = Redis::connect();
            (0..number()).for_each(|user| _ = redis.call(&format!("SET user:{user} 7")));
        }
        "pipeline" => {
            let mut redis = Redis::connect();
            let commands: String = (0..number()).map(|user| format!("SET user:{user} 7\r\n")).collect();
            redis.0.get_mut().write_all(commands.as_bytes()).unwrap();
            (0..number()).for_each(|_| assert_eq!(redis.reply(), "OK"));
        }
        "endless" => {
            let mut redis = Redis::connect();
            loop {
                redis.call("INCR count");
            }
        }
        "racy" => Redis::connect().read_and_write(&args[2], args.get(3).map_or(0, |it| it.parse().unwrap())),
        // Serial runs write different keys, and racing ones the same.
        "claim" => {
            let mut redis = Redis::connect();
            let free = (0..).find(|user| redis.call(&format!("GET user:{user}")) == "7").unwrap();
            redis.call(&format!("SET user:{free} claimed"));
        }
        "documents" => {
            let (mut server, count) = (MongoDb::connect(), number() as i32);
            assert!(!server.insert(0..count / 2));
            let index = vec![nested("key", &[int("mail", 1)]), int("unique", 1)];
            server.call(&[text("createIndexes", "users"), list("indexes", [index])]);
            assert!(!server.insert(count / 2..count));
        }
        "duplicate" => assert!(MongoDb::connect().insert([number() as i32].into_iter())),
        "racy-visit" => {
            let mut server = MongoDb::connect();
            let found = server.call(&[text("find", "users"), nested("filter", &[mail()])]);
            let visits = after(&found, b"visits\0").unwrap()[0];
            let id = element(7, "_id", &after(&found, b"\x07_id\0").unwrap()[..12]);
            server.update(id, nested("$set", &[int("visits", i32::from(visits) + 1)]));
        }
        "atomic-visit" => MongoDb::connect().update(mail(), nested("$inc", &[int("visits", 1)])),
        other => panic!("there is no program {other}"),
    }
}
