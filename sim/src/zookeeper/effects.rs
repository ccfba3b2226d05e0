//! What a step of a server reports to the engine, besides its reply.

use super::Notification;
use super::ensemble::Sent;

/// The side effects of one step. A single server sends [`Notification`]s, and an ensemble wraps them in [`Sent`].
#[derive(Debug)]
pub(crate) struct Effects<M = Notification> {
    /// The messages to clients, in order.
    pub sent: Vec<M>,
    /// Whether the step has deleted a node that named sequential children. If that node is created again, its counter
    /// restarts and earlier names recur, so the engine must stop renumbering them.
    pub has_deleted_counter: bool,
}

impl<M> Default for Effects<M> {
    fn default() -> Self {
        Self { sent: Vec::new(), has_deleted_counter: false }
    }
}

impl<M> Effects<M> {
    /// Runs a step for a caller that only needs its messages, and appends them to `out`.
    pub fn send_to<T>(out: &mut Vec<M>, step: impl FnOnce(&mut Self) -> T) -> T {
        let mut effects = Self { sent: std::mem::take(out), has_deleted_counter: false };
        let result = step(&mut effects);
        *out = effects.sent;
        result
    }
}

impl Effects<Sent> {
    /// Runs a step of one of the ensemble's servers, and adds its effects.
    pub fn of_server<T>(&mut self, step: impl FnOnce(&mut Effects) -> T) -> T {
        let mut effects = Effects::default();
        let result = step(&mut effects);
        self.sent.extend(effects.sent.into_iter().map(Sent::Event));
        self.has_deleted_counter |= effects.has_deleted_counter;
        result
    }
}

#[cfg(test)]
mod tests {
    use overtake_recipes::CreateMode;

    use super::*;
    use crate::names::{Text, who};
    use crate::zookeeper::ensemble::{Ensemble, LEADER, Quirks};
    use crate::zookeeper::{Request, Write, ZooKeeper};

    fn create(path: &str, mode: CreateMode) -> Write {
        Write::Create { path: Text::new(path), data: None, mode }
    }

    fn delete(path: Text) -> Write {
        Write::Delete { path, version: None }
    }

    /// Makes the leader serve a request. Returns whether it reports a deleted counter.
    fn serve(ensemble: &mut Ensemble, request: Request) -> bool {
        let mut effects = Effects::default();
        ensemble.serve_request(LEADER, who(0, 1), &request, &mut effects, Quirks::default());
        effects.has_deleted_counter
    }

    /// A server with the container `/parent`, whose only child was deleted.
    fn after_one_child(mode: CreateMode) -> Ensemble {
        let mut ensemble = Ensemble::new(ZooKeeper::default(), 0);
        ensemble.open_session(who(0, 1));
        assert!(!serve(&mut ensemble, Request::Write(create("/parent", CreateMode::Container))));
        assert!(!serve(&mut ensemble, Request::Write(create("/parent/child-", mode))));
        let child = ensemble.leader.children(Text::new("/parent"))[0];
        assert!(!serve(&mut ensemble, Request::Write(delete(child))));
        ensemble
    }

    #[test]
    fn deleting_a_node_is_reported_only_if_it_had_sequential_children() {
        let parent = delete(Text::new("/parent"));
        for mode in [CreateMode::Persistent, CreateMode::PersistentSequential] {
            assert_eq!(serve(&mut after_one_child(mode), Request::Write(parent)), mode.is_sequential());

            let recreate = Request::Multi([parent, create("/parent", CreateMode::Persistent)].into());
            assert_eq!(serve(&mut after_one_child(mode), recreate), mode.is_sequential());

            let mut effects = Effects::default();
            after_one_child(mode).sweep_container(0, &mut effects);
            assert_eq!(effects.has_deleted_counter, mode.is_sequential());
        }
    }
}
