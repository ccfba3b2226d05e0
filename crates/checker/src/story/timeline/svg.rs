//! The timeline as SVG, in light and dark: time runs to the right, a row for each lane.

use std::fmt::Write;

use textwrap::wrap;

use super::{Timeline, Tone, head};
use crate::output::escape::markup as escaped;

/// The minimum and maximum margins in pixels: left for the headings, right for the labels of the last bars.
const LEFT: (usize, usize) = (130, 240);
const RIGHT: (usize, usize) = (150, 300);
const LANE: usize = 64;
/// The top of the first lane, if the violation fits on one line.
const TOP: usize = 84;
/// The narrowest drawing.
const NARROW: usize = 640;
/// The minimum and maximum distance between drawn steps.
const STEP: (usize, usize) = (46, 96);

const STYLE: &str = "<style>
.t{fill:#1f2328}.f{fill:#59636e}.b{fill:#cf222e}.s{stroke:#d1d9e0}.p{fill:#fff}.k{stroke:#59636e}
.c0{fill:#b35900;stroke:#b35900}.c1{fill:#0969da;stroke:#0969da}.c2{fill:#1a7f37;stroke:#1a7f37}.c3{fill:#8250df;stroke:#8250df}.q{fill:#818b98;stroke:#818b98}
.on{fill:#fff}
@media(prefers-color-scheme:dark){.t{fill:#f0f6fc}.f{fill:#9198a1}.b{fill:#ff7b72}.s{stroke:#3d444d}.p{fill:#0d1117}.k{stroke:#9198a1}
.c0{fill:#f0883e;stroke:#f0883e}.c1{fill:#58a6ff;stroke:#58a6ff}.c2{fill:#3fb950;stroke:#3fb950}.c3{fill:#bc8cff;stroke:#bc8cff}.q{fill:#656c76;stroke:#656c76}.on{fill:#0d1117}}
.x{stroke:none}text.h{stroke:#fff;stroke-width:4;stroke-linejoin:round;paint-order:stroke}
@media(prefers-color-scheme:dark){text.h{stroke:#0d1117}}
.m{text-anchor:middle}.e{text-anchor:end}
</style>";

impl Timeline {
    /// Renders the timeline as a standalone SVG document.
    pub fn svg(&self) -> String {
        let steps = self.steps();
        let gap = (900 / steps.len().max(1)).clamp(STEP.0, STEP.1);
        let heads = self.lanes.iter().map(|lane| length(&head(lane)) * 11 / 10 + 26);
        let left = heads.max().unwrap_or_default().clamp(LEFT.0, LEFT.1);
        let x = |step: usize| left + 10 + gap * steps.iter().position(|at| *at >= step).unwrap_or(steps.len());
        let lasting = self.lanes.iter().flat_map(|lane| &lane.bars).filter(|bar| bar.to > self.last);
        let right = lasting.map(|bar| (length(&bar.text) + 16).saturating_sub(x(self.last) - x(bar.from)));
        let right = right.max().unwrap_or_default().clamp(RIGHT.0, RIGHT.1);
        let width = (x(self.last) + right).max(NARROW);
        let until = |step: usize| if step > self.last { width } else { x(step) };
        let because = wrap(&self.because, width / 7 - 4);
        let top = TOP + 18 * because.len().saturating_sub(1);
        let y = |lane: usize| top + LANE * lane + 26;
        let bottom = top + LANE * self.lanes.len();
        let repair = self.repair.as_ref().map(|repair| format!("Repair: {repair}")).unwrap_or_default();
        let repair = wrap(&repair, width / 7 - 4);
        let ids = self.ids();
        let height = bottom + 44 + 22 * (repair.len() + usize::from(ids.is_some()));
        let mut out = format!(
            "<svg xmlns=\"http://www.w3.org/2000/svg\" viewBox=\"0 0 {width} {height}\" width=\"{width}\" height=\"{height}\" \
             font-family=\"system-ui,Segoe UI,Helvetica,Arial,sans-serif\" font-size=\"13\" role=\"img\" aria-label=\"{}\">{STYLE}\
             <rect width=\"{width}\" height=\"{height}\" class=\"p\"/>",
            escaped(&self.because)
        );
        text(&mut out, (16, 28), "t", "font-size=\"17\" font-weight=\"600\"", &self.title);
        for (line, because) in because.iter().enumerate() {
            text(&mut out, (16, 50 + 18 * line), "f", "font-size=\"14\"", because);
        }
        // The line of the last step lies behind the bars and labels.
        let end = x(self.last);
        let _ = write!(
            out,
            "<line x1=\"{end}\" x2=\"{end}\" y1=\"{}\" y2=\"{bottom}\" stroke=\"#cf222e\" stroke-dasharray=\"2 3\"/>",
            top - 16
        );
        if let Some((from, to, who)) = &self.false_holder {
            let (from, to) = (x(*from), until(*to));
            let _ = write!(
                out,
                "<rect x=\"{from}\" y=\"{}\" width=\"{}\" height=\"{}\" class=\"b\" opacity=\".1\"/>",
                top - 16,
                to - from,
                bottom - top + 16
            );
            let belief = format!("{who} wrongly believes that it holds the lock");
            let (at, class) = if width - from > 300 { (from + 6, "b h") } else { (width - 6, "b e h") };
            text(&mut out, (at, top - 4), class, "", &belief);
        }
        for (at, lane) in self.lanes.iter().enumerate() {
            let row = y(at);
            text(&mut out, (16, row + 5), "t", "font-weight=\"600\"", &cut(&head(lane), (left - 26) * 10 / 11));
            let _ = write!(out, "<line x1=\"{left}\" x2=\"{width}\" y1=\"{row}\" y2=\"{row}\" class=\"s\"/>");
            for (from, to) in &lane.gaps {
                let (from, to) = (x(*from), until(*to));
                let _ = write!(
                    out,
                    "<line x1=\"{from}\" x2=\"{to}\" y1=\"{row}\" y2=\"{row}\" class=\"p\" stroke=\"#cf222e\" stroke-width=\"3\" stroke-dasharray=\"3 5\"/>"
                );
            }
            for bar in &lane.bars {
                let (from, room) = (x(bar.from), until(bar.to).saturating_sub(x(bar.from)).max(4));
                let opacity = if matches!(bar.tone, Tone::Client(_)) && at < self.clients { "1" } else { ".45" };
                let rect = format!("<rect x=\"{from}\" y=\"{}\" width=\"{room}\" height=\"24\" rx=\"4\"", row - 12);
                // The first one is opaque, so that no line runs through the label.
                let _ =
                    write!(out, "{rect} class=\"p\"/>{rect} class=\"{} x\" opacity=\"{opacity}\"/>", class(bar.tone));
                let class = if opacity == "1" { "on" } else { "t" };
                text(&mut out, (from + 6, row + 5), class, "", &cut(&bar.text, room.saturating_sub(6)));
            }
            for (from, to) in &lane.pauses {
                let (from, to) = (x(*from), until(*to));
                let _ = write!(
                    out,
                    "<line x1=\"{from}\" x2=\"{to}\" y1=\"{0}\" y2=\"{0}\" stroke=\"#fff\" stroke-width=\"3\" stroke-dasharray=\"2 5\"/>",
                    row + 9
                );
            }
            for (nth, note) in lane.notes.iter().enumerate() {
                let below = row + 26 + if nth % 2 == 1 && note.text.len() > 14 { 12 } else { 0 };
                let at = x(note.at) - 4;
                text(
                    &mut out,
                    (at, below),
                    &format!("{} h", class(note.tone)),
                    "font-size=\"12\"",
                    &cut(&note.text, width - at),
                );
            }
        }
        for arrow in &self.arrows {
            let (from, to) = ((x(arrow.from.0), y(arrow.from.1)), (x(arrow.to.0), y(arrow.to.1)));
            // An arrow ends at the edge of a bar, so that the label stays readable.
            let edge = |(at, lane): (usize, usize)| {
                let is_there = self.lanes[lane].bars.iter().any(|bar| (bar.from..=bar.to).contains(&at));
                if is_there { 12 } else { 0 }
            };
            let end = to.1 - edge(arrow.to);
            let violates = arrow.to.0 == self.last;
            let (tone, radius) = if violates { ("b", 7) } else { (class(arrow.tone), 5) };
            text(&mut out, (to.0, to.1 + 26), &format!("{tone} m h"), "font-size=\"12\"", &arrow.what);
            let _ = write!(
                out,
                "<line x1=\"{}\" y1=\"{}\" x2=\"{}\" y2=\"{}\" class=\"{}\" stroke-width=\"2\"{}/><circle cx=\"{}\" cy=\"{end}\" r=\"{radius}\" class=\"{tone}\"/>",
                from.0,
                from.1 + edge(arrow.from),
                to.0,
                end,
                class(arrow.tone),
                if arrow.is_late() { " stroke-dasharray=\"6 4\"" } else { "" },
                to.0,
            );
        }
        for at in &steps {
            let bad = if *at == self.last { ("b", "font-weight=\"700\"") } else { ("f", "") };
            let label = if *at == 0 { "start".to_owned() } else { at.to_string() };
            text(
                &mut out,
                (x(*at), bottom + 16),
                bad.0,
                &format!("text-anchor=\"middle\" font-size=\"12\" {}", bad.1),
                &label,
            );
        }
        for (at, line) in repair.iter().enumerate() {
            text(&mut out, (16, bottom + 44 + 22 * at), "t", "", line);
        }
        if let Some(ids) = ids {
            text(&mut out, (16, bottom + 44 + 22 * repair.len()), "f", "font-size=\"12\"", &ids);
        }
        out + "</svg>\n"
    }
}

fn class(tone: Tone) -> &'static str {
    match tone {
        Tone::Client(slot) => ["c0", "c1", "c2", "c3"][slot % 4],
        Tone::Quiet => "q",
        Tone::Bad => "b",
    }
}

fn text(out: &mut String, at: (usize, usize), class: &str, more: &str, text: &str) {
    let _ = write!(out, "<text x=\"{}\" y=\"{}\" class=\"{class} x\" {more}>{}</text>", at.0, at.1, escaped(text));
}

/// The approximate width of a text in pixels.
fn length(text: &str) -> usize {
    let tenths = |c: char| match c {
        'f' | 'i' | 'j' | 'l' | 'r' | 't' | '.' | ',' | ':' | '(' | ')' | '[' | ']' | '/' | '-' | '\'' | ' ' => 43,
        '0'..='9' | 'A'..='Z' | '<' | '>' | '=' | 'm' | 'w' => 84,
        _ => 75,
    };
    text.chars().map(tenths).sum::<usize>() / 10
}

/// Truncates the text to `room` pixels, at a word boundary if possible.
fn cut(text: &str, room: usize) -> String {
    if length(text) <= room {
        return text.into();
    }
    let mut cut = text.to_owned();
    while !cut.is_empty() && length(&cut) + 8 > room {
        cut.pop();
    }
    let words = cut.rsplit_once(' ').map_or(cut.as_str(), |(words, _)| words);
    format!("{words}…")
}
