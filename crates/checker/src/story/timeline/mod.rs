//! The timeline of a counterexample. It has lanes for the clients, ZooKeeper and the data. Bars show a client's
//! beliefs, the lock's owner and stored values. Arrows lead from the sending of a request to its effect.
//!
//! One drawing, printed as [text](Timeline::text) and as [SVG](Timeline::svg).

mod clock;
mod lanes;
mod svg;
mod text;

use overtake_sim::world::{Action, View, World};

use super::changes::changes;
use super::moment::{Moment, moments, named};
use super::sentence::{answer, step};
use super::wording::{as_sent, without_info};
use crate::finding::replay::Taken;
use lanes::{client_lane, content_lanes, lock_owner, lock_parents, spans, stores_lanes, trees, zookeeper_lane};

const ZOOKEEPER: &str = "ZooKeeper";
/// The maximum number of lanes for clients and nodes together. Every client and one node always get a lane.
const MAX_LANES: usize = 4;

/// The timeline of a run. Its time axis counts steps, and 0 is the initial state.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Timeline {
    /// The title.
    pub title: String,
    /// The violation, in a sentence.
    pub because: String,
    /// The fix.
    pub repair: Option<String>,
    lanes: Vec<Lane>,
    /// How many of the lanes are those of clients.
    clients: usize,
    arrows: Vec<Arrow>,
    /// The steps during which a client wrongly believes that it holds the lock, and its name.
    false_holder: Option<(usize, usize, String)>,
    /// The last step.
    last: usize,
    /// From this step on the steps repeat forever.
    cycle: Option<usize>,
}

/// The colour of an element.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Tone {
    Client(usize),
    Quiet,
    Bad,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
struct Lane {
    name: String,
    bars: Vec<Bar>,
    notes: Vec<Note>,
    /// The intervals in which the client is disconnected.
    gaps: Vec<(usize, usize)>,
    /// The intervals in which the client is paused.
    pauses: Vec<(usize, usize)>,
    /// The label where a bar ends and no other begins. If it is empty, the bar's text is negated.
    label_after_bar: &'static str,
}

/// A fact that holds during an interval of steps.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Bar {
    from: usize,
    /// The step at which it ends, or one past the last step if it never does.
    to: usize,
    text: String,
    tone: Tone,
}

/// An event at a single step.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Note {
    at: usize,
    text: String,
    tone: Tone,
}

/// A request, from its sending to its effect. Each end is a step and a lane.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Arrow {
    from: (usize, usize),
    to: (usize, usize),
    /// The request, in a word or two.
    what: String,
    /// The lane that shows the effect, and its text.
    effect: (usize, String),
    tone: Tone,
}

impl Arrow {
    /// Whether other steps lie between the two ends. A request at step 0 never counts as delayed.
    fn is_late(&self) -> bool {
        self.from.0 > 0 && self.to.0 > self.from.0 + 1
    }
}

impl Timeline {
    /// Builds the timeline of a run whose last `cycle` steps repeat forever. `because` describes its violation.
    pub fn new(world: &World, taken: &[Taken], cycle: usize, because: &str) -> Self {
        let moments = moments(world, taken);
        let views = states(world, taken);
        let mut timeline = Self { because: super::headline(because), last: taken.len(), ..Self::default() };
        timeline.cycle = (cycle > 0).then(|| taken.len() - cycle + 1);
        timeline.clients = world.setup().clients.len();
        timeline.lanes.extend((0..timeline.clients).map(|slot| client_lane(&views, &moments, slot)));
        timeline.lanes.extend((!world.config().only_stores()).then(|| zookeeper_lane(&views, &moments)));
        if !views[0].servers().is_empty() {
            timeline.lanes.extend(stores_lanes(&views, &moments, because));
        } else if views[0].resource().is_some() {
            timeline.lanes.push(Lane::new("storage"));
        } else if lock_parents(&views).len() != 1 {
            // Without a single lock whose owner could be shown, show the nodes instead.
            let zookeeper = timeline.lanes.pop();
            let most = MAX_LANES.saturating_sub(timeline.clients).max(1);
            timeline.lanes.extend(content_lanes(&trees(&views), because, most));
            timeline.lanes.extend(zookeeper);
        }
        timeline.arrows(&moments);
        let last = timeline.lanes.len() - 1;
        let has_arrow = timeline.arrows.iter().any(|arrow| arrow.to.1 == last);
        timeline
            .lanes
            .pop_if(|lane| lane.name == ZOOKEEPER && !has_arrow && lane.bars.is_empty() && lane.notes.is_empty());
        timeline.label_last_step(&moments);
        timeline.lanes[timeline.clients..].iter_mut().for_each(Lane::show_changes);
        timeline.lanes.extend(clock::time_lane(&moments));
        timeline.false_holder = false_holder(&views);
        timeline
    }

    /// If no lane shows the last step, adds a note on it to the lane of its client.
    fn label_last_step(&mut self, moments: &[Moment<'_>]) {
        let Some((last, slot)) = moments.last().and_then(|last| Some((last, last.slot()?))) else { return };
        if self.cycle.is_some() || (0..self.lanes.len()).any(|lane| !self.labels(self.last, lane).is_empty()) {
            return;
        }
        let name = named(last.before.client(slot).name()) + " ";
        let mut told =
            std::iter::once(step(last)).chain(changes(last)).filter_map(|told| Some(told.strip_prefix(&name)?.into()));
        let note = |text: String| Note {
            at: self.last,
            text: self.without_documents(self.last, text),
            tone: Tone::Client(slot),
        };
        let note = told.next_back().map(note);
        self.lanes[slot].notes.extend(note);
    }

    /// Abbreviates each document that a data lane already shows at this step.
    fn without_documents(&self, at: usize, text: String) -> String {
        let bars = self.lanes[self.clients..].iter().flat_map(|lane| &lane.bars);
        let documents = bars.filter(|bar| bar.from <= at && at <= bar.to).filter_map(|bar| {
            let (from, to) = (bar.text.find('{')?, bar.text.rfind('}')?);
            bar.text.get(from..=to)
        });
        documents.fold(text, |text, document| text.replace(document, "{…}"))
    }

    /// Builds the timeline of threads from steps of the form `thread: operation`, as in their traces.
    pub fn of_threads(steps: &[String], because: &str) -> Self {
        let mut timeline = Self { because: because.into(), last: steps.len(), ..Self::default() };
        for (at, step) in steps.iter().enumerate() {
            if at > 0 && at + 1 < steps.len() && steps[at - 1] == *step {
                continue;
            }
            let (thread, text) = step.split_once(": ").unwrap_or(("", step));
            let lane = timeline.lanes.iter().position(|lane| lane.name == thread).unwrap_or_else(|| {
                timeline.lanes.push(Lane::new(thread));
                timeline.lanes.len() - 1
            });
            timeline.lanes[lane].notes.push(Note { at: at + 1, text: text.into(), tone: Tone::Client(lane) });
        }
        timeline
    }

    /// The steps that are drawn: those that appear in a lane or an arrow, the last one, and the start of the cycle.
    fn steps(&self) -> Vec<usize> {
        let lanes = self.lanes.iter().flat_map(|lane| {
            let bars = lane.bars.iter().flat_map(|bar| [bar.from, bar.to]);
            bars.chain(lane.notes.iter().map(|note| note.at))
        });
        let lanes = lanes.filter(|at| *at <= self.last);
        let sent = |arrow: &Arrow| if arrow.is_late() { arrow.from.0 } else { arrow.to.0 };
        let arrows = self.arrows.iter().flat_map(|arrow| [sent(arrow), arrow.to.0]);
        let mut steps: Vec<usize> = lanes.chain(arrows).chain([self.last]).chain(self.cycle).collect();
        steps.sort_unstable();
        steps.dedup();
        steps
    }

    /// The legend for the first id such as `<1.0>` in the drawing, if there is one.
    fn ids(&self) -> Option<String> {
        let bars = self.lanes.iter().flat_map(|lane| lane.bars.iter().map(|bar| &bar.text));
        let notes = self.lanes.iter().flat_map(|lane| lane.notes.iter().map(|note| &note.text));
        let effects = self.arrows.iter().map(|arrow| &arrow.effect.1);
        std::iter::once(&self.because).chain(bars).chain(notes).chain(effects).find_map(|text| {
            text.split('<').skip(1).find_map(|rest| {
                let (client, number) = rest.split_once('>')?.0.split_once('.')?;
                let (client, _) = (client.parse::<usize>().ok()?, number.parse::<usize>().ok()?);
                let name = &self.lanes[..self.clients].get(client.checked_sub(1)?)?.name;
                Some(format!("<{client}.{number}>: a unique id of {}", named(name)))
            })
        })
    }

    /// The data lane that changes at this step, or else the one that `words` names.
    fn data_lane(&self, at: usize, words: &str) -> Option<usize> {
        let changes = |lane: &usize| self.lanes[*lane].bars.iter().any(|bar| bar.from == at || bar.to == at);
        let holds = |name: &str| {
            words.match_indices(name).any(|(at, _)| words[..at].ends_with(' ') && !goes_on(&words[at + name.len()..]))
        };
        let is_named = |lane: &usize| {
            let name = &self.lanes[*lane].name;
            holds(name) || name.split_once(' ').is_some_and(|(first, _)| holds(first))
        };
        let mut lanes = (self.clients..self.lanes.len()).filter(|lane| self.lanes[*lane].name != ZOOKEEPER);
        lanes.clone().find(changes).or_else(|| lanes.find(is_named))
    }

    /// The lane of the parent node, if a `create` fails because the parent was deleted.
    fn lost_parent(&self, moment: &Moment<'_>, slot: usize, request: &str) -> Option<usize> {
        let (parent, _) = request.strip_prefix("create ")?.split(' ').next()?.rsplit_once('/')?;
        let was_deleted = |lane: &Lane| lane.name == parent && lane.bars.iter().any(|bar| bar.to < moment.number);
        let has_failed = answer(&moment.new_frames(slot))?.to_string() == "NoNode";
        self.lanes.iter().position(was_deleted).filter(|_| has_failed)
    }

    /// Adds the arrows. A ZooKeeper request gets one if it concerns the client's lock or a node with a lane, or if it
    /// is a delayed write.
    fn arrows(&mut self, moments: &[Moment<'_>]) {
        let zookeeper = self.lanes.iter().position(|lane| lane.name == ZOOKEEPER).unwrap_or_default();
        let store = (self.clients..self.lanes.len()).find(|lane| *lane != zookeeper).unwrap_or_default();
        let Some(first) = moments.first() else { return };
        let clients = first.before.clients().count();
        // For each client, its requests in flight, with their connections and the steps at which they were sent.
        let mut sent: Vec<Vec<(u8, String, usize)>> = vec![Vec::new(); clients];
        for (slot, sent) in sent.iter_mut().enumerate() {
            let client = first.before.client(slot);
            for on in client.connections() {
                sent.extend(client.on(on).outgoing().into_iter().map(|what| (on, what, 0)));
            }
            sent.extend(client.calls().into_iter().map(|what| (0, what, 0)));
        }
        for moment in moments {
            let at = moment.number;
            if let Some(slot) = moment.slot() {
                let (tone, name) = (Tone::Client(slot), moment.name());
                let (connection, label) = (moment.taken.step.connection(), moment.session_label());
                let mut take = |what: &str| {
                    let is_it = |(on, text, _): &(u8, String, usize)| *on == connection && what.starts_with(text);
                    let place = sent[slot].iter().position(is_it)?;
                    Some(sent[slot].remove(place).2)
                };
                match &moment.taken.detail.action {
                    Action::Request { request, .. } => {
                        let from = take(request);
                        if let Some(effect) = lock_check(moment, slot, request) {
                            let (end, what) = ((at, slot), first_word(request) + label);
                            self.arrows.push(Arrow { from: end, to: end, what, effect: (slot, effect + label), tone });
                        } else if let Some(lane) =
                            self.data_lane(at, request).or_else(|| self.lost_parent(moment, slot, request))
                        {
                            let answer = answer(&moment.new_frames(slot)).map_or(String::new(), ToString::to_string);
                            let (from, to, what) =
                                ((from.unwrap_or(at), slot), (at, lane), first_word(request) + label);
                            let effect = answered(request, &answer).map(|effect| (slot, effect + label));
                            self.arrows.extend(effect.map(|effect| Arrow { from, to, what, effect, tone }));
                        } else if let Some(from) = from
                            && from > 0
                            && at > from + 2
                            && !request.starts_with("get")
                            && !request.starts_with("exists")
                        {
                            let what = format!("{name}'s {}", first_word(request));
                            let effect = (zookeeper, format!("gets {what}"));
                            self.arrows.push(Arrow { from: (from, slot), to: (at, zookeeper), what, effect, tone });
                        }
                    }
                    // Loading a script is a detail of the client library.
                    Action::Call { call, outcome, .. }
                        if call.starts_with("SCRIPT LOAD")
                            || outcome.as_ref().is_some_and(|outcome| outcome.starts_with("NOSCRIPT")) =>
                    {
                        take(call);
                    }
                    Action::Call { call, outcome, .. } if !moment.before.servers().is_empty() => {
                        let from = take(call).unwrap_or(at);
                        let call = &as_sent(&moment.before, call);
                        let outcome = outcome.as_ref().filter(|outcome| !outcome.is_empty());
                        let text = outcome.map_or(call.clone(), |outcome| format!("{call}: {outcome}"));
                        let text = self.without_documents(at, without_info(&text));
                        self.arrows.push(Arrow {
                            from: (from, slot),
                            to: (at, self.data_lane(at, call).unwrap_or(store)),
                            what: first_word(call),
                            effect: (slot, text),
                            tone,
                        });
                    }
                    Action::Write { taken, .. } => {
                        let from = writes_since(moments, slot, at);
                        let does = if *taken { "accepts" } else { "refuses" };
                        let what = format!("{name}'s write");
                        let effect = (store, format!("{does} {what}"));
                        self.arrows.push(Arrow { from: (from, slot), to: (at, store), what, effect, tone });
                    }
                    Action::Disconnect { .. } => sent[slot].retain(|(on, ..)| *on != connection),
                    Action::Crash => sent[slot].clear(),
                    // A client that does not start yet has sent nothing.
                    Action::Store(_) if moment.after.client(slot).calls().is_empty() => {
                        let outgoing = moment.after.client(slot).outgoing();
                        sent[slot].retain(|(_, what, _)| outgoing.contains(what));
                    }
                    _ => {}
                }
            }
            for (slot, sent) in sent.iter_mut().enumerate() {
                let calls = moment.new_calls(slot).into_iter().map(|call| (0, call));
                sent.extend(moment.new_requests(slot).into_iter().chain(calls).map(|(on, what)| (on, what, at)));
            }
        }
    }
}

impl Lane {
    fn new(name: impl Into<String>) -> Self {
        Self { name: name.into(), ..Self::default() }
    }

    /// Reduces the bars of a document or a list to their differences from the previous bar.
    fn show_changes(&mut self) {
        for at in (1..self.bars.len()).rev() {
            let (before, now) = (&self.bars[at - 1], &self.bars[at]);
            if let Some(text) = changed(&before.text, &now.text).filter(|_| before.to == now.from) {
                self.bars[at].text = text;
            }
        }
    }
}

/// The difference between two values. A document that keeps its keys and some of its values gives the changed fields,
/// as in `{…, amount: 2}`. A list gives the added and removed items, as in `+ b − a`.
fn changed(before: &str, now: &str) -> Option<String> {
    fn items(list: &str) -> Option<(Vec<&str>, &str)> {
        let (items, rest) = list.strip_prefix('[')?.split_once(']')?;
        Some((items.split(", ").filter(|item| !item.is_empty()).collect(), rest))
    }
    if let (Some((was, _)), Some((is, rest))) = (items(before), items(now)) {
        let new = is.iter().filter(|item| !was.contains(item)).map(|item| format!("+ {item}"));
        let gone = was.iter().filter(|item| !is.contains(item)).map(|item| format!("− {item}"));
        let told = new.chain(gone).collect::<Vec<_>>().join(" ");
        return (!told.is_empty() && !was.is_empty()).then(|| told + rest);
    }
    fn fields(document: &str) -> Option<Vec<&str>> {
        let (mut depth, inner) = (0, document.strip_prefix('{')?.strip_suffix('}')?);
        let fields = inner.split(|c| {
            depth += i32::from("{[(".contains(c)) - i32::from("}])".contains(c));
            c == ',' && depth == 0
        });
        Some(fields.map(str::trim).collect())
    }
    fn name(field: &str) -> Option<&str> {
        field.split(':').next()
    }
    let (was, is) = (fields(before)?, fields(now)?);
    let new: Vec<&str> = is.iter().filter(|field| !was.contains(field)).copied().collect();
    let is_alike = was.iter().map(|field| name(field)).eq(is.iter().map(|field| name(field))) && new.len() < is.len();
    is_alike.then(|| format!("{{…, {}}}", new.join(", ")))
}

/// The states of a run, including the initial one.
fn states<'a>(world: &'a World, taken: &'a [Taken]) -> Vec<View<'a>> {
    let states = taken.iter().map(|taken| taken.state.as_slice());
    std::iter::once(world.initial()).chain(states).map(|state| world.view(state)).collect()
}

/// Abbreviates a request and its reply. Returns `None` for a read that simply found its node.
fn answered(request: &str, answer: &str) -> Option<String> {
    let is_version = |rest: &str| rest.bytes().all(|digit| digit.is_ascii_digit());
    let answer =
        answer.rsplit_once(", version ").filter(|(_, rest)| is_version(rest)).map_or(answer, |(answer, _)| answer);
    let what = request.split(" (").next().unwrap_or(request);
    match (answer, answer.strip_prefix("created ")) {
        ("data" | "exists", _) => None,
        (_, Some(path)) => Some(format!("create {path}")),
        ("" | "ok" | "set", None) => Some(what.into()),
        _ if answer.starts_with("multi ") => Some(answer.into()),
        _ => Some(format!("{what}: {answer}")),
    }
}

/// Describes the result of a request by which a holder checks its own lock node.
fn lock_check(moment: &Moment<'_>, slot: usize, request: &str) -> Option<String> {
    let path = request.strip_prefix("exists ").or_else(|| request.strip_prefix("getData "))?;
    let lock = moment.before.client(slot).mark("holds")??;
    let answer = answer(&moment.new_frames(slot))?.to_string();
    let is_there = answer.starts_with("exists") || answer.starts_with("data");
    (lock.short() == path).then(|| format!("sees that its node is {}", if is_there { "there" } else { "gone" }))
}

/// The step at which the client sent its pending write to the resource.
fn writes_since(moments: &[Moment<'_>], slot: usize, at: usize) -> usize {
    let waits = |moment: &&Moment<'_>| moment.after.client(slot).has_pending_write();
    let earlier = moments[..at - 1].iter().rev().take_while(waits);
    earlier.last().map_or(at, |moment| moment.number)
}

/// The last interval in which a client has the mark `holds` without owning the lock in ZooKeeper, and its name.
fn false_holder(views: &[View<'_>]) -> Option<(usize, usize, String)> {
    let [parent] = lock_parents(views)[..] else { return None };
    let is_wrong = |view: &View<'_>| {
        let owner = lock_owner(view, parent);
        let wrong = view.clients().find(|client| client.is_marked("holds") && owner != Some(client.slot()));
        wrong.map(|client| client.name().to_owned())
    };
    spans(views.iter().map(is_wrong)).pop()
}

/// Whether the name before this text is only the start of a longer one, as `counter` is of `counter:lock`.
fn goes_on(rest: &str) -> bool {
    rest.trim_start_matches([':', '.']).starts_with(|c: char| c.is_alphanumeric() || "/-_".contains(c))
}

/// The first command of a transaction stands for all of it.
fn first_word(text: &str) -> String {
    text.strip_prefix("MULTI; ").unwrap_or(text).split(' ').next().unwrap_or_default().into()
}

/// The heading of a lane.
fn head(lane: &Lane) -> String {
    named(&lane.name).replace('`', "")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_ends_with_the_last_step_does_not_last() {
        let spans = |last| spans([None, Some("holds"), last].into_iter());
        assert_eq!(spans(None), [(1, 2, "holds")]);
        assert_eq!(spans(Some("holds")), [(1, 3, "holds")]);
    }

    #[test]
    fn calls_go_to_the_lane_of_what_they_are_about() {
        let lanes = ["client 1", "lease 1", "record at node 2", "/tx"].map(Lane::new).into();
        let mut timeline = Timeline { lanes, clients: 1, ..Timeline::default() };
        for (call, lane) in [
            ("GET lease 1", Some(1)),
            ("GET record: nothing", Some(2)),
            ("delete /tx at version 2", Some(3)),
            ("delete /tx/a", None),
            ("GET record:lock", None),
        ] {
            assert_eq!(timeline.data_lane(5, call), lane, "{call}");
        }
        timeline.lanes[2].bars.push(Bar { from: 5, to: 9, text: "new".into(), tone: Tone::Quiet });
        assert_eq!(timeline.data_lane(5, "multi"), Some(2), "what changes is what it is about");
    }

    #[test]
    fn of_a_document_only_what_changes_is_told() {
        let changed = |now| changed("{_id: 1, tags: [a, b], n: 1}", now);
        assert_eq!(changed("{_id: 1, tags: [a, c], n: 1}").as_deref(), Some("{…, tags: [a, c]}"));
        assert_eq!(changed("{_id: 1, tags: [a, b]}"), None, "a field is gone");
        assert_eq!(changed("gone"), None);
        assert_eq!(super::changed("[a, b] (version 1)", "[a, c] (version 2)").as_deref(), Some("+ c − b (version 2)"));
    }

    #[test]
    fn each_thread_has_a_column() {
        let steps = ["one: locks the door", "one: locks the door", "other: looks", "one: opens it"].map(String::from);
        let text = Timeline::of_threads(&steps, "it is open").text(40);
        let rows = [
            "      one              other",
            "   1    locks the door",
            "   3                     looks",
            "✗  4    opens it",
            "",
            "✗ the violation",
        ];
        assert_eq!(text.lines().collect::<Vec<_>>(), rows);
    }
}
