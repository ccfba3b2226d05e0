//! A step with the states before and after it.

use overtake_sim::world::{Action, ClientView, Frame, StepKind, View, World};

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

/// The name of a client whose view shows one connection to ZooKeeper, with that session if the client has several.
pub(super) fn named_with_session(client: &ClientView<'_>) -> String {
    named(client.name()) + &client.session_label()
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

    /// The client that the step is about, with the session if the step concerns one of several.
    pub fn name(&self) -> String {
        let client = &self.taken.detail.client;
        let (name, label) = client.split_at(client.len() - self.session_label().len());
        named(name) + label
    }

    /// What follows the client's name if the step concerns one of several connections to ZooKeeper.
    pub fn session_label(&self) -> &'a str {
        let label = |slot| self.taken.detail.client.strip_prefix(self.before.client(slot).name());
        self.slot().and_then(label).unwrap_or_default()
    }

    /// The word for the session that the step ends, with its number if the client has several.
    pub fn ended_session(&self) -> String {
        let has_several = self.slot().is_some_and(|slot| self.before.client(slot).has_several_sessions());
        match &self.taken.detail.action {
            Action::Expire { session, .. } | Action::End { session } if has_several => format!("session {session}"),
            _ => "session".into(),
        }
    }

    /// The client of the step before it, with only the connection to ZooKeeper that the step concerns.
    pub fn connection(&self) -> ClientView<'a> {
        self.before.client(self.taken.step.slot.into()).on(self.taken.step.connection())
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
        self.after.client(slot).connections().flat_map(|at| self.new_frames_on(slot, at)).collect()
    }

    /// The same for one of its connections.
    pub fn new_frames_on(&self, slot: usize, at: u8) -> Vec<Frame> {
        let [was, is] = [self.before, self.after].map(|view| view.client(slot).on(at).incoming());
        let own = self.slot() == Some(slot);
        let here = own && self.taken.step.connection() == at;
        let kept = match self.kind() {
            StepKind::Deliver if here => was.len() - 1,
            StepKind::Cut if here => 0,
            StepKind::Crash | StepKind::Restart if own => 0,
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

    /// Describes the ZooKeeper requests that a client sent in this step, each with the index of its connection.
    pub fn new_requests(&self, slot: usize) -> Vec<(u8, String)> {
        let on = |at| self.new_requests_on(slot, at).into_iter().map(move |request| (at, request));
        self.after.client(slot).connections().flat_map(on).collect()
    }

    fn new_requests_on(&self, slot: usize, at: u8) -> Vec<String> {
        let [was, is] = [self.before, self.after].map(|view| view.client(slot).on(at).outgoing());
        let own = self.slot() == Some(slot) && self.taken.step.connection() == at;
        let left = if own && self.kind() == StepKind::Serve { &was[1..] } else { &was[..] };
        match is.strip_prefix(left) {
            Some(new) => new.to_vec(),
            None => is,
        }
    }
}
