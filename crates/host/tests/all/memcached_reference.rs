//! The simulated hash table beside a real memcached: the same random commands, the same replies.

use std::io::{Read, Write};
use std::net::TcpStream;
use std::process::Command;

use overtake_sim::names::{decode_bytes, encode_bytes};
use overtake_sim::time::Rng;

use super::real::{Real, compare, connect, simulated};

/// Sends the command, and one behind it which always has a reply.
fn ask(server: &mut TcpStream, command: &str) {
    server.write_all(&decode_bytes(&format!("{command}mn\r\n"))).expect("the server listens");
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
    encode_bytes(&reply)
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

/// Malformed and unusual commands.
const ODD: &[&str] = &[
    "get\r\n",
    "get a\n",
    "get noreply\r\n",
    "\r\n",
    "nonsense\r\n",
    "set a 0 0\r\n",
    "set a 0 0 -1\r\nab\r\n",
    "set a 0 0 2\r\nabcd\r\n",
    "set a x 0 1\r\n1\r\n",
    "set a 0 0 18446744073709551615\r\n",
    "delete a 0\r\n",
    "delete a 5\r\n",
    "touch a x\r\n",
    "incr a\r\n",
    "mg\r\n",
    "mg a v v\r\n",
    "mg a Nx\r\n",
    "ms a\r\n",
    "ma a D-1\r\n",
];

/// A command. `VERSION` stands for the last version that the client has seen.
fn draw(rng: &mut Rng) -> String {
    let long = "k".repeat(251);
    let (key, other, until) =
        (rng.pick(&["a", "b", "c"]), rng.pick(&["a", "b", "c"]), rng.pick(&["0", "0", "0", "100", "-1", "2592001"]));
    let binary = encode_bytes(b"\xff\0\xc3");
    let bits = rng.pick(&[0, 0, 2, u32::MAX]);
    let data = rng.pick(&["", "1", "7", "18", "-5", "x", "two words", "a\r\nb", &binary]);
    let (by, length) = (rng.pick(&["0", "1", "5", "x"]), decode_bytes(data).len());
    let flags = rng.pick(&["", " k", " O1 k", " q", " k q"]);
    match rng.below(25) {
        0 => format!("get {key}\r\n"),
        1 => format!("get {}\r\n", rng.pick(&[key, &long])),
        2 => format!("gets {key} {other}\r\n"),
        3 | 4 => format!("gets {key}\r\n"),
        5 => format!("gat {until} {key} {other}\r\n"),
        6 | 7 => format!("{} {key} {bits} {until} {length}\r\n{data}\r\n", rng.pick(&["set", "add", "replace"])),
        8 => format!("{} {key} {bits} {until} {length}\r\n{data}\r\n", rng.pick(&["append", "prepend"])),
        9 => format!("set {key} {bits} {until} {length} noreply\r\n{data}\r\n"),
        10..12 => format!("cas {key} {bits} {until} {length} VERSION\r\n{data}\r\n"),
        12 => format!("delete {key}\r\n"),
        // A number that gets shorter keeps its length in a real server, with spaces: none does here, nor begins with 0.
        13 | 14 => format!("incr {key} {by}\r\n"),
        15 => format!("touch {key} {until}\r\n"),
        16 => format!(
            "mg {key}{}{flags}\r\n",
            rng.pick(&["", " v", " c v", " s v", " f", " v T100", " N100 c v", " N100 s"])
        ),
        17 => format!("ms {key} {length} T{until} F{bits}{flags}\r\n{data}\r\n"),
        18 => format!("ms {key} {length} M{}{flags}\r\n{data}\r\n", rng.pick(&["E", "A", "P", "R", "S"])),
        19 => format!("ms {key} {length} CVERSION{flags}\r\n{data}\r\n"),
        20 => format!("md {key}{}{flags}\r\n", rng.pick(&["", " CVERSION"])),
        21 | 22 => format!("ma {key} D{by}{}{flags}\r\n", rng.pick(&["", " v", " MI v"])),
        23 => rng.pick(ODD).into(),
        _ => "flush_all\r\n".into(),
    }
}

#[test]
#[ignore = "needs memcached"]
fn the_simulated_node_answers_as_a_real_one() {
    let server = Real::start(|port, _| {
        let mut command = Command::new("memcached");
        command.args(["-l", "127.0.0.1", "-U", "0", "-u", "nobody", "-p", &port.to_string()]);
        command
    });
    let server = server.expect("memcached is installed");
    let mut servers = [server.address, simulated("memcached", 0)].map(connect);
    // Around the size limit.
    for (name, flags, len) in
        [("set", 0, 1_048_516), ("append", 0, 1), ("replace", 0, 1_048_517), ("set", 1, 1_048_513)]
    {
        let [theirs, ours] = servers.each_mut().map(|server| {
            ask(server, &format!("{name} k {flags} 0 {len}\r\n{}\r\nmg k s\r\n", "x".repeat(len)));
            replies(server)
        });
        assert_eq!(ours, theirs, "{name} of {len} bytes");
    }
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
