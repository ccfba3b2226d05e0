//! Compares a search with the reductions to one without them, and shows that this catches a mutant of each.
//!
//! The search without reductions records its graph. The other one then follows every edge of it, and must make the same
//! observation there. That is a simulation check, which finds a wrong merge even if another run has the same outcome.

use std::collections::HashSet;

use overtake_base::names::OwnerId;
use overtake_platform::panics::{self, Unwind};
use overtake_stores::server::Server;

use super::random_programs::SCHEMA;
use super::{End, Run, after_setup, programs};
use crate::Postgres;
use crate::variant::{self, Variant};

/// The replies and the rows so far, which clients are within a request, and who blocks whom.
type Observation = (End, Vec<bool>, Vec<[OwnerId; 2]>);

/// For each state in the order of discovery, its successors: what is observed there, and whether the state is new.
pub struct Graph(Vec<Vec<(Observation, bool)>>);

fn observe(run: &Run) -> Observation {
    let mut blockers = run.server.blockers();
    blockers.sort_unstable();
    (run.end(), run.is_waiting.clone(), blockers)
}

/// The first state of a search in this variant, which knows no step of an earlier one.
fn start(server: &Postgres, programs: &[Vec<String>], variant: Option<Variant>) -> Run {
    server.forget_steps();
    variant::CURRENT.set(variant);
    // Starting every transaction first saves most states, and a `BEGIN` changes nothing that another client can see.
    let beginners = (0..programs.len()).filter(|client| programs[*client][0].starts_with("begin"));
    beginners.fold(Run::new(server, programs.len()), |run, client| run.step(programs, client).unwrap())
}

impl Graph {
    pub fn unreduced(server: &Postgres, programs: &[Vec<String>]) -> Self {
        let mut open = vec![start(server, programs, Some(Variant::Unreduced))];
        let (mut seen, mut states) = (HashSet::new(), Vec::new());
        while let Some(run) = open.pop() {
            let mut edges = Vec::new();
            for next in run.successors(programs) {
                let is_new = seen.insert(next.clone());
                edges.push((observe(&next), is_new));
                open.extend(is_new.then_some(next));
            }
            states.push(edges);
        }
        Self(states)
    }

    /// How a search with the reductions, or with a mutant of them, departs from the graph.
    pub fn difference(&self, server: &Postgres, programs: &[Vec<String>], mutant: Option<Variant>) -> Option<String> {
        let follow = || {
            let mut open = vec![start(server, programs, mutant)];
            self.0.iter().find_map(|edges| {
                let successors = open.pop().unwrap().successors(programs);
                let found = Vec::from_iter(successors.iter().map(observe));
                let expected = Vec::from_iter(edges.iter().map(|(observation, _)| observation.clone()));
                open.extend(successors.into_iter().zip(edges).filter(|(_, (_, is_new))| *is_new).map(|(run, _)| run));
                (found != expected).then(|| format!("found {found:?}, expected {expected:?}"))
            })
        };
        match panics::catch(follow) {
            Ok(difference) => difference,
            Err(Unwind::Refused(refusal)) => Some(refusal.to_string()),
            Err(_) => panic!("the search has panicked"),
        }
    }
}

/// Programs, each with the mutants that it exposes.
const TRAPS: &[(&[&str], &[Variant])] = &[
    (
        &[
            "begin / update cell set n = (select count(*) from note) where id = 1 / select sum(n) from cell / commit",
            "insert into note values (1) / select sum(n) from cell",
        ],
        &[
            Variant::ForgetsRowsSeen,
            Variant::MemoForgetsRows,
            Variant::MemoForgetsOwnWrites,
            Variant::KeepsWrittenTables,
            Variant::KeepsVersions,
            Variant::ContinuesOtherDump,
        ],
    ),
    (
        &[
            "begin / insert into note values (1) / insert into event (cell) values (1) / commit",
            "begin / insert into event (cell) values (2) / commit",
        ],
        &[Variant::ForgetsSequenceValues],
    ),
    (
        &[
            "begin / insert into note values (7) / update cell set n = 1 where id = 1 / rollback",
            "begin / insert into note select count(*) from pg_locks where relation = 'cell'::regclass \
             and mode = 'RowExclusiveLock' / commit",
        ],
        &[Variant::CommutesOpaqueSteps],
    ),
    (
        &[
            "begin / insert into cell values (3, 0) / delete from cell where id = 1 / commit",
            "begin / insert into cell values (1, 9), (3, 9) on conflict do nothing",
        ],
        &[Variant::CommutesWaits],
    ),
    (
        &[
            "begin / select from cell where id = 1 for key share / rollback",
            "begin / select from cell where id = 1 for share / rollback",
            "select from cell where id = 1 for update",
        ],
        &[Variant::CommutesTransactionIds],
    ),
    (
        &["begin / insert into note values (1) / select sum(n) from cell / rollback", "begin / lock cell nowait"],
        &[Variant::OmitsLockingReads],
    ),
    (
        &[
            "begin / update cell set n = 1 where id = 1 / insert into slot values (7) / commit",
            "begin / insert into note values (1) / insert into slot values (7) / update cell set n = 2 where id = 1",
        ],
        &[Variant::CommutesDeferredChecks],
    ),
    (
        &["begin / insert into slot values (7) / set constraints all immediate / rollback"; 2],
        &[Variant::CommutesDeferredChecks],
    ),
    (&["copy note from 'PG_VERSION'", "truncate note / select count(*) from note"], &[Variant::KeepsVersions]),
    (&["select last_value from event_id_seq", "select setval('event_id_seq', 5)"], &[Variant::MemoisesOpaqueReads]),
    (
        &[
            "begin / insert into note values (1) / do 'begin set local shop.tenant = 1; end' / show shop.tenant",
            "begin / insert into note values (1) / do 'begin set local shop.tenant = 2; end' / show shop.tenant",
        ],
        &[Variant::MemoForgetsOwnWrites],
    ),
];

#[test]
#[ignore = "needs PostgreSQL"]
fn the_comparison_catches_each_mutant() {
    let server = after_setup(&format!("{SCHEMA}; create table slot (n int unique deferrable initially deferred)"));
    for (clients, mutants) in TRAPS {
        let programs = programs(clients);
        let graph = Graph::unreduced(&server, &programs);
        assert_eq!(graph.difference(&server, &programs, None), None, "{clients:?}");
        for mutant in *mutants {
            assert!(graph.difference(&server, &programs, Some(*mutant)).is_some(), "{mutant:?} has survived");
        }
    }
}

#[test]
#[ignore = "needs PostgreSQL"]
fn two_open_transactions_form_a_grid() {
    const WRITES: usize = 4;
    let client = |id| {
        let round = format!("update cell set n = n + 1 where id = {id} / select n from cell where id = {id} / ");
        format!("begin / {}commit", round.repeat(WRITES))
    };
    let programs = programs(&[&client(1), &client(2)]);
    let first = start(&after_setup(SCHEMA), &programs, None);
    let (mut servers, mut seen, mut open) = (HashSet::new(), HashSet::new(), vec![first]);
    while let Some(run) = open.pop() {
        let writers = (0..2).filter(|client| run.replies[*client].len() <= 2 * WRITES);
        let successors = writers.map(|client| run.step(&programs, client).unwrap());
        open.extend(successors.filter(|next| seen.insert(next.clone())));
        servers.insert(run.server);
    }
    // Only a client's first read changes the server, by its table lock. Either can have the older transaction id.
    let positions = WRITES + 1;
    assert_eq!(servers.len(), 1 + 2 * positions + 2 * positions * positions);
}
