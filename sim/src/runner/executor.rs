//! A deterministic single-threaded executor that replays a history. Both in-process runners use it.

use std::any::Any;
use std::cell::RefCell;
use std::pin::Pin;
use std::rc::Rc;
use std::sync::atomic::Ordering;
use std::task::{Context as TaskContext, Poll};

use overtake_base::sort::Sort;
use overtake_platform::panics::Unwind;
use overtake_platform::refusal::Cause;
use overtake_platform::{Refusal, sandbox};

use super::snapshot::{self, Image, Known};
use super::state::{Outcome, ProgramState, Unpolled};
use super::{Identity, ProgramError, RunReport, RunRequest, wakers};
use crate::bounds::MAX_POLLS;
use crate::client::clock::SharedClock;
use crate::client::context::Context;
use crate::client::observation::Observation;
use crate::client::operations::{Code, Inner, Kind, Task};
use crate::client::output::SharedOutput;
use crate::names::{PER_CLIENT, who};

/// How tokio's panic begins outside a runtime.
const NO_RUNTIME: &str = "there is no reactor running";

/// Where clients can restart, each incarnation has its own range of unique ids.
const IDS_PER_INCARNATION: usize = 5;

/// When the main task is polled.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Polling {
    WhenWoken,
    /// After every observation: the task contains another runtime, which does its own waking.
    Always,
}

/// One run of a client.
pub(super) struct Execution<'a> {
    request: &'a RunRequest<'a>,
    polling: Polling,
    identity: Identity,
    /// Each task is boxed, because its address is a root of the heap snapshot.
    tasks: Vec<Option<Box<Task>>>,
    outcome: Option<Outcome>,
    pub inner: Rc<RefCell<Inner>>,
}

impl<'a> Execution<'a> {
    pub fn new(request: &'a RunRequest<'a>, polling: Polling, identity: Identity) -> Self {
        let RunRequest { program, spec, hash_table, .. } = *request;
        let inner = sandbox::simulator(|| {
            Rc::new(RefCell::new(Inner {
                slot: spec.slot,
                session: if program.starts_connected() { who(spec.slot, spec.born.into()) } else { 0 },
                ring: hash_table.map_or(0, |table| table.ring_version()),
                table: hash_table.cloned(),
                deployment: program.deployment.clone(),
                starts: program.learnt.starts() && spec.wall_offset.is_none(),
                drawn: usize::from(spec.born - 1) * IDS_PER_INCARNATION,
                ids_end: match spec.restarts {
                    true => (usize::from(spec.born) * IDS_PER_INCARNATION).min(PER_CLIENT.into()),
                    false => PER_CLIENT.into(),
                },
                dead: !program.starts_connected(),
                disguise: spec.disguise,
                timed: spec.naming.timed,
                clock: spec.wall_offset.map(|_| SharedClock::default()),
                ..Inner::default()
            }))
        });
        Self { request, polling, identity, tasks: Vec::new(), outcome: None, inner }
    }

    /// Starts the main task, and delivers the history to it.
    pub fn replay(&mut self, main: impl FnOnce(Context) -> Pin<Box<Code>>) -> Result<RunReport, ProgramError> {
        self.start(main)?;
        let observations = self.request.observations();
        let mut pending = Vec::new();
        for (at, obs) in observations.iter().enumerate() {
            self.deliver(obs)?;
            if at + 1 == observations.len() {
                pending = sandbox::outside(|| self.inner.borrow().open_by_making());
            }
            if matches!(obs, Observation::Unpolled(_)) {
                continue;
            }
            self.react()?;
        }
        let mut report = self.report();
        let inner = self.inner.borrow();
        if !report.key.ended && inner.has_returned && inner.writes() {
            self.request.program.learnt.writes_late.store(true, Ordering::Relaxed);
        }
        report.places = sandbox::outside(|| {
            let now = inner.open_by_making();
            pending.iter().map(|made| now.iter().position(|other| other == made).map(position)).collect()
        });
        Ok(report)
    }

    /// Runs the client after an observation.
    pub fn react(&mut self) -> Result<(), ProgramError> {
        let marks = self.request.spec.naming.count_requests.then(|| self.inner.borrow().marks.clone());
        self.run_until_quiescent()?;
        let mut inner = self.inner.borrow_mut();
        if marks.is_some_and(|marks| inner.marks != marks) {
            inner.since = 0;
        }
        Ok(())
    }

    pub fn start(&mut self, main: impl FnOnce(Context) -> Pin<Box<Code>>) -> Result<(), ProgramError> {
        let ctx = Context::new(self.inner.clone());
        match sandbox::call(|| Box::new(Task { code: main(ctx), background: false })) {
            Ok(main) => self.tasks = vec![Some(main)],
            Err(payload) => self.outcome = Some(self.panicked(&*payload)?),
        }
        wakers::begin();
        wakers::wake(0);
        self.run_until_quiescent()
    }

    pub fn deliver(&self, obs: &Observation) -> Result<(), ProgramError> {
        if !self.inner.borrow().waits_for(obs) {
            return Err(ProgramError::NotDeterministic {
                program: self.name(),
                observation: "the same history".into(),
                first: format!("waits for {}", obs.describe()),
                second: self.report().key.describe(),
            });
        }
        let mut inner = self.inner.borrow_mut();
        inner.sent.clear();
        inner.logged.clear();
        inner.count_anew();
        inner.observe(obs);
        Ok(())
    }

    /// Polls woken tasks until there are none.
    pub fn run_until_quiescent(&mut self) -> Result<(), ProgramError> {
        if self.polling == Polling::Always {
            wakers::wake(0);
        }
        for _ in 0..MAX_POLLS.get() {
            self.adopt_spawned()?;
            self.inner.borrow_mut().has_returned |= self.tasks.iter().flatten().all(|task| task.background);
            let Some(at) = wakers::next() else {
                return match Refusal::take_recorded() {
                    Some(refusal) => Err(self.request.refuse(&refusal)),
                    None if wakers::was_woken_from_outside() => {
                        Err(ProgramError::WokenFromOutside { program: self.name() })
                    }
                    None => Ok(()),
                };
            };
            self.poll(at)?;
        }
        Err(ProgramError::NeverRests { program: self.name(), observation: self.request.history.describe_last() })
    }

    fn poll(&mut self, at: usize) -> Result<(), ProgramError> {
        let Some(Some(task)) = self.tasks.get_mut(at) else { return Ok(()) };
        self.inner.borrow_mut().in_background = task.background;
        let mut cx = TaskContext::from_waker(wakers::waker(at));
        let outcome = match sandbox::call(|| task.code.as_mut().poll(&mut cx)) {
            Ok(Poll::Pending) => return Ok(()),
            Ok(Poll::Ready(None)) => None,
            Ok(Poll::Ready(Some(Ok(())))) => Some(Outcome::Finished),
            Ok(Poll::Ready(Some(Err(why)))) => Some(Outcome::Failed(without_task_ids(&why))),
            Err(payload) => Some(self.panicked(&*payload)?),
        };
        self.tasks[at] = None;
        // The first failure stands.
        if outcome.is_some() && matches!(self.outcome, None | Some(Outcome::Finished)) {
            self.outcome = outcome;
        }
        Ok(())
    }

    /// A panic is an outcome of the client. A refusal is not.
    fn panicked(&self, payload: &(dyn Any + Send)) -> Result<Outcome, ProgramError> {
        match Refusal::take_recorded().map_or_else(|| Unwind::from_payload(payload), Unwind::Refused) {
            Unwind::Refused(refusal) => Err(self.request.refuse(&refusal)),
            Unwind::Panicked(panic)
                if panic.message.starts_with(NO_RUNTIME) && !self.request.program.profile().own_clock =>
            {
                let evidence = "the client needs tokio's runtime, which comes only with a server for production code";
                let help = "add `.redis()`, `.zookeeper()`, `.mongodb()` or `.memcached(…)` to the scenario";
                Err(self.request.refuse(&Refusal::new(Cause::MissingServer, "missing server", evidence, help)))
            }
            Unwind::Panicked(panic) => Ok(Outcome::Panicked(without_task_ids(&panic.message))),
        }
    }

    /// Gives each new task the lowest free index, so that indices repeat when the client's behaviour does.
    fn adopt_spawned(&mut self) -> Result<(), ProgramError> {
        let mut inner = self.inner.borrow_mut();
        if inner.spawned.is_empty() {
            return Ok(());
        }
        let spawned = std::mem::take(&mut inner.spawned);
        drop(inner);
        for task in spawned {
            let at = self.tasks.iter().position(Option::is_none).unwrap_or(self.tasks.len());
            if at == wakers::MAX_TASKS {
                let evidence = format!("the client has more than {} tasks at once", wakers::MAX_TASKS);
                return Err(self.request.refuse(&Refusal::limit(evidence, "bound the loop that spawns them")));
            }
            match self.tasks.get_mut(at) {
                Some(free) => *free = Some(task),
                None => self.tasks.push(Some(task)),
            }
            wakers::wake(at);
        }
        Ok(())
    }

    /// Describes the client's current state.
    pub fn report(&self) -> RunReport {
        sandbox::outside(|| {
            let inner = self.inner.borrow();
            let open = inner.open();
            let started = open.iter().map(|&op| &inner.ops[op]).filter(|op| {
                op.made >= inner.made_before
                    && !op.answered
                    && !matches!(op.kind, Kind::Request(_) | Kind::Watch(..) | Kind::Call(_))
            });
            let sent = inner.sent.iter().filter_map(|id| open.iter().position(|op| op == id).map(position));
            let report = RunReport::new(self.key(&inner, &open), sent.collect(), position(started.count()));
            RunReport { logged: inner.logged.clone(), time: inner.local_time(), ..report }
        })
    }

    fn key(&self, inner: &Inner, open: &[usize]) -> ProgramState {
        let spec = self.request.spec;
        let ended = self.tasks.iter().all(Option::is_none);
        let is_model = self.identity == Identity::Snapshot;
        let memory = if is_model && spec.takes_snapshot() && !ended { self.snapshot(inner, open) } else { None };
        let needs_history = memory.is_none() && !ended && (spec.needs_identity || !is_model);
        ProgramState {
            program: spec.program,
            slot: if spec.naming.literal_owners { spec.slot as u16 } else { 0 },
            born: spec.born,
            history: if needs_history { self.request.observations().to_vec() } else { Vec::new() },
            memory,
            ops: open.iter().map(|&op| inner.ops[op].view(inner.timed || inner.clock.is_some())).collect(),
            marks: inner.marks.iter().map(|(name, value)| (*name, *value)).collect(),
            outcome: self.outcome.clone(),
            idle: self.tasks.iter().flatten().all(|task| task.background) && inner.is_idle(),
            ended,
            session: inner.session,
            dead: inner.dead && !ended,
            drawn: if ended { 0 } else { inner.drawn as u8 },
            ring: if ended { 0 } else { inner.ring },
            unpolled: Unpolled(!wakers::woken().is_empty()),
            output: SharedOutput::new(&inner.output, inner.slot, self.outcome.is_some(), !spec.naming.literal_numbers),
            since: if spec.naming.count_requests { inner.since.min(15) } else { 0 },
            further: inner.further_connections(open, ended),
            view: Default::default(),
        }
    }

    /// The memory that the tasks can reach, and which of the client's handles stands for which operation.
    fn snapshot(&self, inner: &Inner, open: &[usize]) -> Option<Box<Image>> {
        let RunRequest { spec, history, .. } = *self.request;
        let mut known = Known::default();
        if !spec.naming.literal_owners {
            let met = history.met.who.iter().map(|slot| (usize::from(*slot), history.who.contains(slot)));
            known.owners = met.filter(|(slot, _)| *slot != spec.slot).chain([(spec.slot, true)]).collect();
            known.owners.order();
        }
        if !spec.naming.literal_numbers {
            known.seq = history.met.seq.iter().map(|v| (*v as i32, history.seq.contains(v))).collect();
            known.zxid = history.met.zxid.iter().map(|v| (*v as u32, history.zxid.contains(v))).collect();
        }
        let tasks = self.tasks.iter().enumerate();
        let tasks = tasks.filter_map(|(at, task)| Some((at as u64, std::ptr::from_ref(&**task.as_ref()?) as usize)));
        let op_wakers =
            open.iter().filter_map(|&op| Some((op as u64 | 1 << 32, inner.ops[op].waker.as_ref()?.data() as usize)));
        let mut image = snapshot::image(tasks.chain(op_wakers), &known)?;
        image.words.extend(open.iter().enumerate().map(|(at, &op)| (at as u64 | 2 << 32, op as u64)));
        image.words.push((4 << 32, inner.transactions));
        let woken = wakers::woken().into_iter().enumerate();
        image.words.extend(woken.map(|(at, task)| (at as u64 | 6 << 32, task as u64)));
        let held = inner.ops.iter().enumerate().filter(|(_, op)| op.held && !op.is_open());
        image.words.extend(held.map(|(at, _)| (at as u64 | 3 << 32, 1)));
        Some(Box::new(image))
    }

    /// Ends a run that reached the end of its history.
    pub fn finish(self) {
        sandbox::outside(self.request.when_quiescent);
    }

    fn name(&self) -> String {
        self.request.program.name().into()
    }
}

/// Drops the tasks, and the clean-up tasks that their destructors spawn, which would otherwise leak the run. Panics are
/// ignored: the run ends here, but the client would not.
impl Drop for Execution<'_> {
    fn drop(&mut self) {
        let mut tasks: Vec<Box<Task>> = std::mem::take(&mut self.tasks).into_iter().flatten().collect();
        while !tasks.is_empty() {
            tasks.into_iter().for_each(|task| _ = sandbox::call(|| drop(task)));
            tasks = std::mem::take(&mut self.inner.borrow_mut().spawned);
        }
    }
}

fn position(index: usize) -> u8 {
    u8::try_from(index).unwrap_or_else(|_| {
        Refusal::limit("a client has more than 255 pending operations", "await some before starting more").raise()
    })
}

/// Removes the numbers of tokio's task ids from a message, because they differ in every run.
fn without_task_ids(message: &str) -> String {
    const ID: &str = "Id(";
    let mut parts = message.split(ID);
    let first = parts.next().unwrap_or_default().to_owned();
    parts.fold(first, |text, part| text + ID + part.trim_start_matches(|c: char| c.is_ascii_digit()))
}
