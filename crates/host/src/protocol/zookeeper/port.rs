//! A standalone ZooKeeper server, for a real port.

use std::collections::BTreeMap;

use overtake_recipes::{Stat, ZkError};
use overtake_sim::names::{OwnerId, Text, session_number};
use overtake_sim::time::Rng;
use overtake_sim::zookeeper::{Config, Failure, MultiResult, Notification, Request, Response, ZooKeeper, permissions};

use super::access::{Access, Identity, identify, resolve};
use super::reply;
use super::wire::{self, Ask, Connect, Frame, Invalid};
use crate::transport::port::{self, Line, catch_limit};

/// How often containers are deleted that have become empty, in milliseconds.
const SWEEP: i64 = 60_000;

pub struct Server {
    zk: ZooKeeper,
    sessions: BTreeMap<OwnerId, Session>,
    /// The last that was opened.
    last: OwnerId,
    /// When each transaction was made: the tree itself knows no time.
    times: Vec<i64>,
    now: i64,
    swept: i64,
    access: Access,
    rng: Rng,
}

struct Session {
    timeout: i32,
    /// When the client was last heard of.
    heard: i64,
    /// The number of its connection; 0 for none.
    line: u32,
    /// Events that are not sent yet.
    events: Vec<Notification>,
}

#[derive(Default)]
pub struct Connection {
    /// Once it has one.
    session: Option<OwnerId>,
    who: Vec<Identity>,
}

/// What a person or a monitor asks instead of a greeting, in four letters.
fn about(word: &[u8], zxid: u32, connections: usize) -> String {
    let version = "3.8.0-overtake";
    match word {
        b"ruok" => "imok".into(),
        b"envi" => format!("Environment:\nzookeeper.version={version}\n"),
        b"srvr" | b"stat" => {
            format!("Zookeeper version: {version}\nConnections: {connections}\nZxid: {zxid:#x}\nMode: standalone\n")
        }
        other => format!("{} is not simulated; ruok, envi, srvr and stat are.\n", String::from_utf8_lossy(other)),
    }
}

impl Server {
    pub fn new(seed: u64) -> Self {
        let (mut zk, sessions) = (ZooKeeper::new(Config::default()), BTreeMap::new());
        zk.seed_system_nodes();
        Self {
            zk,
            sessions,
            last: 0,
            times: Vec::new(),
            now: 0,
            swept: 0,
            access: Access::default(),
            rng: Rng::new(seed),
        }
    }

    /// Remembers when transactions were made, and has events sent.
    fn tell(&mut self, events: Vec<Notification>) {
        self.times.resize(self.zk.last_zxid() as usize + 1, self.now);
        for event in events {
            if let Some(session) = self.sessions.get_mut(&event.session) {
                session.events.push(event);
            }
        }
    }

    fn expire(&mut self, session: OwnerId) {
        let mut events = Vec::new();
        self.zk.apply_close(session, &mut events);
        self.sessions.remove(&session);
        self.tell(events);
    }

    /// A client comes with its session, or for a new one.
    fn greet(&mut self, line: &mut Line, connect: &Connect) -> Option<OwnerId> {
        if connect.zxid > self.zk.last_zxid().into() {
            // It has seen what this server has not.
            line.socket.is_closed = true;
            return None;
        }
        let mut events = Vec::new();
        let session = if connect.session == 0 {
            loop {
                self.last = self.last.wrapping_add(1);
                if self.last != 0 && !self.sessions.contains_key(&self.last) {
                    break;
                }
            }
            self.zk.apply(self.last, &Request::OpenSession, &mut events);
            Some(self.last)
        } else {
            let known = Some(connect.session as OwnerId).filter(|id| session_number(*id) == connect.session);
            known
                .filter(|id| connect.password == wire::password(*id))
                .filter(|id| self.zk.reconnect(*id, &[], connect.zxid as u32, &mut events).is_ok())
        };
        self.tell(events);
        let timeout = connect.negotiated_timeout();
        let password = wire::password(session.unwrap_or(0));
        line.socket.send(&Connect::answer(timeout, session.map_or(0, session_number), &password));
        match session {
            Some(id) => {
                let (heard, line) = (self.now, line.number);
                self.sessions.insert(id, Session { timeout, heard, line, events: Vec::new() });
            }
            None => line.socket.is_closed = true,
        }
        session
    }

    /// What is about who may do what.
    fn control_access(&mut self, frame: &Frame, who: &mut Vec<Identity>) -> Result<Vec<u8>, i32> {
        let zxid = self.zk.last_zxid().into();
        let node = |path: &Text| self.zk.node(*path).ok_or(reply::code(ZkError::NoNode));
        let (stat, list, version) = match &frame.ask {
            Ask::Auth(scheme, said) => {
                who.push(identify(scheme, said).ok_or(reply::AUTH_FAILED)?);
                return Ok(frame.error(zxid, 0));
            }
            Ask::GetAcl(path) => {
                let stat = node(path)?;
                let (list, version) =
                    self.access.get(*path, who, permissions::READ | permissions::ADMIN).map_err(reply::code)?;
                (stat, Some(list), version)
            }
            Ask::SetAcl(path, list, version) => {
                (node(path)?, None, self.access.set(*path, list, who, *version).map_err(reply::code)?)
            }
            other => unreachable!("{other:?} is served elsewhere"),
        };
        let (mut shown, times) = self.shown(&stat);
        shown.aversion = version;
        Ok(frame.acl_answer(zxid, list.as_deref(), &shown, times))
    }

    /// A Stat as clients see it, and when the node was created and changed.
    fn shown(&self, stat: &wire::Kept) -> (Stat, [i64; 2]) {
        let time = |zxid: u32| self.times.get(zxid as usize).copied().unwrap_or_default();
        (stat.outside(i64::from), [time(stat.czxid), time(stat.mzxid)])
    }

    /// Serves the operations that the tree has no [`Request`] for.
    fn query(&mut self, session: OwnerId, frame: &Frame, who: &[Identity]) -> Vec<u8> {
        let zxid = self.zk.last_zxid().into();
        let watched = |found: bool| found.then_some(Response::Done).ok_or(ZkError::NoWatcher);
        let answer = match &frame.ask {
            Ask::CheckWatches(path, kind) => watched(self.zk.has_watch(session, *path, *kind)),
            Ask::RemoveWatches(path, kind) => watched(self.zk.remove_watches(session, *path, *kind)),
            Ask::GetEphemerals(prefix) => {
                let owned = self.zk.nodes().filter(|(_, stat)| stat.owner == Some(session)).map(|(path, _)| path);
                Ok(Response::Children(owned.filter(|path| path.full().starts_with(prefix)).collect()))
            }
            Ask::MultiRead(reads) => {
                self.access.enter(&mut self.zk, who);
                let read = |request| self.zk.apply(session, request, &mut Vec::new()).result.map_err(|it| it.error);
                let results: Vec<_> = reads.iter().map(read).collect();
                return frame.multi_read_answer(zxid, &results, |stat| self.shown(stat));
            }
            other => unreachable!("{other:?} is served elsewhere"),
        };
        frame.answer(zxid, &answer, |stat| self.shown(stat))
    }

    /// Parses and serves a request. One that is not simulated gets `Unimplemented`, and the session continues.
    fn receive(
        &mut self,
        line: &mut Line,
        session: OwnerId,
        bytes: &[u8],
        who: &mut Vec<Identity>,
    ) -> Result<(), Invalid> {
        let why = match catch_limit(|| Frame::read(bytes).map(|frame| self.serve(line, session, &frame, who))) {
            Ok(Err(Invalid::Unsupported(what))) => what.to_string(),
            Ok(served) => return served,
            Err(limit) => limit,
        };
        // The protocol has no room for a message.
        eprintln!("{why}");
        line.socket.send(&reply::unimplemented(bytes, self.zk.last_zxid().into()));
        Ok(())
    }

    fn serve(&mut self, line: &mut Line, session: OwnerId, frame: &Frame, who: &mut Vec<Identity>) {
        let mut events = Vec::new();
        let request = match &frame.ask {
            Ask::Request(request) => request,
            Ask::CheckWatches(..) | Ask::RemoveWatches(..) | Ask::MultiRead(_) | Ask::GetEphemerals(_) => {
                if line.brings_request() {
                    line.reply(&self.query(session, frame, who));
                }
                return;
            }
            other => {
                let zxid = self.zk.last_zxid().into();
                let answer = match other {
                    Ask::SetWatches(zxid, set) => {
                        self.zk.set_watches(session, set, *zxid as u32, &mut events);
                        self.tell(events);
                        self.send_events(line, session);
                        Ok(frame.error((*zxid).max(self.zk.last_zxid().into()), 0))
                    }
                    Ask::Ping => Ok(frame.error(zxid, 0)),
                    _ => self.control_access(frame, who),
                };
                line.socket.is_closed |= answer == Err(reply::AUTH_FAILED);
                return line.socket.send(&answer.unwrap_or_else(|error| frame.error(zxid, error)));
            }
        };
        if !line.brings_request() {
            return;
        }
        let acls: Result<Vec<_>, _> = frame.acls.iter().map(|acls| resolve(acls, who)).collect();
        let acls = match acls {
            Ok(acls) => acls,
            Err(error) => return line.reply(&frame.error(self.zk.last_zxid().into(), reply::code(error))),
        };
        self.access.enter(&mut self.zk, who);
        let reply = self.zk.apply(session, request, &mut events);
        for (path, acls) in created(&reply.result).into_iter().zip(acls) {
            self.access.created(path, acls);
        }
        let mut answer = match reply.result {
            Err(failure) if !failure.members.is_empty() => Ok(Response::Refused(failure.members)),
            other => other.map_err(|failure| failure.error),
        };
        if let Ok(answer) = &mut answer {
            answer.reorder_children(self.rng.below(4) as u8);
        }
        self.tell(events);
        self.send_events(line, session);
        line.reply(&frame.answer(reply.zxid.into(), &answer, |stat| self.shown(stat)));
        if matches!(request, Request::CloseSession) || answer == Err(ZkError::SessionExpired) {
            self.sessions.remove(&session);
            line.socket.is_closed = true;
        }
    }

    fn send_events(&mut self, line: &mut Line, session: OwnerId) -> bool {
        let Some(session) = self.sessions.get_mut(&session) else { return false };
        let events = std::mem::take(&mut session.events);
        for event in &events {
            line.socket.send(&reply::event(event.kind, &event.path.full()));
        }
        !events.is_empty()
    }
}

/// The paths of the nodes that a request has created, in its order.
fn created(answer: &Result<Response, Failure>) -> Vec<Text> {
    match answer {
        Ok(Response::Created(path) | Response::Created2(path, _)) => vec![*path],
        Ok(Response::Multi(results)) => {
            let paths =
                results.iter().filter_map(|it| if let MultiResult::Created(path) = it { Some(*path) } else { None });
            paths.collect()
        }
        _ => Vec::new(),
    }
}

impl port::Server for Server {
    type Connection = Connection;

    fn open(&mut self, line: &Line) -> Connection {
        Connection { session: None, who: vec![("ip".into(), line.from.ip().to_string())] }
    }

    fn work(&mut self, line: &mut Line, connection: &mut Connection) -> bool {
        let mut moved = false;
        loop {
            if let Some(session) = &connection.session {
                // Another connection may have taken it over, and it may have expired.
                if self.sessions.get(session).is_none_or(|session| session.line != line.number) {
                    line.socket.is_closed = true;
                    return moved;
                }
                moved |= self.send_events(line, *session);
            } else if let Some(word) =
                line.socket.input.first_chunk::<4>().filter(|word| word.is_ascii() && word[0] != 0)
            {
                line.socket.send(about(word, self.zk.last_zxid(), self.sessions.len()).as_bytes());
                line.socket.is_closed = true;
                return true;
            }
            let frame = match wire::next_frame(&mut line.socket.input) {
                Ok(Some(frame)) => frame,
                Ok(None) => return moved,
                Err(_) => {
                    line.socket.is_closed = true;
                    return moved;
                }
            };
            moved = true;
            let taken = match connection.session {
                None => Connect::read(&frame).map(|connect| connection.session = self.greet(line, &connect)),
                Some(session) => {
                    self.sessions.get_mut(&session).expect("it is there").heard = self.now;
                    self.receive(line, session, &frame, &mut connection.who)
                }
            };
            line.socket.is_closed |= taken.is_err();
            if line.socket.is_closed {
                return moved;
            }
        }
    }

    fn close(&mut self, line: &Line, connection: &Connection) {
        if let Some((id, session)) = connection.session.and_then(|id| Some((id, self.sessions.get_mut(&id)?)))
            && session.line == line.number
        {
            session.line = 0;
            session.events.clear();
            self.zk.disconnect(id);
        }
    }

    fn set_time(&mut self, now: i64) {
        self.now = now;
        let is_over = |session: &Session| now - session.heard > session.timeout.into();
        let over: Vec<OwnerId> = self.sessions.iter().filter(|(_, it)| is_over(it)).map(|(id, _)| *id).collect();
        over.into_iter().for_each(|session| self.expire(session));
        if now - self.swept >= SWEEP {
            self.swept = now;
            let mut events = Vec::new();
            for path in self.zk.sweepable() {
                self.zk.sweep_container(path, &mut events);
            }
            self.tell(events);
        }
    }

    const FAULTS: &[&str] = &["expire session", "expire session ID"];

    fn inject(&mut self, fault: &[&str]) -> Option<String> {
        let wanted = match fault {
            ["expire", "session"] => None,
            ["expire", "session", id] => Some(match id.strip_prefix("0x") {
                Some(digits) => i64::from_str_radix(digits, 16).ok()?,
                None => id.parse().ok()?,
            }),
            _ => return None,
        };
        let is_meant = |id: &OwnerId| wanted.is_none_or(|wanted| wanted == session_number(*id));
        let meant: Vec<OwnerId> = self.sessions.keys().copied().filter(is_meant).collect();
        meant.iter().for_each(|session| self.expire(*session));
        Some(format!("{} expired", meant.len()))
    }
}
