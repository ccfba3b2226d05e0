//! Patterns of names: `h?llo`, `h*llo`, `h[ae]llo`, `h[^e]llo`, `h[a-b]llo`.

/// Whether the text has the form of the pattern. No text at all has no form, not even that of `*`.
pub fn matches(pattern: &[u8], text: &[u8]) -> bool {
    if text.is_empty() {
        return pattern.is_empty();
    }
    // Where to go on when what follows a star does not fit.
    let (mut at, mut from, mut star) = (0, 0, None);
    while from < text.len() {
        match pattern.get(at) {
            Some(b'*') => {
                star = Some((at, from));
                at += 1;
                continue;
            }
            Some(_) => {
                let (fits, next) = one(pattern, at, text[from]);
                if fits {
                    (at, from) = (next, from + 1);
                    continue;
                }
            }
            None => {}
        }
        let Some((back, taken)) = star else { return false };
        star = Some((back, taken + 1));
        (at, from) = (back + 1, taken + 1);
    }
    pattern[at.min(pattern.len())..].iter().all(|letter| *letter == b'*')
}

/// Whether the byte fits the part of the pattern there, and where the next part begins.
fn one(pattern: &[u8], at: usize, byte: u8) -> (bool, usize) {
    match pattern[at] {
        b'?' => (true, at + 1),
        b'[' => {
            let is_not = pattern.get(at + 1) == Some(&b'^');
            let (mut place, mut fits) = (at + 1 + usize::from(is_not), false);
            loop {
                match pattern[place.min(pattern.len())..] {
                    [b'\\', letter, ..] => {
                        fits |= letter == byte;
                        place += 2;
                    }
                    [b']', ..] => return (fits != is_not, place + 1),
                    [] => return (fits != is_not, place),
                    [from, b'-', to, ..] => {
                        fits |= (from.min(to)..=from.max(to)).contains(&byte);
                        place += 3;
                    }
                    [letter, ..] => {
                        fits |= letter == byte;
                        place += 1;
                    }
                }
            }
        }
        b'\\' if at + 1 < pattern.len() => (pattern[at + 1] == byte, at + 2),
        letter => (letter == byte, at + 1),
    }
}

#[cfg(test)]
mod tests {
    #[test]
    fn patterns_match_as_in_a_shell() {
        let matches = |pattern: &str, text: &str| super::matches(pattern.as_bytes(), text.as_bytes());
        for (pattern, text) in [
            ("h*llo", "heeello"),
            ("h[ae]l?o", "hallo"),
            ("*a*b", "xaxbxb"),
            ("\\*x", "*x"),
            ("a*", "a"),
            ("[^a]", "b"),
        ] {
            assert!(matches(pattern, text), "{pattern} {text}");
        }
        for (pattern, text) in [("h*llo", "hell"), ("[a-c]x", "dx"), ("", "a"), ("a?", "a"), ("[^a]", "a")] {
            assert!(!matches(pattern, text), "{pattern} {text}");
        }
    }
}
