//! Serving requests.

use overtake_recipes::ZkError;

use super::protocol::{Failure, MultiResult, Notification, Reply, Request, Response, Write};
use super::watches::{Mode, Table, WatcherType};
use super::{Effects, ZooKeeper, order, permissions};
use crate::names::{OwnerId, Text};

impl ZooKeeper {
    /// Serves one request of the session atomically, and pushes the resulting events to `out`. Those for the session's
    /// own connection precede the reply.
    ///
    /// A request of a closing or ended session fails with `SessionExpired` and has no effect. If the session is alive
    /// but disconnected, the request arrived before the connection broke, so it takes effect but cannot set a watch.
    ///
    /// # Panics
    /// On [`Request::OpenSession`] for a session that already exists.
    pub fn apply(&mut self, session: OwnerId, request: &Request, out: &mut Vec<Notification>) -> Reply {
        Effects::send_to(out, |out| self.execute(session, request, out))
    }

    /// Like [`apply`](Self::apply), with all side effects.
    pub(super) fn execute(&mut self, session: OwnerId, request: &Request, out: &mut Effects) -> Reply {
        let result = if *request == Request::OpenSession {
            self.open_session(session);
            Ok(Response::Opened(session))
        } else if self.is_alive(session) {
            self.serve(session, request, out)
        } else {
            Err(single(ZkError::SessionExpired))
        };
        Reply { zxid: self.last_zxid, result }
    }

    /// Like [`apply`](Self::apply), for a faulty server that has not noticed the session's end (ZOOKEEPER-1208).
    pub fn apply_unchecked(&mut self, session: OwnerId, request: &Request, out: &mut Vec<Notification>) -> Reply {
        Effects::send_to(out, |out| self.execute_unchecked(session, request, out))
    }

    /// Like [`apply_unchecked`](Self::apply_unchecked), with all side effects.
    pub(super) fn execute_unchecked(&mut self, session: OwnerId, request: &Request, out: &mut Effects) -> Reply {
        let result = self.serve(session, request, out);
        Reply { zxid: self.last_zxid, result }
    }

    /// The reply to a write of a session that has moved to another server. A Java client never receives it.
    pub fn moved(&self) -> Reply {
        Reply { zxid: self.last_zxid, result: Err(single(ZkError::SessionMoved)) }
    }

    fn serve(&mut self, session: OwnerId, request: &Request, out: &mut Effects) -> Result<Response, Failure> {
        match request {
            Request::Write(write) => {
                // A write that fails costs a zxid too.
                let zxid = self.next_zxid();
                self.write(session, write, zxid, &mut Vec::new(), out)
                    .map(|result| match result {
                        MultiResult::Created(path) => Response::Created(path),
                        MultiResult::Set(stat) => Response::Set(stat),
                        MultiResult::Done => Response::Done,
                    })
                    .map_err(single)
            }
            Request::Create2(write) => match self.serve(session, &Request::Write(*write), out)? {
                Response::Created(path) => {
                    let at = self.find(path).expect("it was created");
                    Ok(Response::Created2(path, self.nodes[at].stat()))
                }
                other => Ok(other),
            },
            Request::Multi(writes) => self.multi(session, writes, out),
            Request::CloseSession => {
                self.close(session, &mut out.sent);
                Ok(Response::Done)
            }
            Request::OpenSession => unreachable!("served before the session is looked up"),
            _ => self.read(session, request).map_err(single),
        }
    }

    /// Applies all writes or none, and uses one zxid in either case.
    fn multi(&mut self, session: OwnerId, writes: &[Write], out: &mut Effects) -> Result<Response, Failure> {
        let zxid = self.next_zxid();
        let (nodes, watches, events) = (self.nodes.clone(), self.watches.clone(), out.sent.len());
        let mut wrapped = Vec::new();
        let mut results = Vec::with_capacity(writes.len());
        for write in writes {
            match self.write(session, write, zxid, &mut wrapped, out) {
                Ok(result) => results.push(result),
                Err(error) => {
                    (self.nodes, self.watches) = (nodes, watches);
                    out.sent.truncate(events);
                    let mut members = vec![None; results.len()];
                    members.push(Some(error));
                    members.resize(writes.len(), Some(ZkError::RuntimeInconsistency));
                    return Err(Failure { error, members });
                }
            }
        }
        Ok(Response::Multi(results))
    }

    /// Requests that take no zxid.
    fn read(&mut self, session: OwnerId, request: &Request) -> Result<Response, ZkError> {
        match *request {
            Request::Exists { path, watch } => {
                let stat = self.node(order::looked_up(path));
                if stat.is_none() && order::has_nul(path) {
                    return Err(ZkError::BadArguments);
                }
                // `exists` sets its watch on a missing node too.
                if watch {
                    self.watch(session, path, Table::Data, Mode::OneShot);
                }
                Ok(Response::Exists(stat))
            }
            Request::GetData { path, watch } => {
                let at = self.readable(path)?;
                if watch {
                    self.watch(session, path, Table::Data, Mode::OneShot);
                }
                let node = &self.nodes[at];
                Ok(Response::Data(node.data, node.stat()))
            }
            Request::GetChildren { path, watch } => {
                let at = self.readable(path)?;
                if watch {
                    self.watch(session, path, Table::Child, Mode::OneShot);
                }
                Ok(Response::Children(order::deal(&self.sorted_children(at))))
            }
            Request::GetChildren2 { path, watch } => match self.read(session, &Request::GetChildren { path, watch })? {
                Response::Children(names) => Ok(Response::Children2(names, self.nodes[self.readable(path)?].stat())),
                other => Ok(other),
            },
            Request::AddWatch { path, mode } => {
                self.add_watch(session, path, mode);
                Ok(Response::Done)
            }
            Request::RemoveWatches { path } => {
                if self.remove_watches(session, path, WatcherType::Any) {
                    Ok(Response::Done)
                } else {
                    Err(ZkError::NoWatcher)
                }
            }
            // With one server there is nothing to wait for.
            _ => Ok(Response::Done),
        }
    }

    fn readable(&self, path: Text) -> Result<usize, ZkError> {
        let at = self.find(order::looked_up(path)).ok_or(ZkError::NoNode)?;
        if self.nodes[at].allows(permissions::READ) { Ok(at) } else { Err(ZkError::NoAuth) }
    }
}

/// The failure of a request other than a multi.
fn single(error: ZkError) -> Failure {
    Failure { error, members: Vec::new() }
}
