//! ZooKeeper's lock recipe in the style of stateright's examples. Each call to the server is one step.

use stateright::{Model, Property};

use crate::Bounds;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum Phase {
    Idle,
    Created,
    Listed,
    Holding,
    Waiting,
    Notified,
    Worked,
    Done,
    Lost,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Client {
    phase: Phase,
    /// The owner of the watched node, while that node exists.
    predecessor: Option<u8>,
    is_expired: bool,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct State {
    clients: Vec<Client>,
    /// The owners of the lock nodes, oldest first.
    queue: Vec<u8>,
}

#[derive(Clone, Debug, PartialEq)]
pub enum Step {
    Create,
    List,
    Watch,
    ReceiveEvent,
    Work,
    Delete,
    Expire,
    NoticeExpiry,
}

impl State {
    /// Deletes the client's node and fires the watch on it.
    fn delete(&mut self, id: u8) {
        self.queue.retain(|owner| *owner != id);
        for client in self.clients.iter_mut().filter(|client| client.predecessor == Some(id)) {
            client.predecessor = None;
            if client.phase == Phase::Waiting {
                client.phase = Phase::Notified;
            }
        }
    }
}

pub struct Lock(pub Bounds);

impl Model for Lock {
    type State = State;
    type Action = (u8, Step);

    fn init_states(&self) -> Vec<State> {
        let client = Client { phase: Phase::Idle, predecessor: None, is_expired: false };
        vec![State { clients: vec![client; self.0.clients.into()], queue: Vec::new() }]
    }

    fn actions(&self, state: &State, actions: &mut Vec<(u8, Step)>) {
        let may_expire = state.clients.iter().filter(|client| client.is_expired).count() < self.0.expiries.into();
        for (id, client) in (0..).zip(&state.clients) {
            let is_alive = !client.is_expired;
            match client.phase {
                Phase::Idle if is_alive => actions.push((id, Step::Create)),
                Phase::Created if is_alive => actions.push((id, Step::List)),
                Phase::Listed if is_alive => actions.push((id, Step::Watch)),
                Phase::Notified => actions.push((id, Step::ReceiveEvent)),
                Phase::Holding => actions.push((id, Step::Work)),
                Phase::Worked if is_alive => actions.push((id, Step::Delete)),
                _ => {}
            }
            if is_alive && client.phase != Phase::Done && may_expire {
                actions.push((id, Step::Expire));
            }
            if !is_alive && client.phase != Phase::Lost {
                actions.push((id, Step::NoticeExpiry));
            }
        }
    }

    fn next_state(&self, state: &State, (id, step): (u8, Step)) -> Option<State> {
        let mut next = state.clone();
        let client = &mut next.clients[usize::from(id)];
        match step {
            Step::Create => {
                client.phase = Phase::Created;
                next.queue.push(id);
            }
            Step::List => match next.queue.iter().position(|owner| *owner == id)? {
                0 => client.phase = Phase::Holding,
                position => (client.phase, client.predecessor) = (Phase::Listed, Some(next.queue[position - 1])),
            },
            Step::Watch => client.phase = if client.predecessor.is_some() { Phase::Waiting } else { Phase::Created },
            Step::ReceiveEvent => client.phase = Phase::Created,
            Step::Work => client.phase = Phase::Worked,
            Step::Delete => {
                client.phase = Phase::Done;
                next.delete(id);
            }
            Step::Expire => {
                (client.is_expired, client.predecessor) = (true, None);
                next.delete(id);
            }
            Step::NoticeExpiry => (client.phase, client.predecessor) = (Phase::Lost, None),
        }
        Some(next)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![Property::always("at most one live holder", |_, state: &State| {
            let holds = |id: &&u8| matches!(state.clients[usize::from(**id)].phase, Phase::Holding | Phase::Worked);
            state.queue.iter().filter(holds).count() <= 1
        })]
    }
}
