//! Whose steps are moved: those of a client, or of one of its tasks.
//!
//! The world does not know a client's tasks. A task is taken to be a chain of calls, in which each call is sent when
//! the reply to the one before it arrives.

use overtake_sim::world::{Step, StepKind, View};

use super::run::{Run, call_index, is_request};

#[derive(Clone)]
pub(super) struct Actor {
    pub slot: usize,
    /// For a task, which of the client's pending calls belong to it.
    calls: Option<Vec<bool>>,
}

/// An actor that may have acted too early.
pub(super) struct Suspect {
    pub slot: usize,
    pub is_task: bool,
    /// The indices of its requests in the run.
    pub requests: Vec<usize>,
}

/// The index of the call of this client that the step ends.
fn ended_call(step: Step, slot: usize) -> Option<usize> {
    call_index(step)
        .filter(|_| matches!(step.kind, StepKind::Answer | StepKind::NoAnswer) && step.client() == Some(slot))
}

impl Actor {
    pub fn is_task(&self) -> bool {
        self.calls.is_some()
    }

    pub fn owns_call(&self, slot: usize, at: usize) -> bool {
        slot == self.slot && self.calls.as_ref().is_none_or(|calls| calls.get(at) == Some(&true))
    }

    pub fn owns(&self, step: Step) -> bool {
        step.client() == Some(self.slot) && call_index(step).map_or(!self.is_task(), |at| self.owns_call(self.slot, at))
    }

    /// Follows a task through a step. New calls come last among the pending ones.
    pub fn follow(&mut self, step: Step, after: &View<'_>) {
        let Some(calls) = &mut self.calls else { return };
        let continues = ended_call(step, self.slot).is_some_and(|at| at < calls.len() && calls.remove(at));
        calls.resize(after.client(self.slot).statuses().len(), continues);
    }

    /// The steps of the run from this index on: the actor's own, and all others.
    pub fn split(&self, run: &Run<'_>, from: usize) -> (Vec<usize>, Vec<usize>) {
        let mut actor = self.clone();
        (from..run.steps.len()).partition(|at| {
            let is_own = actor.owns(run.steps[*at]);
            actor.follow(run.steps[*at], &run.view(at + 1));
            is_own
        })
    }
}

impl Suspect {
    pub fn client(run: &Run<'_>, slot: usize) -> Self {
        let is_own = |at: &usize| is_request(run.steps[*at]) && run.steps[*at].client() == Some(slot);
        // The warm-up of background workers has only one order.
        let is_open =
            |at: &usize| run.view(*at).clients().any(|client| client.has_started() && !client.is_background());
        Self { slot, is_task: false, requests: (0..run.steps.len()).filter(is_own).filter(is_open).collect() }
    }

    /// The tasks of a client. A reply upon which it sends several calls ends one task, and starts one for each call.
    pub fn tasks(run: &Run<'_>, slot: usize) -> Vec<Self> {
        let mut tasks: Vec<Vec<usize>> = Vec::new();
        // The task of each pending call.
        let mut pending: Vec<usize> = Vec::new();
        let mut ended = None;
        for (at, step) in run.steps.iter().enumerate() {
            let count = run.view(at).client(slot).statuses().len();
            pending.extend(ended.filter(|_| count == pending.len() + 1));
            pending.resize_with(count, || {
                tasks.push(Vec::new());
                tasks.len() - 1
            });
            let own = call_index(*step).filter(|call| step.client() == Some(slot) && *call < count);
            own.filter(|_| is_request(*step)).into_iter().for_each(|call| tasks[pending[call]].push(at));
            ended = ended_call(*step, slot).filter(|call| *call < count).map(|call| pending.remove(call));
        }
        let overlaps = (0..run.steps.len()).any(|at| run.view(at).client(slot).statuses().len() > 1);
        tasks.retain(|requests| overlaps && !requests.is_empty());
        tasks.into_iter().map(|requests| Self { slot, is_task: true, requests }).collect()
    }

    /// The actor just before its request at this index of the run.
    pub fn at(&self, run: &Run<'_>, request: usize) -> Actor {
        let pending = 0..run.view(request).client(self.slot).statuses().len();
        let calls = pending.map(|at| Some(at) == call_index(run.steps[request]));
        Actor { slot: self.slot, calls: self.is_task.then(|| calls.collect()) }
    }
}
