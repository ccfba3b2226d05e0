//! Compares the lines that the clients of a run have printed with those of the serial orders.

use std::collections::BTreeMap;

/// How often each line is printed.
pub(super) type Lines = BTreeMap<String, u32>;

pub(super) fn sum<'a>(all: impl Iterator<Item = &'a Lines>) -> Lines {
    let mut sum = Lines::new();
    all.flatten().for_each(|(line, count)| *sum.entry(line.clone()).or_default() += count);
    sum
}

/// Whether the serial order prints each line of the run at least as often.
pub(super) fn covers(serial: &Lines, actual: &Lines) -> bool {
    actual.iter().all(|(line, count)| serial.get(line) >= Some(count))
}

/// The words of a line, without those that move with the wall clock.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Template(Vec<Option<String>>);

impl Template {
    /// The templates of the lines that read differently when the same run starts later.
    pub fn between(lines: &Lines, later: &Lines) -> Vec<Self> {
        let only = |own: &'_ Lines, other: &Lines| -> Vec<Vec<String>> {
            let lines = own.keys().filter(|line| !other.contains_key(*line));
            lines.map(|line| line.split_whitespace().map(String::from).collect()).collect()
        };
        let twins = only(later, lines);
        let template = |words: Vec<String>| {
            let common =
                |twin: &Vec<String>| words.iter().zip(twin).map(|(a, b)| (a == b).then(|| a.clone())).collect();
            twins.iter().filter(|twin| twin.len() == words.len()).map(common).map(Self).max_by_key(Self::fixed_words)
        };
        only(lines, later).into_iter().filter_map(template).collect()
    }

    fn fixed_words(&self) -> usize {
        self.0.iter().flatten().count()
    }

    fn matches(&self, line: &str) -> bool {
        let words: Vec<_> = line.split_whitespace().collect();
        let fits = |(own, word): (&Option<String>, &&str)| own.as_ref().is_none_or(|own| own == word);
        words.len() == self.0.len()
            && self.0.iter().zip(&words).all(fits)
            && line.contains(|c: char| c.is_ascii_digit())
    }
}

/// Counts the lines that fit a template as the most general such template.
fn generalise(lines: &Lines, templates: &[Template]) -> Lines {
    let mut general = Lines::new();
    for (line, count) in lines {
        let template = templates.iter().filter(|it| it.matches(line)).min_by_key(|it| (it.fixed_words(), *it));
        let words =
            |it: &Template| it.0.iter().map(|word| word.as_deref().unwrap_or("…")).collect::<Vec<_>>().join(" ");
        *general.entry(template.map_or_else(|| line.clone(), words)).or_default() += count;
    }
    general
}

/// The line without its numbers. Letters next to a digit belong to the number, as in a hexadecimal id.
fn form(line: &str) -> String {
    let parts = line.split_inclusive(|c: char| !c.is_alphanumeric()).flat_map(|part| {
        let (word, rest) = part.split_at(part.trim_end_matches(|c: char| !c.is_alphanumeric()).len());
        [if word.contains(|c: char| c.is_ascii_digit()) { "…" } else { word }, rest]
    });
    parts.collect()
}

fn forms<'a>(lines: impl Iterator<Item = (&'a String, &'a u32)>) -> Lines {
    let mut forms = Lines::new();
    lines.for_each(|(line, count)| *forms.entry(form(line)).or_default() += count);
    forms
}

/// Describes a line that the clients of a run print too often, unless one serial order prints each line at least as
/// often.
///
/// A line with other numbers than in any serial order counts as one of the same form, but only as a client's first of
/// that form: its further ones are due to contention, like "attempt 2" after "attempt 1".
pub(super) fn excess(clients: &[Lines], serial: &[Lines], templates: &[Template]) -> Option<String> {
    let [clients, serial] =
        [clients, serial].map(|all| all.iter().map(|lines| generalise(lines, templates)).collect::<Vec<_>>());
    surplus(&sum(clients.iter()), &serial).or_else(|| {
        let counted = |lines: &Lines| {
            let mut counted = forms(lines.iter().filter(|(line, _)| serial.iter().any(|it| it.contains_key(*line))));
            lines.keys().for_each(|line| _ = counted.entry(form(line)).or_insert(1));
            counted
        };
        let clients: Vec<_> = clients.iter().map(counted).collect();
        surplus(&sum(clients.iter()), &serial.iter().map(|lines| forms(lines.iter())).collect::<Vec<_>>())
    })
}

/// Compares the counts. A line that no serial order prints is due to contention, and is ignored.
fn surplus(actual: &Lines, serial: &[Lines]) -> Option<String> {
    let count = |order: &Lines, line: &str| order.get(line).copied().unwrap_or(0);
    let most = |line: &str| serial.iter().map(|order| count(order, line)).max().unwrap_or(0);
    let known: Vec<_> = actual.iter().filter(|(line, _)| most(line) > 0).collect();
    if let Some((line, printed)) = known.iter().find(|(line, printed)| **printed > most(line)) {
        let (printed, most) = (times(**printed), times(most(line)));
        return Some(format!("'{line}' is printed {printed}, and at most {most} in any serial order"));
    }
    let too_many = |order: &Lines| known.iter().find(|(line, printed)| **printed > count(order, line)).map(|it| it.0);
    let mut lines: Vec<_> = serial.iter().map(too_many).collect::<Option<_>>()?;
    lines.sort_unstable();
    lines.dedup();
    let lines: Vec<_> = lines.iter().map(|line| format!("'{line}'")).collect();
    (!lines.is_empty()).then(|| format!("no serial order prints {} together, as this run does", lines.join(" and ")))
}

pub(super) fn times(count: u32) -> String {
    match count {
        1 => "once".into(),
        2 => "twice".into(),
        _ => format!("{count} times"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn lines(all: &[(&str, u32)]) -> Lines {
        all.iter().map(|(line, count)| (line.to_string(), *count)).collect()
    }

    #[test]
    fn lines_that_exclude_each_other_are_in_excess_together() {
        let serial = [lines(&[("ann won", 1), ("lost", 1)]), lines(&[("bob won", 1), ("lost", 1)])];
        assert_eq!(excess(&[lines(&[("bob won", 1), ("retrying", 3)])], &serial, &[]), None);
        let both = excess(&[lines(&[("ann won", 1), ("bob won", 1)])], &serial, &[]).unwrap();
        assert!(both.contains("'ann won' and 'bob won' together"), "{both}");
    }

    #[test]
    fn other_numbers_do_not_make_another_line() {
        let each = |all: &[&str]| all.iter().map(|line| lines(&[(line, 1)])).collect::<Vec<_>>();
        let serial = each(&["request 1: paid out 80"]);
        assert_eq!(excess(&each(&["request 2: paid out 80"]), &serial, &[]), None);
        let twice = excess(&each(&["request 1: paid out 80", "request 2: paid out 80"]), &serial, &[]).unwrap();
        assert!(twice.starts_with("'request …: paid out …' is printed twice"), "{twice}");
    }

    #[test]
    fn the_time_in_a_line_does_not_count() {
        let serial = [lines(&[("Dec 31 23:59:59 started", 1), ("Jan 1 00:00:01 started", 1), ("00:00:01 paid", 1)])];
        let later = lines(&[("Jan 1 00:00:02 started", 1), ("Jan 1 00:00:03 started", 1), ("00:00:03 paid", 1)]);
        let templates = Template::between(&serial[0], &later);
        assert_eq!(excess(&[lines(&[("Dec 31 23:59:59 started", 2)])], &serial, &templates), None);
        assert!(excess(&[lines(&[("00:00:01 paid", 2)])], &serial, &templates).unwrap().starts_with("'… paid'"));
    }
}
