//! Answers the frames of the one process that runs.

use std::ffi::OsStr;
use std::os::fd::{AsFd, OwnedFd};
use std::os::unix::ffi::OsStrExt;
use std::path::Path;

use overtake_platform::Refusal;
use rustix::process::{PidfdFlags, pidfd_open};

use super::channel::{Channel, Received};
use super::patience::Patience;
use super::start::{Lineage, seed_of};
use super::{Instance, Process, Progress, State, Stop, executable, process_id, provenance, refusals};
use crate::bounds::MAX_TURN_BYTES;
use crate::turn::{Event, Reaction, Rest, Turn};
use crate::wire::{Frame, HAS_CONNECTED, IS_CONFINED, Life, NEVER, Obstacle, Tag};

impl Instance {
    /// Runs one process until it stops.
    pub(super) fn run(
        &mut self,
        at: usize,
        turn: &Turn,
        reaction: &mut Reaction,
        patience: &mut Patience,
    ) -> Result<Stop, Refusal> {
        // Another process has killed it, perhaps in the middle of its greeting.
        if self.progress.table.get(self.processes[at].entry).life != Life::Running {
            return Ok(Stop::Exited);
        }
        if self.processes[at].state.is_idle {
            self.resume(at, turn);
        }
        let (mut sent, mut printed) = (0, 0);
        loop {
            self.limits.check(self.processes.iter().map(|process| process.id))?;
            let Process { id, channel, state, .. } = &mut self.processes[at];
            let is_forking = self.unwelcomed.as_ref().is_some_and(|it| it.is_forked);
            patience.check(*id).map_err(|refusal| if is_forking { refusals::fork_hangs() } else { refusal })?;
            let (Frame { tag, words, bytes }, descriptor) = match channel.receive() {
                Received::Frame(frame, descriptor) => (frame, descriptor),
                Received::Nothing => continue,
                Received::Closed => return Ok(Stop::Exited),
            };
            match tag {
                Tag::Idle => {
                    (state.is_idle, state.deadline) = (true, Some(words[0]).filter(|it| *it != NEVER));
                    self.progress.has_connected |= words[2] != 0;
                    let has_run = words[1] != 0;
                    return Ok(if words[2] != 0 { Stop::Paused(Rest::Started) } else { Stop::Idle { has_run } });
                }
                Tag::Imported => {
                    (state.is_idle, state.deadline) = (true, None);
                    return Ok(Stop::Paused(Rest::Imported { has_chosen: words[0] != 0 }));
                }
                Tag::Hello => {
                    reaction.events.extend(std::mem::take(&mut state.connections).into_values().map(Event::Close));
                    self.welcome(at);
                    let state = &mut self.processes[at].state;
                    if state.awaited_greetings > 0 {
                        state.awaited_greetings -= 1;
                        if state.awaited_greetings == 0 {
                            state.is_idle = true;
                            return Ok(Stop::Spawned);
                        }
                    }
                    self.resume(at, turn);
                }
                Tag::Open => {
                    let (host, port) = (String::from_utf8_lossy(&bytes), words[1] as u16);
                    self.progress.note_host(&host, port)?;
                    reaction.hosts.push((if host.is_empty() { "localhost".into() } else { host.into() }, port));
                    state.connections.insert(words[0], self.progress.connections);
                    reaction.events.push(Event::Open(self.progress.connections, port));
                    self.progress.connections += 1;
                }
                Tag::Data => {
                    sent += bytes.len();
                    if sent > MAX_TURN_BYTES.get() {
                        let evidence =
                            format!("the client has sent {} MiB without waiting", MAX_TURN_BYTES.get() >> 20);
                        return Err(refusals::never_yields(evidence));
                    }
                    if let Some(id) = state.connections.get(&words[0]) {
                        *self.progress.sent.entry(*id).or_default() += bytes.len();
                    }
                    match (state.connections.get(&words[0]), reaction.events.last_mut()) {
                        (Some(id), Some(Event::Data(last, earlier))) if id == last => earlier.extend(bytes),
                        (id, _) => reaction.events.extend(id.map(|id| Event::Data(*id, bytes))),
                    }
                }
                Tag::Origin => reaction.origins.extend(state.connections.get(&words[0]).map(|id| {
                    let end = self.progress.sent.get(id).unwrap_or(&0) + words[1] as usize;
                    (*id, end, String::from_utf8_lossy(&bytes).replace(char::is_control, " "))
                })),
                Tag::Close => reaction.events.extend(state.connections.remove(&words[0]).map(Event::Close)),
                Tag::Output => {
                    // The checker keeps the directives among it, so it counts as the client's memory.
                    printed += bytes.len();
                    let limit = self.limits.memory.min(MAX_TURN_BYTES.get());
                    if printed > limit {
                        return Err(refusals::too_much_output(limit));
                    }
                    self.progress.lines.push(words[0] != 0, &bytes, reaction);
                }
                Tag::Path => self.progress.paths.note(words[0], bytes),
                Tag::File if self.progress.is_client => provenance::note(words[0], [words[1], words[2]]),
                Tag::File => {}
                Tag::Change => crate::rehearsals::note_change(),
                Tag::Exec => {
                    let path = Path::new(OsStr::from_bytes(&bytes));
                    let own = Path::new("/proc").join(id.to_string());
                    let path = path.strip_prefix("/proc/self").map_or(path.into(), |rest| own.join(rest));
                    executable::inspect(&path, &own.join("cwd"))?;
                    state.alarm = [words[0], words[1]];
                    channel.send(&Frame::new(Tag::Exec, []), None);
                }
                Tag::Forked => self
                    .adopt(at, words[0], words[1] != 0, descriptor)
                    .map_err(|error| refusals::system("follow a fork", &error))?,
                Tag::Processes => {
                    let table = self.progress.table.answer([words[0], words[1], words[2], words[3]]);
                    channel.send(&Frame::new(Tag::Processes, []).with_bytes(table), None);
                }
                Tag::SkippedFinalisers => reaction.has_skipped_finalisers = true,
                Tag::Bindings => self.progress.bindings = bytes,
                Tag::Refused => {
                    let obstacle = Obstacle::from_word(words[0]).expect("both sides are built together");
                    let subject = String::from_utf8_lossy(&bytes);
                    return Err(refusals::obstacle(obstacle, &subject, words[1] as u16, self.progress.source));
                }
                Tag::Welcome | Tag::Resume | Tag::Copy | Tag::Copied => {
                    return Err(Refusal::internal(format!("a client sent the frame {tag:?}")));
                }
            }
        }
    }

    fn welcome(&mut self, at: usize) {
        let (Process { entry, channel, state, .. }, progress) = (&self.processes[at], &mut self.progress);
        let Lineage { launch, is_confined, streams: [device, stdout, stderr], .. } = &*self.lineage;
        progress.greetings += 1;
        let (seed, first_seed) = (seed_of(launch.seed, progress.greetings), seed_of(launch.seed, 1));
        let flags = (u64::from(progress.has_connected) * HAS_CONNECTED) | (u64::from(*is_confined) * IS_CONFINED);
        let (id, [alarm, interval]) = (progress.table.get(*entry).id.into(), state.alarm);
        let words = [seed, launch.wall_clock, flags, *device, *stdout, *stderr, id, first_seed, alarm, interval];
        let ports: Vec<_> = launch.ports.iter().flat_map(|port| port.to_le_bytes()).collect();
        let first = self.unwelcomed.take();
        channel.send(&Frame::new(Tag::Welcome, words).with_bytes(ports), first.as_ref().map(|it| it.lifeline.as_fd()));
    }

    fn resume(&self, at: usize, turn: &Turn) {
        let [is_newest_first, may_skip_finalisers, is_speculative] =
            [turn.is_newest_first, turn.may_skip_finalisers, self.limits.is_speculative()].map(u64::from);
        let [has_identity, seed, wall_clock] =
            self.progress.identity.map_or([0; 3], |it| [1, seed_of(it.seed, 1), it.wall_clock]);
        let (now, namespace) = (turn.now, self.namespace);
        let words =
            [now, is_newest_first, namespace, may_skip_finalisers, is_speculative, has_identity, seed, wall_clock];
        let frame = Frame::new(Tag::Resume, words);
        self.processes[at].channel.send(&frame.with_bytes(&self.progress.bindings[..]), None);
    }

    fn adopt(&mut self, parent: usize, id: u64, is_awaited: bool, channel: Option<OwnedFd>) -> std::io::Result<()> {
        let (id, channel) = process_id(id).zip(channel).ok_or(std::io::ErrorKind::InvalidData)?;
        let (exit, channel) = (Some(pidfd_open(id, PidfdFlags::empty())?), Channel::new(channel)?);
        let (parent, table) = (&self.processes[parent], &mut self.progress.table);
        let entry = table.fork(parent.entry, id);
        parent.channel.send(&Frame::new(Tag::Forked, [table.get(entry).id.into()]), None);
        let state = State { awaited_greetings: if is_awaited { 2 } else { 0 }, ..State::default() };
        self.processes.push(Process { id, entry, channel, exit, state });
        Ok(())
    }
}

impl Progress {
    /// Every host name leads to the same servers. That is wrong if two names stand for independent ones.
    fn note_host(&mut self, host: &str, port: u16) -> Result<(), Refusal> {
        if host.is_empty() {
            return Ok(());
        }
        let first = self.hosts.entry(port).or_insert_with(|| host.into());
        match refusals::server_at(port).filter(|(entry, _)| first != host && entry.endpoint().instances.is_some()) {
            Some((entry, _)) => Err(refusals::two_hosts([first, host], port, entry, self.source)),
            None => Ok(()),
        }
    }
}
