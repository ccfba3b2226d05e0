//! Strings.

use rustc_apfloat::Float;

use super::expiry::{self, deadline};
use super::numbers::{Long, int, long, long_text};
use super::turn::{Done, READS, Spec, Stop, Turn, WRITES, error, number, spec, syntax};
use super::value::Value;
use super::{Reply, turn};
use overtake_base::names::Data;

pub(super) const COMMANDS: &[Spec] = &[
    spec("get", 2, READS, get),
    spec("set", -3, WRITES, set),
    spec("setnx", 3, WRITES, set_if_new),
    spec("setex", 4, WRITES, |turn| set_for(turn, "EX")),
    spec("psetex", 4, WRITES, |turn| set_for(turn, "PX")),
    spec("getset", 3, WRITES, get_and_set),
    spec("getdel", 2, WRITES, get_and_delete),
    spec("getex", -2, WRITES, get_and_expire),
    spec("mget", -2, READS, get_many),
    spec("mset", -3, WRITES, |turn| set_many(turn, false)),
    spec("msetnx", -3, WRITES, |turn| set_many(turn, true)),
    spec("incr", 2, WRITES, |turn| add(turn, 1)),
    spec("decr", 2, WRITES, |turn| add(turn, -1)),
    spec("incrby", 3, WRITES, |turn| add(turn, number(&turn.words[2])?)),
    spec("decrby", 3, WRITES, subtract),
    spec("incrbyfloat", 3, WRITES, add_fraction),
    spec("append", 3, WRITES, append),
    spec("strlen", 2, READS, |turn| Ok(turn.copy::<Data>(turn.key())?.len().into())),
    spec("getrange", 4, READS, get_range),
    spec("substr", 4, READS, get_range),
    spec("setrange", 4, WRITES, set_range),
    spec("lcs", -3, READS, longest_common),
];

/// The longest string that a server takes.
const MOST: i64 = 512 << 20;

fn too_long<T>() -> Result<T, Stop> {
    error("string exceeds maximum allowed size (proto-max-bulk-len)")
}

fn get(turn: &mut Turn<'_>) -> Done {
    Ok(turn.read::<Data>(turn.key())?.into())
}

/// What stands behind the value of `SET`, and behind the key of `GETEX`.
#[derive(Default)]
struct Options<'a> {
    /// Only where there is none, or only where there is one.
    exists: Option<bool>,
    get: bool,
    keeps: bool,
    persists: bool,
    /// The unit and the number.
    expires: Option<(String, &'a Data)>,
}

impl<'a> Options<'a> {
    fn read(words: &'a [Data], of_set: bool) -> Result<Self, Stop> {
        let (mut options, mut words) = (Self::default(), turn::Options(words));
        while let Some(word) = words.next() {
            let is_free = options.expires.is_none() && !options.keeps && !options.persists;
            match &*word {
                "NX" if of_set && options.exists != Some(true) => options.exists = Some(false),
                "XX" if of_set && options.exists != Some(false) => options.exists = Some(true),
                "GET" if of_set => options.get = true,
                "KEEPTTL" if of_set && (is_free || options.keeps) => options.keeps = true,
                "PERSIST" if !of_set && (is_free || options.persists) => options.persists = true,
                "EX" | "PX" | "EXAT" | "PXAT" => {
                    let life = words.word()?;
                    if !is_free && options.expires.as_ref().is_none_or(|(before, _)| *before != word) {
                        return syntax();
                    }
                    options.expires = Some((word, life));
                }
                _ => return syntax(),
            }
        }
        Ok(options)
    }

    /// When the key expires by what was said.
    fn deadline(&self, turn: &Turn<'_>) -> Result<Option<i64>, Stop> {
        let Some((unit, life)) = &self.expires else { return Ok(None) };
        let life = number(life)?;
        match deadline(life, unit, turn.redis.now).filter(|at| life > 0 && *at > 0) {
            Some(at) => Ok(Some(at)),
            None => error(format!("invalid expire time in '{}' command", turn.name())),
        }
    }
}

/// Sets a string; answers what stood there before, if that was asked for.
fn store(turn: &mut Turn<'_>, value: &Data, options: &Options<'_>) -> Result<(bool, Reply), Stop> {
    let key = turn.key();
    let mut deadline = options.deadline(turn)?;
    let before = if options.get { get(turn)? } else { Reply::Nil };
    if options.exists.is_some_and(|exists| exists != turn.item(key).is_some()) {
        return Ok((false, before));
    }
    if options.keeps {
        deadline = turn.item(key).and_then(|item| item.deadline);
    }
    turn.put(key, value.clone().into(), deadline);
    turn.changed(b'$', "set", key);
    if options.expires.is_some() {
        turn.notify(b'g', "expire", key);
    }
    Ok((true, before))
}

fn set(turn: &mut Turn<'_>) -> Done {
    let options = Options::read(&turn.words[3..], true)?;
    let (is_set, before) = store(turn, &turn.words[2], &options)?;
    Ok(if options.get || !is_set { before } else { Reply::ok() })
}

fn set_if_new(turn: &mut Turn<'_>) -> Done {
    let options = Options { exists: Some(false), ..Options::default() };
    Ok(store(turn, &turn.words[2], &options)?.0.into())
}

fn set_for(turn: &mut Turn<'_>, unit: &str) -> Done {
    let options = Options { expires: Some((unit.into(), &turn.words[2])), ..Options::default() };
    store(turn, &turn.words[3], &options)?;
    Ok(Reply::ok())
}

fn get_and_set(turn: &mut Turn<'_>) -> Done {
    Ok(store(turn, &turn.words[2], &Options { get: true, ..Options::default() })?.1)
}

fn get_and_delete(turn: &mut Turn<'_>) -> Done {
    let before = get(turn)?;
    turn.delete(turn.key());
    Ok(before)
}

fn get_and_expire(turn: &mut Turn<'_>) -> Done {
    let options = Options::read(&turn.words[2..], false)?;
    let (key, value) = (turn.key(), get(turn)?);
    if value == Reply::Nil {
        return Ok(value);
    }
    match options.deadline(turn)? {
        Some(at) => expiry::set(turn, key, at),
        None if options.persists => drop(expiry::persist(turn, key)),
        None => {}
    }
    Ok(value)
}

fn get_many(turn: &mut Turn<'_>) -> Done {
    // Other kinds of values are no strings, and no mistake.
    Ok(Reply::list(turn.words[1..].iter().map(|key| turn.read::<Data>(key).ok().flatten())))
}

fn set_many(turn: &mut Turn<'_>, only_new: bool) -> Done {
    let pairs = &turn.words[1..];
    if pairs.len() % 2 == 1 {
        return turn.miscounted();
    }
    if only_new && pairs.chunks(2).any(|pair| turn.item(&pair[0]).is_some()) {
        return Ok(false.into());
    }
    for pair in pairs.chunks(2) {
        turn.put(&pair[0], pair[1].clone().into(), None);
        turn.changed(b'$', "set", &pair[0]);
    }
    Ok(if only_new { true.into() } else { Reply::ok() })
}

/// Changes a string, and leaves its expiration as it is.
fn replace(turn: &mut Turn<'_>, value: Data, event: &str) {
    let key = turn.key();
    let deadline = turn.item(key).and_then(|item| item.deadline);
    turn.redis.locks.remove(key);
    turn.put(key, value.into(), deadline);
    turn.changed(b'$', event, key);
}

fn add(turn: &mut Turn<'_>, by: i64) -> Done {
    let before = turn.read::<Data>(turn.key())?.map_or(Ok(0), |value| number(value))?;
    let Some(sum) = before.checked_add(by) else { return error("increment or decrement would overflow") };
    replace(turn, sum.into(), "incrby");
    Ok(sum.into())
}

fn subtract(turn: &mut Turn<'_>) -> Done {
    match number(&turn.words[2])?.checked_neg() {
        Some(by) => add(turn, by),
        None => error("decrement would overflow"),
    }
}

/// The sum of two numbers with fractions, as a text.
pub(super) fn sum(before: Option<&Data>, by: &Data, not_a_number: &str) -> Result<Data, Stop> {
    let Some(by) = long(by) else { return error("value is not a valid float") };
    let Some(before) = before.map_or(Some(Long::ZERO), |before| long(before)) else {
        return error(not_a_number);
    };
    let sum = (before + by).value;
    if !sum.is_finite() {
        return error("increment would produce NaN or Infinity");
    }
    Ok(long_text(sum).into())
}

fn add_fraction(turn: &mut Turn<'_>) -> Done {
    let sum = sum(turn.read::<Data>(turn.key())?, &turn.words[2], "value is not a valid float")?;
    replace(turn, sum.clone(), "incrbyfloat");
    Ok(sum.into())
}

fn append(turn: &mut Turn<'_>) -> Done {
    let (mut value, more) = (turn.copy::<Data>(turn.key())?, &turn.words[2]);
    if (value.len() + more.len()) as i64 > MOST {
        return too_long();
    }
    value.edit(|bytes| bytes.extend_from_slice(more));
    let len = value.len();
    replace(turn, value, "append");
    Ok(len.into())
}

fn get_range(turn: &mut Turn<'_>) -> Done {
    let (start, end) = (number(&turn.words[2])?, number(&turn.words[3])?);
    let value = turn.copy::<Data>(turn.key())?;
    if start < 0 && end < 0 && start > end {
        return Ok(Reply::text(""));
    }
    // Unlike elsewhere an end before the beginning is the beginning.
    let end = if end < 0 { (end + value.len() as i64).max(0) } else { end };
    Ok(Reply::Bulk(value[turn::range(start, end, value.len())].into()))
}

fn set_range(turn: &mut Turn<'_>) -> Done {
    let (at, part) = (number(&turn.words[2])?, &turn.words[3]);
    if at < 0 {
        return error("offset is out of range");
    }
    let mut value = turn.copy::<Data>(turn.key())?;
    if part.is_empty() {
        return Ok(value.len().into());
    }
    if at.saturating_add(part.len() as i64) > MOST {
        return too_long();
    }
    let range = at as usize..at as usize + part.len();
    value.edit(|bytes| {
        bytes.resize(bytes.len().max(range.end), 0);
        bytes[range].copy_from_slice(part);
    });
    let len = value.len();
    replace(turn, value, "setrange");
    Ok(len.into())
}

/// The longest common subsequence.
fn longest_common(turn: &mut Turn<'_>) -> Done {
    let string = |key| match turn.item(key).map(|item| &item.value) {
        None => Ok(Data::default()),
        Some(Value::String(data)) => Ok(data.clone()),
        Some(_) => error("The specified keys must contain string values"),
    };
    let (a, b) = (string(&turn.words[1])?, string(&turn.words[2])?);
    let (mut wants_len, mut wants_places, mut with_len, mut least) = (false, false, false, 0);
    let mut options = turn::Options(&turn.words[3..]);
    while let Some(option) = options.next() {
        match &*option {
            "LEN" => wants_len = true,
            "IDX" => wants_places = true,
            "WITHMATCHLEN" => with_len = true,
            "MINMATCHLEN" => least = number(options.word()?)?,
            _ => return syntax(),
        }
    }
    if wants_len && wants_places {
        return error("If you want both the length and indexes, please just use IDX.");
    }
    if (a.len() + 1) * (b.len() + 1) * size_of::<u32>() > MOST as usize {
        return error("Insufficient memory, transient memory for LCS exceeds proto-max-bulk-len");
    }
    let mut common = vec![vec![0u32; b.len() + 1]; a.len() + 1];
    for (i, x) in a.iter().enumerate() {
        for (j, y) in b.iter().enumerate() {
            let longer = common[i][j + 1].max(common[i + 1][j]);
            common[i + 1][j + 1] = if x == y { common[i][j] + 1 } else { longer };
        }
    }
    // From the end, as a real server does: it tells the places in this order.
    let (mut i, mut j, mut text, mut matches) = (a.len(), b.len(), Vec::new(), Vec::new());
    while i > 0 && j > 0 {
        if a[i - 1] == b[j - 1] {
            (i, j) = (i - 1, j - 1);
            text.push(a[i]);
            match matches.last_mut() {
                Some((x, y, len)) if *x == i + 1 && *y == j + 1 => (*x, *y, *len) = (i, j, *len + 1),
                _ => matches.push((i, j, 1)),
            }
        } else if common[i - 1][j] > common[i][j - 1] {
            i -= 1;
        } else {
            j -= 1;
        }
    }
    let len = text.len();
    if wants_places {
        let place = |start: usize, len: i64| Reply::list([start as i64, start as i64 + len - 1]);
        let long = matches.into_iter().filter(|(_, _, len)| *len >= least);
        let places = long.map(|(x, y, len)| {
            let mut places = vec![place(x, len), place(y, len)];
            places.extend(with_len.then_some(Reply::Int(len)));
            Reply::Array(places)
        });
        return Ok(Reply::map([("matches", Reply::Array(places.collect())), ("len", len.into())]));
    }
    text.reverse();
    Ok(if wants_len { len.into() } else { Reply::Bulk(text.into()) })
}

/// As `OBJECT ENCODING` names it.
pub(super) fn encoding(data: &Data) -> &'static str {
    match data.len() {
        ..=20 if int(data).is_some() => "int",
        ..=44 => "embstr",
        _ => "raw",
    }
}
