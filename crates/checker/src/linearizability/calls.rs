//! Checks the calls that a world has recorded: keys as versioned registers, documents by `_id`.

use std::collections::BTreeMap;

use overtake_platform::Refusal;
use overtake_recipes::StoreError;
use overtake_recipes::client::stores::dht::{Request, Response, Updated};
use overtake_recipes::client::stores::{Expiration, Item, Texts, Version};
use overtake_sim::names::Text;
use overtake_sim::stores::dht::metadata::payload;
use overtake_sim::stores::{Answer, Call, RecordedCall, StoredValue as Value};
use overtake_sim::world::View;

use super::document::{self, Document, Reply};
use super::history::{History, Operation};
use super::register::Register;
use super::spec::{Parse, Spec, Word};
use super::{Argument, MAX_CONFIGURATIONS, Outcome, argument};

/// Formats a value as one word, which is never the reserved `nil`.
fn word(value: &Value) -> Word {
    let text = payload(value).clone().map(&mut |text: Text| text.full()).to_string();
    if text == "nil" { format!("{text:?}").into() } else { text.into() }
}

fn at(version: Version) -> Word {
    format!("@{}", version.0).into()
}

fn words<const N: usize>(words: [&str; N]) -> Vec<Word> {
    words.map(Word::from).to_vec()
}

fn item(item: Option<&Item<Text>>) -> Vec<Word> {
    item.map_or_else(|| words(["nil"]), |item| vec![word(&item.data), at(item.version)])
}

/// A call on one key, and its answer where there is one that is certain.
type KeyCall = (Text, Vec<Word>, Option<Vec<Word>>);

/// Splits a request into calls on single keys.
fn by_key(request: &Request<Text>, answer: Option<&Response<Text>>) -> Vec<KeyCall> {
    let was = || match answer {
        Some(Response::Was(was)) => Some(words([if *was { "yes" } else { "no" }])),
        // A `Put` of a memcached placeholder returns the new item.
        Some(Response::Item(Some(_))) => Some(words(["yes"])),
        _ => None,
    };
    let read = || if let Some(Response::Item(found)) = answer { Some(item(found.as_ref())) } else { None };
    let one = |key: &Text, call: Vec<Word>, answer: Option<Vec<Word>>| vec![(*key, call, answer)];
    match request {
        Request::Flush(_)
        | Request::Set(.., Expiration::AtOnce)
        | Request::Put(.., Expiration::AtOnce)
        | Request::Replace(.., Expiration::AtOnce)
        | Request::Touch(.., Expiration::AtOnce)
        | Request::GetAndTouch(.., Expiration::AtOnce)
        | Request::Update(.., Some(Expiration::AtOnce)) => Refusal::unsupported(
            format!("linearizable() does not support {request}"),
            "state the invariant with `.always(…)` instead",
        )
        .raise(),
        Request::Set(_, key, data, _) => one(key, vec!["write".into(), word(data)], answer.map(|_| words(["ok"]))),
        Request::Put(_, key, data, _) => one(key, vec!["put".into(), word(data)], was()),
        Request::Replace(_, key, data, _) => one(key, vec!["replace".into(), word(data)], was()),
        Request::Append(_, key, data) => one(key, vec!["append".into(), word(data)], was()),
        Request::Prepend(_, key, data) => one(key, vec!["prepend".into(), word(data)], was()),
        Request::Touch(_, key, _) => one(key, words(["touch"]), was()),
        Request::Del(_, key) => one(key, words(["delete"]), was()),
        Request::DelIf(_, key, version) => one(key, vec!["delete".into(), at(*version)], was()),
        Request::Get(_, key) | Request::GetAndTouch(_, key, _) => one(key, words(["read"]), read()),
        Request::Increment(_, key, by) => {
            let number = match answer {
                Some(Response::Number(number)) => Some(number.map_or("nil".into(), |number| number.to_string().into())),
                _ => None,
            };
            one(key, vec!["add".into(), by.to_string().into()], number.map(|number| vec![number]))
        }
        Request::GetMany(_, keys) => {
            let found = if let Some(Response::Items(items)) = answer { items.as_slice() } else { &[] };
            let read = |(at, key): (usize, &Text)| (*key, words(["read"]), found.get(at).map(|f| item(f.as_ref())));
            keys.iter().enumerate().map(read).collect()
        }
        Request::Update(_, key, data, version, _) => {
            let updated = match answer {
                Some(Response::Updated(Updated::Stored)) => Some(words(["stored"])),
                Some(Response::Updated(Updated::Moved)) => Some(words(["moved"])),
                Some(Response::Updated(Updated::Absent)) => Some(words(["absent"])),
                _ => None,
            };
            one(key, vec!["update".into(), word(data), at(*version)], updated)
        }
    }
}

fn operation<O, A>(view: &View<'_>, call: &RecordedCall, op: O, answer: Option<A>) -> Operation<O, A> {
    let reply = call.reply.as_ref().filter(|_| answer.is_some());
    Operation {
        process: view.client(call.slot).name().into(),
        called: call.started,
        returned: reply.map(|(time, _)| *time),
        op,
        answer,
        call_text: call.call.to_string(),
        answer_text: match reply {
            Some((_, Ok(reply))) => reply.to_string(),
            Some((_, Err(error))) => error.to_string(),
            None => String::new(),
        },
    }
}

pub(super) fn check_keys(view: &View<'_>, calls: &[&RecordedCall]) -> Option<Argument> {
    let initial = view.world().setup().stores.dht.as_ref()?;
    let mut spec = Register::with_versions();
    if initial.stops_at_zero() {
        spec.minimum = 0;
    }
    let mut histories = BTreeMap::new();
    for call in calls {
        let Call::HashTable(request) = &call.call else { continue };
        let reply = if let Some((_, Ok(Answer::HashTable(reply)))) = &call.reply { Some(reply) } else { None };
        for (key, words, reply) in by_key(request, reply) {
            let op = spec.call(&words).expect("`by_key` produces valid calls");
            let reply = reply.map(|reply| spec.answer(&op, &reply).expect("`by_key` produces valid replies"));
            let history = histories.entry(key.full()).or_insert_with(|| {
                let value = initial.items().find(|(_, item)| item.key == key).map(|(_, item)| word(&item.data));
                let initial = spec.initially(value.as_slice()).expect("at most one value");
                History { initial, operations: Vec::new(), has_lines: false }
            });
            history.operations.push(operation(view, call, op, reply));
        }
    }
    first_violation(&spec, &histories)
}

pub(super) fn check_documents(view: &View<'_>, calls: &[&RecordedCall]) -> Option<Argument> {
    let initial = view.world().setup().stores.documents.as_ref()?;
    let mut histories = BTreeMap::new();
    for call in &merge_retries(calls) {
        let Call::Documents(request) = &call.call else { continue };
        let Some(id) = document::id(request) else { continue };
        let reply = match &call.reply {
            Some((_, Ok(Answer::Documents(reply)))) => Some(Reply::Is(reply.clone())),
            Some((_, Err(StoreError::DuplicateKey))) => Some(Reply::Duplicate),
            _ => None,
        };
        let history = histories.entry(format!("{} {}", request.collection, word(&id))).or_insert_with(|| {
            let initial = initial.all(request.collection).iter().find(|document| document.at("_id") == Some(&id));
            History { initial: initial.cloned(), operations: Vec::new(), has_lines: false }
        });
        history.operations.push(operation(view, call, request.op.clone(), reply));
    }
    first_violation(&Document, &histories)
}

/// The attempts of a retryable write take effect once, so they count as one call.
fn merge_retries(calls: &[&RecordedCall]) -> Vec<RecordedCall> {
    let mut merged: Vec<RecordedCall> = Vec::new();
    for &call in calls {
        let is_retryable = matches!(&call.call, Call::Documents(request) if request.operation.is_some());
        let is_failed_attempt = |earlier: &&mut RecordedCall| {
            (earlier.slot, &earlier.call) == (call.slot, &call.call) && !matches!(earlier.reply, Some((_, Ok(_))))
        };
        match merged.iter_mut().find(is_failed_attempt).filter(|_| is_retryable) {
            Some(earlier) => earlier.reply.clone_from(&call.reply),
            None => merged.push(call.clone()),
        }
    }
    merged
}

pub(super) fn first_violation<S: Spec>(spec: &S, histories: &BTreeMap<String, History<S>>) -> Option<Argument> {
    histories.iter().find_map(|(key, history)| {
        match argument::check(spec, history, Some(key), MAX_CONFIGURATIONS).outcome {
            Outcome::Violated(argument) => Some(*argument),
            Outcome::Holds => None,
            Outcome::Undecided => {
                Refusal::limit(format!("the history of {key} is too large to check"), "use fewer clients or calls")
                    .raise()
            }
        }
    })
}
