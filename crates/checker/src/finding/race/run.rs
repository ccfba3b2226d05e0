//! A run as steps and states, and how its requests correspond to those of another run.

use overtake_sim::world::{CallStatus, Step, StepKind, View, World};

use crate::finding::replay::Taken;

/// The counterexample, or a variation of it.
#[derive(Clone)]
pub(super) struct Run<'w> {
    pub world: &'w World,
    pub steps: Vec<Step>,
    /// The state after each step.
    pub states: Vec<Vec<u32>>,
    /// Whether it has the violation of the counterexample.
    pub violates: bool,
}

/// The index of the call that a step concerns, among the pending calls of its client.
pub(super) fn call_index(step: Step) -> Option<usize> {
    use StepKind::{Answer, Call, Duplicate, NoAnswer};
    matches!(step.kind, Call | Answer | NoAnswer | Duplicate).then_some(usize::from(step.arg & 0xFF))
}

/// Whether a server executes a client's request in this step, or a part of one.
pub(super) fn is_request(step: Step) -> bool {
    matches!(step.kind, StepKind::Call | StepKind::Serve)
}

impl<'w> Run<'w> {
    pub fn of(world: &'w World, taken: &[Taken]) -> Self {
        let (steps, states) = taken.iter().map(|taken| (taken.step, taken.state.clone())).unzip();
        Self { world, steps, states, violates: true }
    }

    /// The first `len` steps, which violate nothing yet.
    pub fn prefix(&self, len: usize) -> Self {
        let (steps, states) = (self.steps[..len].to_vec(), self.states[..len].to_vec());
        Self { world: self.world, steps, states, violates: false }
    }

    /// The state after this number of steps.
    pub fn state(&self, steps: usize) -> &[u32] {
        steps.checked_sub(1).map_or(self.world.initial(), |last| &self.states[last])
    }

    pub fn view(&self, steps: usize) -> View<'_> {
        self.world.view(self.state(steps))
    }

    /// The text of the pending call that this step concerns.
    pub fn call(&self, at: usize) -> Option<String> {
        let step = self.steps[at];
        Some(self.view(at).client(step.client()?).pending_call(call_index(step)?)?.0.to_string())
    }

    /// The status in which this step leaves the call that it executes.
    fn status(&self, at: usize) -> Option<&CallStatus> {
        let step = Some(self.steps[at]).filter(|step| step.kind == StepKind::Call)?;
        self.view(at + 1).client(step.client()?).statuses().get(call_index(step)?)
    }

    /// Whether the step executes only a part of its request.
    pub fn is_partial(&self, at: usize) -> bool {
        matches!(self.status(at), Some(CallStatus::Going(_)))
    }

    /// The last request of this step's client, up to the step itself.
    pub fn request_until(&self, at: usize) -> Option<usize> {
        let client = self.steps[at].client()?;
        self.steps[..=at].iter().rposition(|step| is_request(*step) && step.client() == Some(client))
    }

    /// The first of the requests at `own` whose reply differs from that at the same place in `others`, which are steps
    /// of the other run.
    pub fn first_other_reply(&self, own: &[usize], other: &Self, others: &[usize]) -> Option<usize> {
        let has_reply = |run: &Self, at: usize| matches!(run.steps[at].kind, StepKind::Call | StepKind::Deliver);
        let own = own.iter().filter(|at| has_reply(self, **at));
        let others = others.iter().filter(|at| has_reply(other, **at));
        let differs = |(at, there): &(&usize, &usize)| match (self.status(**at), other.status(**there)) {
            (Some(CallStatus::Going(_)), Some(CallStatus::Going(_))) => false,
            (None, None) => self.text(**at) != other.text(**there),
            (status, other_status) => status != other_status,
        };
        self.request_until(*own.zip(others).find(differs)?.0)
    }

    fn text(&self, at: usize) -> String {
        self.world.describe(self.state(at), self.steps[at])
    }

    /// The requests of a client, each with its index and a text that does not depend on its reply.
    fn requests(&self, slot: Option<usize>) -> Vec<(usize, String)> {
        let own = (0..self.steps.len()).filter(|at| is_request(self.steps[*at]) && self.steps[*at].client() == slot);
        let text = |at| self.call(at).unwrap_or_else(|| self.text(at));
        own.map(|at| (at, format!("{} {}", self.is_partial(at), text(at)))).collect()
    }

    /// The step of the other run that executes the same request as this step: the same occurrence of its text, or else
    /// of its text without numbers, because a value or an id may depend on the order.
    pub fn counterpart(&self, at: usize, other: &Self) -> Option<usize> {
        let [own, others] = [self, other].map(|run| run.requests(self.steps[at].client()));
        let place = own.iter().position(|(step, _)| *step == at)?;
        let forms: [fn(&str) -> String; 2] = [str::to_owned, |text| text.replace(|it: char| it.is_ascii_digit(), "")];
        forms.into_iter().find_map(|form| {
            let wanted = form(&own[place].1);
            let earlier = own[..place].iter().filter(|(_, text)| form(text) == wanted).count();
            others.iter().filter(|(_, text)| form(text) == wanted).nth(earlier).map(|(step, _)| *step)
        })
    }
}
