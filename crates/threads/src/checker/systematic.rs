//! Systematic depth-first search over schedules.
//!
//! Without a preemption bound, it uses dynamic partial-order reduction (Flanagan and Godefroid, POPL 2005, with the
//! source sets of POPL 2014): two steps are reordered only if an execution shows that they conflict. A thread whose
//! step was already explored sleeps until a conflicting step runs (sleep sets, Godefroid 1996). With a bound, it tries
//! every schedule within that number of preemptions (Musuvathi and Qadeer, PLDI 2007).

use super::races::{Access, HappensBefore, Race};
use super::scheduler::{Decision, Strategy};
use crate::sync::execution::{Held, Task};
use crate::sync::op::Use;

/// One decision.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Chosen {
    Task(Task),
    Number(usize),
}

/// An explored step, with its accesses.
#[derive(Clone, Debug)]
struct Tried {
    task: Task,
    used: Vec<Use>,
}

#[derive(Debug)]
struct Frame {
    /// The enabled steps.
    enabled: Vec<Task>,
    /// The backtrack set, and how much of it is explored.
    todo: Vec<Chosen>,
    at: usize,
    /// The accesses of the chosen step, over all choices within it.
    used: Vec<Use>,
    /// The sleep set.
    asleep: Vec<Tried>,
    preemptions: usize,
    /// The number of earlier quiescent points.
    act: usize,
    /// Mutexes that are locked.
    held: Vec<Held>,
}

/// A thread that was blocked on a lock at quiescence. Its pending operation is analysed like a step.
#[derive(Clone, Debug)]
struct Stuck {
    /// The frames before it.
    at: usize,
    task: Task,
    used: Vec<Use>,
    act: usize,
}

/// Depth-first search.
#[derive(Debug, Default)]
pub(crate) struct Systematic {
    frames: Vec<Frame>,
    depth: usize,
    /// The frame of the step that was taken last.
    step: Option<usize>,
    /// Like `step`, but unset after quiescence, when the main thread's accesses belong to no step.
    open: Option<usize>,
    act: usize,
    stuck: Vec<Stuck>,
    /// The order of the steps that have been analysed.
    order: HappensBefore,
    /// The preemption bound. Without one, the search uses reduction.
    preemptions: Option<usize>,
    began: bool,
    /// The frames below this one have been analysed.
    looked_at: usize,
    /// Everything was tried.
    pub exhausted: bool,
    /// The bound on preemptions left something out.
    pub bounded: bool,
    /// From this frame on the execution is redundant.
    redundant_from: Option<usize>,
}

fn apart(a: &[Use], b: &[Use]) -> bool {
    !a.iter().any(|a| b.iter().any(|b| a.conflicts(*b)))
}

impl Systematic {
    /// Creates a search with a preemption bound, or with partial-order reduction if there is none.
    pub fn new(preemptions: Option<usize>) -> Self {
        Self { preemptions, ..Self::default() }
    }

    fn reduces(&self) -> bool {
        self.preemptions.is_none()
    }

    /// Backtracks to the next schedule. Returns `false` if there is none.
    fn advance(&mut self) -> bool {
        let reduces = self.reduces();
        while let Some(frame) = self.frames.last_mut() {
            let used = std::mem::take(&mut frame.used);
            if let Chosen::Task(task) = frame.todo[frame.at] {
                frame.asleep.push(Tried { task, used });
            }
            frame.at += 1;
            let slept = |task: &Task| frame.asleep.iter().any(|tried| tried.task == *task);
            while let Some(Chosen::Task(task)) = frame.todo.get(frame.at)
                && reduces
                && slept(task)
            {
                frame.at += 1;
            }
            if frame.at < frame.todo.len() {
                // Another number changes the step within which it is chosen.
                let is_step = |at: &usize| matches!(self.frames[*at].todo[self.frames[*at].at], Chosen::Task(_));
                self.looked_at = (0..self.frames.len()).rev().find(is_step).unwrap_or(0);
                return true;
            }
            self.frames.pop();
        }
        false
    }

    /// The sleep set after the last frame's step.
    fn still_asleep(&self) -> Vec<Tried> {
        let Some(frame) = self.step.and_then(|at| self.frames.get(at)) else { return Vec::new() };
        if frame.act != self.act {
            return Vec::new();
        }
        frame.asleep.iter().filter(|tried| apart(&tried.used, &frame.used)).cloned().collect()
    }

    fn new_frame(&mut self, at: &Decision<'_>) -> Frame {
        let before = self.step.map_or(0, |step| self.frames[step].preemptions);
        let mut frame = Frame {
            enabled: at.options.to_vec(),
            todo: at.options.iter().map(|task| Chosen::Task(*task)).collect(),
            at: 0,
            used: Vec::new(),
            asleep: Vec::new(),
            preemptions: before,
            act: self.act,
            held: at.state.held.clone(),
        };
        if self.reduces() {
            frame.asleep = self.still_asleep();
            let awake = |task: &Task| !frame.asleep.iter().any(|tried| tried.task == *task);
            let first = at.options.iter().find(|task| awake(task));
            if first.is_none() && self.redundant_from.is_none() {
                self.redundant_from = Some(self.frames.len());
            }
            frame.todo = vec![Chosen::Task(*first.unwrap_or(&at.options[0]))];
        } else if self.preemptions.is_some_and(|most| before >= most) && at.may_stay() && !at.yields {
            self.bounded |= frame.todo.len() > 1;
            frame.todo.truncate(1);
        }
        frame
    }

    /// Finds the races of the last execution, and adds their reversals to the backtrack sets.
    fn look_for_races(&mut self) {
        let end = self.redundant_from.unwrap_or(self.frames.len());
        let mut found = Vec::new();
        // The steps below `looked_at` are those of the previous execution, and so are their races.
        let known = self.order.truncate(self.looked_at.min(end));
        for (at, frame) in (known..end).zip(&self.frames[known..end]) {
            let Chosen::Task(task) = frame.todo[frame.at] else { continue };
            let races = self.order.push(Access { frame: at, task, used: &frame.used, act: frame.act }, &frame.held);
            if at >= self.looked_at {
                found.extend(races);
            }
        }
        for Stuck { at, task, used, act } in &self.stuck {
            // A thread that has not moved since the execution became redundant had the same pending operation there.
            let has_moved = |frame: &Frame| frame.todo[frame.at] == Chosen::Task(*task);
            let at = if self.frames[end.min(*at)..*at].iter().any(has_moved) { *at } else { end.min(*at) };
            if at > self.looked_at && at <= end {
                found.extend(self.order.races_of(Access { frame: at, task: *task, used, act: *act }));
            }
        }
        for Race { frame, first } in found {
            self.try_before(frame, &first);
        }
    }

    /// Adds one of the threads to the frame's backtrack set, unless it already contains one (source sets, Abdulla,
    /// Aronis, Jonsson and Sagonas, POPL 2014).
    fn try_before(&mut self, frame: usize, first: &[Task]) {
        let frame = &mut self.frames[frame];
        if first.iter().any(|task| frame.todo.contains(&Chosen::Task(*task))) {
            return;
        }
        let wanted = match first.iter().rev().find(|task| frame.enabled.contains(task)) {
            Some(task) => vec![*task],
            None => frame.enabled.clone(),
        };
        for task in wanted {
            if !frame.todo.contains(&Chosen::Task(task)) {
                frame.todo.push(Chosen::Task(task));
            }
        }
    }
}

impl Strategy for Systematic {
    fn begin(&mut self) -> bool {
        if self.began {
            if self.reduces() {
                self.look_for_races();
            }
            if !self.advance() {
                self.exhausted = true;
                return false;
            }
        }
        self.began = true;
        self.depth = 0;
        self.step = None;
        self.open = None;
        self.act = 0;
        self.stuck.clear();
        self.redundant_from = None;
        true
    }

    fn pick(&mut self, at: &Decision<'_>) -> Option<Task> {
        if self.depth == self.frames.len() {
            let frame = self.new_frame(at);
            self.frames.push(frame);
        }
        let before = self.step.map_or(0, |step| self.frames[step].preemptions);
        let frame = &mut self.frames[self.depth];
        let Some(Chosen::Task(task)) = frame.todo.get(frame.at).copied() else {
            panic!("the program did something else than in the execution before: it is not deterministic");
        };
        assert!(at.options.contains(&task), "thread {task} cannot go where it could before: not deterministic");
        let preempts = at.may_stay() && !at.yields && task != at.current;
        frame.preemptions = before + usize::from(preempts);
        self.step = Some(self.depth);
        self.open = self.step;
        self.depth += 1;
        Some(task)
    }

    fn number(&mut self, among: usize, _: &dyn Fn(usize) -> String) -> usize {
        if self.depth == self.frames.len() {
            let preemptions = self.step.map_or(0, |step| self.frames[step].preemptions);
            self.frames.push(Frame {
                enabled: Vec::new(),
                todo: (0..among).map(Chosen::Number).collect(),
                at: 0,
                used: Vec::new(),
                asleep: Vec::new(),
                preemptions,
                act: self.act,
                held: Vec::new(),
            });
        }
        let frame = &self.frames[self.depth];
        let Some(Chosen::Number(number)) = frame.todo.get(frame.at).copied() else {
            panic!("the program chose where it did not choose before: it is not deterministic");
        };
        self.depth += 1;
        number
    }

    fn uses(&mut self, used: Use) {
        if let Some(step) = self.open
            && !self.frames[step].used.contains(&used)
        {
            self.frames[step].used.push(used);
        }
    }

    fn at_rest(&mut self, shut_out: Vec<(Task, Vec<Use>)>) {
        let (at, act) = (self.depth, self.act);
        self.stuck.extend(shut_out.into_iter().map(|(task, used)| Stuck { at, task, used, act }));
        self.act += 1;
        self.open = None;
    }
}
