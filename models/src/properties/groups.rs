//! Properties of groups, which are lists of keys stored under one key.

use std::collections::BTreeSet;

use overtake_platform::Refusal;
use overtake_recipes::Value;
use overtake_sim::names::{Data, Text};
use overtake_sim::stores::dht::metadata::payload;
use overtake_sim::stores::{HashTable, outside, redis};
use overtake_sim::world::View;

use super::{Property, Requirement};

const SOURCE: &str = "Distributed hash tables: groups of items";

/// The scenario's hash table.
///
/// # Panics
/// When it has none.
pub fn hash_table<'a>(view: &View<'a>) -> &'a HashTable {
    view.stores().dht.as_ref().expect("the world has a hash table")
}

/// The members of a group; empty if the group does not exist.
///
/// A group is a list in the hash table, a list, set, sorted set or hash in Redis, or a string in either: a JSON array,
/// or keys separated by commas or whitespace.
pub fn keys_of(view: &View<'_>, group: &str) -> Vec<String> {
    if let Some(value) = in_table(view, group) {
        return match payload(&value) {
            list @ Value::List(_) => list.strings(),
            Value::Text(text) => split(text),
            other => vec![other.to_string()],
        };
    }
    let text = |member: &Data| member.text().into_owned();
    match in_redis(view, group).map(|(_, value)| value) {
        Some(redis::Value::String(members)) => split(&members.text()),
        Some(redis::Value::List(members)) => members.iter().map(text).collect(),
        Some(redis::Value::Set(members)) => members.iter().map(text).collect(),
        Some(redis::Value::Sorted(members)) => members.iter().map(|(_, member)| text(member)).collect(),
        Some(redis::Value::Hash(fields)) => fields.keys().map(text).collect(),
        Some(redis::Value::Stream(_)) => {
            Refusal::unsupported(format!("the group {group} is a Redis stream"), "use a list or a set").raise()
        }
        None => Vec::new(),
    }
}

fn in_table(view: &View<'_>, key: &str) -> Option<Value> {
    let table = view.stores().dht.as_ref()?;
    let at_owner = table.value(key);
    if at_owner.is_some() || !view.world().automaton().has_machines() {
        return at_owner;
    }
    // A memcached client library chooses the node with its own hash function.
    let key = Text::new(key);
    table.items().find(|(_, item)| item.key == key).map(|(_, item)| outside(item.data.clone()))
}

/// The database and the value of a group.
fn in_redis<'a>(view: &View<'a>, group: &str) -> Option<(usize, &'a redis::Value)> {
    match view.redis_items(group)[..] {
        [] => None,
        [(database, item)] => Some((database, &item.value)),
        _ => {
            let evidence = format!("the group {group} exists in several Redis servers or databases");
            Refusal::unsupported(evidence, "give each group its own name").raise()
        }
    }
}

/// The keys in a JSON array of strings or numbers, or between commas and whitespace.
fn split(text: &str) -> Vec<String> {
    match serde_json::from_str::<Vec<serde_json::Value>>(text) {
        Ok(keys) => keys.iter().map(|key| key.as_str().map_or_else(|| key.to_string(), String::from)).collect(),
        Err(_) => text.replace(',', " ").split_whitespace().map(String::from).collect(),
    }
}

/// Every key that a client reports as added (mark `added`) is in the group exactly once.
pub fn what_was_added_is_there_once(group: &'static str) -> Property {
    Property::at_rest("what was added is in the group once", SOURCE, move |view| {
        let keys = keys_of(view, group);
        for client in view.clients() {
            let Some(key) = client.mark("added").flatten() else { continue };
            match keys.iter().filter(|k| **k == key.full()).count() {
                1 => {}
                0 => return Err(format!("{} has added {}, and it is not in {group}", client.name(), key.short())),
                n => {
                    return Err(format!("{} has added {}, and it is {n} times in {group}", client.name(), key.short()));
                }
            }
        }
        Ok(())
    })
    .seen_to_fail()
    .requires(Requirement::Keys)
}

/// Every key that is in the group at the start stays there.
pub fn nothing_leaves(group: &'static str, at_the_start: &'static [&'static str]) -> Property {
    Property::always("no key leaves the group", SOURCE, move |view| {
        let keys = keys_of(view, group);
        match at_the_start.iter().find(|key| !keys.iter().any(|k| k == *key)) {
            None => Ok(()),
            Some(key) => Err(format!("{key} is no longer in {group}, and nobody has removed it")),
        }
    })
    .seen_to_fail()
    .requires(Requirement::Keys)
}

/// Every key in the group refers to an existing item, in every state.
pub fn no_key_without_item(group: &'static str) -> Property {
    Property::always("no key of a group without an item", SOURCE, move |view| {
        // Items may be sharded over servers, but a reader stays in the group's database.
        let database = in_redis(view, group).map(|(database, _)| database);
        let is_in_redis = |key: &str| view.redis_items(key).iter().any(|(at, _)| database.is_none_or(|own| own == *at));
        let is_missing = |key: &String| in_table(view, key).is_none() && !is_in_redis(key);
        match keys_of(view, group).into_iter().find(is_missing) {
            None => Ok(()),
            Some(key) => Err(format!("{group} holds {}, and there is no such item", shown(&key))),
        }
    })
    .seen_to_fail()
    .requires(Requirement::Keys)
}

/// No client has read two groups that differ (marks `first` and `second`, each with the keys joined).
pub fn readers_see_groups_agree() -> Property {
    Property::always("no reader sees the groups disagree", SOURCE, |view| {
        for client in view.clients() {
            if let (Some(first), Some(second)) = (client.mark("first"), client.mark("second"))
                && first != second
            {
                let text = |mark: Option<Text>| mark.map_or(String::new(), |text| text.short());
                return Err(format!("{} has read [{}] and [{}]", client.name(), text(first), text(second)));
            }
        }
        Ok(())
    })
    .seen_to_fail()
    .where_marked(&["second"], 1)
}

/// The list that a client has read (the mark `read`, joined by commas) is a subsequence of this list.
pub fn reads_in_order(expected: &'static str) -> Property {
    Property::always("the group is read in its order", SOURCE, move |view| {
        let in_order = |read: &String| {
            let mut list = expected.split(',');
            read.split(',').filter(|entry| !entry.is_empty()).all(|entry| list.any(|e| e == entry))
        };
        match view.clients().find_map(|c| c.shown("read").filter(|read| !in_order(read))) {
            None => Ok(()),
            Some(read) => Err(format!("{read} was read, {expected} is the list")),
        }
    })
    .seen_to_fail()
    .where_marked(&["read"], 1)
}

/// A finished client has made one call for the group, and one for each node that owns any of its keys.
pub fn one_call_a_node(group: &'static str) -> Property {
    Property::always("calls are 1 + distinct owners", SOURCE, move |view| {
        let (table, ring) = (hash_table(view), hash_table(view).ring_version());
        let owners: BTreeSet<_> = keys_of(view, group).iter().map(|key| table.owner(ring, key)).collect();
        let expected = 1 + owners.len();
        match view.clients().find(|client| client.is_over() && table.calls(client.slot()) != expected) {
            None => Ok(()),
            Some(client) => {
                Err(format!("{} has made {} calls, not {expected}", client.name(), table.calls(client.slot())))
            }
        }
    })
    .seen_to_fail()
    .requires(Requirement::CallCounts)
}

/// Formats a key with abbreviated ids.
pub fn shown(key: &str) -> String {
    Text::new(key).short()
}

/// Formats a list of keys with abbreviated ids.
pub fn listed(keys: &[String]) -> String {
    let keys: Vec<_> = keys.iter().map(|key| shown(key)).collect();
    format!("[{}]", keys.join(", "))
}
