//! What may happen in a state, as things that each have a clock of their own; and which of them could happen in the state before, so
//! that their clocks run on.

use crate::names::{Text, who};
use crate::program::local_operations;
use crate::stores::server::AnyEvent;
use crate::stores::{Call, HashTable, Served, Service as _, dht};
use crate::world::{Flight, Step, StepKind, View, World};
use overtake_recipes::client::stores::dht::{Node, Updated};

/// From here on positions count the calls and writes that nobody waits for any more.
pub(super) const LATE: u16 = 200;

/// Something that may happen, perhaps in several ways: the same in two states, whatever its place among the steps there.
#[derive(Clone, Debug, PartialEq)]
pub enum Cause {
    /// The head of a wire, something at a server, or a fault: its kind, whom it concerns, and which session.
    Step(StepKind, u8, u16),
    /// A client's own timer, work or choice, or its write to the resource: its place among them.
    Wait(u8, usize),
    /// What becomes of a client's call to a store, by the number of the call.
    Call(StepKind, u8, u16),
    /// Something that a store does by itself.
    Store(AnyEvent),
}

/// What may happen in the state, each with the steps that are ways of it (the values of a choice, the servers to reconnect to).
pub fn causes(world: &World, state: &[u32], enabled: &[Step]) -> Vec<(Cause, Vec<Step>)> {
    let view = world.view(state);
    let mut causes: Vec<(Cause, Vec<Step>)> = Vec::new();
    for &step in enabled.iter().filter(|step| !step.is_unusual()) {
        let cause = cause(&view, step);
        match causes.iter_mut().find(|(known, _)| *known == cause) {
            Some((_, ways)) => ways.push(step),
            None => causes.push((cause, vec![step])),
        }
    }
    causes
}

fn cause(view: &View<'_>, step: Step) -> Cause {
    let position = step.arg & 0xFF;
    match step.kind {
        StepKind::Local | StepKind::Write if position < LATE => {
            let key = view.client(step.slot.into()).state();
            let place = key.and_then(|key| local_operations(key).position(|(at, _)| u16::from(at) == position));
            Cause::Wait(step.slot, place.unwrap_or(usize::MAX))
        }
        StepKind::Call | StepKind::Answer | StepKind::NoAnswer | StepKind::Duplicate | StepKind::Write => {
            Cause::Call(step.kind, step.slot, position)
        }
        StepKind::Store | StepKind::StoreFault => {
            Cause::Store(view.servers().events().swap_remove(usize::from(step.arg)))
        }
        StepKind::Expire | StepKind::Lapse | StepKind::Apply => Cause::Step(step.kind, step.slot, step.arg),
        _ => Cause::Step(step.kind, step.slot, step.connection().into()),
    }
}

/// A step that was taken, and what it did to what else could happen.
pub(super) struct Taken {
    step: Step,
    /// For each wait of the client's program its place before the step; `None` where the step did not reach the program.
    waits: Option<Vec<Option<usize>>>,
    /// The item that it gave a new life.
    renewed: Option<(Node, Text)>,
}

impl Taken {
    /// The step that led from one state to the other.
    pub fn new(world: &World, before: &[u32], step: Step, after: &[u32]) -> Self {
        Self { step, waits: waits(world, before, step, after), renewed: renewed(&world.view(before), step) }
    }

    /// What something that may happen now was before the step; `None` when it is new.
    pub fn before(&self, cause: &Cause) -> Option<Cause> {
        let Step { kind, slot, arg } = self.step;
        match cause {
            Cause::Wait(client, place) if *client == slot && self.waits.is_some() => {
                let before = self.waits.as_ref()?.get(*place).copied().flatten()?;
                Some(Cause::Wait(slot, before))
            }
            Cause::Call(what, client, number) if *client == slot && *number < LATE => {
                // An answer takes its call away, and the calls behind it move up.
                let ends = matches!(kind, StepKind::Answer | StepKind::NoAnswer)
                    || kind == StepKind::Call && self.waits.is_some();
                Some(Cause::Call(*what, slot, number + u16::from(ends && *number >= arg & 0xFF)))
            }
            Cause::Store(event) if self.renewed.is_some_and(|item| event.of::<HashTable>() == Some(&expiry(item))) => {
                None
            }
            other => Some(other.clone()),
        }
    }
}

/// For each wait of the program after the step its place before. They stand in the order in which they began, so the new ones are
/// the last.
fn waits(world: &World, before: &[u32], step: Step, after: &[u32]) -> Option<Vec<Option<usize>>> {
    let new = world.made(before, step)?;
    let client = usize::from(step.slot);
    let is_over = |position: u8| {
        matches!(step.kind, StepKind::Local | StepKind::Write | StepKind::Interrupt)
            && u16::from(position) == step.arg & 0xFF
    };
    let (before, after) = (world.view(before).client(client).state()?, world.view(after).client(client).state()?);
    let mut before = local_operations(before).enumerate().filter(|(_, (position, _))| !is_over(*position));
    let old = local_operations(after).count().saturating_sub(new);
    let place = |(at, (_, wait))| {
        let mut same = before.by_ref().filter(|(_, (_, other))| *other == wait);
        if at < old { same.next().map(|(place, _)| place) } else { None }
    };
    Some(local_operations(after).enumerate().map(place).collect())
}

/// The item of the hash table to which the step gives a new life, if it does: a compare-and-set that comes too late, or a call to a lost
/// node, gives none.
fn renewed(view: &View<'_>, step: Step) -> Option<(Node, Text)> {
    if step.kind != StepKind::Call {
        return None;
    }
    let client = view.client(step.slot.into());
    let call = match client.flights().get(usize::from(step.arg & 0xFF)) {
        Some(Flight::Sent | Flight::Going(_)) => client.call(usize::from(step.arg & 0xFF))?.0,
        _ => return None,
    };
    let Call::HashTable(request) = call else { return None };
    let item = match request {
        dht::Request::Set(node, key, ..)
        | dht::Request::Replace(node, key, ..)
        | dht::Request::Touch(node, key, _)
        | dht::Request::GetAndTouch(node, key, _)
        | dht::Request::Update(node, key, _, _, Some(_)) => (node, key),
        _ => return None,
    };
    let answer = view.stores().dht.clone()?.serve(who(step.slot.into(), 0), &request, None);
    let done = matches!(
        answer,
        Served::Done(Ok(dht::Response::Done
            | dht::Response::Was(true)
            | dht::Response::Item(Some(_))
            | dht::Response::Updated(Updated::Stored)))
    );
    done.then_some(item)
}

fn expiry((node, key): (Node, Text)) -> dht::Inner {
    dht::Inner::Expires(node, key)
}
