//! Dumps and restores the tables that clients write.
//!
//! A guard session locks all other tables. A statement that blocks on it names its table, which is then *hot*.

use std::collections::BTreeSet;
use std::sync::Arc;

use super::catalog::{Catalog, Table, copy, sequence_query};
use super::clock::Clock;
use super::index_order;
use super::locks::Census;
use super::safeguards::Safeguards;
use crate::Result;
use crate::cluster::Cluster;
use crate::cluster::connection::Connection;
use crate::digest::Shared;
use crate::state::Dump;
use crate::wire;

/// Starts the message of the error with which a change of the schema fails.
pub const SCHEMA_CHANGE: &str = "overtake: ";

/// `WHEN OTHERS` does not catch that error. A statement that finds nothing to do, or only temporary objects, passes.
/// So does a refresh of one of the materialized views `$views` that leaves it filled.
const REFUSE_DDL: &str = "
    create function pg_catalog.overtake_refuse_ddl() returns event_trigger language plpgsql as $$ begin
        if tg_event = 'sql_drop' then
            perform from pg_event_trigger_dropped_objects() where original and not is_temporary;
        else
            perform from pg_event_trigger_ddl_commands() where schema_name is distinct from 'pg_temp'
                and not (command_tag = 'REFRESH MATERIALIZED VIEW' and objid = any ('{$views}')
                    and (select relispopulated from pg_class where oid = objid));
        end if;
        if found then raise assert_failure using message = 'overtake: ' || tg_tag; end if;
    end $$;
    create event trigger overtake_ddl on ddl_command_end execute function pg_catalog.overtake_refuse_ddl();
    create event trigger overtake_drop on sql_drop execute function pg_catalog.overtake_refuse_ddl()";

/// What tells whether a step has left a trace.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Marks {
    /// It changes when a transaction with an id ends.
    pub snapshot: String,
    pub sequences: Vec<String>,
}

/// What tells whether a step has touched a table.
pub struct Version {
    pub table: usize,
    /// It changes when a write is committed.
    pub rows: String,
    /// For each committed row that somebody has locked, changed or deleted: who that was, `=`, and a hash of the row.
    pub locks: BTreeSet<String>,
}

pub struct Tables {
    pub catalog: Arc<Catalog>,
    pub guard: Connection,
    pub clock: Clock,
    safeguards: Safeguards,
    /// Sorted.
    hot: Vec<usize>,
    /// The dump that was loaded, if nothing has touched the tables since.
    loaded: Option<Shared<Dump>>,
}

impl Tables {
    pub fn new(cluster: &Cluster, admin: &mut Connection) -> Result<Self> {
        // Every 32nd `nextval` of a logged sequence takes a transaction id, and a restore does not keep that count.
        for row in admin.rows("select oid::regclass from pg_class where relkind = 'S' and relpersistence = 'p'")? {
            admin.execute(&format!("alter sequence {} set unlogged", row[0]))?;
        }
        // Nor does it keep the ids that a session has cached.
        for row in admin.rows("select seqrelid::regclass from pg_sequence where seqcache > 1")? {
            admin.execute(&format!("alter sequence {} cache 1", row[0]))?;
        }
        let catalog = Arc::new(Catalog::read(admin, cluster.installation.version.clone())?);
        let values = catalog.sequences.iter().map(|(name, _)| format!(", ({})", sequence_query(name)));
        admin.execute(&format!("prepare marks as select pg_current_snapshot(){}", String::from_iter(values)))?;
        let views = Vec::from_iter(catalog.tables.iter().filter(|table| table.is_view).map(|table| &*table.id));
        admin.execute(&REFUSE_DDL.replace("$views", &views.join(",")))?;
        let guard = Connection::admin(cluster)?;
        Census::prepare(admin, guard.process)?;

        // The planner then knows as much about a cold table as about a hot one.
        let (hot, safeguards) = ((0..catalog.tables.len()).collect(), Safeguards::read(admin)?);
        let mut tables = Self { hot, safeguards, catalog, guard, clock: Clock::default(), loaded: None };
        tables.load(admin, &Shared::default())?;
        tables.hot.clear();
        tables.heat(admin, &[])?;
        Ok(tables)
    }

    /// Lets clients write these tables too. No session may be open.
    pub fn heat(&mut self, admin: &mut Connection, tables: &[usize]) -> Result<()> {
        self.hot.extend(tables);
        self.hot.sort_unstable();
        self.hot.dedup();
        let cold = (0..self.catalog.tables.len()).filter(|table| !self.is_hot(*table));
        let cold = Vec::from_iter(cold.map(|table| &self.catalog.tables[table]));
        let locks = String::from_iter(cold.iter().map(|table| format!("lock only {} in exclusive mode;", table.name)));
        // `LOCK` accepts a materialized view only while that passes for a table.
        let views = Vec::from_iter(cold.iter().filter(|table| table.is_view).map(|table| &*table.id));
        self.safeguards.suspended(admin, &views, |_| self.guard.execute(&format!("rollback; begin; {locks}")))
    }

    pub fn is_hot(&self, table: usize) -> bool {
        self.hot.binary_search(&table).is_ok()
    }

    pub fn touch(&mut self) {
        self.loaded = None;
    }

    pub fn marks(&self, admin: &mut Connection) -> Result<Marks> {
        let mut sequences = admin.rows("execute marks")?.concat();
        Ok(Marks { snapshot: sequences.remove(0), sequences })
    }

    /// Replaces the data. No session may be open.
    pub fn load(&mut self, admin: &mut Connection, dump: &Shared<Dump>) -> Result<()> {
        if self.loaded.as_ref() == Some(dump) {
            return Ok(());
        }
        // A dump of another server with the same setup may have further tables.
        let changed = dump.tables.iter().map(|(table, _)| *table).chain(dump.index_orders.keys().copied());
        let cold: Vec<_> = changed.filter(|table| !self.is_hot(*table)).collect();
        if !cold.is_empty() {
            self.heat(admin, &cold)?;
        }
        if let Err(refusal) = self.write(admin, dump) {
            // A constraint may read the clock or another table, or be `NOT VALID`.
            if !admin.is_idle() || !self.safeguards.include_constraints() {
                return Err(refusal);
            }
            self.write(admin, dump)?;
        }
        self.loaded = Some(dump.clone());
        Ok(())
    }

    fn write(&self, admin: &mut Connection, dump: &Dump) -> Result<()> {
        let (catalog, mut sql) = (&self.catalog, String::new());
        for (at, value) in self.marks(admin)?.sequences.iter().enumerate() {
            let (name, wanted) = (catalog.sequences[at].0.replace('\'', "''"), catalog.sequence(dump, at));
            sql.extend((value != wanted).then(|| format!("select setval('{name}', {wanted});")));
        }
        sql.extend(self.names(&self.hot).iter().map(|name| format!("delete from only {name};")));
        let ids = Vec::from_iter(self.at(&self.hot).into_iter().map(|table| &*table.id));
        self.safeguards.suspended(admin, &ids, |admin| {
            admin.execute(&sql)?;
            if self.hot.is_empty() { Ok(()) } else { self.insert_rows(admin, dump) }
        })
    }

    /// Fills the hot tables, whose rows were deleted.
    fn insert_rows(&self, admin: &mut Connection, dump: &Dump) -> Result<()> {
        let names = self.names(&self.hot);
        // New rows then go to the same places every time.
        admin.execute(&format!("vacuum (process_toast off, index_cleanup on) {}", names.join(",")))?;
        let mut request = wire::query(&String::from_iter(names.iter().map(|name| format!("copy {name} from stdin;"))));
        for table in &self.hot {
            let order = dump.index_orders.get(table).map_or(&[][..], Vec::as_slice);
            request.extend(wire::message(b'd', &index_order::sorted(self.catalog.rows(dump, *table), order)));
            request.extend(wire::message(b'c', &[]));
        }
        admin.ask(&request)?;
        let mut orders = dump.index_orders.iter();
        orders.try_for_each(|(table, order)| index_order::move_rows(admin, &self.catalog.tables[*table], order))
    }

    fn at(&self, tables: &[usize]) -> Vec<&Table> {
        tables.iter().map(|table| &self.catalog.tables[*table]).collect()
    }

    fn names(&self, tables: &[usize]) -> Vec<&str> {
        tables.iter().map(|table| &*self.catalog.tables[*table].name).collect()
    }

    /// The hot tables that nobody has locked exclusively, or waits to.
    pub fn readable(&self, census: &Census) -> Vec<usize> {
        self.hot.iter().copied().filter(|table| !census.is_exclusive(&self.catalog.tables[*table].id)).collect()
    }

    pub fn versions(&self, admin: &mut Connection, tables: &[usize]) -> Result<Vec<Version>> {
        let version = |name| {
            format!(
                "select sum(hashtextextended(ctid::text || xmin::text, 0)),
                    string_agg(concat(ctid, xmax, '=', hashtextextended(t.*::text, 0)), ' ') filter (where xmax <> 0)
                 from only {name} t;"
            )
        };
        let rows = admin.rows(&self.names(tables).into_iter().map(version).collect::<String>())?;
        let version = |(table, row): (&usize, Vec<String>)| {
            let locks = row[1].split_whitespace().map(str::to_owned).collect();
            Version { table: *table, rows: row[0].clone(), locks }
        };
        Ok(tables.iter().zip(rows).map(version).collect())
    }

    /// `old` with the committed rows of these tables, and with the sequences of the marks.
    pub fn dump(&self, admin: &mut Connection, old: &Dump, tables: &[usize], marks: &Marks) -> Result<Dump> {
        let (catalog, mut dump) = (&self.catalog, old.clone());
        if !tables.is_empty() {
            dump.tables.retain(|(table, _)| !tables.contains(table));
            let rows = tables.iter().copied().zip(copy(admin, &self.at(tables))?);
            dump.tables.extend(rows.filter(|(table, rows)| *rows != catalog.tables[*table].rows));
            dump.tables.sort_by_key(|(table, _)| *table);
        }
        for &table in tables {
            match index_order::read(admin, &catalog.tables[table])? {
                order if order.is_empty() => dump.index_orders.remove(&table),
                order => dump.index_orders.insert(table, order),
            };
        }
        let sequences = marks.sequences.iter().cloned().enumerate();
        dump.sequences = sequences.filter(|(at, value)| *value != catalog.sequences[*at].1).collect();
        Ok(dump)
    }
}
