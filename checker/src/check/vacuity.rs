//! What makes a proof worth nothing: properties that were never put to the test, and faults that never struck.

use std::cell::LazyCell;

use overtake_sim::program::{NodeId, NodeKey, Outcome};
use overtake_sim::stores::Call;
use overtake_sim::world::looks::Named;
use overtake_sim::world::{Fault, Imagined, View, World};

use super::guarded;
use crate::property::{Guard, Kind, Property};
use crate::search::Seen;
use crate::search::space::WorldSpace;

/// The kinds of faults that the bounds allow and that never struck.
pub(crate) fn never_struck(world: &World, space: &WorldSpace<'_>) -> Vec<Fault> {
    // A session or a table that nobody uses may be hit unnoticed.
    let is_felt = |fault| match fault {
        Fault::Expiry | Fault::Disconnect => world.automaton().uses_zookeeper(),
        Fault::Eviction => nodes(world).flat_map(NodeKey::calls).any(|call| matches!(call.1, Call::HashTable(_))),
        _ => true,
    };
    let budget = world.setup().budget.iter();
    budget
        .filter(|(_, n)| *n > 0)
        .map(|(fault, _)| fault)
        .filter(|fault| !(space.has_struck(*fault) && is_felt(*fault)))
        .collect()
}

/// A sentence for each thing that never was, though the properties speak of it.
pub(crate) fn never_was(properties: &[Property], world: &World, seen: &Seen, space: &WorldSpace<'_>) -> Vec<String> {
    let missed = |(id, p): &(usize, &Property)| p.is_sometimes() && seen.reached >> id & 1 == 0;
    let missed: Vec<&str> = properties.iter().enumerate().filter(missed).map(|(_, p)| p.name).collect();
    let mut sentences = Vec::new();
    if !missed.is_empty() {
        sentences.push(format!("it never happened that {}", missed.join(", or that ")));
    }
    let (named, imagined) = (space.named(), LazyCell::new(|| Imagined::new(world)));
    for (id, property) in properties.iter().enumerate().filter(|(_, p)| !p.is_sometimes()) {
        if matches!(property.kind, Kind::AtRest(_)) && !space.has_rested() {
            let name = property.name;
            sentences.push(format!(
                "{name:?} was never put to the test: there is no state in which nothing can happen any more"
            ));
            continue;
        }
        if matches!(property.kind, Kind::AtMostNotified(_)) && !space.was_woken() {
            sentences.push(format!("{:?} was never put to the test: nobody was ever woken", property.name));
            continue;
        }
        if let Kind::Eventually(goal) = &property.kind
            && goal(&world.view(world.initial()))
        {
            sentences.push(format!("{:?} is so from the start: nothing has to happen for it", property.name));
            continue;
        }
        let asked: Vec<&Named> = named.iter().filter(|(asker, _)| *asker == id).map(|(_, named)| named).collect();
        sentences.extend(
            too_few(property, world)
                .or_else(|| untested(property, space.was_guard_met(id)))
                .or_else(|| too_few_carry(property, world))
                .or_else(|| missing(property, &asked, world))
                .or_else(|| property.unused_requirement(world))
                .or_else(|| unchanged(property, &asked, world))
                .or_else(|| unbreakable(property, world, &imagined)),
        );
    }
    sentences
}

/// The states that programs were seen in.
fn nodes(world: &World) -> impl Iterator<Item = &NodeKey> {
    (0..world.automaton().len() as NodeId).map(|id| world.automaton().node(id))
}

/// What clients never did, or were spared, though a proof would seem to cover it.
pub(crate) fn of_clients(world: &World) -> Option<String> {
    let failure = nodes(world).find_map(|node| match &node.outcome {
        Some(Outcome::Failed(why)) => Some(why),
        _ => None,
    });
    let gets_anywhere = |node: &NodeKey| node.outcome == Some(Outcome::Finished) || !node.marks.is_empty();
    if let Some(why) = failure.filter(|_| !nodes(world).any(gets_anywhere)) {
        return Some(format!("no program ever ends without an error ({why}): mend its cause"));
    }
    let setup = world.setup();
    setup.clients.iter().find_map(|client| {
        let name = &client.name;
        if let Some(mark) = client.hit_while.filter(|mark| !carries(world, client.program, &[mark])) {
            return Some(format!("faults hit {name} only under the mark {mark:?}, which it never carries: correct the name"));
        }
        let may_exit = setup.budget.crashes > 0 && client.victim && client.hit_while.is_none();
        (setup.programs[usize::from(client.program)].writes_after_its_end() && !may_exit).then(|| {
            format!(
                "a background task of {name} writes after the program has returned, when a real process may have exited: await or abort \
                 the task, or let .crashes(1) hit that client at any moment"
            )
        })
    })
}

/// Whether the program ever carried one of the marks.
fn carries(world: &World, program: u16, marks: &[&str]) -> bool {
    nodes(world).any(|node| node.program == program && marks.iter().any(|mark| node.mark(mark).is_some()))
}

/// Whether fewer clients ever carried the marks that guard the property than it takes to violate it.
fn too_few_carry(property: &Property, world: &World) -> Option<String> {
    let guard = property.guard.as_ref().filter(|guard| guard.at_least > 1 && property.even_without.is_empty())?;
    let carriers = world.setup().clients.iter().filter(|client| carries(world, client.program, guard.marks)).count();
    (carriers < guard.at_least).then(|| {
        format!(
            "{:?} speaks of {} clients, and only {carriers} ever carried the mark {:?} (if the others rightly never do, add .even_without(…))",
            property.name, guard.at_least, guard.marks.join(" or ")
        )
    })
}

/// Whether the property speaks of more clients than there are.
fn too_few(property: &Property, world: &World) -> Option<String> {
    let (least, clients) = (property.guard.as_ref()?.at_least, world.setup().clients.len());
    let told = || format!("{:?} speaks of {least} clients, and the world has {clients}", property.name);
    (clients < least).then(told)
}

/// Whether nobody ever carried a mark that guards the property.
fn untested(property: &Property, guard_met: bool) -> Option<String> {
    let guard = property.guard.as_ref().filter(|_| !guard_met)?;
    if guard.marks.iter().all(|mark| property.even_without.contains(mark)) {
        return None;
    }
    let marks: Vec<String> = guard.marks.iter().map(|mark| format!("{mark:?}")).collect();
    let marks = marks.join(" or ");
    Some(format!("{:?} was never put to the test: no client ever carried the mark {marks}", property.name))
}

/// Whether the property asks for something that was never there.
fn missing(property: &Property, asked: &[&Named], world: &World) -> Option<String> {
    let need_not_be = |name: &str| {
        // One of several marks that guard it will do.
        property.even_without.contains(&name)
            || property.guard.as_ref().is_some_and(|guard| guard.marks.contains(&name))
    };
    let is_missing = |named: &&Named| !need_not_be(&named.name()) && !world.ever_had(named);
    let mut missing: Vec<String> = asked.iter().copied().filter(is_missing).map(ToString::to_string).collect();
    // Threads ask in any order.
    missing.sort_unstable();
    let missing = missing.join(" and the ");
    (!missing.is_empty()).then(|| format!("{:?} asks for the {missing}, never there in any state", property.name))
}

/// Whether the property looks at data alone, and nobody ever changes it.
fn unchanged(property: &Property, asked: &[&Named], world: &World) -> Option<String> {
    if property.seen_to_fail || !property.even_without.is_empty() || asked.iter().any(|named| world.ever_changed(named))
    {
        return None;
    }
    let mut asked: Vec<String> = asked.iter().map(ToString::to_string).collect();
    asked.sort_unstable();
    let asked = asked.join(" and the ");
    (!asked.is_empty()).then(|| {
        format!(
            "{:?} looks at the {asked}, which no client ever changes (if a wrong program was seen to violate it, add .seen_to_fail())",
            property.name
        )
    })
}

/// States in which it is tried whether a property can fail.
const IMAGINED: usize = 20_000;

/// Whether the property holds whatever the clients do and the data is.
fn unbreakable(property: &Property, world: &World, imagined: &Imagined<'_>) -> Option<String> {
    if property.seen_to_fail || !property.even_without.is_empty() {
        return None;
    }
    let holds = |view: &View<'_>| match &property.kind {
        Kind::Always(check) | Kind::AtRest(check) => check(view).is_ok(),
        Kind::Eventually(goal) => goal(view),
        Kind::Sometimes(_) | Kind::AtMostNotified(_) => false,
    };
    let is_guarded = |view: &View<'_>| {
        let carries =
            |guard: &Guard| view.clients().filter(|c| guard.marks.iter().any(|mark| c.is_marked(mark))).count();
        property.guard.as_ref().is_some_and(|guard| carries(guard) < guard.at_least)
    };
    let fails = |view: &View<'_>| !is_guarded(view) && !holds(view);
    // States that never were may be such as no property expects: one that panics looks at them.
    let can_fail = |state: Vec<u32>| guarded(|| Ok(fails(&world.view(&state)))).unwrap_or(true);
    if imagined.clone().take(IMAGINED).any(can_fail) {
        return None;
    }
    Some(format!(
        "{:?} holds whatever clients do and data is, so it may misspell what it looks for (if a wrong program was seen to violate it, \
         add .seen_to_fail())",
        property.name
    ))
}
