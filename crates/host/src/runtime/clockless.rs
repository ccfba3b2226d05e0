//! Drives a client in a world without the shared clock: the client's own clock jumps when the world fires its timer or
//! pauses it. Traces of earlier releases and `odds` use this mode.

use std::pin::Pin;
use std::task::{Context as TaskContext, Poll};
use std::time::Duration;

use futures_util::FutureExt;
use overtake_platform::Refusal;
use overtake_platform::io::Idle;
use overtake_platform::seeds::tokio_select::Branch;
use overtake_sim::program::Context;
use overtake_sim::program::machine::{Code, other_start, pass};

use super::tasks::{Order, Tasks};
use super::{Operation, timer};

/// How many timers may fire in a row before the client is refused for never becoming quiescent.
const MAX_TIMERS: usize = 64;

/// The resolution of tokio's timers.
const TICK: Duration = Duration::from_millis(1);

/// The length of an injected pause.
const PAUSE: Duration = Duration::from_secs(120);

pub struct Clockless {
    ctx: Context,
    tasks: Tasks,
    /// The runtime's next timer, once it is an operation of the world.
    timer: Option<Operation<()>>,
    /// Completes when the search pauses the process.
    pause: Operation<()>,
    /// The search's pending choice of the branch that `select!` polls first.
    select_order: Option<Operation<u8>>,
}

impl Clockless {
    pub fn new(ctx: Context, code: Code) -> Self {
        let tasks = Tasks::new(&ctx, code);
        Self { tasks, timer: None, pause: Box::pin(ctx.interrupted()), select_order: None, ctx }
    }

    /// Offers the next timer to the world. If it has fired, advances the clock and returns `true`.
    fn poll_timer(&mut self, after: Duration) -> bool {
        if self.tasks.network.owes_reply() {
            // A reply arrives before any timeout, unless a pause is injected.
            self.timer = None;
            return false;
        }
        if self.timer.get_or_insert_with(|| timer(&self.ctx, after)).now_or_never().is_none() {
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
        let chosen = self.select_order.get_or_insert_with(|| Box::pin(self.ctx.choose(2))).now_or_never()?;
        self.select_order = None;
        Some(chosen == 1)
    }
}

impl Future for Clockless {
    type Output = Result<(), String>;

    fn poll(mut self: Pin<&mut Self>, _: &mut TaskContext<'_>) -> Poll<Self::Output> {
        let Some(last) = self.selects_last() else { return Poll::Pending };
        let order = Order { branch: if last { Branch::Late } else { Branch::First }, ..Order::USUAL };
        if self.pause.as_mut().now_or_never().is_some() {
            self.pause = Box::pin(self.ctx.interrupted());
            pass(PAUSE);
        }
        let mut fired = false;
        for _ in 0..MAX_TIMERS {
            let quiescent = match self.tasks.run_until_quiescent(order) {
                Ok(quiescent) => quiescent,
                Err(end) => return Poll::Ready(end),
            };
            match quiescent.idle {
                // tokio's timer wheel wakes up early a varying number of times for one timer. They count as one step.
                Idle::For(after) if fired && quiescent.woke_spuriously && !self.ctx.has_clock() => pass(after + TICK),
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
