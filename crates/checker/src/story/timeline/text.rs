//! The timeline in a terminal: time runs down, a column for each lane.

use std::borrow::Cow;

use textwrap::wrap;

use super::{Bar, Timeline, head};
use crate::output::abridged;

/// Columns before the first lane: the number of the step.
const MARGIN: usize = 6;
/// A longer label has a value of the checked code in it.
const MAX_LABEL: usize = 2_000;

impl Timeline {
    /// Renders the timeline within this number of columns.
    pub fn text(&self, width: usize) -> String {
        let each = ((width - MARGIN) / self.lanes.len().max(1)).max(10);
        let heads: Vec<_> = self.lanes.iter().map(head).collect();
        let heads: Vec<Vec<_>> = heads.iter().map(|head| wrap(head, each - 1)).collect();
        let mut out = String::new();
        for line in 0..heads.iter().map(Vec::len).max().unwrap_or(1) {
            let part = |head: &Vec<Cow<'_, str>>| format!("{:each$}", head.get(line).map_or("", |part| part));
            let row: String = heads.iter().map(part).collect();
            out += &format!("{:MARGIN$}{}\n", "", row.trim_end());
        }
        for at in self.steps() {
            let labels: Vec<Vec<String>> = (0..self.lanes.len()).map(|lane| self.labels(at, lane)).collect();
            let is_free = |lane: usize| labels[lane].is_empty() && self.bar(at, lane) == ' ';
            let cells: Vec<Vec<String>> = (0..labels.len())
                .map(|lane| {
                    // A cell may extend over empty lanes to its right.
                    let next = (lane + 1..labels.len()).find(|next| !is_free(*next));
                    let room = next.map_or(width.max(MARGIN + labels.len() * each) - MARGIN + 1, |next| next * each)
                        - lane * each;
                    labels[lane].iter().flat_map(|text| wrap(text, room - 3)).map(String::from).collect()
                })
                .collect();
            let lines = cells.iter().map(Vec::len).max().unwrap_or(0).max(1);
            for line in 0..lines {
                let mut row = if line == 0 { self.margin(at) } else { " ".repeat(MARGIN) };
                for (lane, cell) in cells.iter().enumerate() {
                    let start = MARGIN + lane * each;
                    if row.chars().count() <= start {
                        row += &" ".repeat(start - row.chars().count());
                        row.push(self.bar(at, lane));
                        row.push(' ');
                        row += cell.get(line).map_or("", String::as_str);
                    }
                }
                out += row.trim_end();
                out.push('\n');
            }
        }
        if let Some(from) = self.cycle {
            out += &format!("↻ From step {from} on, the steps repeat forever.\n");
        }
        if let Some(ids) = self.ids() {
            out += &format!("{:MARGIN$}({ids})\n", "");
        }
        let signs = [
            ('┃', "lasts"),
            ('┊', "not connected"),
            ('╏', "paused"),
            ('✕', "a fault"),
            ('■', "a client fails"),
            ('✗', "the violation"),
        ];
        let signs = signs.iter().filter(|(sign, _)| out.contains(*sign)).map(|(sign, what)| format!("{sign} {what}"));
        let signs = signs.collect::<Vec<_>>().join("   ");
        if signs.is_empty() { out } else { format!("{out}\n{signs}\n") }
    }

    /// The step's number, with a sign for the violation or the start of the cycle.
    fn margin(&self, at: usize) -> String {
        match at {
            0 => "start ".into(),
            at if Some(at) == self.cycle => format!("↻{at:>3}  "),
            at if at == self.last && self.cycle.is_none() => format!("✗{at:>3}  "),
            at => format!("{at:>4}  "),
        }
    }

    /// The character at the left edge of a lane: a pause, a bar, a disconnection or a space.
    fn bar(&self, at: usize, lane: usize) -> char {
        let goes_on = |from: usize, to: usize| from <= at && at < to;
        let lane = &self.lanes[lane];
        if lane.pauses.iter().any(|pause| goes_on(pause.0, pause.1)) {
            '╏'
        } else if lane.bars.iter().any(|bar| goes_on(bar.from, bar.to)) {
            '┃'
        } else if lane.gaps.iter().any(|gap| goes_on(gap.0, gap.1)) {
            '┊'
        } else {
            ' '
        }
    }

    /// The labels of a lane at this step.
    pub(super) fn labels(&self, at: usize, lane: usize) -> Vec<String> {
        let of = &self.lanes[lane];
        let mut labels: Vec<String> =
            of.notes.iter().filter(|note| note.at == at).map(|note| note.text.clone()).collect();
        labels.extend(of.bars.iter().filter(|bar| bar.from == at).map(|bar| bar.text.clone()));
        let ends = |bar: &&Bar| bar.to == at && !of.bars.iter().any(|next| next.from == at);
        // Another label already explains why the bar ends.
        let is_explained = !labels.is_empty() && !of.label_after_bar.is_empty();
        labels.extend(of.bars.iter().filter(|bar| !is_explained && ends(bar)).map(|bar| match of.label_after_bar {
            "" => format!("no longer {}", bar.text),
            label_after_bar => label_after_bar.into(),
        }));
        for arrow in &self.arrows {
            if arrow.is_late() && arrow.from == (at, lane) {
                labels.push(format!("sends {}", arrow.what.replace(&format!("{}'s", head(of)), "its")));
            }
            if (arrow.to.0, arrow.effect.0) == (at, lane) {
                let late = if arrow.is_late() { format!(" (sent in step {})", arrow.from.0) } else { String::new() };
                labels.push(format!("{}{late}", arrow.effect.1));
            }
        }
        labels.iter().map(|label| abridged(label, MAX_LABEL)).collect()
    }
}
