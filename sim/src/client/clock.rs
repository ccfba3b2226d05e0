//! A hosted client's side of the shared clock. All times are milliseconds since the client's start.

use std::collections::BTreeMap;
use std::time::Duration;

use overtake_platform::environment;

use super::context::Context;
use super::observation::Observation;
use super::operations::{Inner, Kind};
use crate::runner::live_client::{Input, LocalTime, Renewal, Reordering};
use crate::runner::{ProcessSetup, Shortcut, Template};
use crate::time::duration::MILLISECOND;

#[derive(Debug, Default)]
pub(crate) struct SharedClock {
    woke: u64,
    reordering: Option<Reordering>,
    /// The last renewal on each connection to ZooKeeper, and whether that was during the current input.
    renewals: BTreeMap<u8, (Renewal, bool)>,
}

/// The time of the client on this thread.
pub(super) fn now() -> u64 {
    environment::elapsed().as_nanos().div_ceil(MILLISECOND.into()) as u64
}

impl Inner {
    /// Sets the clock for an input. A timer fires no earlier than it is due.
    pub(crate) fn prepare(&mut self, input: &Input) {
        let fired = match input.obs {
            Some(Observation::Fire(at)) => self.open().get(usize::from(at)).map(|op| &self.ops[*op].kind),
            _ => None,
        };
        let due = if let Some(Kind::Timer(nanos)) = fired { nanos.div_ceil(MILLISECOND) } else { 0 };
        let woke = now().max(input.at).max(due);
        environment::advance_clock(Duration::from_millis(woke) - environment::elapsed());
        if let Some(clock) = &mut self.clock {
            (clock.woke, clock.reordering) = (woke, input.reordering);
            clock.renewals.values_mut().for_each(|(_, is_current)| *is_current = false);
        }
    }

    pub(crate) fn local_time(&self) -> LocalTime {
        let Some(clock) = &self.clock else { return LocalTime::default() };
        let works = self.ops.iter().filter(|op| op.is_open() && !op.answered && matches!(op.kind, Kind::Work(_)));
        LocalTime {
            woke: clock.woke,
            now: environment::elapsed().as_millis() as u64,
            work_since: works.map(|op| op.began).min(),
            renewal: self.renewal(0),
        }
    }

    pub(super) fn renewal(&self, connection: u8) -> Option<Renewal> {
        self.clock.as_ref()?.renewals.get(&connection).map(|(renewal, _)| *renewal)
    }

    pub(super) fn renew_session(&mut self, connection: u8, timeout_millis: u64, is_new: bool) {
        let Some(clock) = &mut self.clock else { return };
        let since = match clock.renewals.get(&connection) {
            _ if is_new => 0,
            // The client has blocked its thread for too long.
            Some((last, true)) if last.expiry <= now() => return,
            Some((last, true)) => last.since,
            _ => now(),
        };
        let lifetime = timeout_millis + 1;
        clock.renewals.insert(connection, (Renewal { since, expiry: now() + lifetime, lifetime }, true));
    }
}

/// What a host runtime needs to follow the shared clock.
#[doc(hidden)]
impl Context {
    /// Whether the search sets this client's clock.
    pub fn shares_clock(&self) -> bool {
        self.inner.borrow().clock.is_some()
    }

    /// The client's time.
    pub fn local_millis(&self) -> u64 {
        now()
    }

    /// The inputs of a client that is an operating-system process.
    pub fn process_setup(&self) -> Option<ProcessSetup> {
        self.inner.borrow().process
    }

    /// Whether the program is a setup that generates more ids than a world can name. They need no names, because no
    /// search renames them.
    pub fn is_setup_with_many_ids(&self) -> bool {
        self.inner.borrow().learnt.as_ref().is_some_and(|learnt| learnt.is_setup_with_many_ids())
    }

    /// Whether the client has generated an `ObjectId` that it sends, whose time is so many seconds after the start.
    ///
    /// The driver of a hosted setup counts in a static, so its ids would not repeat. They are known by their time.
    pub fn has_generated_object_id(&self, digits: &str, seconds: u32) -> bool {
        let inner = self.inner.borrow();
        match &inner.learnt {
            None => true,
            Some(learnt) if learnt.is_setup() && inner.process.is_none() && u64::from(seconds) <= now() / 1000 + 1 => {
                true
            }
            Some(_) => inner.has_generated(digits),
        }
    }

    /// Records that the client has asked a server for its connections, and was shown only its own.
    pub fn note_listing(&self) {
        self.inner.borrow().learnt.iter().for_each(|learnt| learnt.note_listing());
    }

    /// Whether this run may take the shortcut.
    pub fn may_take(&self, shortcut: Shortcut) -> bool {
        self.inner.borrow().shortcuts.contains(shortcut)
    }

    /// Records that it has.
    pub fn note_shortcut(&self, shortcut: Shortcut) {
        self.inner.borrow().learnt.iter().for_each(|learnt| learnt.taken.insert(shortcut));
    }

    /// Makes all later runs exact in this respect, which restarts the search.
    pub fn give_up_shortcut(&self, shortcut: Shortcut) {
        self.inner.borrow().learnt.iter().for_each(|learnt| learnt.refuted.insert(shortcut));
    }

    /// Takes [`Shortcut::Imports`] if this run may, and returns the process that it is a copy of.
    pub fn take_template(&self) -> Option<Template> {
        let template = self.process_setup().filter(|_| self.may_take(Shortcut::Imports))?.template;
        self.note_shortcut(Shortcut::Imports);
        self.inner.borrow_mut().numbers_of_imports = Some(template.seed);
        Some(template)
    }

    /// Whether this run gets other values than the search for what a client must not depend on.
    pub fn is_disguised(&self) -> bool {
        self.inner.borrow().disguise.is_worn()
    }

    /// Records the name under which the client has reached a server.
    pub fn note_host(&self, host: &str, port: u16) {
        self.inner.borrow().learnt.iter().for_each(|learnt| learnt.note_host(host, port));
    }

    /// The order in which the client is to handle the current input.
    pub fn reordering(&self) -> Option<Reordering> {
        self.inner.borrow().clock.as_ref()?.reordering
    }

    /// Advances the clock, because the timer that has just fired was announced too early.
    pub fn postpone_wake_up(&self, by: Duration) {
        environment::advance_clock(by);
        self.inner.borrow_mut().clock.iter_mut().for_each(|clock| clock.woke = now());
    }

    /// Records that the client has sent something to ZooKeeper. That comes too late for an expired session.
    pub fn renew_session(&self, timeout_millis: u64, is_new: bool) {
        self.inner.borrow_mut().renew_session(0, timeout_millis, is_new);
    }
}
