//! Takes a step, and finds the state that it leads to.

use overtake_platform::Refusal;

use super::locks::{Census, blockers};
use super::merge::Holder;
use super::tables::{SCHEMA_CHANGE, Version};
use super::{Database, Sent};
use crate::Result;
use crate::cluster::backend::Input;
use crate::digest::{Bytes, Shared, digest};
use crate::orders::{Action, Report, Wait};
use crate::script::{Script, touches_data};
use crate::state::{Effect, Entry, Image, Outcome, Session, State, Waiting};
use crate::wire::{self, Summary};

/// What a step has done to the server.
#[derive(Default)]
struct Effects {
    census: Census,
    /// Each waiting session, with a session that blocks it.
    blockers: Vec<[usize; 2]>,
    /// Whether a transaction with an id has ended, or a sequence has advanced.
    has_marked: bool,
    /// The tables to which the step has committed a write.
    written: Vec<usize>,
    /// The table and the hash of each committed row that the step has locked.
    locked: Vec<(usize, String)>,
}

/// The sessions that wait for locks.
struct Waits {
    /// Each waiting session, with a session that blocks it.
    blockers: Vec<[usize; 2]>,
    /// Whether a session waits for the guard, which locks the cold tables.
    is_guarded: bool,
}

/// The facts about a step that decide which reductions apply to it.
struct Transition<'a> {
    /// The session that has taken the step, before and after it.
    old: &'a Session,
    new: &'a Session,
    /// The image after the step, whose log does not have the step yet.
    image: &'a Image,
    effects: &'a Effects,
    /// Whether the request has done more than change settings, or begin or end a transaction.
    is_query: bool,
    reads_clock: bool,
    /// Whether the server has drawn random numbers.
    has_drawn: bool,
}

impl Transition<'_> {
    /// Whether the session's script rebuilds it both before and after the step, and the step has changed no data. That
    /// is never assumed of the setup, whose steps are all replayed.
    fn is_stateless(&self) -> bool {
        !self.old.holds && !self.new.holds && !self.effects.has_marked && !self.image.is_in_setup
    }

    /// Whether the step commutes with every step of another session, so that the search need not interleave it.
    fn is_local(&self) -> bool {
        // Even a weak lock, which a script can take again, delays another session's `LOCK` or `TRUNCATE`.
        let is_invisible = self.is_stateless() && self.old.is_inert() && self.new.is_inert();
        // Other sessions change the data, the clock and the next seed, and they notify a listener.
        let depends_on_others = self.is_query || self.reads_clock || self.has_drawn || self.new.script.listens;
        is_invisible && !depends_on_others
    }

    /// Whether a restore reaches the same state without the step, so that it need not be logged.
    fn is_traceless(&self) -> bool {
        // Once a table lock conflicts with weak locks, the order in which those were requested decides who waits.
        let is_lock_order_relevant = self.image.first_table_lock.is_some();
        // Under SERIALIZABLE, even a finished read can make another transaction fail.
        let may_conflict = self.is_query && self.effects.census.has_predicate_locks();
        self.is_stateless() && !is_lock_order_relevant && !may_conflict
    }

    /// What the backend's step has done besides replying. Logs are merged only if these agree.
    fn effect(&self, process: u32) -> Effect {
        let Effects { census, has_marked, written, locked, .. } = self.effects;
        let may_write = *has_marked || census.has_transaction_id(process);
        // A write or an open snapshot depends on the committed data in ways that the reply does not show.
        let seen = (may_write || census.has_snapshot(process)).then_some(&self.image.data);
        Effect {
            digest: digest(&(locked, seen, written)),
            may_write,
            commits: !written.is_empty(),
            is_serializable: census.has_predicate_locks(),
        }
    }

    /// The session's new [claims](Session::claims).
    fn claims(&self, process: u32, effect: &Effect) -> u128 {
        if !self.new.holds {
            return 0;
        }
        // A further write can leave the same locks, so it is chained to the previous hash.
        let previous = effect.may_write.then_some(self.old.claims);
        digest(&(self.effects.census.digest(process), previous))
    }
}

impl Database {
    /// Makes the session at this index take one step from the state. No input closes the session.
    pub fn step(&mut self, state: &State, at: usize, input: Option<&Input>) -> Result<Outcome> {
        let mut input = input.map(|input| {
            let micros =
                self.tables.as_mut().map_or(0, |it| it.clock.micros(&it.catalog, &state.image.data, input.now));
            Input { micros, defers_commit: !state.image.is_in_setup, seed: state.image.draws, ..input.clone() }
        });
        loop {
            self.restore(state)?;
            let mut image = Image::clone(&state.image);
            if let Some((sent, effects)) = self.attempt(state, at, &mut input, &mut image)? {
                return Ok(self.conclude(state, at, input, image, sent, effects));
            }
        }
    }

    fn report(&self, at: usize) -> Option<Report> {
        self.backends[at].as_ref()?.report
    }

    fn process(&self, at: usize) -> Option<u32> {
        self.backends[at].as_ref().filter(|backend| backend.report.is_some()).map(|backend| backend.process)
    }

    /// Takes the step, and updates the image's data. Returns `None` if it must be taken again, from a restored state.
    fn attempt(
        &mut self,
        state: &State,
        at: usize,
        input: &mut Option<Input>,
        image: &mut Image,
    ) -> Result<Option<(Sent, Effects)>> {
        // During the setup, nothing is dumped and no table is guarded.
        let Some(tables) = &self.tables else {
            let sent = self.apply(at, input.as_ref(), &listeners(state))?;
            let blockers = self.waits()?.blockers;
            return Ok(Some((sent, Effects { blockers, ..Effects::default() })));
        };
        let census = if image.first_table_lock.is_some() { Census::take(&mut self.admin)? } else { Census::default() };
        let marks_before = tables.marks(&mut self.admin)?;
        let versions_before = tables.versions(&mut self.admin, &tables.readable(&census))?;

        let sent = self.apply(at, input.as_ref(), &listeners(state))?;
        refuse_schema_change(&sent.output)?;
        let census = Census::take(&mut self.admin)?;
        let Waits { blockers, is_guarded } = self.waits()?;
        census.refuse_locked_sequence(&self.catalog())?;
        let guarded = self.guarded_tables(at, &census, is_guarded, &sent.output);
        let gap = self.report(at).and_then(|report| report.gap);
        // The step is repeated if it needs a cold table, which must be heated first, or if the request has a gap at
        // which it was not yet told to yield.
        if let Some(input) = input.as_mut().filter(|it| gap.is_some() && it.yields_at.is_none() || !guarded.is_empty())
        {
            // What the guard has held back may show an earlier gap.
            input.yields_at = gap.filter(|_| guarded.is_empty());
            self.close_sessions(0)?;
            let tables = self.tables.as_mut().expect("the setup is over");
            tables.touch();
            return tables.heat(&mut self.admin, &guarded).map(|()| None);
        }

        let tables = self.tables.as_mut().expect("the setup is over");
        let marks = tables.marks(&mut self.admin)?;
        let mut effects = Effects { blockers, has_marked: marks != marks_before, ..Effects::default() };
        let is_writing = self.backends[at].as_ref().is_some_and(|backend| census.has_transaction_id(backend.process));
        // The tables are compared only if the step may have written or locked rows, because that is expensive.
        if effects.has_marked || is_writing || image.first_table_lock.is_some() {
            let before = |table: usize| versions_before.iter().find(|version| version.table == table);
            for Version { table, rows, locks } in tables.versions(&mut self.admin, &tables.readable(&census))? {
                if before(table).is_none_or(|it| it.rows != rows) {
                    effects.written.push(table);
                }
                let new = locks.iter().filter(|lock| before(table).is_none_or(|it| !it.locks.contains(*lock)));
                effects.locked.extend(new.filter_map(|lock| Some((table, lock.split_once('=')?.1.to_owned()))));
            }
            effects.locked.sort_unstable();
            image.data = tables.dump(&mut self.admin, &image.data, &effects.written, &marks)?.into();
            // A table that was locked exclusively is only known to be written if its rows differ.
            let rows = |image: &Image, table| tables.catalog.rows(&image.data, table).clone();
            effects.written.retain(|it| before(*it).is_some() || rows(image, *it) != rows(&state.image, *it));
        }
        Ok(Some((sent, Effects { census, ..effects })))
    }

    fn waits(&mut self) -> Result<Waits> {
        let sessions = 0..self.backends.len();
        let is_waiting = |at: &usize| self.report(*at).is_some_and(|report| report.wait == Wait::Lock);
        let waiting: Vec<_> = sessions.clone().filter(is_waiting).filter_map(|at| self.process(at)).collect();
        let pairs = blockers(&mut self.admin, &waiting)?;
        let session = |process| sessions.clone().find(|at| self.process(*at) == Some(process));
        let mut found: Vec<_> = pairs.iter().filter_map(|pair| Some([session(pair[0])?, session(pair[1])?])).collect();
        found.sort_unstable();
        let is_guarded = self.tables.iter().any(|tables| pairs.iter().any(|pair| pair[1] == tables.guard.process));
        Ok(Waits { blockers: found, is_guarded })
    }

    /// The cold tables that the step needs.
    fn guarded_tables(&self, at: usize, census: &Census, is_guarded: bool, output: &[u8]) -> Vec<usize> {
        let tables = self.tables.as_ref().expect("the setup is over");
        let awaited = self.process(at).filter(|_| is_guarded).and_then(|process| census.awaited(process));
        // `LOCK TABLE … NOWAIT` fails instead of waiting.
        let is_any =
            Summary::of(output).error.is_some_and(|[code, why]| code == "55P03" && why.contains("on relation"));
        let needed = |table: &usize| is_any || awaited == Some(&tables.catalog.tables[*table].id);
        (0..tables.catalog.tables.len()).filter(|table| !tables.is_hot(*table)).filter(needed).collect()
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
            is_query: input.as_ref().is_some_and(|input| touches_data(input, &summary)),
            reads_clock: has_timestamps && summary.has_tag(&["BEGIN", "START"]),
            has_drawn,
        };
        let (is_local, is_traceless) = (transition.is_local(), transition.is_traceless());
        let process = self.process(at).unwrap_or(0);
        let effect = transition.effect(process);
        sessions[at].claims = transition.claims(process, &effect);

        // A session without a seat gets the next one. Its first entry records the script from which a restore opens it.
        let (seat, opens) = (old.seat.unwrap_or(image.seats), old.seat.is_none().then(|| old.script.clone()));
        let entry = Entry { seat, startup: old.startup.clone(), opens, input, output, effect };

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
            let holders = self.holders(&sessions, &effects.census);
            is_live &= !self.representatives.replace(&mut image, &mut sessions, &holders, &effects.blockers);
        }

        let state = State { image: image.into(), sessions: sessions.into_iter().map(Shared::from).collect() };
        self.live = is_live.then(|| state.clone());
        if state.image.is_in_setup {
            self.forget_closed();
        }
        let Effects { blockers, written, .. } = effects;
        Outcome { state, entry, reply, pushes, blockers, written, is_local, has_skipped }
    }

    /// The open sessions that have a seat in the log, with their locks and snapshots.
    fn holders(&self, sessions: &[Session], census: &Census) -> Vec<Holder> {
        let holder = |(at, session): (usize, &Session)| {
            let process = self.process(at).filter(|_| session.seat.is_some())?;
            Some(Holder { at, locks: census.digest(process), has_snapshot: census.has_snapshot(process) })
        };
        sessions.iter().enumerate().filter_map(holder).collect()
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
            session.holds = false;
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
        let Some(waiting) = &mut session.waiting else { return };
        waiting.can_resume = report.wait != Wait::Sleep && effects.blockers.iter().all(|pair| pair[0] != at);
        waiting.time_of_check.take_if(|time| input.is_some_and(|input| *time < input.now));
        waiting.is_in_cycle = is_in_cycle(&effects.blockers, at);
    }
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

fn listeners(state: &State) -> Vec<usize> {
    (0..state.sessions.len()).filter(|at| state.sessions[*at].script.listens).collect()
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

/// A restore only replaces rows and sequences.
fn refuse_schema_change(output: &[u8]) -> Result<()> {
    // No event trigger sees these.
    let is_global =
        |tag: &String| ["ROLE", "DATABASE", "TABLESPACE", "SYSTEM", "EVENT TRIGGER"].iter().any(|it| tag.ends_with(it));
    let tags = wire::split(output).filter(|(kind, _)| *kind == b'C');
    let global = tags.map(|(_, tag)| wire::text(tag.strip_suffix(b"\0").unwrap_or(tag))).find(is_global);
    let refused = Summary::of(output).error.and_then(|[_, why]| why.strip_prefix(SCHEMA_CHANGE).map(str::to_owned));
    refused.or(global).map_or(Ok(()), |tag| {
        if tag == "REFRESH MATERIALIZED VIEW" {
            let evidence = "the client fills or empties a materialized view `WITH NO DATA`";
            return Err(Refusal::unsupported(evidence, "refresh the view in the setup, and keep it filled"));
        }
        let help =
            "create the schema in the setup; a client may repeat `CREATE … IF NOT EXISTS`, and use temporary tables";
        Err(Refusal::unsupported(format!("the client changes PostgreSQL's schema with `{tag}`"), help))
    })
}
