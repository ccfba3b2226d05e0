//! Random things to do to a server.

use overtake_recipes::CreateMode;
use overtake_sim::names::{OwnerId, Text, who};
use overtake_sim::time::Rng;
use overtake_sim::zookeeper::{Notification, Refused, Reply, Request, WatchTable, Write, ZooKeeper};
use proptest::prelude::*;

use crate::conformance::language::words;
use crate::conformance::request;

/// One thing to do.
#[derive(Clone, Debug)]
pub enum Act {
    Request(OwnerId, Request),
    Open(OwnerId),
    BeginExpiry(OwnerId),
    FinishExpiry(OwnerId),
    Drop(OwnerId),
    TakeOver(OwnerId),
    /// With a zxid so far behind the server's, or ahead of it when negative.
    Reconnect(OwnerId, Vec<(WatchTable, Text)>, i32),
    Sweep(Text),
}

/// What an act led to.
#[derive(Clone, Debug, PartialEq)]
pub struct Outcome {
    /// The answer to a request.
    pub reply: Option<Reply>,
    /// The answer to anything else.
    pub note: &'static str,
    pub events: Vec<Notification>,
}

/// The zxid that a reconnecting client claims to have seen.
pub fn seen(act: &Act, last_zxid: u32) -> u32 {
    match act {
        Act::Reconnect(_, _, back) => last_zxid.saturating_add_signed(-back),
        _ => 0,
    }
}

/// Does the act to the server. `None` when it makes no sense now.
pub fn run(server: &mut ZooKeeper, act: &Act, seen: u32) -> Option<Outcome> {
    let mut events = Vec::new();
    let (mut reply, mut note) = (None, "");
    let yes_or_no = |yes| if yes { "yes" } else { "no" };
    match act {
        Act::Open(session) if server.is_known(*session) => return None,
        Act::Open(session) => {
            reply = Some(server.apply(*session, &Request::OpenSession, &mut events));
        }
        Act::Request(session, request) => {
            reply = Some(server.apply(*session, request, &mut events));
        }
        Act::BeginExpiry(session) => server.begin_expiry(*session),
        Act::FinishExpiry(session) => server.apply_close(*session, &mut events),
        Act::Drop(session) => server.disconnect(*session),
        Act::TakeOver(session) => note = yes_or_no(server.take_over(*session)),
        Act::Reconnect(session, tables, _) => {
            note = match server.reconnect(*session, tables, seen, &mut events) {
                Ok(()) => "welcome",
                Err(Refused::SessionOver) => "session over",
                Err(Refused::ClientAhead) => "client ahead",
            }
        }
        Act::Sweep(path) => {
            let due = server.sweepable().contains(path);
            let swept = server.sweep_container(*path, &mut events);
            assert_eq!(due, swept, "what is sweepable can be swept, and nothing else");
            note = yes_or_no(swept);
        }
    }
    if let Some(reply) = &reply {
        assert_eq!(reply.zxid, server.last_zxid());
    }
    Some(Outcome { reply, note, events })
}

/// The sessions that take part.
pub const SESSIONS: [OwnerId; 3] = [17, 33, 49];

const ID: &str = "00000020-0000-4000-8000-0f0e7a3e0000-lock-";
const OTHER_ID: &str = "00000010-0000-4000-8000-0f0e7a3e0000-lock-";

/// Requests in the language of the conformance cases. `P` is a path, `S` the beginning of a numbered one, `V` a version or none.
const REQUESTS: &str = r#"
create P "x"
create P
create P ephemeral
create P "one text" container
create S seq
create S "x" eseq
create S eseq
delete P
delete P V
set P "ID" V
set P V
check P V
multi create S eseq; delete P V
multi create P; set P "x" V; create S seq
multi check P V; delete P V
exists P watch
exists P
get P watch
get P
children P watch
children P
add-watch P persistent
add-watch P recursive
remove-watches P
sync
close
"#;

/// Paths that are likely to exist or to collide, and a few that are refused.
const PATHS: &str = "/a /b /a/k /a/k/g /b/k /a/s-0000000000 /a/s-0000000001 /a/s-0000000002 /b/t-0000000000 /b/0000000001 \
    / /a//b /no/k /a/s-2147483647";

fn path(rng: &mut Rng) -> &'static str {
    rng.pick(&PATHS.split(' ').collect::<Vec<_>>())
}

fn request(rng: &mut Rng) -> Request {
    let lock = format!("/a/{}", rng.pick(&[ID, OTHER_ID]));
    let deep = format!("/a/s-0000000000/{ID}");
    let lines: Vec<&str> = REQUESTS.trim().lines().collect();
    let line = rng.pick(&lines).replace("\"ID", &format!("\"{ID}"));
    let mut words = words(&line).expect("words");
    for word in &mut words {
        match word.as_str() {
            "P" => *word = path(rng).into(),
            "S" => *word = rng.pick(&["/a/s-", "/a/s-", "/a/t-", "/b/t-", "/b/", "/a/k/s-", &lock, &deep]).into(),
            "V" => *word = rng.pick(&["-1", "-1", "0", "1", "2"]).into(),
            _ => {}
        }
    }
    request::parse(&words).expect("a request")
}

fn drawn(rng: &mut Rng) -> Act {
    use WatchTable::{Child, Data, Exist, Persistent, Recursive};
    let session = SESSIONS[rng.below(3) as usize];
    match rng.below(35) {
        0 | 1 => Act::Open(session),
        2 => Act::BeginExpiry(session),
        3 => Act::FinishExpiry(session),
        4 => Act::Drop(session),
        5 => Act::TakeOver(session),
        6..9 => {
            let mut watch =
                || ([Data, Exist, Child, Persistent, Recursive][rng.below(5) as usize], Text::new(path(rng)));
            Act::Reconnect(session, vec![watch(), watch(), watch()], rng.below(7) as i32 - 1)
        }
        9 => Act::Sweep(Text::new(path(rng))),
        _ => Act::Request(session, request(rng)),
    }
}

/// Any one thing.
pub fn act() -> impl Strategy<Value = Act> {
    any::<u64>().prop_map(|seed| drawn(&mut Rng::new(seed)))
}

/// What most sequences start with, so that they get somewhere.
pub fn opening() -> Vec<Act> {
    let create = |path: &str, mode| {
        let path = Text::new(path);
        let data = None;
        Act::Request(SESSIONS[0], Request::Write(Write::Create { path, data, mode }))
    };
    let mut acts = SESSIONS.map(Act::Open).to_vec();
    acts.push(create("/a", CreateMode::Persistent));
    acts.push(create("/b", CreateMode::Container));
    acts
}

#[test]
fn the_ids_in_the_paths_belong_to_the_sessions_that_take_part() {
    assert_eq!(SESSIONS, [who(1, 1), who(2, 1), who(3, 1)]);
    assert_eq!(Text::new(ID).who[0], who(2, 0));
    assert_eq!(Text::new(OTHER_ID).who[0], who(1, 0));
}
