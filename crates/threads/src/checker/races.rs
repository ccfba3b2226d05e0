//! The happens-before order of an execution, and its races, for dynamic partial-order reduction (Flanagan and
//! Godefroid, POPL 2005). Executions share a prefix, whose order is computed once.

use crate::sync::execution::{Held, Task};
use crate::sync::op::{Order, Use};

/// The accesses of a step, or of an operation that is pending.
#[derive(Clone, Copy)]
pub(super) struct Access<'a> {
    /// The number of decisions before it.
    pub frame: usize,
    pub task: Task,
    pub used: &'a [Use],
    /// The number of earlier quiescent points.
    pub act: usize,
}

/// A step that could have run before a conflicting one.
pub(super) struct Race {
    /// The frame of the conflicting step.
    pub frame: usize,
    /// The threads that can run first in that frame to reverse the race.
    pub first: Vec<Task>,
}

#[derive(Debug)]
struct Step {
    frame: usize,
    task: Task,
    used: Vec<Use>,
    objects: u64,
    act: usize,
    /// The mutexes that are locked when the step begins.
    held: Vec<Held>,
    /// The steps that happen before this one.
    before: StepSet,
}

impl Step {
    fn relates(&self, used: &[Use], relation: fn(Use, Use) -> bool) -> bool {
        self.used.iter().any(|own| used.iter().any(|other| relation(*own, *other)))
    }

    /// Whether another thread holds a lock that the access needs. The race is then between the lock operations.
    fn excludes(&self, access: Access<'_>) -> bool {
        let is_held = |mutex: u32| self.held.iter().any(|held| held.mutex == mutex && held.by != access.task);
        access.used.iter().any(|used| used.order == Order::Free && is_held(used.of))
    }
}

/// The steps of an execution, in the order in which they ran.
#[derive(Debug, Default)]
pub(super) struct HappensBefore {
    steps: Vec<Step>,
}

impl HappensBefore {
    /// Removes the steps from `frame` on. Returns the frame after the last step that remains.
    pub fn truncate(&mut self, frame: usize) -> usize {
        self.steps.truncate(self.steps_before(frame));
        self.steps.last().map_or(0, |step| step.frame + 1)
    }

    /// Appends a step, and returns its races with earlier steps.
    pub fn push(&mut self, access: Access<'_>, held: &[Held]) -> Vec<Race> {
        let (before, races) = self.analyse(access);
        let Access { frame, task, used, act } = access;
        self.steps.push(Step {
            frame,
            task,
            used: used.to_vec(),
            objects: filter(used),
            act,
            held: held.to_vec(),
            before,
        });
        races
    }

    /// The races that a pending operation would have.
    pub fn races_of(&self, access: Access<'_>) -> Vec<Race> {
        self.analyse(access).1
    }

    fn steps_before(&self, frame: usize) -> usize {
        self.steps.partition_point(|step| step.frame < frame)
    }

    /// The steps that happen before an access, and its races.
    fn analyse(&self, access: Access<'_>) -> (StepSet, Vec<Race>) {
        let steps = &self.steps[..self.steps_before(access.frame)];
        // Quiescence orders all earlier steps before the access.
        let act_start = steps.partition_point(|step| step.act < access.act);
        let objects = filter(access.used);
        let mut sharing = Vec::new();
        for (at, step) in (act_start..).zip(&steps[act_start..]) {
            if step.objects & objects != 0 && step.task != access.task {
                sharing.push(at);
            }
        }

        // These precede the access in every schedule: the thread's previous step, and the steps that enabled it.
        let previous = steps.iter().rposition(|step| step.task == access.task);
        let is_waker = |at: &usize| steps[*at].relates(access.used, Use::lets);
        let waker = (previous.map_or(0, |at| at + 1)..steps.len()).find(is_waker);
        let enabler = sharing.iter().copied().rfind(|at| steps[*at].relates(access.used, Use::is_first));
        let mut fixed = StepSet::below(act_start, steps.len());
        for at in [previous, waker, enabler].into_iter().flatten() {
            fixed.insert(at);
            fixed.union(&steps[at].before);
        }

        let mut before = fixed.clone();
        for &at in sharing.iter().rev() {
            if !before.contains(at) && steps[at].relates(access.used, Use::conflicts) {
                before.insert(at);
                before.union(&steps[at].before);
            }
        }

        // A step that happens before a racing one is analysed in the execution that reverses that race.
        let mut covered = fixed;
        let mut races = Vec::new();
        for &at in sharing.iter().rev() {
            let step = &steps[at];
            if !covered.contains(at) && step.relates(access.used, Use::races) && !step.excludes(access) {
                covered.union(&step.before);
                races.push(Race { frame: step.frame, first: initials(steps, at, access.task, &before) });
            }
        }
        (before, races)
    }
}

/// The threads that can run first if the step `racing` is postponed until after the next step of `own`, which the steps
/// `before` happen before (the initials of Abdulla, Aronis, Jonsson and Sagonas, POPL 2014).
fn initials(steps: &[Step], racing: usize, own: Task, before: &StepSet) -> Vec<Task> {
    let mut independent = StepSet::below(0, steps.len());
    let mut first = Vec::new();
    // Program order is part of happens-before, so a thread is added at most once.
    for (at, step) in (racing + 1..).zip(&steps[racing + 1..]) {
        if !step.before.contains(racing) {
            if !step.before.intersects(&independent) {
                first.push(step.task);
            }
            independent.insert(at);
        }
    }
    if !before.intersects(&independent) {
        first.push(own);
    }
    first
}

/// A Bloom filter of the objects that are accessed.
fn filter(used: &[Use]) -> u64 {
    let bit = |object: u32| 1 << (object.wrapping_mul(0x9e37_79b9) >> 26);
    used.iter().filter(|used| used.of != Use::NONE.of).fold(0, |bits, used| bits | bit(used.of))
}

/// A bit set of step indices.
#[derive(Clone, Debug)]
struct StepSet(Vec<u128>);

impl StepSet {
    const BITS: usize = u128::BITS as usize;

    /// The indices below `end`, with room for those below `capacity`.
    fn below(end: usize, capacity: usize) -> Self {
        let mut words = vec![0; capacity / Self::BITS + 1];
        words[..end / Self::BITS].fill(u128::MAX);
        words[end / Self::BITS] = (1 << (end % Self::BITS)) - 1;
        Self(words)
    }

    fn contains(&self, at: usize) -> bool {
        self.0[at / Self::BITS] >> (at % Self::BITS) & 1 == 1
    }

    fn insert(&mut self, at: usize) {
        self.0[at / Self::BITS] |= 1 << (at % Self::BITS);
    }

    fn union(&mut self, other: &Self) {
        self.0.iter_mut().zip(&other.0).for_each(|(word, other)| *word |= other);
    }

    fn intersects(&self, other: &Self) -> bool {
        self.0.iter().zip(&other.0).any(|(word, other)| word & other != 0)
    }
}
