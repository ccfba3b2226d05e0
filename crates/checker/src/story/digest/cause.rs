//! The sentences that explain a violation: the tested race and late starts, and facts such as a fault or a wait.

use overtake_sim::names::slot_of;
use overtake_sim::world::{ClientView, View, seconds};

use super::super::changes::{blocked, nodes};
use super::super::moment::named;
use super::super::without_prefixes;
use super::access::{Access, Mode, container};
use super::conflict;
use super::rows::{Kind, Row, is_upsert};
use crate::finding::race::{LateStart, Tested};
use crate::output::values::readable;

/// Sentences in which each [`STEP`] stands for the number of a row.
#[derive(Default)]
pub struct Cause(Vec<(Vec<String>, Vec<usize>)>);

/// Cannot occur in a name, which is escaped.
pub const STEP: &str = "\0";

impl Cause {
    pub fn add(&mut self, sentence: String, rows: impl Into<Vec<usize>>) {
        self.0.push((sentence.split(STEP).map(String::from).collect(), rows.into()));
    }

    /// The rows that the sentences name.
    pub fn rows(&self) -> Vec<usize> {
        self.0.iter().flat_map(|(_, rows)| rows).copied().collect()
    }

    pub fn text(&self, number: impl Fn(usize) -> usize) -> String {
        let sentence = |(parts, rows): &(Vec<String>, Vec<usize>)| {
            let numbers = rows.iter().map(|row| number(*row).to_string()).chain(std::iter::repeat(String::new()));
            super::super::sentence::sentence(
                &parts.iter().zip(numbers).map(|(a, b)| a.clone() + &b).collect::<String>(),
            )
        };
        self.0.iter().map(sentence).collect::<Vec<_>>().join(" ")
    }
}

/// `headline` describes the violation, and `end` is the last state.
pub fn cause(headline: &str, end: &View<'_>, tested: &Tested, rows: &[Row], accesses: &[Access]) -> Cause {
    let is_hang = ["waits forever", "never reached", "deadlock"].iter().any(|words| headline.contains(words));
    let mut cause = Cause::default();
    let waits: Vec<_> =
        end.clients().flat_map(|client| waits(end, &client)).chain(blocked(end)).filter(|_| is_hang).collect();
    let holders: Vec<_> = end.clients().flat_map(|it| it.holder_marks().map(move |_| it.slot())).collect();
    if holders.len() > 1 {
        two_holders(&mut cause, rows, &holders);
    }
    for start in &tested.late_starts {
        cause.add(late_start(end, start), []);
    }
    if let Some(race) = tested.race {
        conflict::describe(&mut cause, race, headline, rows, accesses);
    }
    if waits.is_empty() {
        doubled(&mut cause, headline, rows, accesses, tested.race.is_some());
    } else {
        cause.add(format!("in the end, {}", waits.join(", and ")), []);
    }
    let last = cause.rows().into_iter().max().unwrap_or(rows.len());
    if let Some(fault) = rows[..last].iter().rposition(|row| row.kind == Kind::Fault) {
        let Row { actor, text, .. } = &rows[fault];
        let actor = if actor.is_empty() { String::new() } else { named(actor) + " " };
        let text = crate::output::values::clipped(&readable(text), 100).replace(STEP, "");
        cause.add(format!("in step {STEP}, {actor}{text}"), [fault]);
    }
    cause
}

fn late_start(end: &View<'_>, LateStart { slot, time, has_started }: &LateStart) -> String {
    let (name, time) = (named(end.client(*slot).name()), seconds(time.as_millis() as u64));
    let how =
        if *has_started { format!("starts {time} late") } else { format!("is late, and has not started after {time}") };
    format!("{name} {how}; the violation disappears if it starts on time")
}

/// What a client waits for at ZooKeeper.
fn waits(end: &View<'_>, client: &ClientView<'_>) -> Vec<String> {
    let (name, nodes) = (named(client.name()), nodes(end));
    let wait = |path: String| match nodes.get(&path).map(|(owner, _)| owner.map(slot_of)) {
        Some(Some(slot)) if slot == client.slot() => format!("{name} waits for its own node {path}"),
        Some(Some(slot)) => format!("{name} waits for {path}, a node of {}", named(end.client(slot).name())),
        Some(None) => format!("{name} waits for a change of {path}"),
        None => format!("{name} waits for {path}, which does not exist"),
    };
    let watches = end.zookeeper().watches().filter(|(owner, ..)| slot_of(*owner) == client.slot() && !client.is_over());
    watches.map(|(_, _, path)| without_prefixes(&wait(path.short()))).collect()
}

fn two_holders(cause: &mut Cause, rows: &[Row], holders: &[usize]) {
    let enters = |row: &Row| row.kind == Kind::Lock && row.text.starts_with("holds");
    let Some(second) = rows.iter().rposition(enters) else { return };
    let other = holders.iter().copied().find(|slot| Some(*slot) != rows[second].slot).or(rows[second].slot);
    let Some(first) = rows[..second].iter().rposition(|row| enters(row) && row.slot == other) else { return };
    let [holder, rival] = [first, second].map(|row| named(&rows[row].actor));
    let again = if holder == rival { " again" } else { "" };
    let sentence =
        format!("{holder} took the lock in step {STEP}, and still held it when {rival} took it{again} in step {STEP}");
    cause.add(sentence, [first, second]);
}

/// The text without generated ids.
fn anonymous(text: &str) -> String {
    let is_id = |id: &str| id.bytes().all(|byte| byte.is_ascii_digit() || byte == b'.');
    text.split('<').map(|part| part.split_once('>').filter(|(id, _)| is_id(id)).map_or(part, |it| it.1)).collect()
}

/// Looks for two writes that have each added something: equal records, or items to a record that the violation names.
/// Beside a race, one of them must be a step of the cause.
fn doubled(cause: &mut Cause, headline: &str, rows: &[Row], accesses: &[Access], has_race: bool) {
    let cited = cause.rows();
    let change = |it: &Access| rows[it.effect].changes.iter().find(|change| change.name == it.record);
    // Records that a serial order has too explain no difference from it.
    let may_matter = |group: &&str| !headline.contains("no serial order leaves") || headline.contains(group);
    let group = |record| container(record).map(|it| it.0).filter(may_matter);
    let writes: Vec<_> =
        accesses.iter().filter_map(|it| Some((it, change(it).filter(|_| it.mode == Mode::Write)?))).collect();
    let pairs = writes.iter().enumerate().flat_map(|(at, first)| writes[at + 1..].iter().map(move |it| (first, it)));
    let pairs = pairs.filter(|(first, second)| !has_race || [first, second].iter().any(|it| cited.contains(&it.0.row)));
    let mut doubles = pairs.filter_map(|((first, one), (second, other))| {
        let [one_text, other_text] = [first, second].map(|it| &rows[it.row].text);
        let are_twins = one.before.is_none()
            && other.before.is_none()
            && one.name != other.name
            && !one.name.starts_with('/')
            && group(&one.name).is_some_and(|it| group(&other.name) == Some(it))
            && anonymous(one_text) == anonymous(other_text);
        let are_pushes = first.is_named
            && one.name == other.name
            && [one_text, other_text]
                .iter()
                .all(|it| ["LPUSH ", "RPUSH ", "XADD "].iter().any(|verb| it.contains(verb)));
        let what = if are_twins { group(&one.name)? } else { &one.name };
        (first.row != second.row && (are_twins || are_pushes)).then_some((first.row, second.row, what, are_twins))
    });
    if let Some((first, second, what, are_twins)) = doubles.next() {
        let item = if are_twins { "the same record" } else { "an item" };
        cause.add(format!("steps {STEP} and {STEP} each added {item} to `{}`", readable(what)), [first, second]);
        if are_twins && is_upsert(&rows[first].text) {
            cause.add("an upsert is atomic only with a unique index on the fields of its filter".into(), []);
        }
    }
}
