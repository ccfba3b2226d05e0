//! The simulated hash table beside a real memcached: the same random commands, the same replies.

use std::io::{Read, Write};
use std::net::TcpStream;
use std::process::Command;

use overtake_sim::time::Rng;

use super::real::{Real, compare, connect, simulated};

/// Sends the command, and one behind it which always has a reply.
fn ask(server: &mut TcpStream, command: &str) {
    server.write_all(format!("{command}mn\r\n").as_bytes()).expect("the server listens");
}

/// The replies to the command: what comes before that to the other.
fn replies(server: &mut TcpStream) -> String {
    let mut reply = Vec::new();
    while !reply.ends_with(b"MN\r\n") {
        let mut bytes = [0; 4096];
        let read = server.read(&mut bytes).expect("the server answers");
        assert!(read > 0, "the server closed the connection after {reply:?}");
        reply.extend(&bytes[..read]);
    }
    reply.truncate(reply.len() - 4);
    String::from_utf8(reply).expect("a text")
}

/// Replies with versions as `#`, and the last of these versions: each server counts from another number.
fn without_versions(reply: &str) -> (String, Option<String>) {
    let mut last = None;
    let line = |line: &str| {
        let words: Vec<&str> = line.split(' ').collect();
        let at = match words[0] {
            "VALUE" if words.len() == 5 => 4,
            "VA" | "HD" => words.iter().position(|word| word.starts_with('c')).unwrap_or(usize::MAX),
            _ => usize::MAX,
        };
        let Some(version) = words.get(at) else { return line.to_owned() };
        last = Some(version.trim_start_matches('c').to_owned());
        let words: Vec<&str> = words.iter().enumerate().map(|(i, word)| if i == at { "#" } else { word }).collect();
        words.join(" ")
    };
    (reply.split("\r\n").map(line).collect::<Vec<_>>().join("\r\n"), last)
}

/// A command. `VERSION` stands for the last version that the client has seen.
fn draw(rng: &mut Rng) -> String {
    let long = "k".repeat(251);
    let (key, other, until) =
        (rng.pick(&["a", "b", "c"]), rng.pick(&["a", "b", "c"]), rng.pick(&["0", "0", "0", "100", "-1", "2592001"]));
    let data = rng.pick(&["", "1", "7", "18", "-5", "x", "two words", "a\r\nb"]);
    let (by, length) = (rng.pick(&["0", "1", "5", "x"]), data.len());
    let flags = rng.pick(&["", " k", " O1 k", " q", " k q"]);
    match rng.below(24) {
        0 => format!("get {key}\r\n"),
        1 => format!("get {}\r\n", rng.pick(&[key, &long])),
        2 => format!("gets {key} {other}\r\n"),
        3 | 4 => format!("gets {key}\r\n"),
        5 => format!("gat {until} {key} {other}\r\n"),
        6 | 7 => format!("{} {key} 0 {until} {length}\r\n{data}\r\n", rng.pick(&["set", "add", "replace"])),
        8 => format!("{} {key} 0 {until} {length}\r\n{data}\r\n", rng.pick(&["append", "prepend"])),
        9 => format!("set {key} 0 {until} {length} noreply\r\n{data}\r\n"),
        10..12 => format!("cas {key} 0 {until} {length} VERSION\r\n{data}\r\n"),
        12 => format!("delete {key}\r\n"),
        // A number that gets shorter keeps its length in a real server, with spaces: none does here, nor begins with 0.
        13 | 14 => format!("incr {key} {by}\r\n"),
        15 => format!("touch {key} {until}\r\n"),
        16 => format!("mg {key}{}{flags}\r\n", rng.pick(&["", " v", " c v", " s v", " f", " v T100"])),
        17 => format!("ms {key} {length} T{until}{flags}\r\n{data}\r\n"),
        18 => format!("ms {key} {length} M{}{flags}\r\n{data}\r\n", rng.pick(&["E", "A", "P", "R", "S"])),
        19 => format!("ms {key} {length} CVERSION{flags}\r\n{data}\r\n"),
        20 => format!("md {key}{}{flags}\r\n", rng.pick(&["", " CVERSION"])),
        21 | 22 => format!("ma {key} D{by}{}{flags}\r\n", rng.pick(&["", " v", " MI v"])),
        _ => rng.pick(&["flush_all\r\n", "get\r\n"]).into(),
    }
}

#[test]
fn the_simulated_node_answers_as_a_real_one() {
    let server = Real::start(|port, _| {
        let mut command = Command::new("memcached");
        command.args(["-l", "127.0.0.1", "-U", "0", "-u", "nobody", "-p", &port.to_string()]);
        command
    });
    let Some(server) = server else {
        return eprintln!("no memcached here: the simulated one was not compared with it");
    };
    let mut servers = [server.address, simulated("memcached", 0)].map(connect);
    compare("MEMCACHED", 100_000, LENGTH, |seed| sequence(&mut servers, seed));
}

/// Commands in a sequence, before which both servers are emptied.
const LENGTH: usize = 200;

fn sequence(servers: &mut [TcpStream; 2], seed: u64) -> Result<(), String> {
    let mut rng = Rng::new(seed);
    for server in &mut *servers {
        ask(server, "flush_all\r\n");
        replies(server);
    }
    let mut seen = [const { None::<String> }; 2];
    let mut story: Vec<String> = Vec::new();
    for _ in 0..LENGTH {
        let command = draw(&mut rng);
        for (server, seen) in servers.iter_mut().zip(&seen) {
            ask(server, &command.replace("VERSION", seen.as_deref().unwrap_or("1000000000")));
        }
        let [theirs, ours] = servers.each_mut().map(replies);
        let ((theirs, newer), (ours, new)) = (without_versions(&theirs), without_versions(&ours));
        story.push(format!("{command:?} → {theirs:?}"));
        if ours != theirs {
            let before = story[story.len().saturating_sub(5)..].join("; ");
            return Err(format!("{command:?}: {ours:?} should be {theirs:?}, after {before}"));
        }
        seen = [newer.or(seen[0].take()), new.or(seen[1].take())];
    }
    Ok(())
}
