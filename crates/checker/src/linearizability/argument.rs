//! Explains a violation by the shortest prefix of the history that is not linearizable.

use std::fmt;

use super::Outcome;
use super::history::{History, Operation};
use super::search::{End, Interval, IntervalOf, search};
use super::spec::Spec;

/// The number of states and calls that an explanation lists.
const MAX_SHOWN: usize = 6;

/// The explanation of a violation. It holds whatever the calls do that are pending at the end of the shortest violating
/// prefix.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Argument {
    /// The object, where there are several.
    pub key: Option<String>,
    /// The line of the return that ends the shortest violating prefix.
    pub line: usize,
    /// The call that returns there.
    pub call: String,
    /// The reply to that call.
    pub answer: String,
    /// The precondition of that reply.
    pub needs: String,
    /// An order of the calls up to the line, as far as they are needed.
    pub order: Vec<String>,
    /// Calls that are open at the line, and may have taken effect or not.
    pub open: Vec<String>,
    /// The possible values of the object before the call that returns at this line, each with its last call.
    pub finals: Vec<String>,
    /// How many more of those there are.
    pub more: usize,
}

impl fmt::Display for Argument {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { line, call, answer, needs, .. } = self;
        let on_key = self.key.as_ref().map_or(String::new(), |key| format!(" on {key}"));
        writeln!(f, "There is no order of the calls{on_key} up to line {line}.")?;
        writeln!(f, "  {call} returned {answer}, so {needs}")?;
        if !self.order.is_empty() {
            let omitted = self.order.len().saturating_sub(MAX_SHOWN);
            let before = if omitted > 0 { format!("{omitted} calls; ") } else { String::new() };
            writeln!(f, "  a valid order before that line: {before}{}", self.order[omitted..].join("; "))?;
        }
        if !self.open.is_empty() {
            writeln!(f, "  pending calls: {}", self.open.join("; "))?;
        }
        write!(f, "  possible states:")?;
        self.finals.iter().try_for_each(|state| write!(f, "\n    {state}"))?;
        if self.more > 0 {
            write!(f, "\n    and {} more", self.more)?;
        }
        Ok(())
    }
}

/// The result for one object.
pub(super) struct Found {
    pub configurations: usize,
    pub outcome: Outcome,
}

/// The prefix before `moment`. Calls that return later are pending.
fn until<S: Spec>(history: &History<S>, moment: usize) -> Vec<IntervalOf<'_, S>> {
    let before = history.operations.iter().take_while(|operation| operation.called < moment);
    let returned = |operation: &Operation<S::Op, S::Answer>| operation.returned.filter(|returned| *returned < moment);
    let interval = |operation| Interval {
        called: Operation::called(operation),
        returned: returned(operation).zip(operation.answer.as_ref()),
        op: &operation.op,
    };
    before.map(interval).collect()
}

impl<O, A> Operation<O, A> {
    fn called(&self) -> usize {
        self.called
    }

    /// Formats the call as `a's write 1 (lines 1 to 3)`.
    fn describe(&self, has_lines: bool) -> String {
        if !has_lines {
            return format!("{}'s {}", self.process, self.call_text);
        }
        let when = match self.returned {
            Some(returned) => format!("lines {} to {returned}", self.called),
            None => format!("line {}, never answered", self.called),
        };
        format!("{}'s {} ({when})", self.process, self.call_text)
    }
}

/// Looks for an order, and for an argument when there is none.
pub(super) fn check<S: Spec>(spec: &S, history: &History<S>, key: Option<&str>, limit: usize) -> Found {
    let whole = search(spec, &history.initial, &until(history, usize::MAX), limit);
    let mut configurations = whole.configurations;
    let (returned, mut finals) = match whole.end {
        End::Order => return Found { configurations, outcome: Outcome::Holds },
        End::CutOff => return Found { configurations, outcome: Outcome::Undecided },
        End::Stuck { returned, finals } => (returned, finals),
    };
    let mut returns: Vec<usize> = history.operations.iter().filter_map(|operation| operation.returned).collect();
    returns.sort_unstable();
    // Linearizability is prefix-closed, so bisection finds the shortest violating prefix.
    let (mut with, mut without) = (returned, returns.len());
    while with + 1 < without {
        let middle = with.midpoint(without);
        let tried = search(spec, &history.initial, &until(history, returns[middle - 1] + 1), usize::MAX);
        configurations += tried.configurations;
        match tried.end {
            End::Stuck { finals: those, .. } => (without, finals) = (middle, those),
            _ => with = middle,
        }
    }
    let argument = argue(spec, history, returns[without - 1], &finals, key);
    Found { configurations, outcome: Outcome::Violated(Box::new(argument)) }
}

fn argue<S: Spec>(
    spec: &S,
    history: &History<S>,
    line: usize,
    finals: &[(S::State, Vec<usize>)],
    key: Option<&str>,
) -> Argument {
    let operations = &history.operations;
    let wrong = operations.iter().position(|operation| operation.returned == Some(line)).expect("a call returns there");
    let operation = &operations[wrong];
    let answer = operation.answer.as_ref().expect("it has returned");
    let order: &[usize] = finals.first().map_or(&[], |(_, order)| order);
    let describe = |(state, order): &(S::State, Vec<usize>)| {
        let last = order
            .last()
            .map_or("at first".into(), |last| format!("after {}", operations[*last].describe(history.has_lines)));
        format!("{last} {}", spec.holds(state))
    };
    let open = |(at, operation): &(usize, &Operation<S::Op, S::Answer>)| {
        *at != wrong && operation.called < line && operation.returned.is_none_or(|returned| returned > line)
    };
    Argument {
        key: key.map(str::to_owned),
        line,
        call: operation.describe(history.has_lines),
        answer: operation.answer_text.clone(),
        needs: spec.needs(&operation.op, answer),
        order: order.iter().map(|i| operations[*i].describe(history.has_lines)).collect(),
        open: operations
            .iter()
            .enumerate()
            .filter(open)
            .map(|(_, operation)| operation.describe(history.has_lines))
            .collect(),
        finals: finals.iter().take(MAX_SHOWN).map(describe).collect(),
        more: finals.len().saturating_sub(MAX_SHOWN),
    }
}
