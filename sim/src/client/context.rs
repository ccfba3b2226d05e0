//! The `Context`, a client's only interface to the world.

use std::cell::RefCell;
use std::future::Future;
use std::pin::Pin;
use std::rc::Rc;
use std::task::{Context as TaskContext, Poll, Waker, ready};
use std::time::Duration;

use futures_util::FutureExt;
use futures_util::future::Map;
use overtake_platform::Refusal;
use overtake_platform::sandbox;
use overtake_platform::seeds::futures_select;
use overtake_recipes::{Environment, FencedResource, Stale, Token};

use super::observation::Observation;
use super::operations::Task;
use super::operations::{Inner, Kind};
use super::output::Output;
use super::zookeeper::SimZooKeeper;
use super::{current, remote};
use crate::fenced_write::Effect;
use crate::names::{Text, many_ids, who};

/// A result travels from a process to the checker as the value of this mark.
const RESULT: &str = "(result)";
/// The same for an effect.
const EFFECT: &str = "(effect)";

/// Gives a client access to servers, time, randomness, tasks and marks.
#[derive(Clone)]
pub struct Context {
    pub(crate) inner: Rc<RefCell<Inner>>,
}

impl Context {
    pub(crate) fn new(inner: Rc<RefCell<Inner>>) -> Self {
        Self { inner }
    }

    /// Sets a mark that properties can read, with a value such as the path of the lock node.
    pub fn mark_with(&self, name: &'static str, value: &str) {
        if let Some(link) = &self.inner.borrow().link {
            return link.remote.mark(name, Some(value));
        }
        sandbox::wiped(|| {
            let mut value = value.as_bytes().to_vec();
            current::inside(&mut value);
            match name {
                RESULT => self.declare("result", &value, |output| &mut output.results),
                EFFECT => self.declare("effect", &value, |output| &mut output.effects),
                _ => self.set_mark(name, Some(Text::from_bytes(&value))),
            }
        });
    }

    /// Declares what this client tells its caller, such as `"paid out 80"`. It may be called several times.
    ///
    /// The results of all clients and the final data must then be those of one serial order of the clients. Only a
    /// client that fails, crashes or ends with the mark `"skipped"` may be left out of that order. This needs
    /// production code.
    pub fn result(&self, result: impl std::fmt::Display) {
        self.mark_with(RESULT, &result.to_string());
    }

    /// Declares something that this client has done outside the servers, such as `"charged 80"` in the stub of a
    /// payment provider.
    ///
    /// A run must not have more of an effect than a serial order of the clients. An effect counts even if its client
    /// later fails or crashes. This needs production code.
    pub fn effect(&self, effect: impl std::fmt::Display) {
        self.mark_with(EFFECT, &effect.to_string());
    }

    fn declare(&self, kind: &str, text: &[u8], list: fn(&mut Output) -> &mut Vec<String>) {
        let (mut inner, text) = (self.inner.borrow_mut(), String::from_utf8_lossy(text));
        if inner.learnt.is_none() && inner.real.is_none() {
            let article = if kind == "effect" { "an" } else { "a" };
            Refusal::unsupported(
                format!("a model declares {article} {kind}, but only production code is compared with serial orders"),
                "set a mark with `mark_with`, and read it in a property",
            )
            .raise();
        }
        inner.logged.push(format!("{kind}: {text}"));
        list(&mut inner.output).push(text.into());
    }

    /// Sets a mark that properties can read.
    ///
    /// In production code, each call for `"holds"` counts as another holder, and needs its own
    /// [`unmark`](Self::unmark).
    pub fn mark(&self, name: &'static str) {
        if let Some(link) = &self.inner.borrow().link {
            return link.remote.mark(name, None);
        }
        self.set_mark(name, None);
    }

    /// Removes a mark.
    pub fn unmark(&self, name: &'static str) {
        if let Some(link) = &self.inner.borrow().link {
            return link.remote.unmark(name);
        }
        self.inner.borrow_mut().unmark(name);
    }

    fn set_mark(&self, name: &'static str, value: Option<Text>) {
        let mut inner = self.inner.borrow_mut();
        let name = inner.name_to_mark(name);
        sandbox::simulator(|| inner.marks.insert(name, value));
    }

    /// A local step that takes time, such as the work in a critical section.
    pub fn work(&self, label: &'static str) -> impl Future<Output = ()> + use<> {
        let op = self.op(Kind::Work(label));
        op.give(drop)
    }

    /// The resource that the lock protects, in a world that has one.
    pub fn resource(&self) -> SimResource {
        SimResource { ctx: self.clone() }
    }

    /// Nondeterministically chooses a number below `n`. The search explores every value.
    pub fn choose(&self, n: u8) -> impl Future<Output = u8> + use<> {
        let op = self.op(Kind::Choice(n));
        op.give(|obs| match obs {
            Observation::Choice(_, value) => value,
            other => unreachable!("a choice answered with {other}"),
        })
    }

    /// Completes when an interrupt is injected. Interrupts have their own fault budget.
    pub fn interrupted(&self) -> impl Future<Output = ()> + use<> {
        let op = self.op(Kind::Interrupt);
        op.give(drop)
    }

    /// Runs a future that may be cancelled at any await point. If it is, drops the future and returns `None`.
    pub async fn cancellable<F: Future>(&self, call: F) -> Option<F::Output> {
        let call = std::pin::pin!(call);
        let interrupted = std::pin::pin!(self.interrupted());
        match futures_util::future::select(call, interrupted).await {
            futures_util::future::Either::Left((output, _)) => Some(output),
            futures_util::future::Either::Right(((), _)) => None,
        }
    }

    /// Spawns a concurrent task in this client. The client finishes when all of its tasks have finished.
    pub fn spawn_task<T: 'static>(&self, task: impl Future<Output = T> + 'static) -> JoinHandle<T> {
        self.start_task(task, false)
    }

    /// Like [`spawn_task`](Self::spawn_task), but the client can finish while this task still waits.
    ///
    /// The task keeps running, as in a process that outlives its job. A real process may exit instead, so a task that
    /// still writes at that point can be proved only if the scenario allows crashes.
    ///
    /// ```
    /// use overtake_recipes::{Environment, SessionState, Watch, WatchedEvent, ZooKeeper};
    /// use overtake_sim::program::Context;
    ///
    /// async fn program(ctx: Context) {
    ///     let watches = ctx.clone();
    ///     let listener = ctx.spawn_background(async move {
    ///         let mut events = watches.zookeeper().session_events();
    ///         while events.next().await != WatchedEvent::Session(SessionState::Expired) {}
    ///         watches.mark("expired");
    ///     });
    ///     // … do the main work, then stop the listener:
    ///     listener.abort();
    /// }
    /// ```
    pub fn spawn_background<T: 'static>(&self, task: impl Future<Output = T> + 'static) -> JoinHandle<T> {
        self.start_task(task, true)
    }

    fn start_task<T: 'static>(&self, task: impl Future<Output = T> + 'static, background: bool) -> JoinHandle<T> {
        if self.inner.borrow().link.is_some() {
            Refusal::unsupported(
                "a client in a process of its own spawns a task on the `Context`",
                "use `tokio::spawn`",
            )
            .raise();
        }
        let joint = Rc::new(RefCell::new(Joint { result: None, joins: None, runs: None, aborted: false }));
        let shared = joint.clone();
        let mut orders = Orders::new(self.clone());
        let code = async move {
            let mut task = std::pin::pin!(task);
            let result = std::future::poll_fn(|cx| {
                {
                    let mut joint = shared.borrow_mut();
                    if joint.aborted {
                        return Poll::Ready(None);
                    }
                    joint.runs.get_or_insert_with(|| cx.waker().clone());
                }
                ready!(orders.poll(cx));
                task.as_mut().poll(cx).map(Some)
            });
            let result = result.await;
            let mut joint = shared.borrow_mut();
            joint.result = result;
            if let Some(joins) = joint.joins.take() {
                joins.wake();
            }
            None
        };
        let task = Box::new(Task { code: Box::pin(code), background });
        sandbox::simulator(|| self.inner.borrow_mut().spawned.push(task));
        JoinHandle { joint }
    }

    pub(crate) fn op(&self, kind: Kind) -> OpFuture {
        let id = self.inner.borrow_mut().issue(kind);
        remote::relay(&self.inner, id);
        OpFuture { inner: self.inner.clone(), id, done: false }
    }
}

impl Environment for Context {
    type ZooKeeper = SimZooKeeper;

    fn zookeeper(&self) -> SimZooKeeper {
        self.needs(&crate::zookeeper::KIND);
        SimZooKeeper::new(self.clone())
    }

    fn sleep(&self, duration: Duration) -> impl Future<Output = ()> {
        let op = self.op(Kind::Timer(u64::try_from(duration.as_nanos()).unwrap_or(u64::MAX)));
        op.give(drop)
    }

    fn jitter(&self, below: u32) -> u32 {
        self.inner.borrow().disguise.jitter.min(below.saturating_sub(1))
    }

    fn unique_id(&self) -> String {
        let mut inner = self.inner.borrow_mut();
        if let Some(link) = &inner.link {
            return link.remote.unique_id();
        }
        if inner.real.is_some() {
            inner.drawn += 1;
            return crate::names::unique_id(many_ids(inner.slot, inner.drawn - 1));
        }
        if inner.drawn >= inner.ids_end {
            // Random UUIDs need no names: the search restarts, and gives each client its own stream of them.
            inner.learnt.iter().filter(|_| inner.clock.is_some()).for_each(|learnt| learnt.learn_many_ids());
            Refusal::limit("the client draws more unique ids than a world can name", "bound the loop that draws them")
                .raise();
        }
        let id = who(inner.slot, inner.drawn);
        inner.drawn += 1;
        crate::names::unique_id(id.into())
    }

    fn spawn(&self, task: impl Future<Output = ()> + 'static) {
        drop(self.spawn_task(task));
    }
}

/// A handle to the protected resource. It is independent of the ZooKeeper connection, so a write arrives even after the
/// session has expired.
#[derive(Clone)]
pub struct SimResource {
    ctx: Context,
}

impl std::fmt::Debug for SimResource {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("SimResource")
    }
}

impl FencedResource for SimResource {
    fn write(&self, path: &str, token: Token) -> impl Future<Output = Result<(), Stale>> {
        let session = self.ctx.inner.borrow().session;
        let effect = || Effect { session, path: Text::new(path), token: token.into() };
        let op = sandbox::wiped(|| self.ctx.op(Kind::Effect(effect())));
        op.give(|obs| match obs {
            Observation::Written(_, true) => Ok(()),
            Observation::Written(_, false) => Err(Stale),
            other => unreachable!("a write answered with {other}"),
        })
    }
}

/// Lets the search choose the order of `select!` branches before each poll, if the client depends on it.
pub(crate) struct Orders {
    ctx: Context,
    choice: Option<Pin<Box<dyn Future<Output = u8>>>>,
}

impl Orders {
    pub fn new(ctx: Context) -> Self {
        Self { ctx, choice: None }
    }

    pub fn poll(&mut self, cx: &mut TaskContext<'_>) -> Poll<()> {
        if self.ctx.chooses_starts() {
            let ctx = &self.ctx;
            let choice = self.choice.get_or_insert_with(|| Box::pin(ctx.choose(futures_select::ORDERS)));
            futures_select::pin_order(Some(ready!(choice.as_mut().poll(cx))));
            self.choice = None;
        }
        Poll::Ready(())
    }
}

/// The state that a task shares with its handle.
#[derive(Debug)]
struct Joint<T> {
    result: Option<T>,
    /// The waker of the joining task.
    joins: Option<Waker>,
    /// The waker of the task itself.
    runs: Option<Waker>,
    aborted: bool,
}

/// A handle for awaiting the result of a spawned task. Dropping it detaches the task.
#[derive(Debug)]
pub struct JoinHandle<T> {
    joint: Rc<RefCell<Joint<T>>>,
}

impl<T> JoinHandle<T> {
    /// Cancels the task at its current await point, when it is next scheduled. A finished task keeps its result.
    pub fn abort(&self) {
        let mut joint = self.joint.borrow_mut();
        joint.aborted = true;
        if let Some(runs) = joint.runs.take() {
            runs.wake();
        }
    }
}

impl<T> Future for JoinHandle<T> {
    type Output = T;

    /// # Panics
    /// When the task was aborted before it finished.
    fn poll(self: Pin<&mut Self>, cx: &mut TaskContext<'_>) -> Poll<T> {
        let mut joint = self.joint.borrow_mut();
        if let Some(result) = joint.result.take() {
            return Poll::Ready(result);
        }
        assert!(!joint.aborted, "waits for the result of a task that it has aborted");
        joint.joins = Some(cx.waker().clone());
        Poll::Pending
    }
}

/// Passes the result of a simulator future to the client.
pub(crate) trait Give: Future + Unpin + Sized {
    /// Maps the output, and clears the intermediate values from the stack.
    fn give<T>(self, make: impl FnOnce(Self::Output) -> T) -> Given<Map<Self, impl FnOnce(Self::Output) -> T>> {
        Given(self.map(make))
    }
}

impl<F: Future + Unpin> Give for F {}

/// A simulator future that clears its stack frames after each poll.
pub(crate) struct Given<F>(F);

impl<F: Future + Unpin> Future for Given<F> {
    type Output = F::Output;

    fn poll(mut self: Pin<&mut Self>, cx: &mut TaskContext<'_>) -> Poll<F::Output> {
        sandbox::wiped(|| self.0.poll_unpin(cx))
    }
}

/// Waits for an operation to complete.
pub(crate) struct OpFuture {
    pub(crate) inner: Rc<RefCell<Inner>>,
    pub(crate) id: usize,
    pub(crate) done: bool,
}

impl Future for OpFuture {
    type Output = Observation;

    fn poll(mut self: Pin<&mut Self>, cx: &mut TaskContext<'_>) -> Poll<Observation> {
        let id = self.id;
        let mut inner = self.inner.borrow_mut();
        inner.send(id);
        let Some(obs) = inner.ops[id].take_or_wait(cx) else {
            return Poll::Pending;
        };
        drop(inner);
        self.done = true;
        Poll::Ready(obs)
    }
}

impl Drop for OpFuture {
    fn drop(&mut self) {
        // A future may be dropped while the run itself is being torn down.
        let Ok(mut inner) = self.inner.try_borrow_mut() else { return };
        inner.ops[self.id].held = false;
        if let Some(link) = &mut inner.link {
            link.steps.remove(&self.id);
        }
        if !self.done {
            let watch = inner.ops[self.id].watch;
            inner.ops[self.id].dropped = true;
            inner.ops[self.id].waker = None;
            if let Some(watch) = watch {
                (inner.ops[watch].dropped, inner.ops[watch].held) = (true, false);
            }
        }
    }
}
