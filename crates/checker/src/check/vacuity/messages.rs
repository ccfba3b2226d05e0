//! The ways in which a complete search can prove less than its scenario claims, and the message of each.

use overtake_platform::Diagnostic;
use overtake_platform::advice::{Setting, Source};
use overtake_sim::world::looks::Named;

use crate::property::{Unused, no_writes};

#[derive(Clone, Debug)]
pub(crate) enum Vacuity {
    /// These `sometimes` properties hold in no state.
    Unreached(Vec<&'static str>),
    /// The named property could not have failed.
    Property(&'static str, Untested),
    /// No run injected an allowed fault, which has these names in the scenario.
    UnusedFault {
        singular: &'static str,
        plural: &'static str,
    },
    KeyExpiriesNotStated,
    /// No client of production code asks a server for anything.
    NoRequests,
    /// The warning `no-writes` is denied, and no run ends.
    NoWrites,
    /// Every run ends with an error, such as this one.
    AlwaysFails(String),
    HitWhileNeverMarked {
        client: String,
        mark: &'static str,
    },
    WritesAfterReturn {
        client: String,
    },
}

/// Why a property could not have failed.
#[derive(Clone, Debug)]
pub(crate) enum Untested {
    NeverQuiescent,
    /// It is about the final data, and no run ends.
    NeverEnds,
    NobodyNotified,
    HoldsInitially,
    TooFewClients {
        needs: usize,
        has: usize,
    },
    NeverMarked(&'static [&'static str]),
    TooFewMarked {
        needs: usize,
        has: usize,
        marks: &'static [&'static str],
    },
    ReadsMissing(Vec<Named>),
    Unused(Unused),
    ReadsConstant(Vec<Named>),
    /// It held in this many randomised states.
    Unfalsifiable(usize),
}

impl Vacuity {
    pub fn diagnostic(&self, source: Source) -> Diagnostic {
        match self {
            Self::Unreached(names) => Diagnostic::new(
                "expected state never reached",
                format!("it never happened that {}", names.join(", or that ")),
                format!(
                    "add the clients or faults that lead there{}",
                    source.pick(", or state a reachable goal with `Property::sometimes`", "")
                ),
            ),
            Self::Property(name, untested) => {
                let (evidence, help) = untested.explain(source);
                Diagnostic::new("vacuous property", format!("{name:?} {evidence}"), help)
            }
            Self::UnusedFault { singular, plural } => {
                let overriding = if source.is_package() { source } else { Source::Flags };
                let mut ways = [source, overriding].map(|source| source.set(Setting::Fault(plural), 0)).to_vec();
                ways.dedup();
                Diagnostic::new(
                    "fault never injected",
                    format!("the bounds allow {plural}, but no {singular} could affect a client in any run"),
                    format!("remove it from the bounds with {}", ways.join(" or ")),
                )
            }
            Self::KeyExpiriesNotStated => Diagnostic::new(
                "key expiry not configured",
                format!(
                    "the scenario rules pauses out with {}, and does not say whether a key may expire early",
                    source.set(Setting::Fault("pauses"), 0)
                ),
                format!(
                    "add {}, or {} to let keys expire only by the clock",
                    source.set(Setting::Fault("key-expiries"), 1),
                    source.set(Setting::Fault("key-expiries"), 0)
                ),
            ),
            Self::NoWrites => {
                Diagnostic::new("no client changes any data", no_writes::NOTHING_CHANGES, no_writes::help(source))
            }
            Self::NoRequests => Diagnostic::new(
                "no client sends a request",
                "in no run did a client ask a server for anything, so nothing was checked",
                "make sure that the client takes the server's address from Overtake, and reaches the code that uses it",
            ),
            Self::AlwaysFails(error) => Diagnostic::new(
                "every run fails",
                format!("no client ever ends without an error, such as: {error}"),
                format!(
                    "fix the cause of that error; without {} the check shows a counterexample for it",
                    source.name(Setting::Switch("may-fail"))
                ),
            ),
            Self::HitWhileNeverMarked { client, mark } => Diagnostic::new(
                "fault window never opens",
                format!("faults hit {client} only while it has the mark {mark:?}, which it never sets"),
                format!("correct the name in {}", source.name(Setting::HitWhile)),
            ),
            Self::WritesAfterReturn { client } => Diagnostic::new(
                "write after return",
                format!("a background task of {client} writes after the program has returned and may have exited"),
                format!(
                    "await or abort the task, or let {} hit that client at any moment",
                    source.set(Setting::Fault("crashes"), 1)
                ),
            ),
        }
    }
}

impl Untested {
    /// The evidence, as the predicate of a sentence about the property, and the help.
    fn explain(&self, source: Source) -> (String, String) {
        const SEEN_TO_FAIL: &str = "if a mutant is known to violate it, add `.seen_to_fail()` directly after it";
        let even_without = |names: &dyn std::fmt::Debug| format!("add `.even_without(&{names:?})` directly after it");
        match self {
            Self::NeverQuiescent => (
                "is checked in quiescent states, and there is none".into(),
                format!(
                    "bound the clients' loops{}",
                    source.pick(", or state it as an invariant with `.always(…)`", "")
                ),
            ),
            Self::NeverEnds => (
                "is checked when all clients have ended, and they never have".into(),
                format!("bound the clients' loops, or raise {} if they need many steps", source.name(Setting::Depth)),
            ),
            Self::NobodyNotified => {
                ("counts watch events, and none was sent".into(), "add a client that waits on a watch".into())
            }
            Self::HoldsInitially => {
                ("already holds in the initial state".into(), "state a goal that the clients have to reach".into())
            }
            Self::TooFewClients { needs, has } => (
                format!("needs {needs} clients to fail, and there are {has}"),
                format!("use {}", source.set(Setting::Clients, needs)),
            ),
            Self::NeverMarked(marks) => (
                format!("applies to clients with the mark {}, which no client ever sets", any_of(marks)),
                source.pick(
                    format!("call `ctx.mark({:?})` in the client", marks.first().unwrap_or(&"")),
                    format!("print the line `overtake: mark {}` in the client", marks.first().unwrap_or(&"")),
                ),
            ),
            Self::TooFewMarked { needs, has, marks } => (
                format!("needs {needs} clients with the mark {} to fail, and only {has} ever set it", any_of(marks)),
                format!("set the mark in the other clients; if they rightly never do, {}", even_without(marks)),
            ),
            Self::ReadsMissing(items) if items.contains(&Named::Writes) => (
                "cannot fail, because no client writes to the resource as a holder".into(),
                "add `.resource()`, and give each write the path of its lock node".into(),
            ),
            Self::ReadsMissing(items) => (
                format!("reads the {}, absent from every state", all_of(items)),
                format!(
                    "check the spelling; if that is intended, {}",
                    even_without(&items.iter().map(Named::name).collect::<Vec<_>>())
                ),
            ),
            Self::Unused(unused) => {
                const OWN: &str = "state the invariant for the store that the clients use, with `.always(…)`";
                let (cause, help) = match unused {
                    Unused::ZooKeeper => ("no client uses ZooKeeper", OWN),
                    Unused::MarkedNodes => ("no mark names a node", "pass the node's path to `ctx.mark_with`"),
                    Unused::ExpiringKeys => ("no client sets a key with an expiration", OWN),
                    Unused::RecordedCalls => ("no client calls a store of keys or documents", OWN),
                };
                (format!("cannot fail, because {cause}"), help.into())
            }
            Self::ReadsConstant(items) => (
                format!("reads only the {}, which no client ever changes", all_of(items)),
                format!("check that it reads what the clients write; {SEEN_TO_FAIL}"),
            ),
            Self::Unfalsifiable(states) => (
                format!("also held in {states} randomised states"),
                format!("check the names of its keys, fields and marks; {SEEN_TO_FAIL}"),
            ),
        }
    }
}

fn any_of(marks: &[&str]) -> String {
    marks.iter().map(|mark| format!("{mark:?}")).collect::<Vec<_>>().join(" or ")
}

fn all_of(items: &[Named]) -> String {
    items.iter().map(ToString::to_string).collect::<Vec<_>>().join(" and the ")
}
