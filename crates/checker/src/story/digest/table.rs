//! Lays out the rows that are shown, with the user's lines beside and below them.

use std::collections::BTreeSet;

use overtake_sim::world::seconds;
use textwrap::core::display_width;
use textwrap::{Options, WordSplitter, wrap};

use super::super::origins::Origin;
use super::access::Access;
use super::rows::{Kind, Row};
use super::{Digest, cells, sql};
use crate::output::values::{TIME_LEGEND, clipped, has_times};

/// The most lines of text for one request with its reply, and for one change.
const MAX_REQUEST_LINES: usize = 2;
const MAX_CHANGE_LINES: usize = 1;
/// SQL without its columns gets one more line, and its shortest form two more.
const MAX_SQL_LINES: usize = MAX_REQUEST_LINES + 1;
/// How many lines of the user's code are quoted.
const MAX_QUOTED: usize = 6;
const MAX_BRIEF: usize = 600;
const MAX_ACTOR: usize = 16;
const MAX_ORIGIN: usize = 24;

/// A row as it is shown, or a fold of those that are not.
#[derive(Clone, Debug, Default)]
pub struct Line {
    /// `None` for a fold.
    pub number: Option<usize>,
    pub actor: String,
    text: String,
    pub origins: Vec<Origin>,
    is_sql: bool,
    reply: String,
    changes: Vec<String>,
    sign: Option<char>,
    /// The time, if it has passed since the line before.
    time: Option<u64>,
}

pub fn lines(rows: &[Row], shown: &[usize], accesses: &[Access]) -> Vec<Line> {
    let fold = |count: usize| {
        let text = format!("{count} other step{}", if count == 1 { "" } else { "s" });
        (count > 0).then(|| Line { text, ..Line::default() })
    };
    let (mut lines, mut next, mut now) = (Vec::new(), 0, 0);
    for (number, &at) in shown.iter().enumerate() {
        let (row, (text, reply)) = (&rows[at], cells::text(rows, at, accesses));
        lines.extend(fold(at - std::mem::replace(&mut next, at + 1)));
        lines.push(Line {
            number: Some(number + 1),
            actor: row.actor.clone(),
            text: if row.session.is_empty() { text } else { format!("{} {text}", row.session) },
            origins: row.origins.clone(),
            is_sql: row.is_sql,
            reply,
            changes: cells::changes(rows, at, accesses),
            sign: if row.is_in_cycle { Some('↻') } else { (row.kind == Kind::Fault).then_some('✕') },
            time: (std::mem::replace(&mut now, row.time) != row.time).then_some(row.time),
        });
    }
    lines.extend(fold(rows.len() - next));
    lines
}

/// Wraps a text with its reply into at most `max` lines. The text is cut as far as that needs.
fn fitted(text: &str, reply: &str, width: usize, max: usize) -> Vec<String> {
    let options = Options::new(width).word_splitter(WordSplitter::NoHyphenation);
    let (text, reply) = (text.replace('\n', "⏎"), if reply.is_empty() { String::new() } else { format!(" → {reply}") });
    let mut len = max * width;
    loop {
        let whole = clipped(&text, len) + &reply;
        let lines = wrap(&whole, &options);
        if lines.len() <= max || len <= width / 2 {
            return lines.into_iter().map(String::from).collect();
        }
        len -= 1;
    }
}

fn padded(text: &str, width: usize) -> String {
    format!("{text}{}", " ".repeat(width.saturating_sub(display_width(text))))
}

impl Line {
    /// The text with its reply, in lines of this width.
    fn request(&self, width: usize) -> Vec<String> {
        if !self.is_sql {
            return fitted(&self.text, &self.reply, width, MAX_REQUEST_LINES);
        }
        let whole =
            |text: &str, max: usize| Some(fitted(text, &self.reply, width, max + 1)).filter(|it| it.len() <= max);
        let forms = sql::shorter_forms(&self.text);
        let shorter = |max| forms.iter().find_map(|form| whole(form, max));
        whole(&self.text, MAX_REQUEST_LINES)
            .or_else(|| shorter(MAX_REQUEST_LINES))
            .or_else(|| shorter(MAX_SQL_LINES))
            .unwrap_or_else(|| fitted(&forms[forms.len() - 1], &self.reply, width, MAX_SQL_LINES + 1))
    }

    /// The text for one line of a log.
    pub fn brief(&self) -> String {
        if self.is_sql { clipped(&sql::shorter_forms(&self.text)[0], MAX_BRIEF) } else { self.text.clone() }
    }

    /// The first file with its lines, cut at the start if that is long.
    fn origin(&self) -> String {
        const MAX_LINES: usize = 3;
        let Some((first, others)) = self.origins.split_first() else { return String::new() };
        let others = others.iter().filter(|it| it.file == first.file).take(MAX_LINES - 1);
        let text = others.fold(first.short(), |text, it| format!("{text},{}", it.line));
        let excess = text.chars().count().saturating_sub(MAX_ORIGIN);
        if excess > 0 { format!("…{}", text.chars().skip(excess + 1).collect::<String>()) } else { text }
    }

    fn time(&self) -> String {
        self.time.map(seconds).unwrap_or_default()
    }
}

impl Digest {
    /// The steps, within this number of columns, and the lines of the user's code that have sent them.
    pub fn table(&self, width: usize) -> String {
        let column = |text: fn(&Line) -> String| {
            let widest = self.lines.iter().map(|line| display_width(&text(line))).max();
            widest.filter(|it| *it > 0).map_or(0, |it| it + 2)
        };
        let [time, actor, origin] = [Line::time, |it: &Line| clipped(&it.actor, MAX_ACTOR), Line::origin].map(column);
        let margin = "✕ 12  ".chars().count() + time + actor;
        let room = width.saturating_sub(margin + origin).max(30);
        let mut out = Vec::new();
        for line in &self.lines {
            let Some(number) = line.number else {
                out.push(format!("{}{}", padded("   ⋮", margin), line.text));
                continue;
            };
            let (sign, name) = (line.sign.unwrap_or(' '), clipped(&line.actor, MAX_ACTOR));
            let head = format!("{sign}{number:>3}  {}{}", padded(&line.time(), time), padded(&name, actor));
            let mut texts = line.request(room).into_iter();
            out.push(format!("{head}{}  {}", padded(&texts.next().unwrap_or_default(), room), line.origin()));
            out.extend(texts.map(|text| padded("", margin) + &text));
            let changes = line.changes.iter().flat_map(|it| fitted(it, "", room + origin - 2, MAX_CHANGE_LINES));
            out.extend(changes.map(|text| padded("", margin) + "↳ " + &text));
        }
        let legend = self.legend(&out.concat());
        out.extend((!legend.is_empty()).then(|| format!("      ({legend})")));
        let quoted = self.quoted(width);
        out.extend((!quoted.is_empty()).then(String::new).into_iter().chain(quoted));
        out.iter().map(|line| format!("{}\n", line.trim_end())).collect()
    }

    fn legend(&self, table: &str) -> String {
        let has_id = |text: &str| text.split('<').skip(1).any(|it| it.starts_with(|c: char| c.is_ascii_digit()));
        let items = [
            (self.lines.iter().any(|line| line.sign == Some('✕')), "✕ a fault or an expiry"),
            (self.has_cycle, "↻ repeats forever"),
            (has_times(table), TIME_LEGEND),
            (has_id(table), "<…> is a generated id"),
            (self.lines.iter().any(|line| line.number.is_none()), "-v shows all"),
        ];
        items.into_iter().filter_map(|(applies, text)| applies.then_some(text)).collect::<Vec<_>>().join("; ")
    }

    /// The most important of the user's lines, in the order of their files.
    fn quoted(&self, width: usize) -> Vec<String> {
        let mut origins = BTreeSet::new();
        for origin in self.requests.iter().map(|it| &it.0).chain(self.lines.iter().flat_map(|it| &it.origins)) {
            origins.extend((origins.len() < MAX_QUOTED).then_some(origin));
        }
        let places: Vec<_> = origins.iter().map(ToString::to_string).collect();
        let column = places.iter().map(|it| display_width(it) + 2).max().unwrap_or(0);
        let code = |origin: &Origin| clipped(&origin.code().unwrap_or_default(), width.saturating_sub(column).max(40));
        origins.iter().zip(places).map(|(origin, place)| padded(&place, column) + &code(origin)).collect()
    }
}
