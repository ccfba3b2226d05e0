//! Detects uncontrolled nondeterminism by differential replay.
//!
//! A history is replayed with renamed ids and a perturbed environment. The client's observable state must not change.

use std::sync::atomic::Ordering;

use overtake_platform::environment::Usage;

use super::substitution::equal_up_to_strings;
use super::{Edge, Node, NodeId, Replay, Table};
use crate::automaton::canonical::{Landing, landing, seen};
use crate::bounds::HASH_ORDERS;
use crate::runner::Cost;
use crate::runner::ProgramError;
use crate::runner::RunReport;
use crate::runner::history::History;
use crate::runner::state::ProgramState;

impl Table {
    /// The perturbation variants to replay before a proof is reported.
    ///
    /// The count depends on what the client used: two hash map entries keep their order in every second variant, and a
    /// given minute occurs in one of sixty. If there is `time`, an id gets all sixteen leading digits and a new number
    /// all ten final digits. Expensive runners get only a few variants.
    pub(super) fn variants(&self, program: u16, usage: Usage, time: bool) -> std::ops::Range<u16> {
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

    /// Replays the history with renamed ids and a perturbation, and compares the observable states.
    pub(super) fn repeat(
        &self,
        node: &Node,
        history: &History,
        first: &RunReport,
        variant: u16,
    ) -> Result<(), ProgramError> {
        let seen = |end: &RunReport, history: &History| {
            let numbers = (&history.seq[..], &history.zxid[..], &history.who[..]);
            landing(self.naming, end.seen(), (node.key.slot + history.own).into(), numbers)
        };
        // The first variants also reorder children: first in reverse, which exposes most dependencies, then in other
        // orders.
        let orders = if variant == 0 { 2 } else { u8::MAX };
        let any_order = variant > 2 || self.orders_of_lists.load(Ordering::Relaxed) >= orders;
        let renamed = history.renamed(self.naming, variant);
        let renamed = if any_order { renamed } else { renamed.reordered(variant) };
        let learnt = &self.programs[usize::from(node.key.program)].learnt;
        let constants = learnt.constants();
        let perturbed = self.follow(node, &renamed, Replay::Perturbed(variant))?;
        let (clock, drew) = (perturbed.usage.clock_reads > 0, perturbed.usage.entropy);
        if constants != learnt.constants() {
            return Err(ProgramError::LearntMore { program: self.program_name(node.key.program).into() });
        }
        let (one, mut two) = (seen(first, history), seen(&perturbed, &renamed));
        if variant == 0 {
            self.perturb_hash_keys(node.key.program, |again| {
                Ok(seen(&self.follow(node, history, again)?, history) != one)
            })?;
        }
        if one == two {
            return Ok(());
        }
        let is_other = |again| Ok(seen(&self.follow(node, history, again)?, history) != one);
        self.learn_more(node.key.program, drew, variant, is_other)?;
        if self.may_store_opaque_values(node.key.program, drew)
            && let (Ok(one), Ok(two)) = (&one, &two)
            && one.has_same_edge(two)
            && equal_up_to_strings(&one.key, &two.key)
        {
            return Ok(());
        }
        for _ in 0..3 {
            let again = self.follow(node, history, Replay::Exact)?;
            if seen(&again, history) != one {
                return Err(self.not_deterministic(node.key.program, history.describe_last(), &first.key, &again.key));
            }
        }
        // Find the cause: the ids, or the clock and the random numbers.
        let second = self.follow(node, &renamed, Replay::Masked)?;
        if seen(&second, &renamed) != two {
            two = seen(&second, &renamed);
            if one == two {
                return Err(self.depends_on(
                    clock,
                    node.key.program,
                    history.describe_last(),
                    &first.key,
                    &perturbed.key,
                ));
            }
        }
        let renamed = history.renamed(self.naming, variant);
        if !any_order && seen(&self.follow(node, &renamed, Replay::Masked)?, &renamed) == one {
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

    /// Perturbs a hosted client's hash map order. If its behaviour changes, each client gets its own order from now on.
    pub(super) fn perturb_hash_keys(
        &self,
        program: u16,
        is_other: impl Fn(Replay) -> Result<bool, ProgramError>,
    ) -> Result<(), ProgramError> {
        let program = &self.programs[usize::from(program)];
        // The first replays suffice, because a dependence on the order recurs.
        if !program.profile().own_randomness
            || program.learnt.depends_on_hash_order()
            || !program.learnt.try_perturb_hash_order()
        {
            return Ok(());
        }
        for variant in 1..=HASH_ORDERS.get() {
            if is_other(Replay::HashKeys(variant))? && !is_other(Replay::Exact)? {
                program.learnt.learn_orders();
                return Err(ProgramError::LearntMore { program: program.name().into() });
            }
        }
        Ok(())
    }

    /// Whether the client may store random values or timestamps, provided that it does not branch on them.
    pub(super) fn may_store_opaque_values(&self, program: u16, drew: bool) -> bool {
        drew || self.profile(program).own_clock
    }

    /// Handles a divergence under perturbation. If the runner can control its cause, records that and restarts the
    /// search.
    pub(super) fn learn_more(
        &self,
        program: u16,
        drew: bool,
        variant: u16,
        is_other: impl Fn(Replay) -> Result<bool, ProgramError>,
    ) -> Result<(), ProgramError> {
        let program = &self.programs[program as usize];
        let learnt = &program.learnt;
        let can_choose = program.profile().controls_select;
        // Replay twice, because a nondeterministic client may match once by chance.
        let by_start =
            || Ok(is_other(Replay::SelectOrder(variant))? && !is_other(Replay::Exact)? && !is_other(Replay::Exact)?);
        if !learnt.starts() && can_choose && by_start()? {
            learnt.learn_starts();
        } else if drew && !learnt.draws() && program.profile().own_randomness {
            learnt.learn_draws();
        } else {
            return Ok(());
        }
        Err(ProgramError::LearntMore { program: program.name().into() })
    }

    /// The lines that a hosted client logs between two nodes, or at its start if `from` is `None`.
    pub fn logged(&self, from: Option<NodeId>, to: NodeId) -> Vec<String> {
        if self.tree.is_some() {
            return self.logged_in_tree(from, to);
        }
        let node = &self.nodes[from.unwrap_or(to) as usize];
        let history = match from {
            None => Some(node.history.clone()),
            Some(_) => {
                let known = node.known.lock().expect("known edges").clone();
                known.iter().find(|known| known.1.to == to).map(|known| self.extended(&node.history, &known.0))
            }
        };
        let end = history.map(|history| self.follow(node, &history, Replay::Exact));
        end.and_then(Result::ok).map_or_else(Vec::new, |end| end.logged)
    }

    /// Replays the explored edges, newest first. All clients have run by now, so state that they share outside the
    /// world has had its effect.
    pub fn run_again(&self) {
        if self.tree.is_some() {
            return self.verify_leaves();
        }
        // The budget of runs for additional variants.
        let mut spare = 500usize;
        for (_, node) in self.nodes.iter().collect::<Vec<_>>().into_iter().rev() {
            let known = node.known.lock().expect("known edges").clone();
            for (key, edge) in known.iter().rev().map(|known| &**known) {
                if self.ensure_running().is_err() || !edge.repeated.load(Ordering::Relaxed) {
                    continue;
                }
                let history = self.extended(&node.history, key);
                let was = &self.nodes[edge.to as usize].key;
                let again = self.follow(node, &history, Replay::Observable).and_then(|end| {
                    let is_told = history.met.numbers() > node.history.met.numbers();
                    let variants = self.variants(node.key.program, end.usage, spare > 0 && (is_told || end.usage.ids));
                    spare = spare.saturating_sub(variants.len().saturating_sub(4));
                    variants.skip(1).try_for_each(|variant| self.repeat(node, &history, &end, variant))?;
                    self.land(node, &history, end.seen())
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
        self.check_shared_state();
    }

    /// The observable state of an edge's target.
    pub(super) fn seen(&self, edge: &Edge) -> ProgramState {
        seen(&self.nodes[edge.to as usize].key, self.naming, (&edge.seq, &edge.zxid, &edge.who))
    }

    pub(super) fn not_deterministic(
        &self,
        program: u16,
        observation: String,
        first: &ProgramState,
        second: &ProgramState,
    ) -> ProgramError {
        ProgramError::NotDeterministic {
            program: self.program_name(program).into(),
            observation,
            first: first.describe(),
            second: second.describe(),
        }
    }

    /// The error for a client that depends on the clock or on random numbers.
    pub(super) fn depends_on(
        &self,
        clock: bool,
        program: u16,
        observation: String,
        first: &ProgramState,
        second: &ProgramState,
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
