//! Runs a client on its own tokio runtime: run to quiescence, in virtual time.
//!
//! After each observation the driver alternates between the client's tasks and its connections until neither makes
//! progress. The runtime's next timer then becomes an operation of the world, and the clock jumps when it fires.

mod logs;
mod network;

use std::future::poll_fn;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::pin::Pin;
use std::task::{Context as TaskContext, Poll};
use std::time::Duration;

use futures_util::FutureExt;
use overtake_platform::Refusal;
use overtake_platform::io::{self, Idle};
use overtake_platform::seeds::tokio_select;
use overtake_recipes::Environment;
use overtake_sim::program::Context;
use overtake_sim::program::machine::{Code, Ends, other_start, pass, take_panic};
use tokio::runtime::{Builder, Runtime};
use tracing_core::Dispatch;

use self::logs::Events;
use self::network::Network;

/// How many timers may fire in a row before the client is refused for never becoming quiescent.
const MAX_TIMERS: usize = 64;

/// The resolution of tokio's timers.
const TICK: Duration = Duration::from_millis(1);

/// The length of an injected pause, chosen to exceed usual timeouts and leases.
const PAUSE: Duration = Duration::from_secs(120);

type Operation<T> = Pin<Box<dyn Future<Output = T>>>;

/// The driver is polled after each observation, so it polls its operations without a waker.
struct Driver {
    ctx: Context,
    /// `None` after shutdown.
    runtime: Option<Runtime>,
    main: Ends,
    logs: Dispatch,
    network: Network,
    /// The runtime's next timer, once it is an operation of the world.
    timer: Option<Operation<()>>,
    /// The last wake-up ran no task, apart from the one poll that the main task always gets.
    woke_spuriously: bool,
    /// Completes when the search pauses the process, as a garbage collector might.
    pause: Operation<()>,
    /// The search's pending choice of the branch that `select!` polls first.
    select_order: Option<Operation<u8>>,
}

/// Runs the code on its own tokio runtime, connected to the simulated servers. The runtime shuts down when the code
/// returns.
#[doc(alias = "runtime")]
pub fn machine(ctx: Context, code: Code) -> Ends {
    let network = Network::new(&ctx);
    io::listen(network.ports());
    logs::take_logs();
    // Polling for I/O after each task reveals whether a task has run: see `Driver::woke_spuriously`.
    let runtime = Builder::new_current_thread().enable_all().event_interval(1).build().unwrap_or_else(|error| {
        let evidence = format!("tokio's runtime could not be started: {error}");
        Refusal::limit(evidence, "raise the limit on open files (`ulimit -n`)").raise()
    });
    let main = {
        let _inside = runtime.enter();
        code(ctx.clone())
    };
    let pause = Box::pin(ctx.interrupted());
    Box::pin(Driver {
        ctx,
        runtime: Some(runtime),
        main,
        logs: Dispatch::new(Events),
        network,
        timer: None,
        woke_spuriously: false,
        pause,
        select_order: None,
    })
}

impl Driver {
    /// Runs the client's tasks until all are blocked. `Err` holds the result of a client that has returned.
    fn run_tasks(&mut self, last: bool) -> Result<Idle, Result<(), String>> {
        let Self { runtime, main, logs, .. } = self;
        let runtime = runtime.as_ref().expect("it runs");
        let (mut is_pinned, mut polls) = (false, 0);
        io::take_nonblocking_polls();
        let logs = tracing_core::dispatcher::set_default(logs);
        let tasks = poll_fn(|cx| {
            if !std::mem::replace(&mut is_pinned, true) {
                tokio_select::pin(last);
            }
            match io::poll_idle(cx.waker()) {
                Some(idle) => Poll::Ready(Ok(idle)),
                None => {
                    polls += 1;
                    main.as_mut().poll(cx).map(Err)
                }
            }
        });
        // A library may panic because of what it was refused.
        let end = catch_unwind(AssertUnwindSafe(|| runtime.block_on(tasks)));
        drop(logs);
        // The runtime polls for I/O once for the expired timers, and once more after each task.
        self.woke_spuriously = polls == 1 && io::take_nonblocking_polls() == 1;
        if let Some(refusal) = Refusal::take_recorded() {
            refusal.raise();
        }
        if let Some(panic) = take_panic() {
            resume_unwind(Box::new(panic));
        }
        end.unwrap_or_else(|panic| resume_unwind(panic))
    }

    /// Accepts new connections and serves all of them. Returns whether that made progress.
    fn serve_io(&mut self) -> bool {
        let incoming = io::accept();
        let accepted = !incoming.is_empty();
        for (port, stream) in incoming {
            self.network.accept(port, stream);
        }
        self.network.work() || accepted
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

    /// Offers the next timer to the world. If it has fired, advances the clock and returns `true`.
    fn poll_timer(&mut self, after: Duration) -> bool {
        if self.network.owes_reply() {
            // A reply arrives before any timeout, unless a pause is injected.
            self.ctx.hurries();
            self.timer = None;
            return false;
        }
        let ctx = &self.ctx;
        let timer = self.timer.get_or_insert_with(|| {
            let ctx = ctx.clone();
            Box::pin(async move { ctx.sleep(after).await })
        });
        if timer.as_mut().now_or_never().is_none() {
            return false;
        }
        self.timer = None;
        pass(after + TICK);
        true
    }

    /// Whether `select!` polls its last branch first; `None` until the search has chosen.
    fn selects_last(&mut self) -> Option<bool> {
        if !self.ctx.chooses_starts() {
            return Some(other_start());
        }
        let ctx = &self.ctx;
        let start = self.select_order.get_or_insert_with(|| Box::pin(ctx.choose(2)));
        let chosen = start.as_mut().now_or_never()?;
        self.select_order = None;
        Some(chosen == 1)
    }
}

impl Drop for Driver {
    fn drop(&mut self) {
        self.stop();
    }
}

impl Future for Driver {
    type Output = Result<(), String>;

    fn poll(mut self: Pin<&mut Self>, _: &mut TaskContext<'_>) -> Poll<Self::Output> {
        let Some(last) = self.selects_last() else { return Poll::Pending };
        if self.pause.as_mut().now_or_never().is_some() {
            self.pause = Box::pin(self.ctx.interrupted());
            pass(PAUSE);
        }
        let mut fired = false;
        for _ in 0..MAX_TIMERS {
            let idle = loop {
                match self.run_tasks(last) {
                    Ok(idle) if !self.serve_io() => break idle,
                    Ok(_) => fired = false,
                    Err(end) => {
                        // Deliver the client's last writes.
                        self.serve_io();
                        self.stop();
                        // Tell the servers that the connections are closed.
                        self.serve_io();
                        return Poll::Ready(end);
                    }
                }
            };
            match idle {
                // tokio's timer wheel wakes up early a varying number of times for one timer. These wake-ups count as
                // one step, or a loop with backoff would hardly ever revisit a state.
                Idle::For(after) if fired && self.woke_spuriously && !self.ctx.has_clock() => pass(after + TICK),
                Idle::For(after) if self.poll_timer(after) => fired = true,
                Idle::For(_) => return Poll::Pending,
                Idle::Forever => {
                    self.timer = None;
                    return Poll::Pending;
                }
            }
        }
        Refusal::limit("the client's timers keep firing without any effect", "give them a longer period").raise()
    }
}
