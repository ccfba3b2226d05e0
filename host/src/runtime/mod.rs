//! Runs a program with its runtime until nothing moves.

mod logs;

use std::cell::RefCell;
use std::future::poll_fn;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::pin::Pin;
use std::rc::Rc;
use std::task::{Context as TaskContext, Poll, Waker};
use std::time::Duration;

use overtake_platform::io::{self, Idle};
use overtake_platform::seeds::tokio_select;
use overtake_platform::{Refusal, panics};
use overtake_recipes::Environment;
use overtake_sim::program::Context;
use overtake_sim::program::machine::{Code, Ends, other_start, pass, take_panic};
use tokio::runtime::{Builder, Runtime};
use tracing_core::Dispatch;

use self::logs::Events;
#[cfg(feature = "mongodb")]
use crate::protocol::mongodb;
use crate::protocol::{memcached, redis::search as redis, zookeeper::search as zookeeper};
use crate::transport::socket::{Peer, Socket};

/// Looks once whether the future is ready. The machine looks again after each observation.
pub(crate) fn look<T>(future: Pin<&mut (impl Future<Output = T> + ?Sized)>) -> Option<T> {
    match future.poll(&mut TaskContext::from_waker(Waker::noop())) {
        Poll::Ready(output) => Some(output),
        Poll::Pending => None,
    }
}

/// Timers that run out one after another before the program counts as one that never rests.
const MOST_TIMERS: usize = 64;

/// tokio's clock counts in these.
const TICK: Duration = Duration::from_millis(1);

/// How long a pause lasts: longer than time-outs and leases do.
const PAUSE: Duration = Duration::from_secs(120);

type Waits<T> = Pin<Box<dyn Future<Output = T>>>;

struct Machine {
    ctx: Context,
    /// Taken apart when the program is over.
    runtime: Option<Runtime>,
    main: Ends,
    logs: Dispatch,
    peers: Vec<Box<dyn Peer>>,
    zookeeper: Option<Rc<RefCell<zookeeper::Client>>>,
    #[cfg(feature = "mongodb")]
    mongodb: Option<Rc<RefCell<mongodb::Client>>>,
    /// Of the connections to Redis.
    numbers: redis::Numbers,
    /// What the runtime waits for beside its sockets, once it is a step of the world.
    timer: Option<Waits<()>>,
    /// No task has run when tasks were last run, but for the main one, which is always asked.
    has_rested: bool,
    /// The process may be stopped for long at any moment, as by a garbage collector: a fault.
    pause: Waits<()>,
    /// With which branch `select!` begins, where the search has to choose.
    start: Option<Waits<u8>>,
}

/// Runs the code on a machine of its own: `main` begins when this is first polled, and all is over when it returns.
pub fn machine(ctx: Context, code: Code) -> Ends {
    let zookeeper = zookeeper::Client::new(&ctx);
    let mut ports = redis::ports(&ctx);
    ports.extend(memcached::ports(&ctx));
    ports.extend(zookeeper.as_ref().map(|_| zookeeper::PORT));
    #[cfg(feature = "mongodb")]
    let mongodb = ctx.has_documents().then(|| Rc::new(RefCell::new(mongodb::Client::new(ctx.clone()))));
    #[cfg(feature = "mongodb")]
    ports.extend(mongodb.as_ref().map(|_| mongodb::PORT));
    io::listen(ports);
    logs::take_logs();
    // It looks for news after each task, which tells whether a task has run: see `Machine::has_rested`.
    let runtime =
        Builder::new_current_thread().enable_all().event_interval(1).build().expect("a runtime without threads");
    let main = {
        let _inside = runtime.enter();
        code(ctx.clone())
    };
    let pause = interrupted(&ctx);
    let (runtime, peers) = (Some(runtime), Vec::new());
    Box::pin(Machine {
        ctx,
        runtime,
        main,
        logs: Dispatch::new(Events),
        peers,
        zookeeper,
        #[cfg(feature = "mongodb")]
        mongodb,
        numbers: redis::Numbers::default(),
        timer: None,
        has_rested: false,
        pause,
        start: None,
    })
}

fn interrupted(ctx: &Context) -> Waits<()> {
    Box::pin(ctx.interrupted())
}

impl Machine {
    /// Runs the program's tasks until all of them wait. An answer is the end of the program.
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
        // The runtime glances once at the timers that have run out, and once more after each task.
        self.has_rested = polls == 1 && io::take_nonblocking_polls() == 1;
        if let Some(refusal) = Refusal::take_recorded() {
            refusal.raise();
        }
        if let Some(panic) = take_panic() {
            resume_unwind(Box::new(panic));
        }
        end.unwrap_or_else(|panic| resume_unwind(panic))
    }

    /// Carries over what is on the wires; answers whether there was anything.
    fn carry(&mut self) -> bool {
        let mut moved = false;
        for (port, end) in io::accept() {
            let socket = Socket::new(end);
            #[cfg(feature = "mongodb")]
            if let Some(client) = self.mongodb.as_ref().filter(|_| port == mongodb::PORT) {
                self.peers.push(mongodb::connect(client, socket));
                moved = true;
                continue;
            }
            self.peers.push(match &self.zookeeper {
                Some(client) if port == zookeeper::PORT => zookeeper::connect(client, socket),
                _ if port >= memcached::PORT => memcached::connect(&self.ctx, port, socket),
                _ => redis::connect(&self.ctx, port, &self.numbers, socket),
            });
            moved = true;
        }
        for peer in &mut self.peers {
            moved |= panics::in_checker(|| peer.work());
        }
        self.peers.retain(|peer| !peer.is_over());
        moved
    }

    /// Takes the program apart, in its runtime: some libraries spawn tasks as their values are dropped.
    fn stop(&mut self) {
        if let Some(runtime) = self.runtime.take() {
            let inside = runtime.enter();
            self.main = Box::pin(std::future::pending());
            drop(inside);
            runtime.shutdown_background();
        }
    }

    /// Whether a timer of the program has run out.
    fn is_time_over(&mut self, after: Duration) -> bool {
        if self.peers.iter().any(|peer| peer.owes()) {
            // A server answers in time, but for pauses.
            self.ctx.hurries();
            self.timer = None;
            return false;
        }
        let ctx = &self.ctx;
        let timer = self.timer.get_or_insert_with(|| {
            let ctx = ctx.clone();
            Box::pin(async move { ctx.sleep(after).await })
        });
        if look(timer.as_mut()).is_none() {
            return false;
        }
        self.timer = None;
        pass(after + TICK);
        true
    }

    /// With which branch `select!` begins now; `None` until the search has chosen.
    fn start(&mut self) -> Option<bool> {
        if !self.ctx.chooses_starts() {
            return Some(other_start());
        }
        let ctx = &self.ctx;
        let start = self.start.get_or_insert_with(|| Box::pin(ctx.choose(2)));
        let chosen = look(start.as_mut())?;
        self.start = None;
        Some(chosen == 1)
    }
}

impl Drop for Machine {
    fn drop(&mut self) {
        self.stop();
    }
}

impl Future for Machine {
    type Output = Result<(), String>;

    fn poll(mut self: Pin<&mut Self>, _: &mut TaskContext<'_>) -> Poll<Self::Output> {
        let Some(last) = self.start() else { return Poll::Pending };
        if look(self.pause.as_mut()).is_some() {
            self.pause = interrupted(&self.ctx);
            pass(PAUSE);
        }
        let mut rang = false;
        for _ in 0..MOST_TIMERS {
            let idle = loop {
                match self.run_tasks(last) {
                    Ok(idle) if !self.carry() => break idle,
                    Ok(_) => rang = false,
                    Err(end) => {
                        // What was written is sent.
                        self.carry();
                        self.stop();
                        // The servers hear that the connections are closed.
                        self.carry();
                        return Poll::Ready(end);
                    }
                }
            };
            match idle {
                // tokio looks at a timer once or several times before it runs out, depending on where the clock stands. That is one step of the
                // world; otherwise a loop whose pauses grow would hardly ever do the same twice.
                Idle::For(after) if rang && self.has_rested && !self.ctx.has_clock() => pass(after + TICK),
                Idle::For(after) if self.is_time_over(after) => rang = true,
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
