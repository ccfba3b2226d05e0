//! The step in which time passes: from a state without urgent steps, through idle instants, to the next busy one.

use overtake_base::sort::Sort;
use smallvec::SmallVec;

use super::idle::{Instant, Poll, Round};
use super::scene::world_time;
use super::selection::lower;
use super::{ClientClock, Phase, START, Scene, Selection, Snapshot, Sparse};
use crate::bounds::{
    DEFAULT_WORK, INSTANTS_PER_OBSERVATION, MAX_BOUNDED_IDLE, MAX_IDLE, MAX_PROBES, MIN_PROBE_SPACING,
};
use crate::world::state::Row;
use crate::world::{Fault, World};

/// The result of the step.
#[derive(Debug)]
pub(in crate::world) struct Advance {
    pub to: Snapshot,
    /// For each client, the last request that it has repeated meanwhile, and in how many instants it sent one.
    pub(super) polls: SmallVec<[(Option<Poll>, u32); 4]>,
}

/// Why an instant comes next. At equal times the first cause wins.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Cause {
    /// A free wait reaches its bound, or the selection names the instant.
    Bound,
    /// Something expires at a server.
    Expiry,
    /// A timer fires, or a blocking command times out. Only such an instant can be idle.
    WakeUp,
}

/// The free waits that are in progress.
#[derive(Clone, Copy, Default)]
struct Waits {
    /// A pause, a blocking call, or a wait with a stated bound.
    is_bounded: bool,
    /// Work or a late start without one.
    is_unbounded: bool,
    /// When the oldest such work began.
    unbounded_work: Option<u64>,
}

impl Scene<'_> {
    /// Lets time pass. `None` if nothing would ever happen, or if the selection does not allow it.
    ///
    /// `is_lagging`: replication is pending. `may_pause`: the budget allows another pause.
    pub fn advance(&self, is_lagging: bool, may_pause: bool) -> Option<Advance> {
        let (world, selection, waits) = (self.world, self.selection, self.waits());
        let instant = self.clock.now - self.clock.ticked.0;
        let fresh = self.slots().filter(|slot| self.work_since(*slot) >= Some(instant)).count();
        let long_waits = self.clock.long_waits.saturating_add(fresh as u8 + u8::from(is_lagging));
        if long_waits > selection.long_waits {
            world.cuts_mut().long_waits = true;
            return None;
        }
        let has_late_start = self.clock.has_late_start || self.slots().any(|slot| self.phase(slot) == Phase::Unstarted);
        if self.clock.has_paused && !selection.waits_beside_pauses && (long_waits > 0 || has_late_start) {
            return None;
        }
        if waits.is_unbounded && self.clock.idle >= selection.wait_idle && !self.follows_trace() {
            return None;
        }
        if !has_late_start {
            self.expiries().for_each(|time| world.cuts_mut().note_deadline(time));
        }
        let mut advance = Advance { to: self.snapshot(), polls: SmallVec::from_elem((None, 0), self.clients.len()) };
        (advance.to.clock.long_waits, advance.to.clock.has_late_start) = (long_waits, has_late_start);
        if self.clock.is_opening {
            // No step has noted the sessions that clients have used at their start.
            let clocks = self.clients.iter().zip(&mut advance.to.clock.clients);
            clocks.for_each(|(client, clock)| world.note_sessions(client, clock));
        }
        let has_advanced = self.fast_forward(&mut advance, waits, may_pause);
        for (client, clock) in advance.to.clients.iter().zip(&advance.to.clock.clients) {
            world.automaton.note_time(client.node, advance.to.clock.now - clock.origin);
        }
        has_advanced?;
        let clock = &mut advance.to.clock;
        (clock.is_opening, clock.is_quiet, clock.ticked) = (false, true, Sparse(0));
        clock.set_running(None);
        if self.horizon().is_some_and(|horizon| clock.now > horizon) && !clock.is_stalled && !self.follows_trace() {
            world.cuts_mut().cut_at(selection.bounds.horizon?);
            return None;
        }
        world.cuts_mut().has_selected |= waits.is_bounded || waits.is_unbounded || is_lagging;
        advance.to.scene(world, selection).note_work();
        Some(advance)
    }

    fn fast_forward(&self, advance: &mut Advance, waits: Waits, may_pause: bool) -> Option<()> {
        let (world, selection) = (self.world, self.selection);
        let is_overtime = !self.follows_trace()
            && waits.unbounded_work.is_some_and(|since| self.clock.now >= since + DEFAULT_WORK.get());
        let (mut next_test, mut before_last) = (selection.stall_threshold, None);
        loop {
            let scene = advance.to.scene(world, selection);
            let Some((time, cause)) = scene.next_instant(waits) else {
                // The step ends before the timers of its last instant fire, because a replay stops there too.
                drop(scene);
                *advance = before_last.filter(|_| !is_overtime)?;
                return Some(());
            };
            if is_overtime && cause == Cause::Expiry {
                return None;
            }
            // A run that the search cannot afford to follow is not at rest.
            if world.automaton.observed() > selection.max_observed {
                world.cuts_mut().cut_at(time);
                return None;
            }
            let are_workers_idle = scene.idle_deadline() == Some(time) && scene.clock.openings.0.is_empty();
            let is_warming_up = scene.is_warming_up();
            drop(scene);
            advance.to.clock.now = time;
            advance.to.services.stores.set_time(START + time as i64);
            if are_workers_idle && is_warming_up {
                let openings = advance.to.scene(world, selection).find_openings();
                advance.to.clock.openings.0 = openings;
            }
            advance.to.clock.is_stalled = are_workers_idle && !is_warming_up;
            let mut after = advance.to.clone();
            let instant = (cause == Cause::WakeUp).then(|| world.run_instant(selection, &mut after));
            let Some(Instant::Idle(rounds)) = instant else { return Some(()) };
            // Each client's first poll after a change is explored like a busy instant, and so is its first heartbeat
            // if it can be paused just before it.
            let is_first = |(round, client): (&Round, &ClientClock)| match round.poll {
                Some(_) => !client.has_polled,
                None => round.has_woken && may_pause && !client.has_woken,
            };
            // The shortest pause that outlasts a lease begins just before its tightest renewal.
            let is_tightest = may_pause && {
                let (before, after) = (advance.to.scene(world, selection), after.scene(world, selection));
                self.slots().any(|slot| before.tighter_renewal(&after, slot).is_some())
            };
            if is_tightest || rounds.iter().zip(&after.clock.clients).any(is_first) {
                return Some(());
            }
            // A wait, too, ends before the timers of its last instant.
            let is_last = waits.is_unbounded && advance.to.clock.idle + 1 >= selection.wait_idle;
            if is_last && !advance.to.scene(world, selection).follows_trace() {
                advance.to.clock.idle += 1;
                let mut cuts = world.cuts_mut();
                cuts.wait_idle = true;
                waits.unbounded_work.into_iter().for_each(|since| lower(&mut cuts.capped_work, time - since));
                return (!is_overtime).then_some(());
            }
            before_last = Some(Advance { to: std::mem::replace(&mut advance.to, after), polls: advance.polls.clone() });
            for (slot, round) in rounds.into_iter().enumerate().filter(|(_, round)| round.poll.is_some()) {
                advance.polls[slot] = (round.poll, advance.polls[slot].1 + 1);
                world.cuts_mut().note_wake_up(time - self.origin(slot));
            }
            advance.to.clock.idle += 1;
            let idle = advance.to.clock.idle;
            world.automaton.charge(idle.is_multiple_of(INSTANTS_PER_OBSERVATION.get()).into());
            if idle >= MAX_BOUNDED_IDLE.get() {
                world.cuts_mut().cut_at(time);
                return None;
            }
            let scene = advance.to.scene(world, selection);
            if scene.follows_trace() {
                continue;
            }
            if waits.is_bounded || waits.is_unbounded || scene.is_before_stated_instant() {
                continue;
            }
            if idle >= next_test && !self.has_deadline_within_reach(time, idle) {
                next_test = 2 * idle;
                if scene.has_stalled(self.pace(time, idle)) {
                    lower(&mut world.cuts_mut().stalled, time);
                    drop(scene);
                    advance.to.clock.is_stalled = true;
                    return Some(());
                }
            }
            if idle >= selection.max_idle {
                world.cuts_mut().cut_at(time);
                return None;
            }
        }
    }

    fn waits(&self) -> Waits {
        let (mut waits, bounds) = (Waits::default(), self.selection.bounds);
        // A client may start at any time during work of a stated length, however many heartbeats that spans.
        let is_work_stated = bounds.work.is_some() && self.slots().any(|slot| self.work_since(slot).is_some());
        for slot in self.slots() {
            let is_stated = match (self.phase(slot), self.work_since(slot)) {
                (Phase::Unstarted, _) => bounds.start_window.is_some() || is_work_stated,
                (_, Some(_)) if bounds.work.is_some() => true,
                (_, Some(since)) => {
                    lower(&mut waits.unbounded_work, since);
                    false
                }
                (Phase::Standby, _) => continue,
                _ if self.is_frozen(slot) => true,
                _ => continue,
            };
            *if is_stated { &mut waits.is_bounded } else { &mut waits.is_unbounded } = true;
        }
        waits
    }

    fn next_instant(&self, waits: Waits) -> Option<(u64, Cause)> {
        let now = self.clock.now;
        let bounds = self.bounds(waits).into_iter().map(|time| (time, Cause::Bound));
        let timeout = self.services.stores.next_timeout().map(|time| (world_time(time), Cause::WakeUp));
        let others = bounds.chain(self.expiries().map(|time| (time, Cause::Expiry))).chain(timeout);
        let mut next = others.filter(|(time, _)| *time > now).min();
        // Finding out when a timer fires runs its client, so the timers that may come first are asked first.
        let timers = self.slots().flat_map(|slot| self.timers(slot).map(move |timer| (timer.1, slot, timer.0)));
        let mut timers: SmallVec<[_; 4]> = timers.collect();
        timers.order();
        for (earliest, slot, timer) in timers {
            let cause = if self.is_frozen(slot) { Cause::Bound } else { Cause::WakeUp };
            let time = self.fire_time(slot, (timer, earliest), next.map_or(u64::MAX, |next| next.0));
            next = next.into_iter().chain(time.filter(|time| *time > now).map(|time| (time, cause))).min();
        }
        // With a horizon, a free wait can last until then.
        let horizon = self.horizon().filter(|horizon| now < *horizon && !self.follows_trace());
        let horizon = horizon.filter(|_| waits.is_bounded || waits.is_unbounded);
        next.map(|next| horizon.map_or(next, |horizon| next.min((horizon, Cause::Bound))))
    }

    /// The instants at which a free wait must or may end, whatever else happens in them.
    fn bounds(&self, waits: Waits) -> SmallVec<[u64; 8]> {
        let selection = self.selection;
        let mut instants: SmallVec<[u64; 8]> = self.slots().filter_map(|slot| self.blocked_until(slot)).collect();
        instants.extend(self.missed_deadlines().chain(self.idle_deadline()));
        if self.follows_trace() {
            instants.extend(selection.trace_instants.iter().copied().find(|time| *time > self.clock.now));
            return instants;
        }
        for slot in self.slots() {
            instants.extend(self.sampled_ends(slot));
            match self.phase(slot) {
                Phase::Running => instants.extend(self.work_limit(slot).into_iter().chain(self.next_probe(slot))),
                Phase::Paused(since) => instants.extend(self.pause_limit(since)),
                Phase::Unstarted => {
                    let offsets = selection.start_offsets.iter().map(|offset| self.clock.opened_at.0 + offset);
                    instants.extend(self.start_limit().into_iter().chain(offsets));
                }
                Phase::Standby => {}
            }
        }
        instants.extend(waits.unbounded_work.map(|since| since + DEFAULT_WORK.get()));
        if waits.is_bounded || waits.is_unbounded {
            let timestamps = self.clock.clients.iter().flat_map(|client| &client.timestamps);
            instants.extend(timestamps.map(|time| time + 1));
        }
        instants
    }

    /// The instants at which the selection's shares of the client's free wait are over.
    fn sampled_ends(&self, slot: usize) -> impl Iterator<Item = u64> {
        let opened_at = self.clock.opened_at.0;
        let range = match self.phase(slot) {
            _ if self.selection.sampled_shares.is_empty() => None,
            Phase::Running => {
                self.work_since(slot).map(|since| (since, self.work_limit(slot).unwrap_or(since + DEFAULT_WORK.get())))
            }
            Phase::Paused(since) => self.pause_limit(since).map(|limit| (since, limit)),
            Phase::Unstarted => self.selection.bounds.start_window.map(|window| (opened_at, opened_at + window)),
            Phase::Standby => None,
        };
        let end = |(since, limit): (u64, u64), share: u16| {
            since + ((u128::from(limit.saturating_sub(since)) * u128::from(share)) >> 16) as u64
        };
        self.selection.sampled_shares.iter().filter_map(move |share| Some(end(range?, *share)))
    }

    /// The next of the evenly spaced instants at which the client's work may end. They find thresholds that only the
    /// client's own arithmetic knows.
    fn next_probe(&self, slot: usize) -> Option<u64> {
        let since = self.work_since(slot).filter(|_| self.selection.probes_work)?;
        let length = self.work_limit(slot).map_or(DEFAULT_WORK.get(), |limit| limit.saturating_sub(since));
        let spacing = (length / MAX_PROBES.get()).max(MIN_PROBE_SPACING.get());
        let next = ((self.clock.now - since) / spacing + 1) * spacing + 1;
        (next < length && self.clock.now < since + DEFAULT_WORK.get().max(self.selection.bounds.work.unwrap_or(0)))
            .then_some(since + next)
    }

    /// The instants at which a running client exceeds the time within which it has to end.
    fn missed_deadlines(&self) -> impl Iterator<Item = u64> {
        let running = self.foreground().filter(|slot| self.time(*slot).is_some() && !self.is_over(*slot));
        running.filter_map(|slot| Some(self.origin(slot) + self.selection.bounds.ends_within? + 1))
    }

    /// With background workers, the horizon counts from the end of their warm-up.
    fn horizon(&self) -> Option<u64> {
        let horizon = self.selection.bounds.horizon.filter(|_| !self.is_warming_up())?;
        Some(self.clock.opened_at.0 + horizon)
    }

    fn is_before_stated_instant(&self) -> bool {
        let mut instants = self.missed_deadlines().chain(self.horizon()).chain(self.idle_deadline());
        instants.any(|time| time > self.clock.now)
    }

    /// When sessions and data expire. Once every client is over, only the leases that clients have left do.
    fn expiries(&self) -> impl Iterator<Item = u64> {
        let is_end = self.slots().all(|slot| self.is_over(slot));
        let stored = self.services.stores.deadlines().into_iter();
        let stored = stored.filter(move |it| !is_end || it.holder.is_some() && it.is_lease);
        let sessions = self.clock.clients.iter().flat_map(|client| &client.sessions).map(|session| session.1);
        stored.flat_map(|deadline| [deadline.earliest, deadline.latest].map(world_time)).chain(sessions)
    }

    /// Whether the passing of time is needed for the run to be complete. What finished clients have left in a store is
    /// part of the final state; only what a dead one has left is waited for.
    pub fn awaits_time(&self) -> bool {
        let is_pending = |slot| {
            !self.is_over(slot)
                || !self.clock.clients[slot].sessions.is_empty()
                || self.has_left_something_by_crashing(slot)
        };
        self.slots().any(is_pending)
    }

    /// The mean distance of the idle instants between this state and `time`.
    fn pace(&self, time: u64, idle: u32) -> u64 {
        (time - self.clock.now) / u64::from(idle - self.clock.idle)
    }

    /// Whether something that was pending in this state comes after `time`, and soon enough at the pace so far.
    fn has_deadline_within_reach(&self, time: u64, idle: u32) -> bool {
        let reach = time + self.pace(time, idle) * u64::from(MAX_IDLE.get().saturating_sub(idle));
        let timers = self.slots().flat_map(|slot| self.timers(slot)).map(|timer| timer.1);
        self.expiries().chain(timers).any(|deadline| (time + 1..=reach).contains(&deadline))
    }

    /// Records how long work without a stated bound has been able to last.
    fn note_work(&self) {
        for (slot, since) in self.slots().filter_map(|slot| Some((slot, self.work_since(slot)?))) {
            let (lease, mut cuts) = (self.lease_end(slot), self.world.cuts_mut());
            match lease {
                Some(end) if end == self.clock.now => cuts.leased_work = cuts.leased_work.max(Some(end - since)),
                _ => cuts.unleased_work |= self.clock.now >= since + DEFAULT_WORK.get(),
            }
        }
    }
}

impl World {
    /// The step in which time passes, as an engine would take it.
    pub(super) fn advance(&self, selection: &Selection, row: &[u32]) -> Option<Advance> {
        Scene::of(self, selection, row).advance(false, row.may_inject(Fault::Interrupt))
    }
}
