//! The exact failure probability of a run. If all durations are exponential, the scenario is a Markov chain.
//!
//! In a state whose enabled steps have the rates r₁ … rₖ, step i is next with probability rᵢ / (r₁ + … + rₖ),
//! regardless of the past. The failure probability is therefore h = Σ rᵢ · h(after i) / Σ rᵢ, with h = 1 in a violation
//! and h = 0 in a quiescent state. All terms are positive, so nothing cancels, and a probability of 1e-12 has as many
//! correct digits as one of 0.5.

use overtake_sim::time::Distribution;
use overtake_sim::world::{Engine, Reductions, Step};
use rustc_hash::FxHashMap;

use crate::scenario::Scenario;
use crate::simulation::{Monitor, Timing, causes};

/// Passes after which a solution that still changes is given up.
const MOST_PASSES: usize = 1_000_000;
/// The state in which a property is violated, and the one in which nothing can go wrong any more.
const VIOLATED: u32 = 0;
const SAFE: u32 = 1;

/// The probabilities of the next states.
type Next = Vec<(f64, u32)>;

/// A state of the chain.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct State {
    row: Vec<u32>,
    /// Bits of the `eventually` properties whose goal was not met so far.
    missed: u64,
    /// Bits of the clients that have arrived.
    arrived: u16,
}

struct Chain<'w> {
    engine: Engine<'w>,
    monitor: Monitor<'w>,
    numbers: FxHashMap<State, u32>,
    /// The states from number 2 on, with the steps that are enabled there.
    states: Vec<(State, Vec<Step>)>,
}

/// The probability that a run of the scenario violates a property. The clients start at once, or arrive one by one as a
/// Poisson process, one in `every` so many nanoseconds. `None` where there is no exact answer: some length of time is
/// not exponential, or there are too many states.
///
/// # Errors
/// A sentence, when the scenario makes no world or a program breaks the rules.
pub(super) fn exact(
    scenario: &Scenario,
    timing: &Timing,
    every: Option<u64>,
    max_states: usize,
) -> Result<Option<f64>, String> {
    let world = scenario.without_clock().world()?;
    let ensure_no_error = || world.error().map_or(Ok(()), |error| Err(error.to_string()));
    let clients = scenario.size() as u32;
    let mut engine = Engine::new(&world, Reductions { renumber: true, ..Reductions::NONE });
    let mut monitor = Monitor::new(&mut engine, scenario.all_properties());
    monitor.begin();
    let (initial, missed) = (engine.initial(), monitor.missed);
    let mut chain = Chain { engine, monitor, numbers: FxHashMap::default(), states: Vec::new() };
    let arrived = if every.is_some() { 0 } else { (1 << clients) - 1 };
    let start = chain.number(State { row: initial, missed, arrived }, 0);
    // A client that is refused at its start leaves no step enabled, which would count as a safe end.
    ensure_no_error()?;
    let mut next: Vec<Next> = vec![Vec::new(); 2];
    while next.len() < chain.states.len() + 2 {
        let (state, steps) = chain.states[next.len() - 2].clone();
        let waiting = clients - state.arrived.count_ones();
        let mut rates: Vec<(f64, Vec<Step>)> = Vec::new();
        for (_, ways) in causes(&world, &state.row, &steps) {
            if ways[0].client().is_some_and(|client| state.arrived >> client & 1 == 0) {
                continue;
            }
            match timing.takes(&world.view(&state.row), ways[0]) {
                None => {}
                // It comes before everything that takes time.
                Some(Distribution::Constant(0)) => {
                    rates = vec![(f64::INFINITY, ways)];
                    break;
                }
                Some(Distribution::Exponential(mean)) => rates.push((1.0 / mean as f64, ways)),
                Some(_) => return Ok(None),
            }
        }
        let mut ways: Next = Vec::new();
        let at_once = rates.first().is_some_and(|(rate, _)| rate.is_infinite());
        for (rate, steps) in rates {
            let rate = if at_once { 1.0 } else { rate } / steps.len() as f64;
            for step in steps {
                ways.push((rate, chain.after(&state, step)));
            }
        }
        if let (Some(every), false) = (every, at_once) {
            // The first client is there at once.
            let rate = if state.arrived == 0 { 1.0 } else { 1.0 / (every as f64 * f64::from(waiting)) };
            for client in (0..clients).filter(|client| state.arrived >> client & 1 == 0) {
                ways.push((rate, chain.number(State { arrived: state.arrived | 1 << client, ..state.clone() }, 0)));
            }
        }
        let sum: f64 = ways.iter().map(|(rate, _)| rate).sum();
        ways.iter_mut().for_each(|(rate, _)| *rate /= sum);
        next.push(ways);
        ensure_no_error()?;
        if next.len() > max_states {
            return Ok(None);
        }
    }
    Ok(Some(solve(&next, start)?))
}

impl Chain<'_> {
    /// The number of the state after a step.
    fn after(&mut self, state: &State, step: Step) -> u32 {
        let mut row = state.row.clone();
        let notified = self.engine.take(&mut row, step);
        self.number(State { row, ..state.clone() }, notified)
    }

    /// The number of a state, to which a step has led that sent so many watch events.
    fn number(&mut self, state: State, notified: u8) -> u32 {
        let mut steps = Vec::new();
        let at_rest = self.engine.enabled(&state.row, &mut steps) == 0;
        self.monitor.missed = state.missed;
        if self.monitor.look(&mut self.engine, &state.row, notified, at_rest).is_some() {
            return VIOLATED;
        }
        if at_rest {
            return SAFE;
        }
        let state = State { missed: self.monitor.missed, ..state };
        let new = self.states.len() as u32 + 2;
        let number = *self.numbers.entry(state.clone()).or_insert(new);
        if number == new {
            self.states.push((state, steps));
        }
        number
    }
}

/// The probability of coming from the start to a violation.
fn solve(next: &[Next], start: u32) -> Result<f64, String> {
    let order = last_first(next, start);
    let mut values = vec![0.0; next.len()];
    values[VIOLATED as usize] = 1.0;
    // The first pass finds everything where no state comes again, and the second nothing new.
    for _ in 0..MOST_PASSES {
        let mut change: f64 = 0.0;
        for &state in &order {
            let (mut sum, mut stays) = (0.0, 0.0);
            for &(probability, next) in &next[state as usize] {
                if next == state { stays += probability } else { sum += probability * values[next as usize] }
            }
            let value = if stays < 1.0 { sum / (1.0 - stays) } else { 0.0 };
            let old = std::mem::replace(&mut values[state as usize], value);
            if value > 0.0 {
                change = change.max((value - old).abs() / value);
            }
        }
        if change < 1e-15 {
            return Ok(values[start as usize]);
        }
    }
    Err(format!("the probabilities still change after {MOST_PASSES} passes"))
}

/// The states that the start leads to, each behind those that it leads to, as far as no state comes again.
fn last_first(next: &[Next], start: u32) -> Vec<u32> {
    let mut order = Vec::new();
    let mut met = vec![false; next.len()];
    (met[VIOLATED as usize], met[SAFE as usize]) = (true, true);
    let mut stack = if std::mem::replace(&mut met[start as usize], true) { vec![] } else { vec![(start, 0)] };
    while let Some((state, at)) = stack.last_mut() {
        match next[*state as usize].get(*at) {
            Some(&(_, next)) => {
                *at += 1;
                if !std::mem::replace(&mut met[next as usize], true) {
                    stack.push((next, 0));
                }
            }
            None => {
                order.push(*state);
                stack.pop();
            }
        }
    }
    order
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A gambler with 3 of 10 who wins with probability 0.4: ((q/p)³ - 1) / ((q/p)¹⁰ - 1) (Feller, XIV.2).
    #[test]
    fn chains_in_which_states_come_again_are_solved() {
        // States 2 to 10 stand for 1 to 9 in hand; all is won in a "violation".
        let place = |hand: u32| match hand {
            0 => SAFE,
            10 => VIOLATED,
            hand => hand + 1,
        };
        let mut next: Vec<Next> = vec![Vec::new(); 11];
        for hand in 1..10 {
            next[place(hand) as usize] = vec![(0.4, place(hand + 1)), (0.6, place(hand - 1))];
        }
        let expected = (1.5f64.powi(3) - 1.0) / (1.5f64.powi(10) - 1.0);
        assert!((solve(&next, place(3)).expect("a solution") - expected).abs() < 1e-12);
    }
}
