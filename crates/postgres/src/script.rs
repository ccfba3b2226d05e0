//! The requests that rebuild a session which holds nothing: its settings, and the start of its open transaction.
//!
//! Command tags tell what a request was. Session state that they do not show, such as a `set_config` in a function, is
//! lost in a restore, and an audit then finds the difference. Prepared statements are no state here, because each
//! request brings its own.

use crate::cluster::backend::{ANY_TIME, Input};
use crate::describe;
use crate::digest::Shared;
use crate::wire::{self, Summary};

const READS: &[&str] = &["SELECT", "SHOW"];
const BRACKETS: &[&str] = &["BEGIN", "START", "COMMIT", "ROLLBACK", "SAVEPOINT", "RELEASE"];
const SETTINGS: &[&str] = &["SET", "RESET", "PREPARE", "DEALLOCATE", "DISCARD", "LISTEN", "UNLISTEN"];

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Script {
    /// The transactions that have changed the session, without their queries.
    lasting: Vec<Shared<Vec<Input>>>,
    /// The open transaction, each request with whether it only takes a lock.
    open: Vec<(Input, bool)>,
    has_open_settings: bool,
    /// The `LOCK` statements for the table locks that the open transaction's queries have taken.
    pub locks: Vec<String>,
    pub is_in_transaction: bool,
    pub listens: bool,
    /// The open transaction cannot be rebuilt.
    is_open_lost: bool,
    /// Neither can the session.
    is_lost: bool,
}

fn mentions(request: &Input, word: &[u8]) -> bool {
    request.request.windows(word.len()).any(|window| window.eq_ignore_ascii_case(word))
}

/// Whether the request has done more than to change its session, or to begin or end a transaction.
pub fn touches_data(request: &Input, reply: &Summary) -> bool {
    let only_configures = reply.tags == ["SELECT"] && mentions(request, b"set_config") && {
        let sql = describe::request(&request.request).to_ascii_lowercase();
        sql.matches('(').count() == sql.matches("set_config(").count() && !sql.contains("from") && !sql.contains('…')
    };
    let is_query = |tag: &String| tag != "SHOW" && !BRACKETS.contains(&&**tag) && !SETTINGS.contains(&&**tag);
    reply.error.is_some() || !only_configures && reply.tags.iter().any(is_query)
}

/// Whether every command of the reply is a `SELECT` or a `SHOW`. That also holds if it has only prepared a statement.
pub fn has_only_reads(reply: &Summary) -> bool {
    reply.tags.iter().all(|tag| READS.contains(&&**tag))
}

/// Whether the reply has only commands whose effects the script or the gate's footprint records.
pub fn has_only_tracked_commands(reply: &Summary) -> bool {
    reply.tags.iter().all(|tag| [READS, BRACKETS, SETTINGS].iter().any(|tags| tags.contains(&&**tag)))
}

impl Script {
    pub fn is_complete(&self) -> bool {
        !self.is_lost && !self.is_open_lost
    }

    /// Notes a finished request. `is_traceless` says that the session has held nothing before or after it, and that it
    /// has written nothing, so its queries can be repeated.
    pub fn note(&mut self, request: &Input, reply: &Summary, is_traceless: bool) {
        let is_setting = reply.has_tag(SETTINGS) || mentions(request, b"set_config");
        let (is_bracket, has_queries) = (reply.has_tag(BRACKETS), touches_data(request, reply));
        self.listens |= reply.has_tag(&["LISTEN"]);
        self.is_lost |= is_setting && has_queries && !is_traceless;
        self.is_lost |= reply.has_tag(&["DECLARE"]) && mentions(request, b"with hold");
        // A notification is queued in the backend until the commit.
        self.is_open_lost |= is_bracket && has_queries || mentions(request, b"notify") || reply.status.is_none();
        self.has_open_settings |= is_setting;
        // The `COMMIT` of a failed transaction would succeed without the query that has failed.
        let is_rollback = reply.tags == ["ROLLBACK"] && reply.status == Some(b'I');
        if is_setting || is_bracket && !has_queries && !is_rollback {
            self.open.push((Input { seed: 0, yields_at: None, ..request.clone() }, false));
        }
        self.is_in_transaction = reply.status != Some(b'I');
        if !self.is_in_transaction {
            self.end_transaction();
        }
    }

    fn end_transaction(&mut self) {
        let (open, is_open_lost) = (std::mem::take(&mut self.open), std::mem::take(&mut self.is_open_lost));
        self.locks.clear();
        if std::mem::take(&mut self.has_open_settings) {
            self.is_lost |= is_open_lost;
            let requests = open.into_iter().filter(|(_, is_lock)| !is_lock);
            let requests =
                Shared::from(Vec::from_iter(requests.map(|(input, _)| Input { now: ANY_TIME, micros: 0, ..input })));
            self.lasting.extend((self.lasting.last() != Some(&requests)).then_some(requests));
        }
    }

    /// Notes the locks that the open transaction has now.
    pub fn note_locks(&mut self, locks: Vec<String>) {
        let new: Vec<_> = locks.iter().filter(|lock| !self.locks.contains(lock)).cloned().collect();
        if !new.is_empty() {
            self.open.push((Input::send(wire::query(&new.join(";")), ANY_TIME), true));
        }
        self.locks = locks;
    }

    /// The requests that rebuild the session on a new backend.
    pub fn requests(&self) -> Vec<Input> {
        // A commit may have failed, and a query among the settings may get a lock that it did not get before.
        let end = || Input::send(wire::query("rollback; select pg_advisory_unlock_all()"), ANY_TIME);
        let lasting = self.lasting.iter().flat_map(|requests| requests.iter().cloned().chain([end()]));
        lasting.chain(self.open.iter().map(|(input, _)| input.clone())).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn after(steps: &[(&str, &[&str], u8)]) -> Script {
        let mut script = Script::default();
        for (sql, tags, status) in steps {
            let tags = tags.iter().map(|tag| tag.to_string()).collect();
            script.note(
                &Input::send(wire::query(sql), 5),
                &Summary { tags, error: None, status: Some(*status) },
                false,
            );
        }
        script
    }

    #[test]
    fn a_transaction_without_settings_leaves_nothing() {
        let open = [("begin", &["BEGIN"][..], b'T'), ("select 1", &["SELECT"], b'T')];
        assert_eq!(after(&open).requests().len(), 1);
        assert_eq!(after(&[open[0], open[1], ("commit", &["COMMIT"], b'I')]), Script::default());
    }

    #[test]
    fn a_setting_is_kept_once_and_one_beside_a_write_cannot_be() {
        let set = ("set x = 1", &["SET"][..], b'I');
        assert!(after(&[set]).is_complete() && after(&[set]) == after(&[set, set]) && after(&[set]) != after(&[]));
        assert!(!after(&[("set x = 1; delete from t", &["SET", "DELETE"], b'I')]).is_complete());
    }
}
