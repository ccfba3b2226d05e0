//! The log of a check: which stages ran, what they cost, and which ones a budget ruled out.
//!
//! The entries are part of the result. Each is also a `tracing` event with the target [`LOG_TARGET`], so that a long
//! check can be watched.

use std::cell::RefCell;
use std::fmt;

/// The target of the `tracing` events of a check. Their level is `DEBUG`.
pub const LOG_TARGET: &str = "overtake::plan";

/// A limit on the cost of a stage.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct StageBudget {
    /// The bound of the plan from which the amount is derived.
    pub name: &'static str,
    /// The limit, in the unit of [`LogEntry::cost`] unless the name says otherwise.
    pub amount: u64,
}

impl StageBudget {
    pub(crate) fn new(name: &'static str, amount: u64) -> Self {
        Self { name, amount }
    }
}

impl fmt::Display for StageBudget {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} ({})", self.amount, self.name)
    }
}

/// One stage of a check. The names of stages and the texts are for people, and may change in any release.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct LogEntry {
    /// The name of the stage in the plan.
    pub stage: &'static str,
    /// How many stages enclose this one. Their entries precede it.
    pub nesting: usize,
    /// What the stage has searched; empty for a stage that searches nothing itself.
    pub bounds: String,
    /// The cost at which the stage is abandoned, or below which a skipped stage would have begun.
    pub budget: Option<StageBudget>,
    /// Whether the stage applied to the check, but did not begin because of its budget.
    pub is_skipped: bool,
    /// How the stage has ended.
    pub outcome: String,
    /// The new observations of clients in this stage and in those that it encloses, plus one for every few states.
    pub cost: u64,
    /// The client processes that were started from scratch meanwhile. Concurrent checks count each other's, and the
    /// number can vary with more than one thread.
    pub process_starts: u64,
}

/// Records the stages of one check.
pub(crate) struct Log {
    scenario: String,
    records: RefCell<Records>,
}

#[derive(Default)]
struct Records {
    entries: Vec<LogEntry>,
    /// The stages that have not ended, the outermost first.
    open: Vec<Open>,
}

struct Open {
    entry: usize,
    process_starts_before: u64,
}

impl Log {
    pub fn new(scenario: &str) -> Self {
        Self { scenario: scenario.into(), records: RefCell::default() }
    }

    /// Begins a stage inside the current one.
    pub fn enter(&self, stage: &'static str) {
        let Records { entries, open } = &mut *self.records.borrow_mut();
        entries.push(LogEntry { stage, nesting: open.len(), ..LogEntry::default() });
        open.push(Open { entry: entries.len() - 1, process_starts_before: process_starts() });
    }

    /// States what the current stage is about to search, and what that may cost.
    pub fn describe(&self, bounds: String, budget: Option<StageBudget>) {
        let Records { entries, open } = &mut *self.records.borrow_mut();
        let entry = &mut entries[open.last().expect("a stage has begun").entry];
        (entry.bounds, entry.budget) = (bounds, budget);
        let budget = budget.map(|budget| format!("; budget {budget}")).unwrap_or_default();
        self.emit(entry, format_args!("{}: {}{budget}", entry.stage, entry.bounds));
    }

    /// Adds to the cost of the current stage, and of those that enclose it.
    pub fn spend(&self, cost: u64) {
        let Records { entries, open } = &mut *self.records.borrow_mut();
        open.iter().for_each(|open| entries[open.entry].cost += cost);
    }

    /// Ends the current stage.
    pub fn leave(&self, outcome: impl Into<String>) {
        let Records { entries, open } = &mut *self.records.borrow_mut();
        let open = open.pop().expect("a stage has begun");
        let entry = &mut entries[open.entry];
        entry.outcome = outcome.into();
        entry.process_starts = process_starts() - open.process_starts_before;
        let mut text = entry.outcome.clone();
        if entry.cost > 0 {
            text += &format!("; cost {}", entry.cost);
        }
        if entry.process_starts > 0 {
            text += &format!("; {}", counted(entry.process_starts, "process start"));
        }
        // A stage with bounds has had a line of its own.
        match entry.bounds.is_empty() {
            true => self.emit(entry, format_args!("{}: {text}", entry.stage)),
            false => self.emit(entry, format_args!("└ {text}")),
        }
    }

    /// Records that a part of the current stage begins again in a new world.
    pub fn restart(&self, reason: String) {
        self.enter("restart");
        self.leave(reason);
    }

    /// Records that a stage does not begin because of a budget, unless the current stage has skipped it before.
    pub fn skip(&self, stage: &'static str, budget: StageBudget, reason: String) {
        let Records { entries, open } = &mut *self.records.borrow_mut();
        let (first, nesting) = (open.last().map_or(0, |open| open.entry), open.len());
        if entries[first..].iter().any(|it| it.is_skipped && it.stage == stage && it.nesting == nesting) {
            return;
        }
        let outcome = format!("skipped: {reason}");
        let entry = LogEntry { stage, nesting, budget: Some(budget), is_skipped: true, outcome, ..LogEntry::default() };
        self.emit(&entry, format_args!("{stage}: {}", entry.outcome));
        entries.push(entry);
    }

    pub fn into_entries(self) -> Vec<LogEntry> {
        self.records.into_inner().entries
    }

    fn emit(&self, entry: &LogEntry, line: fmt::Arguments<'_>) {
        let (scenario, stage, nesting) = (self.scenario.as_str(), entry.stage, entry.nesting);
        tracing::debug!(target: LOG_TARGET, scenario, stage, nesting, "{line}");
    }
}

/// A number with its noun, which has a regular plural.
pub(crate) fn counted(count: u64, noun: &str) -> String {
    format!("{count} {noun}{}", if count == 1 { "" } else { "s" })
}

#[cfg(feature = "host")]
use overtake_process::starts_so_far as process_starts;

#[cfg(not(feature = "host"))]
fn process_starts() -> u64 {
    0
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_cost_counts_for_every_enclosing_stage() {
        let log = Log::new("test");
        log.enter("outer");
        log.spend(1);
        log.enter("inner");
        log.spend(2);
        log.leave("complete");
        log.spend(4);
        log.leave("passed");
        let entries: Vec<_> = log.into_entries().into_iter().map(|it| (it.stage, it.nesting, it.cost)).collect();
        assert_eq!(entries, [("outer", 0, 7), ("inner", 1, 2)]);
    }

    #[test]
    fn each_enclosing_stage_reports_a_skip_once() {
        let log = Log::new("test");
        for _ in 0..2 {
            log.enter("outer");
            (0..3).for_each(|_| log.skip("inner", StageBudget::new("budget", 1), "too expensive".into()));
            log.leave("passed");
        }
        let stages: Vec<_> = log.into_entries().into_iter().map(|it| it.stage).collect();
        assert_eq!(stages, ["outer", "inner", "outer", "inner"]);
    }
}
