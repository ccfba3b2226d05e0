//! Retryable writes: a write that is sent again takes effect once and gets its first response.

use overtake_recipes::StoreError;
use overtake_recipes::client::stores::documents::{Op, TURNS, in_session, turn_of};

use super::options::{Command, Turn};
use super::reply::Code;
use super::{Answered, Documents, Halt, Response, Step};
use overtake_base::names::OwnerId;

impl Documents {
    /// Moves a session to a turn and forgets its earlier writes. A call of an earlier epoch is refused.
    pub(super) fn enter_turn(&mut self, caller: OwnerId, turn: Turn) -> Result<(), Halt> {
        match self.turns.iter_mut().find(|(of, known)| *of == caller && known.session == turn.session) {
            Some((_, known)) if *known == turn => return Ok(()),
            Some((_, known)) if known.epoch > turn.epoch => return Err(Halt::Code(Code::TransactionTooOld)),
            Some((_, known)) => *known = turn,
            None => self.turns.push((caller, turn)),
        }
        let is_foreign = |write: &Answered| (write.caller, write.session) != (caller, Some(turn.session));
        self.data.answered.retain(is_foreign);
        if let Some(replica) = &mut self.replica {
            replica.data.answered.retain(is_foreign);
            replica.log.iter_mut().for_each(|entry| entry.answered = entry.answered.take().filter(is_foreign));
        }
        Ok(())
    }

    /// The first response to a write that has taken effect already. This is checked before each step, because another
    /// copy of the call may have finished since the last one.
    pub(super) fn repeated(&mut self, caller: OwnerId, command: &Command<'_>) -> Result<Option<Step>, Halt> {
        let writes_many = matches!(command.op, Op::UpdateMany(..) | Op::DeleteMany(_) | Op::CreateIndex(_));
        let is_retryable = command.transaction.is_none() && command.is_write() && !writes_many;
        let Some(operation) = command.operation.filter(|_| is_retryable) else { return Ok(None) };
        self.take_turn(caller, operation)?;
        let key = (caller, command.options.turn.map(|turn| turn.session), operation);
        let known = self.data.answered.iter().find(|write| (write.caller, write.session, write.operation) == key);
        Ok(known.map(|write| Step::written(write.response.clone(), write.upserted.clone())))
    }

    /// The counterpart of `enter_turn` for models that number their own writes with [`in_session`].
    fn take_turn(&mut self, caller: OwnerId, operation: u32) -> Result<(), StoreError> {
        let Some((session, turn)) = turn_of(operation) else { return Ok(()) };
        let is_own = |of: &Answered| of.caller == caller && turn_of(of.operation).is_some_and(|of| of.0 == session);
        let newest = self.data.answered.iter().find(|of| is_own(of)).and_then(|of| turn_of(of.operation));
        match newest.map(|(_, newest)| (TURNS + turn - newest) % TURNS) {
            Some(0) => {}
            Some(ahead) if ahead >= TURNS / 2 => return Err(StoreError::BadRequest),
            _ => {
                self.data.answered.retain(|of| !is_own(of));
                // Nothing has this number but the turn itself.
                let operation = in_session(session, turn.into(), TURNS.pow(5) - 1);
                self.data.answered.push(Answered {
                    caller,
                    session: None,
                    operation,
                    response: Response::Done,
                    upserted: None,
                });
            }
        }
        Ok(())
    }
}
