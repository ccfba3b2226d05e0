//! The conformance cases of the hash table, and what a case cannot say.

use std::time::Duration;

use overtake_recipes::client::stores::dht::{Expiration, Node, Request, Response, Updated, Version};
use overtake_recipes::client::stores::{StoreError, Value};
use overtake_sim::names::{Text, who};
use overtake_sim::stores::dht::{Inner, exptime, ring};
use overtake_sim::stores::{HashTable, Served, Service};

use crate::conformance::check;
use crate::conformance::language::{Step, words};
use crate::conformance::store::{Dialect, run};

/// A moment of Unix time.
const NOW: i64 = 1_700_000_000;

fn read_table(words: &[String]) -> HashTable {
    let nodes = words[1].parse().expect("a number of nodes");
    let mut table = match words[0].as_str() {
        "seed" => HashTable::seed(nodes),
        "memcached" => HashTable::memcached(nodes),
        other => panic!("unknown table: {other}"),
    };
    let mut rest = words[2..].iter().map(String::as_str);
    while let Some(word) = rest.next() {
        table = match word {
            "rehashing" => table.rehashing(),
            "counting" => table.counting_calls(),
            "place" => {
                let prefix = rest.next().expect("a prefix");
                let node: u8 = rest.next().expect("a node").parse().expect("a node");
                table.placed(prefix, node - 1)
            }
            other => panic!("unknown switch: {other}"),
        };
    }
    table
}

fn data(word: &str) -> Value {
    if let Some(text) = word.strip_prefix('"') {
        return text.into();
    }
    if let Some(list) = word.strip_prefix('[').and_then(|list| list.strip_suffix(']')) {
        return list.split(',').filter(|element| !element.is_empty()).collect::<Vec<_>>().into();
    }
    word.parse::<i64>().expect("a number, [a,b] or \"text\"").into()
}

fn until(word: Option<&String>) -> Expiration {
    let Some(word) = word else { return Expiration::Never };
    let seconds = match word.strip_prefix("now+") {
        Some(span) => NOW + span.parse::<i64>().expect("seconds"),
        None => word.parse().expect("seconds"),
    };
    exptime(seconds, NOW)
}

#[test]
fn every_case_is_observed_as_written() {
    check("dht/cases", |case| run(HashTable::memcached(1), case));
}

impl Dialect for HashTable {
    fn request(&self, learnt: Option<&Self>, text: &str) -> Self::Request {
        let ring = learnt.map_or(ring::of(self.nodes().len() as u8), Self::ring_version);
        request(self, ring, &words(text).expect(text))
    }

    fn response(text: &str, response: Self::Response) -> String {
        said(&words(text).expect(text)[0], &response)
    }

    fn line(&mut self, Step { words, .. }: &Step, log: &mut Vec<String>) {
        match words[0].as_str() {
            "table" => *self = read_table(&words[1..]),
            "wait" => {
                let seconds = Duration::from_secs(words[1].parse().expect("seconds"));
                for (node, item) in self.clone().items() {
                    if matches!(item.until, Expiration::After(life) if life <= seconds) {
                        self.take(&Inner::Expires(node, item.key));
                    }
                }
            }
            "show" if self.items().count() == 0 => log.push("no items".into()),
            "show" => log.extend(self.items().map(|(node, item)| {
                let at = if self.nodes().len() > 1 { format!(" at node {}", node.0 + 1) } else { String::new() };
                format!("{} = {} ({}){}{at}", item.key, item.data, item.version, item.until)
            })),
            "calls" => {
                let slot = usize::from(words[1].as_bytes()[0] - b'A');
                log.push(format!("{} has made {} calls", words[1], self.calls(slot)));
            }
            other => panic!("unknown line: {other}"),
        }
    }
}

/// A request of a client that knows that ring.
pub fn request(table: &HashTable, ring: u16, words: &[String]) -> Request<Text> {
    let word = |at: usize| words[at].as_str();
    let version = |at: usize| Version(word(at).parse().expect("a version"));
    let node = || Node(word(1).parse::<u8>().expect("a node") - 1);
    let value = || overtake_sim::stores::inside(data(word(2)));
    if word(0) == "batch" {
        return Request::GetMany(node(), words[2..].iter().map(|key| Text::new(key)).collect());
    }
    if word(0) == "flush" {
        return Request::Flush(node());
    }
    let (owner, key) = (table.owner(ring, word(1)), Text::new(word(1)));
    match word(0) {
        "set" => Request::Set(owner, key, value(), until(words.get(3))),
        "add" => Request::Put(owner, key, value(), until(words.get(3))),
        "replace" => Request::Replace(owner, key, value(), until(words.get(3))),
        "cas" => {
            let expiration = words.get(4).map(|_| until(words.get(4)));
            Request::Update(owner, key, value(), version(3), expiration)
        }
        "get" | "gets" => Request::Get(owner, key),
        "gat" => Request::GetAndTouch(owner, key, until(words.get(2))),
        "delete" if words.len() > 2 => Request::DelIf(owner, key, version(2)),
        "delete" => Request::Del(owner, key),
        "touch" => Request::Touch(owner, key, until(words.get(2))),
        "incr" => Request::Increment(owner, key, word(2).parse().expect("a number")),
        "append" => Request::Append(owner, key, value()),
        "prepend" => Request::Prepend(owner, key, value()),
        other => panic!("unknown verb: {other}"),
    }
}

/// An answer in memcached's words.
fn said(verb: &str, response: &Response<Text>) -> String {
    let words = match verb {
        "set" | "add" | "replace" | "append" | "prepend" => ["STORED", "NOT_STORED"],
        "delete" => ["DELETED", "NOT_FOUND"],
        _ => ["TOUCHED", "NOT_FOUND"],
    };
    match response {
        Response::Done if verb == "set" => words[0].to_owned(),
        Response::Done => "done".to_owned(),
        Response::Was(was) => words[usize::from(!was)].to_owned(),
        Response::Updated(Updated::Stored) => "STORED".to_owned(),
        Response::Updated(Updated::Moved) => "EXISTS".to_owned(),
        Response::Updated(Updated::Absent) => "NOT_FOUND".to_owned(),
        Response::Number(None) => "NOT_FOUND".to_owned(),
        Response::Number(Some(number)) => number.to_string(),
        Response::Item(None) => "nothing".to_owned(),
        Response::Item(Some(item)) if verb == "get" => item.data.to_string(),
        Response::Item(Some(item)) => format!("{} ({})", item.data, item.version.0),
        Response::Items(items) if items.is_empty() => "no items".to_owned(),
        Response::Items(items) => {
            let item = items.iter().map(|item| {
                item.as_ref().map_or("nothing".to_owned(), |item| format!("{} ({})", item.data, item.version.0))
            });
            item.collect::<Vec<_>>().join(", ")
        }
    }
}

/// M31: a batch is a series of look-ups.
#[test]
fn anything_may_happen_between_two_keys_of_a_batch() {
    let batch = Request::GetMany(Node(0), vec![Text::new("a"), Text::new("b")]);
    let mut table = HashTable::seed(1).with("a", 1).with("b", 1);
    let Served::Going(progress) = table.serve(who(0, 0), &batch, None) else { panic!("it is done at once") };
    for key in ["a", "b"] {
        table.take(&Inner::IsEvicted(Node(0), Text::new(key)));
    }
    let Served::Done(Ok(Response::Items(items))) = table.serve(who(0, 0), &batch, Some(&progress)) else {
        panic!("it is not done")
    };
    assert_eq!(items.iter().map(Option::is_some).collect::<Vec<_>>(), [true, false]);
}

/// A node that is lost in the middle of a batch does not answer.
#[test]
fn a_lost_node_does_not_finish_a_batch() {
    let node = Node(0);
    let batch = Request::GetMany(node, vec![Text::new("a"), Text::new("b")]);
    let mut table = HashTable::seed(1);
    let Served::Going(progress) = table.serve(who(0, 0), &batch, None) else { panic!("it is done at once") };
    table.take(&Inner::IsLost(node));
    let unavailable = Served::Done(Err(StoreError::Unavailable));
    assert_eq!(table.serve(who(0, 0), &batch, Some(&progress)), unavailable);
}

/// Memcached counts on to 2^64; what it would answer has no place in a value.
#[test]
#[should_panic(expected = "make a number of more than 63 bits")]
fn a_counter_that_outgrows_a_value_is_refused_with_a_sentence() {
    let more = Request::Increment(Node(0), Text::new("k"), 1);
    let _ = HashTable::memcached(1).with("k", i64::MAX).serve(who(0, 0), &more, None);
}
