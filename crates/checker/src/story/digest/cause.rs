//! Finds the few steps that explain a violation.
//!
//! A run has the effect of a serial order if its conflict graph has no cycle (Eswaran et al., CACM 1976). The cause is
//! therefore looked for in a cycle between two clients. The sentences state only what the steps have done.

use overtake_sim::names::slot_of;
use overtake_sim::world::{ClientView, View};

use super::super::changes::{blocked, nodes};
use super::super::moment::named;
use super::super::without_prefixes;
use super::access::{Access, Mode, container, mentions, overwrites};
use super::rows::{Kind, Row, is_upsert};
use crate::output::values::readable;

/// Sentences in which each [`STEP`] stands for the number of a row.
#[derive(Default)]
pub struct Cause(Vec<(Vec<String>, Vec<usize>)>);

/// Cannot occur in a name, which is escaped.
const STEP: &str = "\0";

impl Cause {
    fn add(&mut self, sentence: String, rows: impl Into<Vec<usize>>) {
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
pub fn cause(headline: &str, end: &View<'_>, rows: &[Row], accesses: &[Access]) -> Cause {
    let is_hang = ["waits forever", "never reached", "deadlock"].iter().any(|words| headline.contains(words));
    let mut cause = Cause::default();
    let waits: Vec<_> =
        end.clients().flat_map(|client| waits(end, &client)).chain(blocked(end)).filter(|_| is_hang).collect();
    let holders: Vec<_> = end.clients().flat_map(|it| it.holder_marks().map(move |_| it.slot())).collect();
    if holders.len() > 1 {
        two_holders(&mut cause, rows, &holders);
    }
    if waits.is_empty() {
        if !rejected(&mut cause, headline, rows, accesses) {
            conflict(&mut cause, rows, accesses, holders.len() > 1);
        }
        doubled(&mut cause, headline, rows, accesses);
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

/// The name of what an access has read or written.
fn subject(access: &Access, accesses: &[Access]) -> String {
    let group = container(&access.record).map(|it| it.0);
    let has_siblings = accesses.iter().any(|it| it.row == access.row && it.record != access.record);
    format!("`{}`", readable(group.filter(|_| access.is_by_predicate && has_siblings).unwrap_or(&access.record)))
}

fn verb(access: &Access) -> &'static str {
    match access.mode {
        Mode::Use => "accessed",
        Mode::Read => "read",
        Mode::Write => "wrote",
    }
}

/// The row to cite for an access that follows this row: the statement, or else its commit.
fn cited(access: &Access, after: usize) -> usize {
    if access.row > after { access.row } else { access.effect }
}

/// A conditional write whose predicate has matched nothing says little about any one record.
fn is_telling(access: &Access) -> bool {
    access.mode != Mode::Use || !access.is_by_predicate
}

/// How well a conflict explains a violation. A read that misses a write is the most telling.
fn weight(first: &Access, second: &Access) -> u32 {
    let kind = match (first.mode, second.mode) {
        (Mode::Read, _) => 6,
        (Mode::Use, _) | (_, Mode::Use) => 0,
        _ => 2,
    };
    kind + 2 * u32::from(first.is_named) + u32::from(!first.is_by_predicate)
}

/// The best case of an access, a write of another client, and a write of the first client to the same record.
fn overwrite(accesses: &[Access]) -> Option<(u32, [&Access; 3])> {
    let found = accesses.iter().filter(|it| it.mode == Mode::Write).filter_map(|last| {
        let same = || accesses.iter().filter(|it| it.record == last.record);
        let first = same().rfind(|it| it.slot == last.slot && it.row < last.row && is_telling(it))?;
        let is_between = |it: &&Access| first.effect < it.effect && it.effect < last.effect;
        let rival = same().filter(is_between).find(|it| it.slot != last.slot && it.mode == Mode::Write)?;
        // A stale read of the record that is then written is the likeliest cause.
        let bonus = if first.mode == Mode::Read { 10 } else { 1 };
        Some((2 * weight(first, rival) + bonus, [first, rival, last]))
    });
    found.rev().max_by_key(|(weight, _)| *weight)
}

/// The best pair of conflicts that order two clients both ways.
fn cycle(accesses: &[Access]) -> Option<(u32, [&Access; 4])> {
    let contested = || accesses.iter().filter(|it| it.is_contested && is_telling(it));
    let edge = |from: usize, to: usize| {
        let pairs = contested().filter(|it| it.slot == from).flat_map(|first| {
            let conflicts = move |second: &&Access| {
                (second.slot, &second.record) == (to, &first.record)
                    && first.effect < second.effect
                    && first.mode.max(second.mode) == Mode::Write
            };
            contested().find(conflicts).map(|second| [first, second])
        });
        pairs.max_by_key(|[first, second]| (weight(first, second), std::cmp::Reverse(second.effect - first.effect)))
    };
    let clients = accesses.iter().map(|it| it.slot + 1).max().unwrap_or(0);
    let pairs = (0..clients).flat_map(|one| (one + 1..clients).map(move |other| (one, other)));
    let cycles = pairs.filter_map(|(one, other)| {
        let mut edges = [edge(one, other)?, edge(other, one)?];
        edges.sort_by_key(|[first, _]| first.row);
        let [[a, b], [c, d]] = edges;
        Some((weight(a, b) + weight(c, d), [a, b, c, d]))
    });
    cycles.max_by_key(|(weight, _)| *weight)
}

/// Two reads of one client that are followed by two writes, as with concurrent tasks.
fn own_overwrite(accesses: &[Access]) -> Option<[&Access; 4]> {
    let found = accesses.iter().filter_map(|first| {
        let mut later =
            accesses.iter().filter(|it| (it.slot, &it.record) == (first.slot, &first.record) && it.row > first.row);
        let all = [first, later.next()?, later.next()?, later.next()?];
        (all.map(|it| it.mode) == [Mode::Read, Mode::Read, Mode::Write, Mode::Write]).then_some(all)
    });
    found.rev().max_by_key(|all| all[0].is_named)
}

/// Explains a client's failure by its last request that a server has rejected, if another client has written the
/// record since the client read it. Returns whether that is so.
fn rejected(cause: &mut Cause, headline: &str, rows: &[Row], accesses: &[Access]) -> bool {
    let is_error = |reply: &str| ["ERROR", "error ", "duplicate key"].iter().any(|it| reply.starts_with(it));
    let is_rejected = |row: &Row| {
        ["failed: ", "ended with the error"].iter().any(|how| headline.starts_with(&format!("{} {how}", row.actor)))
            && matches!(&row.kind, Kind::Request { reply, .. } if is_error(reply))
    };
    let Some(at) = rows.iter().rposition(is_rejected) else { return false };
    let is_its_record = |it: &&Access| {
        let name = container(&it.record).map_or(&*it.record, |(group, _)| group);
        [name, name.rsplit('.').next().unwrap_or(name)].iter().any(|name| mentions(&rows[at].text, name))
    };
    let earlier = || accesses.iter().filter(|it| it.effect < at).filter(is_its_record);
    let Some(write) = earlier().rfind(|it| it.mode == Mode::Write && Some(it.slot) != rows[at].slot) else {
        return false;
    };
    let is_stale = |it: &&Access| it.mode == Mode::Read && Some(it.slot) == rows[at].slot && it.row < write.effect;
    let Some(read) = earlier().rfind(is_stale) else { return false };
    let [own, other] = [at, write.row].map(|row| named(&rows[row].actor));
    let what = readable(container(&read.record).filter(|_| read.is_by_predicate).map_or(&read.record, |it| it.0));
    let sentence = format!(
        "{own} read `{what}` in step {STEP}, {other} wrote it in step {STEP}, and the server rejected {own}'s request \
         in step {STEP}"
    );
    cause.add(sentence, [read.row, cited(write, read.row), at]);
    true
}

fn conflict(cause: &mut Cause, rows: &[Row], accesses: &[Access], needs_read: bool) {
    let name = |access: &Access| named(&rows[access.row].actor);
    let (overwrite, cycle) = (overwrite(accesses), cycle(accesses));
    let overwrite = overwrite.filter(|(weight, _)| cycle.is_none_or(|(other, _)| *weight > other));
    if let Some((_, [first, rival, last])) = overwrite {
        let (own, other, what) = (name(first), name(rival), subject(last, accesses));
        let is_read = first.mode == Mode::Read;
        if is_read || !needs_read {
            let is_blind = is_read && overwrites(&rows[last.row].text);
            let lead = if is_blind && last.is_named { "an update is lost: " } else { "" };
            let again = if is_blind { " without reading it again" } else { "" };
            let sentence = format!(
                "{lead}{own} {} {what} in step {STEP}, {other} wrote it in step {STEP}, and {own} wrote it in step {STEP}{again}",
                verb(first)
            );
            let second = cited(rival, first.row);
            cause.add(sentence, [first.row, second, cited(last, second)]);
        }
    } else if let Some((_, [a, b, c, d])) = cycle.filter(|(_, all)| !needs_read || all[0].mode == Mode::Read) {
        let clause = |first: &Access, second: &Access| {
            let (own, other, what) = (name(first), name(second), subject(first, accesses));
            format!("{own} {} {what} in step {STEP}, before {other} {} it in step {STEP}", verb(first), verb(second))
        };
        let rows = [a.effect, cited(b, a.effect), c.effect, cited(d, c.effect)];
        cause.add(format!("{}; yet {}", clause(a, b), clause(c, d)), rows);
    } else if let Some(all) = own_overwrite(accesses) {
        let (own, what) = (name(all[0]), subject(all[3], accesses));
        let sentence =
            format!("{own} read {what} in steps {STEP} and {STEP}, and only then wrote it in steps {STEP} and {STEP}");
        cause.add(sentence, all.map(|it| it.row));
    }
}

/// The text without generated ids.
fn anonymous(text: &str) -> String {
    let is_id = |id: &str| id.bytes().all(|byte| byte.is_ascii_digit() || byte == b'.');
    text.split('<').map(|part| part.split_once('>').filter(|(id, _)| is_id(id)).map_or(part, |it| it.1)).collect()
}

/// Looks for two writes that have each added something: equal records, or items to a record that the violation names.
fn doubled(cause: &mut Cause, headline: &str, rows: &[Row], accesses: &[Access]) {
    let change = |it: &Access| rows[it.effect].changes.iter().find(|change| change.name == it.record);
    // Records that a serial order has too explain no difference from it.
    let may_matter = |group: &&str| !headline.contains("no serial order leaves") || headline.contains(group);
    let group = |record| container(record).map(|it| it.0).filter(may_matter);
    let writes: Vec<_> =
        accesses.iter().filter_map(|it| Some((it, change(it).filter(|_| it.mode == Mode::Write)?))).collect();
    let pairs = writes.iter().enumerate().flat_map(|(at, first)| writes[at + 1..].iter().map(move |it| (first, it)));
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
