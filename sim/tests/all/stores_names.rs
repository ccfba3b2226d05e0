//! Renaming a store and then asking it is the same as asking it and then renaming: no name is forgotten, whatever a call has come to.

use super::conformance::language::words;
use super::{dht, documents_conformance, messages_conformance};
use overtake_recipes::client::stores::Texts;
use overtake_sim::names::{Id, OwnerId, Text, VisitIds, unique_id, who};
use overtake_sim::stores::{Call, Documents, HashTable, Queues, Served, Stores};
use overtake_sim::time::Rng;

/// In the languages of the conformance cases. `ID` is a unique id of one of two clients. Names have no order, so nothing is sorted by them.
const CALLS: &str = r#"
documents begin serialisable
documents begin read-committed
documents commit
documents insert c {a: "ID", l: ["ID"]}
documents insert c {a: "ID", n: 1}
documents find c {a: "ID"}
documents find c {a: {$ne: "ID"}}
documents lock c {l: "ID"}
documents update c {a: "ID"} {$set: {b: "ID"}, $inc: {n: 1}} upsert
documents update c {b: "ID"} {$push: {l: "ID"}}
documents update-many c {a: {$in: ["ID", "x"]}} {$addToSet: {l: "ID"}}
documents update-many c {} {$pull: {l: "ID"}}
documents replace c {a: "ID"} {b: "ID"} upsert
documents find-and-modify c {b: "ID"} {$set: {a: "ID"}} new upsert
documents find-and-delete c {a: "ID"}
documents delete-many c {b: "ID"}
table set ID "ID" 100
table add ID "ID"
table replace ID ["ID"]
table cas ID "ID" 2
table gets ID
table batch 1 ID ID other
table delete ID
table delete ID 1
table append ID "more"
table flush 1
queues send q "ID" 3 id=ID
queues send q "ID" 3 session=ID
queues receive q
queues try q
queues ack q 0 1
queues back q 0 1
queues accept q
queues in q ID 1
queues close q ID 1
"#;

fn call(rng: &mut Rng) -> Call {
    let lines: Vec<&str> = CALLS.trim().lines().collect();
    let (store, text) = lines[rng.below(lines.len() as u64) as usize].split_once(' ').expect("a store and its call");
    let mut parts = text.split("ID");
    let first = parts.next().unwrap_or_default().to_owned();
    let text = parts.fold(first, |text, part| text + &unique_id(who(rng.below(2) as usize, 0).into()) + part);
    match store {
        "documents" => {
            // Inside a transaction, or known when it is sent again, or neither.
            let before = ["t1 ", "#7 ", ""][rng.below(3) as usize];
            let request = documents_conformance::language::request(&format!("{before}{text}")).expect("a request");
            Call::Documents(request.map(&mut |text| Text::new(&text)))
        }
        "table" => {
            let words = words(&text).expect("words");
            Call::HashTable(dht::request(&HashTable::memcached(1), 0, &words))
        }
        _ => Call::Queues(messages_conformance::request(&words(&text).expect("words"))),
    }
}

fn stores(rng: &mut Rng) -> Stores {
    let mut documents = Documents::new();
    for set_up in [Documents::looks_first, Documents::with_replica] {
        documents = if rng.chance(0.3) { set_up(documents) } else { documents };
    }
    documents = if rng.chance(0.3) { documents.unique("c", &["n"]) } else { documents };
    Stores {
        documents: Some(documents),
        dht: Some(HashTable::memcached(1).counting_calls()),
        messages: Some(Queues::default()),
        ..Stores::default()
    }
}

/// With the names of the two clients exchanged.
fn exchanged<V: VisitIds + Clone>(value: &V) -> V {
    let exchange = |name: OwnerId| [(0, 1), (1, 0)].into_iter().find(|(from, _)| who(*from, 0) == name);
    let mut value = value.clone();
    value.names(&mut |name| {
        if let Id::Owner(name) = name
            && let Some((_, to)) = exchange(*name)
        {
            *name = who(to, 0);
        }
    });
    value
}

#[test]
fn names_are_exchanged_everywhere() {
    for seed in 0..3_000 {
        let mut rng = Rng::new(seed);
        let mut left = stores(&mut rng);
        let mut right = left.clone();
        for _ in 0..20 {
            let (caller, steps, mine) = (rng.below(2) as usize, 1 + rng.below(3), call(&mut rng));
            let (theirs, mut at) = (exchanged(&mine), (None, None));
            for _ in 0..steps {
                let here = left.serve(who(caller, 0), &mine, at.0.as_ref());
                let there = right.serve(who(1 - caller, 0), &theirs, at.1.as_ref());
                let renamed = match &here {
                    Served::Done(result) => Served::Done(result.as_ref().map(exchanged).map_err(|error| *error)),
                    Served::Going(progress) => Served::Going(exchanged(progress)),
                    Served::Waits => Served::Waits,
                };
                assert_eq!(renamed, there, "{seed}: {mine}");
                let (Served::Going(here), Served::Going(there)) = (here, there) else { break };
                at = (Some(here), Some(there));
            }
            let mut renamed = exchanged(&left);
            renamed.normalise();
            assert_eq!(renamed, right, "{seed}: {mine}");
        }
    }
}
