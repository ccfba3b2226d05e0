//! Repeats a run without restores, and compares it with the memoised steps.

use std::collections::BTreeMap;

use overtake_platform::Refusal;
use overtake_platform::refusal::Cause;

use super::locks::Census;
use super::{Database, lines};
use crate::cluster::backend::Input;
use crate::digest::Bytes;
use crate::orders::Action;
use crate::script::Script;
use crate::state::{Entry, Image};
use crate::{Result, describe, wire};

/// A step of a run. Its seat identifies a connection.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Recorded {
    pub entry: Entry,
    /// The notifications of other connections.
    pub pushes: Vec<(u32, Bytes)>,
}

pub fn differs(input: Option<&Input>, first: &str, second: &str) -> Refusal {
    let step = match input {
        Some(input) if input.action == Action::Send => format!("`{}`", describe::request(&input.request)),
        _ => "a statement that had waited".into(),
    };
    not_repeatable(format!("{step} has led to {first}, and to {second} when the same steps were taken again"))
}

fn not_repeatable(evidence: String) -> Refusal {
    let help = "the check cannot restore `lastval`, `currval`, `pg_backend_pid`, transaction ids such as `xmin`, large \
                objects, statistics, or what a function does to its session; use `RETURNING`, a version column or \
                `SET` instead, and give each `LIMIT` a complete `ORDER BY`";
    Refusal::new(Cause::Unsupported, "PostgreSQL does not repeat itself", evidence, help)
}

/// Rows may come in any order, because a restore moves them, and each order is a legal one.
pub fn compare(entry: &Entry, output: &[u8]) -> Result<()> {
    fn sorted(output: &[u8]) -> Vec<(u8, &[u8])> {
        let mut messages: Vec<_> = wire::split(output).collect();
        // A description has the id of its table, which differs for a temporary one.
        messages.retain(|(kind, _)| *kind != b'T');
        messages.chunk_by_mut(|a, b| a.0 == b.0 && b"Dd".contains(&a.0)).for_each(<[_]>::sort_unstable);
        messages
    }

    if **entry.output == *output || sorted(&entry.output) == sorted(output) {
        return Ok(());
    }
    let told =
        |output: &[u8]| if output.is_empty() { "a wait".into() } else { format!("`{}`", describe::reply(output)) };
    Err(differs(entry.input.as_ref(), &told(&entry.output), &told(output)))
}

impl Database {
    pub fn audit(&mut self, start: &Image, steps: &[&Recorded], end: &Image) -> Result<()> {
        self.close_sessions(0)?;
        self.pool.clear()?;
        let tables = self.tables.as_mut().expect("the setup is over");
        tables.touch_all();
        tables.load(&mut self.admin, &start.data)?;
        tables.touch();
        let mut seats = BTreeMap::new();
        for Recorded { entry, pushes } in steps {
            let at = *seats.entry(entry.seat).or_insert(self.backends.len());
            if at == self.backends.len() {
                self.rebuild(&entry.startup, &Script::default())?;
            }
            let sent = self.apply(at, entry.input.as_ref(), &Vec::from_iter(seats.values().copied()))?;
            compare(entry, &sent.output)?;
            let expected = |at: &usize| pushes.iter().find(|(seat, _)| seats.get(seat) == Some(at)).map(|it| &it.1);
            if sent.pushes.len() != pushes.len() || sent.pushes.iter().any(|(at, push)| expected(at) != Some(push)) {
                return Err(differs(entry.input.as_ref(), "some notifications", "others"));
            }
            if entry.input.is_none() {
                seats.remove(&entry.seat);
            }
        }
        self.compare_data(end)?;
        self.close_sessions(0)
    }

    fn compare_data(&mut self, end: &Image) -> Result<()> {
        let tables = self.tables.as_ref().expect("the setup is over");
        let readable = tables.readable(&Census::take(&mut self.admin)?);
        let dump = tables.dump(&mut self.admin, &end.data, &readable, &[])?;
        let differs = |table: &usize| {
            let mut rows = [&dump, &*end.data].map(|dump| Vec::from_iter(lines(tables.catalog.rows(dump, *table))));
            rows.iter_mut().for_each(|rows| rows.sort_unstable());
            rows[0] != rows[1]
        };
        readable.into_iter().find(differs).map_or(Ok(()), |table| {
            let name = &tables.catalog.tables[table].name;
            Err(not_repeatable(format!("the table `{name}` has other rows when the same steps are taken again")))
        })
    }
}
