//! Dumps and restores the tables that clients write.
//!
//! A guard session locks all other tables. A statement that blocks on it names its table, which is then *hot*. The gate
//! reports which tables each request writes, so a restore reloads only those and the ones whose dump differs.

use std::collections::{BTreeSet, HashMap};
use std::sync::Arc;

use super::catalog::{Catalog, Table, copy, sequence_query};
use super::clock::Clock;
use super::index_order;
use super::locks::Census;
use super::safeguards::Safeguards;
use crate::Result;
use crate::cluster::Cluster;
use crate::cluster::connection::Connection;
use crate::cluster::touched::{Changes, Touched};
use crate::digest::Shared;
use crate::orders::{Footprint, Relations};
use crate::state::Dump;
use crate::variant::Variant;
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
    /// The dump that was loaded last.
    loaded: Shared<Dump>,
    /// The tables that were written since. Even an aborted write changes where later rows go.
    dirty: Relations,
    /// Whether a sequence may have advanced since.
    may_have_drawn: bool,
    /// The versions of the tables that nobody has changed since they were read.
    versions: HashMap<usize, Arc<Version>>,
    /// The changes that `dirty` and `versions` do not reflect yet.
    touched: Touched,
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
        let queries = Vec::from_iter(catalog.sequences.iter().map(|(name, _)| format!("({})", sequence_query(name))));
        admin.execute(&format!("prepare sequences as select {}", queries.join(",")))?;
        let single = queries.iter().enumerate().map(|(at, query)| format!("prepare sequence_{at} as {query};"));
        admin.execute(&String::from_iter(single))?;
        let views = Vec::from_iter(catalog.tables.iter().filter(|table| table.is_view).map(|table| &*table.id));
        admin.execute(&REFUSE_DDL.replace("$views", &views.join(",")))?;
        let guard = Connection::admin(cluster)?;
        Census::prepare(admin, guard.process)?;

        // The planner then knows as much about a cold table as about a hot one.
        let (hot, safeguards) = ((0..catalog.tables.len()).collect(), Safeguards::read(admin)?);
        let mut tables = Self {
            catalog,
            guard,
            clock: Clock::default(),
            safeguards,
            hot,
            loaded: Shared::default(),
            dirty: Relations::ALL,
            may_have_drawn: true,
            versions: HashMap::new(),
            touched: cluster.touched.clone(),
        };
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

    /// Notes that a step has run which may have advanced a sequence.
    pub fn touch(&mut self) {
        self.may_have_drawn = true;
    }

    /// Makes the next load independent of what the gate has reported.
    pub fn touch_all(&mut self) {
        self.touched.add(&Footprint::UNKNOWN);
        self.touch();
    }

    /// Applies what the backends have reported since the last call.
    fn catch_up(&mut self) {
        let Changes { written, locked } = self.touched.take();
        if !Variant::KeepsWrittenTables.is_active() {
            self.dirty.add(&written);
        }
        let is_changed = |table: &Table| table.is_in(&written) || table.is_in(&locked);
        self.versions
            .retain(|table, _| !is_changed(&self.catalog.tables[*table]) || Variant::KeepsVersions.is_active());
    }

    /// The current value of each of these sequences, or of all.
    pub fn sequences(&self, admin: &mut Connection, some: Option<Vec<usize>>) -> Result<Vec<(usize, String)>> {
        let sql = match &some {
            Some(some) => String::from_iter(some.iter().map(|at| format!("execute sequence_{at};"))),
            None => "execute sequences".into(),
        };
        let indices = some.unwrap_or_else(|| Vec::from_iter(0..self.catalog.sequences.len()));
        if indices.is_empty() {
            return Ok(Vec::new());
        }
        Ok(indices.into_iter().zip(admin.rows(&sql)?.concat()).collect())
    }

    /// Replaces the data. No session may be open.
    pub fn load(&mut self, admin: &mut Connection, dump: &Shared<Dump>) -> Result<()> {
        // A dump of another server with the same setup may have further tables.
        let changed = dump.tables.iter().map(|(table, _)| *table).chain(dump.index_orders.keys().copied());
        let cold: Vec<_> = changed.filter(|table| !self.is_hot(*table)).collect();
        if !cold.is_empty() {
            self.heat(admin, &cold)?;
        }
        if self.may_have_drawn || self.loaded.sequences != dump.sequences {
            self.set_sequences(admin, dump)?;
        }
        self.catch_up();
        let is_stale = |table: &usize| {
            self.catalog.tables[*table].is_in(&self.dirty)
                || self.loaded.digest_of(&[*table]) != dump.digest_of(&[*table])
        };
        let stale = Vec::from_iter(self.hot.iter().copied().filter(is_stale));
        if let Err(refusal) = self.write(admin, dump, &stale) {
            // A constraint may read the clock or another table, or be `NOT VALID`.
            if !admin.is_idle() || !self.safeguards.include_constraints() {
                return Err(refusal);
            }
            self.write(admin, dump, &stale)?;
        }
        self.versions.retain(|table, _| !stale.contains(table));
        (self.loaded, self.dirty, self.may_have_drawn) = (dump.clone(), Relations::NONE, false);
        Ok(())
    }

    fn set_sequences(&self, admin: &mut Connection, dump: &Dump) -> Result<()> {
        let mut sql = String::new();
        for (at, value) in self.sequences(admin, None)? {
            let (name, wanted) = (self.catalog.sequences[at].0.replace('\'', "''"), self.catalog.sequence(dump, at));
            sql.extend((value != *wanted).then(|| format!("select setval('{name}', {wanted});")));
        }
        if sql.is_empty() { Ok(()) } else { admin.execute(&sql) }
    }

    /// Replaces the rows of these tables.
    fn write(&self, admin: &mut Connection, dump: &Dump, tables: &[usize]) -> Result<()> {
        if tables.is_empty() {
            return Ok(());
        }
        let ids = Vec::from_iter(self.at(tables).into_iter().map(|table| &*table.id));
        let sql = String::from_iter(self.names(tables).iter().map(|name| format!("delete from only {name};")));
        self.safeguards.suspended(admin, &ids, |admin| {
            admin.execute(&sql)?;
            self.insert_rows(admin, dump, tables)
        })
    }

    /// Fills these tables, whose rows were deleted.
    fn insert_rows(&self, admin: &mut Connection, dump: &Dump, tables: &[usize]) -> Result<()> {
        let names = self.names(tables);
        // New rows then go to the same places every time.
        admin.execute(&format!("vacuum (process_toast off, index_cleanup on) {}", names.join(",")))?;
        let mut request = wire::query(&String::from_iter(names.iter().map(|name| format!("copy {name} from stdin;"))));
        for table in tables {
            let order = dump.index_orders.get(table).map_or(&[][..], Vec::as_slice);
            request.extend(wire::message(b'd', &index_order::sorted(self.catalog.rows(dump, *table), order)));
            request.extend(wire::message(b'c', &[]));
        }
        admin.ask(&request)?;
        let mut orders = dump.index_orders.iter().filter(|(table, _)| tables.contains(table));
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

    pub fn versions(&mut self, admin: &mut Connection, tables: &[usize]) -> Result<Vec<Arc<Version>>> {
        self.catch_up();
        let missing = Vec::from_iter(tables.iter().copied().filter(|table| !self.versions.contains_key(table)));
        if !missing.is_empty() {
            let versions = self.read_versions(admin, &missing)?;
            self.versions.extend(versions.into_iter().map(|version| (version.table, version.into())));
        }
        Ok(tables.iter().map(|table| self.versions[table].clone()).collect())
    }

    fn read_versions(&self, admin: &mut Connection, tables: &[usize]) -> Result<Vec<Version>> {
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

    /// `old` with the committed rows of these tables, and with these values of sequences.
    pub fn dump(
        &self,
        admin: &mut Connection,
        old: &Dump,
        tables: &[usize],
        sequences: &[(usize, String)],
    ) -> Result<Dump> {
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
        dump.sequences.retain(|(at, _)| sequences.iter().all(|(other, _)| other != at));
        dump.sequences.extend(sequences.iter().filter(|(at, value)| *value != catalog.sequences[*at].1).cloned());
        dump.sequences.sort_unstable();
        Ok(dump)
    }
}
