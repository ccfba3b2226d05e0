//! The layout of a global state, and its accessors. No other file indexes a state.
//!
//! A state is a *row* of `u32`s. For a world of `n` clients:
//!
//! ```text
//!      0         1          2                n + 1         n + 2
//! ┌────────┬──────────┬──────────┬─────┬──────────────┬╌╌╌╌╌╌╌╌╌╌╌┐
//! │ budget │ services │ client 0 │  …  │ client n - 1 │   clock   ╎
//! └────────┴──────────┴──────────┴─────┴──────────────┴╌╌╌╌╌╌╌╌╌╌╌┘
//! ```
//!
//! | word | contents |
//! |---|---|
//! | budget | the remaining faults of clients and of ZooKeeper; `ServerState::faults` has those of the stores |
//! | services | the id of an interned `ServerState`, which holds all servers |
//! | client | the id of an interned `ClientState`; a client's index among these words is its *slot* |
//! | clock | the id of an interned `Clock`; only a world with a clock has this word |
//!
//! Searches and the public API pass rows as `&[u32]`, which [`Row`] reads. The engine copies a row into a [`State`] to
//! modify it. The accessors are always inlined, because they run for every successor, in unoptimised builds too.

use std::ops::Deref;

use super::{Fault, MOST_CLIENTS};

const BUDGET: usize = 0;
const SERVICES: usize = 1;
const FIRST_CLIENT: usize = 2;
/// The length of the longest row, which has the maximum number of clients and a clock.
const MAX_WORDS: usize = FIRST_CLIENT + MOST_CLIENTS + 1;

/// The id of an interned `ServerState`.
pub(crate) type ServicesId = u32;
/// The id of an interned `ClientState`. It identifies a value, so clients in different slots can have the same id.
pub(crate) type ClientId = u32;
/// The id of an interned `Clock`.
pub(crate) type ClockId = u32;

/// Assembles a row from its parts.
pub(super) fn new_row(budget: u32, services: ServicesId, clients: &[ClientId], clock: Option<ClockId>) -> Vec<u32> {
    let mut row = vec![budget, services];
    row.extend_from_slice(clients);
    row.extend(clock);
    row
}

/// Named access to the words of a row. A row does not record its number of clients, so some methods take it.
pub(crate) trait Row {
    /// The packed fault budget, which [`Fault::left`] decodes.
    fn budget(&self) -> u32;

    /// Whether the budget allows another fault of this kind. It must be a fault of a client or of ZooKeeper.
    fn may_inject(&self, fault: Fault) -> bool;

    /// The state of all servers.
    fn services(&self) -> ServicesId;

    /// The state of the client in this slot.
    fn client(&self, slot: usize) -> ClientId;

    /// The states of all clients, by slot.
    fn clients(&self, client_count: usize) -> &[ClientId];

    /// The state of the clock. The world must have one.
    fn clock(&self, client_count: usize) -> ClockId;

    /// Returns a copy of the row with another state of the servers.
    fn with_services(&self, services: ServicesId) -> Vec<u32>;
}

impl Row for [u32] {
    #[inline(always)]
    fn budget(&self) -> u32 {
        self[BUDGET]
    }

    #[inline(always)]
    fn may_inject(&self, fault: Fault) -> bool {
        fault.left(self[BUDGET]) > 0
    }

    #[inline(always)]
    fn services(&self) -> ServicesId {
        self[SERVICES]
    }

    #[inline(always)]
    fn client(&self, slot: usize) -> ClientId {
        self[FIRST_CLIENT + slot]
    }

    #[inline(always)]
    fn clients(&self, client_count: usize) -> &[ClientId] {
        &self[FIRST_CLIENT..FIRST_CLIENT + client_count]
    }

    #[inline(always)]
    fn clock(&self, client_count: usize) -> ClockId {
        self[FIRST_CLIENT + client_count]
    }

    fn with_services(&self, services: ServicesId) -> Vec<u32> {
        let mut row = self.to_vec();
        row[SERVICES] = services;
        row
    }
}

/// A mutable copy of a row, padded with zeros to a fixed size so that it lives on the stack. It dereferences to a
/// [`Row`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct State([u32; MAX_WORDS]);

impl State {
    #[inline(always)]
    pub fn new(row: &[u32]) -> Self {
        let mut words = [0; MAX_WORDS];
        words[..row.len()].copy_from_slice(row);
        Self(words)
    }

    /// The row without the padding.
    #[inline(always)]
    pub fn row(&self, client_count: usize, has_clock: bool) -> &[u32] {
        &self.0[..FIRST_CLIENT + client_count + has_clock as usize]
    }

    /// Takes one fault of this kind from the budget.
    #[inline(always)]
    pub fn spend(&mut self, fault: Fault) {
        fault.spend(&mut self.0[BUDGET]);
    }

    #[inline(always)]
    pub fn set_services(&mut self, services: ServicesId) {
        self.0[SERVICES] = services;
    }

    #[inline(always)]
    pub fn set_client(&mut self, slot: usize, client: ClientId) {
        self.0[FIRST_CLIENT + slot] = client;
    }

    #[inline(always)]
    pub fn clients_mut(&mut self, client_count: usize) -> &mut [ClientId] {
        &mut self.0[FIRST_CLIENT..FIRST_CLIENT + client_count]
    }

    #[inline(always)]
    pub fn set_clock(&mut self, client_count: usize, clock: ClockId) {
        self.0[FIRST_CLIENT + client_count] = clock;
    }
}

impl Deref for State {
    type Target = [u32];

    #[inline(always)]
    fn deref(&self) -> &[u32] {
        &self.0
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_accessor_reaches_its_own_word_of_the_longest_row() {
        let mut clients: Vec<ClientId> = (100..).take(MOST_CLIENTS).collect();
        let mut state = State::new(&new_row(7, 8, &clients, Some(9)));
        assert_eq!((state.budget(), state.services(), state.clock(MOST_CLIENTS)), (7, 8, 9));
        assert_eq!(state.clients(MOST_CLIENTS), clients);

        state.set_services(18);
        state.set_client(MOST_CLIENTS - 1, 200);
        state.set_clock(MOST_CLIENTS, 19);
        clients[MOST_CLIENTS - 1] = 200;
        assert_eq!(state.row(MOST_CLIENTS, true), new_row(7, 18, &clients, Some(19)));
        assert_eq!(state.row(MOST_CLIENTS, false), new_row(7, 18, &clients, None));
    }
}
