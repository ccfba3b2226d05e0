//! The final state of a run: each client's belief, and the fact that supports or contradicts it.

use std::collections::BTreeSet;

use overtake_sim::names::{Text, slot_of};
use overtake_sim::program::Outcome;
use overtake_sim::world::{ClientView, View, World};

use super::changes::{blocked_on, describe_mark, node_exists, owner_name};
use super::moment::{Moment, named};

/// The steps that have led to the end.
struct History<'a>(&'a [Moment<'a>]);

impl History<'_> {
    /// The last step that changed the value of `what`.
    fn changed<T: PartialEq>(&self, what: impl Fn(&View<'_>) -> T) -> Option<usize> {
        self.0.iter().rfind(|moment| what(&moment.before) != what(&moment.after)).map(|moment| moment.number)
    }

    /// The last step that has created or deleted the node.
    fn of_node(&self, path: &str) -> Option<usize> {
        self.changed(|view| node_exists(view, path))
    }
}

fn since(step: Option<usize>) -> String {
    step.map_or("since the start".into(), |step| format!("since step {step}"))
}

/// Describes the final state, one fact at a time.
pub(super) fn standing(world: &World, moments: &[Moment<'_>]) -> Vec<String> {
    let history = History(moments);
    let end = moments.last().map_or_else(|| world.view(world.initial()), |moment| moment.after);
    let mut facts = Vec::new();
    let mut told = BTreeSet::new();
    for client in end.clients() {
        facts.extend(beliefs(&client, &end, &history, &mut told));
        facts.extend(waits(&client, &end, &history, &mut told));
        facts.extend(ends(&client, &history));
    }
    facts.extend(super::changes::blocked(&end));
    facts.extend(remaining_nodes(&end, &history, &told));
    facts.extend(kept_watches(&end));
    let ([data, _], is_partial) = end.servers().differences(world.view(world.initial()).servers());
    facts.extend(data.contents().into_iter().map(|(name, what)| format!("`{name}` is {what}")));
    facts.extend(is_partial.then(|| "the rest of the data is as it was at the start, or gone".into()));
    facts
}

/// The watches that ZooKeeper still keeps for clients that have ended or crashed.
fn kept_watches(end: &View<'_>) -> Vec<String> {
    let whose = |who| end.clients().nth(slot_of(who)).filter(|c| c.is_crashed() || c.is_over());
    let told = end.zookeeper().watches().filter_map(|(who, _, path)| {
        let name = named(whose(who)?.name());
        Some(format!("ZooKeeper still keeps a watch of {name} on {}", path.short()))
    });
    let mut told: Vec<String> = told.collect();
    told.sort();
    told
}

/// Describes the client's marks, each with the actual state of the node that it names.
fn beliefs(client: &ClientView<'_>, end: &View<'_>, history: &History<'_>, told: &mut BTreeSet<String>) -> Vec<String> {
    let fact = |mark: &'static str| {
        let when = since(history.changed(|view| view.client(client.slot()).mark(mark)));
        let mut fact = format!("{} {}, {when}", named(client.name()), describe_mark(client, mark));
        if let Some(path) = client.mark(mark).flatten()
            && path.short().starts_with('/')
        {
            fact += &format!("; {}", node(client, path, end, history));
            told.insert(path.short());
        }
        fact
    };
    client.marks().filter(|mark| *mark != "wants").map(fact).collect()
}

/// Describes whether the node that a mark names exists and belongs to the client.
fn node(client: &ClientView<'_>, path: Text, end: &View<'_>, history: &History<'_>) -> String {
    let name = path.short();
    if end.zookeeper().node(path).is_none() {
        return match history.of_node(&name) {
            Some(step) => format!("however, {name} has been gone since step {step}"),
            None => format!("however, there is no {name} and there never was"),
        };
    }
    let made = since(history.of_node(&name));
    match end.zookeeper().owner(path) {
        Some(owner) if slot_of(owner) != client.slot() => {
            format!("however, {name} is a node of {}, {made}", owner_name(end, owner))
        }
        Some(owner) if client.sessions().all(|session| session != owner) => {
            format!("however, {name} belongs to an earlier session")
        }
        _ => format!("{name} exists, {made}"),
    }
}

/// Describes the client's pending watches and calls, with the state of each watched node.
fn waits(client: &ClientView<'_>, end: &View<'_>, history: &History<'_>, told: &mut BTreeSet<String>) -> Vec<String> {
    let paths = blocked_on(client);
    if !client.has_started() {
        return vec![format!("{} has not started", named(client.name()))];
    }
    if client.waits_for().is_empty() && !client.is_over() && !client.is_crashed() {
        return vec![format!("{} waits for something that never happens", named(client.name()))];
    }
    let when = since(history.changed(|view| blocked_on(&view.client(client.slot()))));
    let is_own = |path: &str| {
        end.zookeeper().nodes().any(|(it, stat)| it.short() == path && stat.owner.map(slot_of) == Some(client.slot()))
    };
    let fact = |path: String| {
        let watched = end.zookeeper().watches().any(|(who, _, p)| slot_of(who) == client.slot() && p.short() == path);
        let so = match (node_exists(end, &path), history.of_node(&path), watched) {
            (true, _, true) if is_own(&path) => "that node is its own, so it waits for itself".into(),
            (true, _, true) => format!("{path} is still there"),
            (true, _, false) => format!("however, {path} is still there and ZooKeeper keeps no watch on it"),
            (false, Some(step), _) => format!("however, {path} has been gone since step {step}"),
            (false, None, _) => format!("however, there is no {path}"),
        };
        told.insert(path.clone());
        format!("{} waits for an event on {path}, {when}; {so}", named(client.name()))
    };
    let calls = client
        .unanswered()
        .filter(|_| client.outcome().is_none())
        .map(|call| format!("{} waits for the reply to {call}", named(client.name())));
    paths.into_iter().map(fact).chain(calls).collect()
}

fn ends(client: &ClientView<'_>, history: &History<'_>) -> Option<String> {
    let ended = |client: ClientView<'_>| (client.outcome().cloned(), client.is_crashed());
    let (name, when) = (named(client.name()), since(history.changed(|view| ended(view.client(client.slot())))));
    if client.is_crashed() {
        return Some(format!("the process of {name} is dead, {when}"));
    }
    match client.outcome()? {
        Outcome::Finished => Some(format!("{name} is done, {when}")),
        Outcome::Failed(why) => Some(format!("{name} has ended with the error {why}, {when}")),
        Outcome::Panicked(why) => Some(format!("{name} has panicked ({why}), {when}")),
    }
}

/// The nodes that were created during the run, still exist, and have not been mentioned.
fn remaining_nodes(end: &View<'_>, history: &History<'_>, told: &BTreeSet<String>) -> Vec<String> {
    let new = |path: &String| history.of_node(path).is_some() && !told.contains(path);
    let nodes = end.zookeeper().nodes().map(|(path, stat)| (path.short(), stat.owner));
    let mut left: Vec<String> = nodes
        .filter(|(path, _)| new(path))
        .map(|(path, owner)| {
            let whose = owner.map_or(String::new(), |owner| format!(", a node of {}", owner_name(end, owner)));
            format!("{path}{whose}, exists {}", since(history.of_node(&path)))
        })
        .collect();
    left.sort();
    left
}
