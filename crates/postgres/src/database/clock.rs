//! The microseconds of the server's clock.
//!
//! Steps take no time, but on a real server a timestamp that was committed is in the past, and queues rely on that with
//! `run_at < now()`. So the server's clock is just past the committed timestamps of the current millisecond.

use std::collections::{BTreeSet, HashMap};

use super::{Catalog, lines};
use crate::state::Dump;
use crate::time;

/// By the index of a table and the digest of its rows, the timestamps in those.
#[derive(Default)]
pub struct Clock(HashMap<(usize, u128), BTreeSet<i64>>);

impl Clock {
    /// `now` is the Unix time in milliseconds.
    pub fn micros(&mut self, catalog: &Catalog, data: &Dump, now: i64) -> u16 {
        let (start, mut micros) = (1000 * now, 0);
        for (at, table) in catalog.tables.iter().enumerate().filter(|(_, table)| table.has_timestamps()) {
            let rows = catalog.rows(data, at);
            let timestamps = self.0.entry((at, rows.digest())).or_insert_with(|| {
                let cells = lines(rows).flat_map(|row| table.cells(row)).filter(|(column, _)| column.is_timestamp);
                cells.filter_map(|(_, cell)| time::parse(str::from_utf8(cell).ok()?)).collect()
            });
            micros =
                timestamps.range(start..start + 999).next_back().map_or(micros, |last| micros.max(last + 1 - start));
        }
        micros as u16
    }
}
