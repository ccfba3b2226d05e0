//! Rules with their expected values. Each runs against a simulated port and against a real server.

use bson::{Bson, Document, bson, doc};

use super::{Real, code};

/// A database of its own, whose collection `c` holds `{_id: 1, v: 0}`.
pub struct Db {
    server: Real,
    name: String,
}

impl Db {
    pub fn new(server: Real, test: &str) -> Self {
        let mut db = Self { server, name: format!("{test}-{}", std::process::id()) };
        db.ok(doc! { "dropDatabase": 1 });
        db.ok(insert(doc! { "_id": 1, "v": 0 }));
        db
    }

    pub fn run(&mut self, mut command: Document) -> Document {
        command.entry("$db").or_insert(self.name.as_str().into());
        self.server.answer(&command)
    }

    #[track_caller]
    pub fn ok(&mut self, command: Document) -> Document {
        let reply = self.run(command);
        assert_eq!(code(&reply), 0, "{reply}");
        reply
    }

    pub fn code(&mut self, command: Document) -> i32 {
        code(&self.run(command))
    }

    /// One field of each document in the first batch.
    pub fn column(&mut self, command: Document, field: &str) -> Bson {
        let reply = self.ok(command);
        let batch = reply.get_document("cursor").unwrap().get_array("firstBatch").unwrap();
        batch.iter().map(|row| row.as_document().unwrap().get(field).cloned().unwrap_or_default()).collect()
    }

    pub fn all(&mut self, field: &str) -> Bson {
        self.column(doc! { "find": "c" }, field)
    }
}

pub struct Session {
    id: Document,
    number: i64,
}

impl Session {
    pub fn new() -> Self {
        Self { id: doc! { "id": bson::Uuid::new() }, number: 0 }
    }

    pub fn retryable(&mut self, command: Document) -> Document {
        self.number += 1;
        with(command, doc! { "lsid": &self.id, "txnNumber": self.number })
    }

    pub fn begin(&mut self, command: Document) -> Document {
        with(self.retryable(command), doc! { "autocommit": false, "startTransaction": true })
    }

    pub fn then(&self, command: Document) -> Document {
        with(command, doc! { "lsid": &self.id, "txnNumber": self.number, "autocommit": false })
    }

    pub fn commit(&self) -> Document {
        self.then(doc! { "commitTransaction": 1, "writeConcern": { "w": 1 }, "$db": "admin" })
    }

    pub fn abort(&self) -> Document {
        self.then(doc! { "abortTransaction": 1, "writeConcern": { "w": 1 }, "$db": "admin" })
    }
}

pub fn with(mut command: Document, options: Document) -> Document {
    command.extend(options);
    command
}

pub fn insert(document: Document) -> Document {
    doc! { "insert": "c", "documents": [document] }
}

pub fn update(filter: Document, update: impl Into<Bson>) -> Document {
    doc! { "update": "c", "updates": [{ "q": filter, "u": update.into() }] }
}

pub fn index(specification: Document) -> Document {
    doc! { "createIndexes": "c", "indexes": [specification] }
}

fn increment() -> Document {
    update(doc! { "_id": 1 }, doc! { "$inc": { "v": 1 } })
}

fn counts(reply: Document) -> (i32, i32) {
    (reply.get_i32("n").unwrap(), reply.get_i32("nModified").unwrap())
}

fn a_noop_update_does_not_conflict(db: &mut Db) {
    let noop = || update(doc! { "v": 0 }, doc! { "$set": { "v": 0 } });
    let (mut a, mut b) = (Session::new(), Session::new());
    db.ok(a.begin(increment()));
    assert_eq!(counts(db.ok(noop())), (1, 0));
    assert_eq!(counts(db.ok(b.begin(noop()))), (1, 0));
    db.ok(a.commit());
    assert_eq!(counts(db.ok(b.then(noop()))), (1, 0));
    db.ok(b.commit());
    assert_eq!(db.all("v"), bson!([1]));
}

fn an_equal_replacement_conflicts(db: &mut Db) {
    let mut a = Session::new();
    assert_eq!(counts(db.ok(a.begin(update(doc! { "_id": 1 }, doc! { "v": 0 })))), (1, 1));
    assert_eq!(db.code(Session::new().begin(increment())), 112);
    db.ok(a.commit());
}

fn a_push_that_is_sliced_off_conflicts(db: &mut Db) {
    db.ok(update(doc! { "_id": 1 }, doc! { "$set": { "l": [1, 2] } }));
    for (push, modified, conflict) in [
        (doc! { "$each": [3], "$slice": 2 }, 1, 112),
        (doc! { "$each": [3], "$position": 0, "$slice": -2 }, 1, 112),
        (doc! { "$each": [1, 2], "$slice": -2 }, 1, 112),
        (doc! { "$each": [], "$slice": 2 }, 0, 0),
    ] {
        let (mut a, mut b) = (Session::new(), Session::new());
        let reply = db.ok(a.begin(update(doc! { "_id": 1 }, doc! { "$push": { "l": &push } })));
        assert_eq!(counts(reply), (1, modified), "{push}");
        assert_eq!(db.code(b.begin(increment())), conflict, "{push}");
        db.ok(a.commit());
        db.run(b.abort());
        assert_eq!(db.all("l"), bson!([[1, 2]]), "{push}");
    }
}

fn txn_numbers_do_not_wrap(db: &mut Db) {
    let mut session = Session::new();
    let first = session.retryable(increment());
    db.ok(first.clone());
    for gap in [1, 7, 8, 15, 16, 31] {
        for _ in 0..gap {
            db.ok(session.begin(doc! { "find": "c" }));
            db.ok(session.commit());
        }
        db.ok(session.retryable(increment()));
        for _ in 0..gap {
            assert_eq!(db.code(session.retryable(insert(doc! { "_id": 1 }))), 11000);
        }
        let write = session.retryable(increment());
        db.ok(write.clone());
        assert_eq!(counts(db.ok(write)), (1, 1));
        assert_eq!(db.code(first.clone()), 225);
    }
    assert_eq!(db.all("v"), bson!([13]));
}

fn a_transaction_aborts_the_previous_one(db: &mut Db) {
    let mut session = Session::new();
    db.ok(session.begin(increment()));
    db.ok(session.begin(increment()));
    assert_eq!(db.code(session.then(doc! { "count": "c" })), 263);
    db.ok(session.commit());
    assert_eq!(db.code(session.abort()), 256);
    assert_eq!(db.all("v"), bson!([1]));
}

fn an_open_write_blocks_only_writers(db: &mut Db) {
    let mut a = Session::new();
    db.ok(a.begin(increment()));
    assert_eq!(db.code(Session::new().begin(insert(doc! { "_id": 1 }))), 11000);
    assert_eq!(db.code(with(increment(), doc! { "maxTimeMS": 20 })), 50);
    assert_eq!(db.code(doc! { "drop": "c", "maxTimeMS": 20 }), 50);
    db.ok(a.commit());
    assert_eq!(db.all("v"), bson!([1]));
}

fn an_unsatisfiable_write_still_happens(db: &mut Db) {
    let reply = db.ok(with(increment(), doc! { "writeConcern": { "w": 3 } }));
    assert_eq!(code(reply.get_document("writeConcernError").unwrap()), 100);
    assert_eq!(db.all("v"), bson!([1]));
}

fn unique_keys_conflict_only_when_added(db: &mut Db) {
    db.ok(index(doc! { "key": { "v": 1 }, "name": "v", "unique": true }));
    let mut a = Session::new();
    db.ok(a.begin(increment()));
    db.ok(a.then(doc! { "findAndModify": "c", "remove": true }));
    for (document, expected) in [(doc! { "_id": 1 }, 11000), (doc! { "v": 0 }, 11000), (doc! { "v": 1 }, 112)] {
        assert_eq!(db.code(Session::new().begin(insert(document))), expected);
    }
    db.ok(a.commit());
}

fn positional_operators(db: &mut Db) {
    db.ok(update(doc! {}, doc! { "l": [{ "k": "a", "n": 0 }, { "k": "b", "n": 0 }] }));
    db.ok(update(doc! { "l.k": "b" }, doc! { "$inc": { "l.$.n": 1 } }));
    db.ok(update(doc! { "l": { "$elemMatch": { "k": "a", "n": 0 } } }, doc! { "$inc": { "l.$.n": 2 } }));
    db.ok(update(doc! {}, doc! { "$inc": { "l.$[].n": 10 } }));
    let filtered = doc! { "findAndModify": "c", "update": { "$inc": { "l.$[x].n": 100 } } };
    db.ok(with(filtered.clone(), doc! { "arrayFilters": [{ "x.n": { "$lt": 12 } }] }));
    assert_eq!(db.all("l"), bson!([[{ "k": "a", "n": 12 }, { "k": "b", "n": 111 }]]));
    assert_eq!(db.code(filtered), 2);
    assert_eq!(db.code(update(doc! {}, doc! { "$set": { "l.$.n": 1 } })), 2);
    assert_eq!(db.code(update(doc! {}, doc! { "$set": { "missing.$[]": 1 } })), 2);
}

fn indexes_and_hints_order_a_scan(db: &mut Db) {
    db.ok(insert(doc! { "_id": 2, "v": -1 }));
    db.ok(index(doc! { "key": { "v": 1 }, "name": "by v" }));
    let find = |options| with(doc! { "find": "c", "filter": { "v": { "$lt": 5 } } }, options);
    assert_eq!(db.column(find(doc! {}), "_id"), bson!([2, 1]));
    assert_eq!(db.column(find(doc! { "hint": { "$natural": 1 } }), "_id"), bson!([1, 2]));
    assert_eq!(db.column(find(doc! { "hint": { "_id": 1 } }), "_id"), bson!([1, 2]));
    assert_eq!(db.column(doc! { "find": "c", "hint": "by v" }, "_id"), bson!([2, 1]));
    assert_eq!(db.code(find(doc! { "hint": "missing" })), 2);
    db.ok(doc! { "findAndModify": "c", "query": { "v": { "$lt": 5 } }, "remove": true });
    assert_eq!(db.all("_id"), bson!([1]));
}

fn sparse_and_partial_indexes(db: &mut Db) {
    db.ok(index(doc! { "key": { "a": -1 }, "name": "a", "unique": true, "sparse": true }));
    let strings = doc! { "b": { "$type": "string" } };
    db.ok(index(doc! { "key": { "b": 1 }, "name": "b", "unique": true, "partialFilterExpression": strings }));
    for (document, second) in [(doc! { "b": 1 }, 0), (doc! { "b": "x" }, 11000), (doc! { "a": null }, 11000)] {
        db.ok(insert(document.clone()));
        assert_eq!(db.code(insert(document)), second);
    }
    let error = db.run(doc! { "findAndModify": "c", "query": { "_id": 1 }, "update": { "a": null } });
    assert_eq!(error.get("keyPattern"), Some(&bson!({ "a": -1 })));
    assert_eq!(error.get("keyValue"), Some(&bson!({ "a": null })));
}

fn the_catalog(db: &mut Db) {
    db.ok(index(doc! { "key": { "a": 1 }, "name": "a" }));
    assert_eq!(db.code(index(doc! { "key": { "a": 1 }, "name": "b" })), 85);
    assert_eq!(db.code(index(doc! { "key": { "b": 1 }, "name": "a" })), 86);
    assert_eq!(db.column(doc! { "listIndexes": "c" }, "name"), bson!(["_id_", "a"]));
    db.ok(doc! { "dropIndexes": "c", "index": "a" });
    assert_eq!(db.column(doc! { "listIndexes": "c" }, "name"), bson!(["_id_"]));
    db.ok(doc! { "create": "d" });
    db.ok(doc! { "drop": "c" });
    assert_eq!(db.column(doc! { "listCollections": 1 }, "name"), bson!(["d"]));
    assert_eq!(db.code(doc! { "listIndexes": "c" }), 26);
    assert_eq!(db.all("v"), bson!([]));
}

fn a_retried_upsert_reports_its_id(db: &mut Db) {
    let upsert =
        doc! { "findAndModify": "c", "query": { "_id": 2 }, "update": { "v": 1 }, "upsert": true, "new": true };
    let retryable = Session::new().retryable(upsert.clone());
    let mut outcome = |command| db.ok(command).remove("lastErrorObject").unwrap();
    for _ in 0..2 {
        assert_eq!(outcome(retryable.clone()), bson!({ "n": 1, "updatedExisting": false, "upserted": 2 }));
    }
    assert_eq!(outcome(upsert), bson!({ "n": 1, "updatedExisting": true }));
}

fn regexes_and_expressions(db: &mut Db) {
    db.ok(insert(doc! { "_id": 2, "s": "Lock\n", "l": [3, 1, 3], "at": bson::DateTime::from_millis(5000) }));
    let mut ids = |filter| db.column(doc! { "find": "c", "filter": filter }, "_id");
    assert_eq!(ids(doc! { "s": { "$regex": "^lo.k$", "$options": "i" } }), bson!([2]));
    assert_eq!(ids(doc! { "s": { "$regex": "^lo" } }), bson!([]));
    assert_eq!(ids(doc! { "_id": 2, "$expr": { "$lt": ["$at", "$$NOW"] } }), bson!([2]));
    assert_eq!(db.ok(doc! { "distinct": "c", "key": "l" }).get("values"), Some(&bson!([1, 3])));
    let earlier = doc! { "$dateSubtract": { "startDate": "$at", "unit": "second", "amount": 2 } };
    for (expression, expected) in [
        (doc! { "$floor": -1.5 }, bson!(-2.0)),
        (doc! { "$ceil": 1.5 }, bson!(2.0)),
        (doc! { "$filter": { "input": "$l", "as": "n", "cond": { "$gt": ["$$n", "$_id"] } } }, bson!([3, 3])),
        (doc! { "$switch": { "branches": [{ "case": "$v", "then": 1 }], "default": 2 } }, bson!(2)),
        (earlier, bson::DateTime::from_millis(3000).into()),
    ] {
        let find = doc! { "find": "c", "filter": { "_id": 2 }, "projection": { "x": expression } };
        assert_eq!(db.column(find, "x"), bson!([expected]));
    }
}

macro_rules! on_both_servers {
    ($($rule:ident,)*) => {$(
        mod $rule {
            use super::{Db, Real};

            #[test]
            fn simulated() {
                super::$rule(&mut Db::new(Real::simulated(), stringify!($rule)));
            }

            #[test]
            #[ignore = "needs mongod --replSet at MONGODB_URI"]
            fn real() {
                let mut db = Db::new(Real::from_environment(), stringify!($rule));
                super::$rule(&mut db);
                db.ok(bson::doc! { "dropDatabase": 1 });
            }
        }
    )*};
}

on_both_servers! {
    a_noop_update_does_not_conflict,
    an_equal_replacement_conflicts,
    a_push_that_is_sliced_off_conflicts,
    txn_numbers_do_not_wrap,
    a_transaction_aborts_the_previous_one,
    an_open_write_blocks_only_writers,
    an_unsatisfiable_write_still_happens,
    unique_keys_conflict_only_when_added,
    positional_operators,
    indexes_and_hints_order_a_scan,
    sparse_and_partial_indexes,
    the_catalog,
    a_retried_upsert_reports_its_id,
    regexes_and_expressions,
}

/// On a real server this holds only if a millisecond passes between the writes.
#[test]
fn successive_stamps_of_a_document_differ() {
    for stamp in [bson!({ "$currentDate": { "at": true } }), bson!([{ "$set": { "at": "$$NOW" } }])] {
        let server = overtake_host::mongodb::Server::default();
        let run = |command| server.answer(command).unwrap();
        let created = run(doc! { "findAndModify": "c", "update": &stamp, "upsert": true, "new": true });
        let guarded = || update(created.get_document("value").unwrap().clone(), &stamp);
        assert_eq!([counts(run(guarded())), counts(run(guarded()))], [(1, 1), (0, 0)]);
        let in_transaction = || code(&run(Session::new().begin(update(doc! {}, &stamp))));
        assert_eq!([in_transaction(), in_transaction()], [0, 112]);
    }
}
