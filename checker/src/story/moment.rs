//! A step with the states before and after it.

use overtake_sim::world::{Frame, StepKind, View, World};

use crate::finding::replay::Taken;

/// A step of a run, with the states around it.
#[derive(Clone, Copy, Debug)]
pub(super) struct Moment<'a> {
    /// Number of the step, from 1.
    pub number: usize,
    /// The step.
    pub taken: &'a Taken,
    /// The state before it.
    pub before: View<'a>,
    /// The state after it.
    pub after: View<'a>,
}

/// The steps of a run, with the states around them.
pub(super) fn moments<'a>(world: &'a World, taken: &'a [Taken]) -> Vec<Moment<'a>> {
    let mut before = world.initial();
    let mut moments = Vec::new();
    for (at, taken) in taken.iter().enumerate() {
        let (was, is) = (world.view(before), world.view(&taken.state));
        moments.push(Moment { number: at + 1, taken, before: was, after: is });
        before = &taken.state;
    }
    moments
}

/// A client's name in a sentence. A custom name is quoted, so that it is never capitalised.
pub(super) fn named(client: &str) -> String {
    if client.starts_with("client ") { client.into() } else { format!("`{client}`") }
}

impl<'a> Moment<'a> {
    /// Whether the last `cycle` steps, which repeat forever, begin with this one.
    pub fn repeats(&self, taken: &[Taken], cycle: usize) -> bool {
        cycle > 0 && self.number + cycle == taken.len() + 1
    }

    /// Describes the lines that a program logged in this step.
    pub fn logged(&self) -> Vec<String> {
        let Some(slot) = self.slot() else { return Vec::new() };
        let (was, is) = (self.before.client(slot), self.after.client(slot));
        is.logged_since(Some(&was)).iter().map(|line| format!("It logs “{line}”.")).collect()
    }

    /// The kind of the step.
    pub fn kind(&self) -> StepKind {
        self.taken.step.kind
    }

    /// The client of the step, or `None` for a server's step.
    pub fn slot(&self) -> Option<usize> {
        (!self.kind().is_of_servers()).then_some(self.taken.step.slot as usize)
    }

    /// The client that the step is about.
    pub fn name(&self) -> String {
        named(&self.taken.detail.client)
    }

    /// Whether a call is one step.
    pub fn calls_are_steps(&self) -> bool {
        self.before.world().setup().calls_are_steps
    }

    /// Whether the world has stores only.
    pub fn without_zookeeper(&self) -> bool {
        self.before.world().config().only_stores()
    }

    /// The frames that the step sent to a client.
    pub fn new_frames(&self, slot: usize) -> Vec<Frame> {
        let (was, is) = (self.before.client(slot).incoming(), self.after.client(slot).incoming());
        let own = self.slot() == Some(slot);
        let kept = match self.kind() {
            StepKind::Deliver if own => was.len() - 1,
            StepKind::Cut | StepKind::Crash | StepKind::Restart if own => 0,
            _ => was.len(),
        };
        is.get(kept..).unwrap_or_default().to_vec()
    }

    /// Describes the store calls that a client sent in this step. There are none if each call is a single step.
    pub fn new_calls(&self, slot: usize) -> Vec<String> {
        if self.calls_are_steps() {
            return Vec::new();
        }
        let (was, is) = (self.before.client(slot).calls(), self.after.client(slot).calls());
        let own = self.slot() == Some(slot);
        let kept = match self.kind() {
            StepKind::Answer | StepKind::NoAnswer if own => was.len() - 1,
            StepKind::Crash | StepKind::Restart if own => 0,
            _ => was.len(),
        };
        is.get(kept..).unwrap_or_default().to_vec()
    }

    /// Describes the ZooKeeper requests that a client sent in this step.
    pub fn new_requests(&self, slot: usize) -> Vec<String> {
        let (was, is) = (self.before.client(slot).outgoing(), self.after.client(slot).outgoing());
        let own = self.slot() == Some(slot);
        let left = if own && self.kind() == StepKind::Serve { &was[1..] } else { &was[..] };
        match is.strip_prefix(left) {
            Some(new) => new.to_vec(),
            None => is,
        }
    }
}
