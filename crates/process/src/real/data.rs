//! Simulated and real data as texts that are equal apart from generated ids.

use super::{Result, Stop};

pub const ANY_ID: &str = "<id>";

/// A key, a document or a node.
#[derive(Clone, Debug)]
pub struct Entry {
    pub name: String,
    pub value: String,
    /// What the real server needs to find it again.
    pub handle: Vec<Vec<u8>>,
}

impl PartialEq for Entry {
    fn eq(&self, other: &Self) -> bool {
        (&self.name, &self.value) == (&other.name, &other.value)
    }
}

/// What is left of `entries` once each of the `others` has taken an equal one away.
pub fn without(mut entries: Vec<Entry>, others: &[Entry]) -> Vec<Entry> {
    for other in others {
        if let Some(at) = entries.iter().position(|entry| entry == other) {
            entries.remove(at);
        }
    }
    entries
}

pub fn compare(server: &str, simulated: Vec<Entry>, real: Vec<Entry>) -> Result<()> {
    let (missing, extra) = (without(simulated.clone(), &real), without(real, &simulated));
    let Some(Entry { name, .. }) = missing.first().or(extra.first()) else { return Ok(()) };
    let value = |entries: &[Entry]| {
        entries.iter().find(|entry| entry.name == *name).map_or("absent".into(), |entry| entry.value.clone())
    };
    Err(Stop::Differs { what: format!("{name} in {server}"), simulated: value(&missing), real: value(&extra) })
}

/// The length of the UUID or `ObjectId` at the start of the bytes.
fn id_len(bytes: &[u8], follows_digit: bool) -> Option<usize> {
    // In a pattern, `v` is the version of a UUID that is not derived from a name, and `r` is its variant.
    const HYPHENATED: &[u8] = b"xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx";
    const BARE: [&[u8]; 2] = [b"xxxxxxxxxxxxvxxxrxxxxxxxxxxxxxxx", b"xxxxxxxxxxxxxxxxxxxxxxxx"];
    let fits = |(expected, byte): (&u8, &u8)| match expected {
        b'x' => byte.is_ascii_hexdigit(),
        b'v' => b"14".contains(byte),
        b'r' => b"89ab".contains(byte),
        _ => byte == expected,
    };
    let starts_with = |pattern: &[u8]| bytes.len() >= pattern.len() && pattern.iter().zip(bytes).all(fits);
    let stands_alone = |pattern: &[u8]| !follows_digit && !bytes.get(pattern.len()).is_some_and(u8::is_ascii_hexdigit);
    let bare = || BARE.into_iter().find(|pattern| stands_alone(pattern) && starts_with(pattern));
    starts_with(HYPHENATED).then_some(HYPHENATED).or_else(bare).map(<[u8]>::len)
}

/// The bytes as ASCII, with [`ANY_ID`] for each id.
pub fn masked(bytes: &[u8]) -> String {
    let (mut text, mut at) = (String::new(), 0);
    while let Some(byte) = bytes.get(at) {
        let len = id_len(&bytes[at..], bytes[..at].last().is_some_and(u8::is_ascii_hexdigit));
        match len {
            Some(_) => text += ANY_ID,
            None => text.extend(byte.escape_ascii().map(char::from)),
        }
        at += len.unwrap_or(1);
    }
    text
}

pub fn number(digits: &[u8]) -> Option<i64> {
    str::from_utf8(digits).ok()?.parse().ok()
}

pub fn quoted(bytes: &[u8]) -> String {
    format!("\"{}\"", masked(bytes))
}

pub fn list(items: impl IntoIterator<Item = String>) -> String {
    format!("[{}]", items.into_iter().collect::<Vec<_>>().join(", "))
}

/// Items whose order does not matter.
pub fn set(items: impl IntoIterator<Item = String>) -> String {
    let mut items: Vec<_> = items.into_iter().collect();
    items.sort_unstable();
    format!("{{{}}}", items.join(", "))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ids_are_masked_and_hashes_are_not() {
        assert_eq!(masked(b"_c_0e1f2a3b-4c5d-4e6f-8a7b-8c9d0e1f2a3b-lock-0000000001"), "_c_<id>-lock-0000000001");
        assert_eq!(masked(b"0e1f2a3b4c5d1e6f8a7b8c9d0e1f2a3b 3b9aca00d0c0d0c0d0000001\n"), "<id> <id>\\n");
        for hash in ["d41d8cd98f00b204e9800998ecf8427e", "da39a3ee5e6b4b0d8255bfef95601890afd80709"] {
            assert_eq!(masked(hash.as_bytes()), hash);
        }
    }
}
