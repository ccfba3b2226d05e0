//! Data that is no UTF-8, such as a counter of eight bytes.
//!
//! A text consists of characters. A byte that is not valid UTF-8 is encoded as one of the last 128 characters of the
//! private use area. If the data contains one of those characters, its bytes are encoded in the same way.

use super::Text;
use super::template::template;

/// Carries the byte 0x80; the others follow.
const FIRST: u32 = 0x10_FF80;

fn carried(c: char) -> Option<u8> {
    u32::from(c).checked_sub(FIRST).map(|offset| 0x80 + offset as u8)
}

fn carrier(byte: u8) -> char {
    char::from_u32(FIRST + u32::from(byte) - 0x80).expect("a character")
}

/// Whether a piece holds characters that carry bytes.
pub(super) fn holds_others(piece: &str) -> bool {
    piece.chars().any(|c| carried(c).is_some())
}

/// Encodes arbitrary bytes as a string, without loss. Ordinary UTF-8 stays as it is.
pub fn encode_bytes(data: &[u8]) -> String {
    let mut text = String::with_capacity(data.len());
    for chunk in data.utf8_chunks() {
        for c in chunk.valid().chars() {
            match carried(c) {
                None => text.push(c),
                Some(_) => text.extend(c.encode_utf8(&mut [0; 4]).bytes().map(carrier)),
            }
        }
        text.extend(chunk.invalid().iter().copied().map(carrier));
    }
    text
}

/// The inverse of [`encode_bytes`].
pub fn decode_bytes(text: &str) -> Vec<u8> {
    let mut data = Vec::with_capacity(text.len());
    for c in text.chars() {
        match carried(c) {
            None => data.extend_from_slice(c.encode_utf8(&mut [0; 4]).as_bytes()),
            Some(byte) => data.push(byte),
        }
    }
    data
}

impl Text {
    /// As [`Text::new`], for data: any bytes at all.
    ///
    /// ```
    /// use overtake_base::names::Text;
    ///
    /// let counter = 200u64.to_be_bytes();
    /// assert_eq!(Text::from_bytes(&counter).to_bytes(), counter);
    /// assert_eq!(Text::from_bytes(b"n-0000000003"), Text::new("n-0000000003"));
    /// ```
    ///
    /// # Panics
    /// As [`Text::new`].
    pub fn from_bytes(data: &[u8]) -> Self {
        match std::str::from_utf8(data) {
            // The first byte of every character that carries one.
            Ok(text) if !data.contains(&0xF4) => return Self::new(text),
            _ => {}
        }
        Self::new(&encode_bytes(data))
    }

    /// The data that [`Text::from_bytes`] was given; of any other text the bytes of [`Text::full`].
    pub fn to_bytes(self) -> Vec<u8> {
        let text = self.full();
        if !self.is_binary() {
            return text.into_bytes();
        }
        decode_bytes(&text)
    }

    /// Whether it holds bytes that are no UTF-8.
    pub fn is_binary(self) -> bool {
        template(self.template).binary
    }
}
