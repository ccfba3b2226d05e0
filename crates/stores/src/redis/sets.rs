//! Sets.

use std::collections::BTreeSet;

use super::Reply;
use super::keys::Scan;
use super::turn::{Done, READS, Spec, Stop, Turn, WRITES, error, is, number, positive, spec, syntax};
use overtake_base::names::Data;

pub(super) const COMMANDS: &[Spec] = &[
    spec("sadd", -3, WRITES, add),
    spec("srem", -3, WRITES, |turn| turn.take_out::<Set>(b's', "srem", |set, item| set.remove(item))),
    spec("smembers", 2, READS, |turn| Ok(members(turn.copy::<Set>(turn.key())?))),
    spec("scard", 2, READS, |turn| Ok(turn.copy::<Set>(turn.key())?.len().into())),
    spec("sismember", 3, READS, |turn| Ok(turn.copy::<Set>(turn.key())?.contains(&turn.words[2]).into())),
    spec("smismember", -3, READS, are_members),
    spec("smove", 4, WRITES, carry),
    spec("spop", -2, WRITES, pop),
    spec("srandmember", -2, READS, random_members),
    spec("sinter", -2, READS, |turn| Ok(members(combine(turn, &turn.words[1..], |a, b| a & b)?))),
    spec("sunion", -2, READS, |turn| Ok(members(combine(turn, &turn.words[1..], |a, b| a | b)?))),
    spec("sdiff", -2, READS, |turn| Ok(members(combine(turn, &turn.words[1..], |a, b| a - b)?))),
    spec("sinterstore", -3, WRITES, |turn| store(turn, |a, b| a & b)),
    spec("sunionstore", -3, WRITES, |turn| store(turn, |a, b| a | b)),
    spec("sdiffstore", -3, WRITES, |turn| store(turn, |a, b| a - b)),
    spec("sintercard", -3, READS, count_common),
    spec("sscan", -3, READS, |turn| {
        Scan::of_key(turn, |set: &Set| set.iter().map(|item| (item, vec![item.into()])).collect())
    }),
];

type Set = BTreeSet<Data>;

fn members(set: Set) -> Reply {
    Reply::Set(set.into_iter().map(Reply::Bulk).collect())
}

fn add(turn: &mut Turn<'_>) -> Done {
    let (key, items) = (turn.key(), &turn.words[2..]);
    let set = turn.edit_or_new::<Set>(key)?;
    let added = items.iter().filter(|item| set.insert((*item).clone())).count();
    if added > 0 {
        turn.changed(b's', "sadd", key);
    }
    Ok(added.into())
}

fn are_members(turn: &mut Turn<'_>) -> Done {
    let set = turn.read::<Set>(turn.key())?;
    Ok(Reply::list(turn.words[2..].iter().map(|item| set.is_some_and(|set| set.contains(item)))))
}

fn carry(turn: &mut Turn<'_>) -> Done {
    let [_, from, to, item] = turn.words else { unreachable!("its arity is 4") };
    let Some(source) = turn.read::<Set>(from)? else { return Ok(false.into()) };
    let is_there = source.contains(item);
    turn.read::<Set>(to)?;
    if from == to || !is_there {
        return Ok(is_there.into());
    }
    turn.edit::<Set>(from)?.expect("it is there").remove(item);
    turn.changed(b's', "srem", from);
    if turn.edit_or_new::<Set>(to)?.insert(item.clone()) {
        turn.changed(b's', "sadd", to);
    }
    Ok(true.into())
}

fn pop(turn: &mut Turn<'_>) -> Done {
    let key = turn.key();
    let count = match &turn.words[2..] {
        [] => None,
        [count] => Some(positive(count)? as usize),
        _ => return syntax(),
    };
    let Some(set) = turn.read::<Set>(key)? else { return Ok(count.map_or(Reply::Nil, |_| members(Set::new()))) };
    let (len, mut popped) = (set.len(), Set::new());
    for left in (len.saturating_sub(count.unwrap_or(1)) + 1..=len).rev() {
        let at = turn.redis.draw(left);
        let set = turn.edit::<Set>(key)?.expect("it is there");
        let item = set.iter().nth(at).expect("there are so many").clone();
        set.remove(&item);
        popped.insert(item);
    }
    if !popped.is_empty() {
        turn.changed(b's', "spop", key);
    }
    Ok(if count.is_some() { members(popped) } else { popped.pop_first().into() })
}

/// Bounds on a reply that repeats items, whose size the stored data does not limit.
const MAX_DRAWS: u64 = 1_000_000;
const MAX_DRAWN_BYTES: usize = 64 << 20;

/// Some of the items, drawn at random: `count`, and whether what belongs to each is wanted, are the words behind the key.
pub(super) fn random<T: Clone + Into<Reply>>(
    turn: &mut Turn<'_>,
    with: &str,
    items: impl FnOnce(&Turn<'_>) -> Result<Vec<(Data, T)>, Stop>,
) -> Done {
    let (count, wants_all) = match &turn.words[2..] {
        [] => (None, false),
        [count] => match number(count)? {
            i64::MIN => {
                return error(format!("value is out of range, value must between {} and {}", -i64::MAX, i64::MAX));
            }
            count => (Some(count), false),
        },
        [count, word] => {
            let count = number(count)?;
            if !is(word, with) {
                return syntax();
            }
            if count.unsigned_abs() > i64::MAX as u64 / 2 {
                return error("value is out of range");
            }
            (Some(count), true)
        }
        _ => return syntax(),
    };
    let mut items = items(turn)?;
    let Some(count) = count else {
        let at = if items.is_empty() { 0 } else { turn.redis.draw(items.len()) };
        return Ok(items.into_iter().nth(at).map(|(item, _)| item).into());
    };
    let drawn: Vec<(Data, T)> = match count {
        _ if items.is_empty() => Vec::new(),
        0.. => {
            while items.len() > count as usize {
                let at = turn.redis.draw(items.len());
                items.remove(items.len() - 1 - at);
            }
            items
        }
        // One may be drawn several times.
        _ => {
            let (mut drawn, mut bytes) = (Vec::new(), 0);
            for _ in 0..count.unsigned_abs() {
                let (item, with) = &items[turn.redis.draw(items.len())];
                bytes += item.len();
                if let Reply::Bulk(value) = with.clone().into() {
                    bytes += value.len();
                }
                if count.unsigned_abs() > MAX_DRAWS || bytes > MAX_DRAWN_BYTES {
                    let (name, mib) = (turn.name().to_uppercase(), MAX_DRAWN_BYTES >> 20);
                    return turn.unsupported(&format!("{name} for more than {MAX_DRAWS} items or {mib} MiB"));
                }
                drawn.push((item.clone(), with.clone()));
            }
            drawn
        }
    };
    Ok(match wants_all {
        true => Reply::Pairs(drawn.into_iter().map(|(item, with)| (item.into(), with.into())).collect()),
        false => Reply::list(drawn.into_iter().map(|(item, _)| item)),
    })
}

fn random_members(turn: &mut Turn<'_>) -> Done {
    if turn.words.len() > 3 {
        return syntax();
    }
    random(turn, "", |turn| Ok(turn.copy::<Set>(turn.key())?.into_iter().map(|item| (item, Reply::Nil)).collect()))
}

/// How two sets are made one.
type Way = fn(&Set, &Set) -> Set;

fn combine(turn: &Turn<'_>, keys: &[Data], way: Way) -> Result<Set, Stop> {
    let sets = keys.iter().map(|key| turn.copy::<Set>(key)).collect::<Result<Vec<Set>, Stop>>()?;
    Ok(sets.into_iter().reduce(|all, set| way(&all, &set)).unwrap_or_default())
}

fn store(turn: &mut Turn<'_>, way: Way) -> Done {
    let set = combine(turn, &turn.words[2..], way)?;
    let len = set.len();
    turn.store(turn.key(), set, len, (b's', &turn.name()))
}

/// The limit behind the keys of `SINTERCARD` and `ZINTERCARD`.
pub(super) fn limit(options: &[Data]) -> Result<usize, Stop> {
    let mut limit = 0;
    for option in options.chunks(2) {
        match option {
            [name, most] if is(name, "LIMIT") => match number(most) {
                Ok(most @ 0..) => limit = most as usize,
                _ => return error("LIMIT can't be negative"),
            },
            _ => return syntax(),
        }
    }
    Ok(if limit == 0 { usize::MAX } else { limit })
}

fn count_common(turn: &mut Turn<'_>) -> Done {
    let count = match number(turn.key()) {
        Ok(count @ 1..) => count as usize,
        _ => return error("numkeys should be greater than 0"),
    };
    let Some((keys, options)) = turn.words[2..].split_at_checked(count) else {
        return error("Number of keys can't be greater than number of args");
    };
    let limit = limit(options)?;
    Ok(combine(turn, keys, |a, b| a & b)?.len().min(limit).into())
}
