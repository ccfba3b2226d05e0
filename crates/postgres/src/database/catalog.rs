//! The tables and sequences that the setup has left.

use std::collections::HashMap;

use overtake_base::record::Sequence;

use super::index_order;
use crate::Result;
use crate::cluster::connection::{Connection, Row};
use crate::digest::Bytes;
use crate::orders::Relations;
use crate::state::Dump;
use crate::wire;

/// Ids below this belong to the system.
const RELATIONS: &str = "
    select oid, oid::regclass, relkind from pg_class
    where oid >= 16384 and relkind in ('r', 'm', 'p', 'v', 'S') and relpersistence <> 't' and relispopulated
    order by oid::regclass::text";

/// Each partition or child table, with each of its ancestors.
const ANCESTORS: &str = "
    with recursive line as (
        select inhrelid, inhparent from pg_inherits
        union select line.inhrelid, above.inhparent from line join pg_inherits above on above.inhrelid = line.inhparent
    )
    select inhrelid, inhparent::regclass from line";

/// The tables with a deferrable unique or exclusion constraint.
const DEFERRABLE: &str = "select indrelid from pg_index where not indimmediate";

/// The columns that `COPY` has.
const COLUMNS: &str = "
    select attrelid, attname, typcategory in ('N', 'B'),
        exists (select from pg_constraint where conrelid = attrelid and contype = 'p' and attnum = any (conkey)),
        coalesce(nullif(typbasetype, 0), atttypid) in ('timestamp'::regtype, 'timestamptz'::regtype),
        coalesce(nullif(typbasetype, 0), atttypid) in ('time'::regtype, 'timetz'::regtype, 'interval'::regtype)
    from pg_attribute join pg_type on pg_type.oid = atttypid
    where attrelid >= 16384 and attnum > 0 and not attisdropped and attgenerated = '' order by attrelid, attnum";

/// A sequence is advanced only if it can still give this many ids.
const MIN_HEADROOM: i128 = 100;
/// Sequences are advanced by multiples of this prime, by which other numbers are unlikely to move. One with little room
/// is advanced by less.
const STRIDE: i128 = 211;

#[derive(Debug)]
pub struct Catalog {
    pub version: String,
    /// Those that store rows, sorted by name.
    pub tables: Vec<Table>,
    /// The name of each, and its arguments of `setval`.
    pub sequences: Vec<(String, String)>,
    /// The increment, the minimum and the maximum of each.
    bounds: Vec<Vec<i128>>,
    /// By id, the names of the relations whose locks a script can take again.
    pub lockable: HashMap<String, String>,
    /// By id, the index of each sequence.
    pub sequence_ids: HashMap<String, usize>,
}

#[derive(Debug)]
pub struct Table {
    pub id: String,
    /// As SQL needs it.
    pub name: String,
    /// The names of the tables through which a query also reaches its rows.
    pub ancestors: Vec<String>,
    /// It is a materialized view.
    pub is_view: bool,
    /// One of its unique or exclusion constraints is deferrable.
    pub has_deferrable_index: bool,
    pub columns: Vec<Column>,
    /// `None` if no index has an order of its own.
    pub order_columns: Option<index_order::Columns>,
    pub rows: Bytes,
}

#[derive(Debug)]
pub struct Column {
    pub name: String,
    /// Its values are numbers or booleans.
    pub is_bare: bool,
    pub is_key: bool,
    pub is_timestamp: bool,
    /// It holds a time of day or an interval.
    pub is_span: bool,
}

/// The rows of a dump.
pub fn lines(rows: &[u8]) -> impl Iterator<Item = &[u8]> {
    rows.split_inclusive(|byte| *byte == b'\n').map(|line| &line[..line.len() - 1])
}

impl Table {
    pub fn cells<'a>(&'a self, row: &'a [u8]) -> impl Iterator<Item = (&'a Column, &'a [u8])> {
        self.columns.iter().zip(row.split(|byte| *byte == b'\t'))
    }

    pub fn is_in(&self, relations: &Relations) -> bool {
        relations.contains(self.id.parse().expect("an id is a number"))
    }

    pub fn has_timestamps(&self) -> bool {
        self.columns.iter().any(|column| column.is_timestamp)
    }
}

impl Catalog {
    pub fn read(admin: &mut Connection, version: String) -> Result<Self> {
        let relations = admin.rows(RELATIONS)?;
        let of_kind = |kinds: &'static str| relations.iter().filter(move |row| kinds.contains(&row[2]));
        let (ancestors, order_columns) = (admin.rows(ANCESTORS)?, admin.rows(index_order::COLUMNS)?);
        let deferrable = admin.rows(DEFERRABLE)?;
        let mut tables = Vec::from_iter(of_kind("rm").map(|row| {
            let is_own = |other: &&Row| other[0] == row[0];
            let columns = |it: &Row| index_order::Columns { indexed: it[1].clone(), updatable: it[2].clone() };
            Table {
                id: row[0].clone(),
                name: row[1].clone(),
                ancestors: ancestors.iter().filter(is_own).map(|it| it[1].clone()).collect(),
                is_view: row[2] == "m",
                has_deferrable_index: deferrable.iter().any(|it| it[0] == row[0]),
                columns: Vec::new(),
                order_columns: order_columns.iter().find(is_own).map(columns),
                rows: Bytes::default(),
            }
        }));
        let all_rows = copy(admin, &Vec::from_iter(&tables))?;
        tables.iter_mut().zip(all_rows).for_each(|(table, rows)| table.rows = rows);
        for row in admin.rows(COLUMNS)? {
            let Some(table) = tables.iter_mut().find(|table| table.id == row[0]) else { continue };
            let [is_bare, is_key, is_timestamp, is_span] = [2, 3, 4, 5].map(|at| row[at] == "t");
            table.columns.push(Column { name: row[1].clone(), is_bare, is_key, is_timestamp, is_span });
        }

        let (mut sequences, mut bounds) = (Vec::new(), Vec::new());
        for row in of_kind("S") {
            sequences.push((row[1].clone(), admin.rows(&sequence_query(&row[1]))?.concat().concat()));
            let sql = format!("select seqincrement, seqmin, seqmax from pg_sequence where seqrelid = {}", row[0]);
            bounds.push(admin.rows(&sql)?.concat().iter().flat_map(|number| number.parse()).collect());
        }
        let lockable = of_kind("rmpv").map(|row| (row[0].clone(), row[1].clone())).collect();
        let sequence_ids = of_kind("S").map(|row| row[0].clone()).zip(0..).collect();
        Ok(Self { version, tables, sequences, bounds, lockable, sequence_ids })
    }

    /// The dump with each sequence advanced by another distance, and those sequences.
    pub fn with_advanced_sequences(&self, dump: &Dump) -> (Dump, Vec<Sequence>) {
        let (mut values, mut advanced) = (Vec::new(), Vec::new());
        for at in 0..self.sequences.len() {
            let (value, sequence) = self.advance(dump, at, &advanced).unzip();
            values.push(value.unwrap_or_else(|| self.sequence(dump, at).clone()));
            advanced.extend(sequence);
        }
        let sequences = values.into_iter().enumerate().filter(|(at, value)| *value != self.sequences[*at].1).collect();
        (Dump { sequences, ..dump.clone() }, advanced)
    }

    /// The new arguments of `setval` for one sequence, whose ids keep their sign.
    fn advance(&self, dump: &Dump, at: usize, others: &[Sequence]) -> Option<(String, Sequence)> {
        let (value, is_called) = self.sequence(dump, at).split_once(',')?;
        let (value, [step, min, max]) = (value.parse::<i128>().ok()?, *self.bounds[at].first_chunk()?);
        let (sign, room) = if value < 0 { (-1, min..=max.min(-1)) } else { (1, min.max(0)..=max) };
        let mut shifts = [STRIDE * (at as i128 + 1)].into_iter().chain((1..STRIDE).rev()).map(|it| it * step.signum());
        let is_unused = |shift: i128| others.iter().all(|other| other.shift != sign * shift);
        let shift = shifts.find(|shift| room.contains(&(value + shift + step * MIN_HEADROOM)) && is_unused(*shift))?;
        let last = if is_called == "true" { value } else { value - step.signum() };
        Some((format!("{},{is_called}", value + shift), Sequence { last: sign * last, shift: sign * shift }))
    }

    pub fn has_timestamps(&self) -> bool {
        self.tables.iter().any(Table::has_timestamps)
    }

    /// The indices of these tables.
    pub fn tables_in(&self, relations: &Relations) -> Vec<usize> {
        (0..self.tables.len()).filter(|table| self.tables[*table].is_in(relations)).collect()
    }

    pub fn rows<'a>(&'a self, dump: &'a Dump, table: usize) -> &'a Bytes {
        dump.tables.iter().find(|(at, _)| *at == table).map_or(&self.tables[table].rows, |(_, rows)| rows)
    }

    pub fn sequence<'a>(&'a self, dump: &'a Dump, sequence: usize) -> &'a String {
        dump.sequences.iter().find(|(at, _)| *at == sequence).map_or(&self.sequences[sequence].1, |(_, value)| value)
    }
}

pub fn sequence_query(name: &str) -> String {
    format!("select last_value || ',' || is_called from {name}")
}

/// The rows of these tables.
pub fn copy(admin: &mut Connection, tables: &[&Table]) -> Result<Vec<Bytes>> {
    let source = |it: &Table| if it.is_view { format!("(table {})", it.name) } else { it.name.clone() };
    let sql: String = tables.iter().map(|table| format!("copy {} to stdout;", source(table))).collect();
    let (mut tables, mut rows) = (Vec::new(), Vec::new());
    for (kind, body) in wire::split(&admin.ask(&wire::query(&sql))?) {
        match kind {
            b'd' => rows.extend_from_slice(body),
            b'c' => tables.push(std::mem::take(&mut rows).into()),
            _ => {}
        }
    }
    Ok(tables)
}
