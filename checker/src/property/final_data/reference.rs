//! Looks for a serial order of the clients that has the same outcome as a run.
//!
//! Plain orders cost little, because the search has explored their histories already. Other random numbers, other start
//! times and the orders of a client's own requests need new runs, and are tried only when no plain order fits.

use overtake_sim::program::{End, ProgramError};
use overtake_sim::world::{Config, Ignored, ServerData, Solo, World};

use super::compare::{Comparison, Contents, Losses};
use super::groups::{Group, any_order, schedules};
use super::orders::{Breadth, Orders, Serial, Turn, delayed};
use super::tokens;

/// A stream of random numbers that no search uses.
const OTHER_STREAM: u64 = 200;
/// A shorter random word may be an amount, whose sum must be right.
const MIN_TOKEN_LEN: usize = 8;
/// A delay that moves every timestamp in seconds, and lets little expire.
pub(super) const SHORT_DELAY: u64 = 2_048;
const MINUTE: u64 = 60_000;

/// How much freedom a serial order has.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Stage {
    Plain,
    /// Words that change with the random numbers match any word.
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
    /// Whether a record may match although all of it was taken for random or for a time.
    pub allows_opaque: bool,
}

/// A serial order, and how it differs from the run.
pub(super) struct Candidate {
    pub order: Vec<usize>,
    pub comparison: Comparison,
    pub contents: Contents,
    pub breadth: Breadth,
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
    pub plain: Orders,
    /// The same with other random numbers.
    random: Option<Orders>,
}

fn initial_data(setup: &Config) -> ServerData {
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
    pub fn new(world: &World, ignored: Ignored, skew: u64, end: Option<End>) -> Self {
        let plain = Orders::new(Solo::beside(world).until(end.clone()), initial_data(world.config()), ignored.clone());
        // Without a shared clock, each client has its own time.
        let skew = if world.has_clock() { skew } else { u32::MAX.into() };
        Self { ignored, skew, end, plain, random: None }
    }

    pub fn find(&mut self, query: Query<'_>) -> Result<Found, ProgramError> {
        let (now, clients) = (query.actual.now, query.setup.clients.len());
        let stages =
            [Some(Stage::Plain), draws_numbers(query.setup).then_some(Stage::Random), (now > 0).then_some(Stage::Late)];
        let (mut best, mut has_complete_order) = (None::<Candidate>, false);
        for &breadth in query.breadths {
            for stage in stages.into_iter().flatten() {
                let mut fits = |order: &[usize]| {
                    for turns in schedules(query.groups, order, (stage == Stage::Late).then_some(now)) {
                        for outcome in self.plain.outcomes(&turns, breadth)?.iter().enumerate() {
                            has_complete_order |= order.len() >= clients;
                            let (contents, comparison) = self.compare(query, (&turns, breadth), outcome, stage)?;
                            let is_fit = comparison.is_match() && (query.allows_opaque || comparison.opaque.is_empty());
                            if is_fit || best.as_ref().is_none_or(|it| comparison.distance() < it.comparison.distance())
                            {
                                best = Some(Candidate { order: order.into(), comparison, contents, breadth });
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
        Ok(best.filter(|_| has_complete_order).map_or(Found::Nothing, Found::Nearest))
    }

    /// Compares the run with one outcome of the turns, which it returns as a pattern.
    fn compare(
        &mut self,
        Query { setup, actual, losses, .. }: Query<'_>,
        (turns, breadth): (&[Turn], Breadth),
        (at, outcome): (usize, &Serial),
        stage: Stage,
    ) -> Result<(Contents, Comparison), ProgramError> {
        let mut expected = self.plain.contents(outcome);
        if stage >= Stage::Random && draws_numbers(setup) {
            twin_of(self.random(setup), turns, breadth, at)?.iter().for_each(|twin| expected.blur(twin, MIN_TOKEN_LEN));
        }
        // A client that runs twice draws the same words again, whereas a restarted one does not.
        let repeats = (0..turns.len()).any(|at| turns[..at].contains(&turns[at]));
        let tokens = if repeats { Vec::new() } else { tokens::shared(&expected) };
        let mut opaque = expected.opaque();
        if stage == Stage::Late && !turns.iter().any(|turn| matches!(turn, Turn::WaitUntil(_))) {
            let twin = twin_of(&mut self.plain, &delayed(turns, actual.now), breadth, at)?;
            twin.iter().for_each(|twin| opaque.extend(expected.blur_times(twin)));
            opaque.extend(expected.opaque());
        }
        let slack = actual.slack(&expected, self.skew);
        let mut comparison = actual.compare(&expected, losses, slack);
        if !comparison.is_match() && expected.has_times() {
            // The twin needs new runs, so it is asked only if its answer can make the order fit.
            let hopeful = actual.compare(&expected.clone().with_moving_times(), losses, slack);
            if hopeful.is_match() {
                let delay = if slack < MINUTE { SHORT_DELAY } else { slack.min(1 << 32).next_power_of_two() };
                let twin = twin_of(&mut self.plain, &delayed(turns, delay), breadth, at)?;
                twin.iter().for_each(|twin| expected.find_moving_times(twin, delay));
                comparison = actual.compare(&expected, losses, slack);
            } else {
                comparison = hopeful;
            }
        }
        if comparison.is_match() {
            let compare = |serial: &Contents| actual.compare(serial, losses, slack);
            comparison = tokens::conflict(&tokens, actual, &expected, &compare).unwrap_or(comparison);
        }
        Ok((expected, Comparison { opaque, ..comparison }))
    }

    fn random(&mut self, setup: &Config) -> &mut Orders {
        self.random.get_or_insert_with(|| {
            let programs = setup.programs.iter().map(|it| it.with_stream(OTHER_STREAM).unwrap_or_else(|| it.clone()));
            let mut reseeded = setup.clone();
            reseeded.programs = programs.collect();
            let solo = Solo::new(reseeded);
            Orders::new(solo.until(self.end.clone()), initial_data(setup), self.ignored.clone())
        })
    }
}
