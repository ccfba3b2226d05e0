//! Converts paths in a reduced state space, and the text of traces, to steps of the unreduced world.

use std::fmt;

use rustc_hash::FxHashSet;

use overtake_sim::names::Data;
use overtake_sim::world::{Detail, Engine, NODE_FIRST, Reductions, Step, UNPOLLED, View, World};

use super::trace::excerpt;
use crate::plan::bounds::{MAX_LOOP_ROUNDS, REPEATED_STEPS};
use crate::property::{Kind, Property};
use crate::search::Path;

/// The reductions under which a run can return to an earlier state although its numbers have increased.
pub const LASSO: Reductions = Reductions { renumber: true, ..Reductions::NONE };

/// One step of a run of a world without reductions.
#[derive(Clone, Debug)]
pub struct Taken {
    /// The step.
    pub step: Step,
    /// Its text in a trace.
    pub text: String,
    /// Its structured description.
    pub detail: Detail,
    /// The number of watch events that it sent.
    pub notified: u8,
    /// The state after it.
    pub state: Vec<u32>,
}

/// The enabled steps in a state of the unreduced world.
#[derive(Clone, Debug)]
pub struct Enabled {
    /// The steps.
    pub steps: Vec<Taken>,
    /// Whether the state is quiescent, that is, only faults are enabled.
    pub at_rest: bool,
}

/// The steps enabled in a state.
pub fn enabled(engine: &mut Engine<'_>, state: &[u32]) -> Enabled {
    let world = engine.world();
    let mut steps = Vec::new();
    let mut texts = FxHashSet::default();
    let forced = engine.successors(state, |_, facts, next| {
        let detail = world.detail(state, facts.step);
        let mut text = detail.to_string();
        // Two `work()` steps can have the same label, so equal texts are numbered.
        let mut number = 1;
        while !texts.insert(text.clone()) {
            number += 1;
            text = format!("{detail} ({number})");
        }
        steps.push(Taken { step: facts.step, text, detail, notified: facts.notified, state: next.to_vec() });
    });
    Enabled { steps, at_rest: forced == 0 }
}

/// Maps a path in a reduced space to steps of the unreduced world. For a property about a step, it also finds the
/// violating step. Returns `None` if a reduction has no canonical form for the path; search without that reduction in
/// that case.
pub fn follow(world: &World, reductions: Reductions, path: &Path<Step>, property: &Property) -> Option<Vec<Taken>> {
    let mut plain = Engine::new(world, Reductions::NONE);
    let mut reduced = Engine::new(world, reductions);
    let mut state = plain.initial();
    let mut taken: Vec<Taken> = Vec::new();
    for wanted in &path.states[1..] {
        let step =
            enabled(&mut plain, &state).steps.into_iter().find(|taken| reduced.canonical(&taken.state) == *wanted)?;
        state.clone_from(&step.state);
        taken.push(step);
    }
    if let Kind::AtMostNotified(most) = property.kind {
        let step = enabled(&mut plain, &state).steps.into_iter().find(|t| usize::from(t.notified) > most)?;
        taken.push(step);
    }
    if !matches!(property.kind, Kind::Eventually(_)) {
        postpone_faults(&mut plain, &mut taken);
    }
    Some(taken)
}

/// Postpones each fault past the steps that are independent of it, so that it appears where it matters: a lock expires
/// while it is held, and not when it is requested. The last step stays the last.
fn postpone_faults(plain: &mut Engine<'_>, taken: &mut [Taken]) {
    let initial = plain.initial();
    for fault in (0..taken.len()).rev() {
        if !taken[fault].step.is_fault() {
            continue;
        }
        for at in fault..taken.len().saturating_sub(2) {
            let before = at.checked_sub(1).map_or(&initial, |before| &taken[before].state);
            let swapped = [taken[at + 1].step, taken[at].step].into_iter();
            match take(plain, before, swapped).map(<[Taken; 2]>::try_from) {
                Some(Ok(swapped)) if swapped[1].state == taken[at + 1].state => {
                    taken[at..at + 2].clone_from_slice(&swapped);
                }
                _ => break,
            }
        }
    }
}

/// Takes the steps in order. Returns `None` if one of them is not enabled.
pub fn take(plain: &mut Engine<'_>, state: &[u32], steps: impl Iterator<Item = Step>) -> Option<Vec<Taken>> {
    let mut taken: Vec<Taken> = Vec::new();
    for step in steps {
        let state = taken.last().map_or(state, |before| &before.state);
        let next = enabled(plain, state).steps.into_iter().find(|enabled| enabled.step == step)?;
        taken.push(next);
    }
    Some(taken)
}

/// Why a trace no longer applies.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Stale {
    /// The number of the step in the trace, starting at 1.
    pub number: usize,
    /// The step that is not enabled.
    pub step: String,
    /// The steps that are enabled instead.
    pub enabled: Vec<String>,
}

impl fmt::Display for Stale {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "stale: step {} ({}) is no longer possible", self.number, excerpt(&self.step))
    }
}

/// Enables the kinds of steps that a search tries only where they matter, if the trace has any.
pub(super) fn allow_rare_steps(world: &World, steps: &[String]) {
    world.select_for_trace(steps);
    if steps.iter().any(|step| has_unusual_order(step)) {
        world.automaton().list_in_any_order();
    }
    if steps.iter().any(|step| without_number(step).ends_with(UNPOLLED)) {
        world.automaton().coalesce();
    }
}

/// A step's text without the number that tells equal texts apart.
fn without_number(step: &str) -> &str {
    match step.strip_suffix(')').and_then(|rest| rest.rsplit_once(" (")) {
        Some((text, number)) if number.parse::<usize>().is_ok() => text,
        _ => step,
    }
}

/// Whether a step ends with a clause such as `; the last node first`.
fn has_unusual_order(step: &str) -> bool {
    let rest = without_number(step).trim_end_matches(UNPOLLED).strip_suffix(NODE_FIRST);
    matches!(rest.and_then(|rest| rest.rsplit_once("; the ")), Some((_, "last " | "second " | "third ")))
}

/// Takes the steps with exactly these texts, in the world without reductions.
pub fn replay(world: &World, steps: &[String]) -> Result<Vec<Taken>, Stale> {
    allow_rare_steps(world, steps);
    let mut engine = Engine::new(world, Reductions::NONE);
    let mut state = engine.initial();
    let mut taken = Vec::new();
    for (at, text) in steps.iter().enumerate() {
        let now = enabled(&mut engine, &state);
        let Some(step) = now.steps.iter().find(|t| t.text == *text) else {
            return Err(Stale {
                number: at + 1,
                step: text.clone(),
                enabled: now.steps.into_iter().map(|t| t.text).collect(),
            });
        };
        state.clone_from(&step.state);
        taken.push(step.clone());
    }
    Ok(taken)
}

/// Describes how a run violates the property, or returns `None`. The last `cycle` steps repeat forever.
pub fn judge(world: &World, taken: &[Taken], cycle: usize, property: &Property) -> Option<String> {
    let mut engine = Engine::new(world, Reductions::NONE);
    let initial = engine.initial();
    let state = taken.last().map_or(&initial, |t| &t.state);
    let now = enabled(&mut engine, state);
    if let Kind::Eventually(goal) = &property.kind {
        let from = taken.len() - cycle;
        let start = if from == 0 { &initial } else { &taken[from - 1].state };
        let mut round: Vec<&[u32]> = vec![start];
        round.extend(taken[from..].iter().map(|t| t.state.as_slice()));
        let fair = if cycle == 0 {
            now.at_rest
        } else {
            let repeats = || match world.has_clock() {
                true => keeps_repeating(world, start, &taken[from..], &**goal),
                false => closes(world, start, &taken[from..]),
            };
            is_fair(&mut engine, &round, &taken[from..]) && repeats()
        };
        let mut run = std::iter::once(&initial).chain(taken.iter().map(|t| &t.state));
        let missed = run.all(|state| !goal(&world.view(state)));
        return (fair && missed).then(|| match cycle {
            0 if world.view(state).clients().any(|client| client.is_polling()) => {
                format!("the clients only keep polling, and this was never reached: {}", property.name)
            }
            0 => format!("nothing more can happen, and this was never reached: {}", property.name),
            1 => format!("this step can repeat forever, and this is never reached: {}", property.name),
            n => format!("these {n} steps can repeat forever, and this is never reached: {}", property.name),
        });
    }
    let notified = taken.last().map_or(0, |t| usize::from(t.notified));
    // A property may print an id in the program's long form, whereas the rest of the output uses the short one.
    let because = property.violation(&world.view(state), now.at_rest, notified)?;
    Some(Data::from(&*because).short())
}

/// Whether repeating the steps returns to an earlier state, up to renumbering. That can take several rounds, because a
/// program's memory may differ after the first.
fn closes(world: &World, start: &[u32], steps: &[Taken]) -> bool {
    let (mut plain, mut engine) = (Engine::new(world, Reductions::NONE), Engine::new(world, LASSO));
    let mut seen = vec![engine.canonical(start)];
    // A write-only counter never repeats. If no state recurs, it is enough that every round ends with the same hashes.
    let mut alike = true;
    let mut state = steps.last().expect("a round has steps").state.clone();
    for _ in 0..MAX_LOOP_ROUNDS.get() {
        // Each round starts from a renumbered state, because only a limited range of numbers can be represented.
        state = engine.canonical(&state);
        let now = state.clone();
        if seen.contains(&now) {
            return true;
        }
        alike &= world.state_prints(&now) == world.state_prints(&seen[0]);
        seen.push(now);
        let Some(round) = take(&mut plain, &state, steps.iter().map(|taken| taken.step)) else { return false };
        state = round.last().expect("a round has steps").state.clone();
    }
    alike
}

/// Whether production code keeps taking the steps, round after round, without reaching the goal.
fn keeps_repeating(world: &World, start: &[u32], steps: &[Taken], goal: &dyn Fn(&View<'_>) -> bool) -> bool {
    let moving: Vec<usize> = steps.iter().filter_map(|taken| taken.step.client()).collect();
    // A loop in which no time passes does not prove that a later deadline is never reached.
    if !steps.iter().any(|taken| taken.step.passes_time()) && world.waits_for_time(start, &moving) {
        return false;
    }
    let (mut engine, mut enabled) = (Engine::new(world, LASSO), Vec::new());
    let mut state = engine.canonical(&steps[steps.len() - 1].state);
    (0..REPEATED_STEPS.get().div_ceil(steps.len())).all(|_| {
        let mut take = |taken: &Taken| {
            enabled.clear();
            engine.enabled(&state, &mut enabled);
            enabled.contains(&taken.step) && {
                engine.take(&mut state, taken.step);
                !goal(&world.view(&state))
            }
        };
        steps.iter().all(&mut take) && world.loop_print(&state) == world.loop_print(start)
    })
}

/// Whether the cycle takes a step of every fairness class that is enabled in all its states.
fn is_fair(engine: &mut Engine<'_>, round: &[&[u32]], taken: &[Taken]) -> bool {
    let mut open: Option<Vec<u16>> = None;
    for state in round {
        let here: Vec<u16> = enabled(engine, state).steps.iter().filter_map(|t| t.step.fair_class()).collect();
        open = Some(match open {
            None => here,
            Some(open) => open.into_iter().filter(|class| here.contains(class)).collect(),
        });
    }
    let world = engine.world();
    let is_taken = |class: &u16| round.iter().zip(taken).any(|(state, t)| world.takes(*class, state, t.step, &t.state));
    let is_renewed =
        |key: usize| round.iter().zip(taken).any(|(state, t)| world.renews(round[0], key, state, t.step, &t.state));
    open.unwrap_or_default().iter().all(is_taken) && (0..world.expirations(round[0])).all(is_renewed)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_final_clause_marks_an_unusual_order() {
        for end in ["", " (2)", UNPOLLED] {
            assert!(has_unusual_order(&format!("client 1 → list /a; the last node first{end}")));
            assert!(!has_unusual_order(&format!("client 1: drain the last node first{end}")));
            assert!(!has_unusual_order(&format!("client 1 → SET a; the last node first: OK{end}")));
        }
    }
}
