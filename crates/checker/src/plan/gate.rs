//! The condition on cost under which an optional stage begins.

use super::log::{Log, StageBudget};

/// An optional stage begins only while a cost is below a budget.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Gate {
    /// What the cost is of, for the log.
    subject: &'static str,
    cost: u64,
    /// The factor of the cost, if observations are more expensive than usual or several searches share the budget.
    weight: u64,
    budget: StageBudget,
    is_inclusive: bool,
}

impl Gate {
    pub fn below(budget: StageBudget, subject: &'static str, cost: u64) -> Self {
        Self { subject, cost, weight: 1, budget, is_inclusive: false }
    }

    pub fn at_most(budget: StageBudget, subject: &'static str, cost: u64) -> Self {
        Self { is_inclusive: true, ..Self::below(budget, subject, cost) }
    }

    pub fn weighted(self, weight: u64) -> Self {
        Self { weight, ..self }
    }

    /// Whether the stage may begin. Otherwise the log says why not.
    pub fn admits(&self, stage: &'static str, log: &Log) -> bool {
        let weighted = self.weight * self.cost;
        if weighted < self.budget.amount || self.is_inclusive && weighted == self.budget.amount {
            return true;
        }
        let weight =
            if self.weight == 1 { String::new() } else { format!(" × {} (for processes or streams)", self.weight) };
        let reason = format!("{} is {}{weight}, and the limit is {}", self.subject, self.cost, self.budget);
        log.skip(stage, self.budget, reason);
        false
    }
}
