//! The committed rows, as serial orders compare them and as explanations show them.

use std::collections::HashMap;
use std::sync::Arc;

use overtake_base::names::Data;
use overtake_base::record::{ANY_ID, Ignored, Life, Record, Shape};

use super::Postgres;
use crate::database::{Catalog, Column, Table, lines};
use crate::{Result, time, wire};

/// A database with at most this many rows is shown whole.
const MAX_SHOWN_ROWS: usize = 12;
const NULL: &[u8] = b"\\N";

/// The table's name as users write it in a pattern.
fn name(table: &Table) -> String {
    table.name.replace('"', "")
}

/// Whether a pattern covers the table's name with this ending. A partition also has the names of its ancestors.
fn is_covered(table: &Table, ending: &str, ignored: &Ignored) -> bool {
    let mut names = table.ancestors.iter().chain([&table.name]);
    names.any(|name| ignored.covers(&(name.replace('"', "") + ending)))
}

fn subscript(key: &[String]) -> String {
    if key.is_empty() { String::new() } else { format!("[{}]", key.join(", ")) }
}

/// Such as `stock[lamp]`, or only the table if that has no primary key.
fn row_name(table: &Table, key: Vec<String>) -> String {
    name(table) + &subscript(&key)
}

impl Postgres {
    /// `None` while the setup runs.
    fn catalog(&self) -> Result<Option<Arc<Catalog>>> {
        (!self.image.is_in_setup).then(|| self.aside.oracle.catalog(&self.image)).transpose()
    }

    /// Each row, with the index of its table.
    fn rows<'a>(&'a self, catalog: &'a Catalog) -> Vec<(usize, &'a [u8])> {
        let of_table = |table| lines(catalog.rows(&self.image.data, table)).map(move |row| (table, row));
        match &self.aside.excerpt {
            Some(rows) => rows.iter().map(|(table, row)| (*table, &row[..])).collect(),
            None => (0..catalog.tables.len()).flat_map(of_table).collect(),
        }
    }

    /// A value with the clients' own ids.
    fn resolved(&self, cell: &[u8]) -> Data {
        let mut data = Data::from(cell);
        self.aliases.resolve(&mut data);
        data
    }

    /// A value as it is compared.
    fn masked(&self, column: &Column, cell: &[u8], ignored: &Ignored) -> String {
        match () {
            () if cell == NULL => "NULL".into(),
            () if column.is_timestamp => time::in_whole_millis(&wire::text(cell)),
            () if column.is_span => time::span_in_whole_millis(&wire::text(cell)),
            () => ignored.data(&self.resolved(cell)),
        }
    }

    pub(super) fn to_records(&self, ignored: &Ignored) -> Result<Vec<Record>> {
        let Some(catalog) = self.catalog()? else { return Ok(Vec::new()) };
        let mut records = Vec::new();
        for (at, row) in self.rows(&catalog) {
            let (table, mut key, mut fields) = (&catalog.tables[at], Vec::new(), Vec::new());
            let (group, mut compared_key) = (name(table), Vec::new());
            for (column, cell) in table.cells(row) {
                let text = self.masked(column, cell, ignored);
                let is_ignored = is_covered(table, &format!(".{}", column.name), ignored);
                if column.is_key {
                    compared_key.push(if is_ignored { ANY_ID.into() } else { text.clone() });
                    key.push(text);
                } else if !is_ignored {
                    let value = if column.is_bare || cell == NULL { Shape::Text(text) } else { Shape::string(&text) };
                    fields.push(Shape::field(&column.name, value));
                }
            }
            if !is_covered(table, "", ignored) && !is_covered(table, &subscript(&key), ignored) {
                let name = row_name(table, compared_key);
                records.push(Record { name, group, value: Shape::set(fields), life: Life::Lasting, is_cached: false });
            }
        }
        Ok(records)
    }

    pub(super) fn to_contents(&self) -> Result<Vec<(String, String)>> {
        let Some(catalog) = self.catalog()? else { return Ok(Vec::new()) };
        let mut contents = Vec::new();
        for (table, row) in self.rows(&catalog) {
            let (table, mut key, mut fields) = (&catalog.tables[table], Vec::new(), Vec::new());
            for (column, cell) in table.cells(row) {
                let text = self.resolved(cell).short().replace(char::is_control, " ");
                match () {
                    () if column.is_key => key.push(text),
                    () if cell == NULL => fields.push(format!("{}: NULL", column.name)),
                    () if column.is_bare => fields.push(format!("{}: {text}", column.name)),
                    () => fields.push(format!("{}: '{text}'", column.name)),
                }
            }
            contents.push((row_name(table, key), format!("{{{}}}", fields.join(", "))));
        }
        contents.sort_unstable();
        // The rows of a table without a primary key are one item.
        contents.dedup_by(|(name, row), (first, rows)| {
            rows.extend((name == first).then(|| format!(", {row}")));
            name == first
        });
        Ok(contents)
    }

    /// Both versions with only the rows in which they differ, unless they are small.
    pub(super) fn excerpts(&self, other: &Self) -> Result<Option<[Self; 2]>> {
        let Some(catalog) = self.catalog()?.filter(|_| self.image.setup == other.image.setup) else { return Ok(None) };
        let rows_of = |server: &Self, table| catalog.rows(&server.image.data, table).clone();
        let all = |table| lines(catalog.rows(&self.image.data, table));
        if (0..catalog.tables.len()).flat_map(all).nth(MAX_SHOWN_ROWS).is_none() {
            return Ok(None);
        }
        let mut excerpts = [Vec::new(), Vec::new()];
        for table in 0..catalog.tables.len() {
            let is_written = [self, other].iter().any(|server| server.aside.written.contains(&table));
            let versions = [rows_of(self, table), rows_of(other, table)];
            if versions[0] == versions[1] && !is_written {
                continue;
            }
            let mut surplus = HashMap::<_, isize>::new();
            for (rows, sign) in versions.iter().zip([1, -1]) {
                lines(rows).for_each(|row| *surplus.entry(row).or_default() += sign);
            }
            // A write that has changed nothing still needs a record of its table.
            let kept = lines(&versions[0]).min().filter(|_| is_written && surplus.values().all(|count| *count == 0));
            for (excerpt, rows) in excerpts.iter_mut().zip(&versions) {
                let shown = lines(rows).filter(|row| surplus[row] != 0 || Some(*row) == kept);
                excerpt.extend(shown.map(|row| (table, row.to_vec())));
            }
        }
        let mut servers = [self.clone(), other.clone()];
        servers.iter_mut().zip(excerpts).for_each(|(server, rows)| server.aside.excerpt = Some(Arc::new(rows)));
        Ok(Some(servers))
    }

    pub(super) fn written_tables(&self) -> Result<Vec<String>> {
        let Some(catalog) = self.catalog()? else { return Ok(Vec::new()) };
        Ok(self.aside.written.iter().map(|table| name(&catalog.tables[*table])).collect())
    }

    /// The timestamps and the numbers in the tables that clients have changed.
    pub(super) fn instants(&self) -> Vec<i64> {
        let cells = self.image.data.tables.iter().flat_map(|(_, rows)| rows.split(|byte| b"\t\n".contains(byte)));
        let texts = cells.filter(|cell| (10..=32).contains(&cell.len())).flat_map(str::from_utf8);
        texts
            .filter_map(|text| {
                time::parse(text).map(|micros| micros / 1000).or_else(|| text.split('.').next()?.parse().ok())
            })
            .collect()
    }
}
