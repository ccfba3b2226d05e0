//! The conformance cases of the document store, and how they are written.

mod json;
pub mod language;

use overtake_sim::stores::{Documents, inside, outside};

use crate::conformance::check;
use crate::conformance::language::Step;
use crate::conformance::store::{Dialect, caller, run};

#[test]
fn every_case_is_observed_as_written() {
    check("documents_conformance", |case| run(Documents::new(), case));
}

impl Dialect for Documents {
    fn request(&self, _: Option<&Self>, text: &str) -> Self::Request {
        inside(language::request(text).expect(text))
    }

    fn response(_: &str, response: Self::Response) -> String {
        outside(response).to_string()
    }

    fn line(&mut self, step: &Step, log: &mut Vec<String>) {
        let words: Vec<&'static str> = step.text.clone().leak().split(' ').collect();
        match words[..] {
            ["store", "with", collection, ..] => {
                *self = self.clone().with(collection, json::value(&words[3..].join(" ")).expect(&step.text).0);
            }
            ["store", "unique", collection, ..] => *self = self.clone().unique(collection, &words[3..]),
            ["store", "looks-first"] => *self = self.clone().looks_first(),
            ["store", "replica"] => *self = self.clone().with_replica(),
            ["store", "majority"] => *self = self.clone().majority(),
            ["died", client] => self.died(caller(client)),
            [verb @ ("show" | "show-replica"), collection] => {
                let all = if verb == "show" { self.all(collection) } else { self.at_replica(collection) };
                let all: Vec<_> = all.iter().map(ToString::to_string).collect();
                log.push(format!("{collection}: {}", if all.is_empty() { "empty".into() } else { all.join(" ") }));
            }
            _ => panic!("unknown line: {}", step.text),
        }
    }
}
