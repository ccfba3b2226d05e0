//! What a client prints: lines for its log, and directives that set marks and declare results and effects.

mod uncaught;

use std::collections::BTreeSet;
use std::sync::{Mutex, PoisonError};

use overtake_host::forked::{LINE_BREAK, SEPARATOR};
use overtake_platform::Refusal;
use overtake_platform::refusal::{Cause, PANIC_PREFIX};
use overtake_sim::program::Context;

use crate::turn::Reaction;

const PREFIX: &str = "overtake:";
/// The directives that may also follow other text, such as progress dots.
const EMBEDDED: [&str; 4] = ["overtake: mark ", "overtake: unmark ", "overtake: result ", "overtake: effect "];
/// The JVM announces the options that the checker gives it.
const NOISE: &str = "Picked up JAVA_TOOL_OPTIONS";
/// Of longer lines, and of more lines in one turn, the log keeps only so much.
const MAX_LINE: usize = 1000;
const MAX_LINES: usize = 200;
/// How many different lines of one turn are compared with those of serial orders.
const MAX_PRINTED: usize = 10_000;

/// Splits what a client prints into lines.
#[derive(Clone, Default)]
pub struct Lines {
    /// Those of standard output and error.
    unfinished: [Vec<u8>; 2],
    reports: uncaught::Reports,
}

impl Lines {
    pub fn push(&mut self, is_error: bool, bytes: &[u8], reaction: &mut Reaction) {
        let unfinished = &mut self.unfinished[usize::from(is_error)];
        for piece in bytes.split_inclusive(|byte| *byte == b'\n') {
            unfinished.extend_from_slice(piece);
            if piece.ends_with(b"\n") {
                finish_line(is_error, &std::mem::take(unfinished), &mut self.reports, reaction);
            }
        }
        // The middle of a long line can go, but neither a directive nor what may become one.
        let tail = unfinished.len().saturating_sub(MAX_LINE);
        if tail > MAX_LINE && !unfinished.starts_with(PREFIX.as_bytes()) {
            let end = find_directive(unfinished, 0).map_or(tail, |start| start.min(tail));
            unfinished.drain(MAX_LINE.min(end)..end);
        }
    }

    /// Ends the lines of a client that has exited.
    pub fn finish(&mut self, reaction: &mut Reaction) {
        for (is_error, line) in [false, true].into_iter().zip(std::mem::take(&mut self.unfinished)) {
            finish_line(is_error, &line, &mut self.reports, reaction);
        }
    }
}

fn find_directive(line: &[u8], from: usize) -> Option<usize> {
    let begins_one = |at: &usize| line[*at] == b'o' && EMBEDDED.iter().any(|it| line[*at..].starts_with(it.as_bytes()));
    (from..line.len()).find(begins_one)
}

/// The line up to the end of its first directive, if that is inside a quoted string, as in a log of JSON.
fn up_to_closing_quote(line: &[u8]) -> &[u8] {
    let Some(start) = find_directive(line, 0) else { return line };
    let (mut is_quoted, mut is_escaped) = (false, false);
    for (at, byte) in line.iter().enumerate() {
        match (*byte, std::mem::take(&mut is_escaped)) {
            _ if at >= start && !is_quoted => break,
            // A logger may not escape the quotes of its message.
            (b'"', false) if at > start => {
                let ends_value = line.get(at + 1).is_none_or(|next| b",}] \r\n".contains(next));
                return if ends_value { &line[..at] } else { line };
            }
            (b'"', false) => is_quoted = !is_quoted,
            (b'\\', false) => is_escaped = true,
            _ => {}
        }
    }
    line
}

fn finish_line(is_error: bool, mut line: &[u8], reports: &mut uncaught::Reports, reaction: &mut Reaction) {
    if is_error {
        reports.read(String::from_utf8_lossy(line).trim_end(), &mut reaction.uncaught);
        let text = String::from_utf8_lossy(up_to_closing_quote(line));
        reaction.directives.extend(logged_directive(text.trim_end()).map(String::from));
    } else if !line.starts_with(PREFIX.as_bytes()) {
        line = up_to_closing_quote(line);
    }
    // The fields of a forked closure's directive may contain anything.
    let is_whole = is_error || line.starts_with(PREFIX.as_bytes()) && line.contains(&(SEPARATOR as u8));
    while let Some(start) = find_directive(line, 1).filter(|_| !is_whole) {
        keep(is_error, &line[..start], reaction);
        line = &line[start..];
    }
    keep(is_error, line, reaction);
}

/// A result, an effect or the mark `skipped` in a line of standard error, where loggers write. Other marks count each
/// time, so a shell's trace of the command that prints one must not set it again.
fn logged_directive(line: &str) -> Option<&str> {
    const SKIPPED: &str = "mark skipped";
    // A traceback indents the source code that it quotes.
    let start = find_directive(line.as_bytes(), 0).filter(|_| !line.starts_with([' ', '\t']))?;
    let directive = line[start + PREFIX.len()..].trim_start();
    match directive.strip_prefix(SKIPPED) {
        Some(rest) => (!rest.starts_with(|c: char| c.is_alphanumeric() || "-_".contains(c))).then_some(SKIPPED),
        None => (directive.starts_with("result ") || directive.starts_with("effect ")).then_some(directive),
    }
}

fn keep(is_error: bool, line: &[u8], reaction: &mut Reaction) {
    if let Some(directive) = line.strip_prefix(PREFIX.as_bytes()).filter(|_| !is_error) {
        return reaction.directives.push(String::from_utf8_lossy(directive).trim().into());
    }
    let line = String::from_utf8_lossy(&line[..line.len().min(MAX_LINE)]);
    let line = line.trim_end();
    reaction.has_started_jvm |= line.starts_with(NOISE);
    if line.is_empty() || line.starts_with(NOISE) {
        return;
    }
    if reaction.log.len() == MAX_LINES {
        reaction.log.remove(MAX_LINES / 2);
    }
    reaction.log.push(line.into());
    if !is_error && (reaction.printed.len() < MAX_PRINTED || reaction.printed.contains_key(line)) {
        *reaction.printed.entry(line.into()).or_default() += 1;
    }
}

/// Whether a critical section begins and ends within these directives, as it does in buffered output.
pub fn hides_a_mark(directives: &[String]) -> bool {
    let is_mark = |directive: &&String| directive.split(' ').take(2).eq(["mark", "holds"]);
    directives.iter().skip_while(|directive| !is_mark(directive)).any(|directive| directive == "unmark holds")
}

/// Carries out `mark NAME`, `mark NAME VALUE`, `unmark NAME`, `result TEXT` or `effect TEXT`. A forked closure also
/// reports how it ends: its error is returned, and its panic is resumed.
pub fn obey(ctx: &Context, directive: &str) -> Option<String> {
    let (directive, is_forked) = (&directive.replace(LINE_BREAK, "\n"), directive.contains(SEPARATOR));
    match directive.splitn(3, if is_forked { SEPARATOR } else { ' ' }).collect::<Vec<_>>()[..] {
        ["error", error] if is_forked => return Some(error.into()),
        ["panic", message] if is_forked => match message.strip_prefix(PANIC_PREFIX) {
            Some(refusal) => Refusal::unsupported(
                refusal,
                "a client with threads, blocking calls or state in statics runs in a process, where it can use only \
                 marks, addresses and local steps of its `Context`",
            )
            .raise(),
            None => std::panic::resume_unwind(Box::new(message.to_owned())),
        },
        ["result", ..] if !is_forked => ctx.result(directive["result".len()..].trim_start()),
        ["effect", ..] if !is_forked => ctx.effect(directive["effect".len()..].trim_start()),
        ["mark", name] => ctx.mark(interned(name)),
        ["mark", name, value] => ctx.mark_with(interned(name), value),
        ["unmark", name] => ctx.unmark(interned(name)),
        _ => Refusal::new(
            Cause::Unsupported,
            "unknown directive",
            format!("the client printed \"{PREFIX} {}\"", directive.escape_debug()),
            "print `overtake: mark NAME`, `overtake: mark NAME VALUE`, `overtake: unmark NAME`, \
             `overtake: result TEXT` or `overtake: effect TEXT`",
        )
        .raise(),
    }
    None
}

pub fn interned(name: &str) -> &'static str {
    overtake_platform::internal_static! {
        static NAMES: Mutex<BTreeSet<&'static str>> = Mutex::new(BTreeSet::new());
    }
    let mut names = NAMES.lock().unwrap_or_else(PoisonError::into_inner);
    let name = names.get(name).copied().unwrap_or_else(|| String::leak(name.into()));
    names.insert(name);
    name
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_logger_can_declare_a_result_but_a_traceback_cannot() {
        let text = "INFO:root:overtake: result paid\n    log(f'overtake: result {x}')\n\
                    + echo overtake: mark holds\n{\"message\":\"overtake: mark skipped\"}\n";
        let mut reaction = Reaction::new();
        Lines::default().push(true, text.as_bytes(), &mut reaction);
        assert_eq!(reaction.directives, ["result paid", "mark skipped"]);
    }

    #[test]
    fn a_directive_in_a_quoted_string_ends_with_it() {
        let lines = [
            (r#"{"msg":"overtake: mark skipped","at":1}"#, "mark skipped"),
            (r#"level=info msg="overtake: result said \"no\"" at=1"#, r#"result said \"no\""#),
            (r#"{"msg":"overtake: result {"n": 1}"}"#, r#"result {"n": 1}"}"#),
            (r#""job" overtake: result said "no" twice"#, r#"result said "no" twice"#),
        ];
        for ((line, directive), is_error) in lines.into_iter().flat_map(|line| [(line, false), (line, true)]) {
            let mut reaction = Reaction::new();
            Lines::default().push(is_error, format!("{line}\n").as_bytes(), &mut reaction);
            assert_eq!(reaction.directives, [directive]);
        }
    }

    #[test]
    fn a_directive_survives_any_text_before_it_and_any_split() {
        let result = "r".repeat(3 * MAX_LINE);
        for dots in [0, 1, 990, 1_000, 1_990, 2_000, 50_000] {
            let text = format!("{}overtake: mark holds\novertake: result {result}\n", ".".repeat(dots));
            for size in [1, 7, 1_000, text.len()] {
                let (mut lines, mut reaction) = (Lines::default(), Reaction::new());
                text.as_bytes().chunks(size).for_each(|chunk| lines.push(false, chunk, &mut reaction));
                assert_eq!(reaction.directives, ["mark holds".into(), format!("result {result}")], "{dots}, {size}");
                assert_eq!(reaction.log.concat(), ".".repeat(dots.min(MAX_LINE)));
            }
        }
    }
}
