//! Sorted sets: members in the order of their scores.

mod combine;
mod ranges;

use std::collections::{BTreeMap, BTreeSet};

use self::ranges::By;
use super::keys::Scan;
use super::turn::{
    Done, NO_SCRIPT, READS, Spec, Stop, Turn, WAITS, WRITES, error, fraction, is, positive, spec, syntax,
};
use super::{Reply, Score, lists, sets};
use overtake_base::names::{Data, Id, VisitIds};

/// Members in the order of their scores; of those with the same score, in the order of their bytes.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct SortedSet {
    scores: BTreeMap<Data, Score>,
    order: BTreeSet<(Score, Data)>,
}

impl SortedSet {
    /// How many members there are.
    pub fn len(&self) -> usize {
        self.order.len()
    }

    /// Whether there are none.
    pub fn is_empty(&self) -> bool {
        self.order.is_empty()
    }

    /// The members with their scores, the lowest first.
    pub fn iter(&self) -> impl DoubleEndedIterator<Item = (Score, &Data)> + Clone {
        self.order.iter().map(|(score, member)| (*score, member))
    }

    /// The score of a member.
    pub fn score(&self, member: &Data) -> Option<Score> {
        self.scores.get(member).copied()
    }

    pub(super) fn insert(&mut self, member: Data, score: Score) {
        self.remove(&member);
        self.scores.insert(member.clone(), score);
        self.order.insert((score, member));
    }

    fn remove(&mut self, member: &Data) -> bool {
        let Some((member, score)) = self.scores.remove_entry(member) else { return false };
        self.order.remove(&(score, member))
    }

    /// Takes the first or the last one.
    fn pop(&mut self, last: bool) -> Option<(Data, Score)> {
        let (score, member) = if last { self.order.pop_last()? } else { self.order.pop_first()? };
        self.scores.remove(&member);
        Some((member, score))
    }
}

impl FromIterator<(Data, Score)> for SortedSet {
    fn from_iter<I: IntoIterator<Item = (Data, Score)>>(members: I) -> Self {
        let mut set = Self::default();
        members.into_iter().for_each(|(member, score)| set.insert(member, score));
        set
    }
}

impl VisitIds for Score {
    fn names(&mut self, _: &mut dyn FnMut(Id<'_>)) {}
}

impl VisitIds for SortedSet {
    fn names(&mut self, visit: &mut dyn FnMut(Id<'_>)) {
        let mut scores = std::mem::take(&mut self.scores);
        scores.names(visit);
        *self = scores.into_iter().collect();
    }
}

pub(super) const COMMANDS: &[Spec] = &[
    spec("zadd", -4, WRITES, add),
    spec("zincrby", 4, WRITES, |turn| add_to(turn, Options { adds: true, ..Options::default() }, 2)),
    spec("zrem", -3, WRITES, |turn| turn.take_out::<SortedSet>(b'z', "zrem", SortedSet::remove)),
    spec("zcard", 2, READS, |turn| Ok(of(turn)?.map_or(0, SortedSet::len).into())),
    spec("zscore", 3, READS, |turn| Ok(of(turn)?.and_then(|set| set.score(&turn.words[2])).into())),
    spec("zmscore", -3, READS, scores),
    spec("zrank", 3, READS, |turn| rank(turn, false)),
    spec("zrevrank", 3, READS, |turn| rank(turn, true)),
    spec("zpopmin", -2, WRITES, |turn| pop(turn, false)),
    spec("zpopmax", -2, WRITES, |turn| pop(turn, true)),
    spec("bzpopmin", -3, WRITES | WAITS | NO_SCRIPT, |turn| wait(turn, false)),
    spec("bzpopmax", -3, WRITES | WAITS | NO_SCRIPT, |turn| wait(turn, true)),
    spec("zmpop", -4, WRITES, |turn| pop_some(turn, 1)),
    spec("bzmpop", -5, WRITES | WAITS, |turn| pop_some(turn, 2)),
    spec("zrandmember", -2, READS, random),
    spec("zscan", -3, READS, scan),
    spec("zcount", 4, READS, |turn| ranges::count(turn, By::Score)),
    spec("zlexcount", 4, READS, |turn| ranges::count(turn, By::Name)),
    spec("zrange", -4, READS, |turn| ranges::get(turn, None, false)),
    spec("zrevrange", -4, READS, |turn| ranges::get(turn, Some(By::Rank), true)),
    spec("zrangebyscore", -4, READS, |turn| ranges::get(turn, Some(By::Score), false)),
    spec("zrevrangebyscore", -4, READS, |turn| ranges::get(turn, Some(By::Score), true)),
    spec("zrangebylex", -4, READS, |turn| ranges::get(turn, Some(By::Name), false)),
    spec("zrevrangebylex", -4, READS, |turn| ranges::get(turn, Some(By::Name), true)),
    spec("zrangestore", -5, WRITES, ranges::store),
    spec("zremrangebyrank", 4, WRITES, |turn| ranges::remove(turn, By::Rank)),
    spec("zremrangebyscore", 4, WRITES, |turn| ranges::remove(turn, By::Score)),
    spec("zremrangebylex", 4, WRITES, |turn| ranges::remove(turn, By::Name)),
    spec("zunion", -3, READS, combine::get),
    spec("zinter", -3, READS, combine::get),
    spec("zdiff", -3, READS, combine::get),
    spec("zintercard", -3, READS, combine::count),
    spec("zunionstore", -4, WRITES, combine::store),
    spec("zinterstore", -4, WRITES, combine::store),
    spec("zdiffstore", -4, WRITES, combine::store),
];

fn of<'t>(turn: &'t Turn<'_>) -> Result<Option<&'t SortedSet>, Stop> {
    turn.read(turn.key())
}

/// What `ZADD` is to do.
#[derive(Clone, Copy, Default)]
struct Options {
    only_new: bool,
    only_old: bool,
    only_higher: bool,
    only_lower: bool,
    /// Changed ones are counted, too.
    counts_changed: bool,
    /// The score is added to what is there.
    adds: bool,
}

fn add(turn: &mut Turn<'_>) -> Done {
    let (mut options, mut at) = (Options::default(), 2);
    while let Some(word) = turn.words.get(at) {
        match &*word.text().to_uppercase() {
            "NX" => options.only_new = true,
            "XX" => options.only_old = true,
            "GT" => options.only_higher = true,
            "LT" => options.only_lower = true,
            "CH" => options.counts_changed = true,
            "INCR" => options.adds = true,
            _ => break,
        }
        at += 1;
    }
    add_to(turn, options, at)
}

fn add_to(turn: &mut Turn<'_>, options: Options, from: usize) -> Done {
    let Options { only_new, only_old, only_higher, only_lower, counts_changed, adds } = options;
    let (key, pairs) = (turn.key(), &turn.words[from..]);
    if pairs.is_empty() || pairs.len() % 2 == 1 {
        return syntax();
    }
    if only_new && only_old {
        return error("XX and NX options at the same time are not compatible");
    }
    if only_new && (only_higher || only_lower) || only_higher && only_lower {
        return error("GT, LT, and/or NX options at the same time are not compatible");
    }
    if adds && pairs.len() > 2 {
        return error("INCR option supports a single increment-element pair");
    }
    let scores = pairs.chunks(2).map(|pair| fraction(&pair[0])).collect::<Result<Vec<f64>, Stop>>()?;
    if turn.read::<SortedSet>(key)?.is_none() && only_old {
        return Ok(if adds { Reply::Nil } else { 0usize.into() });
    }
    let set = turn.edit_or_new::<SortedSet>(key)?;
    let (mut new, mut changed, mut last, mut failed) = (0, 0, Reply::Nil, false);
    for (score, pair) in scores.into_iter().zip(pairs.chunks(2)) {
        let (member, before) = (&pair[1], set.score(&pair[1]));
        let score = if adds { before.map_or(score, |before| before.0 + score) } else { score };
        if score.is_nan() {
            failed = true;
            break;
        }
        let refused = match before {
            None => only_old,
            Some(Score(before)) => only_new || only_higher && score <= before || only_lower && score >= before,
        };
        if refused {
            continue;
        }
        last = Score(score).into();
        match before {
            None => new += 1,
            Some(before) if before != Score(score) => changed += 1,
            Some(_) => continue,
        }
        // In a set there is one zero.
        set.insert(member.clone(), Score(score + 0.0));
    }
    if new + changed > 0 {
        turn.changed(b'z', if adds { "zincr" } else { "zadd" }, key);
    } else if last != Reply::Nil {
        let db = turn.db();
        turn.redis.note_write(db, key);
    }
    match () {
        () if failed => error("resulting score is not a number (NaN)"),
        () if adds => Ok(last),
        () => Ok((new + if counts_changed { changed } else { 0usize }).into()),
    }
}

fn scores(turn: &mut Turn<'_>) -> Done {
    let set = of(turn)?;
    Ok(Reply::list(turn.words[2..].iter().map(|member| set?.score(member))))
}

fn rank(turn: &mut Turn<'_>, from_last: bool) -> Done {
    let Some(set) = of(turn)? else { return Ok(Reply::Nil) };
    let is_it = |(_, member): (Score, &Data)| *member == turn.words[2];
    Ok(if from_last { set.iter().rev().position(is_it) } else { set.iter().position(is_it) }.into())
}

/// Takes so many members at most.
fn take(turn: &mut Turn<'_>, key: &Data, last: bool, count: usize) -> Result<Vec<(Reply, Reply)>, Stop> {
    let Some(set) = turn.edit::<SortedSet>(key)? else { return Ok(Vec::new()) };
    let members = std::iter::from_fn(|| set.pop(last)).take(count);
    let members: Vec<_> = members.map(|(member, score)| (member.into(), score.into())).collect();
    if !members.is_empty() {
        turn.changed(b'z', if last { "zpopmax" } else { "zpopmin" }, key);
    }
    Ok(members)
}

/// One pair as a list.
fn flat((member, score): (Reply, Reply)) -> [Reply; 2] {
    [member, score]
}

fn pop(turn: &mut Turn<'_>, last: bool) -> Done {
    let key = turn.key();
    match &turn.words[2..] {
        [] => Ok(Reply::Array(take(turn, key, last, 1)?.into_iter().flat_map(flat).collect())),
        [count] => Ok(Reply::Pairs(take(turn, key, last, positive(count)? as usize)?)),
        _ => syntax(),
    }
}

fn wait(turn: &mut Turn<'_>, last: bool) -> Done {
    let [_, keys @ .., seconds] = turn.words else { unreachable!("its arity is 3 at least") };
    let until = turn.until(seconds)?;
    let Some(key) = turn.first::<SortedSet>(keys)? else { return turn.waits(keys, until, Reply::NoList) };
    let taken = take(turn, key, last, 1)?.into_iter().flat_map(flat);
    Ok(Reply::Array(std::iter::once(key.into()).chain(taken).collect()))
}

fn pop_some(turn: &mut Turn<'_>, from: usize) -> Done {
    let is_last = |side: &Data| match side {
        _ if is(side, "MAX") => Ok(true),
        _ if is(side, "MIN") => Ok(false),
        _ => syntax(),
    };
    lists::pop_some::<SortedSet, bool>(turn, from, is_last, |turn, key, last, count| {
        Ok(Reply::list(take(turn, key, last, count)?.into_iter().map(|pair| Reply::Array(flat(pair).into()))))
    })
}

fn random(turn: &mut Turn<'_>) -> Done {
    let members = |set: &SortedSet| set.iter().map(|(score, member)| (member.clone(), score)).collect();
    sets::random(turn, "WITHSCORES", |turn| Ok(of(turn)?.map_or(Vec::new(), members)))
}

fn scan(turn: &mut Turn<'_>) -> Done {
    Scan::of_key(turn, |set: &SortedSet| {
        set.iter().map(|(score, member)| (member, vec![member.into(), Reply::text(&score.text())])).collect()
    })
}
