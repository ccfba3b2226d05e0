//! Randomised states, which need not be reachable, for detecting vacuous properties.
//!
//! A property that holds in all of them probably reads nothing that can violate it. It may misspell a name, or compare
//! with a value that never occurs.

use overtake_recipes::client::stores::Field;

use super::state::{Row, new_row};
use super::{CRASHED, World};
use crate::stores::StoredValue as Value;
use crate::time::rng::Rng;

/// An iterator over randomised states. Each combines clients and servers from different visited states, and mutates the
/// data.
///
/// ```
/// # use overtake_sim::world::{Imagined, World};
/// # fn example(world: &World, can_fail: impl Fn(&[u32]) -> bool) -> bool {
/// Imagined::new(world).take(1000).any(|state| can_fail(&state))
/// # }
/// ```
#[derive(Clone, Debug)]
pub struct Imagined<'w> {
    world: &'w World,
    /// For each slot, the visited states of its client.
    clients: Vec<Vec<u32>>,
    services: u64,
    /// A sample of the values that the stores have held.
    values: Vec<Value>,
    /// The fields with the same value everywhere. They are not mutated, because a property that only they could violate
    /// reads a field that no client writes.
    same: Vec<Field>,
    rng: Rng,
}

impl<'w> Imagined<'w> {
    /// Creates the iterator from the values that a search has visited. The sequence is deterministic.
    pub fn new(world: &'w World) -> Self {
        let known = 0..world.clients.len() as u32;
        let node = |client: u32| world.clients.get(client).node;
        let is_like = |client: u32, first: u32| {
            let program = |client| {
                let key = world.automaton.state(node(client));
                (key.program, key.slot)
            };
            node(client) == CRASHED || program(client) == program(first)
        };
        let clients = world.initial.clients(world.client_count()).iter();
        let clients = clients.map(|&first| known.clone().filter(|&c| is_like(c, first)).collect());
        let (clients, services) = (clients.collect(), world.services.len() as u64);
        let mut values = vec![Value::Int(-1), Value::Int(0), Value::Int(1000)];
        let mut rng = Rng::new(0);
        for _ in 0..if world.setup.has_stores() { 100 } else { 0 } {
            let mut stores = world.services.get(rng.below(services) as u32).stores.clone();
            stores.retain(&mut |value| {
                parts(value, &mut values);
                true
            });
        }
        Self { world, clients, services, values, same: same_fields(world), rng }
    }
}

fn same_fields(world: &World) -> Vec<Field> {
    fn look(value: &Value, seen: &mut Vec<(Field, Option<Value>)>) {
        let Value::Doc(fields) = value else { return };
        for (name, value) in fields.iter() {
            look(value, seen);
            match seen.iter_mut().find(|(other, _)| other == name) {
                Some((_, same)) if same.as_ref().is_some_and(|same| same != value) => *same = None,
                Some(_) => {}
                None => seen.push((name.clone(), Some(value.clone()))),
            }
        }
    }
    let mut seen = Vec::new();
    for number in (0..world.services.len() as u32).filter(|_| world.setup.has_stores()) {
        world.services.get(number).stores.clone().retain(&mut |value| {
            look(value, &mut seen);
            true
        });
    }
    seen.into_iter().filter_map(|(name, same)| same.map(|_| name)).collect()
}

/// Adds the value and its parts to `known`, without duplicates.
fn parts(value: &Value, known: &mut Vec<Value>) {
    match value {
        Value::List(list) => list.iter().for_each(|value| parts(value, known)),
        Value::Doc(fields) => fields.iter().for_each(|(_, value)| parts(value, known)),
        _ => {}
    }
    if !known.contains(value) {
        known.push(value.clone());
    }
}

impl Iterator for Imagined<'_> {
    type Item = Vec<u32>;

    fn next(&mut self) -> Option<Vec<u32>> {
        let Self { world, clients, services, values, same, rng } = self;
        let mut drawn = rng.below(*services) as u32;
        if world.setup.has_stores() && rng.chance(0.75) {
            let mut changed = world.services.get(drawn).clone();
            changed.stores.retain(&mut |value| {
                *value = changed_some(std::mem::take(value), values, same, rng);
                !rng.chance(0.1)
            });
            changed.stores.iter_mut().for_each(|server| server.shuffle(rng));
            let known = world.services.len() as u32;
            drawn = world.services.intern(changed);
            world.imagined_services.lock().expect("imagined services").extend((drawn >= known).then_some(drawn));
        }
        let clients: Vec<_> = clients.iter().map(|like| like[rng.below(like.len() as u64) as usize]).collect();
        let clock = world.timekeeping.as_ref().map(|it| rng.below(it.clocks.len() as u64) as u32);
        Some(new_row(world.initial.budget(), drawn, &clients, clock))
    }
}

/// Replaces some parts of a value and removes others. A document keeps its `_id`.
fn changed_some(value: Value, others: &[Value], same: &[Field], rng: &mut Rng) -> Value {
    let other = |rng: &mut Rng| others[rng.below(others.len() as u64) as usize].clone();
    match value {
        Value::List(_) if rng.chance(0.1) => Value::List(Vec::new()),
        Value::List(list) => {
            let mut list: Vec<Value> = list.into_iter().map(|value| changed_some(value, others, same, rng)).collect();
            // The new element is not mutated, because nested lists could then grow without bound.
            if rng.chance(0.25) {
                list.push(other(rng));
            }
            Value::List(list)
        }
        Value::Doc(fields) => {
            let mut change = |(name, value): (Field, _)| match &*name {
                "_id" => Some((name, value)),
                _ if same.contains(&name) => Some((name, value)),
                _ if rng.chance(0.1) => None,
                _ => Some((name, changed_some(value, others, same, rng))),
            };
            Value::Doc(fields.into_iter().filter_map(&mut change).collect())
        }
        Value::Int(number) if rng.chance(0.25) => Value::Int(number + 1),
        value if rng.chance(0.5) => value,
        _ => other(rng),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lists_of_lists_do_not_grow_without_end() {
        let lists = Value::List(vec![Value::List(Vec::new()); 20]);
        let (others, mut rng) = ([lists.clone()], Rng::new(0));
        for _ in 0..1000 {
            let Value::List(changed) = changed_some(lists.clone(), &others, &[], &mut rng) else {
                panic!("still a list")
            };
            assert!(changed.len() <= 21, "{} parts", changed.len());
        }
    }
}
