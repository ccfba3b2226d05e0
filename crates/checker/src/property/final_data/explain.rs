//! Says how a run differs from the serial orders.

use std::collections::BTreeSet;

use overtake_platform::advice::{Setting, Source};
use overtake_sim::world::Setup;

use super::compare::Comparison;
use super::reference::Candidate;
use super::results;
use crate::output::values::{clipped, contrast};
use crate::property::leniency::Leniency;

/// How many differences a message has.
const MAX_DIFFERENCES: usize = 8;
/// Longer values are cut to their difference.
const MAX_SHOWN: usize = 160;

/// Starts the part of a violation that names settings.
pub(super) const ADVICE: &str = "\nif that is intended, ";
/// The same for a violation by results.
pub(super) const ADVICE_ON_RESULTS: &str = "\nmake the read that decides a result ";

/// Ends the first line of a violation by results.
const OTHER_RESULTS: &str = "; no serial order does";

/// The name of the only client, if a package runs several calls in it.
const THE_CALLS: &str = "the calls";

/// `declared` has the results of the run by slot, and `order` the clients of the nearest serial order.
pub(super) fn violation(
    setup: &Setup,
    declared: Option<&[(usize, Vec<String>)]>,
    order: &[&str],
    Candidate { comparison, contents, .. }: &Candidate,
    source: Source,
) -> String {
    let name =
        |setting, method| source.pick(format!("{} (`.{method}`)", Source::Flags.name(setting)), source.name(setting));
    let (ignore, check) = (name(Setting::Ignore, "ignoring"), name(Setting::Check, "final_check"));
    let skip = if source.is_package() { "call `skip()`" } else { "set the mark \"skipped\"" };
    let is_one_process = setup.clients.len() == 1 && setup.programs[0].has_stand_ins();
    let nearest = match order {
        [] => "that in which no client runs".into(),
        [_] if is_one_process => "that of its calls one after another".into(),
        [client] => format!("{client} alone"),
        clients => clients.join(", then "),
    };
    let Some(declared) = declared else {
        return format!(
            "no serial order leaves this data; the nearest is {nearest}:{}\
             {ADVICE}leave data out with {ignore},\n\
             {skip} in a client that gives up,\n\
             or state what must hold with {check}",
            differences(comparison)
        );
    };
    let who = |slot: usize| if is_one_process && source.is_package() { THE_CALLS } else { &setup.clients[slot].name };
    let named: Vec<_> = declared.iter().map(|(slot, texts)| (who(*slot), &texts[..])).collect();
    let returned = results::describe(&named, setup.clients.len());
    if !comparison.has_other_results {
        return format!(
            "{returned}; no serial order with these results leaves this data; the nearest is {nearest}:{}\
             {ADVICE}leave data out with {ignore}",
            differences(comparison)
        );
    }
    let serial: Vec<_> = contents.results.iter().map(|it| results::quoted(&it.texts)).collect();
    let serial = if serial.is_empty() { "nothing".into() } else { serial.join(" and ") };
    let data = match differences(comparison) {
        lines if lines.is_empty() => "; the data is the same, and only the results differ".into(),
        lines => format!(", and leaves other data:{lines}"),
    };
    format!(
        "{returned}{OTHER_RESULTS}\n\
         the nearest is {nearest}, which returns {serial}{data}\
         {ADVICE_ON_RESULTS}and its write one step: a conditional write, a transaction or a lock;\n\
         only a client that rightly gives up without doing anything should {skip}"
    )
}

fn is_long(value: &str) -> bool {
    value.chars().count() > MAX_SHOWN
}

/// The values of the records with one name.
fn shown(values: &[String]) -> String {
    let values: Vec<_> = values.iter().map(|value| clipped(value, MAX_SHOWN)).collect();
    if values.is_empty() { "absent".into() } else { values.join(" and ") }
}

/// A reason without the name of the only client, which depends on the [`Source`].
pub(super) fn without_subject(reason: &str) -> &str {
    [THE_CALLS, "client 1"].iter().find_map(|name| reason.strip_prefix(name)).unwrap_or(reason)
}

/// Two reasons without the values of each record that either has cut. Releases cut long values in different places.
pub(super) fn without_cut_values(left: &str, right: &str) -> [String; 2] {
    let is_cut = |at| {
        [left, right]
            .iter()
            .any(|it| it.lines().nth(at).is_some_and(|line| ["…", "a list of "].iter().any(|it| line.contains(it))))
    };
    [left, right].map(|text| {
        let name = |line| str::split_once(line, " is ").filter(|_| str::starts_with(line, "  ")).map(|it| it.0);
        text.lines()
            .enumerate()
            .map(|(at, line)| name(line).filter(|_| is_cut(at)).unwrap_or(line))
            .collect::<Vec<_>>()
            .join("\n")
    })
}

/// Whether the other reason has wrong results if the original has, and else differs in one of the same keys, tables or
/// collections.
pub(super) fn shares_symptom(original: &str, other: &str) -> bool {
    fn groups(reason: &str) -> impl Iterator<Item = &str> {
        let names = reason.lines().filter_map(|line| Some(line.strip_prefix("  ")?.split_once(" is ")?.0));
        names.filter_map(|name| name.split(['[', ' ', '<']).next())
    }
    let has_other_results = |reason: &str| reason.lines().any(|line| line.ends_with(OTHER_RESULTS));
    if has_other_results(original) {
        return has_other_results(other);
    }
    groups(original).next().is_none() || groups(original).any(|group| groups(other).any(|it| it == group))
}

/// A line for each record, with a line break before it.
fn differences(comparison: &Comparison) -> String {
    let mut text = String::new();
    for (name, values) in comparison.differences.iter().take(MAX_DIFFERENCES) {
        let [actual, serial] = match values {
            [actual, serial]
                if actual.len() == 1 && serial.len() == 1 && values.iter().flatten().any(|it| is_long(it)) =>
            {
                contrast(&actual[0], &serial[0])
            }
            _ => values.each_ref().map(|side| shown(side)),
        };
        text += &format!("\n  {name} is {actual}, and would be {serial}");
    }
    if let Some(more @ 1..) = comparison.differences.len().checked_sub(MAX_DIFFERENCES) {
        text += &format!("\n  and {more} more");
    }
    text
}

/// `nearest` compares the run with an order that has every successful client.
pub(super) fn left_out(nearest: Option<&Comparison>) -> String {
    let with_it = nearest.map(differences).filter(|text| !text.is_empty()).map(|text| format!("; with it:{text}"));
    format!(
        "a client that ended without an error had to be left out of the serial order{}",
        with_it.unwrap_or_default()
    )
}

/// Says what a leniency may hide in these groups or fields.
pub(super) fn guess(leniency: Leniency, names: &BTreeSet<String>) -> String {
    let names = names.iter().map(String::as_str).take(MAX_DIFFERENCES).collect::<Vec<_>>().join(", ");
    let lost_update = |why| format!("a lost update may be hidden in {names}: {why}");
    match leniency {
        Leniency::Random => lost_update("a whole value changes with chance or the clock, so it was not compared"),
        Leniency::Timestamp => lost_update(
            "a timestamp differs from that of every serial order by more than the time up to the last write or result \
             explains",
        ),
        Leniency::Expiry => lost_update("no serial order has that value, and only an expiry could explain it"),
        Leniency::IdOrder => lost_update(
            "it has an older or a newer id than in any serial order, which is wrong for a cursor, a high-water mark or \
             a fencing token",
        ),
        Leniency::ReversedIds => format!(
            "the new ids in {names} fit a serial order only in reverse, so the newest row is not that of the client \
             that came last"
        ),
        Leniency::Overwrite => format!(
            "several clients have written to {names}, where each serial order has one writer; they may all have acted \
             on the same read"
        ),
        Leniency::AbsentKey => format!("{names} is absent, although every serial order leaves it with time to live"),
        Leniency::LeftoverKey => format!("a client has failed, and {names} is left over until it expires"),
        Leniency::OldWord => format!(
            "{names} has an old value where a serial order has a new one that changes with the clock, as in a hash \
             chain that has forked"
        ),
        other => unreachable!("{other:?} concerns no records"),
    }
}

pub(super) fn only_client(client: &str) -> String {
    format!("{client} has concurrent requests and no rival to compare with, so the serial order may contain its race")
}

pub(super) fn interleaved() -> String {
    "the outcome depends on the order of one client's own requests, so the serial order may contain its race".into()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_reason_that_was_cut_elsewhere_is_the_same() {
        let is_same = |recorded: &str, now: &str| {
            let [recorded, now] = [recorded, now].map(|line| format!("no serial order leaves this data:\n  {line}"));
            let [recorded, now] = without_cut_values(&recorded, &now);
            recorded == now
        };
        assert!(is_same(
            "jobs is [aaa…, and would be [aaa…",
            "jobs is a list of 2 items, and would be a list of 1 item"
        ));
        assert!(!is_same("jobs is [aaa…, and would be [aaa…", "mail is …ab…, and would be …ac…"));
        assert!(!is_same("count is 1, and would be 2", "count is 1, and would be 3"));
    }
}
