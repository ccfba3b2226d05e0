//! Takes the text of a document or a list apart.

/// Each character with its offset, and whether it is outside all brackets and double quotes.
fn top_level(text: &str) -> impl Iterator<Item = (usize, bool)> {
    let (mut depth, mut is_quoted, mut is_escaped) = (0, false, false);
    text.char_indices().map(move |(at, letter)| {
        match letter {
            _ if std::mem::take(&mut is_escaped) => {}
            '\\' => is_escaped = true,
            '"' => is_quoted = !is_quoted,
            '{' | '[' | '(' if !is_quoted => depth += 1,
            '}' | ']' | ')' if !is_quoted => depth -= 1,
            _ => {}
        }
        (at, depth <= 0 && !is_quoted)
    })
}

/// Splits the text at each separator that is outside all brackets and double quotes.
pub fn split<'a>(text: &'a str, separator: &str) -> Vec<&'a str> {
    let (mut parts, mut start) = (Vec::new(), 0);
    for (at, is_outside) in top_level(text) {
        if is_outside && at >= start && text[at..].starts_with(separator) {
            parts.push(&text[start..at]);
            start = at + separator.len();
        }
    }
    parts.extend((!text.is_empty()).then(|| &text[start..]));
    parts
}

/// The elements of the list, set or document with which the text starts, and what follows that.
pub fn elements(text: &str) -> Option<(Vec<&str>, &str)> {
    let (end, _) = top_level(text).find(|(_, is_outside)| *is_outside).filter(|_| text.starts_with(['{', '[']))?;
    Some((split(&text[1..end], ", "), &text[end + 1..]))
}

/// The names and values of the document with which the text starts.
pub fn fields(text: &str) -> Option<Vec<(&str, &str)>> {
    fn field(element: &str) -> Option<(&str, &str)> {
        let name = *split(element, ": ").first()?;
        Some((name.trim_matches('"'), element.get(name.len() + 2..)?))
    }
    elements(text).filter(|_| text.starts_with('{'))?.0.into_iter().map(field).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn separators_in_strings_and_brackets_do_not_count() {
        let document = r#"{a: "x, \"y: z\"", "b": [1, {c: 2}]} (expires)"#;
        assert_eq!(fields(document).unwrap(), [("a", r#""x, \"y: z\"""#), ("b", "[1, {c: 2}]")]);
        assert_eq!(elements(document).unwrap().1, " (expires)");
        assert_eq!(fields(r#"{"a: b"}"#), None, "it is a set");
        assert_eq!(elements("[é"), None);
    }
}
