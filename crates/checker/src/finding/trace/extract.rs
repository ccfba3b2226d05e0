//! Finds the lines of a trace in what people save: a plain file, a quotation, a Markdown fence or a CI log.

use std::borrow::Cow;

use super::excerpt;
use super::format::{FOR_EVER, HEAD, Malformed, STEPS};

/// The first line of a trace without its version.
const MAGIC: &str = "overtake trace";

/// A line of a trace, without the prefix that a log or a quotation gave it.
pub(super) struct Line<'a> {
    /// Its number in the file, from 1.
    pub number: usize,
    /// Its content, trimmed.
    pub text: &'a str,
    indent: usize,
}

impl Line<'_> {
    pub fn error(&self, why: impl Into<String>) -> Malformed {
        Malformed { line: self.number, why: why.into() }
    }

    fn has_content(&self) -> bool {
        !self.text.is_empty() && !self.text.starts_with('#')
    }
}

/// Splits a text into lines, without byte order marks, end-of-file marks and colour codes.
pub(super) fn split(text: &str) -> Vec<Cow<'_, str>> {
    let text = text.trim_end_matches(['\0', '\x1a']);
    let separator = if text.trim_end().contains('\n') { '\n' } else { '\r' };
    text.split_terminator(separator).map(|line| without_colours(line.trim_start_matches('\u{feff}'))).collect()
}

fn without_colours(line: &str) -> Cow<'_, str> {
    if !line.contains('\x1b') {
        return line.into();
    }
    let mut parts = line.split("\x1b[");
    let mut plain = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        let command = part.trim_start_matches(|c: char| c.is_ascii_digit() || c == ';');
        plain += command.strip_prefix(|c: char| c.is_ascii_alphabetic()).unwrap_or(part);
    }
    plain.into()
}

/// Whether a line closes a Markdown code block.
pub(super) fn is_fence(text: &str) -> bool {
    text.len() >= 3 && ['`', '~'].into_iter().any(|mark| text.chars().all(|c| c == mark))
}

/// The lines of the trace after its first one, without blank lines and comments.
pub(super) fn body<'a>(all: &'a [Cow<'_, str>]) -> Result<Vec<Line<'a>>, Malformed> {
    Ok(lines(all)?.into_iter().filter(Line::has_content).collect())
}

/// The comments above and within the trace.
pub(super) fn comments(all: &[Cow<'_, str>]) -> Result<Vec<String>, Malformed> {
    let (start, prefix) = head(all)?;
    let above = all[..start].iter().map(|line| strip_prefix(line, prefix).unwrap_or(line).trim().to_owned());
    let within = lines(all)?.into_iter().map(|line| line.text.to_owned());
    Ok(above.chain(within).filter(|text| text.starts_with('#')).collect())
}

/// All lines of the trace after its first one.
fn lines<'a>(all: &'a [Cow<'_, str>]) -> Result<Vec<Line<'a>>, Malformed> {
    let (start, prefix) = head(all)?;
    let strip = |(at, line): (usize, &'a Cow<'_, str>)| {
        let rest = strip_prefix(line, prefix).unwrap_or(line);
        Line { number: at + 1, text: rest.trim(), indent: rest.chars().take_while(|c| c.is_whitespace()).count() }
    };
    let mut lines: Vec<Line<'a>> = all.iter().enumerate().skip(start + 1).map(strip).collect();
    if let Some(second) = lines.iter().find(|line| line.text == HEAD) {
        return Err(second.error("a second trace starts here; save each trace in a file of its own"));
    }
    if let Some(fence) = lines.iter().position(|line| is_fence(line.text)) {
        lines.truncate(fence);
    } else if start > 0 || !prefix.is_empty() {
        lines.truncate(end_in_log(&lines)?);
    }
    Ok(lines)
}

/// The index of the trace's first line, and the text that precedes the trace on that line.
fn head<'a>(all: &'a [Cow<'_, str>]) -> Result<(usize, &'a str), Malformed> {
    for (at, line) in all.iter().enumerate() {
        let Some((prefix, version)) = line.split_once(MAGIC) else { continue };
        // Prose may mention the first line of a trace. A real prefix is repeated on the next line.
        let is_prefix = all.get(at + 1).is_none_or(|next| strip_prefix(next, prefix).is_some());
        match version.trim().parse::<u32>() {
            Ok(1) if is_prefix => return Ok((at, prefix)),
            Ok(other) if is_prefix => {
                let why =
                    format!("\"{MAGIC} {other}\" is a version that this program does not read; it reads {HEAD:?}");
                return Err(Malformed { line: at + 1, why });
            }
            _ => {}
        }
    }
    let found = match all.iter().map(|line| line.trim()).find(|line| !line.is_empty()) {
        Some(first) => format!("this text has no such line and starts with {:?}", excerpt(first)),
        None => "this text is empty".into(),
    };
    Err(Malformed { line: 1, why: format!("a trace starts with the line {HEAD:?}; {found}") })
}

/// Removes a prefix that equals `model` up to numbers (time stamps, line numbers) and their padding.
fn strip_prefix<'a>(mut line: &'a str, model: &str) -> Option<&'a str> {
    let is_digit = |c: char| c.is_ascii_digit();
    let mut model = model.trim();
    while let Some(expected) = model.chars().next() {
        if is_digit(expected) {
            line = line.trim_start().strip_prefix(is_digit)?.trim_start_matches(is_digit);
            model = model.trim_start_matches(is_digit).trim_start();
        } else {
            line = line.trim_start().strip_prefix(expected)?;
            model = model[expected.len_utf8()..].trim_start();
        }
    }
    Some(line)
}

/// How many lines belong to a trace that is surrounded by other output: it ends with the indentation of its steps.
fn end_in_log(lines: &[Line<'_>]) -> Result<usize, Malformed> {
    let Some(heading) = lines.iter().position(|line| line.text == STEPS) else { return Ok(lines.len()) };
    let follows_blank = |at: usize| lines[at - 1].text.is_empty();
    let mut steps = (heading + 1..lines.len()).filter(|at| lines[*at].has_content() && lines[*at].text != FOR_EVER);
    let Some(first) = steps.next() else { return Ok(lines.len()) };
    let indent = lines[first].indent;
    if indent <= lines[heading].indent {
        // Either the trace has no steps, or its steps have lost their indentation.
        return Ok(if follows_blank(first) { first } else { lines.len() });
    }
    let ends = |at: &usize| match follows_blank(*at) {
        true => lines[*at].indent != indent,
        false => lines[*at].indent <= lines[heading].indent,
    };
    let Some(end) = steps.find(ends) else { return Ok(lines.len()) };
    if !follows_blank(end) && steps.next().is_some_and(|next| lines[next].indent == indent) {
        let text = excerpt(lines[end].text);
        return Err(lines[end].error(format!("{text:?} interrupts the steps; remove it, or join it to the line above")));
    }
    Ok(end)
}
