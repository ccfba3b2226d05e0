//! Values as patterns, in which timestamps match within a tolerance and random words match any word.

use std::collections::BTreeMap;

use overtake_sim::world::{Sequence, Shape};

use super::compare::ROUNDING;
use super::server_ids::{self, Piece};
use super::timestamps;

/// The characters that do not end a word, so that it may be a UUID, a decimal fraction or Base64.
const JOINERS: [char; 5] = ['-', '_', '+', '/', '.'];
/// Two random tokens share fewer bytes than this at their ends, even if they begin with a time as a UUID does.
const MIN_ENCODED_LEN: usize = 16;

/// What a wildcard has replaced, and what the twin has there. Wildcards with the same origin are copies of one value.
pub(super) type Origin = Box<[Pattern; 2]>;

/// What a difference from a twin means.
#[derive(Clone, Copy)]
pub(super) enum Blur<'a> {
    /// A word of at least this many bytes is arbitrary.
    Words(usize),
    /// A number that has moved with one of these sequences is an id.
    Ids(&'a [Sequence]),
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Pattern {
    /// A run of letters and digits, a run of spaces, or one other character.
    Word(String),
    /// A number or a date that could be a timestamp: its Unix time in milliseconds, and its text.
    Time(i64, String),
    /// A Unix time that was seen to move with the wall clock. Matches any time near it.
    Timestamp(i64),
    /// The same without the part of the slack that allows for rounding.
    Precise(i64),
    /// Matches any word with this prefix and this suffix.
    AnyWord {
        prefix: String,
        suffix: String,
        /// Much of the word does not depend on chance, as in the Base64 of a record with a token.
        is_encoded: bool,
        origin: Origin,
    },
    /// A word with ids that the server has generated.
    Ids(Vec<Piece>),
    /// Matches anything.
    Any(Origin),
    /// A string, as its words.
    Text(Vec<Pattern>),
    List(Vec<Pattern>),
    Set(Vec<Pattern>),
    /// A name and its value.
    Field(Vec<Pattern>),
}

impl Pattern {
    pub fn of(shape: &Shape) -> Self {
        match shape {
            Shape::Text(text) => Self::text(text),
            Shape::List(elements) => Self::List(elements.iter().map(Self::of).collect()),
            Shape::Set(elements) => Self::Set(elements.iter().map(Self::of).collect()),
            Shape::Field(name, value) => Self::Field(vec![Self::text(name), Self::of(value)]),
        }
    }

    pub fn text(mut text: &str) -> Self {
        let mut words = Vec::new();
        while let Some(time) = timestamps::find(text) {
            push_words(&text[..time.start], &mut words);
            words.push(Self::Time(time.millis, text[time.start..time.end].into()));
            text = &text[time.end..];
        }
        push_words(text, &mut words);
        Self::Text(words)
    }

    /// Whether the value fits this pattern. Timestamps may differ by `slack` milliseconds. With the highest slack, so
    /// may everything that looks like one.
    pub fn matches(&self, value: &Self, slack: u64) -> bool {
        match (self, value) {
            (Self::Any(_), _) => true,
            (Self::Word(own), Self::Word(other)) => own == other,
            (Self::Ids(pieces), _) => value.word().is_some_and(|word| server_ids::matches(pieces, word)),
            (Self::AnyWord { prefix, suffix, .. }, Self::Word(word)) => {
                word.starts_with(prefix) && word.ends_with(suffix)
            }
            (Self::Time(_, own), Self::Time(_, other)) => own == other || slack == u64::MAX,
            (Self::Timestamp(own), Self::Time(other, _)) => own.abs_diff(*other) <= slack,
            (Self::Precise(own), Self::Time(other, _)) => {
                own.abs_diff(*other) <= slack.checked_sub(ROUNDING).unwrap_or(slack)
            }
            (Self::Text(own), Self::Text(other))
            | (Self::List(own), Self::List(other))
            | (Self::Field(own), Self::Field(other)) => {
                own.len() == other.len() && own.iter().zip(other).all(|(own, other)| own.matches(other, slack))
            }
            (Self::Set(own), Self::Set(other)) => {
                own.len() == other.len() && unpaired(own, other, |own, other| own.matches(other, slack)).0.is_empty()
            }
            _ => false,
        }
    }

    /// Replaces the words in which the twin differs with wildcards. Returns how many there were.
    pub fn blur(&mut self, twin: &Self, blur: Blur<'_>) -> usize {
        if let (Blur::Ids(sequences), Some(own), Some(other)) = (blur, self.word(), twin.word()) {
            let ids = (own != other).then(|| server_ids::find(own, other, sequences)).flatten();
            return ids.map(|ids| *self = ids).into_iter().count();
        }
        let may_blur = matches!(blur, Blur::Words(min_len) if self.len() >= min_len) && self != twin;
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
                *self = common_ends(own, other);
                1
            }
            // Random bytes fall into different numbers of words.
            (Self::Text(_), Self::Text(_)) if may_blur => {
                *self = Self::Any(Box::new([self.clone(), twin.clone()]));
                1
            }
            _ => 0,
        }
    }

    pub fn word(&self) -> Option<&str> {
        match self {
            Self::Word(word) | Self::Time(_, word) => Some(word),
            _ => None,
        }
    }

    pub fn leaves_mut(&mut self, visit: &mut impl FnMut(&mut Self)) {
        match self {
            Self::Text(parts) | Self::List(parts) | Self::Set(parts) | Self::Field(parts) => {
                parts.iter_mut().for_each(|part| part.leaves_mut(visit));
            }
            leaf => visit(leaf),
        }
    }

    fn parts(&self) -> Option<&[Self]> {
        match self {
            Self::Text(parts) | Self::List(parts) | Self::Set(parts) | Self::Field(parts) => Some(parts),
            _ => None,
        }
    }

    pub fn contains(&self, test: &impl Fn(&Self) -> bool) -> bool {
        self.parts().map_or_else(|| test(self), |parts| parts.iter().any(|part| part.contains(test)))
    }

    pub fn is_wildcard(&self) -> bool {
        self.origin().is_some()
    }

    pub fn origin(&self) -> Option<&Origin> {
        match self {
            Self::Any(origin) | Self::AnyWord { origin, .. } => Some(origin),
            _ => None,
        }
    }

    /// Visits the pattern and all of its parts.
    pub fn visit<'a>(&'a self, visit: &mut impl FnMut(&'a Self)) {
        visit(self);
        self.parts().into_iter().flatten().for_each(|part| part.visit(visit));
    }

    /// Replaces each copy of the wildcard with the value.
    pub fn bind(&mut self, wildcard: &Self, value: &Self) {
        match self {
            Self::Text(parts) | Self::List(parts) | Self::Set(parts) | Self::Field(parts) => {
                parts.iter_mut().for_each(|part| part.bind(wildcard, value));
            }
            _ if self == wildcard => *self = value.clone(),
            _ => {}
        }
    }

    /// How many strings match anything.
    pub fn blanks(&self) -> usize {
        let mut count = 0;
        self.visit(&mut |part| count += usize::from(matches!(part, Self::Any(_))));
        count
    }

    /// Whether wildcards stand for all of the value, or for a word of it that is not just a token.
    pub fn is_opaque(&self) -> bool {
        self.contains(&|part| matches!(part, Self::AnyWord { is_encoded: true, .. }))
            || self.contains(&Self::is_wildcard) && !self.has_fixed_content()
    }

    /// Whether anything but punctuation, the names of fields and a document's id is compared.
    fn has_fixed_content(&self) -> bool {
        let is_content = |text: &str| text.contains(char::is_alphanumeric);
        match self {
            Self::Word(word) => is_content(word),
            Self::Ids(_) => true,
            Self::AnyWord { prefix, suffix, is_encoded: false, .. } => is_content(prefix) || is_content(suffix),
            Self::Field(parts) => parts[0] != Self::text("_id") && parts[1].has_fixed_content(),
            other => other.parts().is_some_and(|parts| parts.iter().any(Self::has_fixed_content)),
        }
    }

    pub fn collect_times(&self, times: &mut Vec<i64>) {
        match self {
            Self::Time(time, _) => times.push(*time),
            other => other.parts().into_iter().flatten().for_each(|part| part.collect_times(times)),
        }
    }

    /// Turns the times that pass the test into timestamps.
    pub fn let_times_move(&mut self, test: &impl Fn(i64) -> bool) {
        match self {
            Self::Time(time, _) if test(*time) => *self = Self::Timestamp(*time),
            Self::Text(parts) | Self::List(parts) | Self::Set(parts) | Self::Field(parts) => {
                parts.iter_mut().for_each(|part| part.let_times_move(test));
            }
            _ => {}
        }
    }

    /// Allows for rounding only in the timestamps that are whole seconds.
    pub fn sharpen(&mut self) {
        match self {
            Self::Timestamp(time) if *time % ROUNDING as i64 != 0 => *self = Self::Precise(*time),
            Self::Text(parts) | Self::List(parts) | Self::Set(parts) | Self::Field(parts) => {
                parts.iter_mut().for_each(Self::sharpen);
            }
            _ => {}
        }
    }

    /// Makes each timestamp so many milliseconds later.
    pub fn postpone(&mut self, by: u64) {
        match self {
            Self::Timestamp(time) => *time += by as i64,
            Self::Text(parts) | Self::List(parts) | Self::Set(parts) | Self::Field(parts) => {
                parts.iter_mut().for_each(|part| part.postpone(by));
            }
            _ => {}
        }
    }

    fn len(&self) -> usize {
        match self {
            Self::Word(word) => word.len(),
            Self::Text(words) => words.iter().map(Self::len).sum(),
            _ => 0,
        }
    }
}

/// Keeps the parts that both words begin and end with, such as the count in `3-9f86d081`.
fn common_ends(word: &str, twin: &str) -> Pattern {
    let joints = || word.match_indices(JOINERS).map(|(at, _)| at);
    let prefix = joints().map(|at| &word[..=at]).rfind(|prefix| twin.starts_with(prefix));
    let suffix = joints().map(|at| &word[at..]).find(|suffix| twin.ends_with(suffix));
    let (prefix, suffix) = (prefix.unwrap_or_default(), suffix.unwrap_or_default());
    let is_equal = |(own, other): &(u8, u8)| own == other;
    let common = word.bytes().zip(twin.bytes()).take_while(is_equal).count()
        + word.bytes().rev().zip(twin.bytes().rev()).take_while(is_equal).count();
    let is_encoded = common >= prefix.len() + suffix.len() + MIN_ENCODED_LEN;
    let origin = Box::new([word, twin].map(|word| Pattern::Word(word.into())));
    Pattern::AnyWord { prefix: prefix.into(), suffix: suffix.into(), is_encoded, origin }
}

fn push_words(mut text: &str, words: &mut Vec<Pattern>) {
    while let Some(first) = text.chars().next() {
        let len = text.find(|c: char| !c.is_alphanumeric() && !JOINERS.contains(&c)).unwrap_or(text.len());
        // Padding, as in `Jan  1`, must not change the number of words.
        let spaces = text.len() - text.trim_start_matches(' ').len();
        let (word, rest) = text.split_at(len.max(spaces).max(first.len_utf8()));
        words.push(Pattern::Word(word.into()));
        text = rest;
    }
}

/// Blurs each element that the twins lack by the most similar twin. Returns the number of words for each element.
pub(super) fn blur_all(elements: &mut [Pattern], twins: &[Pattern], blur: Blur<'_>) -> Vec<usize> {
    let mut counts = vec![0; elements.len()];
    // A large id looks like a time, and the times in a twin with other ids are the same.
    let slack = if matches!(blur, Blur::Ids(_)) { 0 } else { u64::MAX };
    let (own, mut others) = unpaired(elements, twins, |own, other| own.matches(other, slack));
    for at in own {
        let attempts = others.iter().enumerate().map(|(index, other)| {
            let mut blurred = elements[at].clone();
            let count = blurred.blur(&twins[*other], blur);
            (!blurred.matches(&twins[*other], slack), count, index, blurred)
        });
        if let Some((_, count, index, blurred)) = attempts.filter(|attempt| attempt.1 > 0).min() {
            (elements[at], counts[at]) = (blurred, count);
            others.remove(index);
        }
    }
    counts
}

/// The indices on each side that a maximum matching leaves over. Equal elements are paired first.
pub(super) fn unpaired<T: Ord>(left: &[T], right: &[T], fits: impl Fn(&T, &T) -> bool) -> (Vec<usize>, Vec<usize>) {
    let mut by_value = BTreeMap::<_, Vec<_>>::new();
    right.iter().enumerate().for_each(|(at, value)| by_value.entry(value).or_default().push(at));
    let mut open: Vec<_> = (0..left.len()).collect();
    open.retain(|at| by_value.get_mut(&left[*at]).and_then(Vec::pop).is_none());
    let mut partners: Vec<_> = by_value.into_values().flatten().map(|at| (at, None)).collect();
    partners.sort_unstable();
    let fits = |own: usize, other: usize| fits(&left[own], &right[other]);
    open.retain(|at| !augment(*at, &mut vec![false; partners.len()], &mut partners, &fits));
    (open, partners.into_iter().filter(|(_, partner)| partner.is_none()).map(|(at, _)| at).collect())
}

/// One step of Kuhn's algorithm: finds a partner for `own`, and new ones for those that it displaces.
fn augment(
    own: usize,
    seen: &mut [bool],
    partners: &mut [(usize, Option<usize>)],
    fits: &impl Fn(usize, usize) -> bool,
) -> bool {
    for at in 0..partners.len() {
        let (other, rival) = partners[at];
        if seen[at] || !fits(own, other) {
            continue;
        }
        seen[at] = true;
        if rival.is_none_or(|rival| augment(rival, seen, partners, fits)) {
            partners[at].1 = Some(own);
            return true;
        }
    }
    false
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_random_token_does_not_hide_the_counter_beside_it() {
        let json = |count, token| Pattern::text(&format!(r#"{{"token":"{token}","count":{count}}}"#));
        let mut pattern = json(2, "k3-Jx_9a2bQ");
        assert_eq!(pattern.blur(&json(7, "Zq81mm-4TTa"), Blur::Words(8)), 1);
        assert!(pattern.matches(&json(2, "aaaaaaaaaaa"), 0));
        assert!(!pattern.matches(&json(1, "k3-Jx_9a2bQ"), 0));
    }

    #[test]
    fn a_random_part_does_not_hide_the_rest_of_its_word() {
        let mut pattern = Pattern::text("2-9f86d081.a");
        pattern.blur(&Pattern::text("2-60303ae2.a"), Blur::Words(8));
        let fits = ["2-fd61a03a.a", "1-fd61a03a.a", "2-fd61a03a.b"].map(|it| pattern.matches(&Pattern::text(it), 0));
        assert_eq!(fits, [true, false, false]);
    }

    #[test]
    fn a_padded_date_does_not_hide_the_counter_beside_it() {
        let mut pattern = Pattern::text("2 on Dec 31");
        pattern.blur(&Pattern::text("2 on Jan  1"), Blur::Words(1));
        assert_eq!(["2 on Jan  2", "1 on Jan  2"].map(|it| pattern.matches(&Pattern::text(it), 0)), [true, false]);
    }

    #[test]
    fn a_wildcard_yields_the_element_that_another_needs() {
        let set = |words: [Pattern; 2]| Pattern::Set(words.into());
        let time = |millis: i64| Pattern::Time(millis, millis.to_string());
        let pattern = set([Pattern::Any(Box::new([time(0), time(1)])), Pattern::Timestamp(10)]);
        assert!(pattern.matches(&set([time(11), time(50)]), 1));
        assert!(!pattern.matches(&set([time(12), time(50)]), 1));
    }
}
