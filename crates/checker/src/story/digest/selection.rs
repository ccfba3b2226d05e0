//! Picks the rows that are shown.

use std::cmp::Reverse;

use super::access::{Access, Mode};
use super::rows::{Kind, Row};

/// A run with at most so many rows is shown whole.
const MAX_WHOLE: usize = 14;
/// Of a longer run, so many are shown, unless more are essential.
const MAX_SHOWN: usize = 9;
/// Even of essential rows, no more are shown, apart from those of the cause.
const MAX_ESSENTIAL: usize = 24;

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Importance {
    Unrelated,
    /// It changes a record that only one client uses.
    OwnWrite,
    ContestedRead,
    ContestedWrite,
    /// It reads a record of the race.
    CentralRead,
    /// It writes a record of the cause or of the violation.
    CentralWrite,
    Essential,
    Cause,
}

/// The indices of the rows to show, in order. `race` is the first row of a tested race.
pub fn select(rows: &[Row], accesses: &[Access], cause: &[usize], race: Option<usize>) -> Vec<usize> {
    let mut shown: Vec<_> = (0..rows.len()).collect();
    if rows.len() <= MAX_WHOLE {
        return shown;
    }
    let in_cause =
        |record: &str| accesses.iter().any(|it| it.record == record && it.is_contested && cause.contains(&it.row));
    // Other conflicts before the race are harmless, unless they set the scene for a fault, as taking a lock does.
    let start = race.filter(|_| rows.iter().all(|row| row.kind != Kind::Fault)).unwrap_or(0);
    let of_access = |access: &Access| match (access.mode, access.is_contested) {
        (Mode::Write, _) if access.is_named || in_cause(&access.record) => Importance::CentralWrite,
        (Mode::Read, _) if race.is_some() && in_cause(&access.record) => Importance::CentralRead,
        _ if access.effect < start => Importance::Unrelated,
        (Mode::Write, true) => Importance::ContestedWrite,
        (Mode::Write, false) => Importance::OwnWrite,
        (_, true) if !access.is_by_predicate || access.mode == Mode::Read => Importance::ContestedRead,
        _ => Importance::Unrelated,
    };
    let importance = |at: usize| match &rows[at].kind {
        _ if cause.contains(&at) => Importance::Cause,
        Kind::Fault | Kind::Lock | Kind::Outcome => Importance::Essential,
        _ if rows[at].is_in_cycle => Importance::Essential,
        // Without a cause, the last steps are the best guess.
        _ if cause.is_empty() && at + MAX_SHOWN / 2 >= rows.len() => Importance::CentralWrite,
        _ => {
            let own = accesses.iter().filter(|it| it.row == at || it.effect == at);
            own.map(of_access).max().unwrap_or(Importance::Unrelated)
        }
    };
    let distance = |at: usize| cause.iter().map(|row| row.abs_diff(at)).min().unwrap_or(rows.len() - at);
    let importances: Vec<_> = shown.iter().map(|at| importance(*at)).collect();
    shown.sort_by_key(|at| (Reverse(importances[*at]), distance(*at)));
    let limit = |importance| match importance {
        Importance::Cause => usize::MAX,
        Importance::Essential => MAX_ESSENTIAL,
        Importance::Unrelated => 0,
        Importance::OwnWrite if !cause.is_empty() => 0,
        _ => MAX_SHOWN,
    };
    let kept = shown.iter().enumerate().take_while(|(rank, at)| *rank < limit(importances[**at])).count();
    shown.truncate(kept);
    shown.sort_unstable();
    shown
}
