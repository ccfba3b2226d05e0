//! A part of a level of the breadth-first search. The words of a state are mostly small, so they are stored as LEB128.

/// The size of a full piece in bytes.
const CAPACITY: usize = 32 << 10;

/// The most bytes of one word.
const MAX_WORD: usize = 5;

/// Rows of one width.
#[derive(Default)]
pub(super) struct Piece {
    bytes: Vec<u8>,
    rows: usize,
}

impl Piece {
    /// An empty piece that does not allocate again before it is full.
    pub fn reserved() -> Self {
        Self { bytes: Vec::with_capacity(CAPACITY), rows: 0 }
    }

    pub fn rows(&self) -> usize {
        self.rows
    }

    pub fn bytes(&self) -> usize {
        self.bytes.len()
    }

    /// Whether another row might not fit.
    #[inline]
    pub fn is_full(&self, width: usize) -> bool {
        self.bytes.len() + MAX_WORD * width > CAPACITY
    }

    #[inline]
    pub fn push(&mut self, row: &[u32]) {
        for mut word in row.iter().copied() {
            while word >= 0x80 {
                self.bytes.push(word as u8 | 0x80);
                word >>= 7;
            }
            self.bytes.push(word as u8);
        }
        self.rows += 1;
    }

    /// Replaces the contents of `words` with the rows, one after the other.
    pub fn unpack(&self, words: &mut Vec<u32>) {
        words.clear();
        let (mut word, mut shift) = (0, 0);
        for &byte in &self.bytes {
            word |= u32::from(byte & 0x7F) << shift;
            shift += 7;
            if byte < 0x80 {
                words.push(word);
                (word, shift) = (0, 0);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn words_of_every_length_come_back() {
        let rows: Vec<[u32; 3]> = (0..32).map(|bit| [(1 << bit) - 1, 1 << bit, u32::MAX]).collect();
        let (mut piece, mut words) = (Piece::default(), vec![7]);
        rows.iter().for_each(|row| piece.push(row));
        piece.unpack(&mut words);
        assert_eq!((piece.rows(), words), (32, rows.concat()));
    }
}
