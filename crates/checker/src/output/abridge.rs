//! Shortens the long values of the code under test for a reader. Traces and JSON have them whole.

/// A longer word is a value.
const MAX_WORD: usize = 400;

/// The text without the middle of each long word, and without its own middle if it has more than `max` characters then.
pub fn abridged(text: &str, max: usize) -> String {
    cut(&text.split(' ').map(|word| cut(word, MAX_WORD)).collect::<Vec<_>>().join(" "), max)
}

fn cut(text: &str, max: usize) -> String {
    let (len, kept) = (text.chars().count(), max / 8);
    if len <= max {
        return text.into();
    }
    let (start, end): (String, String) = (text.chars().take(kept).collect(), text.chars().skip(len - kept).collect());
    format!("{start}…({} more characters)…{end}", len - 2 * kept)
}
