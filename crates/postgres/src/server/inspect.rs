//! What `replay --real` reads of a state, to keep a stock server in step with it.

use overtake_base::names::OwnerId;

use super::Postgres;
use crate::Result;
use crate::database::lines;
use crate::orders::{self, Action};
use crate::stock::{Rows, Wait};

/// How a request in progress goes on.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Next {
    /// It cannot.
    Waits(Wait),
    /// It has got its lock, or is between two statements.
    Resumes,
    /// It looks for a deadlock, and is the victim if there is one.
    ChecksDeadlock,
    /// A timer or a cancellation has hit it.
    IsInterrupted,
}

/// A session that is not like a new one.
#[derive(Clone, Copy, Debug)]
pub struct SessionView {
    /// One life of a client, and the number of its connection.
    pub id: (OwnerId, u16),
    /// `None` if it has no request in progress.
    pub next: Option<Next>,
    /// Its request only has to commit.
    pub is_before_commit: bool,
    /// Another session is in the way of its request.
    pub is_blocked: bool,
    /// The server has seen the end of its connection.
    pub is_closed: bool,
    /// Its backend has exited.
    pub is_over: bool,
    /// The server has sent something by itself that the client has not fetched.
    pub has_push: bool,
}

impl Postgres {
    /// An event is an index into these.
    #[doc(hidden)]
    pub fn sessions(&self) -> Vec<SessionView> {
        let views = self.connections.iter().map(|it| SessionView {
            id: it.id,
            next: it.session.waiting.as_ref().map(|_| match it.next_action() {
                None if it.blockers.is_empty() => Next::Waits(Wait::Sleep),
                None => Next::Waits(Wait::Lock),
                Some(Action::Send | Action::Reset | Action::Resume) => Next::Resumes,
                Some(Action::CheckDeadlock) => Next::ChecksDeadlock,
                Some(Action::FireTimers | Action::Cancel) => Next::IsInterrupted,
            }),
            is_before_commit: it.session.waiting.as_ref().is_some_and(|it| it.wait == orders::Wait::Commit),
            is_blocked: !it.blockers.is_empty(),
            is_closed: it.is_closed,
            is_over: it.session.is_over,
            has_push: !it.outbox.is_empty(),
        });
        views.collect()
    }

    /// The committed rows, once the setup is over.
    #[doc(hidden)]
    pub fn committed_rows(&self) -> Result<Vec<Rows>> {
        let catalog = self.aside.oracle.catalog(&self.image)?;
        let rows = |table| lines(catalog.rows(&self.image.data, table)).map(Vec::from).collect();
        Ok(catalog.tables.iter().enumerate().map(|(at, table)| (table.name.clone(), rows(at))).collect())
    }

    /// Whether the search has chosen an order for the ids that clients have generated.
    #[doc(hidden)]
    pub fn has_ordered_ids(&self) -> bool {
        self.aliases.len() > 1
    }
}
