//! What each backend holds and waits for, from the server's own views.

use std::collections::BTreeSet;

use overtake_platform::Refusal;

use super::Catalog;
use crate::Result;
use crate::cluster::connection::Connection;
use crate::digest::digest;
use crate::state::Claims;

/// The table locks that ordinary statements take, as the server reports them and as `LOCK` names them. They do not
/// conflict with each other, so a script can take them again.
const WEAK: [(&str, &str); 3] =
    [("AccessShareLock", "access share"), ("RowShareLock", "row share"), ("RowExclusiveLock", "row exclusive")];

/// A lock, or a snapshot.
struct Claim {
    process: u32,
    kind: String,
    mode: String,
    is_granted: bool,
    relation: String,
    /// The key of an advisory lock.
    key: String,
}

#[derive(Default)]
pub struct Census(Vec<Claim>);

impl Claim {
    fn weak_mode(&self) -> Option<&'static str> {
        WEAK.iter().find(|(mode, _)| self.kind == "relation" && *mode == self.mode).map(|(_, name)| *name)
    }

    fn is_predicate(&self) -> bool {
        self.mode == "SIReadLock"
    }
}

impl Census {
    pub fn prepare(admin: &mut Connection, guard: u32) -> Result<()> {
        let own = format!("({}, {guard})", admin.process);
        admin.execute(&format!(
            "prepare census as
             select pid, locktype, mode, granted, relation, concat_ws(' ', classid, objid, objsubid)
             from pg_lock_status()
             where locktype <> 'virtualxid' and coalesce(pid, 0) not in {own}
             union all select pid, 'snapshot', '', true, null, null from pg_stat_get_activity(null)
             where backend_xmin is not null and pid not in {own}"
        ))
    }

    pub fn take(admin: &mut Connection) -> Result<Self> {
        let claims = admin.rows("execute census")?.into_iter().map(|row| {
            let [process, kind, mode, granted, relation, key] = row.try_into().expect("the query has six columns");
            Claim { process: process.parse().unwrap_or(0), kind, mode, is_granted: granted == "t", relation, key }
        });
        Ok(Self(claims.collect()))
    }

    fn of(&self, process: u32) -> impl Iterator<Item = &Claim> {
        // A predicate lock can outlive its transaction, and even its session. Before that, there is a snapshot too.
        self.0.iter().filter(move |claim| claim.process == process && !claim.is_predicate())
    }

    /// What the backend has that a script cannot give it again. A lock on a sequence stands for `currval`.
    fn lasting(&self, process: u32, catalog: &Catalog) -> impl Iterator<Item = &Claim> {
        self.of(process).filter(|it| it.weak_mode().is_none() || catalog.sequence_ids.contains_key(&it.relation))
    }

    pub fn holds(&self, process: u32, catalog: &Catalog) -> bool {
        self.lasting(process, catalog).next().is_some()
    }

    /// The statements that take the backend's weak locks on tables.
    pub fn weak_locks(&self, process: u32, catalog: &Catalog) -> Vec<String> {
        let statement = |claim: &Claim| {
            let (name, mode) = (catalog.lockable.get(&claim.relation)?, claim.weak_mode()?);
            // `LOCK` does not accept a materialized view, which can only be read.
            Some(match catalog.tables.iter().any(|table| table.is_view && table.id == claim.relation) {
                true => format!("select from {name} limit 0"),
                false => format!("lock only {name} in {mode} mode"),
            })
        };
        let mut locks: Vec<_> = self.of(process).filter(|claim| claim.is_granted).filter_map(statement).collect();
        locks.sort_unstable();
        locks
    }

    /// The backend's claims after so many writes. Their hash leaves out transaction ids and the addresses of rows.
    pub fn claims(&self, process: u32, catalog: &Catalog, writes: u32) -> Claims {
        let locks = self.lasting(process, catalog).map(|it| (&it.kind, &it.mode, it.is_granted, &it.relation, &it.key));
        let ids = self.of(process).filter(|claim| claim.kind == "transactionid" && claim.mode == "ExclusiveLock");
        Claims {
            locks: digest(&locks.collect::<BTreeSet<_>>()),
            transaction_ids: ids.count(),
            has_snapshot: self.of(process).any(|claim| claim.kind == "snapshot"),
            writes,
        }
    }

    /// The indices of the sequences that the backend's open transaction has used.
    pub fn sequences(&self, process: u32, catalog: &Catalog) -> Vec<usize> {
        self.of(process).filter_map(|claim| catalog.sequence_ids.get(&claim.relation).copied()).collect()
    }

    /// The relation for which the backend waits.
    pub fn awaited(&self, process: u32) -> Option<&str> {
        self.of(process).find(|claim| !claim.is_granted).map(|claim| &*claim.relation)
    }

    pub fn has_table_locks(&self, catalog: &Catalog) -> bool {
        let is_shared = |claim: &&Claim| claim.kind == "relation" && catalog.lockable.contains_key(&claim.relation);
        self.0.iter().filter(is_shared).any(|claim| claim.weak_mode().is_none() && !claim.is_predicate())
    }

    /// Whether a read can still make a serializable transaction fail.
    pub fn has_predicate_locks(&self) -> bool {
        self.0.iter().any(Claim::is_predicate)
    }

    /// The checker's own queries would wait for that lock.
    pub fn refuse_locked_sequence(&self, catalog: &Catalog) -> Result<()> {
        let is_strong = |claim: &Claim| claim.weak_mode().is_none() && !claim.is_predicate();
        let is_locked = |claim: &Claim| catalog.sequence_ids.contains_key(&claim.relation) && is_strong(claim);
        if self.0.iter().any(is_locked) {
            let evidence = "the client locks a sequence of PostgreSQL, as `TRUNCATE … RESTART IDENTITY` does";
            return Err(Refusal::unsupported(evidence, "restart the sequence with `setval`"));
        }
        Ok(())
    }

    pub fn is_exclusive(&self, relation: &str) -> bool {
        self.0
            .iter()
            .any(|claim| claim.kind == "relation" && claim.relation == relation && claim.mode == "AccessExclusiveLock")
    }
}

/// Each of these backends, with each backend that is in its way.
pub fn blockers(admin: &mut Connection, waiting: &[u32]) -> Result<Vec<[u32; 2]>> {
    if waiting.is_empty() {
        return Ok(Vec::new());
    }
    let rows = admin.rows(&format!(
        "select distinct pid, unnest(pg_blocking_pids(pid) || pg_safe_snapshot_blocking_pids(pid))
         from unnest(array{waiting:?}) pid"
    ))?;
    Ok(rows.iter().map(|row| [0, 1].map(|at| row[at].parse().unwrap_or(0))).collect())
}
