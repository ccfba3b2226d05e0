//! Running programs once more: those that depend on more than what they observe are caught at it.

use std::sync::atomic::Ordering;

use overtake_platform::environment::Usage;
use overtake_platform::refusal::{Cause, Refusal};
use rustc_hash::FxHashSet;

use super::substitution::equal_up_to_strings;
use super::{Again, Edge, Node, NodeId, Table};
use crate::automaton::canonical::{Landing, landing, seen};
use crate::runner::Cost;
use crate::runner::ProgramError;
use crate::runner::RunReport;
use crate::runner::history::History;
use crate::runner::state::NodeKey;

impl Table {
    /// Whether a program had a timer running while it waited for an answer.
    pub fn has_hurried(&self) -> bool {
        self.programs.iter().any(|program| program.learnt.has_hurried())
    }

    /// In how many ways a history that was just run is run with other names, numbers and times before a proof is announced. There are more where
    /// the program has asked for something that may come out in many ways: two entries of a hash map have the same order in each second one, it is
    /// half past in each sixtieth, and where there is `time` for it, an id is tried with all sixteen digits to begin with, and a number that was just
    /// told with all ten to end with. Nobody knows what a machine does with any of this.
    pub(super) fn ways(&self, program: u16, usage: Usage, time: bool) -> std::ops::Range<u16> {
        let program = &self.programs[usize::from(program)];
        0..match program.profile().cost {
            // A client that draws random numbers may depend on them only now and then.
            Cost::Expensive if program.learnt.has_drawn() && !program.learnt.draws() => 4,
            Cost::Expensive => 1,
            Cost::Cheap if usage.clock_reads > 0 => 69,
            Cost::Cheap if usage.hash_maps || usage.selects => 40,
            Cost::Cheap if time && usage.ids => 16,
            Cost::Cheap if time => 14,
            Cost::Cheap => 4,
        }
    }

    /// Runs the history once more with other names, and compares what can be seen.
    pub(super) fn repeat(
        &self,
        node: &Node,
        history: &History,
        first: &RunReport,
        way: u16,
    ) -> Result<(), ProgramError> {
        let seen = |end: &RunReport, history: &History| {
            let numbers = (&history.seq[..], &history.zxid[..], &history.who[..]);
            landing(self.naming, end.seen(), (node.key.slot + history.own).into(), numbers)
        };
        // The orders of lists are tried the first times: the last first, which most programs notice that notice any, and then all others.
        let orders = if way == 0 { 2 } else { u8::MAX };
        let any_order = way > 2 || self.orders_of_lists.load(Ordering::Relaxed) >= orders;
        let renamed = history.renamed(self.naming, way);
        let renamed = if any_order { renamed } else { renamed.reordered(way) };
        let learnt = &self.programs[usize::from(node.key.program)].learnt;
        let constants = learnt.constants();
        let elsewhere = self.follow(node, &renamed, Again::Elsewhere(way))?;
        let (clock, drew) = (elsewhere.usage.clock_reads > 0, elsewhere.usage.entropy);
        if constants != learnt.constants() {
            return Err(ProgramError::LearntMore { program: self.program_name(node.key.program).into() });
        }
        let (one, mut two) = (seen(first, history), seen(&elsewhere, &renamed));
        if way == 0 {
            self.turn_maps(node.key.program, |again| Ok(seen(&self.follow(node, history, again)?, history) != one))?;
        }
        if one == two {
            return Ok(());
        }
        let is_other = |again| Ok(seen(&self.follow(node, history, again)?, history) != one);
        self.learn_more(node.key.program, drew, way, is_other)?;
        if self.writes_such(node.key.program, drew)
            && let (Ok(one), Ok(two)) = (&one, &two)
            && one.has_same_edge(two)
            && equal_up_to_strings(&one.key, &two.key)
        {
            return Ok(());
        }
        for _ in 0..3 {
            let again = self.follow(node, history, Again::AsItWas)?;
            if seen(&again, history) != one {
                return Err(self.not_deterministic(node.key.program, history.describe_last(), &first.key, &again.key));
            }
        }
        // Was it the names, or the clock and the random numbers?
        let second = self.follow(node, &renamed, Again::Disguised)?;
        if seen(&second, &renamed) != two {
            two = seen(&second, &renamed);
            if one == two {
                return Err(self.depends_on(
                    clock,
                    node.key.program,
                    history.describe_last(),
                    &first.key,
                    &elsewhere.key,
                ));
            }
        }
        let renamed = history.renamed(self.naming, way);
        if !any_order && seen(&self.follow(node, &renamed, Again::Disguised)?, &renamed) == one {
            self.orders_of_lists.fetch_max(orders, Ordering::Relaxed);
            return Ok(());
        }
        let told = |landing: Result<Landing, String>| {
            landing.map_or_else(|name| format!("uses the number {name}"), |landing| landing.key.describe())
        };
        Err(ProgramError::LooksIntoNames {
            program: self.program_name(node.key.program).into(),
            observation: history.describe_last(),
            first: told(one),
            second: told(two),
        })
    }

    /// Lets a program on a machine find its hash maps in another order. Where that shows, each client is given an order of its own from then on.
    pub(super) fn turn_maps(
        &self,
        program: u16,
        is_other: impl Fn(Again) -> Result<bool, ProgramError>,
    ) -> Result<(), ProgramError> {
        const ORDERS: u16 = 4;
        let program = &self.programs[usize::from(program)];
        // The first runs that are repeated are enough: what comes in an order comes so again.
        if !program.profile().own_randomness || program.learnt.has_turned() || !program.learnt.turns_maps() {
            return Ok(());
        }
        for way in 1..=ORDERS {
            if is_other(Again::OtherKeys(way))? && !is_other(Again::AsItWas)? {
                program.learnt.learn_orders();
                return Err(ProgramError::LearntMore { program: program.name().into() });
            }
        }
        Ok(())
    }

    /// Whether a program may write what it makes of random numbers, or on a machine of the time, and go on as it would with others.
    pub(super) fn writes_such(&self, program: u16, drew: bool) -> bool {
        drew || self.profile(program).own_clock
    }

    /// A program has gone on differently elsewhere. Where that teaches how to run it, the search has to begin again.
    pub(super) fn learn_more(
        &self,
        program: u16,
        drew: bool,
        way: u16,
        is_other: impl Fn(Again) -> Result<bool, ProgramError>,
    ) -> Result<(), ProgramError> {
        let program = &self.programs[program as usize];
        let learnt = &program.learnt;
        let can_choose = program.profile().controls_select;
        // One that changes by itself may be as it was by chance.
        let by_start =
            || Ok(is_other(Again::OtherStart(way))? && !is_other(Again::AsItWas)? && !is_other(Again::AsItWas)?);
        if !learnt.starts() && can_choose && by_start()? {
            learnt.learn_starts();
        } else if drew && !learnt.draws() && program.profile().own_randomness {
            learnt.learn_draws();
        } else {
            return Ok(());
        }
        Err(ProgramError::LearntMore { program: program.name().into() })
    }

    /// What a program logs on its way from node to node; from nowhere: at its start.
    pub fn logged(&self, from: Option<NodeId>, to: NodeId) -> Vec<String> {
        let node = &self.nodes[from.unwrap_or(to) as usize];
        let history = match from {
            None => Some(node.history.clone()),
            Some(_) => {
                let known = node.known.lock().expect("known edges").clone();
                known.iter().find(|known| known.1.to == to).map(|known| self.extended(&node.history, &known.0))
            }
        };
        let end = history.map(|history| self.follow(node, &history, Again::AsItWas));
        end.and_then(Result::ok).map_or_else(Vec::new, |end| end.logged)
    }

    /// Runs all that a search went through once more, the last first. What clients share outside the world shows then, since by now each of
    /// them has done all that it does.
    pub fn run_again(&self) {
        // So many runs in more than the usual ways cost little.
        let mut spare = 500usize;
        for (_, node) in self.nodes.iter().collect::<Vec<_>>().into_iter().rev() {
            let known = node.known.lock().expect("known edges").clone();
            for (key, edge) in known.iter().rev().map(|known| &**known) {
                if self.goes_on().is_err() || !edge.repeated.load(Ordering::Relaxed) {
                    continue;
                }
                let history = self.extended(&node.history, key);
                let was = &self.nodes[edge.to as usize].key;
                let again = self.follow(node, &history, Again::AsItWas).and_then(|end| {
                    let is_told = history.met.numbers() > node.history.met.numbers();
                    let ways = self.ways(node.key.program, end.usage, spare > 0 && (is_told || end.usage.ids));
                    spare = spare.saturating_sub(ways.len().saturating_sub(4));
                    ways.skip(1).try_for_each(|way| self.repeat(node, &history, &end, way))?;
                    self.land(node, &history, end)
                });
                match again {
                    Ok(again) if again.seen(self.naming) == self.seen(edge) && again.sent == edge.sent => {}
                    Ok(again) => {
                        self.fail(self.not_deterministic(node.key.program, history.describe_last(), was, &again.key))
                    }
                    Err(error) => self.fail(error),
                }
            }
        }
        self.coalesce();
        self.run_on();
        self.run_outside();
    }

    /// Lets programs on machines that do the same again and again go on with it for long: a time limit, or a last attempt, may end a loop after
    /// more rounds than a search has followed. Time that passes at once, in a pause, ends it in the first.
    fn run_on(&self) {
        const ROUNDS: usize = 1_000;
        const MOST: usize = 8;
        let mut tried = FxHashSet::default();
        // Where searches have gone on, they have seen what comes.
        let is_left = |node: &Node| !node.key.ended && node.known.lock().expect("known edges").is_empty();
        for (_, node) in self.nodes.iter().filter(|(_, node)| is_left(node)) {
            let program = &self.programs[usize::from(node.key.program)];
            let (met, len) = (&node.history.observations, node.history.observations.len());
            let again = (1..=len / 2).find(|round| met[len - round..] == met[len - 2 * round..len - round]);
            let Some(round) = again.filter(|_| program.profile().is_opaque()) else { continue };
            let round = &met[len - round..];
            if tried.len() == MOST || self.faults.interrupted > 0 || self.goes_on().is_err() {
                return;
            }
            if !tried.insert((node.print, round.to_vec())) {
                continue;
            }
            let (mut short, mut long) = (node.history.clone(), node.history.clone());
            short.observations.truncate(len - round.len());
            (0..ROUNDS).for_each(|_| long.observations.extend_from_slice(round));
            let [before, once, often] =
                [&short, &node.history, &long].map(|history| self.follow(node, history, Again::AsItWas));
            let (Ok(before), Ok(once)) = (before, once) else { continue };
            if before.seen().key != once.seen().key {
                continue;
            }
            let second = match &often {
                Ok(often) if once.seen().key == often.seen().key => continue,
                Ok(often) => often.key.describe(),
                Err(ProgramError::NotDeterministic { second, .. }) => second.clone(),
                Err(_) => continue,
            };
            let evidence = format!(
                "in each explored iteration, after {}, the client {}\nafter many more rounds, it {second}",
                node.history.describe_last(),
                once.key.describe()
            );
            let help = "add `.pauses(1)` if a timeout ends the loop, or lower the retry limit for the test";
            let refusal = Refusal::new(Cause::Limit, "loop exit not explored", evidence, help);
            return self.fail(ProgramError::refused(program.name(), &refusal));
        }
    }

    /// What can be seen where an edge leads.
    pub(super) fn seen(&self, edge: &Edge) -> NodeKey {
        seen(&self.nodes[edge.to as usize].key, self.naming, (&edge.seq, &edge.zxid, &edge.who))
    }

    pub(super) fn not_deterministic(
        &self,
        program: u16,
        observation: String,
        first: &NodeKey,
        second: &NodeKey,
    ) -> ProgramError {
        ProgramError::NotDeterministic {
            program: self.program_name(program).into(),
            observation,
            first: first.describe(),
            second: second.describe(),
        }
    }

    /// A program that goes on differently with another clock and other random numbers.
    pub(super) fn depends_on(
        &self,
        clock: bool,
        program: u16,
        observation: String,
        first: &NodeKey,
        second: &NodeKey,
    ) -> ProgramError {
        ProgramError::DependsOnSurroundings {
            program: self.program_name(program).into(),
            observation,
            clock,
            first: first.describe(),
            second: second.describe(),
        }
    }

    pub(super) fn made_up(&self, program: u16, observation: &str, name: &str) -> ProgramError {
        ProgramError::LooksIntoNames {
            program: self.program_name(program).into(),
            observation: observation.into(),
            first: format!("uses the number {name}, which it was never given"),
            second: "would use another".into(),
        }
    }
}
