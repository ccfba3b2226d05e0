//! Runs a client on its own tokio runtime: run to quiescence, in virtual time.
//!
//! After each observation the driver alternates between the client's tasks and its connections until neither makes
//! progress. The runtime's next timer then becomes an operation of the world.

mod clockless;
pub mod forked;
mod logs;
pub mod network;
pub mod origins;
mod random;
mod tasks;

use std::pin::Pin;
use std::task::{Context as TaskContext, Poll};
use std::time::Duration;

use futures_util::FutureExt;
use overtake_platform::io::Idle;
use overtake_platform::seeds::tokio_select::Branch;
use overtake_platform::seeds::tokio_tasks::Pick;
use overtake_recipes::Environment;
use overtake_sim::program::Context;
use overtake_sim::program::machine::{Code, Ends};

use self::clockless::Clockless;
use self::random::Fastrand;
use self::tasks::{Order, Tasks};

type Operation<T> = Pin<Box<dyn Future<Output = T>>>;

/// Runs the code on its own tokio runtime, connected to the simulated servers. The runtime shuts down when the code
/// returns.
#[doc(alias = "runtime")]
pub fn machine(ctx: Context, code: Code) -> Ends {
    if !ctx.shares_clock() {
        return Box::pin(Clockless::new(ctx, code));
    }
    let fastrand = Fastrand::seed();
    Box::pin(Driver { tasks: Tasks::new(&ctx, code), ctx, timer: None, fastrand })
}

/// An operation that completes when the world fires a timer.
fn timer(ctx: &Context, after: Duration) -> Operation<()> {
    let ctx = ctx.clone();
    Box::pin(async move { ctx.sleep(after).await })
}

/// The driver is polled after each observation, so it polls its operations without a waker.
struct Driver {
    ctx: Context,
    tasks: Tasks,
    /// The runtime's next wake-up.
    timer: Option<Operation<()>>,
    fastrand: Fastrand,
}

impl Driver {
    fn order(&self) -> Order {
        let Some(reordering) = self.ctx.reordering() else { return Order::USUAL };
        let (branch, task) =
            if reordering.second { (Branch::Middle, Pick::Second) } else { (Branch::Last, Pick::Newest) };
        Order {
            branch: if reordering.branches { branch } else { Branch::First },
            task: reordering.tasks.then_some(task),
        }
    }

    fn run(&mut self) -> Poll<Result<(), String>> {
        let mut has_fired = self.timer.take().is_some_and(|timer| timer.now_or_never().is_some());
        // After a pause, a reply that has arrived meanwhile is ready together with the overdue timers.
        self.tasks.serve_io();
        loop {
            let quiescent = match self.tasks.run_until_quiescent(self.order()) {
                Ok(quiescent) => quiescent,
                Err(end) => return Poll::Ready(end),
            };
            has_fired &= quiescent.woke_spuriously;
            match quiescent.idle {
                // tokio's timer wheel wakes up early for a distant timer. The world sees only the wake-up that counts.
                Idle::For(after) if has_fired => self.ctx.postpone_wake_up(after),
                Idle::For(after) => {
                    _ = self.timer.insert(timer(&self.ctx, after)).now_or_never();
                    return Poll::Pending;
                }
                Idle::Forever => return Poll::Pending,
            }
        }
    }
}

impl Future for Driver {
    type Output = Result<(), String>;

    fn poll(mut self: Pin<&mut Self>, _: &mut TaskContext<'_>) -> Poll<Self::Output> {
        let Self { ctx, tasks, .. } = &mut *self;
        tasks.origins.iter_mut().for_each(|origins| origins.begin_poll(ctx));
        let result = self.run();
        self.tasks.origins.iter().for_each(|origins| origins.end_poll(&self.ctx));
        self.fastrand.note_use();
        result
    }
}
