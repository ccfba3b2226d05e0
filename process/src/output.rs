//! What a client prints: lines for its log, and directives that set marks.

use std::collections::BTreeSet;
use std::sync::{Mutex, PoisonError};

use overtake_host::forked::{LINE_BREAK, SEPARATOR};
use overtake_platform::Refusal;
use overtake_platform::refusal::{Cause, PANIC_PREFIX};
use overtake_sim::program::Context;

use crate::turn::Reaction;

const PREFIX: &str = "overtake:";
/// The JVM announces the options that the checker gives it.
const NOISE: &str = "Picked up JAVA_TOOL_OPTIONS";
/// Of longer lines, and of more lines in one turn, the log keeps only so much.
const MAX_LINE: usize = 1000;
const MAX_LINES: usize = 200;

/// The unfinished lines of standard output and error.
#[derive(Clone, Default)]
pub struct Lines([Vec<u8>; 2]);

impl Lines {
    pub fn push(&mut self, is_error: bool, bytes: &[u8], reaction: &mut Reaction) {
        let unfinished = &mut self.0[usize::from(is_error)];
        for piece in bytes.split_inclusive(|byte| *byte == b'\n') {
            unfinished.extend(piece.iter().take(MAX_LINE.saturating_sub(unfinished.len())));
            if piece.ends_with(b"\n") {
                keep(is_error, &std::mem::take(unfinished), reaction);
            }
        }
    }

    /// Ends the lines of a client that has exited.
    pub fn finish(&mut self, reaction: &mut Reaction) {
        for (is_error, line) in [false, true].into_iter().zip(std::mem::take(&mut self.0)) {
            keep(is_error, &line, reaction);
        }
    }
}

fn keep(is_error: bool, line: &[u8], reaction: &mut Reaction) {
    let line = String::from_utf8_lossy(line);
    // A mark may follow an unfinished line.
    let start = ["mark", "unmark"].iter().find_map(|word| line.find(&format!("{PREFIX} {word} ")));
    if let Some(start @ 1..) = start.filter(|_| !is_error) {
        keep(false, line[..start].as_bytes(), reaction);
        return keep(false, line[start..].as_bytes(), reaction);
    }
    match line.trim_end().strip_prefix(PREFIX) {
        Some(directive) if !is_error => reaction.directives.push(directive.trim_start().into()),
        _ if line.trim().is_empty() || line.starts_with(NOISE) => {}
        _ => {
            if reaction.log.len() == MAX_LINES {
                reaction.log.remove(MAX_LINES / 2);
            }
            reaction.log.push(line.trim_end().into());
        }
    }
}

/// Carries out `mark NAME`, `mark NAME VALUE` or `unmark NAME`. A forked closure also reports how it ends: its error is
/// returned, and its panic is resumed.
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
        ["mark", name] => ctx.mark(interned(name)),
        ["mark", name, value] => ctx.mark_with(interned(name), value),
        ["unmark", name] => ctx.unmark(interned(name)),
        _ => Refusal::new(
            Cause::Unsupported,
            "unknown directive",
            format!("the client printed \"{PREFIX} {}\"", directive.escape_debug()),
            "print `overtake: mark NAME`, `overtake: mark NAME VALUE` or `overtake: unmark NAME`",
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
