//! The functions that return released types.

use overtake_stores::{Answer, Call, Progress, RecordedCall, Stores};

use super::{Flight, LateCall, NodeKey, Obs, OpView};
use crate::program::{Automaton, Bind, NodeId, Step};
use crate::world::call_log::CallLog;
use crate::world::{ClientView, View, looks};

impl Automaton {
    /// The former name of [`disable_renumbering`](Self::disable_renumbering).
    #[doc(hidden)]
    pub fn let_names_return(&self) {
        self.disable_renumbering();
    }

    /// The state of a node, with canonical ids.
    pub fn node(&self, id: NodeId) -> &NodeKey {
        self.state(id).released()
    }

    /// Whether the client behaves differently at this node if the observation and the next one share a wake-up.
    pub fn coalesces(&self, node: NodeId, obs: &Obs) -> bool {
        self.coalesces_at(node, &obs.into())
    }

    /// Takes one transition. `obs` uses the world's ids, with [`OWN`](crate::program::OWN) for the client itself.
    pub fn step(&self, node: NodeId, bind: &Bind, obs: Obs) -> Step {
        self.transition(node, bind, (&obs).into())
    }
}

impl<'a> View<'a> {
    /// The servers other than ZooKeeper.
    pub fn stores(&self) -> &'a Stores {
        self.services().released_stores()
    }

    /// The calls to the stores so far, in the order of their start, if the world records them.
    pub fn recorded_calls(&self) -> Option<Vec<RecordedCall>> {
        self.services().call_log.as_ref().map(|log| log.released())
    }
}

impl CallLog {
    pub(super) fn released(&self) -> Vec<RecordedCall> {
        let calls = self.calls.iter().map(|call| {
            let reply = call.reply.clone().map(|(time, reply)| (time, reply.map(|reply| Answer::lossy(&reply))));
            RecordedCall::new((call.slot, call.life), Call::lossy(&call.request), call.started, reply)
        });
        calls.collect()
    }
}

impl<'a> ClientView<'a> {
    /// The client's node in the automaton, or `None` if the client has crashed.
    pub fn key(&self) -> Option<&'a NodeKey> {
        Some(self.state()?.released())
    }

    /// The client's pending operations, in the world's names.
    #[doc(hidden)]
    pub fn operations(&self) -> impl Iterator<Item = OpView> {
        self.pending_operations().map(|op| (&op).into())
    }

    /// The client's store calls to which no store has replied yet, with the world's ids, oldest first.
    pub fn unanswered(&self) -> impl Iterator<Item = Call> + '_ {
        let open = self.flights().iter().enumerate().filter(|(_, flight)| !matches!(flight, Flight::Answered(_)));
        open.filter_map(|(at, _)| Some(self.call(at)?.0))
    }

    /// Returns the pending store call at this index, with the world's ids, and the store's progress on it.
    pub fn call(&self, at: usize) -> Option<(Call, Option<Progress>)> {
        let (request, progress) = self.pending_call(at)?;
        Some((Call::lossy(&request), progress.as_ref().and_then(Progress::of)))
    }

    /// The status of each pending store call, oldest first.
    pub fn flights(&self) -> &'a [Flight] {
        looks::details();
        &self.client.released().flights
    }

    /// The store calls that are still in flight although the client no longer waits for them.
    pub fn late_calls(&self) -> &'a [LateCall] {
        looks::details();
        &self.client.released().late_calls
    }
}
