//! The lanes of a timeline: a client's beliefs, the lock's owner, and the stored data.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use overtake_sim::names::{Text, slot_of};
use overtake_sim::program::Outcome;
use overtake_sim::world::{Action, Frame, Link, StepKind, View};

use super::super::changes::{blocked_on, owner_name};
use super::super::moment::Moment;
use super::{Bar, Lane, Note, Tone, ZOOKEEPER, clock, goes_on};

/// The maximal runs of equal values, each as its start, its exclusive end and the value. `None` belongs to no run.
pub(super) fn spans<T: PartialEq>(values: impl Iterator<Item = Option<T>>) -> Vec<(usize, usize, T)> {
    let mut spans: Vec<(usize, usize, T)> = Vec::new();
    for (at, value) in values.enumerate() {
        let Some(value) = value else { continue };
        match spans.last_mut() {
            Some((_, to, same)) if *to == at && *same == value => *to = at + 1,
            _ => spans.push((at, at + 1, value)),
        }
    }
    spans
}

/// Whether any client holds a lock during the run.
fn has_lock(views: &[View<'_>]) -> bool {
    views.iter().any(|view| view.clients().any(|client| client.is_marked("holds")))
}

/// The label of a client's bar in each state: the lock if it holds one, and otherwise its newest mark.
fn beliefs(views: &[View<'_>], slot: usize) -> impl Iterator<Item = Option<String>> {
    let mut shown: Vec<(&str, Option<Text>)> = Vec::new();
    // Beside a lock, a mark that never changes only identifies the client to a property.
    let has_lock = has_lock(views);
    let is_constant = move |mark: &str| {
        has_lock && views.iter().all(|view| view.client(slot).mark(mark) == views[0].client(slot).mark(mark))
    };
    views.iter().map(move |view| {
        let client = view.client(slot);
        let marks = client
            .marks()
            .filter(|mark| *mark != "wants" && !is_constant(mark))
            .map(|mark| (mark, client.mark(mark).flatten()));
        let marks: Vec<_> = marks.collect();
        shown.retain(|mark| marks.contains(mark));
        let new: Vec<_> = marks.into_iter().rev().filter(|mark| !shown.contains(mark)).collect();
        shown.extend(new);
        match client.holder_marks().count() {
            0 => {}
            1 => return Some("holds the lock".into()),
            tasks => return Some(format!("holds the lock in {tasks} tasks")),
        }
        shown.last().map(|(mark, value)| value.map_or((*mark).into(), |value| format!("{mark} {}", value.short())))
    })
}

/// A client's lane, with its marks, faults, pauses and errors.
pub(super) fn client_lane(views: &[View<'_>], moments: &[Moment<'_>], slot: usize) -> Lane {
    let mut lane = Lane::new(views[0].client(slot).name());
    lane.bars.extend(spans(beliefs(views, slot)).into_iter().map(|(from, to, text)| Bar {
        from,
        to,
        text,
        // Where there is a lock, only holding it has the client's colour.
        tone: if views[from].client(slot).is_marked("holds") || !has_lock(views) {
            Tone::Client(slot)
        } else {
            Tone::Quiet
        },
    }));
    let away =
        |view: &View<'_>| (view.client(slot).link() != Link::Up && !view.client(slot).is_crashed()).then_some(());
    if !views[0].world().config().only_stores() {
        lane.gaps = spans(views.iter().map(away)).into_iter().map(|(from, to, ())| (from, to)).collect();
    }
    lane.notes.extend(moments.iter().filter_map(|moment| clock::note(moment, slot)));
    for moment in moments.iter().filter(|moment| moment.slot() == Some(slot) && !moment.taken.step.is_of_clock()) {
        let text = match moment.kind() {
            StepKind::Cut => "✕ connection lost",
            StepKind::Crash => "✕ process dies",
            StepKind::Restart => "starts again",
            StepKind::Interrupt if moment.taken.detail.action == Action::Pause => "✕ paused for two minutes",
            StepKind::Interrupt => "✕ call interrupted",
            StepKind::GiveUp => "✕ declares its session expired",
            StepKind::NoAnswer => "✕ gets no reply",
            StepKind::Duplicate => "✕ call sent twice",
            _ => continue,
        };
        // No other step shows a statement that has never arrived.
        let call = match &moment.taken.detail.action {
            Action::NoAnswer { call, .. } if moment.before.servers().has_real() => format!(" to {call}"),
            _ => String::new(),
        };
        lane.notes.push(Note {
            at: moment.number,
            text: format!("{text}{call}{}", moment.session_label()),
            tone: Tone::Bad,
        });
    }
    for moment in moments {
        let (was, is) = (moment.before.client(slot), moment.after.client(slot));
        if let (None, Some(Outcome::Failed(why) | Outcome::Panicked(why))) = (was.outcome(), is.outcome()) {
            lane.notes.push(Note { at: moment.number, text: format!("■ ends with {why}"), tone: Tone::Bad });
        }
    }
    lane.pauses = pauses(moments, slot);
    for &(from, _) in &lane.pauses {
        // A session expires only if the client is silent.
        let or = if moments[from - 1].kind() == StepKind::Expire { "cut off" } else { "still at work" };
        lane.notes.push(Note { at: from, text: format!("paused, or {or}"), tone: Tone::Quiet });
    }
    lane.pauses.extend(clock::pauses(moments, slot));
    // Only a wait that never ends is shown.
    let waits = |view: &View<'_>| Some(blocked_on(&view.client(slot))).filter(|paths| !paths.is_empty());
    if let Some((at, _, paths)) = spans(views.iter().map(waits)).pop().filter(|(_, to, _)| *to > moments.len()) {
        lane.notes.push(Note { at, text: format!("waits for {}", paths.join(" and ")), tone: Tone::Quiet });
    }
    // Woken clients are shown only if the last step wakes several.
    let woken = |moment: &&Moment<'_>| {
        let frames = moment.new_frames(slot);
        moment.slot() != Some(slot) && frames.iter().any(|frame| matches!(frame, Frame::Event(..)))
    };
    if let Some(last) = moments.last().filter(|last| last.taken.notified > 1).filter(woken) {
        lane.notes.push(Note { at: last.number, text: "woken".into(), tone: Tone::Bad });
    }
    lane
}

/// The intervals in which a holder takes no step after its session has expired or a store has had a fault.
fn pauses(moments: &[Moment<'_>], slot: usize) -> Vec<(usize, usize)> {
    use StepKind::{Answer, Deliver, GiveUp, Interrupt, Local, NoAnswer, Reconnect, Ring};
    let acts = |moment: &&Moment<'_>| {
        let own = matches!(moment.kind(), Deliver | Local | Answer | NoAnswer | Reconnect | Ring | GiveUp | Interrupt);
        own && moment.slot() == Some(slot)
    };
    let expires = |moment: &&Moment<'_>| {
        let client = moment.before.client(slot);
        let is_struck = match moment.kind() {
            StepKind::Expire => moment.slot() == Some(slot),
            StepKind::StoreFault => true,
            _ => false,
        };
        is_struck && client.is_marked("holds")
    };
    let until = |at: usize| moments[at..].iter().find(acts).map_or(moments.len() + 1, |next| next.number);
    let pauses = moments.iter().filter(expires).map(|moment| (moment.number, until(moment.number)));
    // If a request of the client arrives in the interval, it is drawn as delayed instead.
    let arrives = |moment: &Moment<'_>| {
        moment.slot() == Some(slot) && matches!(moment.kind(), StepKind::Write | StepKind::Call | StepKind::Serve)
    };
    pauses.filter(|(from, to)| to - from > 1 && !moments[*from..to - 1].iter().any(arrives)).collect()
}

/// The parents of the nodes that clients name in the mark `holds`.
pub(super) fn lock_parents(views: &[View<'_>]) -> Vec<Text> {
    let clients = views.iter().flat_map(View::clients);
    let mut parents: Vec<Text> = Vec::new();
    for path in clients.filter_map(|client| client.mark("holds").flatten()) {
        let full = path.full();
        if let Some((parent, _)) = full.rsplit_once('/').filter(|(parent, _)| !parent.is_empty()) {
            let parent = Text::new(parent);
            if !parents.contains(&parent) {
                parents.push(parent);
            }
        }
    }
    parents
}

/// The owner of the lock: the client with the first ephemeral node under the parent.
pub(super) fn lock_owner(view: &View<'_>, parent: Text) -> Option<usize> {
    let zookeeper = view.zookeeper();
    let prefix = parent.full() + "/";
    let queue = zookeeper.nodes().filter(|(path, stat)| stat.owner.is_some() && path.full().starts_with(&prefix));
    let first = queue.min_by_key(|(path, _)| path.last_seq())?;
    first.1.owner.map(slot_of)
}

/// ZooKeeper's lane, with the lock's owner and the faults of sessions and servers.
pub(super) fn zookeeper_lane(views: &[View<'_>], moments: &[Moment<'_>]) -> Lane {
    let mut lane = Lane { label_after_bar: "nobody's lock", ..Lane::new(ZOOKEEPER) };
    if let [parent] = lock_parents(views)[..] {
        for (from, to, slot) in spans(views.iter().map(|view| lock_owner(view, parent))) {
            let text = format!("{}'s lock", views[0].client(slot).name());
            lane.bars.push(Bar { from, to, text, tone: Tone::Client(slot) });
        }
    }
    for moment in moments {
        let (name, session) = (moment.name(), moment.ended_session());
        let owner_changes = |at| lane.bars.iter().any(|bar| bar.from == at || bar.to == at);
        let (text, tone) = match moment.kind() {
            StepKind::Lapse if moment.before.world().has_clock() => {
                (format!("{name}'s {session} times out"), Tone::Bad)
            }
            StepKind::Expire | StepKind::Lapse => (format!("✕ expires {name}'s {session}"), Tone::Bad),
            // A change of the lock's owner already shows this.
            StepKind::Apply if owner_changes(moment.number) => continue,
            StepKind::Apply if moment.connection().has_several_sessions() => {
                (format!("deletes the nodes of {name}'s {session}"), Tone::Quiet)
            }
            StepKind::Apply => (format!("deletes {name}'s nodes"), Tone::Quiet),
            StepKind::Elect if moment.before.ensemble().servers() == 1 => ("✕ restarts".into(), Tone::Bad),
            StepKind::Elect => ("✕ elects a new leader".into(), Tone::Bad),
            StepKind::Resync => ("✕ a follower falls out".into(), Tone::Bad),
            StepKind::Sweep => ("deletes an empty container".into(), Tone::Quiet),
            _ => continue,
        };
        lane.notes.push(Note { at: moment.number, text, tone });
    }
    lane
}

/// For each state, the data of each node, or else its owner.
pub(super) fn trees(views: &[View<'_>]) -> Vec<BTreeMap<String, String>> {
    let data = |view: &View<'_>, path| view.zookeeper().data(path).flatten().map(Text::short).filter(|d| !d.is_empty());
    let tree = |view: &View<'_>| {
        let nodes = view.zookeeper().nodes().map(|(path, stat)| {
            let owner = || stat.owner.map(|owner| format!("{}'s node", owner_name(view, owner)));
            let empty = || if views.iter().any(|view| data(view, path).is_some()) { "empty" } else { "exists" };
            (path.short(), data(view, path).or_else(owner).unwrap_or_else(|| empty().into()))
        });
        nodes.collect()
    };
    views.iter().map(tree).collect()
}

/// One lane for each record that changes, up to `most`. Records that `because` names are preferred, and then those that
/// change most often.
pub(super) fn content_lanes(contents: &[BTreeMap<String, String>], because: &str, most: usize) -> Vec<Lane> {
    let mut names: Vec<&String> = contents.iter().flat_map(BTreeMap::keys).collect();
    names.sort();
    names.dedup();
    let mut lanes: Vec<Lane> = names
        .into_iter()
        .filter_map(|name| {
            let spans = spans(contents.iter().map(|now| now.get(name).cloned()));
            let changes = !matches!(spans[..], [(0, to, _)] if to == contents.len());
            let bar = |(from, to, text)| Bar { from, to, text, tone: Tone::Quiet };
            changes.then(|| Lane {
                bars: spans.into_iter().map(bar).collect(),
                label_after_bar: "gone",
                ..Lane::new(name.clone())
            })
        })
        .collect();
    let is_named = |name: &str| because.match_indices(name).any(|(at, _)| !goes_on(&because[at + name.len()..]));
    lanes.sort_by_key(|lane| (!is_named(&lane.name), Reverse(lane.bars.len())));
    lanes.truncate(most);
    lanes.sort_by(|a, b| a.name.cmp(&b.name));
    lanes
}

/// For each state, the records in the stores, without large data that no state changes.
fn stores_contents(views: &[View<'_>]) -> Vec<BTreeMap<String, String>> {
    let beside_first = |view: &View<'_>| view.servers().differences(views[0].servers()).0.map(|it| it.contents());
    let differences: Vec<_> = views.iter().map(beside_first).collect();
    let initial: BTreeMap<_, _> = differences.iter().flat_map(|[_, replaced]| replaced.iter().cloned()).collect();
    let contents = differences.into_iter().map(|[own, replaced]| {
        let mut contents = initial.clone();
        replaced.iter().for_each(|(name, _)| _ = contents.remove(name));
        contents.extend(own);
        contents
    });
    contents.collect()
}

/// The lanes for the records in the stores.
pub(super) fn stores_lanes(views: &[View<'_>], moments: &[Moment<'_>], because: &str) -> Vec<Lane> {
    let contents = stores_contents(views);
    let most = 5_usize.saturating_sub(views[0].clients().count()).clamp(1, 3);
    let mut lanes = content_lanes(&contents, because, most);
    if lanes.is_empty() {
        lanes.push(Lane::new("stores"));
    }
    // A store's own step gets a note if it removes a record or changes none. Otherwise a bar shows it.
    let needs_note = |moment: &&Moment<'_>| {
        let (before, after) = (&contents[moment.number - 1], &contents[moment.number]);
        before == after || before.keys().any(|name| !after.contains_key(name))
    };
    for moment in moments.iter().filter(needs_note) {
        let step = moment.taken.step;
        let is_at_store = step.client().is_none() && !step.passes_time() || !step.is_of_clock();
        if let (true, Action::Store(what)) = (is_at_store, &moment.taken.detail.action) {
            let rest = |lane: &Lane| what.strip_prefix(&lane.name).filter(|rest| !goes_on(rest));
            let lane = lanes.iter().position(|lane| rest(lane).is_some()).unwrap_or_default();
            // An expiry by the clock is not a fault.
            let sign = if step.is_of_clock() { "" } else { "✕ " };
            let text = format!("{sign}{}", rest(&lanes[lane]).unwrap_or(what).trim_start());
            lanes[lane].notes.push(Note { at: moment.number, text, tone: Tone::Bad });
        }
    }
    lanes
}
