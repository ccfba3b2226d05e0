//! Escapes that keep any text on one line of a trace.
//!
//! A backslash is not special: stored traces contain it unescaped, for example in Redis values.

use std::fmt::Write as _;

use super::extract;
use super::format::{FOR_EVER, HEAD};

/// Stands for a line break, such as those in the message of `assert_eq!`.
const NEWLINE: char = '⏎';
/// Any other character is escaped by its code point: `⟨U+001B⟩`.
const OPEN: &str = "⟨U+";
const CLOSE: char = '⟩';

/// How many characters of a text an error message quotes.
const MAX_EXCERPT: usize = 400;

/// Escapes the value of a header line.
pub(super) fn value(text: &str) -> String {
    escape(text, false)
}

/// Escapes a step, which must not be mistaken for a comment or for the structure of the file.
pub(super) fn step(text: &str) -> String {
    escape(text, text.starts_with('#') || text == FOR_EVER || text == HEAD || extract::is_fence(text))
}

fn escape(text: &str, escape_first: bool) -> String {
    let mut escaped = String::with_capacity(text.len());
    for (at, c) in text.char_indices() {
        let would_be_trimmed = c.is_whitespace() && (at == 0 || at + c.len_utf8() == text.len());
        let is_invisible = c.is_control() || matches!(c, '\u{2028}' | '\u{2029}' | '\u{feff}');
        let is_reserved = c == NEWLINE || text[at..].starts_with(OPEN) || (at == 0 && escape_first);
        if c == '\n' {
            escaped.push(NEWLINE);
        } else if would_be_trimmed || is_invisible || is_reserved {
            let _ = write!(escaped, "{OPEN}{:04X}{CLOSE}", u32::from(c));
        } else {
            escaped.push(c);
        }
    }
    escaped
}

/// Reverses [`value`] and [`step`]. Anything that is not a well-formed escape stands for itself.
pub(super) fn unescape(text: &str) -> String {
    let text = text.replace(NEWLINE, "\n");
    if !text.contains(CLOSE) {
        return text;
    }
    let mut parts = text.split(OPEN);
    let mut plain = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        match code_point(part) {
            Some((c, rest)) => {
                plain.push(c);
                plain.push_str(rest);
            }
            None => plain.extend([OPEN, part]),
        }
    }
    plain
}

fn code_point(text: &str) -> Option<(char, &str)> {
    let (digits, rest) = text.split_once(CLOSE)?;
    Some((char::from_u32(u32::from_str_radix(digits, 16).ok()?)?, rest))
}

/// The start of a text from a trace, on one line, for use in a message.
#[doc(hidden)]
pub fn excerpt(text: &str) -> String {
    match text.char_indices().nth(MAX_EXCERPT) {
        Some((end, _)) => format!("{}… ({} bytes)", value(&text[..end]), text.len()),
        None => value(text),
    }
}
