//! Sends its arguments to Redis as one pipeline, and then loses an update. `|` separates the words of a command.

use std::env;
use std::io::{BufRead, BufReader, Write};
use std::net::TcpStream;

fn main() {
    let mut redis = BufReader::new(TcpStream::connect(&env::var("REDIS_URL").unwrap()["redis://".len()..]).unwrap());
    let mut send = |commands: Vec<String>| {
        let mut request = String::new();
        for command in commands.iter().map(String::as_str).chain(["ECHO|end"]) {
            request += &format!("*{}\r\n", command.split('|').count());
            request.extend(command.split('|').map(|word| format!("${}\r\n{word}\r\n", word.len())));
        }
        redis.get_mut().write_all(request.as_bytes()).unwrap();
        (&mut redis).lines().map(Result::unwrap).take_while(|line| line != "end").collect::<Vec<_>>()
    };
    send(env::args().skip(1).collect());
    let count = send(vec!["GET|count".into()])[1].parse().unwrap_or(0);
    send(vec![format!("SET|count|{}", count + 1)]);
}
