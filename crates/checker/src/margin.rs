//! Safety margins of production code: the shortest pause, `work()` step or clock skew that breaks a scenario.
//!
//! A margin is found by bisection over checks. Only its upper end is certain, because that has a counterexample. Its
//! lower end is a pass, within the bounds that the pass prints.

use std::fmt;
use std::time::{Duration, Instant};

use overtake_platform::advice::Setting;
use overtake_sim::bounds::DEFAULT_PAUSE;
use overtake_sim::world::{Fault, seconds};

use crate::check::{Checked, Finding, Options, Reason, Verdict, check};
use crate::plan::support::Feature;
use crate::scenario::Scenario;

/// The quantity that a margin measures.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Dimension {
    /// The length of one pause of a client, or delay of its requests.
    Pause,
    /// The length of a `work()` step, without pauses.
    Work,
    /// The skew of one client's wall clock, without pauses.
    Skew,
}

impl Dimension {
    /// `pause`, `work` or `skew`.
    pub fn name(self) -> &'static str {
        match self {
            Self::Pause => "pause",
            Self::Work => "work",
            Self::Skew => "skew",
        }
    }

    /// The longest length that is tried: two minutes, or the scenario's bound if that is longer.
    pub fn limit(self, scenario: &Scenario) -> Duration {
        let stated = match self {
            Self::Pause => scenario.time().pause,
            Self::Work => scenario.time().work,
            Self::Skew => scenario.time().skew,
        };
        stated.unwrap_or_default().max(Duration::from_millis(DEFAULT_PAUSE.get()))
    }

    fn bounded(self, scenario: Scenario, length: u64) -> Scenario {
        let time = Duration::from_millis(length);
        match self {
            Self::Pause => scenario.pauses((length > 0).into()).longest_pause(time),
            Self::Work => scenario.longest_work(time),
            Self::Skew => scenario.clock_skew(time),
        }
    }

    fn describe(self, length: Duration) -> String {
        match self {
            Self::Pause => format!("one pause of {}", text(length)),
            Self::Work => format!("work() of {}", text(length)),
            Self::Skew => format!("clock skew of {}", text(length)),
        }
    }
}

fn text(time: Duration) -> String {
    seconds(time.as_millis() as u64)
}

/// A check of the scenario with one length.
#[derive(Debug)]
#[non_exhaustive]
pub struct Probe {
    /// The length.
    pub length: Duration,
    /// The scenario with that bound.
    pub scenario: Scenario,
    /// The result.
    pub checked: Box<Checked>,
}

impl Probe {
    /// Why a pass says nothing about this length.
    fn cut_short(&self) -> Option<String> {
        let reached = self.checked.coverage.as_ref()?.cut_in_wait?;
        let depth = self.scenario.wording().name(Setting::Depth);
        Some(format!("another client runs out of steps after {}; raise {depth}", text(reached)))
    }
}

/// How much of one [`Dimension`] a scenario survives.
#[derive(Debug)]
#[non_exhaustive]
pub struct Margin {
    /// The quantity that was varied.
    pub dimension: Dimension,
    /// The longest length at which nothing was found; `None` if there is none.
    pub survived: Option<Probe>,
    /// The shortest length with a counterexample; `None` if there is none up to two minutes or the stated bound.
    pub broken: Option<Probe>,
    /// A length between those whose check gave no verdict. The bisection ends there.
    pub undecided: Option<Probe>,
}

impl Margin {
    /// The counterexample at the shortest length that has one.
    pub fn counterexample(&self) -> Option<&Finding> {
        match &self.broken.as_ref()?.checked.verdict {
            Verdict::Falsified(findings) => findings.first(),
            _ => None,
        }
    }

    /// Asserts that nothing was found at this length or a longer one.
    ///
    /// # Panics
    /// Otherwise. The message has the margin and its counterexample.
    #[track_caller]
    pub fn assert_at_least(&self, least: Duration) {
        if self.survived.as_ref().is_some_and(|probe| probe.length >= least) {
            return;
        }
        let evidence = self.broken.as_ref().filter(|probe| probe.length <= least);
        let evidence = evidence.and_then(|probe| crate::prove::explanation(&probe.scenario, &probe.checked));
        let help = || match self.undecided.is_none() && self.broken.is_none() {
            true => "help: lengths above 2 minutes are tried only if the scenario states such a bound".into(),
            false => String::new(),
        };
        let (what, evidence) = (self.dimension.describe(least), evidence.unwrap_or_else(help));
        let message = format!("the scenario was not shown to survive {what}: {self}\n\n{evidence}");
        panic!("{}", crate::output::escape::terminal(message.trim_end()));
    }
}

impl fmt::Display for Margin {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let coverage = self.survived.as_ref().and_then(|probe| probe.checked.coverage.as_ref());
        if self.dimension == Dimension::Work && self.broken.is_none() && coverage.is_some_and(|it| !it.has_work) {
            return f.write_str("no client calls work()");
        }
        let work = self
            .survived
            .as_ref()
            .filter(|_| self.dimension != Dimension::Work && coverage.is_some_and(|it| it.has_work));
        let work =
            work.and_then(|probe| probe.scenario.time().work).map(|work| format!("work() takes up to {}", text(work)));
        let broken = self.broken.as_ref().map(|probe| match probe.length.is_zero() {
            true => format!("broken without any {}", self.dimension.name()),
            false => format!("broken by {}", self.dimension.describe(probe.length)),
        });
        let survived = self.survived.as_ref().map(|probe| match broken {
            Some(_) => format!("nothing found at {}", text(probe.length)),
            None => format!("nothing found with {}", self.dimension.describe(probe.length)),
        });
        let undecided = self.undecided.as_ref().map(|probe| {
            let why = probe.cut_short().or(probe.checked.verdict.why().map(str::to_owned));
            format!("no verdict at {}: {}", text(probe.length), why.unwrap_or_default())
        });
        f.write_str(&[broken, survived, work, undecided].into_iter().flatten().collect::<Vec<_>>().join("; "))
    }
}

/// The margins of a scenario in every [`Dimension`].
#[derive(Debug)]
#[non_exhaustive]
pub struct Margins {
    /// The margin for one pause.
    pub pause: Margin,
    /// The margin for `work()`.
    pub work: Margin,
    /// The margin for clock skew.
    pub skew: Margin,
}

impl fmt::Display for Margins {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "pause: {}\nwork: {}\nskew: {}", self.pause, self.work, self.skew)
    }
}

impl Scenario {
    /// Finds the shortest pause, `work()` step and clock skew that break production code. See [`margins`].
    ///
    /// # Panics
    /// If the scenario is invalid, or its clients are models.
    #[track_caller]
    pub fn margin(&self) -> Margins {
        margins(self, &Options::default()).unwrap_or_else(|why| panic!("{}", crate::output::escape::terminal(&why)))
    }
}

/// Finds the margins of a scenario, each up to two minutes or the scenario's own bound.
///
/// Only the clock makes keys and sessions expire here: `.key_expiries(n)`, `.expiries(n)` and `.pauses(n)` are left
/// out, and other faults stay. Work and a pause add up against a lease that is not renewed. So if long work alone
/// breaks the scenario and its length is not stated, the other two margins are those for work of 0 s.
///
/// The time limit in `options` applies to all checks together. When it is reached, each margin has the lengths that
/// were decided so far, and the next one as [`undecided`](Margin::undecided).
///
/// # Errors
/// As [`check`], and if the clients are models.
pub fn margins(scenario: &Scenario, options: &Options) -> Result<Margins, String> {
    let (base, checker) = (without_untimed_faults(scenario)?, Checker::new(options));
    let work = bisect(&base, Dimension::Work, &checker)?;
    let base = if work.broken.is_some() { without_default_work(base) } else { base };
    let (pause, skew) = (bisect(&base, Dimension::Pause, &checker)?, bisect(&base, Dimension::Skew, &checker)?);
    Ok(Margins { pause, work, skew })
}

/// Finds one of the [`margins`], which is cheaper than all three.
///
/// # Errors
/// As [`margins`].
pub fn margin(scenario: &Scenario, dimension: Dimension, options: &Options) -> Result<Margin, String> {
    let (mut base, checker) = (without_untimed_faults(scenario)?, Checker::new(options));
    if dimension != Dimension::Work && base.time().work.is_none() {
        let long_work = checker.check(&Dimension::Work.bounded(base.clone(), DEFAULT_PAUSE.get()))?;
        if matches!(long_work.verdict, Verdict::Falsified(_)) {
            base = without_default_work(base);
        }
    }
    bisect(&base, dimension, &checker)
}

/// Runs checks that share one time limit.
struct Checker<'a> {
    options: &'a Options,
    start: Instant,
}

impl<'a> Checker<'a> {
    fn new(options: &'a Options) -> Self {
        Self { options, start: Instant::now() }
    }

    fn check(&self, scenario: &Scenario) -> Result<Checked, String> {
        let mut options = self.options.clone();
        options.limits.time = options.limits.time.map(|limit| limit.saturating_sub(self.start.elapsed()));
        check(scenario, &options)
    }
}

fn without_untimed_faults(scenario: &Scenario) -> Result<Scenario, String> {
    scenario.validate().map_err(|error| error.to_string())?;
    scenario.require(Feature::Margin)?;
    let budget = [Fault::KeyExpiry, Fault::Expiry].into_iter().fold(scenario.budget(), |all, it| all.with(it, 0));
    // With this bound stated, every check combines a pause with a late start and long work.
    let long_waits = scenario.time().long_waits.unwrap_or(1);
    let base = scenario.clone().with_budget(budget).key_expiries(0).pauses(0).long_waits(long_waits);
    Ok(base.bounded_verdicts())
}

fn without_default_work(scenario: Scenario) -> Scenario {
    let work = scenario.time().work.unwrap_or_default();
    scenario.longest_work(work)
}

fn bisect(base: &Scenario, dimension: Dimension, checker: &Checker<'_>) -> Result<Margin, String> {
    let mut margin = Margin { dimension, survived: None, broken: None, undecided: None };
    let mut next = Some(dimension.limit(base).as_nanos().div_ceil(1_000_000) as u64);
    while let Some(length) = next {
        let scenario = dimension.bounded(base.clone(), length);
        let probe =
            Probe { length: Duration::from_millis(length), checked: Box::new(checker.check(&scenario)?), scenario };
        // A goal may need more time than a short length allows. Such a search is still complete.
        let is_vacuous = matches!(probe.checked.reason, Some(Reason::Vacuous(_)));
        match probe.checked.verdict {
            Verdict::Falsified(_) => margin.broken = Some(probe),
            Verdict::Proved if probe.cut_short().is_some() => return Ok(Margin { undecided: Some(probe), ..margin }),
            Verdict::Proved => margin.survived = Some(probe),
            _ if is_vacuous && margin.broken.is_some() => margin.survived = Some(probe),
            _ => return Ok(Margin { undecided: Some(probe), ..margin }),
        }
        let millis = |probe: &Probe| probe.length.as_millis() as u64;
        next = margin.broken.as_ref().and_then(|high| next_length(margin.survived.as_ref().map(millis), millis(high)));
    }
    Ok(margin)
}

/// The next length to try above one that was survived and below one that breaks.
///
/// Most margins lie at a round number, so round numbers come first, and then their neighbours.
fn next_length(survived: Option<u64>, broken: u64) -> Option<u64> {
    let Some(low) = survived else { return (broken > 0).then_some(0) };
    let mut step = 10_000;
    while step > 1 {
        let (first, last) = (low / step + 1, (broken - 1) / step);
        if first <= last {
            return Some(first.midpoint(last) * step);
        }
        match (low.is_multiple_of(step), broken.is_multiple_of(step)) {
            _ if broken - low <= 1 => return None,
            (true, _) => return Some(low + 1),
            (_, true) => return Some(broken - 1),
            _ => step /= 10,
        }
    }
    (broken - low > 1).then(|| low.midpoint(broken))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The ends of the bisection and its number of checks, if lengths from `threshold` on break the scenario.
    fn bisection(threshold: u64) -> (Option<u64>, u64, usize) {
        let (mut survived, mut broken, mut checks) = (None, DEFAULT_PAUSE.get(), 1);
        while let Some(length) = next_length(survived, broken) {
            if length >= threshold {
                broken = length
            } else {
                survived = Some(length)
            }
            checks += 1;
        }
        (survived, broken, checks)
    }

    #[test]
    fn every_threshold_is_found_to_the_millisecond() {
        for threshold in 0..=DEFAULT_PAUSE.get() {
            let (survived, broken, checks) = bisection(threshold);
            assert_eq!((survived, broken), (threshold.checked_sub(1), threshold));
            assert!(checks <= 30, "{checks} checks for {threshold}");
        }
    }

    #[test]
    fn a_round_margin_takes_few_checks() {
        assert!(bisection(20_001).2 <= 7 && bisection(30_000).2 <= 8);
    }
}
