//! The implementation of the recipes' client trait.

use std::cell::Cell;
use std::future::poll_fn;
use std::rc::Rc;
use std::task::Poll;

use overtake_recipes::{
    AddWatchMode, CreateMode, Op, OpResult, SessionState, Stat, Watch, WatchedEvent, ZkError, ZooKeeper,
};
use overtake_sim::names::Text;
use overtake_sim::zookeeper::{self as wire, Request, Response, Write};

use super::Client;
use super::server::{Link, Member, part};
use crate::sync::{Part, Shuttle, Threads};

/// The client's handle, on one thread.
#[derive(Clone)]
pub struct Handle {
    pub(super) client: Client,
    /// The session in which the last create was sent.
    pub(super) created_in: Rc<Cell<i64>>,
}

/// A watch of a client.
pub struct HandleWatch {
    client: Client,
    number: u64,
}

impl Client {
    /// Accesses the client's pending events and watches.
    fn at_inbox<R>(&self, what: impl FnOnce() -> String, act: impl FnOnce(&mut Member) -> R) -> R {
        let place = self.inner.place;
        let inbox = [Part::written(part::inbox(place))];
        self.inner.server.step(&inbox, what, |shared| act(&mut shared.members[place]))
    }
}

impl Watch for HandleWatch {
    fn next(&mut self) -> impl Future<Output = WatchedEvent> {
        poll_fn(|context| {
            let what = || format!("looks at its watch {}", self.number);
            self.client.at_inbox(what, |member| {
                let over = Poll::Ready(WatchedEvent::Session(SessionState::Expired));
                let Some(watch) = member.watches.get_mut(&self.number) else { return over };
                if let Some(event) = watch.unread.pop_front() {
                    watch.waits = None;
                    return Poll::Ready(event);
                }
                if member.link == Link::Closed {
                    return over;
                }
                watch.waker = Some(context.waker().clone());
                watch.waits = Some(Shuttle::name());
                Poll::Pending
            })
        })
    }
}

impl Drop for HandleWatch {
    fn drop(&mut self) {
        let what = || format!("forgets its watch {}", self.number);
        self.client.at_inbox(what, |member| drop(member.watches.remove(&self.number)));
    }
}

/// The reply to a request, and its watch.
type Answered = Result<(Response, Option<HandleWatch>), ZkError>;

impl Handle {
    /// Makes a request, which `what` describes.
    fn call(&self, what: &str, request: &Request) -> Answered {
        let client = &self.client;
        let place = client.inner.place;
        let (answer, watch) = client.inner.server.serve(place, what, request, |shared, answer| {
            if let Request::Write(Write::Create { .. }) = request {
                self.created_in.set(shared.members[place].session_id());
            }
            if let Ok(Response::Created(path)) = answer {
                shared.makers.push((path.full(), Shuttle::name()));
            }
            let left = request.leaves_watch(answer.as_ref().ok()?);
            left.map(|(table, path)| shared.members[place].watch(Some(table), path))
        });
        Ok((answer?, watch.map(|number| HandleWatch { client: client.clone(), number })))
    }
}

fn stat(stat: wire::Stat) -> Stat {
    stat.outside(i64::from)
}

fn names(names: Vec<Text>) -> Vec<String> {
    names.into_iter().map(Text::full).collect()
}

fn unexpected<T>() -> T {
    unreachable!("an answer to another request")
}

impl ZooKeeper for Handle {
    type Watch = HandleWatch;

    async fn create(&self, path: &str, data: &[u8], mode: CreateMode) -> Result<String, ZkError> {
        let write = Write::Create { path: Text::new(path), data: Some(Text::from_bytes(data)), mode };
        match self.call(&format!("create {path} ({mode})"), &Request::Write(write))? {
            (Response::Created(path), _) => Ok(path.full()),
            _ => unexpected(),
        }
    }

    async fn delete(&self, path: &str, version: Option<i32>) -> Result<(), ZkError> {
        let write = Write::Delete { path: Text::new(path), version };
        self.call(&format!("delete {path}"), &Request::Write(write)).map(drop)
    }

    async fn set_data(&self, path: &str, data: &[u8], version: Option<i32>) -> Result<Stat, ZkError> {
        let write = Write::SetData { path: Text::new(path), data: Some(Text::from_bytes(data)), version };
        match self.call(&format!("setData {path}"), &Request::Write(write))? {
            (Response::Set(set), _) => Ok(stat(set)),
            _ => unexpected(),
        }
    }

    async fn get_data(&self, path: &str) -> Result<(Vec<u8>, Stat), ZkError> {
        match self.call(&format!("getData {path}"), &Request::GetData { path: Text::new(path), watch: false })? {
            (Response::Data(data, of), _) => Ok((data.map_or(Vec::new(), Text::to_bytes), stat(of))),
            _ => unexpected(),
        }
    }

    async fn watch_data(&self, path: &str) -> Result<(Vec<u8>, Stat, Self::Watch), ZkError> {
        let request = Request::GetData { path: Text::new(path), watch: true };
        match self.call(&format!("getData {path} and watch"), &request)? {
            (Response::Data(data, of), Some(watch)) => Ok((data.map_or(Vec::new(), Text::to_bytes), stat(of), watch)),
            _ => unexpected(),
        }
    }

    async fn exists(&self, path: &str) -> Result<Option<Stat>, ZkError> {
        match self.call(&format!("exists {path}"), &Request::Exists { path: Text::new(path), watch: false })? {
            (Response::Exists(there), _) => Ok(there.map(stat)),
            _ => unexpected(),
        }
    }

    async fn watch_exists(&self, path: &str) -> Result<(Option<Stat>, Self::Watch), ZkError> {
        let request = Request::Exists { path: Text::new(path), watch: true };
        match self.call(&format!("exists {path} and watch"), &request)? {
            (Response::Exists(there), Some(watch)) => Ok((there.map(stat), watch)),
            _ => unexpected(),
        }
    }

    async fn children(&self, path: &str) -> Result<Vec<String>, ZkError> {
        let request = Request::GetChildren { path: Text::new(path), watch: false };
        match self.call(&format!("getChildren {path}"), &request)? {
            (Response::Children(listed), _) => Ok(names(listed)),
            _ => unexpected(),
        }
    }

    async fn watch_children(&self, path: &str) -> Result<(Vec<String>, Self::Watch), ZkError> {
        let request = Request::GetChildren { path: Text::new(path), watch: true };
        match self.call(&format!("getChildren {path} and watch"), &request)? {
            (Response::Children(listed), Some(watch)) => Ok((names(listed), watch)),
            _ => unexpected(),
        }
    }

    async fn multi(&self, ops: Vec<Op>) -> Result<Vec<OpResult>, ZkError> {
        let what = format!("multi of {}", ops.len());
        match self.call(&what, &Request::Multi(ops.into_iter().map(Write::from).collect()))? {
            (Response::Multi(results), _) => Ok(results.into_iter().map(|result| result.outside(stat)).collect()),
            _ => unexpected(),
        }
    }

    async fn sync(&self, _: &str) -> Result<(), ZkError> {
        self.call("sync", &Request::Sync).map(drop)
    }

    async fn add_watch(&self, path: &str, mode: AddWatchMode) -> Result<Self::Watch, ZkError> {
        let answered =
            self.call(&format!("addWatch {path} ({mode:?})"), &Request::AddWatch { path: Text::new(path), mode })?;
        Ok(answered.1.expect("addWatch leaves a watch"))
    }

    async fn remove_watches(&self, path: &str) -> Result<(), ZkError> {
        self.call(&format!("removeWatches {path}"), &Request::RemoveWatches { path: Text::new(path) }).map(drop)
    }

    fn session_id(&self) -> i64 {
        self.client.session()
    }

    fn session_events(&self) -> Self::Watch {
        let listens = || "listens to the connection".into();
        let number = self.client.at_inbox(listens, |member| member.watch(None, Text::new("")));
        HandleWatch { client: self.client.clone(), number }
    }

    async fn close(&self) -> Result<(), ZkError> {
        self.call("close the session", &Request::CloseSession).map(drop)
    }

    async fn connect(&self) -> Result<(), ZkError> {
        self.call("open a session", &Request::OpenSession).map(drop)
    }
}
