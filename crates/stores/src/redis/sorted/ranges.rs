//! Parts of sorted sets: by rank, by score, by name.

use std::ops::{Bound, RangeBounds};

use super::super::turn::{Done, Options, Stop, Turn, error, number, range, syntax};
use super::{SortedSet, of};
use crate::redis::numbers::float;
use crate::redis::{Reply, Score};
use overtake_base::names::Data;

/// What a range is of.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(in super::super) enum By {
    Rank,
    Score,
    Name,
}

/// Where a member stands among scores or names.
#[derive(Clone, Copy, PartialEq, PartialOrd)]
enum Place<'a> {
    Lowest,
    Score(f64),
    Name(&'a [u8]),
    Highest,
}

/// A range.
enum Range<'a> {
    Ranks(i64, i64),
    Places(By, Bound<Place<'a>>, Bound<Place<'a>>),
}

impl<'a> Range<'a> {
    fn read(by: By, least: &'a Data, most: &'a Data) -> Result<Self, Stop> {
        let score = |word: &'a Data| {
            let (bound, word): (fn(_) -> _, _) = match &**word {
                [b'(', rest @ ..] => (Bound::Excluded, rest),
                word => (Bound::Included, word),
            };
            // C reads a number out of nothing.
            let score = if word.is_empty() { Some(0.0) } else { float(word) };
            score.map(|score| bound(Place::Score(score)))
        };
        let name = |word: &'a Data| match &**word {
            b"-" => Some(Bound::Included(Place::Lowest)),
            b"+" => Some(Bound::Included(Place::Highest)),
            [b'(', rest @ ..] => Some(Bound::Excluded(Place::Name(rest))),
            [b'[', rest @ ..] => Some(Bound::Included(Place::Name(rest))),
            _ => None,
        };
        let (ends, why) = match by {
            By::Rank => return Ok(Self::Ranks(number(least)?, number(most)?)),
            By::Score => (score(least).zip(score(most)), "min or max is not a float"),
            By::Name => (name(least).zip(name(most)), "min or max not valid string range item"),
        };
        ends.map_or_else(|| error(why), |(least, most)| Ok(Self::Places(by, least, most)))
    }

    /// The members inside, the last first if that is wanted. A range of names is one only where all scores are the same; elsewhere
    /// the members are those that a real server meets on its way.
    fn members(&self, set: &SortedSet, falls: bool) -> Vec<(Data, Score)> {
        let mut members: Vec<(Score, &Data)> = set.iter().collect();
        if falls {
            members.reverse();
        }
        let owned = |(score, member): (Score, &Data)| (member.clone(), score);
        let (by, least, most) = match *self {
            Self::Ranks(start, end) => {
                return members[range(start, end, set.len())].iter().copied().map(owned).collect();
            }
            Self::Places(by, least, most) => (by, least, most),
        };
        let is_within = |ends: (Bound<Place<'_>>, Bound<Place<'_>>), (score, member): (Score, &Data)| {
            ends.contains(&if by == By::Score { Place::Score(score.0) } else { Place::Name(member) })
        };
        let begins = |member| is_within((least, Bound::Unbounded), member);
        let goes_on = |member| is_within((Bound::Unbounded, most), member);
        let is_outside = set.iter().next_back().is_none_or(|last| !begins(last))
            || set.iter().next().is_none_or(|first| !goes_on(first));
        let members = members.into_iter();
        match falls {
            _ if is_outside => Vec::new(),
            true => members.skip_while(|m| !goes_on(*m)).take_while(|m| begins(*m)).map(owned).collect(),
            false => members.skip_while(|m| !begins(*m)).take_while(|m| goes_on(*m)).map(owned).collect(),
        }
    }
}

pub(super) fn count(turn: &Turn<'_>, by: By) -> Done {
    let range = Range::read(by, &turn.words[2], &turn.words[3])?;
    Ok(of(turn)?.map_or(0, |set| range.members(set, false).len()).into())
}

/// The members that the words ask for, and whether scores are wanted. Commands that say themselves what they are about take fewer options.
fn find(turn: &Turn<'_>, words: &[Data], by: Option<By>, falls: bool) -> Result<(Vec<(Data, Score)>, bool), Stop> {
    let [key, first, second, options @ ..] = words else { unreachable!("its arity says so") };
    let (is_free, stores) = (by.is_none(), words.len() < turn.words.len() - 1);
    let (mut by, mut falls, mut with_scores, mut limit) = (by, falls, false, None);
    let mut options = Options(options);
    while let Some(option) = options.next() {
        match &*option {
            "WITHSCORES" if !stores => with_scores = true,
            "LIMIT" => {
                let [offset, count] = options.words()?;
                limit = Some((number(offset)?, number(count)?));
            }
            "REV" if is_free && !falls => falls = true,
            "BYSCORE" if by.is_none() => by = Some(By::Score),
            "BYLEX" if by.is_none() => by = Some(By::Name),
            _ => return syntax(),
        }
    }
    let by = by.unwrap_or(By::Rank);
    if by == By::Rank && limit.is_some_and(|(_, count)| count != -1) {
        return error("syntax error, LIMIT is only supported in combination with either BYSCORE or BYLEX");
    }
    if with_scores && by == By::Name {
        return error("syntax error, WITHSCORES not supported in combination with BYLEX");
    }
    let (least, most) = if falls && by != By::Rank { (second, first) } else { (first, second) };
    let range = Range::read(by, least, most)?;
    let Some(set) = turn.read::<SortedSet>(key)? else { return Ok((Vec::new(), with_scores)) };
    let mut members = range.members(set, falls);
    if let Some((offset, count)) = limit.filter(|_| by != By::Rank) {
        match usize::try_from(offset) {
            Ok(offset) => drop(members.drain(..offset.min(members.len()))),
            Err(_) => members.clear(),
        }
        members.truncate(usize::try_from(count).unwrap_or(usize::MAX));
    }
    Ok((members, with_scores))
}

pub(super) fn get(turn: &mut Turn<'_>, by: Option<By>, falls: bool) -> Done {
    let (members, with_scores) = find(turn, &turn.words[1..], by, falls)?;
    Ok(match with_scores {
        true => Reply::Pairs(members.into_iter().map(|(member, score)| (member.into(), score.into())).collect()),
        false => Reply::list(members.into_iter().map(|(member, _)| member)),
    })
}

pub(super) fn store(turn: &mut Turn<'_>) -> Done {
    let (members, _) = find(turn, &turn.words[2..], None, false)?;
    keep(turn, members.into_iter().collect())
}

/// Stores the set under the first key.
pub(super) fn keep(turn: &mut Turn<'_>, set: SortedSet) -> Done {
    let set: SortedSet = set.iter().map(|(score, member)| (member.clone(), Score(score.0 + 0.0))).collect();
    let len = set.len();
    turn.store(turn.key(), set, len, (b'z', &turn.name()))
}

pub(super) fn remove(turn: &mut Turn<'_>, by: By) -> Done {
    let range = Range::read(by, &turn.words[2], &turn.words[3])?;
    let key = turn.key();
    let Some(set) = turn.edit::<SortedSet>(key)? else { return Ok(0usize.into()) };
    let removed = range.members(set, false);
    for (member, _) in &removed {
        set.remove(member);
    }
    if !removed.is_empty() {
        turn.changed(b'z', &turn.name(), key);
    }
    Ok(removed.len().into())
}
