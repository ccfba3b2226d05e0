//! List commands, including the blocking ones.

use std::collections::VecDeque;

use super::Reply;
use super::turn::{
    Done, NO_SCRIPT, Options, READS, Spec, Stop, Turn, WAITS, WRITES, error, is, number, positive, range, spec, syntax,
};
use super::value::Kind;
use overtake_base::names::Data;

pub(super) const COMMANDS: &[Spec] = &[
    spec("lpush", -3, WRITES, |turn| push(turn, End::Left, false)),
    spec("rpush", -3, WRITES, |turn| push(turn, End::Right, false)),
    spec("lpushx", -3, WRITES, |turn| push(turn, End::Left, true)),
    spec("rpushx", -3, WRITES, |turn| push(turn, End::Right, true)),
    spec("lpop", -2, WRITES, |turn| pop(turn, End::Left)),
    spec("rpop", -2, WRITES, |turn| pop(turn, End::Right)),
    spec("llen", 2, READS, |turn| Ok(turn.read::<List>(turn.key())?.map_or(0, List::len).into())),
    spec("lindex", 3, READS, index),
    spec("lrange", 4, READS, get_range),
    spec("ltrim", 4, WRITES, trim),
    spec("lset", 4, WRITES, set),
    spec("linsert", 5, WRITES, insert),
    spec("lrem", 4, WRITES, remove),
    spec("lpos", -3, READS, position),
    spec("lmove", 5, WRITES, |turn| carry(turn, ends(turn)?)),
    spec("rpoplpush", 3, WRITES, |turn| carry(turn, (End::Right, End::Left))),
    spec("lmpop", -4, WRITES, |turn| pop_items(turn, 1)),
    spec("blpop", -3, WRITES | WAITS | NO_SCRIPT, |turn| wait(turn, End::Left)),
    spec("brpop", -3, WRITES | WAITS | NO_SCRIPT, |turn| wait(turn, End::Right)),
    spec("blmove", 6, WRITES | WAITS | NO_SCRIPT, |turn| wait_and_carry(turn, ends(turn)?)),
    spec("brpoplpush", 4, WRITES | WAITS | NO_SCRIPT, |turn| wait_and_carry(turn, (End::Right, End::Left))),
    spec("blmpop", -5, WRITES | WAITS, |turn| pop_items(turn, 2)),
];

type List = VecDeque<Data>;

/// An end of a list.
#[derive(Clone, Copy, PartialEq, Eq)]
enum End {
    Left,
    Right,
}

impl End {
    fn read(word: &Data) -> Result<Self, Stop> {
        match word {
            _ if is(word, "LEFT") => Ok(Self::Left),
            _ if is(word, "RIGHT") => Ok(Self::Right),
            _ => syntax(),
        }
    }

    fn push(self, list: &mut List, item: Data) {
        match self {
            Self::Left => list.push_front(item),
            Self::Right => list.push_back(item),
        }
    }

    fn pop(self, list: &mut List) -> Option<Data> {
        match self {
            Self::Left => list.pop_front(),
            Self::Right => list.pop_back(),
        }
    }

    fn event(self, what: &str) -> String {
        format!("{}{what}", if self == Self::Left { 'l' } else { 'r' })
    }
}

/// Both ends that `LMOVE` names.
fn ends(turn: &Turn<'_>) -> Result<(End, End), Stop> {
    Ok((End::read(&turn.words[3])?, End::read(&turn.words[4])?))
}

fn push(turn: &mut Turn<'_>, end: End, only_old: bool) -> Done {
    let key = turn.key();
    if turn.read::<List>(key)?.is_none() && only_old {
        return Ok(0usize.into());
    }
    let items = &turn.words[2..];
    let list = turn.edit_or_new::<List>(key)?;
    items.iter().for_each(|item| end.push(list, item.clone()));
    let len = list.len();
    turn.changed(b'l', &end.event("push"), key);
    Ok(len.into())
}

/// Takes so many items at most.
fn take(turn: &mut Turn<'_>, key: &Data, end: End, count: usize) -> Result<Vec<Data>, Stop> {
    let Some(list) = turn.edit::<List>(key)? else { return Ok(Vec::new()) };
    let items = std::iter::from_fn(|| end.pop(list)).take(count).collect();
    turn.changed(b'l', &end.event("pop"), key);
    Ok(items)
}

fn pop(turn: &mut Turn<'_>, end: End) -> Done {
    let key = turn.key();
    let count = match &turn.words[2..] {
        [] => return Ok(take(turn, key, end, 1)?.pop().into()),
        [count] => positive(count)? as usize,
        _ => return turn.miscounted(),
    };
    match turn.read::<List>(key)? {
        None => Ok(Reply::NoList),
        Some(_) if count == 0 => Ok(Reply::Array(Vec::new())),
        Some(_) => Ok(Reply::list(take(turn, key, end, count)?)),
    }
}

/// The place that a number stands for, which may count from the end.
fn place(at: i64, len: usize) -> Option<usize> {
    let at = if at < 0 { at + len as i64 } else { at };
    usize::try_from(at).ok().filter(|at| *at < len)
}

fn index(turn: &mut Turn<'_>) -> Done {
    let Some(list) = turn.read::<List>(turn.key())? else { return Ok(Reply::Nil) };
    Ok(place(number(&turn.words[2])?, list.len()).map(|at| &list[at]).into())
}

fn get_range(turn: &mut Turn<'_>) -> Done {
    let (start, end) = (number(&turn.words[2])?, number(&turn.words[3])?);
    let Some(list) = turn.read::<List>(turn.key())? else { return Ok(Reply::Array(Vec::new())) };
    Ok(Reply::list(list.range(range(start, end, list.len()))))
}

fn trim(turn: &mut Turn<'_>) -> Done {
    let (key, start, end) = (turn.key(), number(&turn.words[2])?, number(&turn.words[3])?);
    let Some(list) = turn.edit::<List>(key)? else { return Ok(Reply::ok()) };
    let kept = range(start, end, list.len());
    list.truncate(kept.end);
    list.drain(..kept.start);
    turn.changed(b'l', "ltrim", key);
    Ok(Reply::ok())
}

fn set(turn: &mut Turn<'_>) -> Done {
    let [_, key, at, item] = turn.words else { unreachable!("its arity is 4") };
    let Some(list) = turn.edit::<List>(key)? else { return error("no such key") };
    let Some(at) = place(number(at)?, list.len()) else { return error("index out of range") };
    list[at] = item.clone();
    turn.changed(b'l', "lset", key);
    Ok(Reply::ok())
}

fn insert(turn: &mut Turn<'_>) -> Done {
    let [_, key, side, pivot, item] = turn.words else { unreachable!("its arity is 5") };
    let behind = match side {
        _ if is(side, "AFTER") => 1,
        _ if is(side, "BEFORE") => 0,
        _ => return syntax(),
    };
    let Some(list) = turn.edit::<List>(key)? else { return Ok(0usize.into()) };
    let Some(at) = list.iter().position(|other| other == pivot) else { return Ok(Reply::Int(-1)) };
    list.insert(at + behind, item.clone());
    let len = list.len();
    turn.changed(b'l', "linsert", key);
    Ok(len.into())
}

fn remove(turn: &mut Turn<'_>) -> Done {
    let (key, count, item) = (turn.key(), number(&turn.words[2])?, &turn.words[3]);
    let Some(list) = turn.edit::<List>(key)? else { return Ok(0usize.into()) };
    let mut places: Vec<usize> = (0..list.len()).filter(|at| list[*at] == *item).collect();
    if count < 0 {
        places.reverse();
    }
    if count != 0 {
        places.truncate(count.unsigned_abs() as usize);
    }
    places.sort_unstable();
    places.iter().rev().for_each(|at| drop(list.remove(*at)));
    if !places.is_empty() {
        turn.changed(b'l', "lrem", key);
    }
    Ok(places.len().into())
}

fn position(turn: &mut Turn<'_>) -> Done {
    let (mut rank, mut count, mut most) = (1, None, 0);
    let mut options = Options(&turn.words[3..]);
    while let Some(option) = options.next() {
        let value = options.word()?;
        let not_negative = || match number(value) {
            Ok(number @ 0..) => Ok(number as usize),
            _ => error(format!("{option} can't be negative")),
        };
        match &*option {
            "RANK" => match number(value)? {
                0 => {
                    return error(
                        "RANK can't be zero: use 1 to start from the first match, 2 from the second ... or use negative to \
                         start from the end of the list",
                    );
                }
                number => rank = number,
            },
            "COUNT" => count = Some(not_negative()?),
            "MAXLEN" => most = not_negative()?,
            _ => return syntax(),
        }
    }
    let (item, list) = (&turn.words[2], turn.read::<List>(turn.key())?);
    let len = list.map_or(0, List::len);
    let most = if most == 0 { len } else { most.min(len) };
    let places: Vec<usize> = if rank > 0 { (0..most).collect() } else { (len - most..len).rev().collect() };
    let found = places.into_iter().filter(|at| list.is_some_and(|list| list[*at] == *item));
    let mut found = found.skip(rank.unsigned_abs() as usize - 1);
    Ok(match count {
        None => found.next().into(),
        Some(0) => Reply::list(found),
        Some(count) => Reply::list(found.take(count)),
    })
}

/// Takes an item from one list and puts it into another.
fn carry(turn: &mut Turn<'_>, (from, to): (End, End)) -> Done {
    let (source, target) = (&turn.words[1], &turn.words[2]);
    if turn.read::<List>(source)?.is_none() {
        return Ok(Reply::Nil);
    }
    turn.read::<List>(target)?;
    let item = from.pop(turn.edit::<List>(source)?.expect("it is there")).expect("a list is never empty");
    to.push(turn.edit_or_new::<List>(target)?, item.clone());
    turn.changed(b'l', &to.event("push"), target);
    turn.changed(b'l', &from.event("pop"), source);
    Ok(item.into())
}

fn wait(turn: &mut Turn<'_>, end: End) -> Done {
    let [_, keys @ .., seconds] = turn.words else { unreachable!("its arity is 3 at least") };
    let until = turn.until(seconds)?;
    let Some(key) = turn.first::<List>(keys)? else { return turn.waits(keys, until, Reply::NoList) };
    let item = take(turn, key, end, 1)?.pop();
    Ok(Reply::Array(vec![key.into(), item.into()]))
}

fn wait_and_carry(turn: &mut Turn<'_>, ends: (End, End)) -> Done {
    let until = turn.until(&turn.words[turn.words.len() - 1])?;
    match turn.first::<List>(&turn.words[1..2])? {
        Some(_) => carry(turn, ends),
        None => turn.waits(&turn.words[1..2], until, Reply::Nil),
    }
}

/// What stands behind the keys of `LMPOP` and `ZMPOP`: the keys, the word behind them, how many.
fn some(words: &[Data]) -> Result<(&[Data], &Data, usize), Stop> {
    let keys = match number(&words[0]) {
        Ok(keys @ 1..) => keys as usize,
        _ => return error("numkeys should be greater than 0"),
    };
    let Some((keys, [side, options @ ..])) = words[1..].split_at_checked(keys) else { return syntax() };
    match options {
        [] => Ok((keys, side, 1)),
        [name, count, rest @ ..] if is(name, "COUNT") => match number(count) {
            Ok(count @ 1..) if rest.is_empty() => Ok((keys, side, count as usize)),
            Ok(1..) => syntax(),
            _ => error("count should be greater than 0"),
        },
        _ => syntax(),
    }
}

/// Takes some items from the first of several keys: an end is read as `end` does, and items are taken as `take` does.
pub(super) fn pop_some<K: Kind, E>(
    turn: &mut Turn<'_>,
    from: usize,
    end: fn(&Data) -> Result<E, Stop>,
    take: fn(&mut Turn<'_>, &Data, E, usize) -> Done,
) -> Done {
    let (keys, side, count) = some(&turn.words[from..])?;
    let end = end(side)?;
    let until = if from == 2 { Some(turn.until(&turn.words[1])?) } else { None };
    match (turn.first::<K>(keys)?, until) {
        (Some(key), _) => Ok(Reply::Array(vec![key.into(), take(turn, key, end, count)?])),
        (None, Some(until)) => turn.waits(keys, until, Reply::NoList),
        (None, None) => Ok(Reply::NoList),
    }
}

fn pop_items(turn: &mut Turn<'_>, from: usize) -> Done {
    pop_some::<List, End>(turn, from, End::read, |turn, key, end, count| Ok(Reply::list(take(turn, key, end, count)?)))
}
