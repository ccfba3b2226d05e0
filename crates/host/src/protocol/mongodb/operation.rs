//! A command in progress: makes its calls to the store, in its session and with its concerns.

use std::cell::{RefCell, RefMut};

use bson::{Bson, Document, doc};
use overtake_recipes::client::stores::Value;
use overtake_recipes::client::stores::documents::{Isolation, Op, Request, Response};
use overtake_sim::stores::documents::options::{Concern, Options};
use overtake_sim::stores::documents::reply::{Detail, Reply};

use super::client::Client;
use super::concerns::{Access, Concerns, Node, timestamp};
use super::error::{Code, Error, Result};
use super::fields::Fields;
use super::sessions::{Role, Session, State};
use super::store::{Setup, intern};

pub struct Operation<'a> {
    pub client: &'a RefCell<Client>,
    pub setup: Setup,
    pub concerns: Concerns,
    /// `database.collection`, or only the database.
    pub namespace: &'static str,
    /// The index of the current statement in its batch.
    pub statement: u32,
    /// The `_id` that a find-and-modify has inserted.
    pub upserted: Option<Value>,
    session: usize,
    number: Option<(i64, Role)>,
    position: Option<i64>,
    unreplicated: bool,
}

impl<'a> Operation<'a> {
    pub fn new(client: &'a RefCell<Client>) -> Self {
        Self {
            client,
            setup: client.borrow().store.setup(),
            concerns: Concerns::default(),
            namespace: "",
            statement: 0,
            upserted: None,
            session: 0,
            number: None,
            position: None,
            unreplicated: false,
        }
    }

    /// Takes the session and the concerns out of the command.
    pub async fn prepare(&mut self, fields: &mut Fields, access: Access) -> Result<()> {
        let id = fields.take("lsid");
        self.number = Role::read(fields)?;
        if self.number.is_some() {
            self.session = self.client.borrow_mut().session(id.unwrap_or_default());
        }
        self.concerns = Concerns::read(fields, access, self.number.map(|(_, role)| role), self.setup)?;
        if self.concerns.node == Node::Either {
            self.concerns.node = if self.choose().await { Node::Secondary } else { Node::Primary };
        }
        let may_wait = self.setup.has_replica && self.concerns.options.concern != Some(Concern::Local);
        if may_wait && self.concerns.majority_timeout.is_some() {
            self.concerns.options.majority_times_out = self.choose().await;
        }
        Ok(())
    }

    async fn choose(&self) -> bool {
        let choice = self.client.borrow().store.choose();
        choice.await
    }

    pub fn set_namespace(&mut self, name: &str) -> Result<()> {
        if name.contains('\0') || name.len() > 255 || name.ends_with('.') {
            return Err(Error::new(Code::InvalidNamespace, format!("invalid namespace {name:?}")));
        }
        self.namespace = intern(name);
        Ok(())
    }

    pub fn in_transaction(&self) -> bool {
        self.number.is_some_and(|(_, role)| role != Role::RetryableWrite)
    }

    /// A value from the client, as the store keeps it.
    pub fn inside(&self, value: impl Into<Bson>) -> Result<Value> {
        let Client { ids, store, .. } = &mut *self.client.borrow_mut();
        ids.inside(&**store, value.into())
    }

    /// A value from the store, as the client gets it.
    pub fn outside(&self, value: Value) -> Bson {
        self.client.borrow_mut().ids.outside(value)
    }

    fn session(&self) -> RefMut<'a, Session> {
        RefMut::map(self.client.borrow_mut(), |client| &mut client.sessions[self.session])
    }

    /// Makes one call to the store.
    pub async fn call(&mut self, op: Op) -> Result<Response> {
        let mut options = self.concerns.options.clone();
        let Some((number, role)) = self.number else { return self.send(op, None, options).await };
        if role == Role::RetryableWrite && matches!(op, Op::UpdateMany(..) | Op::DeleteMany(_)) {
            return Err(Error::new(Code::InvalidOptions, "a write to many documents cannot be retryable"));
        }
        let admitted = self.session().admit(number, role);
        if op == Op::Commit && admitted == Err(Code::TransactionCommitted) {
            return Ok(Response::Done);
        }
        if admitted? {
            self.advance(number, role).await?;
        }
        let State::Open(transaction) = self.session().state else {
            // Without retries, a turn would only tell equivalent states apart.
            options.turn = self.setup.may_retry.then(|| self.session().turn);
            return self.send_in_session(op, None, options).await;
        };
        let (commits, aborts) = (op == Op::Commit, op == Op::Abort);
        let result = self.send_in_session(op, Some(transaction), options).await;
        match &result {
            // The driver will ask again.
            Err(Error::Disconnected) => {}
            Ok(_) if commits && !self.unreplicated => self.end_transaction(transaction, State::Committed),
            Ok(_) if !aborts => {}
            _ => self.end_transaction(transaction, State::Aborted),
        }
        result
    }

    /// Moves the session to a higher `txnNumber`, which aborts its open transaction.
    async fn advance(&mut self, number: i64, role: Role) -> Result<()> {
        self.abort_open().await?;
        self.session().number = Some(number);
        if role == Role::RetryableWrite {
            self.session().state = State::RetryableWrite;
            self.session().next_turn(self.setup);
            return Ok(());
        }
        self.session().state = State::Aborted;
        let transaction = self.client.borrow().store.reserve();
        self.session().state = State::Open(transaction);
        self.number = Some((number, Role::InTransaction));
        // The store needs the turn only to refuse a late write.
        let has_late_calls = self.session().in_flight > 0;
        let mut options = Options::default();
        options.turn = has_late_calls.then(|| self.session().next_turn(self.setup));
        self.send_in_session(Op::Begin(Isolation::Snapshot), Some(transaction), options).await.map(drop)
    }

    async fn abort_open(&mut self) -> Result<()> {
        let State::Open(transaction) = self.session().state else { return Ok(()) };
        self.send_in_session(Op::Abort, Some(transaction), Options::default()).await?;
        self.end_transaction(transaction, State::Aborted);
        Ok(())
    }

    /// Aborts the command's transaction, if any, after an error that the store has not seen.
    pub async fn fail_transaction(&mut self) -> Result<()> {
        match self.number {
            Some((number, Role::InTransaction)) if self.session().number == Some(number) => self.abort_open().await,
            _ => Ok(()),
        }
    }

    /// Aborts the open transaction of a session that the client ends.
    pub async fn end_session(&mut self, id: &Bson) -> Result<()> {
        let Some(session) = self.client.borrow().sessions.iter().position(|session| session.id == *id) else {
            return Ok(());
        };
        self.session = session;
        self.abort_open().await
    }

    fn end_transaction(&self, transaction: u8, outcome: State) {
        let Client { sessions, store, .. } = &mut *self.client.borrow_mut();
        if sessions[self.session].state == State::Open(transaction) {
            sessions[self.session].end_transaction(&**store, outcome);
        }
    }

    async fn send_in_session(&mut self, op: Op, transaction: Option<u8>, options: Options) -> Result<Response> {
        let turn = self.session().turn;
        self.session().in_flight += 1;
        let result = self.send(op, transaction, options).await;
        if !matches!(result, Err(Error::Disconnected)) && self.session().turn == turn {
            self.session().in_flight -= 1;
        }
        result
    }

    async fn send(&mut self, op: Op, transaction: Option<u8>, options: Options) -> Result<Response> {
        let is_linearizable = options.concern == Some(Concern::Linearizable);
        let request = Request {
            collection: self.namespace,
            op,
            transaction,
            operation: options.turn.map(|_| self.statement),
            secondary: self.concerns.node == Node::Secondary,
        };
        let pending = self.client.borrow().store.request(request, options, self.concerns.max_time);
        let reply = Reply::decode(pending.await);
        self.position = self.position.max(reply.position);
        self.unreplicated = reply.unreplicated;
        match reply.detail {
            Some(Detail::Error(code)) => return Err(code.into()),
            Some(Detail::Duplicate(index, key)) => return Err(self.duplicate_key(&index, key)),
            Some(Detail::Upserted(id)) => self.upserted = Some(id),
            None if reply.unreplicated && is_linearizable => return Err(Code::MaxTimeMSExpired.into()),
            None => {}
        }
        Ok(reply.result?)
    }

    fn duplicate_key(&self, index: &Value, key: Value) -> Error {
        let pattern = self.outside(index.at("key").cloned().unwrap_or_default());
        let key = self.outside(key);
        let mut message =
            format!("E11000 duplicate key error collection: {} index: {}", self.namespace, index.text("name"));
        // In a search, ids and dates differ between runs of a program, and its error message must not.
        if !self.setup.is_search {
            let fields = key.as_document().into_iter().flatten().map(|(field, value)| format!("{field}: {value}"));
            message += &format!(" dup key: {{ {} }}", fields.collect::<Vec<_>>().join(", "));
        }
        Error::Server(Code::DuplicateKey, Box::new(doc! { "errmsg": message, "keyPattern": pattern, "keyValue": key }))
    }

    /// The `writeConcernError` of a command that was carried out.
    pub fn write_concern_error(&self) -> Option<Document> {
        let unsatisfiable = self.concerns.is_unsatisfiable.then_some(Code::UnsatisfiableWriteConcern);
        let code = unsatisfiable.or(self.concerns.majority_timeout.filter(|_| self.unreplicated))?;
        let mut error = Error::from(code).into_document(self.setup)?;
        if code == Code::WriteConcernTimeout {
            error.insert("errInfo", doc! { "wtimeout": true });
        }
        Some(error)
    }

    /// What a causally consistent session sends back as `afterClusterTime`.
    pub fn operation_time(&self) -> Option<Bson> {
        self.position.map(|position| timestamp(position).into())
    }
}
