//! The steps of a call, and the store's internal steps.

use overtake_recipes::StoreError;
use overtake_recipes::client::stores::Texts;
use overtake_recipes::client::stores::documents::Op;

use super::super::Served;
use super::filter::is_malformed;
use super::index::{Index, sort};
use super::options::Command;
use super::replica::APPLY;
use super::reply::{Code, Detail, Reply};
use super::write_one::One;
use super::{
    At, Data, Documents, Filter, Halt, Inner, Progress, Request, Response, Step, Value, Write, language, pipeline,
};
use overtake_base::fault::Fault;
use overtake_base::names::{Id, OwnerId, Text, VisitIds, slot_of};

impl Documents {
    pub(super) fn step(&mut self, caller: OwnerId, request: &Command<'_>, at: Option<&At>) -> Result<Step, Halt> {
        if is_malformed(&request.op) {
            return Err(StoreError::BadRequest.into());
        }
        let by = match (&request.op, request.transaction) {
            (Op::Begin(isolation), Some(number)) => {
                self.begin(caller, number, *isolation);
                return Ok(Step::Done(Response::Done));
            }
            (Op::Commit, Some(number)) => return self.end(caller, number),
            (Op::Abort, Some(number)) => {
                self.abort(caller, number);
                return Ok(Step::Done(Response::Done));
            }
            (Op::Begin(_) | Op::Commit | Op::Abort, None) => return Err(StoreError::BadRequest.into()),
            (_, Some(number)) => Some(self.transaction(caller, number).ok_or(StoreError::NoTransaction)?),
            (_, None) => None,
        };
        if let Some(step) = self.repeated(caller, request)? {
            return Ok(step);
        }
        if let (Some(command), Op::Aggregate(arguments)) = (request.options.catalog, &request.op) {
            let argument = arguments.first().unwrap_or(&Value::Null);
            return self.run_catalog(command, request.collection, argument).map(Step::Done);
        }
        self.hinted(request)?;
        let me = (caller, by);
        match &request.op {
            Op::Find(filter, order) => {
                let mut found = self.read(by, request, filter);
                order.iter().try_for_each(|order| sort(&mut found, order))?;
                Ok(Step::Done(Response::Documents(found)))
            }
            Op::FindOne(filter) => {
                Ok(Step::Done(Response::Document(self.read(by, request, filter).into_iter().next())))
            }
            Op::Aggregate(stages) => {
                // What is looked for is known where that comes first.
                let filter = match stages.first().and_then(|stage| stage.at("$match")) {
                    Some(filter) => language::filter(filter.clone()).map_err(|_| StoreError::BadRequest)?,
                    None => Filter::All,
                };
                let found = self.read(by, request, &filter);
                Ok(Step::Done(Response::Documents(pipeline::run(found, stages, self.now())?)))
            }
            Op::CreateIndex(fields) => {
                self.create_index(Index::unique(request.collection, fields))?;
                Ok(Step::Done(Response::Done))
            }
            Op::Count(filter) => Ok(Step::Done(Response::Count(self.read(by, request, filter).len() as u32))),
            Op::FindForUpdate(filter) => {
                self.looks(by, request.collection, filter);
                let found = self.first(by, request, filter, None)?;
                if let Some(id) = found.as_ref().and_then(|found| found.at("_id")) {
                    self.lock(by, request.collection, id)?;
                }
                Ok(Step::Done(Response::Document(found)))
            }
            Op::Insert(document) => self.insert(me, request, document),
            Op::UpdateMany(filter, changes) => self.write_many(me, request, (filter, Some(changes)), at),
            Op::DeleteMany(filter) => self.write_many(me, request, (filter, None), at),
            op => self.write_one(me, request, &One::of(op)?, at),
        }
    }

    /// The answer, where it does not have to wait for the replica.
    fn answer(
        &self,
        request: &Command<'_>,
        result: Result<Response, StoreError>,
        detail: Option<Detail<Text>>,
    ) -> Served<Response, Progress> {
        let missing = self.to_replicate(request).filter(|_| detail != Some(Detail::Error(Code::MaxTimeMSExpired)));
        let unreplicated = missing.is_some() && request.options.majority_times_out;
        let reply = Reply { result, detail, position: self.position(request), unreplicated };
        let result = if request.is_protocol { reply.encode() } else { reply.result };
        match missing.filter(|_| !unreplicated) {
            Some(entries) => Served::Going(Progress { life: self.life, at: At::Replicating(entries, result) }),
            None => Served::Done(result),
        }
    }

    /// Takes over what the transaction sees whose first operation has to wait: it looked before it waited, so what the
    /// other transaction commits comes after. Answers whether there was such a one.
    fn keeps_snapshot(&mut self, next: &Self) -> bool {
        let mut kept = false;
        for (open, next) in self.open.iter_mut().zip(&next.open) {
            if open.snapshot.is_none() && next.snapshot.is_some() {
                kept = true;
                *open = next.clone();
            }
        }
        kept
    }

    /// The documents that match, where the request reads.
    fn read(&mut self, by: Option<usize>, request: &Command<'_>, filter: &Filter) -> Vec<Value> {
        self.looks(by, request.collection, filter);
        let documents = match self.read_replica(request) {
            Some((data, _)) => data.documents(request.collection),
            None => self.visible(by, request.collection),
        };
        self.matching(&documents, request, filter)
    }
}

impl Documents {
    pub(crate) fn serve(
        &mut self,
        caller: OwnerId,
        request: &Request,
        progress: Option<&Progress>,
    ) -> Served<Response, Progress> {
        let at = progress.map(|progress| &progress.at);
        if let Some(progress) = progress.filter(|progress| progress.life != self.life) {
            return Served::Done(Err(Self::stopped(request, &progress.at)));
        }
        if let Some(At::Replicating(entries, result)) = at {
            return if self.replicated(*entries) { Served::Done(result.clone()) } else { Served::Waits };
        }
        let request = &Command::new(request);
        if self.track_secondary(request) {
            return Served::Going(Progress { life: self.life, at: At::Begun });
        }
        let lags = self.read_replica(request).is_some() && request.options.after > self.position(request);
        if lags && !request.options.times_out {
            return Served::Waits;
        }
        // The session moves on even if the command fails.
        let admitted = match request.options.turn {
            _ if lags => Err(Halt::Code(Code::MaxTimeMSExpired)),
            Some(turn) => self.enter_turn(caller, turn),
            None => Ok(()),
        };
        let mut next = self.clone();
        let coded = |code| (StoreError::BadRequest, Some(Detail::Error(code)));
        let (error, detail) = match admitted.and_then(|()| next.step(caller, request, at)) {
            Ok(step) => {
                *self = next;
                return match step {
                    Step::Done(response) => self.answer(request, Ok(response), None),
                    Step::Upserted(response, id) => self.answer(request, Ok(response), Some(Detail::Upserted(id))),
                    Step::Going(at) => Served::Going(Progress { life: self.life, at }),
                };
            }
            // A call that waits and succeeds in time is equivalent to one that arrives later, which the search tries.
            Err(Halt::Waits(_)) if request.options.times_out => coded(Code::MaxTimeMSExpired),
            Err(Halt::Waits(_)) if self.keeps_snapshot(&next) => {
                return Served::Going(Progress { life: self.life, at: At::Begun });
            }
            Err(Halt::Waits(_)) => return Served::Waits,
            Err(Halt::Clash(detail)) => (StoreError::DuplicateKey, Some(detail)),
            Err(Halt::Code(code)) => coded(code),
            Err(Halt::Error(error)) => (error, None),
        };
        // An error ends the transaction in which it occurs.
        if let Some(number) = request.transaction {
            self.abort(caller, number);
        }
        self.answer(request, Err(error), detail)
    }

    pub(crate) fn inner(&self) -> Vec<Inner> {
        let lags = self.replica.as_ref().is_some_and(|replica| !replica.log.is_empty());
        let replicate = lags.then_some(Inner::Replicate);
        let orphans = self.open.iter().filter(|open| open.orphan);
        let aborts = orphans.map(|open| Inner::AbortOrphan(open.caller, open.number));
        replicate.into_iter().chain(self.can_apply().then_some(APPLY)).chain(aborts).chain([Inner::Stop]).collect()
    }

    pub(crate) fn fault(inner: &Inner) -> Option<Fault> {
        matches!(inner, Inner::Stop).then_some(Fault::NodeLoss)
    }

    pub(crate) fn take(&mut self, inner: &Inner) {
        match inner {
            Inner::Replicate => self.replicate(),
            &APPLY => self.apply_backlog(),
            Inner::Stop => self.stop(),
            Inner::AbortOrphan(caller, number) => self.abort(*caller, *number),
        }
    }

    pub(crate) fn describe(&self, inner: &Inner) -> String {
        match inner {
            Inner::Replicate => "the replica applies the next write".to_owned(),
            &APPLY => "the next write becomes visible on the secondary".to_owned(),
            Inner::Stop if self.replica.is_some() => "the primary is lost; its replica takes over".to_owned(),
            Inner::Stop => "the document store stops and starts again".to_owned(),
            Inner::AbortOrphan(caller, number) => {
                format!("the document store aborts transaction {number} of dead client {}", slot_of(*caller) + 1)
            }
        }
    }
}

fn texts<V: Texts<Text, With<Text> = V> + Clone>(value: &mut V, visit: &mut dyn FnMut(Id<'_>)) {
    value.texts(&mut |text| text.names(visit));
}

impl VisitIds for Write {
    fn names(&mut self, visit: &mut dyn FnMut(Id<'_>)) {
        self.id.names(visit);
        self.new.names(visit);
    }
}

impl VisitIds for super::Answered {
    fn names(&mut self, visit: &mut dyn FnMut(Id<'_>)) {
        visit(Id::Owner(&mut self.caller));
        texts(&mut self.response, visit);
        self.upserted.names(visit);
    }
}

impl VisitIds for Data {
    fn names(&mut self, visit: &mut dyn FnMut(Id<'_>)) {
        for collection in self.collections.values_mut() {
            collection.documents.names(visit);
        }
        self.answered.names(visit);
        self.committed.iter_mut().for_each(|(caller, _)| visit(Id::Owner(caller)));
    }
}

impl VisitIds for super::Transaction {
    fn names(&mut self, visit: &mut dyn FnMut(Id<'_>)) {
        visit(Id::Owner(&mut self.caller));
        self.snapshot.names(visit);
        self.changed.iter_mut().for_each(|(_, id)| texts(id, visit));
        self.writes.names(visit);
        self.locks.iter_mut().for_each(|(_, id)| texts(id, visit));
        self.claims.iter_mut().chain(&mut self.claimed_by_others).for_each(|(_, key)| key.names(visit));
        self.looked.iter_mut().for_each(|(_, filter)| texts(filter, visit));
        self.others.iter_mut().for_each(|(_, document)| texts(document, visit));
    }
}

impl VisitIds for Documents {
    fn names(&mut self, visit: &mut dyn FnMut(Id<'_>)) {
        self.data.names(visit);
        self.open.names(visit);
        self.turns.iter_mut().for_each(|(caller, _)| visit(Id::Owner(caller)));
        self.read_only.iter_mut().for_each(|(caller, _)| visit(Id::Owner(caller)));
        if let Some(replica) = &mut self.replica {
            replica.data.names(visit);
            if let Some(secondary) = &mut replica.secondary {
                secondary.data.names(visit);
                secondary.backlog.names(visit);
            }
            for entry in &mut replica.log {
                entry.writes.names(visit);
                entry.answered.names(visit);
                entry.committed.iter_mut().for_each(|(caller, _)| visit(Id::Owner(caller)));
            }
        }
    }
}

impl VisitIds for Progress {
    fn names(&mut self, visit: &mut dyn FnMut(Id<'_>)) {
        match &mut self.at {
            At::Begun | At::Absent => {}
            At::Found(id, passed) => {
                texts(id, visit);
                passed.names(visit);
            }
            At::Many { passed, .. } => passed.names(visit),
            At::Replicating(_, result) => result.iter_mut().for_each(|response| texts(response, visit)),
        }
    }
}
