//! A throw-away server without the library, for `replay --real`. Nothing is restored, and no request is rewritten.

use std::io;
use std::os::unix::net::UnixStream;

use crate::Result;
use crate::cluster::connection::Connection;
use crate::cluster::{Cluster, startup};
use crate::database::{Catalog, GRANTS, lines};
pub use crate::describe::reply as describe_reply;
pub use crate::server::inspect::{Next, SessionView};

/// The name of a table, and its rows in the text format of `COPY`.
pub type Rows = (String, Vec<Vec<u8>>);

/// Why a backend does not go on with its request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Wait {
    /// Another session is in its way.
    Lock,
    /// It is in `pg_sleep`.
    Sleep,
}

/// The server, which ends when this is dropped or the process dies.
pub struct Stock {
    admin: Connection,
    cluster: Cluster,
}

impl Stock {
    /// Creates a cluster, and starts its server.
    pub fn start() -> Result<Self> {
        let cluster = Cluster::start_stock()?;
        let mut admin = Connection::admin(&cluster)?;
        admin.execute(GRANTS)?;
        Ok(Self { admin, cluster })
    }

    /// Such as `15.14`.
    pub fn version(&self) -> &str {
        &self.cluster.installation.version
    }

    /// A new connection, on which nothing has been sent.
    pub fn connect(&self) -> io::Result<UnixStream> {
        self.cluster.connect()
    }

    /// A client's startup message for the one database, with the role and the defaults that it has in a check.
    pub fn redirect(&mut self, startup: &[u8]) -> Result<Vec<u8>> {
        startup::redirect(&mut self.admin, &startup[4..], false)
    }

    /// `None` unless the backend is asleep, and so holds none of the server's internal locks.
    pub fn wait_of(&mut self, process: u32) -> Result<Option<Wait>> {
        // A backend that has been granted its lock still shows the wait event until it runs.
        let sql = format!(
            "select wait_event = 'PgSleep', (wait_event_type = 'Lock' or wait_event = 'SafeSnapshot')
                and cardinality(pg_blocking_pids(pid) || pg_safe_snapshot_blocking_pids(pid)) > 0
            from pg_stat_get_activity({process})"
        );
        let flags = self.admin.rows(&sql)?.concat();
        Ok(flags.iter().zip([Wait::Sleep, Wait::Lock]).find(|(flag, _)| *flag == "t").map(|(_, wait)| wait))
    }

    /// Tells these backends to exit without committing anything.
    pub fn terminate(&mut self, processes: impl Iterator<Item = u32>) -> Result<()> {
        self.admin.execute(&String::from_iter(processes.map(|it| format!("select pg_terminate_backend({it});"))))
    }

    /// The committed rows. No session may hold an exclusive lock on a table.
    pub fn rows(&mut self) -> Result<Vec<Rows>> {
        let tables = Catalog::read(&mut self.admin, String::new())?.tables.into_iter();
        Ok(tables.map(|table| (table.name, lines(&table.rows).map(Vec::from).collect())).collect())
    }
}

/// The Unix time in milliseconds of a timestamp's text.
pub fn parse_time(text: &str) -> Option<i64> {
    crate::time::parse(text).map(|micros| micros.div_euclid(1000))
}
