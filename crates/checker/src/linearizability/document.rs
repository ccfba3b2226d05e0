//! The sequential specification of one document, independent of the simulated store's update logic.

use overtake_platform::Refusal;
use overtake_recipes::client::stores::documents::{self as wire, Op, Returning, UpdateResult};
use overtake_recipes::client::stores::{Change, Texts};
use overtake_sim::names::Text;
use overtake_sim::stores::StoredValue as Value;
use overtake_sim::stores::documents::{Filter, matches};

use super::spec::Spec;

pub(super) type Request = wire::Request<Text>;
type Response = wire::Response<Text>;

/// A document, or none.
#[derive(Clone, Copy, Debug)]
pub(super) struct Document;

/// What a call was answered.
#[derive(Clone, Debug, PartialEq)]
pub(super) enum Reply {
    Is(Response),
    /// There is one with that `_id` already.
    Duplicate,
}

/// The `_id` that a filter asks for.
fn asked(filter: &Filter) -> Option<Value> {
    match filter {
        Filter::Eq(field, id) if field == "_id" => Some(id.clone()),
        Filter::And(filters) => filters.iter().find_map(asked),
        _ => None,
    }
}

/// The document that a call is about; `None` for a read of no certain one.
///
/// # Panics
/// When it is a call that the model does not have.
pub(super) fn id(request: &Request) -> Option<Value> {
    let unknown = || -> ! {
        let evidence = format!("linearizable() does not support {}", short(request.clone()));
        Refusal::unsupported(evidence, "state the invariant with `.always(…)` instead").raise()
    };
    if request.transaction.is_some() {
        unknown();
    }
    let changed = |changes: &[Change<Text>]| {
        let simple = |change: &Change<Text>| match change {
            Change::Set(field, _) | Change::Inc(field, _) | Change::Unset(field) | Change::Push(field, _) => {
                !field.contains('.')
            }
            _ => false,
        };
        changes.iter().all(simple)
    };
    match &request.op {
        Op::FindOne(filter) | Op::Find(filter, None) | Op::Count(filter) => asked(filter),
        Op::Replace(filter, _, false) | Op::DeleteOne(filter) | Op::FindAndDelete(filter, None) => {
            Some(asked(filter).unwrap_or_else(|| unknown()))
        }
        Op::UpdateOne(filter, changes, false) | Op::FindAndModify(filter, None, changes, _, false)
            if changed(changes) =>
        {
            Some(asked(filter).unwrap_or_else(|| unknown()))
        }
        Op::Insert(document) => Some(document.at("_id").cloned().unwrap_or_else(|| unknown())),
        _ => unknown(),
    }
}

/// With short names.
fn short<V: Texts<Text>>(value: V) -> String
where
    V::With<String>: std::fmt::Display,
{
    value.map(&mut |text: Text| text.short()).to_string()
}

/// The document after the changes; `None` where the store refuses them.
fn changed(document: &Value, changes: &[Change<Text>]) -> Option<Value> {
    let Value::Doc(mut fields) = document.clone() else { return None };
    for change in changes {
        match change {
            Change::Set(field, value) => drop(fields.insert(field.clone(), value.clone())),
            Change::Unset(field) => drop(fields.remove(field)),
            Change::Inc(field, by) => {
                let old = fields.get(field).map_or(Some(0), Value::as_int)?;
                fields.insert(field.clone(), Value::Int(old.checked_add(*by)?));
            }
            Change::Push(field, value) => {
                let mut list = fields.get(field).map_or(Some(&[][..]), Value::as_list)?.to_vec();
                list.push(value.clone());
                fields.insert(field.clone(), Value::List(list));
            }
            _ => unreachable!("`id` rejects other calls"),
        }
    }
    Some(Value::Doc(fields))
}

/// What the call does, and what it is answered; no answer where the store refuses it.
fn apply(state: Option<&Value>, op: &Op<Text>) -> (Option<Value>, Option<Reply>) {
    let same = || state.cloned();
    let found = |filter: &Filter| state.filter(|document| matches(filter, document));
    let is = |response| Some(Reply::Is(response));
    let updated = |matched: u32, modified: bool| {
        is(Response::Updated(UpdateResult { matched, modified: modified.into(), upserted: None }))
    };
    match op {
        Op::FindOne(filter) => (same(), is(Response::Document(found(filter).cloned()))),
        Op::Find(filter, _) => (same(), is(Response::Documents(found(filter).cloned().into_iter().collect()))),
        Op::Count(filter) => (same(), is(Response::Count(found(filter).is_some().into()))),
        Op::DeleteOne(filter) => match found(filter) {
            Some(_) => (None, is(Response::Count(1))),
            None => (same(), is(Response::Count(0))),
        },
        Op::FindAndDelete(filter, _) => match found(filter) {
            Some(document) => (None, is(Response::Document(Some(document.clone())))),
            None => (same(), is(Response::Document(None))),
        },
        Op::Insert(document) => match state {
            Some(_) => (same(), Some(Reply::Duplicate)),
            None => (Some(document.clone()), is(Response::Inserted(document.at("_id").cloned().unwrap_or_default()))),
        },
        Op::Replace(filter, new, _) => match found(filter) {
            None => (same(), updated(0, false)),
            Some(old) => {
                let (mut fields, id) = (new.as_doc().cloned().unwrap_or_default(), old.at("_id").cloned());
                fields.insert_first("_id", id.unwrap_or_default());
                let new = Value::Doc(fields);
                let modified = new != *old;
                (Some(new), updated(1, modified))
            }
        },
        Op::UpdateOne(filter, changes, _) => match found(filter).map(|old| (old, changed(old, changes))) {
            None => (same(), updated(0, false)),
            Some((_, None)) => (same(), None),
            Some((old, Some(new))) => {
                let modified = new != *old;
                (Some(new), updated(1, modified))
            }
        },
        Op::FindAndModify(filter, _, changes, returning, _) => {
            match found(filter).map(|old| (old, changed(old, changes))) {
                None => (same(), is(Response::Document(None))),
                Some((_, None)) => (same(), None),
                Some((old, Some(new))) => {
                    let reply = if *returning == Returning::Before { old.clone() } else { new.clone() };
                    (Some(new), is(Response::Document(Some(reply))))
                }
            }
        }
        _ => unreachable!("`id` rejects other calls"),
    }
}

/// The filter of a call.
fn filter(op: &Op<Text>) -> Option<&Filter> {
    match op {
        Op::FindOne(filter)
        | Op::Find(filter, _)
        | Op::Count(filter)
        | Op::DeleteOne(filter)
        | Op::FindAndDelete(filter, _)
        | Op::Replace(filter, ..)
        | Op::UpdateOne(filter, ..)
        | Op::FindAndModify(filter, ..) => Some(filter),
        _ => None,
    }
}

impl Spec for Document {
    type State = Option<Value>;
    type Op = Op<Text>;
    type Answer = Reply;

    fn step(&self, state: &Option<Value>, op: &Op<Text>, answer: Option<&Reply>) -> Option<Option<Value>> {
        let (after, reply) = apply(state.as_ref(), op);
        answer.is_none_or(|answer| reply.as_ref() == Some(answer)).then_some(after)
    }

    fn holds(&self, state: &Option<Value>) -> String {
        match state {
            Some(document) => format!("it is {}", short(document.clone())),
            None => "it is not there".into(),
        }
    }

    fn needs(&self, op: &Op<Text>, answer: &Reply) -> String {
        let matching = filter(op).map_or_else(String::new, |filter| short(filter.clone()));
        match answer {
            Reply::Is(Response::Document(Some(document))) => match op {
                Op::FindAndModify(.., Returning::After, _) => {
                    format!("the document must become {}", short(document.clone()))
                }
                _ => format!("the document must be {}", short(document.clone())),
            },
            Reply::Is(Response::Documents(found)) if !found.is_empty() => {
                format!("the document must be {}", short(found[0].clone()))
            }
            Reply::Is(Response::Updated(UpdateResult { matched: 1.., modified: 0, .. })) => {
                format!("the document must be there, with {matching}, and as the call leaves it already")
            }
            Reply::Is(Response::Updated(UpdateResult { matched, .. }) | Response::Count(matched)) if *matched > 0 => {
                format!("the document must be there, with {matching}")
            }
            Reply::Is(Response::Inserted(_)) => "the document must not be there".into(),
            Reply::Duplicate => "the document must be there".into(),
            Reply::Is(_) => format!("no document must be there with {matching}"),
        }
    }
}
