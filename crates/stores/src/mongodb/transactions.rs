//! Transactions: snapshots, locks, commits and aborts.

use overtake_recipes::StoreError;
use overtake_recipes::client::stores::Isolation;

use super::filter::matches;
use super::replica::Entry;
use super::rows::Rows;
use super::unique::Claim;
use super::{Command, Data, Documents, Filter, Halt, Response, Step, Value, Write};
use overtake_base::names::OwnerId;

/// A row: a collection and an `_id`.
type Row = (&'static str, Value);

/// A transaction that is open.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Transaction {
    pub caller: OwnerId,
    pub number: u8,
    isolation: Isolation,
    /// Its process is dead.
    pub orphan: bool,
    /// The data that was committed at its first operation. Unused under read committed.
    pub snapshot: Option<Data>,
    /// Rows that others have changed since then.
    pub changed: Vec<Row>,
    /// Its writes, ordered by the first write to each row.
    pub writes: Vec<Write>,
    /// Rows that it has locked without writing them.
    pub locks: Vec<Row>,
    /// The unique keys that it has added, and those that others have committed since its snapshot.
    pub claims: Vec<Claim>,
    pub claimed_by_others: Vec<Claim>,
    /// For serialisable transactions: its queries, and the old and new versions of documents that others have written
    /// since it began.
    pub looked: Vec<(&'static str, Filter)>,
    pub others: Vec<(&'static str, Value)>,
    /// Serialisable: something that it has looked for has changed.
    doomed: bool,
}

impl Transaction {
    /// Returns the transaction's own version of a row.
    pub fn written(&self, collection: &str, id: &Value) -> Option<&Write> {
        self.writes.iter().find(|write| write.collection == collection && write.id == *id)
    }

    fn locked(&self, collection: &str, id: &Value) -> bool {
        self.locks.iter().any(|(of, row)| *of == collection && row == id)
    }

    pub fn locks_by_writing(&self, collection: &str, id: &Value) -> bool {
        self.isolation == Isolation::ReadCommitted && self.written(collection, id).is_some()
    }

    fn judge(&mut self) {
        let hit = |(of, filter): &(&'static str, Filter)| {
            self.others.iter().any(|(collection, document)| collection == of && matches(filter, document))
        };
        self.doomed |= self.looked.iter().any(hit);
        if self.doomed {
            self.looked.clear();
            self.others.clear();
        }
    }
}

fn add<T: PartialEq>(to: &mut Vec<T>, item: T) {
    if !to.contains(&item) {
        to.push(item);
    }
}

impl Documents {
    /// The place of an open transaction.
    pub(super) fn transaction(&self, caller: OwnerId, number: u8) -> Option<usize> {
        self.open.iter().position(|open| open.caller == caller && open.number == number)
    }

    /// Begins a transaction. One that the client has left open under that number is aborted.
    pub(super) fn begin(&mut self, caller: OwnerId, number: u8, isolation: Isolation) {
        self.abort(caller, number);
        self.forget_commit((caller, number));
        self.open.push(Transaction {
            caller,
            number,
            isolation,
            orphan: false,
            snapshot: None,
            changed: Vec::new(),
            writes: Vec::new(),
            locks: Vec::new(),
            claims: Vec::new(),
            claimed_by_others: Vec::new(),
            looked: Vec::new(),
            others: Vec::new(),
            doomed: false,
        });
    }

    pub(super) fn abort(&mut self, caller: OwnerId, number: u8) {
        self.open.retain(|open| (open.caller, open.number) != (caller, number));
    }

    /// Ends a transaction. A commit that is sent again is answered as the first time.
    pub(super) fn end(&mut self, caller: OwnerId, number: u8) -> Result<Step, Halt> {
        let Some(at) = self.transaction(caller, number) else {
            let known = [&self.read_only, &self.data.committed].iter().any(|all| all.contains(&(caller, number)));
            return if known { Ok(Step::Done(Response::Done)) } else { Err(StoreError::NoTransaction.into()) };
        };
        if self.open[at].doomed {
            return Err(StoreError::WriteConflict.into());
        }
        let transaction = self.open.remove(at);
        self.publish_claims(&transaction.claims);
        if transaction.writes.is_empty() {
            self.read_only.push((caller, number));
        } else {
            self.commit(Entry { writes: transaction.writes, answered: None, committed: Some((caller, number)) });
        }
        Ok(Step::Done(Response::Done))
    }

    /// The documents of a collection that the transaction, or an operation outside of any, sees.
    pub(super) fn visible(&self, by: Option<usize>, collection: &str) -> Rows {
        let Some(open) = by.map(|at| &self.open[at]) else { return self.data.documents(collection) };
        let mut seen = open.snapshot.as_ref().unwrap_or(&self.data).clone();
        open.writes.iter().for_each(|write| seen.apply(write));
        seen.documents(collection)
    }

    /// What the transaction sees, in the order in which a search with the filter meets it.
    pub(super) fn scan(&self, by: Option<usize>, command: &Command<'_>, filter: &Filter) -> Vec<Value> {
        let mut seen = self.visible(by, command.collection).iter().cloned().collect();
        self.as_met(command, filter, &mut seen);
        seen
    }

    /// Those of the documents that match, in the same order.
    pub(super) fn matching(&self, documents: &Rows, command: &Command<'_>, filter: &Filter) -> Vec<Value> {
        let mut found = documents.candidates(filter).filter(|it| self.matches(filter, it)).cloned().collect();
        self.as_met(command, filter, &mut found);
        found
    }

    /// Notes what a transaction looks for, and what it sees from now on.
    pub(super) fn looks(&mut self, by: Option<usize>, collection: &'static str, filter: &Filter) {
        let Some(open) = by.map(|at| &mut self.open[at]) else { return };
        if open.isolation != Isolation::ReadCommitted && open.snapshot.is_none() {
            open.snapshot = Some(Data { collections: self.data.collections.clone(), ..Data::default() });
        }
        if open.isolation == Isolation::Serialisable && !open.doomed {
            add(&mut open.looked, (collection, filter.clone()));
            open.judge();
        }
    }

    /// The transactions that are open, but for that one.
    pub(super) fn others(&self, by: Option<usize>) -> impl Iterator<Item = &Transaction> {
        self.open.iter().enumerate().filter(move |(at, _)| Some(*at) != by).map(|(_, other)| other)
    }

    /// Whether a row may be written or locked: others hold it, or have changed it.
    pub(super) fn acquire(&self, by: Option<usize>, collection: &'static str, id: &Value) -> Result<(), Halt> {
        let mine = by.map(|at| &self.open[at]);
        for other in self.others(by) {
            let holder = (other.caller, other.number);
            if other.written(collection, id).is_some() {
                return Err(self.held(by, holder));
            }
            if other.locked(collection, id) {
                return Err(Halt::Waits(holder));
            }
        }
        let changed = mine.is_some_and(|open| open.changed.iter().any(|(of, row)| *of == collection && row == id));
        if changed { Err(StoreError::WriteConflict.into()) } else { Ok(()) }
    }

    /// What a row means that another transaction has written: waiting for its end, or the end of this one (first writer
    /// wins).
    pub(super) fn held(&self, by: Option<usize>, holder: (OwnerId, u8)) -> Halt {
        match by.map(|at| self.open[at].isolation) {
            None | Some(Isolation::ReadCommitted) => Halt::Waits(holder),
            Some(Isolation::Snapshot | Isolation::Serialisable) => Halt::Error(StoreError::WriteConflict),
        }
    }

    pub(super) fn lock(&mut self, by: Option<usize>, collection: &'static str, id: &Value) -> Result<(), Halt> {
        let Some(at) = by else { return Ok(()) };
        self.acquire(by, collection, id)?;
        add(&mut self.open[at].locks, (collection, id.clone()));
        Ok(())
    }

    /// An update has matched a document and changes nothing. In MongoDB that is only a read: it neither waits nor
    /// conflicts. Row locks, which MongoDB does not have, are still taken and respected.
    pub(super) fn match_unchanged(
        &mut self,
        by: Option<usize>,
        collection: &'static str,
        id: &Value,
    ) -> Result<(), Halt> {
        if by.is_some_and(|at| self.open[at].isolation == Isolation::ReadCommitted) {
            return self.lock(by, collection, id);
        }
        let is_locked =
            self.others(by).any(|other| other.locked(collection, id) || other.locks_by_writing(collection, id));
        if is_locked { self.acquire(by, collection, id) } else { Ok(()) }
    }

    /// Writes are committed: the other transactions are told, and the replica is sent them.
    pub(super) fn commit(&mut self, entry: Entry) {
        for write in &entry.writes {
            let old = self.data.get(write.collection, &write.id).cloned();
            for open in self.open.iter_mut().filter(|open| open.snapshot.is_some()) {
                add(&mut open.changed, (write.collection, write.id.clone()));
                if open.isolation == Isolation::Serialisable && !open.doomed {
                    for document in old.iter().chain(&write.new) {
                        add(&mut open.others, (write.collection, document.clone()));
                    }
                    open.judge();
                }
            }
        }
        self.data.take(&entry);
        if let Some(replica) = &mut self.replica {
            replica.log.push(entry);
            replica.written += u32::from(self.settings.majority || replica.secondary.is_some());
        }
    }
}
