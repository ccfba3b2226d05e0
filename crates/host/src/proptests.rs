//! What the property tests of the wire parsers share.

use proptest::collection::vec;
use proptest::prelude::*;
use proptest::sample::select;
use proptest::test_runner::RngSeed;

/// A fixed seed, so that every run tries the same cases.
pub fn seeded() -> ProptestConfig {
    ProptestConfig { cases: 1000, rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..ProptestConfig::default() }
}

/// Input made mostly of the tokens of a protocol, which gets further into a parser than random bytes do.
pub fn token_soup(tokens: &'static [&'static [u8]]) -> impl Strategy<Value = Vec<u8>> {
    let token = prop_oneof![12 => select(tokens).prop_map(<[u8]>::to_vec), 1 => vec(any::<u8>(), 0..4)];
    vec(token, 0..40).prop_map(|tokens| tokens.concat())
}

/// Feeds the bytes to a parser in segments of `size`, and collects its results up to the first error.
pub fn feed<T, E>(
    bytes: &[u8],
    size: usize,
    mut next: impl FnMut(&mut Vec<u8>) -> Result<Option<T>, E>,
) -> (Vec<T>, Option<E>) {
    let (mut input, mut parsed) = (Vec::new(), Vec::new());
    for segment in bytes.chunks(size) {
        input.extend(segment);
        while let Some(result) = next(&mut input).transpose() {
            match result {
                Ok(item) => parsed.push(item),
                Err(error) => return (parsed, Some(error)),
            }
        }
    }
    (parsed, None)
}

/// Asserts that `len` finds each frame in front of the others, and waits while any part of it is missing.
#[track_caller]
pub fn assert_frames(len: fn(&[u8]) -> Option<usize>, frames: &[impl AsRef<[u8]>]) {
    let frames: Vec<&[u8]> = frames.iter().map(AsRef::as_ref).collect();
    for (at, frame) in frames.iter().enumerate() {
        assert_eq!(len(&frames[at..].concat()), Some(frame.len()), "frame {at}");
        assert!((0..frame.len()).all(|end| len(&frame[..end]).is_none()), "frame {at}");
    }
}
