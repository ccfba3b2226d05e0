//! Plans the serial orders of the calls that a package makes in one process.
//!
//! The orders are the permutations of a multiset, in lexicographic order. Each becomes a command, so their number is
//! limited.

use std::collections::BTreeSet;
use std::fmt;

use serde::{Deserialize, Serialize};

use crate::cli::exit::{Failure, Outcome};

/// Gives each process the [kinds](SerialPlan::kinds) of the calls, separated by commas.
pub const KINDS_VARIABLE: &str = "OVERTAKE_CALL_KINDS";

/// Up to this many orders, no calls are treated as interchangeable. Three calls that may be omitted have 15 orders
/// besides the empty one.
const MAX_DISTINCT_ORDERS: usize = 15;
/// Each order starts an interpreter. Five different calls have 120 orders.
const MAX_ORDERS: usize = 120;
/// Bounds the depth of the recursion.
const MAX_CALLS: usize = 1_000;

/// The key `calls` of a client that makes several calls concurrently.
#[derive(Clone, Debug, Deserialize, Serialize)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub struct Calls {
    /// One number for each call. Calls with the same number are interchangeable.
    kinds: Vec<usize>,
    /// The command that makes calls one after another. The [steps](Step) of an order are appended to it.
    serial: Vec<String>,
    #[serde(default)]
    may_omit: Omission,
    /// Whether a call that fails may still have had its effect.
    #[serde(default)]
    may_discard: bool,
}

/// Which calls an order may leave out, because they have skipped or failed.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize, Serialize)]
#[serde(rename_all = "kebab-case")]
enum Omission {
    #[default]
    None,
    /// All but one. A process in which every call gives up marks itself as skipped instead.
    Some,
    All,
}

/// One call in an order, written as its index. A `?` follows if the call runs but its result is discarded.
#[derive(Clone, Copy, Debug)]
struct Step {
    call: usize,
    is_discarded: bool,
}

impl fmt::Display for Step {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}{}", self.call, if self.is_discarded { "?" } else { "" })
    }
}

/// The serial orders of some calls.
#[derive(Debug)]
pub struct SerialPlan {
    /// The orders that only swap calls of one kind are missing, so every process must sort the results of each kind.
    kinds: Vec<usize>,
    /// One command for each order.
    pub commands: Vec<Vec<String>>,
}

impl SerialPlan {
    /// The value of [`KINDS_VARIABLE`].
    pub fn kinds(&self) -> String {
        self.kinds.iter().map(usize::to_string).collect::<Vec<_>>().join(",")
    }
}

impl Calls {
    /// Sorting saves orders, but results that differ only in random words have no stable order. Each call is therefore
    /// a kind of its own while the orders are few.
    pub fn plan(&self) -> Outcome<SerialPlan> {
        let count = self.kinds.len();
        if !(1..=MAX_CALLS).contains(&count) {
            return Err(Failure::bad_input(format!("a process makes 1 to {MAX_CALLS} calls, not {count}")));
        }
        if self.serial.is_empty() {
            return Err(Failure::bad_input("a command is empty"));
        }
        let distinct = (0..count).collect();
        let plan =
            self.plan_for(distinct, MAX_DISTINCT_ORDERS).or_else(|| self.plan_for(self.kinds.clone(), MAX_ORDERS));
        plan.ok_or_else(|| {
            Failure::bad_input(format!(
                "these {count} calls have more than {MAX_ORDERS} serial orders; check fewer at a time"
            ))
        })
    }

    /// Returns `None` if there are more than `limit` orders besides the empty one.
    fn plan_for(&self, kinds: Vec<usize>, limit: usize) -> Option<SerialPlan> {
        let mut search = Search { calls: self, kinds: &kinds, limit, orders: Vec::new() };
        search.extend(&mut Vec::new(), &Vec::from_iter(0..kinds.len()))?;
        let mut orders = search.orders;
        if self.may_omit == Omission::All {
            orders.insert(0, Vec::new());
        }
        let command =
            |order: &Vec<Step>| self.serial.iter().cloned().chain(order.iter().map(Step::to_string)).collect();
        Some(SerialPlan { commands: orders.iter().map(command).collect(), kinds })
    }
}

/// A depth-first enumeration of the non-empty orders.
struct Search<'a> {
    calls: &'a Calls,
    kinds: &'a [usize],
    limit: usize,
    orders: Vec<Vec<Step>>,
}

impl Search<'_> {
    /// Adds the orders that continue `prefix` with the `remaining` calls. Returns `None` once they exceed the limit.
    fn extend(&mut self, prefix: &mut Vec<Step>, remaining: &[usize]) -> Option<()> {
        if !prefix.is_empty() && (remaining.is_empty() || self.calls.may_omit != Omission::None) {
            if self.orders.len() == self.limit {
                return None;
            }
            self.orders.push(prefix.clone());
        }
        let endings: &[bool] = if self.calls.may_discard { &[false, true] } else { &[false] };
        let mut tried_kinds = BTreeSet::new();
        for &call in remaining {
            // A later call of the same kind would only give the same orders with the two swapped.
            if !tried_kinds.insert(self.kinds[call]) {
                continue;
            }
            let others: Vec<_> = remaining.iter().copied().filter(|other| *other != call).collect();
            for &is_discarded in endings {
                prefix.push(Step { call, is_discarded });
                self.extend(prefix, &others)?;
                prefix.pop();
            }
        }
        Some(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn calls(kinds: &[usize], may_omit: Omission, may_discard: bool) -> Calls {
        Calls { kinds: kinds.into(), serial: vec!["serial".into()], may_omit, may_discard }
    }

    /// The kinds, and the steps of each order.
    fn plan(kinds: &[usize], may_omit: Omission, may_discard: bool) -> (String, Vec<String>) {
        let plan = calls(kinds, may_omit, may_discard).plan().unwrap();
        (plan.kinds(), plan.commands.iter().map(|words| words[1..].concat()).collect())
    }

    #[test]
    fn calls_are_interchanged_only_if_the_orders_are_many() {
        assert_eq!(plan(&[0, 0], Omission::None, false), ("0,1".into(), vec!["01".into(), "10".into()]));
        let (kinds, orders) = plan(&[0, 0, 0, 3], Omission::None, false);
        assert_eq!(kinds, "0,0,0,3");
        assert_eq!(orders, ["0123", "0132", "0312", "3012"]);
    }

    #[test]
    fn the_empty_order_does_not_count_towards_the_limit() {
        for (may_omit, count) in [(Omission::Some, 15), (Omission::All, 16)] {
            let (kinds, orders) = plan(&[0, 0, 0], may_omit, false);
            assert_eq!((kinds.as_str(), orders.len()), ("0,1,2", count));
        }
    }

    #[test]
    fn an_order_may_omit_calls_or_discard_their_results() {
        assert_eq!(plan(&[0, 1], Omission::Some, false).1, ["0", "01", "1", "10"]);
        assert_eq!(plan(&[0, 1], Omission::All, false).1, ["", "0", "01", "1", "10"]);
        assert_eq!(plan(&[0], Omission::Some, true).1, ["0", "0?"]);
    }

    #[test]
    fn too_many_orders_or_calls_are_refused() {
        assert_eq!(plan(&[0, 1, 2, 3, 4], Omission::None, false).1.len(), MAX_ORDERS);
        assert_eq!(plan(&[0; MAX_CALLS], Omission::None, false).1.len(), 1);
        for (kinds, cause) in
            [(&[0, 1, 2, 3, 4, 5][..], "120 serial orders"), (&[], "not 0"), (&[0; 1_001], "not 1001")]
        {
            let refusal = calls(kinds, Omission::None, false).plan().unwrap_err().sentence;
            assert!(refusal.contains(cause), "{refusal}");
        }
    }
}
