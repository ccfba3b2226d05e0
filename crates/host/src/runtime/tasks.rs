//! A client's tokio runtime and connections, run until both are quiescent.

use std::future::poll_fn;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::task::Poll;

use overtake_platform::io::{self, Idle};
use overtake_platform::seeds::tokio_select::{self, Branch};
use overtake_platform::seeds::tokio_tasks::{self, Pick, Reordering};
use overtake_platform::{Refusal, environment, origins};
use overtake_sim::program::Context;
use overtake_sim::program::machine::{Code, Ends, log, take_panic};
use tokio::runtime::{Builder, Runtime};
use tracing_core::Dispatch;

use super::logs::{self, Events};
use super::network::Network;
use super::origins::Origins;
use crate::bounds::MAX_TASKS_BEFORE_MAIN;

/// What goes first where several things are ready.
#[derive(Clone, Copy)]
pub struct Order {
    pub branch: Branch,
    /// `None` for tokio's own order: the main future, then the oldest task. Otherwise the main future goes last.
    pub task: Option<Pick>,
}

impl Order {
    pub const USUAL: Self = Self { branch: Branch::First, task: None };
}

pub struct Quiescent {
    pub idle: Idle,
    /// No task has run, apart from the one poll that the main future always gets.
    pub woke_spuriously: bool,
}

/// The result of a client that has returned.
type End = Result<(), String>;

pub struct Tasks {
    /// `None` after shutdown.
    runtime: Option<Runtime>,
    main: Ends,
    logs: Dispatch,
    pub network: Network,
    pub origins: Option<Origins>,
    ctx: Context,
    /// How many connections there have been.
    accepted: u32,
}

impl Tasks {
    pub fn new(ctx: &Context, code: Code) -> Self {
        let network = Network::new(ctx);
        io::listen(network.ports());
        origins::record(ctx.reports_origins());
        if environment::captures_logs() {
            logs::take_logger(log);
        }
        let mut builder = Builder::new_current_thread();
        // Polling for I/O after each task reveals whether a task has run, and is the moment to pick the next one.
        builder.enable_all().event_interval(1).on_thread_unpark(|| _ = tokio_tasks::reorder());
        let runtime = builder.build().unwrap_or_else(|error| {
            let evidence = format!("tokio's runtime could not be started: {error}");
            Refusal::limit(evidence, "raise the limit on open files (`ulimit -n`)").raise()
        });
        let main = {
            let _inside = runtime.enter();
            code(ctx.clone())
        };
        let (logs, origins) = (Dispatch::new(Events(log)), Origins::of(ctx));
        Self { runtime: Some(runtime), main, logs, network, origins, ctx: ctx.clone(), accepted: 0 }
    }

    /// Alternates between the tasks and the connections until neither makes progress, or the client returns.
    pub fn run_until_quiescent(&mut self, order: Order) -> Result<Quiescent, End> {
        let mut is_first = true;
        loop {
            match self.run(order) {
                Ok(Quiescent { idle, woke_spuriously }) if !self.serve_io() => {
                    return Ok(Quiescent { idle, woke_spuriously: woke_spuriously && is_first });
                }
                Ok(_) => is_first = false,
                Err(end) => {
                    // Deliver the client's last writes.
                    self.serve_io();
                    if end.is_err() {
                        self.network.refuse_misconfiguration();
                    }
                    self.stop();
                    // Tell the servers that the connections are closed.
                    self.serve_io();
                    return Err(end);
                }
            }
        }
    }

    /// Runs the client's tasks until all are blocked.
    fn run(&mut self, order: Order) -> Result<Quiescent, End> {
        let Self { runtime, main, logs, .. } = self;
        let runtime = runtime.as_mut().expect("it runs");
        let (mut is_pinned, mut polls, mut overtakes) = (false, 0, 0);
        io::take_nonblocking_polls();
        let logs = tracing_core::dispatcher::set_default(logs);
        let reordering = order.task.map(|pick| Reordering { pick, applies: || true });
        let tasks = poll_fn(|cx| {
            if !std::mem::replace(&mut is_pinned, true) {
                tokio_select::pin(order.branch);
            }
            if let Some(idle) = io::poll_idle(cx.waker()) {
                return Poll::Ready(Ok(idle));
            }
            if tokio_tasks::reorder() > 0 && overtakes < MAX_TASKS_BEFORE_MAIN.get() {
                overtakes += 1;
                cx.waker().wake_by_ref();
                return Poll::Pending;
            }
            polls += 1;
            let poll = main.as_mut().poll(cx);
            tokio_tasks::reorder();
            poll.map(Err)
        });
        // A library may panic because of what it was refused.
        let end = catch_unwind(AssertUnwindSafe(|| tokio_tasks::block_on(runtime, reordering, tasks)));
        drop(logs);
        // The runtime polls for I/O once for the expired timers, and once more after each task.
        let woke_spuriously = polls == 1 && io::take_nonblocking_polls() == 1;
        if let Some(refusal) = Refusal::take_recorded() {
            refusal.raise();
        }
        if let Some(panic) = take_panic() {
            self.network.refuse_misconfiguration();
            resume_unwind(Box::new(panic));
        }
        end.unwrap_or_else(|panic| resume_unwind(panic)).map(|idle| Quiescent { idle, woke_spuriously })
    }

    /// Accepts new connections and serves all of them. Returns whether that made progress.
    pub fn serve_io(&mut self) -> bool {
        let incoming = io::accept();
        let accepted = !incoming.is_empty();
        for (port, stream) in incoming {
            self.network.accept(port, stream);
            self.origins.iter_mut().for_each(|origins| origins.note_open(self.accepted));
            self.accepted += 1;
        }
        let Some(tracker) = &mut self.origins else { return self.network.work() || accepted };
        origins::take_writes().into_iter().for_each(|(id, len, origin)| tracker.note_write(id, len, origin));
        self.network.work_and(|index, backlog| tracker.note_work(&self.ctx, index, backlog)) || accepted
    }

    /// Drops the client inside its runtime, because some libraries spawn tasks in destructors.
    fn stop(&mut self) {
        if let Some(runtime) = self.runtime.take() {
            let inside = runtime.enter();
            self.main = Box::pin(std::future::pending());
            drop(inside);
            runtime.shutdown_background();
        }
    }
}

impl Drop for Tasks {
    fn drop(&mut self) {
        self.stop();
    }
}
