//! Takes a step, and finds the state that it leads to.

use super::reads::Read;
use super::tables::Tables;
use super::transition::{Effects, Transition};
use super::{Database, Sent};
use crate::Result;
use crate::cluster::backend::Input;
use crate::digest::{Bytes, Shared};
use crate::orders::{Action, Report, Wait};
use crate::script::{Script, has_only_reads, touches_data};
use crate::state::{Claims, Effect, Entry, Image, Outcome, Session, State, Waiting};
use crate::wire::Summary;

impl Database {
    /// Makes the session at this index take one step from the state. No input closes the session.
    pub fn step(&mut self, state: &State, at: usize, input: Option<&Input>) -> Result<Outcome> {
        let mut input = input.map(|input| {
            let micros =
                self.tables.as_mut().map_or(0, |it| it.clock.micros(&it.catalog, &state.image.data, input.now));
            Input { micros, defers_commit: !state.image.is_in_setup, seed: state.image.draws, ..input.clone() }
        });
        if let Some(input) = &input
            && let Some(read) = self.reads.get(&state.image, &state.sessions[at], input).cloned()
        {
            return Ok(self.recall(state, at, input, read));
        }
        loop {
            self.restore(state)?;
            let mut image = Image::clone(&state.image);
            if let Some((sent, effects)) = self.attempt(state, at, &mut input, &mut image)? {
                return Ok(self.conclude(state, at, input, image, sent, effects));
            }
        }
    }

    pub(super) fn report(&self, at: usize) -> Option<Report> {
        self.backends[at].as_ref()?.report
    }

    pub(super) fn process(&self, at: usize) -> Option<u32> {
        self.backends[at].as_ref().filter(|backend| backend.report.is_some()).map(|backend| backend.process)
    }

    /// Derives the next state from a memoised private step. The server stays in the state that it is in.
    fn recall(&mut self, before: &State, at: usize, input: &Input, read: Read) -> Outcome {
        let Read { script, output, is_local, is_traceless } = read;
        let mut sessions: Vec<_> = before.sessions.iter().map(|session| Session::clone(session)).collect();
        sessions[at].script = script;
        sessions.iter_mut().filter_map(|it| it.waiting.as_mut()).for_each(|waiting| waiting.pass_time(input.now));
        let (mut image, blockers) = (Image::clone(&before.image), before.blockers.clone());
        let entry = entry(before, at, Some(input.clone()), output.clone(), Effect::silent(&sessions[at]));
        if !is_traceless {
            log(&mut image, &mut sessions, at, &entry);
            self.representatives.replace(&mut image, &mut sessions, &blockers);
        }
        let state = State { image: image.into(), sessions: sessions.into_iter().map(Shared::from).collect(), blockers };
        let (pushes, written) = Default::default();
        Outcome { state, entry, reply: Some(output), pushes, written, is_local, has_skipped: false }
    }

    /// Derives the next state from a step that the server has taken, and forgets what no later step can depend on.
    fn conclude(
        &mut self,
        before: &State,
        at: usize,
        input: Option<Input>,
        mut image: Image,
        Sent { output, mut pushes }: Sent,
        effects: Effects,
    ) -> Outcome {
        let (old, output) = (&before.sessions[at], Bytes::from(output));
        let has_drawn = self.report(at).is_some_and(|report| report.has_drawn);
        let has_skipped = self.report(at).is_some_and(|report| report.has_skipped);

        // Only one session has run, but the locks that it has taken or released can affect all of them.
        let mut sessions: Vec<_> = before.sessions.iter().map(|session| Session::clone(session)).collect();
        let (reply, summary) = self.follow_request(&mut sessions[at], at, input.as_ref(), &output, &effects);
        for (other, session) in sessions.iter_mut().enumerate() {
            self.follow_locks(session, other, input.as_ref(), &effects);
        }
        // If a timer fires while no request is in progress, its output is not part of a reply.
        if input.as_ref().is_some_and(|it| it.action == Action::FireTimers) && old.waiting.is_none() {
            pushes.push((at, output.clone()));
        }

        let has_table_locks = self.tables.as_ref().is_some_and(|it| effects.census.has_table_locks(&it.catalog));
        if has_table_locks || summary.has_tag(&["LOCK", "TRUNCATE"]) {
            image.first_table_lock.get_or_insert_with(|| image.log.items().len());
        }
        image.draws += u32::from(has_drawn);

        // The start of a transaction is its `now()`, which depends on the committed timestamps.
        let has_timestamps = self.tables.as_ref().is_some_and(|tables| tables.catalog.has_timestamps());
        let transition = Transition {
            old,
            new: &sessions[at],
            image: &image,
            effects: &effects,
            catalog: self.tables.as_ref().map(|tables| &*tables.catalog),
            is_query: input.as_ref().is_some_and(|input| touches_data(input, &summary)),
            is_read: has_only_reads(&summary),
            reads_clock: has_timestamps && summary.has_tag(&["BEGIN", "START"]),
            has_drawn,
            has_temporary_schema: self.report(at).is_some_and(|report| report.has_temporary_schema),
        };
        let (is_local, is_traceless, effect) = (transition.is_local(), transition.is_traceless(), transition.effect());
        if let Some((input, scope)) = input.as_ref().zip(transition.scope()) {
            let read = Read { script: sessions[at].script.clone(), output: output.clone(), is_local, is_traceless };
            self.reads.insert(&before.image, old, input, scope, read);
        }
        if effect.may_write && sessions[at].holds {
            sessions[at].claims.writes += 1;
        }
        let entry = entry(before, at, input, output, effect);

        // The next step can skip its restore only if the server is exactly as restoring the new state would leave it.
        let mut is_live = true;
        if !is_traceless {
            is_live = log(&mut image, &mut sessions, at, &entry);
            self.tables.iter_mut().for_each(|tables| tables.touch());
        }
        if image.is_in_setup {
            image.setup_bytes += entry.input.as_ref().map_or(0, |input| input.request.len());
            self.setup = image.log.clone();
        } else if !is_traceless {
            // An equivalent log that was seen earlier replaces this one. The server has not run that log.
            is_live &= !self.representatives.replace(&mut image, &mut sessions, &effects.blockers);
        }

        let Effects { blockers, written, .. } = effects;
        let state = State { image: image.into(), sessions: sessions.into_iter().map(Shared::from).collect(), blockers };
        self.live = is_live.then(|| state.clone());
        if state.image.is_in_setup {
            self.forget_closed();
        }
        Outcome { state, entry, reply, pushes, written, is_local, has_skipped }
    }

    /// Updates the session that has taken the step. Returns the reply if that is complete, and what it has so far.
    fn follow_request(
        &self,
        session: &mut Session,
        at: usize,
        input: Option<&Input>,
        output: &Bytes,
        effects: &Effects,
    ) -> (Option<Bytes>, Summary) {
        let (waiting, report) = (session.waiting.take(), self.report(at));
        let has_request = waiting.is_some() || input.is_some_and(|input| input.action == Action::Send);
        let received = Bytes::from([waiting.as_ref().map_or(&[][..], |it| &it.received), output].concat());
        let summary = Summary::of(&received);
        // Rounded up, because the clock counts milliseconds.
        session.deadline = report.and_then(|report| report.deadline).map(|micros| (micros + 999) / 1000);
        // Without an input the client has closed the session, and without a report its backend has exited.
        let (Some(input), Some(report)) = (input, report) else {
            (session.is_over, session.script) = (true, Shared::default());
            return (has_request.then_some(received), summary);
        };
        let request = waiting.as_ref().map_or(input, |waiting| &waiting.request).clone();
        // The backend has stopped within the request, so the reply is not complete yet.
        if report.wait != Wait::Request {
            let is_new_wait = report.wait == Wait::Lock && input.action != Action::CheckDeadlock;
            let time_of_check = is_new_wait.then_some(input.now + report.deadlock_timeout);
            let (wait, can_resume, is_in_cycle) = (report.wait, false, false);
            session.waiting = Some(Waiting { request, received, wait, can_resume, time_of_check, is_in_cycle });
            return (None, summary);
        }
        if let Some(tables) = self.tables.as_ref().filter(|_| has_request) {
            let (process, mut script) = (self.process(at).unwrap_or(0), Script::clone(&session.script));
            let is_traceless = !session.holds && !effects.has_marked && !effects.census.holds(process, &tables.catalog);
            script.note(&request, &summary, is_traceless);
            if summary.status == Some(b'T') {
                script.note_locks(effects.census.weak_locks(process, &tables.catalog));
            }
            session.script = script.into();
        }
        if has_request {
            session.is_unsettled = !matches!(summary.status, Some(b'I' | b'T'));
        }
        (has_request.then_some(received), summary)
    }

    /// Updates whether a session holds anything that its script cannot rebuild, and whether it can resume a request.
    fn follow_locks(&self, session: &mut Session, at: usize, input: Option<&Input>, effects: &Effects) {
        let (Some(process), Some(report)) = (self.process(at), self.report(at)) else {
            (session.holds, session.claims) = (false, Claims::default());
            return;
        };
        session.holds = self.tables.as_ref().is_none_or(|tables| effects.census.holds(process, &tables.catalog))
            || session.waiting.is_some()
            || session.deadline.is_some()
            || session.is_unsettled
            || report.has_temporary_schema
            || !session.script.is_complete()
            // Its notifications are held back until its transaction ends.
            || session.script.listens && session.script.is_in_transaction;
        let claims = |tables: &Tables| effects.census.claims(process, &tables.catalog, session.claims.writes);
        session.claims = self.tables.as_ref().filter(|_| session.holds).map(claims).unwrap_or_default();
        let Some(waiting) = &mut session.waiting else { return };
        waiting.can_resume = report.wait != Wait::Sleep && effects.blockers.iter().all(|pair| pair[0] != at);
        input.into_iter().for_each(|input| waiting.pass_time(input.now));
        waiting.is_in_cycle = is_in_cycle(&effects.blockers, at);
    }
}

/// A session without a seat gets the next one. Its first entry records the script from which a restore opens it.
fn entry(before: &State, at: usize, input: Option<Input>, output: Bytes, effect: Effect) -> Entry {
    let old = &before.sessions[at];
    let (seat, opens) = (old.seat.unwrap_or(before.image.seats), old.seat.is_none().then(|| old.script.clone()));
    Entry { seat, startup: old.startup.clone(), opens, input, output, effect }
}

/// Adds the step to the log, or starts a new one. Returns whether the server is as a restore would leave it.
fn log(image: &mut Image, sessions: &mut [Session], at: usize, entry: &Entry) -> bool {
    // If every session can be rebuilt from its script, the dump alone describes the server, and the log starts again.
    if !image.is_in_setup && sessions.iter().all(|session| !session.holds) {
        *image = image.without_sessions();
        sessions.iter_mut().for_each(|session| session.seat = None);
        return false;
    }
    image.log.push(entry.clone());
    image.seats = image.seats.max(entry.seat + 1);
    image.has_listeners |= sessions[at].script.listens;
    // A session gives up its seat as soon as its script can rebuild it. After a table lock, it keeps the seat until it
    // exits.
    let stays = |session: &Session| session.holds || image.first_table_lock.is_some() && !session.is_over;
    sessions[at].seat = Some(entry.seat);
    let mut is_live = true;
    let leaving: Vec<_> = (0..sessions.len()).filter(|other| !stays(&sessions[*other])).collect();
    for other in leaving {
        let Some(seat) = sessions[other].seat.take() else { continue };
        let startup = sessions[other].startup.clone();
        let close =
            Entry { seat, startup, opens: None, input: None, output: Bytes::default(), effect: Effect::default() };
        image.log.push(close);
        is_live = false;
    }
    is_live
}

fn is_in_cycle(blockers: &[[usize; 2]], session: usize) -> bool {
    let (mut reached, mut next) = (Vec::new(), vec![session]);
    while let Some(waiter) = next.pop() {
        for [_, blocker] in blockers.iter().filter(|pair| pair[0] == waiter) {
            if !reached.contains(blocker) {
                reached.push(*blocker);
                next.push(*blocker);
            }
        }
    }
    reached.contains(&session)
}
