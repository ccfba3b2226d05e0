//! What a proof rests on. `prove()`, the command line and JSON all print this one list.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use overtake_platform::self_test;
use overtake_platform::statics::ledger;
use overtake_sim::program::{NodeId, Program};
use overtake_sim::runner::Shortcut;
use overtake_sim::world::World;

use crate::linearizability;
use crate::property::final_data::Judges;

/// An assumption of a proof.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Assumption {
    /// This many client states were assumed equivalent to others.
    EquivalentStates(usize),
    /// No key expires while its client is alive.
    NoKeyExpiries,
    /// A key expires only when the clock reaches its deadline.
    NoEarlyExpiries,
    /// A client reads the wall clock, and was run on one date only.
    StartDate,
    /// Clients share their statics, unlike real processes, and do not depend on that. It is listed where that cannot be
    /// checked, as in an executable without symbols.
    SharedStatics,
    /// A static that a test has initialised does not lead to per-process state. Only statics themselves are reset.
    InitialisedStatics,
    /// Faults never hit the named client.
    Spared(String),
    /// Faults hit the named client only while it has the mark.
    HitWhile(String, &'static str),
    /// Clients do not depend on these, which cannot be detected on this platform.
    Undetectable(Vec<&'static str>),
    /// The comparison with serial orders has left these out.
    NotCompared(Vec<String>),
    /// Linearizability was checked without these replies.
    RepliesNotChecked(&'static str),
    /// A client has sent `CLIENT LIST`, which shows only its own connections.
    OwnConnections,
    /// A client has several ZooKeeper sessions, and a mark does not say which one it belongs to.
    MarksOfSessions,
    /// Clients have reached one simulated server under all of these addresses.
    OneServer(Vec<String>),
    /// `INFO` is answered in the connection. No client could tell two sets of counters apart.
    FixedStatistics,
    /// CPython's finalisers have run in only one replay of each history.
    SampledFinalisers,
    /// Clients are copies of one process after its imports. None could tell that process from a second one.
    SharedImports,
    /// What a real server is taken to do, with its version.
    RealServer(String),
}

impl fmt::Display for Assumption {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::EquivalentStates(count) => {
                write!(f, "a client's memory never repeats: {count} of its states were assumed equivalent to others")
            }
            Self::NoEarlyExpiries => f.write_str("0 key expiries: a key expires only at the end of its TTL"),
            Self::StartDate => f.write_str("the date does not matter: every run starts at 2027-12-31 23:59:59.999 UTC"),
            Self::NoKeyExpiries => f.write_str("0 key expiries: no key expires while its client is alive"),
            Self::SharedStatics => {
                f.write_str("no static holds per-process state: the statics of this executable could not all be reset")
            }
            Self::InitialisedStatics => {
                f.write_str("no static that a test has initialised holds or points to per-process state")
            }
            Self::MarksOfSessions => f.write_str(
                "a mark names no session: a holder is excused if any session of its client has expired, and counts as \
                 connected if any is",
            ),
            Self::OwnConnections => {
                f.write_str("no client looks for another in `CLIENT LIST`, which shows only its own connections")
            }
            Self::FixedStatistics => f.write_str(
                "no client depends on the counters in `INFO`, which is answered at once; two values were tried",
            ),
            Self::SampledFinalisers => f.write_str("the finalisers at CPython's exit need no second seed or order"),
            Self::SharedImports => f.write_str(
                "no client depends on the order of its sets, or on the random numbers or the time that its imports \
                 have read; two starts were tried",
            ),
            Self::RealServer(assumption) => f.write_str(assumption),
            Self::OneServer(addresses) => write!(f, "{} are the same server", addresses.join(" and ")),
            Self::Spared(client) => write!(f, "no fault hits {client}"),
            Self::HitWhile(client, mark) => write!(f, "faults hit {client} only while it has the mark {mark:?}"),
            Self::NotCompared(data) => write!(f, "a serial order may differ in: {}", data.join("; ")),
            Self::RepliesNotChecked(replies) => write!(f, "linearizability does not cover {replies}"),
            Self::Undetectable(sources) => {
                write!(f, "clients do not depend on what this platform cannot detect: {}", sources.join(", "))
            }
        }
    }
}

fn has_marks_of_sessions(world: &World) -> bool {
    let mut states = (0..world.automaton().len() as NodeId).map(|id| world.automaton().state(id));
    world.has_clock() && states.any(|state| state.connections() > 1 && !state.marks.is_empty())
}

/// Every host name leads to the same servers, although two names may stand for independent ones.
pub(super) fn merged_hosts(programs: &[Program]) -> impl Iterator<Item = Assumption> + use<> {
    let mut by_port = BTreeMap::<u16, BTreeSet<String>>::new();
    for (port, hosts) in programs.iter().flat_map(Program::hosts) {
        by_port.entry(port).or_default().extend(hosts);
    }
    let merged = by_port.into_iter().filter(|(_, hosts)| hosts.len() > 1);
    merged.map(|(port, hosts)| Assumption::OneServer(hosts.iter().map(|host| format!("{host}:{port}")).collect()))
}

pub(super) fn of_proof(searched: &World) -> Vec<Assumption> {
    let (automaton, setup) = (searched.automaton(), searched.setup());
    let (equivalent, mut undetectable) = (automaton.taken_to_be_alike(), self_test::undetectable());
    let no_expiries = if searched.has_clock() { Assumption::NoEarlyExpiries } else { Assumption::NoKeyExpiries };
    if searched.has_clock() && automaton.any_runner(|profile| !profile.is_process) && !self_test::reorders_tasks() {
        undetectable.push("the order of tasks in this version of tokio");
    }
    let statics = if ledger::has_gaps() { Assumption::SharedStatics } else { Assumption::InitialisedStatics };
    let relies_on = |shortcut| setup.programs.iter().any(|program| program.relies_on(shortcut));
    let shares_imports = setup.programs.iter().any(Program::shares_imports) || Judges::share_imports(searched);
    let general = [
        (equivalent > 0).then_some(Assumption::EquivalentStates(equivalent)),
        (setup.budget.key_expiries == 0 && searched.ever_had_keys_that_expire()).then_some(no_expiries),
        setup.programs.iter().any(Program::reads_wall_clock).then_some(Assumption::StartDate),
        setup.programs.iter().any(Program::is_production_closure).then_some(statics),
        has_marks_of_sessions(searched).then_some(Assumption::MarksOfSessions),
        setup.programs.iter().any(Program::lists_connections).then_some(Assumption::OwnConnections),
        relies_on(Shortcut::Statistics).then_some(Assumption::FixedStatistics),
        relies_on(Shortcut::Finalisers).then_some(Assumption::SampledFinalisers),
        shares_imports.then_some(Assumption::SharedImports),
        (!undetectable.is_empty()).then_some(Assumption::Undetectable(undetectable)),
        Some(Judges::left_out(searched)).filter(|data| !data.is_empty()).map(Assumption::NotCompared),
    ];
    let of_clients = setup.clients.iter().map(|client| match client.victim {
        false => Some(Assumption::Spared(client.name.clone())),
        true => client.hit_while.map(|mark| Assumption::HitWhile(client.name.clone(), mark)),
    });
    let replies = linearizability::unchecked_replies(searched).map(Assumption::RepliesNotChecked);
    let servers = searched.view(searched.initial()).servers().iter().flat_map(|server| server.assumptions());
    let listed = general.into_iter().chain(of_clients).flatten().chain(replies).chain(merged_hosts(&setup.programs));
    listed.chain(servers.map(Assumption::RealServer)).collect()
}
