//! Terminal output: styles, wrapping and number formats.

use std::fmt;
use std::io::{ErrorKind, Write};
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use anstyle::{AnsiColor, Style};
use indicatif::{HumanBytes, HumanCount};
pub(super) use overtake_checker::output::escape::shell as quoted;
use overtake_checker::output::{abridged, escape};
use textwrap::{Options, WordSplitter, wrap};

use super::exit::{Exit, Failure, Outcome};

pub(super) const GOOD: Style = AnsiColor::Green.on_default();
pub(super) const BAD: Style = AnsiColor::Red.on_default().bold();
pub(super) const BUG: Style = AnsiColor::Yellow.on_default();
pub(super) const STRONG: Style = Style::new().bold();
pub(super) const FAINT: Style = Style::new().dimmed();

/// A longer paragraph has a value of the checked code in it.
const MAX_PARAGRAPH: usize = 8_000;

/// Set when the reader has closed the pipe (`overtake | head`). The command continues without printing.
static CLOSED: AtomicBool = AtomicBool::new(false);

/// Prints a line to standard output; styles only where it is a terminal.
pub(super) fn say(line: impl fmt::Display) -> Outcome<()> {
    if CLOSED.load(Ordering::Relaxed) {
        return Ok(());
    }
    let mut out = anstream::stdout().lock();
    let result = writeln!(out, "{}", escaped(&line.to_string())).and_then(|()| out.flush());
    match result {
        Ok(()) => Ok(()),
        Err(error) if error.kind() == ErrorKind::BrokenPipe => {
            CLOSED.store(true, Ordering::Relaxed);
            Ok(())
        }
        Err(error) => Err(Failure::new(
            Exit::CannotWrite,
            format!("cannot write the output: {error}; free space or send it elsewhere"),
        )),
    }
}

/// The width of the terminal, or 80 without one.
pub(super) fn width() -> usize {
    terminal_size::terminal_size().map_or(80, |(width, _)| usize::from(width.0).clamp(60, 160))
}

/// Prints text wrapped to the terminal. `first` starts the first line, and the others are indented by `indent`.
fn wrapped(first: &str, indent: usize, text: &str) -> Outcome<()> {
    let indent = " ".repeat(indent);
    let options = Options::new(width().max(indent.len() + 30)).initial_indent(first).subsequent_indent(&indent);
    let text = abridged(text, MAX_PARAGRAPH);
    wrap(&text, options.word_splitter(WordSplitter::NoHyphenation).break_words(false)).iter().try_for_each(say)
}

/// Prints a text, wrapped at words. Each line keeps its own indentation.
pub(super) fn paragraph(indent: usize, text: &str) -> Outcome<()> {
    text.split('\n').try_for_each(|line| {
        let words = line.trim_start_matches(' ');
        let indent = indent + line.len() - words.len();
        wrapped(&" ".repeat(indent), indent, words)
    })
}

/// Prints a drawing without wrapping it.
pub(super) fn drawing(text: &str) -> Outcome<()> {
    text.lines().try_for_each(|line| say(format!("  {line}").trim_end()))
}

/// Prints a step with its number, wrapped at words.
pub(super) fn numbered(number: usize, text: &str) -> Outcome<()> {
    wrapped(&format!("{}  ", styled(FAINT, format!("{number:>4}"))), 6, text)
}

/// Prints a labelled value.
pub(super) fn field(name: &str, value: impl fmt::Display) -> Outcome<()> {
    let value = value.to_string();
    let first = format!("  {} ", styled(FAINT, format!("{name:<11}")));
    // Commands are copied: they stay in one line.
    if matches!(name, "fix" | "holds in" | "hunt" | "replay" | "explore" | "reproduce" | "command" | "continue") {
        say(format!("{first}{value}"))
    } else {
        wrapped(&first, 14, &value)
    }
}

/// Prints a line to standard error, if it can be printed.
pub(super) fn warn(line: impl fmt::Display) {
    let _ = writeln!(anstream::stderr(), "{}", escaped(&line.to_string()));
}

/// A text in a style.
pub(super) fn styled(style: Style, text: impl fmt::Display) -> String {
    let [start, end] = [format!("{style}"), format!("{style:#}")].map(|code| code.replace("\x1b[", OWN_STYLE));
    format!("{start}{text}{end}")
}

/// Starts the escape sequences of [`styled`]. The leading zeros tell them from sequences in the user's text.
const OWN_STYLE: &str = "\x1b[0000000";

/// Escapes everything for the terminal, except the sequences of [`styled`].
fn escaped(line: &str) -> String {
    let mut parts = line.split(OWN_STYLE);
    let first = escape::terminal(parts.next().unwrap_or_default());
    parts.fold(first, |line, part| match part.split_once('m') {
        Some((code, text)) if code.parse::<u8>().is_ok() => format!("{line}\x1b[{code}m{}", escape::terminal(text)),
        _ => line + &escape::terminal(&format!("{OWN_STYLE}{part}")),
    })
}

/// Prints a notice to standard error.
pub(super) fn notice(text: impl fmt::Display) {
    warn(format!("{} {text}", styled(STRONG, "note:")));
}

/// `1,234,567`.
pub(super) fn grouped(number: usize) -> String {
    HumanCount(number as u64).to_string()
}

/// `1 step`, `1,234 steps`.
pub(super) fn counted(number: usize, what: &str) -> String {
    format!("{} {what}{}", grouped(number), if number == 1 { "" } else { "s" })
}

/// `12.34 MiB`.
pub(super) fn bytes(bytes: usize) -> String {
    HumanBytes(bytes as u64).to_string()
}

/// `12 ms`, `3.45 s`, `2 min 5 s`.
pub(super) fn seconds(time: Duration) -> String {
    match time.as_secs_f64() {
        s if s < 1.0 => format!("{:.0} ms", s * 1000.0),
        s if s < 120.0 => format!("{s:.2} s"),
        s => format!("{} min {:.0} s", s as u64 / 60, s % 60.0),
    }
}

/// Formats the probability of a hash collision.
pub(super) fn odds(odds: f64) -> String {
    match odds {
        o if o <= 0.0 => "none".into(),
        o if o > 0.1 => format!("{:.0} %, which is too much to call it a proof", o.min(1.0) * 100.0),
        o => format!("less than one in 10^{}", (-o.log10()).floor()),
    }
}

/// A table whose columns fit their contents. The columns in `right` are right-aligned.
pub(super) struct Table {
    pub head: Vec<&'static str>,
    pub right: &'static [usize],
    pub rows: Vec<Vec<(Style, String)>>,
}

impl Table {
    pub fn lines(&self) -> Vec<String> {
        let width = |text: &str| text.chars().count();
        let mut widths: Vec<usize> = self.head.iter().map(|h| width(h)).collect();
        for row in &self.rows {
            for (column, (_, text)) in row.iter().enumerate() {
                widths[column] = widths[column].max(width(text));
            }
        }
        let line = |cells: &mut dyn Iterator<Item = (Style, &str)>| {
            let mut line = String::new();
            for (column, (style, text)) in cells.enumerate() {
                let space = " ".repeat(widths[column] - width(text));
                let cell = styled(style, text);
                let padded = if self.right.contains(&column) {
                    format!("{space}{cell}")
                } else if column + 1 == widths.len() {
                    cell
                } else {
                    format!("{cell}{space}")
                };
                line += if column == 0 { "" } else { "  " };
                line += &padded;
            }
            line
        };
        let mut lines = vec![line(&mut self.head.iter().map(|h| (STRONG, *h)))];
        for row in &self.rows {
            lines.push(line(&mut row.iter().map(|(style, text)| (*style, text.as_str()))));
        }
        lines
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_for_people() {
        assert_eq!(grouped(0), "0");
        assert_eq!(grouped(999), "999");
        assert_eq!(grouped(8_320_420), "8,320,420");
        assert_eq!([1, 1000].map(|n| counted(n, "step")), ["1 step", "1,000 steps"]);
        assert_eq!(bytes(3 << 20), "3.00 MiB");
        assert_eq!(seconds(Duration::from_millis(12)), "12 ms");
        assert_eq!(seconds(Duration::from_secs(125)), "2 min 5 s");
        assert_eq!(odds(3e-9), "less than one in 10^8");
        assert_eq!(odds(0.0), "none");
    }

    #[test]
    fn only_own_styles_reach_the_terminal() {
        assert_eq!(escaped(&styled(GOOD, "::a\x1b[31m")), "\x1b[32m\\u003a:a\\u001b[31m\x1b[0m");
    }

    #[test]
    fn words_for_a_shell() {
        assert_eq!(quoted("lock"), "lock");
        assert_eq!(quoted("two words"), "'two words'");
        assert_eq!(quoted("it's"), r"'it'\''s'");
        assert_eq!(quoted(""), "''");
    }

    #[test]
    fn columns_line_up() {
        let table = Table {
            head: vec!["name", "states"],
            right: &[1],
            rows: vec![
                vec![(FAINT, "→ a".into()), (GOOD, "1".into())],
                vec![(FAINT, "long name".into()), (GOOD, "1234567".into())],
            ],
        };
        let plain: Vec<String> =
            table.lines().iter().map(|line| anstream::adapter::strip_str(line).to_string()).collect();
        assert_eq!(plain, ["name        states", "→ a              1", "long name  1234567"]);
    }
}
