//! Hashes: fields with their values.

use std::collections::BTreeMap;

use super::keys::Scan;
use super::numbers::int;
use super::turn::{Done, READS, Spec, Stop, Turn, WRITES, error, fraction, number, spec};
use super::{Reply, sets, strings};
use overtake_base::names::Data;

pub(super) const COMMANDS: &[Spec] = &[
    spec("hset", -4, WRITES, |turn| Ok(set(turn)?.into())),
    spec("hmset", -4, WRITES, |turn| set(turn).map(|_| Reply::ok())),
    spec("hsetnx", 4, WRITES, set_if_new),
    spec("hget", 3, READS, |turn| Ok(field(turn)?.into())),
    spec("hmget", -3, READS, get_many),
    spec("hgetall", 2, READS, get_all),
    spec("hkeys", 2, READS, |turn| Ok(Reply::list(fields(turn)?.into_iter().flatten().map(|f| f.0)))),
    spec("hvals", 2, READS, |turn| Ok(Reply::list(fields(turn)?.into_iter().flatten().map(|f| f.1)))),
    spec("hlen", 2, READS, |turn| Ok(fields(turn)?.map_or(0, Fields::len).into())),
    spec("hexists", 3, READS, |turn| Ok(field(turn)?.is_some().into())),
    spec("hstrlen", 3, READS, |turn| Ok(field(turn)?.map_or(0, |value| value.len()).into())),
    spec("hdel", -3, WRITES, |turn| {
        turn.take_out::<Fields>(b'h', "hdel", |fields, name| fields.remove(name).is_some())
    }),
    spec("hincrby", 4, WRITES, add),
    spec("hincrbyfloat", 4, WRITES, add_fraction),
    spec("hrandfield", -2, READS, random),
    spec("hscan", -3, READS, scan),
];

type Fields = BTreeMap<Data, Data>;

fn fields<'t>(turn: &'t Turn<'_>) -> Result<Option<&'t Fields>, Stop> {
    turn.read(turn.key())
}

/// The value of the field that the command names.
fn field<'t>(turn: &'t Turn<'_>) -> Result<Option<&'t Data>, Stop> {
    Ok(fields(turn)?.and_then(|fields| fields.get(&turn.words[2])))
}

fn set(turn: &mut Turn<'_>) -> Result<usize, Stop> {
    let (key, pairs) = (turn.key(), &turn.words[2..]);
    if pairs.len() % 2 == 1 {
        return turn.miscounted();
    }
    let fields = turn.edit_or_new::<Fields>(key)?;
    let new = pairs.chunks(2).filter(|pair| fields.insert(pair[0].clone(), pair[1].clone()).is_none()).count();
    turn.changed(b'h', "hset", key);
    Ok(new)
}

fn set_if_new(turn: &mut Turn<'_>) -> Done {
    if field(turn)?.is_some() {
        return Ok(false.into());
    }
    Ok(set(turn)?.into())
}

fn get_many(turn: &mut Turn<'_>) -> Done {
    let fields = fields(turn)?;
    Ok(Reply::list(turn.words[2..].iter().map(|name| fields?.get(name))))
}

fn get_all(turn: &mut Turn<'_>) -> Done {
    let pairs = fields(turn)?.into_iter().flatten();
    Ok(Reply::Map(pairs.map(|(name, value)| (name.into(), value.into())).collect()))
}

fn put(turn: &mut Turn<'_>, value: Data, event: &str) -> Done {
    let (key, name) = (turn.key(), turn.words[2].clone());
    turn.edit_or_new::<Fields>(key)?.insert(name, value);
    turn.changed(b'h', event, key);
    Ok(Reply::Nil)
}

fn add(turn: &mut Turn<'_>) -> Done {
    let by = number(&turn.words[3])?;
    let before = match field(turn)? {
        None => 0,
        Some(value) => int(value).map_or_else(|| error("hash value is not an integer"), Ok)?,
    };
    let Some(sum) = before.checked_add(by) else { return error("increment or decrement would overflow") };
    put(turn, sum.into(), "hincrby")?;
    Ok(sum.into())
}

fn add_fraction(turn: &mut Turn<'_>) -> Done {
    let by = &turn.words[3];
    if fraction(by)?.is_infinite() {
        return error("value is NaN or Infinity");
    }
    let sum = strings::sum(field(turn)?, by, "hash value is not a float")?;
    put(turn, sum.clone(), "hincrbyfloat")?;
    Ok(sum.into())
}

fn random(turn: &mut Turn<'_>) -> Done {
    sets::random(turn, "WITHVALUES", |turn| Ok(turn.copy::<Fields>(turn.key())?.into_iter().collect()))
}

fn scan(turn: &mut Turn<'_>) -> Done {
    Scan::of_key(turn, |fields: &Fields| fields.iter().map(|(f, value)| (f, vec![f.into(), value.into()])).collect())
}
