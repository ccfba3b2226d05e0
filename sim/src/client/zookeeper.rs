//! The simulated ZooKeeper client library.

use std::fmt;
use std::future::Future;
use std::pin::Pin;
use std::task::{Context as TaskContext, Poll};

use overtake_platform::sandbox;
use overtake_recipes::client::zookeeper::{AddWatchMode, CreateMode, Op, OpResult, Stat, WatchedEvent};
use overtake_recipes::{Watch, ZkError, ZooKeeper};

use super::context::{Context, Give as _, OpFuture};
use super::observation::{Observation, Unread};
use super::operations::{Kind, OpState};
use crate::names::{Text, shown_session};
use crate::zookeeper::{Request, Response, Stat as WireStat, Write};

/// The client's handle: one connection, one session at a time.
#[derive(Clone)]
pub struct SimZooKeeper {
    ctx: Context,
}

impl fmt::Debug for SimZooKeeper {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("SimZooKeeper")
    }
}

fn bytes(data: Option<Text>) -> Vec<u8> {
    data.map_or(Vec::new(), |text| text.to_bytes())
}

impl SimZooKeeper {
    pub(crate) fn new(ctx: Context) -> Self {
        Self { ctx }
    }

    /// Sends the request on the first poll, and resolves to the reply and its watch.
    fn call(&self, request: impl FnOnce() -> Request) -> Call {
        sandbox::wiped(|| Call { op: self.ctx.op(Kind::Request(request())) })
    }

    /// Sends a protocol-level request on behalf of a hosted client, and resolves to the reply and its watch. A failed
    /// multi resolves to [`Response::Refused`].
    pub fn request(
        &self,
        request: Request,
    ) -> impl Future<Output = Result<(Response, Option<SimWatch>), ZkError>> + use<> {
        self.call(|| request)
    }

    /// Like [`request`](Self::request), on any of the client's connections.
    pub(super) fn request_on(
        &self,
        connection: u8,
        request: Request,
    ) -> impl Future<Output = Result<(Response, Option<SimWatch>), ZkError>> + use<> {
        let call = self.call(|| request);
        self.ctx.inner.borrow_mut().ops[call.op.id].connection = connection;
        call
    }

    /// Like [`session_events`](Self::session_events), on any of the client's connections.
    pub(super) fn session_events_on(&self, connection: u8) -> SimWatch {
        let watch = self.session_events();
        self.ctx.inner.borrow_mut().ops[watch.id].connection = connection;
        watch
    }

    /// Converts a `Stat` to the form that clients see.
    pub fn stat(&self, stat: WireStat) -> Stat {
        let disguise = &mut self.ctx.inner.borrow_mut().disguise;
        let stat = WireStat { cversion: disguise.cversion.unwrap_or(stat.cversion), ..stat };
        stat.outside(|zxid| {
            disguise.untracked_zxid -= i64::from(disguise.untracked_zxid != 0);
            if zxid == 0 { disguise.untracked_zxid } else { zxid.into() }
        })
    }
}

/// Waits for the reply to a request.
struct Call {
    op: OpFuture,
}

impl Future for Call {
    type Output = Result<(Response, Option<SimWatch>), ZkError>;

    #[inline]
    fn poll(mut self: Pin<&mut Self>, cx: &mut TaskContext<'_>) -> Poll<Self::Output> {
        let id = self.op.id;
        let mut inner = self.op.inner.borrow_mut();
        inner.send(id);
        let Some(obs) = inner.ops[id].take_or_wait(cx) else { return Poll::Pending };
        let Observation::Reply(_, Some(result)) = obs else { unreachable!("a request answered with something else") };
        let watch = inner.ops[id].watch;
        drop(inner);
        self.op.done = true;
        let watch = watch.map(|id| SimWatch { ctx: Context::new(self.op.inner.clone()), id });
        Poll::Ready(result.map(|response| (response, watch)))
    }
}

impl ZooKeeper for SimZooKeeper {
    type Watch = SimWatch;

    fn create(&self, path: &str, data: &[u8], mode: CreateMode) -> impl Future<Output = Result<String, ZkError>> {
        let data = || Some(Text::from_bytes(data));
        let call = self.call(|| Request::Write(Write::Create { path: Text::new(path), data: data(), mode }));
        call.give(move |reply| match reply?.0 {
            Response::Created(path) => Ok(path.full()),
            other => unreachable!("create answered with {other}"),
        })
    }

    fn delete(&self, path: &str, version: Option<i32>) -> impl Future<Output = Result<(), ZkError>> {
        let call = self.call(|| Request::Write(Write::Delete { path: Text::new(path), version }));
        call.give(|reply| reply.map(drop))
    }

    fn set_data(&self, path: &str, data: &[u8], version: Option<i32>) -> impl Future<Output = Result<Stat, ZkError>> {
        let data = || Some(Text::from_bytes(data));
        let call = self.call(|| Request::Write(Write::SetData { path: Text::new(path), data: data(), version }));
        let this = self.clone();
        call.give(move |reply| match reply?.0 {
            Response::Set(stat) => Ok(this.stat(stat)),
            other => unreachable!("setData answered with {other}"),
        })
    }

    fn get_data(&self, path: &str) -> impl Future<Output = Result<(Vec<u8>, Stat), ZkError>> {
        let call = self.call(|| Request::GetData { path: Text::new(path), watch: false });
        let this = self.clone();
        call.give(move |reply| match reply?.0 {
            Response::Data(data, stat) => Ok((bytes(data), this.stat(stat))),
            other => unreachable!("getData answered with {other}"),
        })
    }

    fn watch_data(&self, path: &str) -> impl Future<Output = Result<(Vec<u8>, Stat, SimWatch), ZkError>> {
        let call = self.call(|| Request::GetData { path: Text::new(path), watch: true });
        let this = self.clone();
        call.give(move |reply| match reply? {
            (Response::Data(data, stat), Some(watch)) => Ok((bytes(data), this.stat(stat), watch)),
            (other, _) => unreachable!("getData answered with {other}"),
        })
    }

    fn exists(&self, path: &str) -> impl Future<Output = Result<Option<Stat>, ZkError>> {
        let call = self.call(|| Request::Exists { path: Text::new(path), watch: false });
        let this = self.clone();
        call.give(move |reply| match reply?.0 {
            Response::Exists(stat) => Ok(stat.map(|s| this.stat(s))),
            other => unreachable!("exists answered with {other}"),
        })
    }

    fn watch_exists(&self, path: &str) -> impl Future<Output = Result<(Option<Stat>, SimWatch), ZkError>> {
        let call = self.call(|| Request::Exists { path: Text::new(path), watch: true });
        let this = self.clone();
        call.give(move |reply| match reply? {
            (Response::Exists(stat), Some(watch)) => Ok((stat.map(|s| this.stat(s)), watch)),
            (other, _) => unreachable!("exists answered with {other}"),
        })
    }

    fn children(&self, path: &str) -> impl Future<Output = Result<Vec<String>, ZkError>> {
        let call = self.call(|| Request::GetChildren { path: Text::new(path), watch: false });
        call.give(move |reply| match reply?.0 {
            Response::Children(names) => Ok(names.iter().map(|name| name.full()).collect()),
            other => unreachable!("getChildren answered with {other}"),
        })
    }

    fn watch_children(&self, path: &str) -> impl Future<Output = Result<(Vec<String>, SimWatch), ZkError>> {
        let call = self.call(|| Request::GetChildren { path: Text::new(path), watch: true });
        call.give(move |reply| match reply? {
            (Response::Children(names), Some(watch)) => Ok((names.iter().map(|name| name.full()).collect(), watch)),
            (other, _) => unreachable!("getChildren answered with {other}"),
        })
    }

    fn multi(&self, ops: Vec<Op>) -> impl Future<Output = Result<Vec<OpResult>, ZkError>> {
        let call = self.call(|| Request::Multi(ops.into_iter().map(Write::from).collect()));
        let this = self.clone();
        call.give(move |reply| {
            let results = match reply?.0 {
                Response::Multi(results) => results,
                Response::Refused(members) => {
                    return Err(members.into_iter().flatten().next().expect("a member has failed"));
                }
                other => unreachable!("multi answered with {other}"),
            };
            Ok(results.into_iter().map(|result| result.outside(|set| this.stat(set))).collect())
        })
    }

    fn sync(&self, _: &str) -> impl Future<Output = Result<(), ZkError>> {
        let call = self.call(|| Request::Sync);
        call.give(|reply| reply.map(drop))
    }

    fn add_watch(&self, path: &str, mode: AddWatchMode) -> impl Future<Output = Result<SimWatch, ZkError>> {
        let call = self.call(|| Request::AddWatch { path: Text::new(path), mode });
        call.give(|reply| Ok(reply?.1.expect("addWatch leaves a watch")))
    }

    fn remove_watches(&self, path: &str) -> impl Future<Output = Result<(), ZkError>> {
        let call = self.call(|| Request::RemoveWatches { path: Text::new(path) });
        call.give(|reply| reply.map(drop))
    }

    fn session_id(&self) -> i64 {
        match self.ctx.inner.borrow().session {
            0 => 0,
            session => shown_session(session),
        }
    }

    fn session_events(&self) -> SimWatch {
        let id = sandbox::wiped(|| self.ctx.inner.borrow_mut().issue(Kind::Watch(None, Text::new(""))));
        SimWatch { ctx: self.ctx.clone(), id }
    }

    fn close(&self) -> impl Future<Output = Result<(), ZkError>> {
        let call = self.call(|| Request::CloseSession);
        call.give(|reply| reply.map(drop))
    }

    fn connect(&self) -> impl Future<Output = Result<(), ZkError>> {
        let call = self.call(|| Request::OpenSession);
        call.give(|reply| reply.map(drop))
    }
}

/// A watch inside the simulator.
pub struct SimWatch {
    ctx: Context,
    id: usize,
}

impl fmt::Debug for SimWatch {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("SimWatch").field("id", &self.id).finish()
    }
}

impl SimWatch {
    fn event(op: &OpState, unread: Unread) -> WatchedEvent {
        match (unread, &op.kind) {
            (Unread::Session(state), _) => WatchedEvent::Session(state),
            (Unread::Node(kind, path), Kind::Watch(_, own)) => {
                WatchedEvent::Node { kind, path: path.unwrap_or(*own).full() }
            }
            (Unread::Node(..), _) => unreachable!("an event for something that is no watch"),
        }
    }
}

impl Watch for SimWatch {
    fn next(&mut self) -> impl Future<Output = WatchedEvent> {
        let poll = |cx: &mut TaskContext<'_>| {
            let mut inner = self.ctx.inner.borrow_mut();
            let Some(unread) = inner.ops[self.id].unread.pop_front() else {
                inner.ops[self.id].wait(cx);
                return Poll::Pending;
            };
            Poll::Ready(Self::event(&inner.ops[self.id], unread))
        };
        std::future::poll_fn(move |cx| sandbox::wiped(|| poll(cx)))
    }
}

impl Drop for SimWatch {
    fn drop(&mut self) {
        if let Ok(mut inner) = self.ctx.inner.try_borrow_mut() {
            inner.ops[self.id].dropped = true;
            inner.ops[self.id].waker = None;
            inner.ops[self.id].held = false;
        }
    }
}
