//! The rows of a run: one for each request that a server executes, and for each event that a client's author can see.

use std::collections::BTreeMap;

use overtake_recipes::SessionState;
use overtake_sim::names::Text;
use overtake_sim::program::Outcome;
use overtake_sim::world::{Action, StepKind, View};

use super::super::changes::{blocked, marks, nodes};
use super::super::moment::{Moment, named};
use super::super::origins::{Origin, Origins};
use super::super::sentence::{answer, step};
use super::super::without_prefixes;
use super::super::wording::as_sent;

/// A record before and after a step. `None` means that it does not exist.
#[derive(Clone, Debug)]
pub struct Change {
    pub name: String,
    pub before: Option<String>,
    pub after: Option<String>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Kind {
    /// The text is the request.
    Request {
        reply: String,
        may_write: bool,
    },
    /// An injected fault, or an expiry.
    Fault,
    /// A client enters or leaves its critical section.
    Lock,
    /// A client returns, fails, or sets another mark.
    Outcome,
    Other,
}

#[derive(Clone, Debug)]
pub struct Row {
    pub kind: Kind,
    /// The index of its step in the run.
    pub step: usize,
    pub slot: Option<usize>,
    /// The client's name; empty for a server.
    pub actor: String,
    /// The session of a request, if its client has several with ZooKeeper.
    pub session: String,
    pub text: String,
    pub is_sql: bool,
    pub changes: Vec<Change>,
    pub origins: Vec<Origin>,
    /// Milliseconds since the start.
    pub time: u64,
    /// Whether it repeats forever.
    pub is_in_cycle: bool,
}

impl Row {
    fn new(moment: &Moment<'_>, slot: Option<usize>, kind: Kind, text: String) -> Self {
        let actor = slot.map_or("", |slot| moment.after.client(slot).name()).to_owned();
        let text = text.strip_prefix(&(named(&actor) + " ")).unwrap_or(&text).to_owned();
        let (changes, origins, time) = (Vec::new(), Vec::new(), moment.after.now().as_millis() as u64);
        let session = if matches!(kind, Kind::Request { .. }) { moment.session_label().trim() } else { "" }.into();
        let step = moment.number - 1;
        Self { kind, step, slot, actor, session, text, is_sql: false, changes, origins, time, is_in_cycle: false }
    }
}

/// The requests in the `required` steps get a row even if nothing about them seems worth one.
pub fn rows(moments: &[Moment<'_>], cycle: usize, origins: &Origins, required: &[usize]) -> Vec<Row> {
    let mut rows = Vec::new();
    for moment in moments {
        let is_in_cycle = moment.number + cycle > moments.len();
        let own = of_step(moment, changes(moment), required.contains(&(moment.number - 1)));
        let own = own.map(|row| Row { origins: origins.at(moment.number).into(), ..row });
        let effects = (0..moment.after.clients().count()).flat_map(|slot| of_client(moment, slot));
        rows.extend(own.into_iter().chain(effects).map(|row| Row { is_in_cycle, ..row }));
    }
    rows
}

fn changes(moment: &Moment<'_>) -> Vec<Change> {
    let tree = |view: &View<'_>| {
        let data = |data: Option<Text>| format!("{:?}", data.map(Text::short).unwrap_or_default());
        nodes(view).into_iter().map(move |(path, (_, it))| (without_prefixes(&path), data(it)))
    };
    let [was, is] = moment.before.servers().differences(moment.after.servers()).0.map(|it| it.contents());
    let was: BTreeMap<_, _> = was.into_iter().chain(tree(&moment.before)).collect();
    let is: BTreeMap<_, _> = is.into_iter().chain(tree(&moment.after)).collect();
    let names = is.keys().chain(was.keys().filter(|name| !is.contains_key(*name)));
    let change =
        |name: &String| Change { name: name.clone(), before: was.get(name).cloned(), after: is.get(name).cloned() };
    names.filter(|name| was.get(*name) != is.get(*name)).map(change).collect()
}

/// Whether a request only sets up or ends a connection, or is a library's detail.
fn is_housekeeping(call: &str, reply: &str) -> bool {
    const STARTS: [&str; 7] = ["connect", "close the ", "info", "script ", "client ", "an index on ", "open a session"];
    STARTS.iter().any(|start| call.to_lowercase().starts_with(start)) && !reply.starts_with("ERROR")
        || call.starts_with("create ") && reply == "done"
        || reply.starts_with("NOSCRIPT")
        || call == "the next message" && reply.is_empty()
}

/// Whether a request is an upsert of MongoDB, whose query and insert are separate steps.
pub fn is_upsert(call: &str) -> bool {
    call.ends_with(", or insert")
}

fn of_step(moment: &Moment<'_>, changes: Vec<Change>, is_required: bool) -> Option<Row> {
    let (taken, slot) = (moment.taken, moment.taken.step.client());
    let is_required = is_required || !changes.is_empty();
    let request = |call: &str, reply: String, may_write| {
        let is_shown = is_required || !is_housekeeping(call, &reply);
        is_shown.then(|| Row::new(moment, slot, Kind::Request { reply, may_write }, as_sent(&moment.before, call)))
    };
    let told = |kind| {
        Some(Row::new(moment, slot.filter(|_| step(moment).starts_with(&(moment.name() + " "))), kind, step(moment)))
    };
    let row = match &taken.detail.action {
        Action::Call { call, late, outcome } => {
            let pending = moment.before.client(slot?).pending_call(usize::from(taken.step.arg & 0xFF));
            let new_wait = blocked(&moment.after).into_iter().find(|wait| !blocked(&moment.before).contains(wait));
            let wait = new_wait.and_then(|wait| wait.split_once(" waits ").map(|it| format!("waits {}", it.1)));
            if outcome.is_none() && changes.is_empty() && is_upsert(call) {
                return request(call, "no match; it inserts later".into(), false);
            }
            let reply = outcome.clone().or(wait).or(is_required.then(|| "in progress".into()))?;
            let reply = if *late { format!("{reply} (arrives late)") } else { reply };
            let sql = pending.as_ref().and_then(|(call, _)| call.whole_sql());
            let row = request(sql.as_ref().unwrap_or(call), reply, pending.is_none_or(|(call, _)| call.may_write()));
            row.map(|row| Row { is_sql: sql.is_some(), ..row })
        }
        Action::Request { request: text, .. } => {
            let reply = answer(&moment.new_frames(slot?)).map_or("no reply".into(), ToString::to_string);
            let [text, reply] = [text, &reply].map(|it| without_prefixes(it));
            request(&text, reply, !["get", "exists", "list", "children", "sync"].iter().any(|it| text.starts_with(it)))
        }
        _ if taken.step.is_fault() || taken.step.is_pause() => told(Kind::Fault),
        Action::Store(what) if taken.step.passes_time() => {
            let (_, polls) = what.split_once("; ")?;
            // The row stands for the wait, which begins before the step.
            let time = moment.before.now().as_millis() as u64;
            Some(Row { time, ..Row::new(moment, None, Kind::Other, polls.into()) })
        }
        Action::Store(what) if slot.is_some() && (what.ends_with(": starts") || what.ends_with("start yet")) => None,
        Action::Store(_) if slot.is_none() && !changes.is_empty() => told(Kind::Fault),
        Action::Expire { .. } => told(Kind::Fault),
        Action::Reply { .. } | Action::Answer { .. } | Action::Timer(_) | Action::Work(_) => None,
        Action::Connection(SessionState::Connected) => None,
        _ if moment.kind() == StepKind::Apply && changes.is_empty() => None,
        _ => told(Kind::Other),
    };
    row.map(|row| Row { changes, ..row })
}

/// What the step has changed about a client's marks, results and outcome.
fn of_client(moment: &Moment<'_>, slot: usize) -> Vec<Row> {
    let (was, is) = (moment.before.client(slot), moment.after.client(slot));
    let row = |kind, text| Row::new(moment, Some(slot), kind, text);
    let mark = |text: String| {
        let text = text.replace(" now holds", " holds").replace(" no longer holds", " releases");
        row(if text.contains(" the lock") { Kind::Lock } else { Kind::Outcome }, text)
    };
    let mut rows: Vec<_> = marks(&was, &is).into_iter().map(mark).collect();
    let [known, effects] = [was, is].map(|it| it.output().map_or(&[][..], |output| &output.effects));
    rows.extend(effects.iter().skip(known.len()).map(|effect| row(Kind::Outcome, format!("has the effect {effect}"))));
    let [known, results] = [was, is].map(|it| it.output().map_or(&[][..], |output| &output.results));
    rows.extend(results.iter().skip(known.len()).map(|result| row(Kind::Outcome, format!("returns {result}"))));
    if let (None, Some(Outcome::Failed(why) | Outcome::Panicked(why))) = (was.outcome(), is.outcome()) {
        rows.push(row(Kind::Outcome, format!("ends with {why}")));
    }
    rows
}
