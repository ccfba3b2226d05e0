//! Escaping for the places that show names, keys, values and log lines of the code under test.

use std::fmt::Write as _;

/// Whether a terminal would act on the character, a reader may end a line at it, or XML forbids it.
fn is_unprintable(c: char) -> bool {
    let reorders = matches!(c, '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}');
    let separates = matches!(c, '\u{2028}' | '\u{2029}');
    (c.is_control() && c != '\n' && c != '\t') || reorders || separates || matches!(c, '\u{fffe}' | '\u{ffff}')
}

/// Writes control characters, except line feeds and tabs, as `\u001b`.
fn controls(text: &str) -> String {
    let mut out = String::with_capacity(text.len());
    for c in text.chars() {
        if is_unprintable(c) {
            let _ = write!(out, "\\u{:04x}", u32::from(c));
        } else {
            out.push(c);
        }
    }
    out
}

/// Escapes text for a terminal or a CI log: control characters, and the workflow commands of GitHub (`::` at the start
/// of a line, `##[` anywhere).
///
/// The escapes are those of JSON, so a JSON document keeps its meaning.
pub fn terminal(text: &str) -> String {
    let escape_command = |line: &str| match line.trim_start().starts_with("::") {
        true => line.replacen(':', "\\u003a", 1),
        false => line.to_owned(),
    };
    controls(text).replace("##[", "##\\u005b").split_inclusive('\n').map(escape_command).collect()
}

/// Escapes text for HTML and SVG.
pub fn markup(text: &str) -> String {
    controls(text).replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;").replace('"', "&quot;")
}

/// Escapes text for a single line of Markdown.
pub fn markdown(text: &str) -> String {
    let mut out = String::new();
    for c in controls(text).replace('\n', " ").chars() {
        if "\\`*_[]<>#!&~|$@:".contains(c) {
            out.push('\\');
        }
        out.push(c);
    }
    out
}

/// Puts text into a Markdown code block whose fence it cannot close.
pub fn code_block(text: &str) -> String {
    let longest = text.split(|c| c != '`').map(str::len).max().unwrap_or(0);
    let fence = "`".repeat(longest.max(2) + 1);
    format!("{fence}text\n{}\n{fence}\n", controls(text))
}

/// Escapes the message of a GitHub annotation.
pub fn annotation_message(text: &str) -> String {
    terminal(&text.replace('%', "%25").replace('\r', "%0D").replace('\n', "%0A"))
}

/// Escapes a property of a GitHub annotation, such as its title.
pub fn annotation_property(text: &str) -> String {
    annotation_message(text).replace(':', "%3A").replace(',', "%2C")
}

/// Quotes a word for a shell. The result is one line, which [`terminal`] leaves as it is.
pub fn shell(word: &str) -> String {
    let is_plain = |c: char| c.is_alphanumeric() || "-_./=,:+@%".contains(c);
    if !word.is_empty() && word.chars().all(is_plain) {
        return word.into();
    }
    if !word.contains('\n') && terminal(word) == word {
        return format!("'{}'", word.replace('\'', r"'\''"));
    }
    let mut out = String::from("$'");
    for c in word.chars() {
        if is_plain(c) || c == ' ' {
            out.push(c);
            continue;
        }
        for byte in c.to_string().bytes() {
            let _ = write!(out, "\\{byte:03o}");
        }
    }
    out + "'"
}

#[cfg(test)]
mod tests {
    use super::*;

    const ODD: &str = "a\x1b[2J\r\n  ::error::b ##[error] \u{9b}\u{7f} $HOME `id` it's 锁\\";

    #[test]
    fn a_log_gets_no_commands() {
        assert_eq!(terminal("a\x1b\r\n ::error::b ##[c"), "a\\u001b\\u000d\n \\u003a:error::b ##\\u005bc");
        assert_eq!(terminal("std::mem\tis fine\n"), "std::mem\tis fine\n");
        assert_eq!(annotation_property("a,b:\r\n%"), "a%2Cb%3A%0D%0A%25");
        assert_eq!(annotation_message("a\u{2028}::b\u{2029}\u{85}"), r"a\u2028::b\u2029\u0085");
    }

    #[test]
    fn json_keeps_its_meaning() {
        let printed = terminal(&serde_json::json!(ODD).to_string());
        assert_eq!(serde_json::from_str::<String>(&printed).unwrap(), ODD);
    }

    #[test]
    fn markup_stays_text() {
        assert_eq!(markup("<a>\x07\u{ffff}"), "&lt;a&gt;\\u0007\\uffff");
        assert_eq!(markdown("<b>[x](y)\n#"), r"\<b\>\[x\](y) \#");
        assert_eq!(code_block("a\n````"), "`````text\na\n````\n`````\n");
    }

    #[test]
    #[cfg(unix)]
    fn a_shell_reads_the_word_back() {
        for word in [ODD, "", "$HOME `id`", "it's", "plain"] {
            let script = terminal(&format!("printf %s {}", shell(word)));
            let output = std::process::Command::new("bash").args(["-c", &script]).output().unwrap();
            assert_eq!(String::from_utf8(output.stdout).unwrap(), word);
        }
    }
}
