//! Finds the ids that a real server has generated in a serial order.
//!
//! A number is an id if it moves with a [`Sequence`] in a twin of the serial order whose sequences were advanced. A
//! UUID is one if a twin with a reseeded server does not have it.

use std::collections::BTreeSet;

use overtake_sim::world::Sequence;

use super::super::compare::Contents;
use super::super::pattern::Pattern;
use super::{Source, Variable};

const UUID_DIGITS: usize = 32;
/// The lengths of the parts of a UUID with hyphens.
const UUID_PARTS: [usize; 5] = [8, 4, 4, 4, 12];

/// What the twins have shown.
pub(in super::super) struct Evidence<'a> {
    pub sequences: &'a [Sequence],
    /// The UUIDs that the server has drawn, each as its digits.
    pub uuids: &'a BTreeSet<String>,
}

/// A part of a word.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(in super::super) enum Piece {
    Fixed(String),
    /// An id, after some fixed digits such as a year.
    Id {
        prefix: String,
        variable: Variable,
    },
}

/// The text as a new id from this source, without its padding and hyphens.
fn value_of(text: &str, source: Source) -> Option<String> {
    match source {
        Source::Sequence(sequence) => text.parse().ok().filter(|it| sequence.is_new(*it)).map(|it| it.to_string()),
        _ => (uuid_len(text) == Some(text.len())).then(|| text.replace('-', "").to_ascii_lowercase()),
    }
}

/// The length of the UUID with which the text starts, with or without hyphens.
fn uuid_len(text: &str) -> Option<usize> {
    let digits = |text: &str| text.bytes().take_while(u8::is_ascii_hexdigit).count();
    if digits(text) == UUID_DIGITS {
        return Some(UUID_DIGITS);
    }
    let (last, others) = UUID_PARTS.split_last()?;
    let rest = others
        .iter()
        .try_fold(text, |rest, len| rest.get(*len..)?.strip_prefix('-').filter(|_| digits(rest) == *len))?;
    (digits(rest) >= *last).then_some(text.len() - rest.len() + last)
}

/// Splits a word into UUIDs, runs of digits, and the rest.
fn split(word: &str) -> Vec<&str> {
    let uuid_at = |at: usize| {
        // The end of a longer hexadecimal number is no UUID.
        let is_inside = word[..at].ends_with(|c: char| c.is_ascii_hexdigit());
        uuid_len(&word[at..]).filter(|len| *len != UUID_DIGITS || !is_inside)
    };
    let (mut pieces, mut start) = (Vec::new(), 0);
    while start < word.len() {
        let is_digit = word[start..].starts_with(|c: char| c.is_ascii_digit());
        let ends = |(at, c): &(usize, char)| c.is_ascii_digit() != is_digit || uuid_at(start + at).is_some();
        let len = || word[start..].char_indices().skip(1).find(ends).map_or(word.len() - start, |(at, _)| at);
        let end = start + uuid_at(start).unwrap_or_else(len);
        pieces.push(&word[start..end]);
        start = end;
    }
    pieces
}

/// The digits of everything that has the form of a UUID.
pub(in super::super) fn uuids_in(contents: &Contents) -> BTreeSet<String> {
    let mut words = BTreeSet::new();
    for (_, pattern) in contents.named() {
        pattern.visit(&mut |part| words.extend(part.word().filter(|word| word.len() >= UUID_DIGITS)));
    }
    words.into_iter().flat_map(split).filter_map(|piece| value_of(piece, Source::ServerUuid)).collect()
}

/// The values that the variables of the pieces have in a word of the run, if it has their form.
pub(in super::super) fn read<'a>(pieces: &'a [Piece], word: &str) -> Option<Vec<(&'a Variable, String)>> {
    let others = Some(split(word)).filter(|others| others.len() == pieces.len())?;
    let mut values = Vec::new();
    for (piece, other) in pieces.iter().zip(others) {
        match piece {
            Piece::Fixed(text) if text == other => {}
            Piece::Fixed(_) => return None,
            Piece::Id { prefix, variable } => {
                values.push((variable, value_of(other.strip_prefix(prefix.as_str())?, variable.source)?));
            }
        }
    }
    Some(values)
}

/// The id at the end of these digits. Of several readings, this takes the one nearest to the start of its sequence.
fn moved_number(own: &str, twin: &str, sequences: &[Sequence]) -> Option<Piece> {
    let reading = |prefix: &str, sequence: &Sequence| {
        let source = Source::Sequence(*sequence);
        let value = value_of(own.strip_prefix(prefix)?, source)?;
        let (number, moved) = (value.parse::<i128>().ok()?, twin.strip_prefix(prefix)?.parse::<i128>().ok()?);
        let piece = Piece::Id { prefix: prefix.into(), variable: Variable { source, value } };
        (moved == number + sequence.shift).then_some((number.abs_diff(sequence.last), piece))
    };
    let prefixes = own.char_indices().map(|(at, _)| &own[..at]);
    let readings = prefixes.flat_map(|prefix| sequences.iter().filter_map(move |it| reading(prefix, it)));
    readings.min_by_key(|(distance, _)| *distance).map(|(_, piece)| piece)
}

/// The word as a pattern, if it has ids. `twin` is the same word with advanced sequences.
pub(in super::super) fn find(word: &str, twin: &str, evidence: &Evidence<'_>) -> Option<Pattern> {
    let (own, others) = (split(word), split(twin));
    let piece = |(own, other): (&&str, &&str)| {
        let source = Source::ServerUuid;
        match value_of(own, source).filter(|digits| evidence.uuids.contains(digits)) {
            Some(value) => Some(Piece::Id { prefix: String::new(), variable: Variable { source, value } }),
            None if own == other => Some(Piece::Fixed((*own).into())),
            None => moved_number(own, other, evidence.sequences),
        }
    };
    let pieces: Vec<_> = own.iter().zip(&others).map(piece).collect::<Option<_>>()?;
    let has_ids = pieces.iter().any(|piece| matches!(piece, Piece::Id { .. }));
    (own.len() == others.len() && has_ids).then_some(Pattern::Ids(pieces))
}

/// Frees the server's UUIDs, which are equal in the twin with advanced sequences.
pub(in super::super) fn find_uuids(pattern: &mut Pattern, evidence: &Evidence<'_>) {
    pattern.leaves_mut(&mut |leaf| {
        if let Some(ids) = leaf.word().filter(|word| word.len() >= UUID_DIGITS).and_then(|it| find(it, it, evidence)) {
            *leaf = ids;
        }
    });
}

#[cfg(test)]
mod tests {
    use super::*;

    const DRAWN: &str = "e26e0600-71c2-7d0b-9a55-3f08c1d27be4";

    fn accepts(last: i128, shift: i128, [word, twin]: [&str; 2], value: &str) -> bool {
        let evidence = Evidence { sequences: &[Sequence { last, shift }], uuids: &[DRAWN.replace('-', "")].into() };
        find(word, twin, &evidence).is_some_and(|it| it.read(&Pattern::Word(value.into())).is_some())
    }

    #[test]
    fn only_a_number_that_moves_with_a_sequence_is_an_id() {
        let values = ["v3-INV0002", "v4-INV0002", "v3-INV0000", "None"];
        assert_eq!(values.map(|it| accepts(0, 211, ["v3-INV0001", "v3-INV0212"], it)), [true, false, false, false]);
        assert!(!accepts(0, 211, ["1", "2"], "1"));
    }

    #[test]
    fn an_id_of_the_setup_is_not_a_new_one() {
        assert_eq!(["7", "9"].map(|it| accepts(7, 211, ["8", "219"], it)), [false, true]);
        assert_eq!(["5000", "5001"].map(|it| accepts(5001, -211, ["4999", "4788"], it)), [true, false]);
        assert!(accepts(-1, 211, ["1", "212"], "0"));
    }

    #[test]
    fn digits_before_an_id_are_fixed() {
        assert_eq!(["20262", "20272"].map(|it| accepts(0, 211, ["20261", "2026212"], it)), [true, false]);
        assert_eq!(["20260002", "20270001"].map(|it| accepts(0, 211, ["20260001", "20260212"], it)), [true, false]);
    }

    #[test]
    fn only_a_uuid_that_the_server_has_drawn_is_an_id() {
        let constant = "c437af00-0000-4000-8000-000000000001";
        let [own, other] = [DRAWN, constant].map(|uuid| format!("order-{uuid}"));
        assert!(accepts(0, 211, [&own, &own], &other));
        assert!(!accepts(0, 211, [&other, &other], &own));
        assert!(!accepts(0, 211, [&own, &own], "order-none"));
    }

    #[test]
    fn a_uuid_is_the_same_in_any_spelling_and_a_longer_hash_has_none() {
        let digits = DRAWN.replace('-', "");
        assert_eq!(value_of(&DRAWN.to_uppercase(), Source::ServerUuid), Some(digits.clone()));
        assert_eq!(split(&format!("x_{digits}")), ["x_", &digits]);
        assert!(split(&format!("ab{digits}")).iter().all(|piece| uuid_len(piece).is_none()));
    }
}
