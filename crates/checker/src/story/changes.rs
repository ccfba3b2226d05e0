//! The changes of a step that are worth showing.

use std::collections::BTreeMap;

use overtake_sim::names::{OwnerId, Text, slot_of};
use overtake_sim::program::{HOLDER_MARKS, Operation, Outcome};
use overtake_sim::world::{ClientView, Frame, StepKind, View};

use super::moment::{Moment, named, named_with_session};
use super::sentence::{answer, event, learns};
use super::wording::as_sent;

/// Describes each client's initial marks and requests.
pub(super) fn start(view: &View<'_>) -> String {
    let each = view.clients().map(|c| {
        let mut does: Vec<String> = c.marks().map(|mark| describe_mark(&c, mark)).collect();
        for on in c.connections().map(|at| c.on(at)) {
            does.extend(on.outgoing().iter().map(|request| format!("sends {request}{}", on.session_label())));
        }
        does.extend(c.calls().iter().map(|call| format!("calls {}", as_sent(view, call))));
        if does.is_empty() {
            does.push("waits".into());
        }
        format!("{} {}", named(c.name()), does.join(" and "))
    });
    format!("at the start {}", each.collect::<Vec<_>>().join("; "))
}

/// The effects of a step, each as a sentence without a full stop.
pub(super) fn changes(moment: &Moment<'_>) -> Vec<String> {
    let mut changes = lost(moment);
    changes.extend(stored(moment));
    let blocked = blocked(&moment.before);
    changes.extend(self::blocked(&moment.after).into_iter().filter(|wait| !blocked.contains(wait)));
    changes.extend(tree(moment));
    changes.extend(watch(moment));
    changes.extend(sent_notifications(moment));
    for was in moment.before.clients() {
        let is = moment.after.client(was.slot());
        changes.extend(marks(&was, &is));
        let name = named(is.name());
        let sends = |(at, request)| format!("{} sends {request}", named_with_session(&is.on(at)));
        changes.extend(moment.new_requests(is.slot()).into_iter().map(sends));
        changes.extend(
            moment.new_calls(is.slot()).iter().map(|call| format!("{name} calls {}", as_sent(&moment.after, call))),
        );
        changes.extend(activity_changes(&was, &is, &moment.after));
    }
    changes
}

/// The requests, replies and events that are lost when a connection breaks.
fn lost(moment: &Moment<'_>) -> Vec<String> {
    if moment.kind() != StepKind::Cut {
        return Vec::new();
    }
    let (was, name) = (moment.connection(), moment.name());
    let requests =
        was.outgoing().into_iter().map(|request| format!("{name}'s {request} is lost before ZooKeeper gets it"));
    let frames = was.incoming().into_iter().map(|frame| match frame {
        Frame::Event(kind, path) => format!("{name} never hears that {}", event(&path.short(), kind)),
        Frame::Session(_) => format!("{name} is not told what became of the connection"),
        Frame::Reply(_) => {
            format!("the reply ({frame}) never reaches {name}, though ZooKeeper has done what it was asked")
        }
    });
    requests.chain(frames).collect()
}

/// The name of the client that owns a session, with the session if the client has several.
pub(super) fn owner_name(view: &View<'_>, owner: OwnerId) -> String {
    view.clients().nth(slot_of(owner)).map_or("nobody".into(), |c| named(c.name()) + &c.label_of(owner))
}

/// The owner and data of each node, by path.
pub(super) fn nodes(view: &View<'_>) -> BTreeMap<String, (Option<OwnerId>, Option<Text>)> {
    let zookeeper = view.zookeeper();
    let node = |path: Text| (zookeeper.owner(path), zookeeper.data(path).flatten());
    zookeeper.nodes().map(|(path, _)| (path.short(), node(path))).collect()
}

/// The node whose creation or deletion the step's own sentence already mentions.
fn mentioned_path(moment: &Moment<'_>) -> Option<String> {
    if moment.kind() != StepKind::Serve || moment.calls_are_steps() {
        return None;
    }
    let slot = moment.taken.step.slot as usize;
    let request = moment.connection().outgoing().swap_remove(0);
    let frames = moment.new_frames(slot);
    let answer = answer(&frames)?.to_string();
    match (answer.split_once(' '), request.strip_prefix("delete ")) {
        (Some(("created", path)), _) => Some(path.to_owned()),
        (None, Some(path)) => path.split(" at version ").next().map(ToOwned::to_owned),
        _ => None,
    }
}

/// The records that the step has changed or removed.
fn stored(moment: &Moment<'_>) -> Vec<String> {
    let [was, is] = moment.before.servers().differences(moment.after.servers()).0.map(|it| it.contents());
    let changed = is.iter().filter(|item| !was.contains(item)).map(|(name, what)| format!("`{name}` is now {what}"));
    let gone = was.iter().filter(|(name, _)| is.iter().all(|(other, _)| other != name));
    changed.chain(gone.map(|(name, _)| format!("`{name}` is gone"))).collect()
}

/// Who waits for whose lock at a server.
pub(super) fn blocked(view: &View<'_>) -> Vec<String> {
    let name = |owner: OwnerId| named(view.client(slot_of(owner)).name());
    let pairs = view.servers().iter().flat_map(|server| server.blockers());
    let mut waits =
        Vec::from_iter(pairs.map(|[one, other]| format!("{} waits for a lock of {}", name(one), name(other))));
    waits.dedup();
    waits
}

fn tree(moment: &Moment<'_>) -> Vec<String> {
    let (mut was, mut is) = (nodes(&moment.before), nodes(&moment.after));
    if let Some(path) = mentioned_path(moment) {
        was.remove(&path);
        is.remove(&path);
    }
    let mut changes = Vec::new();
    for (path, (owner, data)) in &is {
        match was.get(path) {
            None => changes.push(match owner {
                Some(owner) => format!("{path} now exists, a node of {}", owner_name(&moment.after, *owner)),
                None => format!("{path} now exists"),
            }),
            Some((_, before)) if before != data => {
                changes.push(format!("{path} now says {:?}", data.map(Text::short).unwrap_or_default()));
            }
            Some(_) => {}
        }
    }
    for (path, (owner, _)) in was.iter().filter(|(path, _)| !is.contains_key(*path)) {
        let slot = owner.map(slot_of);
        changes.push(match owner {
            Some(owner) if slot != moment.slot() => {
                format!("{path}, {}'s node, is gone", owner_name(&moment.before, *owner))
            }
            _ => format!("{path} is gone"),
        });
    }
    changes
}

/// Describes the outcome of a request for a watch on a node that does not exist.
fn watch(moment: &Moment<'_>) -> Option<String> {
    if moment.kind() != StepKind::Serve {
        return None;
    }
    let was = moment.connection();
    let request = was.outgoing().swap_remove(0);
    if !moment.calls_are_steps() {
        answer(&moment.new_frames(was.slot()))?;
    }
    let path = request.strip_suffix(" and watch")?.split_once(' ')?.1;
    let set = moment.after.zookeeper().watches().any(|(who, _, p)| slot_of(who) == was.slot() && p.short() == path);
    let there = node_exists(&moment.after, path);
    match (set, there) {
        (true, false) => Some(format!("the watch waits for the creation of {path}, which does not exist")),
        (false, false) => Some(format!("no watch is set, since {path} does not exist")),
        _ => None,
    }
}

/// Whether the tree has a node with this short path.
pub(super) fn node_exists(view: &View<'_>, path: &str) -> bool {
    view.zookeeper().nodes().any(|(p, _)| p.short() == path)
}

fn sent_notifications(moment: &Moment<'_>) -> Vec<String> {
    let mut changes = Vec::new();
    for (to, at) in moment.after.clients().flat_map(|to| to.connections().map(move |at| (to, at))) {
        let name = named_with_session(&to.on(at));
        for frame in moment.new_frames_on(to.slot(), at) {
            match frame {
                Frame::Event(kind, path) => {
                    changes.push(format!("{name} will be told that {}", event(&path.short(), kind)));
                }
                Frame::Session(state) if !matches!(moment.kind(), StepKind::Cut | StepKind::Serve) => {
                    changes.push(format!("{name} has yet to {}", learns(state).replacen("learns", "learn", 1)));
                }
                _ => {}
            }
        }
    }
    changes
}

/// Describes a client's mark as a verb phrase.
pub(super) fn describe_mark(client: &ClientView<'_>, mark: &str) -> String {
    let value = client.mark(mark).flatten().map(Text::short);
    match (mark, value) {
        ("holds", Some(path)) => format!("holds the lock ({path})"),
        ("holds", None) => "holds the lock".into(),
        (further, _) if HOLDER_MARKS.contains(&further) => "holds the lock in another task".into(),
        ("wants", _) => "wants the lock".into(),
        ("gave up", _) => "has given up".into(),
        (other, Some(value)) => format!("is marked “{other}” ({value})"),
        (other, None) => format!("is marked “{other}”"),
    }
}

/// Inserts "now" into a verb phrase: `now holds`, `is now`, `has now`.
fn now(verb: &str) -> String {
    match verb.split_once(' ') {
        Some((auxiliary @ ("is" | "has"), rest)) => format!("{auxiliary} now {rest}"),
        _ => format!("now {verb}"),
    }
}

pub(super) fn marks(was: &ClientView<'_>, is: &ClientView<'_>) -> Vec<String> {
    if is.is_crashed() {
        return Vec::new();
    }
    let name = named(is.name());
    let is_new = |mark: &&str| was.mark(mark) != is.mark(mark);
    let mut changes: Vec<String> =
        is.marks().filter(is_new).map(|mark| format!("{name} {}", now(&describe_mark(is, mark)))).collect();
    let holds_now = is.is_marked("holds") && !was.is_marked("holds");
    for mark in was.marks().filter(|mark| !is.is_marked(mark)) {
        match mark {
            "wants" if holds_now => {}
            "wants" => changes.push(format!("{name} no longer wants the lock")),
            "holds" => changes.push(format!("{name} no longer holds the lock")),
            further if HOLDER_MARKS.contains(&further) => changes.push(format!("a task of {name} releases the lock")),
            other => changes.push(format!("{name} is no longer marked “{other}”")),
        }
    }
    changes
}

/// The paths that a client waits for, if it waits for nothing but events.
pub(super) fn blocked_on(client: &ClientView<'_>) -> Vec<String> {
    let mut paths = Vec::new();
    // `watched_paths` would omit a watch whose event has arrived but is still unread.
    for op in client.pending_operations() {
        match op {
            Operation::Watch(Some(_), path, _) => paths.push(path.short()),
            Operation::Watch(None, ..) | Operation::Interrupt => {}
            _ => return Vec::new(),
        }
    }
    paths
}

/// The label of the client's pending `work()`.
fn working(client: &ClientView<'_>) -> Option<&'static str> {
    client.state()?.ops.iter().find_map(|op| match op {
        Operation::Work(label) => Some(*label),
        _ => None,
    })
}

/// Describes a client that starts to wait, starts to work, or ends.
fn activity_changes(was: &ClientView<'_>, is: &ClientView<'_>, after: &View<'_>) -> Vec<String> {
    let name = named(is.name());
    let mut changes = Vec::new();
    let waits = blocked_on(is);
    if !waits.is_empty() && waits != blocked_on(was) {
        let each = waits.iter().map(|path| match node_exists(after, path) {
            true => path.clone(),
            false => format!("{path}, which does not exist"),
        });
        changes.push(format!("{name} waits for an event on {}", each.collect::<Vec<_>>().join(" or on ")));
    }
    if let (None, Some(work)) = (working(was), working(is)) {
        changes.push(match work {
            "work" => format!("{name} begins to work"),
            label => format!("{name} begins “{label}”"),
        });
    }
    if was.outcome() != is.outcome() {
        match is.outcome() {
            Some(Outcome::Finished) => changes.push(format!("{name} is done")),
            Some(Outcome::Failed(why)) => changes.push(format!("{name} ends with the error {why}")),
            Some(Outcome::Panicked(why)) => changes.push(format!("{name} panics: {why}")),
            None => {}
        }
    }
    changes
}
