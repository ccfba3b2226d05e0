//! Values as patterns, in which timestamps match within a tolerance and generated values up to a renaming.

use overtake_sim::world::Shape;
use overtake_sim::world::identified::GeneratedId;

use super::compare::ROUNDING;
use super::matching::unpaired;
use super::renaming::server_ids::{self, Piece};
use super::renaming::{Renaming, Source, Variable};
use super::timestamps;

/// The characters that do not end a word, so that it may be a UUID, a decimal fraction or Base64.
pub(super) const JOINERS: [char; 5] = ['-', '_', '+', '/', '.'];

/// How far a value of a run may differ from its pattern.
#[derive(Clone, Copy)]
pub(super) struct Tolerance<'a> {
    /// The milliseconds by which a timestamp may differ. With the highest slack, so may everything that looks like one.
    pub slack: u64,
    pub renaming: &'a Renaming,
}

impl Tolerance<'_> {
    /// No generated value is bound.
    pub fn free(slack: u64) -> Self {
        Self { slack, renaming: Renaming::free() }
    }
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Pattern {
    /// A run of letters and digits, a run of spaces, an id that the world has named, or one other character.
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
        /// Stands for the part between them, unless that may differ in each copy.
        variable: Option<Variable>,
    },
    /// An id that a client has generated.
    ClientId(Variable),
    /// A word with ids that the server has generated.
    Ids(Vec<Piece>),
    /// Matches any string.
    Any(Option<Variable>),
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
        while let Some((_, place)) = GeneratedId::find(text) {
            push_words_and_times(&text[..place.start], &mut words);
            words.push(Self::Word(text[place.clone()].into()));
            text = &text[place.end..];
        }
        push_words_and_times(text, &mut words);
        Self::Text(words)
    }

    /// Whether a value of a run fits this pattern.
    pub fn matches(&self, value: &Self, tolerance: Tolerance<'_>) -> bool {
        let Tolerance { slack, renaming } = tolerance;
        match (self, value) {
            (Self::Word(own), Self::Word(other)) => own == other,
            (Self::Any(_) | Self::AnyWord { .. } | Self::ClientId(_) | Self::Ids(_), _) => self
                .read(value)
                .is_some_and(|values| values.iter().all(|(variable, value)| renaming.allows(variable, value))),
            (Self::Time(_, own), Self::Time(_, other)) => own == other || slack == u64::MAX,
            (Self::Timestamp(own), Self::Time(other, _)) => own.abs_diff(*other) <= slack,
            (Self::Precise(own), Self::Time(other, _)) => {
                own.abs_diff(*other) <= slack.checked_sub(ROUNDING).unwrap_or(slack)
            }
            (Self::Text(own), Self::Text(other))
            | (Self::List(own), Self::List(other))
            | (Self::Field(own), Self::Field(other)) => {
                own.len() == other.len() && own.iter().zip(other).all(|(own, other)| own.matches(other, tolerance))
            }
            (Self::Set(own), Self::Set(other)) => {
                let fits = |own: &Self, other: &Self| own.matches(other, tolerance);
                own.len() == other.len() && unpaired(own, other, fits).0.is_empty()
            }
            _ => false,
        }
    }

    /// The values that the variables of this leaf have in a value of a run, if that has the leaf's form.
    pub fn read(&self, value: &Self) -> Option<Vec<(&Variable, String)>> {
        match (self, value) {
            (Self::Any(None), _) => Some(Vec::new()),
            (Self::Any(Some(variable)), _) => Some(vec![(variable, value.string()?)]),
            (Self::Ids(pieces), _) => server_ids::read(pieces, value.word()?),
            (Self::ClientId(variable), Self::Word(word)) => is_new_id(word).then(|| vec![(variable, word.clone())]),
            (Self::AnyWord { prefix, suffix, variable, .. }, Self::Word(word)) => {
                let middle = between(word, prefix, suffix)?;
                Some(variable.iter().map(|variable| (variable, middle.into())).collect())
            }
            _ => None,
        }
    }

    /// Makes a variable of each id that a client has generated.
    pub fn free_client_ids(&mut self) {
        self.leaves_mut(&mut |leaf| {
            if let Some(id) = leaf.word().filter(|word| is_new_id(word)) {
                *leaf = Self::ClientId(Variable { source: Source::ClientId, value: id.into() });
            }
        });
    }

    /// Lets each copy of the wildcards that pass the test match any word.
    pub fn unbind(&mut self, test: &impl Fn(&Variable) -> bool) {
        self.leaves_mut(&mut |leaf| {
            if let Self::Any(variable) | Self::AnyWord { variable, .. } = leaf {
                variable.take_if(|variable| test(variable));
            }
        });
    }

    /// The text of a string that has no wildcards.
    pub fn string(&self) -> Option<String> {
        let Self::Text(words) = self else { return None };
        words.iter().map(Self::word).collect()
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

    pub fn parts(&self) -> Option<&[Self]> {
        match self {
            Self::Text(parts) | Self::List(parts) | Self::Set(parts) | Self::Field(parts) => Some(parts),
            _ => None,
        }
    }

    pub fn contains(&self, test: &impl Fn(&Self) -> bool) -> bool {
        self.parts().map_or_else(|| test(self), |parts| parts.iter().any(|part| part.contains(test)))
    }

    pub fn is_wildcard(&self) -> bool {
        matches!(self, Self::Any(_) | Self::AnyWord { .. })
    }

    /// Whether this is a leaf with variables.
    pub fn is_generated(&self) -> bool {
        self.parts().is_none() && !self.variables().is_empty()
    }

    /// Each occurrence of a variable.
    pub fn variables(&self) -> Vec<&Variable> {
        let mut variables = Vec::new();
        self.visit(&mut |part| match part {
            Self::Any(variable) | Self::AnyWord { variable, .. } => variables.extend(variable),
            Self::ClientId(variable) => variables.push(variable),
            Self::Ids(pieces) => variables.extend(pieces.iter().filter_map(|piece| match piece {
                Piece::Id { variable, .. } => Some(variable),
                Piece::Fixed(_) => None,
            })),
            _ => {}
        });
        variables
    }

    /// Visits the pattern and all of its parts.
    pub fn visit<'a>(&'a self, visit: &mut impl FnMut(&'a Self)) {
        visit(self);
        self.parts().into_iter().flatten().for_each(|part| part.visit(visit));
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
            Self::Ids(_) | Self::ClientId(_) => true,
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
}

fn is_new_id(word: &str) -> bool {
    GeneratedId::find(word).is_some_and(|(id, _)| !id.is_initial())
}

pub(super) fn between<'a>(word: &'a str, prefix: &str, suffix: &str) -> Option<&'a str> {
    word.strip_prefix(prefix)?.strip_suffix(suffix)
}

fn push_words_and_times(mut text: &str, words: &mut Vec<Pattern>) {
    while let Some(time) = timestamps::find(text) {
        push_words(&text[..time.start], words);
        words.push(Pattern::Time(time.millis, text[time.start..time.end].into()));
        text = &text[time.end..];
    }
    push_words(text, words);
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_wildcard_yields_the_element_that_another_needs() {
        let set = |words: [Pattern; 2]| Pattern::Set(words.into());
        let time = |millis: i64| Pattern::Time(millis, millis.to_string());
        let pattern = set([Pattern::Any(None), Pattern::Timestamp(10)]);
        assert!(pattern.matches(&set([time(11), time(50)]), Tolerance::free(1)));
        assert!(!pattern.matches(&set([time(12), time(50)]), Tolerance::free(1)));
    }
}
