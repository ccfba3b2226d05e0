//! The lock of [`idiomatic`](crate::idiomatic) with its state packed into two words.

use std::hash::{Hash, Hasher};

use stateright::{Model, Property};

use crate::Bounds;

const IDLE: u32 = 0;
const CREATED: u32 = 1;
const LISTED: u32 = 2;
const HOLDING: u32 = 3;
const WAITING: u32 = 4;
const NOTIFIED: u32 = 5;
const WORKED: u32 = 6;
const DONE: u32 = 7;
const LOST: u32 = 8;

/// A field of a client's byte: its offset and its mask.
type Field = (u32, u64);
const PHASE: Field = (0, 0b1111);
/// The number of the watched client plus one, or 0.
const PREDECESSOR: Field = (4, 0b111);
const EXPIRED: Field = (7, 0b1);

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct State {
    /// One byte for each client.
    pub clients: u64,
    /// Three bits for each node, oldest first: the number of its owner plus one.
    pub queue: u32,
}

impl Hash for State {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        hasher.write_u128(u128::from(self.queue) << 64 | u128::from(self.clients));
    }
}

impl State {
    #[inline(always)]
    fn get(self, client: u32, (offset, mask): Field) -> u32 {
        (self.clients >> (8 * client + offset) & mask) as u32
    }

    #[inline(always)]
    fn with(self, client: u32, (offset, mask): Field, value: u32) -> Self {
        let shift = 8 * client + offset;
        Self { clients: self.clients & !(mask << shift) | u64::from(value) << shift, ..self }
    }

    #[inline(always)]
    fn owner(self, position: u32) -> u32 {
        self.queue >> (3 * position) & 0b111
    }

    /// The position of the client's node, or the length of the queue if it has none.
    #[inline(always)]
    fn position(self, client: u32) -> u32 {
        let mut position = 0;
        while self.owner(position) != client + 1 && self.owner(position) != 0 {
            position += 1;
        }
        position
    }
}

#[derive(Clone, Copy)]
pub struct Lock {
    clients: u32,
    expiries: u32,
}

impl Lock {
    pub fn new(bounds: Bounds) -> Self {
        assert!(bounds.clients <= 7, "three bits name at most seven clients");
        Self { clients: bounds.clients.into(), expiries: bounds.expiries.into() }
    }

    /// Deletes the client's node and fires the watch on it.
    #[inline(always)]
    fn delete(self, mut state: State, client: u32) -> State {
        let shift = 3 * state.position(client);
        state.queue = state.queue & ((1 << shift) - 1) | state.queue >> (shift + 3) << shift;
        for other in 0..self.clients {
            if state.get(other, PREDECESSOR) == client + 1 {
                state = state.with(other, PREDECESSOR, 0);
                if state.get(other, PHASE) == WAITING {
                    state = state.with(other, PHASE, NOTIFIED);
                }
            }
        }
        state
    }

    #[inline(always)]
    pub fn successors(self, state: State, mut emit: impl FnMut(State)) {
        let may_expire = (state.clients & 0x8080_8080_8080_8080).count_ones() < self.expiries;
        for client in 0..self.clients {
            let (phase, is_alive) = (state.get(client, PHASE), state.get(client, EXPIRED) == 0);
            let enter = |phase| state.with(client, PHASE, phase);
            match phase {
                IDLE if is_alive => {
                    let length = (u32::BITS - state.queue.leading_zeros()).div_ceil(3);
                    emit(State { queue: state.queue | (client + 1) << (3 * length), ..enter(CREATED) });
                }
                CREATED if is_alive => emit(match state.position(client) {
                    0 => enter(HOLDING),
                    position => enter(LISTED).with(client, PREDECESSOR, state.owner(position - 1)),
                }),
                LISTED if is_alive => emit(enter(if state.get(client, PREDECESSOR) == 0 { CREATED } else { WAITING })),
                NOTIFIED => emit(enter(CREATED)),
                HOLDING => emit(enter(WORKED)),
                WORKED if is_alive => emit(self.delete(enter(DONE), client)),
                _ => {}
            }
            if is_alive && phase != DONE && may_expire {
                emit(self.delete(state.with(client, EXPIRED, 1).with(client, PREDECESSOR, 0), client));
            }
            if !is_alive && phase != LOST {
                emit(enter(LOST).with(client, PREDECESSOR, 0));
            }
        }
    }

    #[inline(always)]
    pub fn has_one_holder_at_most(self, state: State) -> bool {
        let holds = |&client: &u32| matches!(state.get(client, PHASE), HOLDING | WORKED);
        (0..self.clients).filter(holds).filter(|&client| state.get(client, EXPIRED) == 0).count() <= 1
    }
}

/// An action is the state that it leads to, so only stateright's engine is measured.
impl Model for Lock {
    type State = State;
    type Action = State;

    fn init_states(&self) -> Vec<State> {
        vec![State::default()]
    }

    fn actions(&self, state: &State, actions: &mut Vec<State>) {
        self.successors(*state, |next| actions.push(next));
    }

    fn next_state(&self, _: &State, next: State) -> Option<State> {
        Some(next)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![Property::always("at most one live holder", |lock: &Self, state| lock.has_one_holder_at_most(*state))]
    }
}
