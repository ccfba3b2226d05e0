//! Runs the cases of a store. The lines that all stores share are described in `README.md` of this folder.

use std::collections::BTreeMap;

use overtake_sim::names::{OwnerId, who};
use overtake_sim::stores::{Served, Service};

use super::language::{Case, Step};

/// How the cases of a store are written.
pub trait Dialect: Service {
    /// Reads a request of a client, which may have learnt of the store as it was once.
    fn request(&self, learnt: Option<&Self>, text: &str) -> Self::Request;
    /// The response to the request of that text.
    fn response(text: &str, response: Self::Response) -> String;
    /// Runs a line that only this store has, and logs what it shows.
    fn line(&mut self, step: &Step, log: &mut Vec<String>);
}

/// The client of that letter.
pub fn caller(client: &str) -> OwnerId {
    who(usize::from(client.as_bytes()[0] - b'A'), 0)
}

struct World<'a, S: Dialect> {
    store: S,
    learnt: BTreeMap<&'a str, S>,
    /// The calls that are on their way, by client.
    sent: BTreeMap<&'a str, (&'a str, Option<S::Progress>)>,
}

/// Runs a case and answers what was observed.
pub fn run<S: Dialect>(store: S, case: &Case) -> Vec<String> {
    let (mut world, mut log) = (World { store, learnt: BTreeMap::new(), sent: BTreeMap::new() }, Vec::new());
    for step in &case.steps {
        let store = &mut world.store;
        match step.text.split_once(' ').unwrap_or((&step.text, "")) {
            ("may", _) if store.inner().is_empty() => log.push("nothing".into()),
            ("may", _) => log.extend(store.inner().iter().map(|inner| store.describe(inner))),
            ("then", what) => {
                let inner = store.inner().into_iter().find(|inner| store.describe(inner).starts_with(what));
                store.take(&inner.unwrap_or_else(|| panic!("{}: this cannot happen now: {what}", case.id)));
            }
            (client, "learns") => drop(world.learnt.insert(client, store.clone())),
            (word, text) if word.starts_with(char::is_uppercase) => {
                let client = word.trim_end_matches('>').trim_end_matches("-lost");
                match world.call(client, text, word.ends_with('>') || text == "step") {
                    Ok(said) if step.setup && said != "no" && !said.starts_with("NOT_") => {}
                    failed if step.setup => panic!("{}, line {}: the set-up failed: {failed:?}", case.id, step.line),
                    Ok(_) if word.ends_with("-lost") => log.push(format!("{client}: (no answer)")),
                    Ok(said) | Err(said) => log.push(format!("{client}: {said}")),
                }
            }
            _ => store.line(step, &mut log),
        }
    }
    log
}

impl<'a, S: Dialect> World<'a, S> {
    /// Sends a call, or goes on with one. Answers the response, or why there is none.
    fn call(&mut self, client: &'a str, text: &'a str, one_step: bool) -> Result<String, String> {
        if !matches!(text, "step" | "finish") {
            self.sent.insert(client, (text, None));
        }
        let (text, progress) = self.sent.get_mut(client).expect("a call on its way");
        let request = self.store.request(self.learnt.get(client), text);
        loop {
            match self.store.serve(caller(client), &request, progress.as_ref()) {
                Served::Done(Ok(response)) => return Ok(S::response(text, response)),
                Served::Done(Err(error)) => return Err(error.to_string()),
                Served::Going(further) => *progress = Some(further),
                Served::Waits => return Err("waits".into()),
            }
            if one_step {
                return Err("goes on".into());
            }
        }
    }
}
