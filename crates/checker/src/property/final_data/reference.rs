//! Looks for a serial order of the clients that has the same outcome as a run.
//!
//! Plain orders cost little, because the search has explored their histories already. Other ids, other random numbers,
//! other start times and the orders of a client's own requests need new runs, and are tried only when no plain order
//! fits.

use std::collections::BTreeSet;

use overtake_sim::program::{End, Program, ProgramError};
use overtake_sim::world::{Config, Ignored, Sequence, ServerData, Solo, World};
use rustc_hash::{FxHashMap, FxHashSet};

use super::compare::{Comparison, Contents, Losses, ROUNDING};
use super::groups::{Group, any_order, schedules, turns};
use super::orders::{Aspect, Breadth, Orders, Serial, Turn, delayed, spaced};
use super::pattern::{Pattern, Tolerance};
use super::renaming::server_ids::{self, Evidence};
use super::renaming::{Graph, Renaming, Source, Variable, order};
use super::twins::{self, Blur};
use crate::plan::bounds::final_data::{MAX_SHORT_RUN, SERIAL_GAP, SHORT_DELAY};
use crate::property::leniency::Leniency;

/// A stream of random numbers that no search uses.
const OTHER_STREAM: u64 = 200;
/// Further ones. If a random word recurs under these, it is a choice among few values.
const FURTHER_STREAMS: [u64; 3] = [203, 204, 205];

/// How much freedom a serial order has.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Stage {
    /// Only the ids that the world has named may be renamed.
    Plain,
    /// So may the ids that a real server has generated.
    Renamed,
    /// So may the words that change with the random numbers.
    Random,
    /// Also, the clients from some point on start as late as the run has ended, and words that change with the start
    /// time match any word.
    Late,
}

/// The serial orders to try for the outcome of a run.
#[derive(Clone, Copy)]
pub(super) struct Query<'a> {
    pub setup: &'a Config,
    pub actual: &'a Contents,
    pub losses: Losses,
    pub groups: &'a [Group],
    pub breadths: &'a [Breadth],
    /// The leniencies that the comparison must not need.
    pub forbidden: &'a [Leniency],
    pub timing: Timing,
}

impl Query<'_> {
    fn accepts(&self, comparison: &Comparison) -> bool {
        comparison.is_match() && !comparison.guesses.has_any(self.forbidden)
    }
}

/// How the time of a run may have moved its timestamps.
#[derive(Clone, Copy, Default)]
pub(super) struct Timing {
    /// The part of the run that may have moved them either way. A serial order may start that late.
    length: u64,
    /// By how much more they may be later.
    extra: u64,
    /// Replaces the slack that follows from those.
    slack: Option<u64>,
    /// Only a timestamp in whole seconds may have been rounded.
    is_precise: bool,
}

impl Timing {
    /// All of the run counts.
    pub fn whole(actual: &Contents) -> Self {
        Self { length: actual.now, ..Self::default() }
    }

    /// The run counts without its last `tail` milliseconds. If their number is unknown, all of it may have made a
    /// timestamp later, but not earlier.
    pub fn trimmed(actual: &Contents, tail: Option<u64>) -> Self {
        match tail {
            Some(tail) => Self { length: actual.now.saturating_sub(tail), ..Self::default() },
            None => Self { extra: actual.now + ROUNDING, ..Self::default() },
        }
    }

    /// Like [`whole`](Self::whole), without rounding for timestamps that have a fraction of a second.
    pub fn precise(actual: &Contents) -> Self {
        Self { is_precise: true, ..Self::whole(actual) }
    }

    pub fn with_slack(self, slack: u64) -> Self {
        Self { extra: 0, slack: Some(slack), ..self }
    }
}

/// A serial order, and how it differs from the run.
pub(super) struct Candidate {
    pub order: Vec<usize>,
    pub comparison: Comparison,
    pub contents: Contents,
    pub breadth: Breadth,
    /// By how much timestamps were allowed to differ.
    pub slack: u64,
}

pub(super) enum Found {
    Fit(Candidate),
    Nearest(Candidate),
    /// No order with all clients ends.
    Nothing,
}

pub(super) struct Reference {
    ignored: Ignored,
    skew: u64,
    end: Option<End>,
    aspect: Aspect,
    pub plain: Orders,
    /// The same with other random numbers, by their stream.
    random: FxHashMap<u64, Orders>,
    /// Whether only words that may be random have kept an order from fitting.
    has_rejected_chance: bool,
    /// Whether the further streams are used. They cost starts of processes, so only a violation asks for them.
    tests_for_choices: bool,
    /// The same with advanced sequences.
    advanced: Option<(Orders, Vec<Sequence>)>,
    /// The same with other random numbers in the servers.
    reseeded: Option<Orders>,
    /// The words and strings of the initial data, which no client has drawn.
    initial_texts: Option<FxHashSet<String>>,
}

pub(super) fn initial_data(setup: &Config) -> ServerData {
    ServerData::initial(setup.zookeeper.clone(), setup.stores.clone())
}

fn draws_numbers(setup: &Config) -> bool {
    setup.programs.iter().any(|program| program.draws_numbers())
}

/// The outcome of a twin run that corresponds to the one at this index.
fn twin_of(orders: &mut Orders, turns: &[Turn], breadth: Breadth, at: usize) -> Result<Option<Contents>, ProgramError> {
    let twins = orders.outcomes(turns, breadth)?;
    Ok(twins.get(at).or(twins.first()).map(|twin| orders.contents(twin)))
}

impl Reference {
    /// In trimmed orders, each client starts right after the last write or result of the one before.
    pub fn new(world: &World, ignored: Ignored, skew: u64, end: Option<End>, aspect: Aspect) -> Self {
        let solo = Solo::beside(world).until(end.clone());
        let plain = Orders::new(solo, initial_data(world.config()), ignored.clone(), aspect);
        // Without a shared clock, each client has its own time.
        let skew = if world.has_clock() { skew } else { u32::MAX.into() };
        Self {
            ignored,
            skew,
            end,
            aspect,
            plain,
            random: FxHashMap::default(),
            has_rejected_chance: false,
            tests_for_choices: false,
            advanced: None,
            reseeded: None,
            initial_texts: None,
        }
    }

    /// The least time that a client of these trimmed orders runs on after its last write or result. `None` if that
    /// changes with the start times or the random numbers, and so may be less in another run.
    pub fn shortest_tail(&mut self, setup: &Config, groups: &[Group]) -> Result<Option<u64>, ProgramError> {
        let tails =
            |outcomes: &[Serial]| -> Vec<_> { outcomes.iter().flat_map(|it| &it.runs).map(|it| it.tail).collect() };
        let mut all = Vec::new();
        let varies = any_order(groups, &mut Vec::new(), &mut |order| {
            let plain = turns(groups, order);
            let outcomes = self.plain.outcomes(&plain, None)?;
            let Some(end) = outcomes.first().map(|it| self.plain.contents(it).now) else { return Ok(false) };
            let own = tails(&outcomes);
            all.extend(own.iter().flatten().copied());
            for turns in schedules(groups, order, Some(end + SHORT_DELAY.get())) {
                if tails(&self.plain.outcomes(&turns, None)?) != own {
                    return Ok(true);
                }
            }
            Ok(draws_numbers(setup) && tails(&self.random(setup, OTHER_STREAM).outcomes(&plain, None)?) != own)
        })?;
        Ok(all.into_iter().min().filter(|_| !varies))
    }

    pub fn has_fit(&mut self, query: Query<'_>) -> Result<bool, ProgramError> {
        Ok(matches!(self.find(query)?, Found::Fit(_)))
    }

    pub fn find(&mut self, query: Query<'_>) -> Result<Found, ProgramError> {
        let (now, clients) = (query.timing.length, query.setup.clients.len());
        let stages = [
            Some(Stage::Plain),
            query.setup.stores.has_real().then_some(Stage::Renamed),
            draws_numbers(query.setup).then_some(Stage::Random),
            (now > 0).then_some(Stage::Late),
        ];
        let (mut best, mut has_complete_order) = (None::<Candidate>, false);
        for &breadth in query.breadths {
            for stage in stages.into_iter().flatten() {
                let mut fits = |order: &[usize]| {
                    for turns in schedules(query.groups, order, (stage == Stage::Late).then_some(now)) {
                        for outcome in self.plain.outcomes(&turns, breadth)?.iter().enumerate() {
                            has_complete_order |= order.len() >= clients;
                            let (contents, comparison, slack) =
                                self.compare(query, (&turns, breadth), outcome, stage)?;
                            let is_fit = query.accepts(&comparison);
                            if is_fit || best.as_ref().is_none_or(|it| comparison.distance() < it.comparison.distance())
                            {
                                best = Some(Candidate { order: order.into(), comparison, contents, breadth, slack });
                            }
                            if is_fit {
                                return Ok(true);
                            }
                        }
                    }
                    Ok(false)
                };
                if any_order(query.groups, &mut Vec::new(), &mut fits)? {
                    return Ok(Found::Fit(best.expect("an order fits")));
                }
            }
        }
        if self.has_rejected_chance && !std::mem::replace(&mut self.tests_for_choices, true) {
            return self.find(query);
        }
        Ok(best.filter(|_| has_complete_order).map_or(Found::Nothing, Found::Nearest))
    }

    /// Compares the run with one outcome of the turns, which it returns as a pattern, with the slack.
    fn compare(
        &mut self,
        query: Query<'_>,
        (turns, breadth): (&[Turn], Breadth),
        (at, outcome): (usize, &Serial),
        stage: Stage,
    ) -> Result<(Contents, Comparison, u64), ProgramError> {
        let Query { setup, actual, losses, timing, .. } = query;
        let mut expected = self.plain.contents(outcome);
        expected.widen(actual);
        if stage >= Stage::Random && draws_numbers(setup) {
            let twin = twin_of(self.random(setup, OTHER_STREAM), turns, breadth, at)?;
            twin.iter().for_each(|twin| expected.blur(twin, Blur::Chance));
            if self.tests_for_choices {
                let mut twins = Vec::from_iter(twin);
                for stream in FURTHER_STREAMS {
                    twins.extend(twin_of(self.random(setup, stream), turns, breadth, at)?);
                }
                twins.iter().skip(1).for_each(|twin| expected.blur(twin, Blur::Chance));
                twins::unbind_choices(&mut expected, twins);
            }
        }
        let mut opaque = expected.opaque();
        if stage == Stage::Late && !turns.iter().any(|turn| matches!(turn, Turn::WaitUntil(_))) {
            let twin = twin_of(&mut self.plain, &delayed(turns, timing.length), breadth, at)?;
            twin.iter().for_each(|twin| opaque.extend(expected.blur_times(twin)));
            // If requests take time, then those of two clients are further apart in some runs than in others.
            if setup.ticks.are_on() {
                let twin = twin_of(&mut self.plain, &spaced(turns, SERIAL_GAP.get()), breadth, at)?;
                twin.iter().for_each(|twin| opaque.extend(expected.blur_times(twin)));
            }
            opaque.extend(expected.opaque());
        }
        if stage >= Stage::Renamed && setup.stores.has_real() {
            let mut uuids = server_ids::uuids_in(&expected);
            if !uuids.is_empty() {
                let twin = twin_of(self.reseeded(setup), turns, breadth, at)?;
                let constants = twin.map_or_else(|| uuids.clone(), |it| server_ids::uuids_in(&it.widened(&expected)));
                uuids = &uuids - &constants;
            }
            let (orders, sequences) = self.advanced(setup);
            expected.find_ids(twin_of(orders, turns, breadth, at)?.as_ref(), &Evidence { sequences, uuids: &uuids });
        }
        // The slack applies either way, so the extra time moves the middle of the range.
        let middle = timing.extra.div_ceil(2);
        let slack = timing.slack.unwrap_or_else(|| expected.slack(timing.length, self.skew) + middle);
        let adjust = |serial: &mut Contents| {
            serial.patterns_mut().for_each(|it| if timing.is_precise { it.sharpen() } else { it.postpone(middle) });
        };
        expected.patterns_mut().for_each(Pattern::free_client_ids);
        let mut comparison = actual.compare(&expected, losses, Tolerance::free(slack));
        if !query.accepts(&comparison) && expected.has_times() {
            // The twin needs new runs, so it is asked only if its answer can make the order fit.
            let mut moving = expected.clone().with_moving_times();
            adjust(&mut moving);
            comparison = actual.compare(&moving, losses, Tolerance::free(slack));
            if query.accepts(&comparison) {
                let delay = if slack < MAX_SHORT_RUN.get() {
                    SHORT_DELAY.get()
                } else {
                    slack.min(1 << 32).next_power_of_two()
                };
                let twin = twin_of(&mut self.plain, &delayed(turns, delay), breadth, at)?;
                twin.iter().for_each(|twin| expected.find_moving_times(twin, delay));
                adjust(&mut expected);
                comparison = actual.compare(&expected, losses, Tolerance::free(slack));
            }
        }
        // A choice among few constants may be the same in the twin, and then looks fixed.
        if stage >= Stage::Random && draws_numbers(setup) && !self.has_rejected_chance && !comparison.is_match() {
            let mut hopeful = expected.clone().with_moving_times();
            hopeful.patterns_mut().for_each(Pattern::free_long_words);
            self.has_rejected_chance = actual.compare(&hopeful, losses, Tolerance::free(slack)).is_match();
        }
        comparison.guesses.add(Leniency::Random, opaque.iter().cloned());
        if query.accepts(&comparison) {
            // A client that runs twice draws the same words again, whereas a restarted one does not.
            let draws = |slot: usize| setup.programs[usize::from(setup.clients[slot].program)].draws_numbers();
            let repeats = (0..turns.len())
                .any(|at| matches!(turns[at], Turn::Run(slot) if draws(slot)) && turns[..at].contains(&turns[at]));
            comparison = self.rename(query, &mut expected, slack, repeats)?.unwrap_or(comparison);
        }
        comparison.left_out.extend(expected.inexact());
        comparison.guesses.add(Leniency::Random, opaque);
        Ok((expected, comparison, slack))
    }

    /// Compares again, with one value of the run for all copies of each generated value. `None` if there are none.
    fn rename(
        &mut self,
        query: Query<'_>,
        expected: &mut Contents,
        slack: u64,
        may_draw_twice: bool,
    ) -> Result<Option<Comparison>, ProgramError> {
        let (mut initial, mut fixed) = (None, BTreeSet::new());
        if expected.named().any(|(_, pattern)| pattern.contains(&Pattern::is_wildcard)) {
            let all = || Contents::whole(self.plain.initial()).fixed_texts().collect();
            initial = Some(&*self.initial_texts.get_or_insert_with(all));
            fixed.extend(expected.fixed_texts());
        }
        let is_old = |text: &str| fixed.contains(text) || initial.is_some_and(|initial| initial.contains(text));
        // A random choice among old values generates nothing, and two clients may choose the same.
        let is_fresh = |variable: &Variable| !may_draw_twice && !is_old(&variable.value);
        expected.patterns_mut().for_each(|pattern| pattern.unbind(&|variable| !is_fresh(variable)));

        let (actual, expected) = (query.actual.widened(expected), &*expected);
        let graph = Graph::new(&actual, expected, &is_old);
        if graph.is_empty() {
            return Ok(None);
        }
        // The search for a bijection can be long, and ends soon once nothing fits.
        let is_over = || self.end.as_ref().is_some_and(End::is_reached);
        let compare = |renaming: &Renaming| match is_over() {
            true => Comparison { differences: [Default::default()].into(), ..Comparison::default() },
            false => actual.compare(expected, query.losses, Tolerance { slack, renaming }),
        };
        let fits = |renaming: &Renaming| query.accepts(&compare(renaming));
        let comparison = match graph.search(&fits) {
            Some(renaming) => {
                let mut comparison = compare(&renaming);
                comparison.guesses.add(Leniency::IdOrder, order::reordered(&actual, expected, &renaming));
                let reversed = order::reversed((&actual, expected), &graph, &renaming, &fits);
                comparison.guesses.add(Leniency::ReversedIds, reversed);
                if graph.needs_old_time(&renaming, &fits) {
                    comparison.guesses.add(Leniency::OldWord, expected.groups_with(Source::Time));
                }
                comparison
            }
            None => {
                self.has_rejected_chance |= !expected.groups_with(Source::Chance).is_empty();
                graph.explain(&compare)
            }
        };
        if is_over() { Err(ProgramError::Stopped) } else { Ok(Some(comparison)) }
    }

    /// The same orders in another world.
    fn twins(&self, setup: Config) -> Orders {
        let (data, solo) = (initial_data(&setup), Solo::new(setup).until(self.end.clone()));
        Orders::new(solo, data, self.ignored.clone(), self.aspect)
    }

    fn advanced(&mut self, setup: &Config) -> &mut (Orders, Vec<Sequence>) {
        let advanced = self.advanced.take().unwrap_or_else(|| {
            let mut advanced = setup.clone();
            let sequences = advanced.stores.iter_mut().flat_map(|server| server.advance_sequences()).collect();
            (self.twins(advanced), sequences)
        });
        self.advanced.insert(advanced)
    }

    fn reseeded(&mut self, setup: &Config) -> &mut Orders {
        let reseeded = self.reseeded.take().unwrap_or_else(|| {
            let mut reseeded = setup.clone();
            reseeded.stores.iter_mut().for_each(|server| _ = server.reseed());
            self.twins(reseeded)
        });
        self.reseeded.insert(reseeded)
    }

    fn random(&mut self, setup: &Config, stream: u64) -> &mut Orders {
        let random = self.random.remove(&stream).unwrap_or_else(|| {
            // Verification shows that the other programs depend on no random number, and their ids keep their names.
            let reseed = |it: &Program| it.with_stream(stream).filter(|_| it.draws_numbers());
            let mut reseeded = setup.clone();
            reseeded.programs = setup.programs.iter().map(|it| reseed(it).unwrap_or_else(|| it.clone())).collect();
            self.twins(reseeded)
        });
        self.random.entry(stream).or_insert(random)
    }
}
