//! The conformance cases of the queues.

use super::conformance::check;
use super::conformance::language::{Step, words};
use super::conformance::store::{Dialect, caller, run};
use overtake_recipes::client::stores::messages::{Sending, Session, Settle};
use overtake_sim::names::Text;
use overtake_sim::stores::messages::{Request, Response};
use overtake_sim::stores::{Queues, Served, Service, StoredValue, outside};

fn queue(name: &str) -> &'static str {
    ["q", "r", "no"].into_iter().find(|queue| *queue == name).unwrap_or_else(|| panic!("no queue is called {name}"))
}

/// `send Q "body" PRIORITY [session=NAME] [id=ID] [later]`, `receive Q`, `try Q`, `deferred Q NUMBER`, `ack Q NUMBER RECEIPT` (and
/// `back`, `defer`, `dead`, `renew`), `accept Q`, `in Q SESSION RECEIPT`, `close Q SESSION RECEIPT`.
pub fn request(words: &[String]) -> Request {
    let number = |at: usize| words[at].parse().expect("a number");
    let queue = queue(&words[1]);
    let settle = |how| Request::Settle(queue, number(2), number(3), how);
    let session = || Session { name: Text::new(&words[2]), receipt: number(3) };
    match words[0].as_str() {
        "send" => {
            let body = words[2].strip_prefix('"').expect("a body in quotes");
            let mut how = Sending::from(words[3].parse::<u8>().expect("a priority"));
            for word in &words[4..] {
                match word.split_once('=') {
                    Some(("session", name)) => how.session = Some(Text::new(name)),
                    Some(("id", id)) => how.id = Some(Text::new(id)),
                    _ => how.scheduled = word == "later",
                }
            }
            Request::Send(queue, StoredValue::Text(Text::new(body)), how)
        }
        "receive" => Request::Receive(queue),
        "try" => Request::TryReceive(queue),
        "deferred" => Request::ReceiveDeferred(queue, number(2)),
        "ack" => settle(Settle::Acknowledge),
        "back" => settle(Settle::GiveBack),
        "defer" => settle(Settle::Defer),
        "dead" => settle(Settle::DeadLetter),
        "renew" => settle(Settle::Renew),
        "accept" => Request::AcceptSession(queue),
        "in" => Request::ReceiveIn(queue, session()),
        "close" => Request::CloseSession(queue, session()),
        other => panic!("unknown request: {other}"),
    }
}

impl Dialect for Queues {
    fn request(&self, _: Option<&Self>, text: &str) -> Request {
        request(&words(text).expect(text))
    }

    fn response(_: &str, response: Response) -> String {
        outside(response).to_string()
    }

    fn line(&mut self, Step { words, .. }: &Step, log: &mut Vec<String>) {
        match words[0].as_str() {
            "died" => self.died(caller(&words[1])),
            "most" => *self = self.clone().most_deliveries(queue(&words[1]), words[2].parse().expect("a number")),
            "show" => {
                let queue = queue(&words[1]);
                let ready: Vec<_> = self.ready(queue).iter().map(|message| message.id).collect();
                let out = self.unacknowledged(queue).map(|message| message.id).filter(|id| !ready.contains(id));
                let out: Vec<_> = out.collect();
                let dead: Vec<_> = self.dead_letters(queue).map(|message| message.id).collect();
                let dead = if dead.is_empty() { String::new() } else { format!(", dead {dead:?}") };
                log.push(format!("{queue}: sent {}, ready {ready:?}, out {out:?}{dead}", self.sent(queue)))
            }
            other => panic!("unknown line: {other}"),
        }
    }
}

#[test]
fn every_case_is_observed_as_written() {
    check("messages", |case| run(Queues::default(), case));
}

#[test]
fn initial_messages_are_as_if_sent() {
    let mut sent = Queues::default();
    for (body, priority) in [("x", 3), ("y", 4)] {
        let served = sent.serve(0, &Request::Send("q", StoredValue::Text(Text::new(body)), priority.into()), None);
        assert_eq!(served, Served::Done(Ok(Response::Done)));
    }
    assert_eq!(Queues::default().with("q", "x", 3).with("q", "y", 4), sent);
}
