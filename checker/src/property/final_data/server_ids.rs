//! Compares a run with a serial order up to a bijection between the ids that the server has generated.
//!
//! A UUID is recognised by its mark. A number is an id if it moves by a multiple of [`SEQUENCE_STRIDE`] in a twin of
//! the serial order whose sequences were advanced. That finds the copies of an id anywhere: in foreign keys, inside a
//! document, in another server, or in a result.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use overtake_sim::world::{SEQUENCE_STRIDE, UUID_TAIL};

use super::compare::{Comparison, Contents};
use super::pattern::{Pattern, unpaired};

/// The lengths of a UUID with and without hyphens.
const UUID_LENS: [usize; 2] = [36, 32];

/// An id of the serial order.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Id {
    /// How far its sequence was advanced in the twin. `None` for a UUID.
    source: Option<u64>,
    value: String,
}

/// A part of a word.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Piece {
    Fixed(String),
    /// Matches any id of the same kind.
    Free(Id),
    /// Matches the id with this value.
    Bound(String),
}

/// Splits a word into UUIDs, runs of digits, and the rest.
fn split(mut word: &str) -> Vec<&str> {
    let mut pieces = Vec::new();
    while !word.is_empty() {
        let starts_uuid = |text: &str| UUID_LENS.into_iter().find(|len| text.get(..*len).is_some_and(is_uuid));
        let is_digit = word.starts_with(|c: char| c.is_ascii_digit());
        let ends = |(at, c): &(usize, char)| c.is_ascii_digit() != is_digit || starts_uuid(&word[*at..]).is_some();
        let end = || word.char_indices().skip(1).find(ends).map_or(word.len(), |(at, _)| at);
        let (piece, rest) = word.split_at(starts_uuid(word).unwrap_or_else(end));
        pieces.push(piece);
        word = rest;
    }
    pieces
}

fn is_uuid(piece: &str) -> bool {
    let hyphens = piece.matches('-').count();
    piece.ends_with(UUID_TAIL) && UUID_LENS.contains(&piece.len()) && hyphens == piece.len() - UUID_LENS[1]
}

/// The piece as an id, without its padding and hyphens. No sequence gives 0, which often stands for a failure.
fn value_of(piece: &str) -> Option<String> {
    match piece.parse::<u64>() {
        _ if is_uuid(piece) => Some(piece.replace('-', "")),
        Ok(number @ 1..) => Some(number.to_string()),
        _ => None,
    }
}

pub(super) fn matches(pieces: &[Piece], word: &str) -> bool {
    let others = split(word);
    let fits = |(piece, other): (&Piece, &str)| match piece {
        Piece::Fixed(text) => text == other,
        Piece::Free(id) => value_of(other).is_some() && id.source.is_none() == is_uuid(other),
        Piece::Bound(value) => value_of(other).is_some_and(|other| other == *value),
    };
    pieces.len() == others.len() && pieces.iter().zip(others).all(fits)
}

/// The word as a pattern, if it has ids. `twin` is the same word with advanced sequences.
pub(super) fn find(word: &str, twin: &str) -> Option<Pattern> {
    let (own, others) = (split(word), split(twin));
    let piece = |(own, other): (&&str, &&str)| match value_of(own) {
        Some(value) if is_uuid(own) => Some(Piece::Free(Id { source: None, value })),
        _ if own == other => Some(Piece::Fixed((*own).into())),
        value => {
            let distance = other.parse::<u64>().ok()?.checked_sub(own.parse().ok()?)?;
            let id = Id { source: Some(distance), value: value? };
            distance.is_multiple_of(SEQUENCE_STRIDE).then_some(Piece::Free(id))
        }
    };
    let pieces: Vec<_> = own.iter().zip(&others).map(piece).collect::<Option<_>>()?;
    (own.len() == others.len() && pieces.iter().any(|it| matches!(it, Piece::Free(_)))).then_some(Pattern::Ids(pieces))
}

/// Frees the UUIDs, which are equal in the twin.
pub(super) fn find_uuids(pattern: &mut Pattern) {
    pattern.leaves_mut(&mut |leaf| {
        if let Some(ids) = leaf.word().filter(|word| word.contains(UUID_TAIL)).and_then(|word| find(word, word)) {
            *leaf = ids;
        }
    });
}

/// The remaining differences, if no bijection between the ids of the serial order and those of the run makes it fit.
pub(super) fn conflict(
    actual: &Contents,
    serial: &Contents,
    compare: &impl Fn(&Contents) -> Comparison,
) -> Option<Comparison> {
    let choices = choices(actual, serial);
    if choices.is_empty() {
        return None;
    }
    let literal = compare(&choices.iter().fold(serial.clone(), |serial, (id, _)| bound(&serial, id, &id.value)));
    if literal.is_match() || renamed(&choices, serial, &|serial| compare(serial).is_match()).is_some() {
        return None;
    }
    // A renaming that fits the data leaves only the results to explain.
    let with_equal_data = renamed(&choices, serial, &|serial| compare(serial).differences.is_empty());
    Some(with_equal_data.map_or(literal, |serial| compare(&serial)))
}

/// The serial order with distinct ids of the run in place of its own, such that it fits.
fn renamed(choices: &[Choice], serial: &Contents, fits: &impl Fn(&Contents) -> bool) -> Option<Contents> {
    let possible = |(id, values): &Choice| {
        (id.clone(), values.iter().filter(|value| fits(&bound(serial, id, value))).cloned().collect())
    };
    let choices: Vec<Choice> = choices.iter().map(possible).collect();
    has_matching(&choices).then(|| bind_all(&choices, serial.clone(), &mut Vec::new(), fits)).flatten()
}

/// An id, and the values that it may have in the run.
type Choice = (Id, Vec<String>);

/// The ids with the most copies come first. A key that nothing refers to needs no value, because keys are distinct.
fn choices(actual: &Contents, serial: &Contents) -> Vec<Choice> {
    let mut words = BTreeSet::new();
    actual.named().for_each(|(_, pattern)| pattern.visit(&mut |part| words.extend(part.word())));
    let mut uses = BTreeMap::<_, Vec<_>>::new();
    for (_, pattern) in serial.named() {
        each_free(pattern, &mut |id, pieces, at| uses.entry(id).or_default().push((pieces, at)));
    }
    for name in serial.names() {
        each_free(name, &mut |id, _, _| _ = (uses.get(id).is_some_and(|it| it.len() == 1)).then(|| uses.remove(id)));
    }
    let mut uses: Vec<_> = uses.into_iter().collect();
    uses.sort_by_key(|(_, uses)| Reverse(uses.len()));
    let choice = |(id, uses): (&Id, Vec<(&[Piece], usize)>)| {
        let (pieces, at) = uses[0];
        let values = words.iter().filter(|word| matches(pieces, word)).filter_map(|word| value_of(split(word)[at]));
        (id.clone(), Vec::from_iter(BTreeSet::from_iter(values)))
    };
    uses.into_iter().map(choice).collect()
}

/// Visits each free id with its word, and its index in that word.
fn each_free<'a>(pattern: &'a Pattern, visit: &mut impl FnMut(&'a Id, &'a [Piece], usize)) {
    pattern.visit(&mut |part| {
        let Pattern::Ids(pieces) = part else { return };
        for (at, piece) in pieces.iter().enumerate() {
            if let Piece::Free(id) = piece {
                visit(id, pieces, at);
            }
        }
    });
}

/// Hall's condition. Without it, the search would try every permutation of interchangeable rows before it fails.
fn has_matching(choices: &[Choice]) -> bool {
    let offers = choices.iter().flat_map(|(id, values)| values.iter().map(|value| (id.source, vec![value], false)));
    let needs = choices.iter().map(|(id, values)| (id.source, Vec::from_iter(values), true));
    let (needs, offers) = (Vec::from_iter(needs), Vec::from_iter(BTreeSet::from_iter(offers)));
    unpaired(&needs, &offers, |need, offer| need.0 == offer.0 && need.1.contains(&offer.1[0])).0.is_empty()
}

fn bind_all<'a>(
    choices: &'a [Choice],
    serial: Contents,
    taken: &mut Vec<(Option<u64>, &'a String)>,
    fits: &impl Fn(&Contents) -> bool,
) -> Option<Contents> {
    let [(id, values), rest @ ..] = choices else { return Some(serial) };
    values.iter().find_map(|value| {
        if taken.contains(&(id.source, value)) {
            return None;
        }
        taken.push((id.source, value));
        let solved = Some(bound(&serial, id, value)).filter(fits).and_then(|it| bind_all(rest, it, taken, fits));
        taken.pop();
        solved
    })
}

fn bound(serial: &Contents, id: &Id, value: &str) -> Contents {
    let mut serial = serial.clone();
    let mut bind = |leaf: &mut Pattern| {
        if let Pattern::Ids(pieces) = leaf {
            let copies = pieces.iter_mut().filter(|piece| matches!(piece, Piece::Free(own) if own == id));
            copies.for_each(|piece| *piece = Piece::Bound(value.into()));
        }
    };
    serial.patterns_mut().for_each(|pattern| pattern.leaves_mut(&mut bind));
    serial
}

#[cfg(test)]
mod tests {
    use super::*;

    fn accepts(word: &str, twin: &str, value: &str) -> bool {
        find(word, twin).is_some_and(|pattern| pattern.matches(&Pattern::Word(value.into()), 0))
    }

    #[test]
    fn only_a_number_that_moves_with_a_sequence_is_an_id() {
        let fits = ["v3-INV0002", "v4-INV0002", "v3-INV0000", "None"].map(|it| accepts("v3-INV0001", "v3-INV0212", it));
        assert_eq!(fits, [true, false, false, false]);
        assert_eq!(find("1", "2"), None);
    }

    #[test]
    fn a_uuid_matches_only_a_generated_one() {
        let word = |head: &str, tail: &str| format!("order-{head}-0000-4000-8000-{tail}");
        let own = word("e26e0600", UUID_TAIL);
        assert!(accepts(&own, &own, &word("c437af00", UUID_TAIL)));
        assert!(!accepts(&own, &own, &word("c437af00", "000000000001")));
    }
}
