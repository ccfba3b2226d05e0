//! A step in a sentence.

use overtake_recipes::{EventKind, SessionState};
use overtake_sim::world::{Action, Frame, Unanswered, server_name};

use super::moment::Moment;
use super::wording::{as_sent, of_client};

/// Describes the step, without a full stop.
pub(super) fn step(moment: &Moment<'_>) -> String {
    let (name, session) = (moment.name(), moment.ended_session());
    let detail = &moment.taken.detail;
    let mut action = detail.action.clone();
    if let Action::Call { call, .. } | Action::Answer { call, .. } | Action::NoAnswer { call, .. } = &mut action {
        *call = as_sent(&moment.before, call);
    }
    let said = match &action {
        Action::Request { server, request } => served(moment, *server, request),
        Action::Reply { asked, answer } if asked.starts_with("create ") && answer.starts_with("created ") => {
            format!("{name} learns that it has {answer}")
        }
        Action::Reply { asked, answer } if asked.is_empty() => format!("{name} gets the reply: {answer}"),
        Action::Reply { asked, answer } => format!("{name} gets the reply to {asked}: {answer}"),
        Action::Event { path, kind } => format!("{name} is told that {}", event(path, *kind)),
        Action::Connection(state) => format!("{name} {}", learns(*state)),
        Action::Notice => format!("{name} {}", learns(SessionState::Expired)),
        Action::Work("work") => format!("{name}'s work is done"),
        Action::Work(label) => format!("{name} finishes “{label}”"),
        Action::Choice(value) => format!("{name} chooses {value}"),
        Action::Timer(_) => format!("{name}'s timer runs out"),
        Action::Interrupt(_) => format!("{name}'s call is interrupted and ends where it waits"),
        Action::Pause => format!("{name} pauses for two minutes, as in a Full GC, and its timeouts elapse"),
        Action::Reconnect { server, failed } => {
            let server = server.map_or("ZooKeeper".into(), server_name);
            match failed.len() {
                0 => format!("{name} reaches {server} again"),
                _ => {
                    format!("{name} reaches {server} at the second attempt; what it called before the first has failed")
                }
            }
        }
        Action::AskAndLeave { server } => {
            format!("{name} asks {} for its session and goes away before the reply", server_name(*server))
        }
        Action::GiveUp => {
            format!("{name}'s library declares the session expired by its own clock; ZooKeeper does not know")
        }
        Action::Write { path, token, taken } => {
            let word = if *taken { "accepts" } else { "refuses" };
            format!("the storage {word} {name}'s write (lock node {path}, {token})")
        }
        Action::Receipt { token, taken } => {
            format!(
                "{name} learns that the storage has {} its write ({token})",
                if *taken { "accepted" } else { "refused" }
            )
        }
        Action::Disconnect { .. } => format!("the connection between {name} and ZooKeeper breaks"),
        Action::Crash if moment.without_zookeeper() => format!("{name}'s process dies"),
        Action::Crash => format!("{name}'s process dies; ZooKeeper does not know it yet"),
        Action::Restart if moment.without_zookeeper() => format!("{name}'s process starts again"),
        Action::Restart => format!("{name}'s process starts again, with a new session"),
        Action::Expire { by_deposed_leader: true, .. } => {
            format!("a deposed leader expires {name}'s {session}, which is being renewed with the new leader")
        }
        Action::Expire { at_once, .. } => {
            let nodes = if *at_once { "deletes its nodes" } else { "has not deleted its nodes yet" };
            match moment.taken.step.is_fault() {
                true => format!(
                    "ZooKeeper has not heard from {name} for too long (a Full GC, a slow network): it expires its \
                     {session}, and {nodes}"
                ),
                false => format!("ZooKeeper expires {name}'s {session}, and {nodes}"),
            }
        }
        Action::End { .. } => format!("ZooKeeper deletes the nodes of {name}'s expired {session}"),
        Action::Call { call, late: true, outcome } => {
            format!("a call that {name} no longer waits for arrives: {call}{}", outcome_text(outcome.as_deref()))
        }
        Action::Call { call, outcome, .. } if moment.calls_are_steps() => {
            format!("{name} calls {call}{}", outcome_text(outcome.as_deref()))
        }
        Action::Call { call, outcome, .. } => {
            format!("the store carries out {name}'s call: {call}{}", outcome_text(outcome.as_deref()))
        }
        Action::Answer { call, answer } => format!("{name} gets the reply to {call}: {answer}"),
        Action::NoAnswer { call, why } => format!("{name} gets no reply to {call}; {}", unanswered(*why)),
        Action::Duplicate { call } => format!("{name}'s call is sent twice: {call}"),
        Action::Ring { .. } | Action::Commit { .. } | Action::Resync { .. } => {
            detail.to_string().replacen(": ", " ", 1)
        }
        Action::Accept { follower: 0, what } => format!("the server still takes the {what}, whose connection is gone"),
        Action::Accept { follower, what } => format!("the leader takes from follower {follower} the {what}"),
        Action::Elect { alone: true, .. } => {
            "ZooKeeper restarts; every connection breaks, every session gets a fresh time-out".into()
        }
        Action::Elect { .. } => {
            "a new leader is elected; every connection breaks, every session gets a fresh time-out".into()
        }
        Action::Store(what) if moment.taken.step.is_of_clock() && moment.slot().is_some() => {
            match what.strip_prefix(&detail.client).and_then(|rest| rest.strip_prefix(": ")) {
                Some(own) if moment.taken.step.is_pause() => format!("{name} {own}, as in a Full GC"),
                Some(own) => {
                    let own = of_client(&moment.before, moment.taken.step.slot.into(), own);
                    own.strip_prefix("its ").map_or(format!("{name} {own}"), |rest| format!("{name}'s {rest}"))
                }
                None => what.clone(),
            }
        }
        Action::Store(what) => {
            let contents = moment.before.servers().contents();
            match contents.iter().find_map(|(name, _)| {
                what.strip_prefix(name.as_str()).filter(|rest| rest.starts_with(' ')).map(|rest| (name, rest))
            }) {
                Some((name, rest)) => format!("`{name}`{rest}"),
                None => what.clone(),
            }
        }
        Action::Sweep { path } => format!("ZooKeeper deletes the empty container {path}"),
    };
    let said = said + detail.way();
    if detail.unpolled { said + "; it does not look before more has come" } else { said }
}

fn outcome_text(outcome: Option<&str>) -> String {
    match outcome {
        None => ", one step of several".into(),
        Some("") => String::new(),
        Some(outcome) => format!(": {outcome}"),
    }
}

fn unanswered(why: Unanswered) -> &'static str {
    match why {
        Unanswered::Done => "it was carried out, but the reply is lost",
        Unanswered::Lost => "it never arrived",
        Unanswered::Late => "it may still arrive",
    }
}

/// Describes how a ZooKeeper server handles a request.
fn served(moment: &Moment<'_>, server: u8, request: &str) -> String {
    let name = moment.name();
    if moment.calls_are_steps() {
        return format!("{name} calls ZooKeeper: {request}");
    }
    let who = if server == 0 { "ZooKeeper".to_owned() } else { server_name(server) };
    let frames = moment.slot().map(|slot| moment.new_frames(slot)).unwrap_or_default();
    match answer(&frames) {
        Some(answer) if request.starts_with("create ") && answer.to_string().starts_with("created ") => {
            format!("{who} has {answer} for {name}")
        }
        Some(answer) => format!("{who} carries out {name}'s {request}: {answer}"),
        None if server != 0 && frames.is_empty() => format!("{who} takes {name}'s {request}, and asks the leader"),
        None => format!("{name}'s request ({request}) reaches ZooKeeper, which takes nothing from an expired session"),
    }
}

/// The reply among the frames that a request caused; `None` if the request was refused.
pub(super) fn answer(frames: &[Frame]) -> Option<&Frame> {
    frames.iter().find(|frame| matches!(frame, Frame::Reply(_)))
}

/// A watch event, as a clause.
pub(super) fn event(path: &str, kind: EventKind) -> String {
    match kind {
        EventKind::Created => format!("{path} was created"),
        EventKind::Deleted => format!("{path} was deleted"),
        EventKind::DataChanged => format!("the data of {path} changed"),
        EventKind::ChildrenChanged => format!("the children of {path} changed"),
    }
}

/// A change of the session's state, as a verb phrase.
pub(super) fn learns(state: SessionState) -> &'static str {
    match state {
        SessionState::Connected => "learns that it is connected again",
        SessionState::Disconnected => "learns that the connection is lost",
        SessionState::Expired => "learns that its session has expired",
    }
}

/// Capitalises the text and adds a full stop if it has none. A quoted name at the start is unchanged.
pub(super) fn sentence(text: &str) -> String {
    let stop = if text.ends_with(['.', '!', '?']) { "" } else { "." };
    let mut letters = text.chars();
    let first = letters.next().map_or(String::new(), |c| c.to_uppercase().collect());
    format!("{first}{}{stop}", letters.as_str())
}

#[cfg(test)]
mod tests {
    use super::super::moment::named;
    use super::*;

    #[test]
    fn names_stay_what_they_are() {
        assert_eq!(sentence(&format!("{} is done", named("client 1"))), "Client 1 is done.");
        assert_eq!(sentence(&format!("{} is done", named("sets 2"))), "`sets 2` is done.");
    }
}
