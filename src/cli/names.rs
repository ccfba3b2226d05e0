//! Finds scenarios by name.

use overtake_checker::finding::former;
use overtake_models::Scenario;
use overtake_sim::world::Fault;

use super::exit::{Failure, Outcome};
use super::screen::quoted;
use super::stored;

/// The index of the exact name, or of the only one that contains the text, ignoring case. `none` starts the error for a
/// missing name.
pub(super) fn find(none: &str, names: &[&str], text: &str) -> Outcome<usize> {
    if let Some(exact) = names.iter().position(|name| *name == text) {
        return Ok(exact);
    }
    let (wanted, word) = (text.to_lowercase(), quoted(text));
    let found: Vec<usize> = (0..names.len()).filter(|at| names[*at].to_lowercase().contains(&wanted)).collect();
    let whole = found.iter().find(|at| names[**at].to_lowercase() == wanted);
    if let Some(renamed) = whole.is_none().then(|| stored::renamed(names, text)).flatten() {
        return Ok(renamed);
    }
    if let (true, Some(former)) = (found.is_empty(), former::lookup(text)) {
        return Err(Failure::bad_input(format!("{none} {text:?}: {}", former.notice())));
    }
    match (&found[..], whole) {
        ([only], _) | (_, Some(only)) => Ok(*only),
        // If a bug and its fix both match, choose the bug.
        ([bug, repaired], None) if names[*repaired].strip_prefix(names[*bug]) == Some(", repaired") => Ok(*bug),
        ([], None) => Err(Failure::bad_input(match near(names, &wanted) {
            near if near.is_empty() => {
                format!("{none} {text:?}; `list {word}` also searches descriptions, and `list` shows all")
            }
            near => format!("{none} {text:?}; did you mean {near}? `list {word}` also searches descriptions"),
        })),
        (several, None) => {
            let mut some: Vec<String> = several.iter().take(8).map(|at| format!("{:?}", names[*at])).collect();
            if several.len() > some.len() {
                some.push(format!("{} more", several.len() - some.len()));
            }
            Err(Failure::bad_input(format!(
                "{} names contain {text:?}: {}; type more of the name",
                several.len(),
                some.join(", ")
            )))
        }
    }
}

fn near(names: &[&str], wanted: &str) -> String {
    let likeness = |name: &str| {
        let name = name.to_lowercase();
        let part = name.split_whitespace().map(|part| strsim::jaro_winkler(part, wanted)).fold(0.0, f64::max);
        f64::max(strsim::jaro_winkler(&name, wanted), part)
    };
    let mut near: Vec<(f64, &str)> = names.iter().map(|name| (likeness(name), *name)).collect();
    near.retain(|(likeness, _)| *likeness > 0.75);
    near.sort_by(|a, b| b.0.total_cmp(&a.0).then(a.1.cmp(b.1)));
    let names: Vec<String> = near.iter().take(3).map(|(_, n)| format!("{n:?}")).collect();
    names.join(" or ")
}

/// The flags for a scenario's non-zero bounds.
pub(super) fn typed_bounds(scenario: &Scenario) -> Vec<String> {
    bounds_with(scenario, Fault::name)
}

/// Like [`typed_bounds`], for a command that is shown to the user. The interrupts of production code are its pauses.
pub(super) fn suggested_bounds(scenario: &Scenario) -> Vec<String> {
    bounds_with(
        scenario,
        |fault| if fault == Fault::Interrupt && scenario.has_clock() { "pauses" } else { fault.name() },
    )
}

fn bounds_with(scenario: &Scenario, flag: impl Fn(Fault) -> &'static str) -> Vec<String> {
    let (mut typed, budget) = (vec![format!("--clients {}", scenario.size())], scenario.budget());
    typed.extend(budget.iter().filter(|(_, n)| *n > 0).map(|(fault, n)| format!("--{} {n}", flag(fault))));
    typed.extend(scenario.time_flags());
    typed
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::traces::with_clients;
    use overtake_checker::scenario;

    async fn nothing(_: overtake_sim::program::Context) {}

    #[test]
    fn names_match_exactly_then_by_a_unique_part() {
        let all = ["predecessor lock", "Parent lock", "lock", "a race", "a race, repaired"];
        let named = |text| find("there is no scenario", &all, text).map(|at| all[at]);
        assert_eq!(named("lock").unwrap(), "lock");
        assert_eq!(named("LOCK").unwrap(), "lock");
        assert_eq!(named("parent").unwrap(), "Parent lock");
        assert_eq!(named("decess").unwrap(), "predecessor lock");
        assert_eq!(named("RAC").unwrap(), "a race");
        let several = named("loc").unwrap_err().sentence;
        assert!(several.contains("3 names"), "{several}");
        let typo = named("predecesor").unwrap_err().sentence;
        assert!(typo.contains("did you mean \"predecessor lock\""), "{typo}");
        let nothing = named("zzz").unwrap_err().sentence;
        assert!(nothing.contains("list"), "{nothing}");
    }

    #[test]
    fn clients_are_counted_over_all_groups() {
        let mixed = scenario("mixed").client("holder", nothing).clients(2, nothing);
        assert_eq!(with_clients(mixed.clone(), 5).unwrap().size(), 5);
        assert_eq!(with_clients(mixed.clone(), 1).unwrap().size(), 1, "the other group alone");
        assert!(with_clients(mixed.clone(), 0).is_err());
        assert!(with_clients(mixed, 13).is_err());
    }
}
