//! The structure of a step: who acts, in which direction, with which operation and arguments.

use std::cmp::Ordering;

/// How many characters of a step take part in a comparison by structure.
const MAX_COMPARED: usize = 4096;

/// The distance between two steps that share no word.
pub const MAX_DISTANCE: usize = 100;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Direction {
    Request,
    Reply,
    Local,
}

/// What follows the actor. Arrows may have been retyped, or decoded as Windows-1252 or code page 437.
const SEPARATORS: [(&str, Direction); 9] = [
    (": ", Direction::Local),
    (" → ", Direction::Request),
    (" -> ", Direction::Request),
    (" â†’ ", Direction::Request),
    (" ΓåÆ ", Direction::Request),
    (" ← ", Direction::Reply),
    (" <- ", Direction::Reply),
    (" â†\u{90} ", Direction::Reply),
    (" ΓåÉ ", Direction::Reply),
];

/// A step without its punctuation, its letter case and the order of its fields.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Shape {
    /// The client, thread or server. Empty for something that a store does by itself.
    pub actor: String,
    direction: Direction,
    operation: String,
    /// Sorted.
    words: Vec<String>,
}

impl Shape {
    /// Parses the text of a step.
    pub fn of(step: &str) -> Self {
        let step: String = step.chars().take(MAX_COMPARED).collect();
        let step = step.split_whitespace().collect::<Vec<_>>().join(" ");
        let splits = SEPARATORS.iter().filter_map(|(mark, direction)| Some((step.split_once(mark)?, *direction)));
        let first = splits.min_by_key(|((actor, _), _)| actor.len());
        let ((actor, action), direction) = first.unwrap_or((("", &step), Direction::Local));
        let mut words = words(action);
        let operation = words.first().cloned().unwrap_or_default();
        words.sort_unstable();
        Self { actor: actor.to_lowercase(), direction, operation, words }
    }

    /// Whether the same actor performs the same operation, whatever its arguments and its result.
    pub fn has_operation_of(&self, other: &Self) -> bool {
        (&self.actor, self.direction, &self.operation) == (&other.actor, other.direction, &other.operation)
    }

    /// How much two actions differ, whoever performs them: from 0 to [`MAX_DISTANCE`].
    /// `None` if one cannot be a rewording of the other.
    pub fn distance(&self, other: &Self) -> Option<usize> {
        if self.direction != other.direction {
            return None;
        }
        let all = self.words.len() + other.words.len();
        let different = all - 2 * shared(&self.words, &other.words);
        let distance = (MAX_DISTANCE * different).div_ceil(all.max(1));
        let is_other_request = self.direction == Direction::Request && self.operation != other.operation;
        let limit = if is_other_request { MAX_DISTANCE / 3 } else { MAX_DISTANCE };
        (distance < limit).then_some(distance)
    }
}

fn words(text: &str) -> Vec<String> {
    text.split(|c: char| !c.is_alphanumeric()).filter(|word| !word.is_empty()).map(str::to_lowercase).collect()
}

/// The size of the intersection of two sorted lists.
fn shared(left: &[String], right: &[String]) -> usize {
    let (mut l, mut r, mut count) = (0, 0, 0);
    while l < left.len() && r < right.len() {
        match left[l].cmp(&right[r]) {
            Ordering::Less => l += 1,
            Ordering::Greater => r += 1,
            Ordering::Equal => (l, r, count) = (l + 1, r + 1, count + 1),
        }
    }
    count
}

/// Whether two messages differ only in punctuation, letter case and the order of their fields.
pub fn is_same_message(left: &str, right: &str) -> bool {
    let sorted = |text| {
        let mut words = words(text);
        words.sort_unstable();
        words
    };
    left == right || (left.len().max(right.len()) <= MAX_COMPARED && sorted(left) == sorted(right))
}
