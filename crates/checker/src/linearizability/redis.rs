//! Checks the calls to a Redis server against one that never fails over, loses a key or repeats a command.
//!
//! Scripts and transactions span keys, so a server is one object. Each command of a pipeline is an operation.

use std::collections::BTreeMap;

use overtake_sim::names::who;
use overtake_sim::stores::redis::{Ask, ConnectionId, Redis, Reply, Request};
use overtake_sim::stores::{Answer, Call, RecordedCall};
use overtake_sim::world::View;

use super::Argument;
use super::calls::first_violation;
use super::history::{History, Operation};
use super::spec::Spec;

/// One command, or the closing of a connection.
#[derive(Clone, Debug, PartialEq)]
struct Op {
    connection: ConnectionId,
    request: Request,
    /// The index of its call, and its own index in that pipeline.
    place: (usize, usize),
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct State {
    server: Redis,
    /// By call, how many of its commands have run.
    done: BTreeMap<usize, usize>,
}

struct Sequential;

impl Spec for Sequential {
    type State = State;
    type Op = Op;
    type Answer = Option<Reply>;

    fn step(&self, state: &State, op: &Op, answer: Option<&Option<Reply>>) -> Option<State> {
        let (call, index) = op.place;
        (state.done.get(&call).copied().unwrap_or(0) == index).then_some(())?;
        let server = state.server.after(op.connection, &op.request, answer.and_then(Option::as_ref))?;
        let mut done = state.done.clone();
        done.insert(call, index + 1);
        Some(State { server, done })
    }

    fn holds(&self, state: &State) -> String {
        let items: Vec<_> = state.server.items().map(|(_, key, item)| format!("{} = {item}", key.short())).collect();
        if items.is_empty() { "it is empty".into() } else { format!("it holds {}", items.join(", ")) }
    }

    fn needs(&self, _: &Op, _: &Option<Reply>) -> String {
        "its data must lead to that reply".into()
    }
}

/// The request as one for each command.
fn split(request: &Request) -> Vec<Request> {
    let single = |command: &Vec<_>| Request { ask: Ask::Commands(vec![command.clone()]), ..*request };
    match &request.ask {
        Ask::Commands(commands) => commands.iter().map(single).collect(),
        Ask::Close { .. } => vec![request.clone()],
        Ask::Message => Vec::new(),
    }
}

pub(super) fn check(view: &View<'_>, calls: &[RecordedCall]) -> Option<Argument> {
    let initial = &view.world().setup().stores.redis;
    let requests = calls.iter().filter_map(|call| match &call.call {
        Call::Redis(request) => Some((call, request, split(request))),
        _ => None,
    });
    let requests: Vec<_> = requests.collect();
    // Each command gets times of its own, within those of its call.
    let scale = requests.iter().map(|(.., commands)| commands.len()).max()?;
    let mut histories = BTreeMap::new();
    for (number, (call, request, commands)) in requests.into_iter().enumerate() {
        let name = if initial.len() > 1 { format!("Redis server {}", request.server + 1) } else { "Redis".into() };
        let history = histories.entry(name).or_insert_with(|| {
            let initial = State { server: initial[usize::from(request.server)].clone(), done: BTreeMap::new() };
            History { initial, operations: Vec::new(), has_lines: false }
        });
        // After an error, any prefix of the pipeline may have run.
        let replies = if let Some((time, Ok(Answer::Redis(all)))) = &call.reply { Some((time, all)) } else { None };
        for (index, request) in commands.into_iter().enumerate() {
            let answer = replies.map(|(_, all)| all.get(index).cloned());
            let connection = (who(call.slot, call.life.into()), request.connection);
            history.operations.push(Operation {
                process: view.client(call.slot).name().into(),
                called: call.started * scale + index,
                returned: replies.map(|(time, _)| time * scale + index),
                call_text: request.to_string(),
                answer_text: answer.iter().flatten().map(ToString::to_string).collect(),
                op: Op { connection, request, place: (number, index) },
                answer,
            });
        }
    }
    first_violation(&Sequential, &histories)
}
