//! Several sorted sets made one.

use std::collections::{BTreeMap, BTreeSet};

use super::super::turn::{Done, Options, Stop, Turn, WRONG_TYPE, error, fails, is, number, syntax};
use super::SortedSet;
use super::ranges::keep;
use crate::redis::numbers::float;
use crate::redis::value::Value;
use crate::redis::{Reply, Score, sets};
use overtake_base::names::Data;

/// How scores of one member are made one.
type Sum = fn(f64, f64) -> f64;

fn plus(a: f64, b: f64) -> f64 {
    // Of opposite infinities.
    let sum = a + b;
    if sum.is_nan() { 0.0 } else { sum }
}

/// A set whose members have scores; those of an ordinary set have 1.
fn scored(turn: &Turn<'_>, key: &Data) -> Result<Scores, Stop> {
    match turn.item(key).map(|item| &item.value) {
        None => Ok(BTreeMap::new()),
        Some(Value::Set(set)) => Ok(set.iter().map(|member| (member.clone(), 1.0)).collect()),
        Some(Value::Sorted(set)) => Ok(set.iter().map(|(score, member)| (member.clone(), score.0)).collect()),
        Some(_) => fails(WRONG_TYPE),
    }
}

/// Members with their scores.
type Scores = BTreeMap<Data, f64>;

/// The sets that the words name, from their number on, and the words behind.
fn named<'a>(turn: &Turn<'a>, from: usize) -> Result<(Vec<Scores>, &'a [Data]), Stop> {
    let count = match number(&turn.words[from])? {
        count @ 1.. => count as usize,
        _ => return error(format!("at least 1 input key is needed for '{}' command", turn.name())),
    };
    let Some((keys, options)) = turn.words[from + 1..].split_at_checked(count) else { return syntax() };
    Ok((keys.iter().map(|key| scored(turn, key)).collect::<Result<_, Stop>>()?, options))
}

/// What the words behind the number of keys ask for, and whether scores are wanted.
fn combine(turn: &Turn<'_>, from: usize) -> Result<(SortedSet, bool), Stop> {
    let name = turn.name();
    let (sets, options) = named(turn, from)?;
    let count = sets.len();
    let (stores, subtracts) = (name.ends_with("store"), name.starts_with("zdiff"));
    let (mut weights, mut sum, mut with_scores) = (vec![1.0; count], plus as Sum, false);
    let mut options = Options(options);
    while let Some(option) = options.next() {
        match &*option {
            "WEIGHTS" if !subtracts && options.0.len() >= count => {
                for weight in &mut weights {
                    let Some(number) = float(options.word()?) else { return error("weight value is not a float") };
                    *weight = number;
                }
            }
            "AGGREGATE" if !subtracts => {
                sum = match options.word()? {
                    how if is(how, "SUM") => plus,
                    how if is(how, "MIN") => f64::min,
                    how if is(how, "MAX") => f64::max,
                    _ => return syntax(),
                }
            }
            "WITHSCORES" if !stores => with_scores = true,
            _ => return syntax(),
        }
    }
    let mut weighed: Vec<(Scores, f64)> = sets.into_iter().zip(weights).collect();
    if !subtracts {
        weighed.sort_by_key(|(set, _)| set.len());
    }
    let mut sets = weighed.into_iter().enumerate().map(|(at, (mut set, weight))| {
        for score in set.values_mut() {
            *score *= weight;
            // Zero times infinity. Of what the first set has in common with others, only its own scores are mended.
            if score.is_nan() && (at == 0 || !name.starts_with("zinter")) {
                *score = 0.0;
            }
        }
        set
    });
    let mut all = sets.next().unwrap_or_default();
    for set in sets {
        match &*name {
            "zdiff" | "zdiffstore" => all.retain(|member, _| !set.contains_key(member)),
            "zinter" | "zinterstore" => {
                all.retain(|member, _| set.contains_key(member));
                all.iter_mut().for_each(|(member, score)| *score = sum(*score, set[member]));
            }
            _ => set.into_iter().for_each(|(member, score)| {
                all.entry(member).and_modify(|before| *before = sum(*before, score)).or_insert(score);
            }),
        }
    }
    Ok((all.into_iter().map(|(member, score)| (member, Score(score))).collect(), with_scores))
}

pub(super) fn get(turn: &mut Turn<'_>) -> Done {
    let (set, with_scores) = combine(turn, 1)?;
    Ok(match with_scores {
        true => Reply::Pairs(set.iter().map(|(score, member)| (member.into(), score.into())).collect()),
        false => Reply::list(set.iter().map(|(_, member)| member)),
    })
}

pub(super) fn store(turn: &mut Turn<'_>) -> Done {
    let (set, _) = combine(turn, 2)?;
    keep(turn, set)
}

pub(super) fn count(turn: &mut Turn<'_>) -> Done {
    let (sets, options) = named(turn, 1)?;
    let limit = sets::limit(options)?;
    let sets = sets.into_iter().map(|set| set.into_keys().collect::<BTreeSet<Data>>());
    let common = sets.reduce(|all, set| all.intersection(&set).cloned().collect());
    Ok(common.unwrap_or_default().len().min(limit).into())
}
