//! Splits both directions of a memcached connection into frames. A frame is a line with its data, if it has any.

pub use super::request::split_line;
use super::request::{first, number};

pub fn request_len(bytes: &[u8]) -> Option<usize> {
    first(bytes).map(|(_, len)| len)
}

/// A reply may consist of any number of frames.
pub fn reply_len(bytes: &[u8]) -> Option<usize> {
    let (words, rest) = split_line(bytes)?;
    let data = match words[..] {
        [b"VALUE", _, _, len, ..] | [b"VA", len, ..] => number::<u32>(len).map_or(0, |len| len as usize + 2),
        _ => 0,
    };
    Some(bytes.len() - rest.get(data..)?.len())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::proptests::assert_frames;

    #[test]
    fn a_frame_includes_its_data() {
        assert_frames(request_len, &["set k 0 0 2 noreply\r\n\r\n\r\n", "ms k 1\r\na\r\n", "get k\n", "mn\r\n"]);
        assert_frames(reply_len, &["VALUE k 0 5 7\r\nEND\r\n\r\n", "END\r\n", "VA 0 f1\r\n\r\n", "HD\r\n"]);
    }
}
