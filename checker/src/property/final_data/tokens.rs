//! Binds the random words of results: wherever a serial order has copies of one, a run must have copies of one word.

use std::collections::BTreeSet;

use super::compare::{Comparison, Contents};
use super::pattern::Pattern;

/// The wildcards that are in a result, and again in a result or in the data.
pub(super) fn shared(serial: &Contents) -> Vec<Pattern> {
    // The copies of a string with a time in it are equal only if the clients are equally fast.
    let is_token =
        |part: &Pattern| part.origin().is_some_and(|it| !it[0].contains(&|it| matches!(it, Pattern::Time(..))));
    let (mut seen, mut repeated, mut tokens) = (BTreeSet::new(), BTreeSet::new(), BTreeSet::new());
    for (_, pattern) in serial.named() {
        pattern.visit(&mut |part| repeated.extend((is_token(part) && !seen.insert(part)).then_some(part)));
    }
    for result in &serial.results {
        result.pattern.visit(&mut |part| tokens.extend(repeated.get(part).copied()));
    }
    tokens.into_iter().cloned().collect()
}

/// How the run differs from the serial order if no choice of its words for the tokens makes them match.
pub(super) fn conflict(
    tokens: &[Pattern],
    actual: &Contents,
    serial: &Contents,
    compare: &impl Fn(&Contents) -> Comparison,
) -> Option<Comparison> {
    if tokens.is_empty() {
        return None;
    }
    // A run mostly draws the same words as the serial order.
    let drawn = |token: &Pattern| token.origin().expect("a token is a wildcard")[0].clone();
    let literal = compare(&tokens.iter().fold(serial.clone(), |serial, token| bound(&serial, token, &drawn(token))));
    if literal.is_match() {
        return None;
    }
    let mut parts = BTreeSet::new();
    actual.named().for_each(|(_, pattern)| pattern.visit(&mut |part| _ = parts.insert(part)));
    let mut choices = Vec::new();
    for token in tokens {
        let mut values: Vec<_> = parts.iter().filter(|it| token.matches(it, 0)).map(|it| (*it).clone()).collect();
        values.retain(|value| compare(&bound(serial, token, value)).is_match());
        values.sort_by_key(|value| *value != drawn(token));
        choices.push((token, values));
    }
    choices.sort_by_key(|(_, values)| values.len());
    (!can_bind(&choices, serial, compare)).then_some(literal)
}

/// Whether each token has a value among its own with which all fit together.
fn can_bind(
    choices: &[(&Pattern, Vec<Pattern>)],
    serial: &Contents,
    compare: &impl Fn(&Contents) -> Comparison,
) -> bool {
    let [(token, values), rest @ ..] = choices else { return true };
    let mut attempts = values.iter().map(|value| bound(serial, token, value));
    attempts.any(|serial| compare(&serial).is_match() && can_bind(rest, &serial, compare))
}

fn bound(serial: &Contents, token: &Pattern, value: &Pattern) -> Contents {
    let mut serial = serial.clone();
    serial.patterns_mut().for_each(|pattern| pattern.bind(token, value));
    serial
}
