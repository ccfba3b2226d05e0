//! A row of the plan, and the loop that runs a table of rows.

use super::gate::Gate;
use super::log::Log;
use crate::check::CheckError;

/// What a stage returns: its outcome in words, for the log.
pub(crate) type Ran = Result<String, CheckError>;

/// One row of a table that works on the state `S`.
pub(crate) struct Stage<S> {
    /// The name in the log.
    pub name: &'static str,
    /// The precondition. A stage that does not apply leaves no entry in the log.
    pub when: fn(&S) -> bool,
    /// The condition on cost. The log has an entry for a stage that applies but does not pass its gate.
    pub gate: fn(&S) -> Option<Gate>,
    pub run: fn(&mut S) -> Ran,
    pub then: Then,
}

/// Where the loop continues after a stage has run.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Then {
    Next,
    /// The row with this name is tried next.
    BackTo(&'static str),
    /// The stage is an interrupt: it is tried before every other row, and the loop continues where it was.
    Resume,
}

/// What a table works on.
pub(crate) trait State {
    fn log(&self) -> &Log;

    /// Whether the remaining rows are left out.
    fn is_decided(&self) -> bool {
        false
    }
}

/// Runs each row whose precondition holds and whose gate admits it, from the top of the table to its end.
pub(crate) fn run<S: State>(table: &[Stage<S>], state: &mut S) -> Result<(), CheckError> {
    let mut next = 0;
    while !state.is_decided() {
        let interrupt = table.iter().find(|stage| stage.then == Then::Resume && stage.may_begin(state));
        let stage = match (interrupt, table.get(next)) {
            (Some(interrupt), _) => interrupt,
            (None, None) => break,
            (None, Some(stage)) => {
                next += 1;
                if !stage.may_begin(state) {
                    continue;
                }
                stage
            }
        };
        state.log().enter(stage.name);
        let outcome = (stage.run)(state)?;
        state.log().leave(outcome);
        if let Then::BackTo(name) = stage.then {
            next = table.iter().position(|stage| stage.name == name).expect("the table has that row");
        }
    }
    Ok(())
}

impl<S: State> Stage<S> {
    fn may_begin(&self, state: &S) -> bool {
        (self.when)(state) && (self.gate)(state).is_none_or(|gate| gate.admits(self.name, state.log()))
    }
}

/// The precondition of a stage that has none.
pub(crate) fn always<S>(_: &S) -> bool {
    true
}

/// The gate of a stage that begins at any cost.
pub(crate) fn open<S>(_: &S) -> Option<Gate> {
    None
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::plan::log::StageBudget;

    struct Counter {
        log: Log,
        count: u64,
        is_interrupted: bool,
        decided_at: u64,
    }

    impl State for Counter {
        fn log(&self) -> &Log {
            &self.log
        }

        fn is_decided(&self) -> bool {
            self.count == self.decided_at
        }
    }

    fn stages_run(decided_at: u64) -> Vec<(&'static str, bool)> {
        let table: [Stage<Counter>; 4] = [
            Stage {
                name: "interrupt",
                when: |it| it.is_interrupted,
                gate: open,
                run: |it| {
                    it.is_interrupted = false;
                    Ok("handled".into())
                },
                then: Then::Resume,
            },
            Stage { name: "never", when: |_| false, gate: open, run: |_| unreachable!(), then: Then::Next },
            Stage {
                name: "count",
                when: always,
                gate: |it| Some(Gate::below(StageBudget::new("limit", 2), "the count", it.count)),
                run: |it| {
                    (it.count, it.is_interrupted) = (it.count + 1, it.count == 0);
                    Ok("counted".into())
                },
                then: Then::BackTo("never"),
            },
            Stage { name: "last", when: always, gate: open, run: |_| Ok("done".into()), then: Then::Next },
        ];
        let mut counter = Counter { log: Log::new("test"), count: 0, is_interrupted: false, decided_at };
        assert!(run(&table, &mut counter).is_ok());
        counter.log.into_entries().into_iter().map(|entry| (entry.stage, entry.is_skipped)).collect()
    }

    #[test]
    fn a_row_repeats_until_its_gate_closes_and_an_interrupt_keeps_the_position() {
        let expected = [("count", false), ("interrupt", false), ("count", false), ("count", true), ("last", false)];
        assert_eq!(stages_run(u64::MAX), expected);
    }

    #[test]
    fn a_decision_ends_the_table() {
        assert_eq!(stages_run(1), [("count", false)]);
    }
}
