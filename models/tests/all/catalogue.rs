//! The catalogue keeps its form: names, descriptions, sources, repairs.

use std::collections::{BTreeSet, HashSet};

use overtake_models::properties::*;
use overtake_models::{Expected, all as scenarios, scenario};
use overtake_recipes::{CreateMode, Environment, ZooKeeper};
use overtake_sim::program::Context;

#[test]
fn scenarios_are_told_apart_and_say_what_they_are() {
    let mut names = HashSet::new();
    for scenario in scenarios() {
        let name = scenario.name().to_owned();
        assert!(!name.contains(['|', '\n']), "{name:?} cannot stand in the manifest");
        assert!(!scenario.description().is_empty(), "{name:?} says what happens in it: .about(…)");
        assert!(!scenario.link().is_empty(), "{name:?} says where it comes from: .source(…)");
        assert!(scenario.all_properties().iter().any(|p| p.is_sometimes()), "{name:?} says what must be reached");
        assert!(names.insert(name.clone()), "{name:?} is there twice");
    }
}

#[test]
fn a_scenario_that_must_break_names_a_repair_that_must_hold() {
    let all = scenarios();
    let mut wrong = Vec::new();
    for scenario in &all {
        let Expected::Falsified(property) = scenario.expected() else {
            continue;
        };
        let name = scenario.name();
        if !scenario.all_properties().iter().any(|p| p.name == *property && !p.is_sometimes()) {
            wrong.push(format!("{name:?} is expected to violate {property:?}, which it does not have"));
        }
        let Some(repair) = scenario.repair() else {
            wrong.push(format!("{name:?} names no repair: .fixed_by(…)"));
            continue;
        };
        let Some(repaired) = all.iter().find(|s| s.name() == repair) else {
            wrong.push(format!("{name:?} is repaired by {repair:?}, which does not exist"));
            continue;
        };
        if *repaired.expected() != Expected::Proved {
            wrong.push(format!("{repair:?} repairs {name:?}, so it must hold"));
        }
        if !repaired.all_properties().iter().any(|p| p.name == *property) {
            wrong.push(format!("{repair:?} repairs {name:?}, but does not look at {property:?}"));
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

/// Clients that carry these marks one after another, each with a value, and break what no scenario is there to break.
fn rarely_broken() -> [(Property, &'static [(&'static str, &'static str)]); 4] {
    [
        (failed_calls_are_never_granted(), &[("gave up", ""), ("holds", "")]),
        (at_most_one_leader(), &[("leads", "own node")]),
        (no_orphan_node("/lock"), &[("left", "own node")]),
        (display_belongs_to_the_last_input(), &[("typed", "cars"), ("shown", "car")]),
    ]
}

/// A property that is said to have been seen to fail is one that a program breaks.
#[test]
fn what_is_said_to_fail_does() {
    let all = scenarios();
    let mut seen: HashSet<&str> = HashSet::from(["no program panics"]);
    seen.extend(all.iter().filter_map(|scenario| match scenario.expected() {
        Expected::Falsified(property) => Some(*property),
        _ => None,
    }));
    for (property, marks) in rarely_broken() {
        let name = property.name;
        let wrong = scenario(name).node("/lock").property(property).clients(2, move |ctx: Context| async move {
            for (mark, value) in marks {
                let node = ctx.zookeeper().create("/lock/n-", b"", CreateMode::PersistentSequential).await;
                ctx.mark_with(mark, if *value == "own node" { node.as_deref().expect("no faults") } else { value });
            }
        });
        wrong.falsify(name);
        seen.insert(name);
    }
    let said = all.iter().flat_map(|scenario| scenario.all_properties()).filter(|p| p.seen_to_fail).map(|p| p.name);
    let never: BTreeSet<&str> = said.filter(|name| !seen.contains(name)).collect();
    assert!(never.is_empty(), "{never:#?}");
}
