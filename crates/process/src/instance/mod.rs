//! One running client: the process that the checker started, and its descendants. One of them runs at a time.

mod channel;
mod child;
mod conversation;
mod executable;
mod fork;
mod gauge;
mod hooks;
mod inherited_locks;
pub mod paths;
mod patience;
mod probe;
pub mod provenance;
pub mod refusals;
mod start;
mod table;

use std::collections::BTreeMap;
use std::os::fd::{AsFd, OwnedFd};
use std::sync::{Arc, PoisonError};

use overtake_platform::Refusal;
use overtake_platform::advice::Source;
use overtake_sim::runner::Allowance;
use rustix::event::{PollFd, PollFlags, poll};
use rustix::process::Pid;

use self::channel::{Channel, Received};
use self::child::Child;
pub use self::child::reap_dying;
use self::gauge::Gauge;
use self::paths::Paths;
pub use self::patience::Limits;
use self::patience::Patience;
pub use self::start::Launch;
use self::start::{Lineage, Started, Unwelcomed};
use self::table::Table;
use crate::output::Lines;
use crate::turn::{ConnectionId, Event, Identity, Reaction, Rest, Turn};
use crate::wire::{Frame, Tag};
use crate::{Command, Role};

struct Process {
    id: Pid,
    /// Its index in the table.
    entry: usize,
    channel: Channel,
    /// Becomes readable when a descendant has exited. The first process has none.
    exit: Option<OwnedFd>,
    state: State,
}

#[derive(Clone, Default)]
struct State {
    /// It waits for `Resume`. A new process waits for `Welcome` instead.
    is_idle: bool,
    deadline: Option<u64>,
    /// The deadline and the interval of the alarm that its next program inherits.
    alarm: [u64; 2],
    /// How often it will greet before its parent goes on: after the fork of `posix_spawn`, and after the `exec`.
    awaited_greetings: u8,
    /// Its open connections, by its own numbers for them.
    connections: BTreeMap<u64, ConnectionId>,
}

/// What a copy inherits.
#[derive(Clone, Default)]
struct Progress {
    lines: Lines,
    paths: Paths,
    table: Table,
    /// The addresses that the client has bound, as the library has encoded them.
    bindings: Vec<u8>,
    /// The first host name under which it has reached each port.
    hosts: BTreeMap<u16, String>,
    /// How many bytes it has sent on each connection.
    sent: BTreeMap<ConnectionId, usize>,
    greetings: u64,
    /// Set once it has replaced that of the launch.
    identity: Option<Identity>,
    connections: ConnectionId,
    has_connected: bool,
    cannot_be_copied: bool,
    /// It is no setup or check, whose files count as the user's.
    is_client: bool,
    source: Source,
}

pub struct Instance {
    child: Child,
    /// How the child has ended. The client goes on until its descendants have ended too.
    status: Option<Result<(), String>>,
    /// The oldest comes first.
    processes: Vec<Process>,
    progress: Progress,
    /// Keeps the client's sockets apart from those of every other run.
    namespace: u64,
    lineage: Arc<Lineage>,
    unwelcomed: Option<Unwelcomed>,
    /// `None` for a copy that has not been measured yet.
    memory: Option<Gauge>,
    limits: Limits,
}

/// How one process has ended its part of a turn.
enum Stop {
    Idle {
        has_run: bool,
    },
    /// It has stopped only to be copied.
    Paused(Rest),
    /// It has executed a program, and its parent goes on first.
    Spawned,
    Exited,
}

fn process_id(word: u64) -> Option<Pid> {
    Pid::from_raw(i32::try_from(word).ok()?)
}

impl Instance {
    pub fn start(command: &Command, launch: &Launch) -> Result<Self, Refusal> {
        let Started { child, channel, lineage, unwelcomed } = start::start(command, launch)?;
        let namespace = channel.inode().map_err(|error| refusals::system("start a client", &error))?;
        let processes = vec![Process { id: child.id(), entry: 0, channel, exit: None, state: State::default() }];
        let table = Table::new(child.id(), start::seed_of(launch.seed, 1));
        let (is_client, source) = (command.role == Role::Client, command.source);
        Ok(Self {
            child,
            processes,
            progress: Progress { table, is_client, source, ..Progress::default() },
            namespace,
            lineage: lineage.into(),
            unwelcomed: Some(unwelcomed),
            limits: Limits::new(Allowance::default(), command.memory),
            memory: Some(Gauge::default()),
            status: None,
        })
    }

    /// The same client under the limits of the check that runs it now.
    pub fn within(self, limits: Limits) -> Self {
        Self { limits: limits.after(&self.limits), ..self }
    }

    pub fn paths(&self) -> &Paths {
        &self.progress.paths
    }

    /// The bytes that the client occupies. Measuring that takes as long as several turns, so the value may be old.
    pub fn memory(&mut self) -> usize {
        let measure = || self.processes.iter().map(|process| child::memory(process.id)).sum();
        let of_new_copy = || self.lineage.new_copies.lock().unwrap_or_else(PoisonError::into_inner).read(measure);
        self.memory.get_or_insert_with(|| Gauge::estimating(of_new_copy())).read(measure)
    }

    /// An independent client in the same state; `None` if it has several processes, or state that cannot be copied.
    pub fn copy(&mut self) -> Option<Self> {
        let ([original], None) = (&self.processes[..], &self.status) else { return None };
        if !original.state.is_idle || std::mem::replace(&mut self.progress.cannot_be_copied, true) {
            return None;
        }
        let reply = |channel: &Channel| loop {
            match channel.receive() {
                Received::Frame(frame, _) => return Some(frame.words[0]).filter(|word| *word != 0),
                Received::Nothing => {}
                Received::Closed => return None,
            }
        };
        let (channel, far_end) = Channel::pair().ok()?;
        let namespace = channel.inode().ok()?;
        original.channel.send(&Frame::new(Tag::Copy, [namespace]), Some(far_end.as_fd()));
        drop(far_end);
        let child = Child::adopt(process_id(reply(&original.channel)?)?);
        if reply(&channel).is_none() {
            // The copy may still hold the original's sockets.
            drop(child);
            child::reap_dying();
            return None;
        }
        self.progress.cannot_be_copied = false;
        let processes = vec![Process { id: child.id(), entry: 0, channel, exit: None, state: original.state.clone() }];
        let mut progress = self.progress.clone();
        progress.table.replace_first(child.id());
        Some(Self {
            child,
            processes,
            progress,
            namespace,
            lineage: self.lineage.clone(),
            unwelcomed: None,
            limits: self.limits.clone(),
            memory: None,
            status: None,
        })
    }

    /// Runs the processes in turn until all are idle.
    pub fn take_turn(&mut self, turn: &Turn) -> Result<Reaction, Refusal> {
        self.progress.paths.begin_turn();
        self.progress.identity = turn.identity.or(self.progress.identity);
        turn.events.iter().for_each(|event| self.deliver(event));
        let mut reaction = Reaction::new();
        let (mut patience, mut at, mut settled) = (Patience::new(), 0, 0);
        while settled < self.processes.len() {
            at %= self.processes.len();
            match self.run(at, turn, &mut reaction, &mut patience)? {
                Stop::Idle { has_run } => (at, settled) = (at + 1, if has_run { 1 } else { settled + 1 }),
                Stop::Paused(rest) => {
                    // What has prevented a copy at an earlier pause may be gone.
                    self.progress.cannot_be_copied = false;
                    return Ok(Reaction { rest, ..reaction });
                }
                Stop::Spawned => (at, settled) = (at + 1, 0),
                Stop::Exited => {
                    let Process { entry, exit, state, .. } = self.processes.remove(at);
                    self.progress.table.exit(entry);
                    reaction.events.extend(state.connections.into_values().map(Event::Close));
                    // Its other descriptors may close after its channel.
                    match exit {
                        Some(exit) => while poll(&mut [PollFd::new(&exit, PollFlags::IN)], None).is_err() {},
                        None => self.status = Some(self.child.wait()),
                    }
                    settled = 0;
                }
            }
        }
        if let (Some(status), []) = (&self.status, &self.processes[..]) {
            if let Some(unwelcomed) = &self.unwelcomed {
                if unwelcomed.is_forked {
                    return Err(refusals::not_preloaded("could not be loaded", &unwelcomed.errors()));
                }
                self.progress.lines.push(true, &unwelcomed.errors(), &mut reaction);
            }
            self.progress.lines.finish(&mut reaction);
            return Ok(Reaction { rest: Rest::Exited(status.clone()), ..reaction });
        }
        let deadline = self.processes.iter().filter_map(|process| process.state.deadline).min();
        Ok(Reaction { rest: Rest::Idle(deadline), ..reaction })
    }

    fn deliver(&self, event: &Event) {
        let (Event::Open(id, _) | Event::Data(id, _) | Event::Close(id)) = event;
        for process in &self.processes {
            let Some((number, _)) = process.state.connections.iter().find(|(_, open)| *open == id) else { continue };
            let frame = match event {
                Event::Data(_, bytes) => Frame::new(Tag::Data, [*number]).with_bytes(&bytes[..]),
                _ => Frame::new(Tag::Close, [*number]),
            };
            process.channel.send(&frame, None);
        }
    }
}
