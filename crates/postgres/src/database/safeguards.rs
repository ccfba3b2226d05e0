//! Suspends what the server runs when a row is written, for the time of a restore.
//!
//! The role `replica` stops ordinary triggers and rules. Nothing in SQL stops the other ones and `CHECK` constraints,
//! or lets a materialized view be written, so this edits the catalog.

use crate::Result;
use crate::cluster::connection::Connection;

/// For each table and each constraint of a domain that has something to suspend: the table's id or 0, the statements
/// that suspend and resume it, and whether every restore needs them.
const EDITS: &str = "
    select oid,
        format(edit, 'r', 0, false, false, oid), format(edit, relkind, relchecks, relhastriggers, relhasrules, oid),
        relkind = 'm'
            or exists (select from pg_trigger where tgrelid = pg_class.oid and tgenabled in ('A', 'R'))
            or exists (select from pg_rewrite where ev_class = pg_class.oid and ev_enabled in ('A', 'R'))
    from pg_class, concat('update pg_class set (relkind, relchecks, relhastriggers, relhasrules) = (%L, %L, %L, %L) ',
        'where oid = %s;') edit
    where oid >= 16384 and relkind in ('r', 'm') and (relchecks > 0 or relhastriggers or relhasrules)
    union all
    select 0, format(edit, 't', oid), format(edit, 'c', oid), false
    from pg_constraint, concat('update pg_constraint set contype = %L where oid = %s;') edit
    where oid >= 16384 and contypid <> 0 and contype = 'c'";

struct Edit {
    /// `None` for a domain, which any table may use.
    table: Option<String>,
    suspend: String,
    resume: String,
    is_needed: bool,
}

pub struct Safeguards(Vec<Edit>);

impl Safeguards {
    pub fn read(admin: &mut Connection) -> Result<Self> {
        let edits = admin.rows(EDITS)?.into_iter().map(|row| {
            let [table, suspend, resume, is_needed] = row.try_into().expect("the query has four columns");
            Edit { table: Some(table).filter(|id| id != "0"), suspend, resume, is_needed: is_needed == "t" }
        });
        Ok(Self(edits.collect()))
    }

    /// An edit costs every backend its plans, and most constraints accept a row that they have accepted before. So they
    /// are suspended only from this call on. Returns whether that changes anything.
    pub fn include_constraints(&mut self) -> bool {
        let has_more = self.0.iter().any(|edit| !edit.is_needed);
        self.0.iter_mut().for_each(|edit| edit.is_needed = true);
        has_more
    }

    /// Runs `work` while the tables with these ids are plain ones. No session may be open.
    pub fn suspended(
        &self,
        admin: &mut Connection,
        tables: &[&str],
        work: impl FnOnce(&mut Connection) -> Result<()>,
    ) -> Result<()> {
        let applies = |edit: &&Edit| edit.is_needed && edit.table.as_deref().is_none_or(|id| tables.contains(&id));
        let edits = Vec::from_iter(self.0.iter().filter(applies));
        if edits.is_empty() {
            return work(admin);
        }
        admin.execute(&String::from_iter(edits.iter().map(|edit| &*edit.suspend)))?;
        let result = work(admin);
        if admin.is_idle() {
            admin.execute(&String::from_iter(edits.iter().map(|edit| &*edit.resume)))?;
        }
        result
    }
}
