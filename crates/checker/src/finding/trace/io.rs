//! Reads, decodes and names trace files. The text format is in `format`.

use std::borrow::Cow;
use std::fs::File;
use std::io::Read as _;
use std::path::Path;

use super::{Malformed, Trace, extract};

/// The size of the largest file that is read as a trace.
const MAX_FILE_BYTES: u64 = 256 << 20;
/// File systems allow 255 bytes. The rest is left for an extension and for the suffix of a temporary file.
const MAX_NAME_BYTES: usize = 230;

impl Trace {
    /// Reads a trace file in any form that [`from_bytes`](Self::from_bytes) accepts.
    ///
    /// # Errors
    /// If the file cannot be read or is malformed. The message names the file, the line and the cause.
    pub fn read(path: impl AsRef<Path>) -> Result<Self, String> {
        let name = path.as_ref().display();
        let mut bytes = Vec::new();
        File::open(&path)
            .and_then(|file| file.take(MAX_FILE_BYTES + 1).read_to_end(&mut bytes))
            .map_err(|error| format!("cannot read {name}: {error}"))?;
        if bytes.len() as u64 > MAX_FILE_BYTES {
            return Err(format!("cannot read {name}: a trace file has at most {} MiB", MAX_FILE_BYTES >> 20));
        }
        Self::from_bytes(&bytes).map_err(|malformed| format!("{name}: {malformed}"))
    }

    /// Parses a trace in UTF-8 or UTF-16. As with [`str::parse`], it may be indented, quoted, fenced or part of a log.
    ///
    /// # Errors
    /// If the bytes are in another encoding, or the trace is malformed.
    pub fn from_bytes(bytes: &[u8]) -> Result<Self, Malformed> {
        decode(bytes)?.parse()
    }

    /// The comments of a trace in any form that [`from_bytes`](Self::from_bytes) accepts.
    #[doc(hidden)]
    pub fn comments_in(bytes: &[u8]) -> Result<Vec<String>, Malformed> {
        let text = decode(bytes)?;
        let lines = extract::split(&text);
        extract::comments(&lines)
    }

    /// The trace's file name. `of` distinguishes findings with the same name and is otherwise empty.
    pub fn file_name(&self, of: &str) -> String {
        let of = if of.is_empty() { String::new() } else { format!("--{}", slug(of)) };
        shorten(format!("{}--{}{of}", slug(&self.scenario), slug(&self.violates))) + ".trace"
    }
}

fn decode(bytes: &[u8]) -> Result<Cow<'_, str>, Malformed> {
    match bytes {
        [0xFF, 0xFE, 0, 0, ..] | [0, 0, 0xFE, 0xFF, ..] => Err(undecodable(b"", "the file is in UTF-32")),
        [0xFF, 0xFE, ..] | [1..=0x7F, 0, ..] => utf16(bytes, u16::from_le_bytes).map(Cow::Owned),
        [0xFE, 0xFF, ..] | [0, 1..=0x7F, ..] => utf16(bytes, u16::from_be_bytes).map(Cow::Owned),
        _ => utf8(bytes).map(Cow::Borrowed),
    }
}

fn utf8(bytes: &[u8]) -> Result<&str, Malformed> {
    std::str::from_utf8(bytes).map_err(|error| {
        let (valid, rest) = bytes.split_at(error.valid_up_to());
        match error.error_len() {
            Some(_) => undecodable(valid, &format!("the byte 0x{:02X} is not valid UTF-8", rest[0])),
            None => undecodable(valid, "the file ends in the middle of a character"),
        }
    })
}

fn utf16(bytes: &[u8], unit: fn([u8; 2]) -> u16) -> Result<String, Malformed> {
    let pairs = bytes.chunks_exact(2);
    let is_complete = pairs.remainder().is_empty();
    let mut text = String::new();
    for decoded in char::decode_utf16(pairs.map(|pair| unit([pair[0], pair[1]]))) {
        let c = decoded.map_err(|_| undecodable(text.as_bytes(), "the line is not valid UTF-16"))?;
        text.push(c);
    }
    if !is_complete {
        return Err(undecodable(text.as_bytes(), "the file ends in the middle of a character"));
    }
    Ok(text)
}

fn undecodable(before: &[u8], cause: &str) -> Malformed {
    let line = before.split(|byte| *byte == b'\n').count();
    Malformed { line, why: format!("{cause}; save the original trace again as UTF-8") }
}

/// A name as part of a file name: letters and digits of any script, with single dashes for the rest.
///
/// A name that has neither, or is too long for a file system, ends in a hash.
pub fn slug(name: &str) -> String {
    match dashed(name, char::is_alphanumeric) {
        Some(slug) => shorten(slug),
        None => format!("scenario-{:08x}", hash(name)),
    }
}

/// The slug of earlier releases, under which their hunts are stored.
#[doc(hidden)]
pub fn ascii_slug(name: &str) -> String {
    dashed(name, |c| c.is_ascii_alphanumeric()).unwrap_or_else(|| "scenario".into())
}

fn dashed(name: &str, keep: fn(char) -> bool) -> Option<String> {
    let words: Vec<&str> = name.split(|c| !keep(c)).filter(|word| !word.is_empty()).collect();
    (!words.is_empty()).then(|| words.join("-").to_lowercase())
}

fn shorten(name: String) -> String {
    if name.len() <= MAX_NAME_BYTES {
        return name;
    }
    let suffix = format!("-{:08x}", hash(&name));
    let end = (0..=MAX_NAME_BYTES - suffix.len()).rfind(|end| name.is_char_boundary(*end)).unwrap_or_default();
    format!("{}{suffix}", &name[..end])
}

/// FNV-1a: file names must not change with the platform or with the version of a dependency.
fn hash(name: &str) -> u32 {
    name.bytes().fold(0x811c_9dc5, |hash, byte| (hash ^ u32::from(byte)).wrapping_mul(0x0100_0193))
}
