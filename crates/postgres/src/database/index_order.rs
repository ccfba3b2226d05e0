//! Keeps the order in which an index finds rows with equal keys, which decides a `LIMIT` without `ORDER BY`.
//!
//! An update that changes no indexed column puts its row at the end of the page, and leaves its place in the indexes. A
//! restore therefore inserts rows in the order of the indexes, and then updates them into their physical order. That
//! needs room in their page, which only a table's last page has after a restore.

use super::catalog::{Table, lines};
use crate::Result;
use crate::cluster::connection::Connection;

/// For each table with an index that can have ties: a column of a built-in type that leads an index, and
/// one that can be updated.
pub const COLUMNS: &str = "
    select distinct on (indrelid) indrelid, quote_ident(first.attname), quote_ident(free.attname)
    from pg_index
    join pg_class on pg_class.oid = indexrelid and relam = (select oid from pg_am where amname = 'btree')
    join pg_attribute first on first.attrelid = indrelid and first.attnum = indkey[0]
    join pg_opclass on pg_opclass.oid = indclass[0] and opcdefault
    join pg_attribute free on free.attrelid = indrelid and free.attnum > 0 and not free.attisdropped
        and free.attidentity <> 'a' and free.attgenerated = ''
    where indrelid >= 16384 and indpred is null and indcollation[0] = first.attcollation
        and first.atttypid < 16384
        and first.atttypid in (select oid from pg_type where typcategory in ('B', 'D', 'N', 'S') or typname = 'uuid')
        and indrelid in (select indrelid from pg_index where not indisunique or indnkeyatts > 1)
    order by indrelid, indisprimary desc, indexrelid, free.attnum";

#[derive(Debug)]
pub struct Columns {
    pub indexed: String,
    pub updatable: String,
}

/// The page and the line of each row that a query has returned.
fn addresses(rows: Vec<Vec<String>>) -> Vec<(u32, u16)> {
    let parse = |text: &str| {
        let (page, line) = text.trim_matches(['(', ')']).split_once(',')?;
        page.parse().ok().zip(line.parse().ok())
    };
    rows.iter().filter_map(|row| parse(&row[0])).collect()
}

/// The physical positions of the table's last rows, in the order of its indexes. It is empty if both orders agree.
pub fn read(admin: &mut Connection, table: &Table) -> Result<Vec<usize>> {
    let (name, Some(Columns { indexed, .. })) = (&table.name, &table.order_columns) else { return Ok(Vec::new()) };
    // A bitmap scan visits the rows in the order of the addresses that indexes have for them.
    let found = addresses(admin.rows(&format!(
        "set local enable_seqscan = off; set local enable_indexscan = off;
         select ctid from only {name} where {indexed} is null
            or {indexed} operator(pg_catalog.>=) (select {indexed} from only {name} order by 1 limit 1)"
    ))?);
    let mut physical = found.clone();
    physical.sort_unstable();
    let last_page = physical.last().map(|(page, _)| *page);
    let in_last_page = found.iter().enumerate().skip_while(|(_, (page, _))| Some(*page) != last_page);
    let moved = in_last_page.skip_while(|(at, address)| physical[*at] == **address);
    Ok(moved.filter_map(|(_, address)| physical.binary_search(address).ok()).collect())
}

/// The rows of a dump as a restore inserts them.
pub fn sorted(rows: &[u8], order: &[usize]) -> Vec<u8> {
    if order.is_empty() {
        return rows.into();
    }
    let rows = Vec::from_iter(lines(rows));
    let positions = (0..rows.len() - order.len()).chain(order.iter().copied());
    positions.flat_map(|at| [rows[at], b"\n"]).collect::<Vec<_>>().concat()
}

/// Brings rows that were inserted in this order into their physical one.
pub fn move_rows(admin: &mut Connection, table: &Table, order: &[usize]) -> Result<()> {
    let Some(Columns { updatable, .. }) = &table.order_columns else {
        return Ok(());
    };
    let all = addresses(admin.rows(&format!("select ctid from only {}", table.name))?);
    let last = &all[all.len() - order.len()..];
    let update = |at: usize| {
        let (page, line) = last[at];
        format!("update only {} set {updatable} = {updatable} where ctid = '({page},{line})';", table.name)
    };
    admin.execute(&String::from_iter(moves(order).into_iter().map(update)))
}

/// The indices in the order of the rows that must move to the end, one after another.
fn moves(order: &[usize]) -> Vec<usize> {
    let mut indices = Vec::from_iter(0..order.len());
    indices.sort_unstable_by_key(|at| order[*at]);
    let staying = indices.chunk_by(|a, b| a < b).next().map_or(0, <[_]>::len);
    indices.split_off(staying)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_restore_moves_only_the_rows_that_are_out_of_place() {
        let order = vec![4, 1, 3, 2];
        assert_eq!(sorted(b"a\nc\ne\nd\nb\n", &order), b"a\nb\nc\nd\ne\n");
        assert_eq!(moves(&order), [2, 0]);
    }
}
