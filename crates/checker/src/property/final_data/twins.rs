//! Turns the parts of a serial order's outcome in which a twin differs into wildcards and variables.
//!
//! A twin is the same order with one input changed: the random numbers, the start time, or the server's sequences.

use std::collections::{BTreeMap, BTreeSet};

use super::compare::Contents;
use super::matching::unpaired;
use super::pattern::{JOINERS, Pattern, Tolerance, between};
use super::renaming::server_ids::{self, Evidence};
use super::renaming::{Source, Variable};
use crate::plan::bounds::final_data::{MIN_ENCODED_LEN, MIN_TOKEN_LEN};

/// What a difference from a twin means.
#[derive(Clone, Copy)]
pub(super) enum Blur<'a> {
    /// The word depends on random numbers, and may be renamed.
    Chance,
    /// The word depends on the time. Its copies are equal only if the clients are equally fast, so it matches any word.
    Time,
    /// A number that has moved with a sequence is an id.
    Ids(&'a Evidence<'a>),
}

impl Pattern {
    /// Replaces the words in which the twin differs with wildcards. Returns how many there were.
    pub fn blur(&mut self, twin: &Self, blur: Blur<'_>) -> usize {
        if let (Blur::Ids(evidence), Some(own), Some(other)) = (blur, self.word(), twin.word()) {
            let ids = (own != other).then(|| server_ids::find(own, other, evidence)).flatten();
            return ids.map(|ids| *self = ids).into_iter().count();
        }
        let is_chance = matches!(blur, Blur::Chance);
        let may_blur = match blur {
            Blur::Chance => self.len() >= MIN_TOKEN_LEN.get(),
            Blur::Time => self.len() > 0,
            Blur::Ids(_) => false,
        };
        let may_blur = may_blur && self != twin;
        match (&mut *self, twin) {
            (Self::Text(own), Self::Text(other))
            | (Self::List(own), Self::List(other))
            | (Self::Field(own), Self::Field(other))
                if own.len() == other.len() =>
            {
                own.iter_mut().zip(other).map(|(own, other)| own.blur(other, blur)).sum()
            }
            (Self::Set(own), Self::Set(other)) => blur_all(own, other, blur).into_iter().sum(),
            (Self::Word(own), Self::Word(other)) if may_blur => {
                *self = common_ends(own, other, if is_chance { Source::Chance } else { Source::Time });
                1
            }
            // A random word may begin with the time, as a UUID of version 7 does.
            (Self::AnyWord { prefix, .. }, Self::Word(other))
                if matches!(blur, Blur::Time) && !other.starts_with(prefix.as_str()) =>
            {
                *prefix = common_prefix(prefix, other).into();
                1
            }
            // Random bytes fall into different numbers of words.
            (Self::Text(_), Self::Text(_)) if may_blur => {
                let has_time = self.contains(&|part| matches!(part, Self::Time(..)));
                let value = self.string().filter(|_| is_chance && !has_time);
                *self = Self::Any(value.map(|value| Variable { source: Source::Chance, value }));
                1
            }
            _ => 0,
        }
    }

    /// Takes every word that could be random for a wildcard.
    pub fn free_long_words(&mut self) {
        self.leaves_mut(&mut |leaf| {
            if leaf.len() >= MIN_TOKEN_LEN.get() {
                *leaf = Self::Any(None);
            }
        });
    }

    fn len(&self) -> usize {
        match self {
            Self::Word(word) => word.len(),
            Self::Text(words) => words.iter().map(Self::len).sum(),
            _ => 0,
        }
    }
}

/// The longest start of the word that ends with a joiner, and that the twin has too.
fn common_prefix<'a>(word: &'a str, twin: &str) -> &'a str {
    let mut prefixes = word.match_indices(JOINERS).map(|(at, _)| &word[..=at]);
    prefixes.rfind(|prefix| twin.starts_with(prefix)).unwrap_or_default()
}

/// Keeps the parts that both words begin and end with, such as the count in `3-9f86d081`.
fn common_ends(word: &str, twin: &str, source: Source) -> Pattern {
    let prefix = common_prefix(word, twin);
    let (rest, rest_of_twin) = (&word[prefix.len()..], &twin[prefix.len()..]);
    let mut suffixes = rest.match_indices(JOINERS).map(|(at, _)| &rest[at..]);
    let suffix = suffixes.find(|suffix| rest_of_twin.ends_with(suffix)).unwrap_or_default();
    let is_equal = |(own, other): &(u8, u8)| own == other;
    let common = word.bytes().zip(twin.bytes()).take_while(is_equal).count()
        + word.bytes().rev().zip(twin.bytes().rev()).take_while(is_equal).count();
    let is_encoded = common >= prefix.len() + suffix.len() + MIN_ENCODED_LEN.get();
    let value =
        between(word, prefix, suffix).filter(|value| source == Source::Chance || value.len() >= MIN_TOKEN_LEN.get());
    let variable = value.map(|value| Variable { source, value: value.into() });
    Pattern::AnyWord { prefix: prefix.into(), suffix: suffix.into(), is_encoded, variable }
}

/// Frees the random words of each group in which one of them recurs under another stream. Those are choices among a few
/// constants and no tokens, so two clients may have the same one in a run and not in a serial order.
pub(super) fn unbind_choices(serial: &mut Contents, twins: Vec<Contents>) {
    // For each group and word, the streams under which it occurs. The serial order is the last of them.
    let mut streams = BTreeMap::<_, BTreeSet<_>>::new();
    for (stream, contents) in twins.iter().chain([&*serial]).enumerate() {
        for (group, pattern) in contents.named() {
            let mut words: Vec<_> = pattern.variables().into_iter().map(|variable| variable.value.as_str()).collect();
            pattern.visit(&mut |part| words.extend(part.word().filter(|word| word.len() >= MIN_TOKEN_LEN.get())));
            words.into_iter().for_each(|word| _ = streams.entry((group, word)).or_default().insert(stream));
        }
    }
    // A token occurs under one stream, and a fixed word under all.
    let recurs = |streams: &BTreeSet<usize>| (2..=twins.len()).contains(&streams.len());
    let groups: BTreeSet<_> =
        streams.iter().filter(|(_, streams)| recurs(streams)).map(|((group, _), _)| *group).collect();
    let patterns = serial.named().filter(|(group, _)| groups.contains(group));
    let choices: BTreeSet<_> = patterns.flat_map(|(_, pattern)| pattern.variables()).cloned().collect();
    serial.patterns_mut().for_each(|pattern| pattern.unbind(&|variable| choices.contains(variable)));
}

/// Blurs each element that the twins lack by the most similar twin. Returns the number of words for each element.
pub(super) fn blur_all(elements: &mut [Pattern], twins: &[Pattern], blur: Blur<'_>) -> Vec<usize> {
    let mut counts = vec![0; elements.len()];
    // A large id looks like a time, and the times in a twin with other ids are the same.
    let tolerance = Tolerance::free(if matches!(blur, Blur::Ids(_)) { 0 } else { u64::MAX });
    let (own, mut others) = unpaired(elements, twins, |own, other| own.matches(other, tolerance));
    for at in own {
        let attempts = others.iter().enumerate().map(|(index, other)| {
            let mut blurred = elements[at].clone();
            let count = blurred.blur(&twins[*other], blur);
            (!blurred.matches(&twins[*other], tolerance), count, index, blurred)
        });
        if let Some((_, count, index, blurred)) = attempts.filter(|attempt| attempt.1 > 0).min() {
            (elements[at], counts[at]) = (blurred, count);
            others.remove(index);
        }
    }
    counts
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_random_token_does_not_hide_the_counter_beside_it() {
        let json = |count, token| Pattern::text(&format!(r#"{{"token":"{token}","count":{count}}}"#));
        let mut pattern = json(2, "k3-Jx_9a2bQ");
        assert_eq!(pattern.blur(&json(7, "Zq81mm-4TTa"), Blur::Chance), 1);
        assert!(pattern.matches(&json(2, "aaaaaaaaaaa"), Tolerance::free(0)));
        assert!(!pattern.matches(&json(1, "k3-Jx_9a2bQ"), Tolerance::free(0)));
    }

    #[test]
    fn a_random_part_does_not_hide_the_rest_of_its_word() {
        let mut pattern = Pattern::text("2-9f86d081.a");
        pattern.blur(&Pattern::text("2-60303ae2.a"), Blur::Chance);
        let fits = ["2-fd61a03a.a", "1-fd61a03a.a", "2-fd61a03a.b"]
            .map(|it| pattern.matches(&Pattern::text(it), Tolerance::free(0)));
        assert_eq!(fits, [true, false, false]);
    }

    #[test]
    fn a_padded_date_does_not_hide_the_counter_beside_it() {
        let mut pattern = Pattern::text("2 on Dec 31");
        pattern.blur(&Pattern::text("2 on Jan  1"), Blur::Time);
        assert_eq!(
            ["2 on Jan  2", "1 on Jan  2"].map(|it| pattern.matches(&Pattern::text(it), Tolerance::free(0))),
            [true, false]
        );
    }
}
