//! Which steps and faults of clients and of ZooKeeper are enabled in a state, regardless of the clock.
//!
//! Each method calls `visit` with its steps, and returns how many of them are forced. The order of the visits decides
//! which of several shortest counterexamples a search finds.

use super::summaries::{End, WORK};
use super::{Engine, HotClient, HotService};
use crate::names::{OwnerId, slot_of, who};
use crate::program::{Operation, local_operations};
use crate::world::Link;
use crate::world::state::{ClientId, Row, State};
use crate::world::step::{Step, StepKind};
use crate::zookeeper::ensemble::LEADER;
use crate::zookeeper::{Request, orders};
use overtake_base::fault::Fault;

impl Engine<'_> {
    /// Lists the enabled steps in search order, without computing their successors. Returns the number of those that
    /// are not faults. A state without any is quiescent.
    pub fn enabled(&mut self, row: &[u32], steps: &mut Vec<Step>) -> usize {
        let state = State::new(row);
        if self.selection.is_some() {
            let timed = self.timed_steps(&state);
            steps.extend(timed.steps.iter().map(|(step, _)| Step::from(*step)));
            return timed.forced();
        }
        self.untimed_steps(&state, steps)
    }

    /// Appends the steps that would be enabled without a clock. Returns the number of those that are not faults.
    pub(super) fn untimed_steps(&mut self, state: &State, steps: &mut Vec<Step>) -> usize {
        self.for_each_step(state, |_, step| steps.push(step))
    }

    /// Applies an enabled step to the state. Returns the number of watch events that it sent, if it deleted nodes.
    pub fn take(&mut self, row: &mut [u32], step: Step) -> u8 {
        let mut state = State::new(row);
        let notified = match self.selection {
            Some(_) => self.take_timed(&mut state, step.into()),
            None => self.take_step(&mut state, step),
        };
        self.canonicalise(&mut state);
        row.copy_from_slice(self.row_of(&state));
        notified
    }

    /// Calls `visit` with each enabled step. Returns the number of forced steps.
    #[inline]
    pub(super) fn for_each_step(&mut self, state: &State, mut visit: impl FnMut(&mut Self, Step)) -> usize {
        let (service, visit) = (self.hot_service(state.services()), &mut visit);
        let stores = self.has_stores;
        // A client whose poll was deferred must get its next input before anything else happens.
        if self.coalesces {
            for slot in 0..self.client_count {
                if self.hot_client(state.client(slot)).unpolled {
                    return self.arrivals(state.client(slot), slot, visit);
                }
            }
        }
        let of_stores = if stores { self.store_steps(state, service, visit) } else { 0 };
        let mut forced = of_stores;
        for slot in 0..self.client_count {
            let hot = self.hot_client(state.client(slot));
            forced += self.connection_steps(state, (slot, 0), service, hot, visit);
            if hot.has_further {
                forced += self.further_steps(state, slot, visit);
            }
            if hot.acts {
                forced += self.local_steps(state, slot, visit);
            }
            if stores {
                forced += self.call_steps(state, slot, hot, visit);
            }
            if self.coalesces {
                self.unpolled_steps(state.client(slot), slot, visit);
            }
            if state.budget() & super::CLIENT_FAULTS != 0 && self.is_fault_target(slot, state.client(slot)) {
                self.client_faults(state.budget(), slot, hot, visit);
            }
        }
        forced += self.session_steps(state, service, visit);
        let is_replicating = service.forwarded | service.behind != 0;
        if state.budget() & super::SERVER_FAULTS != 0 || is_replicating || service.adrift {
            forced += self.server_steps(state, service, visit);
        }
        if state.may_inject(Fault::Sweep) {
            for at in 0..service.containers {
                visit(self, Step::new(StepKind::Sweep, at as usize, 0));
            }
        }
        // A run does not wait for the keys of clients that have exited to expire, so such a state is quiescent.
        let only_stores_can_move = of_stores > 0 && forced == of_stores;
        if only_stores_can_move && self.only_expiries_remain(state) { 0 } else { forced }
    }

    /// Whether faults may be injected into the client in this state. A silent delivery changes no mark, so eager
    /// delivery does not change the result.
    #[inline]
    pub(super) fn is_fault_target(&self, slot: usize, client_id: ClientId) -> bool {
        let client = &self.world.setup.clients[slot];
        let key = || self.world.clients.get(client_id).key(&self.world.automaton);
        client.victim && client.hit_while.is_none_or(|mark| key().is_none_or(|key| key.mark(mark).is_some()))
    }

    /// Visits the steps between ZooKeeper and the client's connection with the index `at`, which `hot` describes.
    #[inline]
    pub(super) fn connection_steps(
        &mut self,
        state: &State,
        (slot, at): (usize, u8),
        service: HotService,
        hot: HotClient,
        visit: &mut impl FnMut(&mut Self, Step),
    ) -> usize {
        let calls_are_steps = self.world.setup.calls_are_steps;
        // The summary only has each client's newest session. An older one can be in use only on a further connection.
        let is_newest = (service.alive >> (4 * slot)) as u8 & 15 == hot.session;
        let alive = hot.session != 0 && (is_newest || hot.has_further && self.is_alive(state, slot, hot.session));
        let mut forced = 0;
        if hot.incoming {
            forced += 1;
            visit(self, Step::new(StepKind::Deliver, slot, 0).on(at));
        }
        // An atomic call delivers its reply at once, so earlier frames must arrive first. It also needs a live session,
        // unless it opens one.
        let can_serve =
            hot.outgoing && hot.link == Link::Up && (!calls_are_steps || !hot.incoming && (hot.opens || alive));
        if can_serve && (self.world.setup.followers == 0 || self.can_serve(state, slot, at)) {
            forced += 1;
            let step = Step::new(StepKind::Serve, slot, 0).on(at);
            // A request has variants if it closes a session, whose nodes are deleted in any order, or if it lists
            // children and some program was seen to depend on their order.
            match service.orders.then(|| self.closed_session(state, slot, at)).flatten() {
                Some(session) => self.for_each_order(state, step, End::Session(session), visit),
                None => {
                    visit(self, step);
                    let most = self.world.automaton.orders_of_lists();
                    if most > 1 {
                        let orders = orders(self.listed_children(state, slot, at)).min(most);
                        (1..orders).for_each(|order| visit(self, step.in_way(order)));
                    }
                }
            }
        }
        // A library reconnects only after its program has received every frame of the old connection.
        if hot.link == Link::Down && !hot.incoming && !hot.gone {
            forced += self.reconnect_steps(state, (slot, at), visit);
        }
        // With atomic calls, an expiry does not close the connection. The client learns of it in a step of its own.
        if calls_are_steps && hot.session != 0 && hot.link == Link::Up && !alive {
            forced += 1;
            visit(self, Step::new(StepKind::Notice, slot, 0).on(at));
        }
        forced
    }

    /// Whether the client's session with this index is alive.
    #[cold]
    fn is_alive(&self, state: &State, slot: usize, index: u8) -> bool {
        self.world.services.get(state.services()).zookeeper().is_alive(who(slot, index.into()))
    }

    /// The session that the connection's oldest request closes, if that request goes to the leader.
    fn closed_session(&self, state: &State, slot: usize, at: u8) -> Option<OwnerId> {
        let connection = self.world.clients.get(state.client(slot)).connection(at);
        let closes = connection.server == LEADER && connection.out[0] == Request::CloseSession;
        closes.then(|| self.world.session_of(connection, slot))
    }

    /// The number of children that the connection's oldest request lists, or 0 if their order cannot vary.
    fn listed_children(&self, state: &State, slot: usize, at: u8) -> usize {
        let connection = self.world.clients.get(state.client(slot)).connection(at);
        let (Request::GetChildren { path, .. } | Request::GetChildren2 { path, .. }) = &connection.out[0] else {
            return 0;
        };
        let mut path = *path;
        self.world.own_names(&mut path, slot, false);
        let ensemble = &self.world.services.get(state.services()).ensemble;
        if self.world.setup.calls_are_steps { 0 } else { ensemble.at(connection.server).children(path).len() }
    }

    /// Visits a step that ends a session, once for each distinguishable order in which the session's nodes are deleted.
    fn for_each_order(&mut self, state: &State, step: Step, end: End, visit: &mut impl FnMut(&mut Self, Step)) {
        visit(self, step);
        if self.hot_service(state.services()).orders {
            let orders =
                self.service(state.services()).orders.iter().find(|known| known.0 == end).map_or(1, |known| known.1);
            (1..orders).for_each(|order| visit(self, step.in_way(order)));
        }
    }

    /// Whether the connection's server can serve its oldest request now.
    fn can_serve(&self, state: &State, slot: usize, at: u8) -> bool {
        let client = self.world.clients.get(state.client(slot));
        let (server, session) = (self.world.server_of(client, slot, at), self.world.requesting(client, slot, at));
        self.world.services.get(state.services()).ensemble.takes(server, session, &client.connection(at).out[0])
    }

    /// Visits the steps of a disconnected library: it reconnects, or expires its session by its own clock.
    fn reconnect_steps(
        &mut self,
        state: &State,
        (slot, at): (usize, u8),
        visit: &mut impl FnMut(&mut Self, Step),
    ) -> usize {
        let world = self.world;
        let mut forced = 1;
        // If connections can break at all, the first attempt to reconnect can fail too, along with the queued requests.
        let connection = world.clients.get(state.client(slot)).connection(at);
        let fails = !connection.out.is_empty()
            && world.setup.budget.disconnects > 0
            && self.is_fault_target(slot, state.client(slot));
        let mut reconnect = |engine: &mut Self, server: u8| {
            let step = Step::new(StepKind::Reconnect, slot, server.into()).on(at);
            visit(engine, step);
            if fails {
                visit(engine, step.in_way(1));
            }
        };
        if world.setup.followers == 0 {
            reconnect(self, LEADER);
        } else {
            let servers = world.reachable(world.services.get(state.services()), connection, slot);
            forced = servers.len();
            servers.iter().for_each(|&server| reconnect(self, server));
            // A client that asks for its session and leaves before the reply spends a disconnect.
            if world.setup.quirks.asks_and_leaves
                && state.may_inject(Fault::Disconnect)
                && self.is_fault_target(slot, state.client(slot))
            {
                for server in servers.into_iter().filter(|s| *s != LEADER) {
                    visit(self, Step::new(StepKind::Ask, slot, server.into()).on(at));
                }
            }
        }
        if world.setup.clients[slot].expires_locally {
            visit(self, Step::new(StepKind::GiveUp, slot, 0).on(at));
        }
        forced
    }

    /// Visits the steps among ZooKeeper's servers: replication, resynchronisation and elections.
    fn server_steps(&mut self, state: &State, service: HotService, visit: &mut impl FnMut(&mut Self, Step)) -> usize {
        let (budget, mut forced) = (state.budget(), 0);
        // The server may never read a write whose connection has closed, so accepting one is not forced.
        if service.adrift {
            for at in self.world.services.get(state.services()).ensemble.next_adrift() {
                visit(self, Step::new(StepKind::Accept, LEADER.into(), at));
            }
        }
        for server in 1..=self.world.setup.followers {
            let bit = 1 << (server - 1);
            if service.forwarded & bit != 0 {
                forced += 1;
                self.for_each_order(state, Step::new(StepKind::Accept, server, 0), End::Accepted(server as u8), visit);
            }
            if service.behind & bit != 0 {
                forced += 1;
                self.for_each_order(state, Step::new(StepKind::Commit, server, 0), End::Committed(server as u8), visit);
            }
            if Fault::Resync.left(budget) > 0 {
                self.for_each_loss(state, Some(server as u8), &mut |engine, lost| {
                    visit(engine, Step::new(StepKind::Resync, server, lost));
                });
            }
        }
        if Fault::Election.left(budget) > 0 {
            self.for_each_loss(state, None, &mut |engine, lost| visit(engine, Step::new(StepKind::Elect, 0, lost)));
        }
        forced
    }

    /// Calls `visit` with each set of clients, as bits by slot, that can lose their frames in flight when a server
    /// fails. `None` means that all servers fail.
    fn for_each_loss(&mut self, state: &State, server: Option<u8>, visit: &mut impl FnMut(&mut Self, u16)) {
        let mut may = 0u16;
        for slot in 0..self.client_count {
            let client = self.world.clients.get(state.client(slot));
            let mut here = client.connections().filter(|(_, it)| server.is_none_or(|server| it.server == server));
            let may_lose = here.any(|(_, it)| it.link == Link::Up && !it.incoming.is_empty());
            may |= u16::from(may_lose && !self.hot_client(state.client(slot)).over) << slot;
        }
        // Every subset of the bits, from none to all.
        let mut lost = 0u16;
        loop {
            visit(self, lost);
            if lost == may {
                return;
            }
            lost = lost.wrapping_sub(may) & may;
        }
    }

    /// Visits the steps that involve no server: timers, `work()`, choices, writes to the resource, and interrupts.
    fn local_steps(&mut self, state: &State, slot: usize, visit: &mut impl FnMut(&mut Self, Step)) -> usize {
        let client_id = state.client(slot);
        let info = self.client(client_id);
        let interrupts = info.interrupts && state.may_inject(Fault::Interrupt);
        if info.local.is_empty() && info.effects.is_empty() && !interrupts {
            return 0;
        }
        let (local, effects) = (info.local.clone(), info.effects.clone());
        let mut forced = effects.len();
        for step in effects {
            visit(self, Step { slot: slot as u8, ..step });
        }
        for (pos, choices) in local {
            if choices == WORK {
                forced += 1;
                visit(self, Step::work(slot, pos));
                continue;
            }
            for value in 0..choices {
                forced += 1;
                visit(self, Step::new(StepKind::Local, slot, u16::from(pos) | u16::from(value) << 8));
            }
        }
        if interrupts {
            let key = self.world.automaton.state(self.world.clients.get(client_id).node);
            let interrupt = |(pos, op): (u8, &Operation)| (*op == Operation::Interrupt).then_some(pos);
            for pos in local_operations(key).filter_map(interrupt) {
                visit(self, Step::new(StepKind::Interrupt, slot, u16::from(pos)));
            }
        }
        forced
    }

    /// Visits the faults of one client: a disconnect, a crash or a restart.
    fn client_faults(&mut self, budget: u32, slot: usize, hot: HotClient, visit: &mut impl FnMut(&mut Self, Step)) {
        if Fault::Disconnect.left(budget) > 0 && hot.link == Link::Up && !hot.over {
            visit(self, Step::new(StepKind::Cut, slot, 0));
        }
        if Fault::Crash.left(budget) > 0 && !hot.crashed && !hot.over {
            visit(self, Step::new(StepKind::Crash, slot, 0));
        }
        if Fault::Restart.left(budget) > 0 && hot.crashed {
            visit(self, Step::new(StepKind::Restart, slot, 0));
        }
    }

    /// Visits the steps in which ZooKeeper ends a session.
    #[inline]
    fn session_steps(&mut self, state: &State, service: HotService, visit: &mut impl FnMut(&mut Self, Step)) -> usize {
        let mut forced = 0;
        if service.mixed {
            let sessions = self.service(state.services()).sessions.clone();
            for session in sessions {
                forced += self.session_step(state, session.id, session.is_closing, visit);
            }
            return forced;
        }
        // Usually each client has at most one session, and none is closing. The hot summaries then rule most steps out.
        let may_expire = state.may_inject(Fault::Expiry);
        for slot in 0..self.client_count {
            let index = (service.alive >> (4 * slot)) as u16 & 15;
            let hot = self.hot_client(state.client(slot));
            let is_abandoned = !hot.has(index) || hot.gone;
            if index != 0 && (is_abandoned || may_expire && !hot.over) {
                forced += self.session_step(state, who(slot, index as usize), false, visit);
            }
        }
        forced
    }

    /// Visits the next stage in the end of one session. Returns 1 if that step is forced.
    fn session_step(
        &mut self,
        state: &State,
        session: OwnerId,
        closing: bool,
        visit: &mut impl FnMut(&mut Self, Step),
    ) -> usize {
        let slot = slot_of(session);
        let mut ends = |engine: &mut Self, kind: StepKind| {
            let step = Step::new(kind, slot, session);
            // The nodes are deleted when the end is applied, or with the expiry itself if calls are atomic.
            match kind == StepKind::Apply || engine.world.setup.calls_are_steps {
                true => engine.for_each_order(state, step, End::Session(session), visit),
                false => visit(engine, step),
            }
        };
        if closing {
            ends(self, StepKind::Apply);
            return 1;
        }
        let hot = self.hot_client(state.client(slot));
        // Nobody keeps the session alive, so it must expire, and that costs no fault.
        if hot.gone || !hot.has(session % 16) {
            ends(self, StepKind::Lapse);
            return 1;
        }
        let spared = hot.over || !self.is_fault_target(slot, state.client(slot));
        if state.may_inject(Fault::Expiry) && !spared {
            ends(self, StepKind::Expire);
        }
        0
    }
}
