//! The guesses that a pass may need. Each has a strict property, whose violation is a warning or a notice.

use overtake_platform::advice::{Setting, Source};
use overtake_sim::program::{NodeId, Program};
use overtake_sim::world::looks::Looks;
use overtake_sim::world::{ClientView, View, World};

use super::Property;
use super::final_data::{self, Judges};
use super::no_writes;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub(crate) enum Leniency {
    /// Output is not part of the final data.
    Output,
    /// A client that has left no write may be left out of the serial order.
    LeftOut,
    /// A word that changes with the random numbers matches any word.
    Random,
    /// A timestamp may differ by the whole length of the runs, even by the time after their last writes, and by a
    /// second for rounding.
    Timestamp,
    /// A key whose TTL is short for the length of the runs may have any value.
    Expiry,
    /// The new ids of a sequence may be renamed regardless of their order.
    IdOrder,
    /// Every outcome of a client's own concurrency is a serial one.
    OwnConcurrency,
    /// Only a process's exit code says whether it has failed.
    Uncaught,
    /// A critical section that begins and ends without a wait overlaps no other.
    HiddenMark,
    /// A client's concurrent requests are served in the order of sending, because one exception was too expensive.
    SendingOrder,
    /// Clients that only read have been checked for races.
    NoWrites,
    /// Output does not matter beside declared results.
    OutputBesideResults,
    /// It does not matter how many clients write the data that a serial order leaves.
    Overwrite,
    /// The order of the new rows of a table does not matter.
    ReversedIds,
    /// An expiring key may be absent, as a cache entry may.
    AbsentKey,
    /// A client that has failed may leave an expiring key behind, as it may its lock.
    LeftoverKey,
    /// A word that changes with the clock may equal one that was there before, as a date may and a hash cannot.
    OldWord,
}

impl Leniency {
    pub const ALL: [Self; 17] = [
        Self::Output,
        Self::LeftOut,
        Self::Random,
        Self::Timestamp,
        Self::Expiry,
        Self::IdOrder,
        Self::OwnConcurrency,
        Self::Uncaught,
        Self::HiddenMark,
        Self::SendingOrder,
        Self::NoWrites,
        Self::OutputBesideResults,
        Self::Overwrite,
        Self::ReversedIds,
        Self::AbsentKey,
        Self::LeftoverKey,
        Self::OldWord,
    ];

    /// Whether right programs often need it, so that it only gets a notice.
    pub fn is_notice(self) -> bool {
        use Leniency::*;
        matches!(self, OutputBesideResults | Overwrite | ReversedIds | AbsentKey | LeftoverKey | OldWord)
    }

    /// Whether it is part of the comparison with serial orders.
    pub fn is_serial(self) -> bool {
        !matches!(self, Self::Uncaught | Self::HiddenMark | Self::SendingOrder | Self::NoWrites)
    }

    pub fn kind(self) -> &'static str {
        match self {
            Self::Output | Self::OutputBesideResults => "output",
            Self::LeftOut => "left-out",
            Self::Random => "random",
            Self::Timestamp => "timestamp",
            Self::OwnConcurrency => "own-concurrency",
            Self::Expiry => "expiry",
            Self::IdOrder => "id-order",
            Self::Uncaught => "uncaught",
            Self::HiddenMark => "hidden-mark",
            Self::SendingOrder => "sending-order",
            Self::NoWrites => "no-writes",
            Self::Overwrite => "overwrite",
            Self::ReversedIds => "reversed-ids",
            Self::AbsentKey => "absent-key",
            Self::LeftoverKey => "leftover-key",
            Self::OldWord => "old-value",
        }
    }

    /// The name of the strict property, which traces record.
    pub fn name(self) -> &'static str {
        match self {
            Self::Output => "the output is that of a serial order",
            Self::LeftOut => "no successful client is left out",
            Self::Random => "no record is taken for random",
            Self::Timestamp => "the clock explains every timestamp",
            Self::OwnConcurrency => "the serial order has no race of its own",
            Self::Expiry => "no expiry has to explain a value",
            Self::IdOrder => "the order of new ids does not matter",
            Self::Uncaught => "no thread dies of an exception",
            Self::HiddenMark => "a holder can be seen",
            Self::SendingOrder => "a client's requests have only one order",
            Self::NoWrites => "a client changes some data",
            Self::OutputBesideResults => "the output beside the results is that of a serial order",
            Self::Overwrite => "no data has more writers than in a serial order",
            Self::ReversedIds => "new ids are in a serial order",
            Self::AbsentKey => "no expiring key is absent",
            Self::LeftoverKey => "no expiring key is left over",
            Self::OldWord => "no value that changes with the clock is an old one",
        }
    }

    pub fn property(self) -> Property {
        match self {
            Self::Uncaught => Property::always(self.name(), "", no_thread_dies).seen_to_fail().symmetric().monotone(),
            Self::HiddenMark => {
                Property::always(self.name(), "", no_mark_is_hidden).seen_to_fail().symmetric().monotone()
            }
            Self::SendingOrder => Property::always(self.name(), "", nothing_is_concurrent).seen_to_fail().symmetric(),
            Self::NoWrites => Property::always(self.name(), "", no_writes::judge).seen_to_fail().symmetric().monotone(),
            _ => final_data::strictly(self),
        }
    }

    /// Whether a state that was visited may violate the strict property.
    pub fn was_met(self, world: &World) -> bool {
        let automaton = world.automaton();
        let states = || (0..automaton.len() as NodeId).map(|id| automaton.state(id));
        match self {
            Self::Uncaught => states().any(|state| state.output().uncaught.is_some()),
            Self::HiddenMark => states().any(|state| state.output().has_hidden_mark),
            // Only the whole pass shows these.
            Self::SendingOrder | Self::NoWrites => false,
            _ => Judges::has_needed(world, self),
        }
    }

    /// The cure. A closure declares results and marks by calls, and a command by printing them.
    pub fn help(self, world: &World, source: Source) -> String {
        let has_closures = world.setup().programs.iter().any(Program::is_production_closure);
        let [check, ignore] = [Setting::Check, Setting::Ignore].map(|setting| source.name(setting));
        match self {
            Self::Output if has_closures => "declare what the caller is told with `host.result(…)`".into(),
            Self::Output => {
                let without = source.name(Setting::Without("output"));
                let declare = if source.is_package() { "return" } else { "print `overtake: result TEXT` for" };
                format!("{declare} what the caller is told, or use {without} for a mere log")
            }
            Self::LeftOut if has_closures => {
                "fix the lost write, or call `host.mark(\"skipped\")` in a client that gives up".into()
            }
            Self::LeftOut if source.is_package() => {
                "fix the lost write, or call `skip()` in a client that rightly gives up".into()
            }
            Self::LeftOut => {
                "fix the lost write, or print `overtake: mark skipped` in a client that rightly gives up".into()
            }
            Self::Random => format!("test the value with {check}, or leave it out with {ignore}"),
            Self::Timestamp | Self::Expiry => {
                format!("make its read and its write one step, or leave it out with {ignore}")
            }
            Self::IdOrder => {
                format!(
                    "draw the id under the lock that guards the write, or use {check} or {ignore} if any id will do"
                )
            }
            Self::HiddenMark => "flush standard output after each mark, and wait or send a request in between".into(),
            Self::OwnConcurrency => source.pick(
                format!("run each task as a client of its own, or use {check} instead of `.serializable()`"),
                format!("run each task as a client of its own, or state what must hold with {check}"),
            ),
            Self::NoWrites => no_writes::help(source),
            Self::OutputBesideResults => {
                let without = source.name(Setting::Without("output"));
                format!("{} if the line stands for an action, or use {without} for a mere log", declare_effect(source))
            }
            Self::Overwrite => format!(
                "make the write conditional on what was read, or {} to check what each client does",
                declare_effect(source)
            ),
            Self::ReversedIds => format!(
                "if the order of the ids matters, insert under the lock that guards the other write, or test it with \
                 {check}"
            ),
            Self::AbsentKey => format!("if the key must be there, test that with {check}; else use {ignore}"),
            Self::LeftoverKey => format!("write the key after the commit, or use {ignore} if it may stay"),
            Self::OldWord => {
                format!("if it is a hash or a token, make its read and its write one step; else use {ignore}")
            }
            Self::Uncaught => "handle the exception in its thread, or let it fail the client".into(),
            Self::SendingOrder => {
                let [one, none] = [1, 0].map(|most| source.set(Setting::Time("overtakes"), most));
                format!("search one exception with {one}, which may take long, or accept the bound with {none}")
            }
        }
    }
}

fn declare_effect(source: Source) -> &'static str {
    match source {
        _ if source.is_rust() => "call `host.effect(…)`",
        _ if source.is_package() => "call `effect(…)`",
        _ => "print `overtake: effect TEXT`",
    }
}

fn no_thread_dies(view: &View<'_>) -> Result<(), String> {
    for client in view.clients() {
        if let Some(report) = client.output().and_then(|output| output.uncaught.as_ref()) {
            return Err(format!("a thread of {} died of an uncaught exception: {report}", client.name()));
        }
    }
    Ok(())
}

fn no_mark_is_hidden(view: &View<'_>) -> Result<(), String> {
    match view.clients().find(|client| client.output().is_some_and(|output| output.has_hidden_mark)) {
        Some(client) => {
            Err(format!("{} set and removed the mark `holds` at once, so it was not seen to hold", client.name()))
        }
        None => Ok(()),
    }
}

fn nothing_is_concurrent(view: &View<'_>) -> Result<(), String> {
    // The partial-order reduction keeps a state in which a client has just sent its requests.
    let calls = |client: &ClientView<'_>| Looks::default().note(|| client.statuses().len());
    match view.clients().find(|client| calls(client) > 1 || client.has_several_sessions()) {
        Some(client) => {
            Err(format!("{} has concurrent requests, and only the order of sending was searched", client.name()))
        }
        None => Ok(()),
    }
}
