//! Rewrites what nobody can read in a value: timestamps, long tokens, binary data and JSON in a string.

use std::hash::BuildHasher;

use overtake_platform::environment::EPOCH;
use rustc_hash::FxBuildHasher;

/// Explains the form of times.
pub const TIME_LEGEND: &str = "t is the start of the run";
/// A number that is further from the start of the run is not taken for a time.
const MAX_DISTANCE_MILLIS: i128 = 31 * 24 * 3_600_000;
/// The millisecond of [`EPOCH`] in which a run starts.
const START_MILLIS: i128 = 999;
/// A word of at least so many hexadecimal digits is a token, of which a part is enough.
const MIN_TOKEN_DIGITS: usize = 24;
const KEPT_DIGITS: usize = 6;

/// The text with each timestamp relative to the start of the run, and without the details of tokens and binary data.
pub fn readable(text: &str) -> String {
    let is_word = |letter: char| letter.is_ascii_alphanumeric() || "-.@".contains(letter);
    let text = with_readable_strings(text);
    let mut rest = &text[..];
    let mut out = String::new();
    while let Some(start) = rest.find(is_word) {
        let end = rest[start..].find(|letter| !is_word(letter)).map_or(rest.len(), |len| start + len);
        let word = rest[start..end].trim_end_matches('.');
        out += &rest[..start];
        out += &time(word).or_else(|| token(word)).unwrap_or_else(|| word.into());
        out += &rest[start + word.len()..end];
        rest = &rest[end..];
    }
    out + rest
}

/// Whether a readable text has a time.
pub fn has_times(text: &str) -> bool {
    ["t+", "t−"].iter().flat_map(|sign| text.match_indices(sign)).any(|(at, sign)| {
        !text[..at].ends_with(char::is_alphanumeric)
            && text[at + sign.len()..].starts_with(|c: char| c.is_ascii_digit())
    })
}

/// A number of seconds, milliseconds, microseconds or nanoseconds since 1970, as in `t+5s`.
fn time(word: &str) -> Option<String> {
    let word = word.strip_prefix('@').unwrap_or(word);
    let (whole, fraction) = word.split_once('.').unwrap_or((word, ""));
    if !whole.bytes().chain(fraction.bytes()).all(|byte| byte.is_ascii_digit()) {
        return None;
    }
    let (number, start) = (i128::from(whole.parse::<u64>().ok()?), i128::from(EPOCH) * 1000 + START_MILLIS);
    let millis = if fraction.is_empty() { START_MILLIS } else { format!("{fraction:0<3}")[..3].parse().ok()? };
    let instants = [number * 1000 + millis, number, number / 1000, number / 1_000_000];
    let offset = instants.into_iter().map(|it| it - start).find(|it| it.abs() <= MAX_DISTANCE_MILLIS)?;
    let (sign, offset) = (if offset < 0 { '−' } else { '+' }, offset.abs());
    let unit = [(86_400_000, "d"), (3_600_000, "h"), (60_000, "min")].into_iter().find(|it| offset % it.0 == 0);
    Some(match unit.filter(|_| offset > 0) {
        Some((length, name)) => format!("t{sign}{}{name}", offset / length),
        None => format!("t{sign}{}s", offset as f64 / 1000.0),
    })
}

fn token(word: &str) -> Option<String> {
    let is_token = word.bytes().all(|byte| byte.is_ascii_hexdigit() || byte == b'-')
        && word.bytes().filter(u8::is_ascii_hexdigit).count() >= MIN_TOKEN_DIGITS
        && word.bytes().any(|byte| byte.is_ascii_alphabetic());
    // An ObjectId of MongoDB starts with the time, and ends with a counter.
    let is_object_id = word.len() == MIN_TOKEN_DIGITS;
    is_token.then(|| match is_object_id {
        true => format!("…{}", &word[word.len() - KEPT_DIGITS..]),
        false => format!("{}…", &word[..KEPT_DIGITS]),
    })
}

fn with_readable_strings(text: &str) -> String {
    // The comparison with serial orders does not escape the quotes in a string.
    let whole = text.strip_prefix('"').and_then(|it| it.strip_suffix('"'));
    if let Some(json) = whole.filter(|it| is_json(it) && it.contains('"') && !it.contains("\\\"")) {
        return format!("'{json}'");
    }
    let (mut out, mut rest) = (String::new(), text);
    while let Some((before, inside)) = rest.split_once('"') {
        let mut is_escaped = false;
        let is_end = |letter| {
            let was_escaped = std::mem::take(&mut is_escaped);
            is_escaped = letter == '\\' && !was_escaped;
            letter == '"' && !was_escaped
        };
        let Some(end) = inside.find(is_end) else { break };
        out += before;
        out += &string(&inside[..end]);
        rest = &inside[end + 1..];
    }
    out + rest
}

fn is_json(text: &str) -> bool {
    text.starts_with('{') && text.ends_with('}') || text.starts_with('[') && text.ends_with(']')
}

/// A string with its quotes. Binary data becomes a fingerprint, which tells whether two values are equal.
fn string(contents: &str) -> String {
    if contents.contains(char::REPLACEMENT_CHARACTER) {
        let is_pickle = (2..=5).any(|version| contents.starts_with(&format!("\u{FFFD}\\u{{{version}}}")));
        let kind = if is_pickle { "pickle" } else { "binary" };
        format!("<{kind} {:04x}>", FxBuildHasher.hash_one(contents) >> 48)
    } else if is_json(contents) && contents.contains("\\\"") {
        format!("'{}'", contents.replace("\\\"", "\""))
    } else {
        format!("\"{contents}\"")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn timestamps_count_from_the_start_of_the_run() {
        let text = readable("@1830297604999 1830301199, \"1830297598.499\" 1830297599999000. 1234567890 x1830301199");
        assert_eq!(text, "t+5s t+1h, \"t−1.5s\" t+0s. 1234567890 x1830301199");
        assert!(has_times(&text) && !has_times("count+1"));
    }

    #[test]
    fn json_in_a_string_keeps_plain_quotes() {
        assert_eq!(readable(r#"SET a "{\"n\": 1}": OK"#), r#"SET a '{"n": 1}': OK"#);
        assert_eq!(readable(r#""["apple"]""#), r#"'["apple"]'"#);
        assert_eq!(readable(r#""a\\" "b"#), r#""a\\" "b"#);
    }

    #[test]
    fn binary_data_and_tokens_are_abbreviated() {
        let [one, two] = [1, 2].map(|n| readable(&format!("\"\u{FFFD}\\u{{5}}K\\u{{{n}}}.\"")));
        assert!(one.starts_with("<pickle ") && one != two, "{one} {two}");
        assert_eq!(readable("job:831e9bb5-9c75-4831-8990-a535f77e2208"), "job:831e9b…");
    }
}
