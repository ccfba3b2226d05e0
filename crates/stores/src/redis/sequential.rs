//! The server as its own sequential specification, for checking linearizability.

use overtake_platform::Refusal;

use super::command_table::find;
use super::turn::{READS, Spec, WRITES};
use super::{Ask, Command, ConnectionId, Redis, Reply, Request};

/// A command depends on the clock if this many milliseconds make a difference.
const CLOCK_SHIFT: i64 = 1001;

impl Redis {
    /// The server after a request with at most one command, or `None` if that cannot have the expected reply. Only a
    /// reply that depends on nothing but the data is compared.
    #[doc(hidden)]
    pub fn after(&self, connection: ConnectionId, request: &Request, expected: Option<&Reply>) -> Option<Self> {
        let mut after = self.clone();
        let Ask::Commands(commands) = &request.ask else {
            after.close(connection);
            return Some(after);
        };
        let (command, mut earlier) = (&commands[0], Self { now: self.now - CLOCK_SHIFT, ..self.clone() });
        let (reply, other) = (after.at_once(connection, command), earlier.at_once(connection, command));
        let waits_for_next_entry = Self::may_wait(command) && command.iter().any(|word| **word == *b"$");
        if waits_for_next_entry || !after.items().map(|it| &it.2.value).eq(earlier.items().map(|it| &it.2.value)) {
            let evidence = format!("linearizable() does not support {request}, which depends on when it is sent");
            Refusal::unsupported(evidence, "state the invariant with `.always(…)` instead").raise()
        }
        let is_of_data = |spec: &Spec| spec.is & (READS | WRITES) != 0 && spec.name != "wait" || spec.name == "exec";
        let reads_data = find(command).is_some_and(is_of_data) && !matches!(reply, Some(Reply::Verbatim(_)));
        let sorted = |reply: &Reply| {
            let mut replies = [reply.clone()];
            request.each_unordered(&mut replies, &mut |list| list.sort_by_cached_key(|it| format!("{it:?}")));
            replies
        };
        let compared = expected.zip(reply.as_ref()).filter(|_| reads_data && reply == other);
        compared.is_none_or(|(expected, reply)| sorted(expected) == sorted(reply)).then_some(after)
    }

    /// A blocking command takes effect at the instant at which it is served, or times out.
    fn at_once(&mut self, connection: ConnectionId, command: &Command) -> Option<Reply> {
        self.command(connection, command).or_else(|| {
            self.time_out(connection);
            self.answer(connection)
        })
    }
}
