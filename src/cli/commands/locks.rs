//! Which expiring keys are locks. Clients rightly share other ones, such as a cached value or a rate limiter's counter.

use std::sync::Arc;

use overtake_checker::Property;
use overtake_checker::property::{Kind, Requirement};
use overtake_models::properties::nobody_takes_anothers_key;
use overtake_recipes::client::stores::dht::Request;
use overtake_sim::names::Data;
use overtake_sim::program::NodeId;
use overtake_sim::stores::Call;
use overtake_sim::stores::redis::{Ask, Seized};
use overtake_sim::world::View;

/// `nobody_takes_anothers_key` for the keys that a client has tried to acquire.
pub fn nobody_takes_anothers_lock() -> Property {
    let mut property = nobody_takes_anothers_key();
    let Kind::Always(check) = property.kind.clone() else { unreachable!("it is an invariant") };
    property.kind = Kind::Always(Arc::new(move |view| {
        let violation = check(view).err().filter(|_| seized(view).is_some_and(|seized| is_lock(view, seized)));
        violation.map_or(Ok(()), |why| Err(format!("{why}; if that is no lock, use `--without keys`")))
    }));
    property.requires(Requirement::ExpiringKeys)
}

fn seized<'a>(view: &View<'a>) -> Option<&'a Seized> {
    let stores = view.stores();
    stores.redis.iter().find_map(|redis| redis.seized()).or_else(|| stores.dht.as_ref()?.seized())
}

/// The holder's own request is among the known ones, because it has led to this state.
fn is_lock(view: &View<'_>, seized: &Seized) -> bool {
    let automaton = view.world().automaton();
    let mut calls = (0..automaton.len() as NodeId).flat_map(|node| automaton.node(node).calls());
    calls.any(|(_, call, _)| match call {
        Call::Redis(request) => matches!(&request.ask, Ask::Commands(all) if all.iter().any(|it| acquires(it, seized))),
        Call::HashTable(Request::Put(_, key, ..)) => Data::from(key.to_bytes()) == seized.key,
        _ => false,
    })
}

fn acquires(command: &[Data], seized: &Seized) -> bool {
    let is = |word: &Data, name: &str| word.text().eq_ignore_ascii_case(name);
    let [name, arguments @ ..] = command else { return false };
    // A script may acquire a lock, but one that only renews a TTL is more likely a rate limiter.
    let is_script = (is(name, "EVAL") || is(name, "EVALSHA")) && seized.how != "renewed";
    let is_conditional = is(name, "SETNX") || is(name, "SET") && arguments.iter().skip(2).any(|word| is(word, "NX"));
    is_script && arguments.contains(&seized.key) || is_conditional && arguments.first() == Some(&seized.key)
}
