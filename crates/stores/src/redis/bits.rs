//! Strings as rows of bits and of small numbers.

use super::Reply;
use super::turn::{Done, READS, Spec, Stop, Turn, WRITES, error, is, number, spec, syntax};
use overtake_base::names::Data;

pub(super) const COMMANDS: &[Spec] = &[
    spec("getbit", 3, READS, get),
    spec("setbit", 4, WRITES, set),
    spec("bitcount", -2, READS, count),
    spec("bitpos", -3, READS, position),
    spec("bitop", -4, WRITES, combine),
    spec("bitfield", -2, WRITES, |turn| fields(turn, false)),
    spec("bitfield_ro", -2, READS, |turn| fields(turn, true)),
];

/// The bit at that place; there are only zeros behind the end.
fn bit(bytes: &[u8], at: usize) -> bool {
    bytes.get(at / 8).is_some_and(|byte| byte >> (7 - at % 8) & 1 == 1)
}

fn set_bit(bytes: &mut [u8], at: usize, on: bool) {
    let mask = 1 << (7 - at % 8);
    if on { bytes[at / 8] |= mask } else { bytes[at / 8] &= !mask }
}

/// A place of a bit. `#3` is the place of the fourth number of so many bits.
fn offset(word: &[u8], bits: usize) -> Result<usize, Stop> {
    let (word, times) = match word {
        [b'#', rest @ ..] if bits > 0 => (rest, bits as i64),
        word => (word, 1),
    };
    let at = super::numbers::int(word).and_then(|at| at.checked_mul(times)).filter(|at| (0..1 << 32).contains(at));
    at.map_or_else(|| error("bit offset is not an integer or out of range"), |at| Ok(at as usize))
}

fn get(turn: &mut Turn<'_>) -> Done {
    let at = offset(&turn.words[2], 0)?;
    Ok(bit(&turn.copy::<Data>(turn.key())?, at).into())
}

fn set(turn: &mut Turn<'_>) -> Done {
    let (key, at) = (turn.key(), offset(&turn.words[2], 0)?);
    let on = match number(&turn.words[3]) {
        Ok(on @ 0..=1) => on == 1,
        _ => return error("bit is not an integer or out of range"),
    };
    let before = turn.copy::<Data>(key)?;
    let (was, grows) = (bit(&before, at), before.len() <= at / 8);
    if grows || was != on {
        turn.edit_or_new::<Data>(key)?.edit(|bytes| {
            bytes.resize(bytes.len().max(at / 8 + 1), 0);
            set_bit(bytes, at, on);
        });
        turn.changed(b'$', "setbit", key);
    }
    Ok(was.into())
}

/// The bits between two numbers of bytes or bits, both of which may count from the end.
fn span(words: &[Data], len: usize, open: bool) -> Result<std::ops::Range<usize>, Stop> {
    let (start, mut end) = (number(&words[0])?, -1);
    let in_bits = match words.get(2) {
        None => false,
        Some(unit) if is(unit, "BIT") => true,
        Some(unit) if is(unit, "BYTE") => false,
        Some(_) => return syntax(),
    };
    if !open {
        end = number(&words[1])?;
    }
    let (unit, len) = if in_bits { (1, len as i64 * 8) } else { (8, len as i64) };
    let place = |at: i64| if at < 0 { at.saturating_add(len).max(0) } else { at };
    let (start, end) = (place(start), place(end).min(len - 1));
    Ok(if start > end { 0..0 } else { start as usize * unit..(end as usize + 1) * unit })
}

fn count(turn: &mut Turn<'_>) -> Done {
    let Some(value) = turn.read::<Data>(turn.key())? else { return Ok(0usize.into()) };
    let bits = match &turn.words[2..] {
        [] => 0..value.len() * 8,
        [start, end, ..] if turn.words.len() <= 5 => {
            let (from, to) = (number(start)?, number(end)?);
            if from < 0 && to < 0 && from > to {
                return Ok(0usize.into());
            }
            span(&turn.words[2..], value.len(), false)?
        }
        _ => return syntax(),
    };
    let (first, last) = (bits.start.div_ceil(8), bits.end / 8);
    if first >= last {
        return Ok(bits.filter(|at| bit(value, *at)).count().into());
    }
    let whole: usize = value[first..last].iter().map(|byte| byte.count_ones() as usize).sum();
    let edges = (bits.start..first * 8).chain(last * 8..bits.end).filter(|at| bit(value, *at)).count();
    Ok((whole + edges).into())
}

fn position(turn: &mut Turn<'_>) -> Done {
    let wanted = match number(&turn.words[2])? {
        wanted @ 0..=1 => wanted == 1,
        _ => return error("The bit argument must be 1 or 0."),
    };
    let Some(value) = turn.read::<Data>(turn.key())? else { return Ok(Reply::Int(if wanted { -1 } else { 0 })) };
    let words = &turn.words[3..];
    let bits = match words.len() {
        0 => 0..value.len() * 8,
        1..=3 => span(words, value.len(), words.len() == 1)?,
        _ => return syntax(),
    };
    let end = bits.end;
    Ok(match bits.clone().find(|at| bit(value, *at) == wanted) {
        Some(at) => at.into(),
        // Behind a string without an end that was named, there are zeros.
        None if !wanted && words.len() < 2 && !bits.is_empty() => end.into(),
        None => Reply::Int(-1),
    })
}

fn combine(turn: &mut Turn<'_>) -> Done {
    let [_, name, target, sources @ ..] = turn.words else { unreachable!("its arity is 4 at least") };
    let operation: fn(u8, u8) -> u8 = match &*name.text().to_uppercase() {
        "AND" => |a, b| a & b,
        "OR" => |a, b| a | b,
        "XOR" => |a, b| a ^ b,
        "NOT" if sources.len() == 1 => |a, _| !a,
        "NOT" => return error("BITOP NOT must be called with a single source key."),
        _ => return syntax(),
    };
    let strings = sources.iter().map(|key| turn.copy::<Data>(key)).collect::<Result<Vec<Data>, Stop>>()?;
    let len = strings.iter().map(|string| string.len()).max().unwrap_or_default();
    let byte = |string: &Data, at: usize| string.get(at).copied().unwrap_or_default();
    let bytes = (0..len).map(|at| match &strings[..] {
        [one] if is(name, "NOT") => operation(byte(one, at), 0),
        strings => strings.iter().map(|string| byte(string, at)).reduce(operation).unwrap_or_default(),
    });
    let value = Data::from(bytes.collect::<Vec<u8>>());
    turn.store(target, value, len, (b'$', "set"))
}

/// What to do with a number beyond what fits.
#[derive(Clone, Copy)]
enum Overflow {
    Wraps,
    Saturates,
    Fails,
}

/// Some bits that are a number.
struct Field {
    at: usize,
    bits: usize,
    signed: bool,
}

impl Field {
    fn read(kind: &Data, at: &Data) -> Result<Self, Stop> {
        let bits = kind.get(1..).and_then(super::numbers::int);
        let signed = kind.first() == Some(&b'i');
        let Some(bits) =
            bits.filter(|bits| matches!(kind[0], b'i' | b'u') && (1..=if signed { 64 } else { 63 }).contains(bits))
        else {
            return error(
                "Invalid bitfield type. Use something like i16 u8. Note that u64 is not supported but i64 is.",
            );
        };
        Ok(Self { at: offset(at, bits as usize)?, bits: bits as usize, signed })
    }

    fn get(&self, bytes: &[u8]) -> i128 {
        let number = (self.at..self.at + self.bits).fold(0i128, |number, at| number * 2 + i128::from(bit(bytes, at)));
        if self.signed && number >> (self.bits - 1) == 1 { number - (1 << self.bits) } else { number }
    }

    fn set(&self, bytes: &mut [u8], number: i128) {
        (0..self.bits).for_each(|at| set_bit(bytes, self.at + at, number >> (self.bits - 1 - at) & 1 == 1));
    }

    /// The number as it fits.
    fn fit(&self, number: i128, overflow: Overflow) -> Option<i128> {
        let (least, most) = match self.signed {
            true => (-(1i128 << (self.bits - 1)), (1i128 << (self.bits - 1)) - 1),
            false => (0, (1i128 << self.bits) - 1),
        };
        match overflow {
            _ if (least..=most).contains(&number) => Some(number),
            Overflow::Saturates => Some(number.clamp(least, most)),
            Overflow::Fails => None,
            Overflow::Wraps => {
                let rest = number & ((1 << self.bits) - 1);
                Some(if rest > most { rest - (1 << self.bits) } else { rest })
            }
        }
    }
}

/// What is done with a field.
enum Change {
    Get,
    Set(i64),
    Add(i64),
}

fn fields(turn: &mut Turn<'_>, only_reads: bool) -> Done {
    let (key, mut words) = (turn.key(), turn.words[2..].iter());
    let (mut changes, mut overflow) = (Vec::new(), Overflow::Wraps);
    while let Some(word) = words.next() {
        let name = word.text().to_uppercase();
        let (change, taken) = match (&*name, words.as_slice()) {
            ("GET", [_, _, ..]) => (None, 2),
            ("SET" | "INCRBY", [_, _, by, ..]) => (Some(by), 3),
            ("OVERFLOW", [how, ..]) => {
                overflow = match &*how.text().to_uppercase() {
                    "WRAP" => Overflow::Wraps,
                    "SAT" => Overflow::Saturates,
                    "FAIL" => Overflow::Fails,
                    _ => return error("Invalid OVERFLOW type specified"),
                };
                words.next();
                continue;
            }
            _ => return syntax(),
        };
        let rest = words.as_slice();
        let field = Field::read(&rest[0], &rest[1])?;
        let change = match change {
            None => Change::Get,
            Some(to) if name == "SET" => Change::Set(number(to)?),
            Some(by) => Change::Add(number(by)?),
        };
        changes.push((field, change, overflow));
        words.nth(taken - 1);
    }
    let written = changes.iter().filter(|(_, change, _)| !matches!(change, Change::Get));
    let len = written.map(|(field, ..)| (field.at + field.bits - 1) / 8 + 1).max();
    if only_reads && len.is_some() {
        return error("BITFIELD_RO only supports the GET subcommand");
    }
    let mut bytes = turn.copy::<Data>(key)?.to_vec();
    let grows = len.is_some_and(|len| len > bytes.len());
    bytes.resize(bytes.len().max(len.unwrap_or_default()), 0);
    let mut is_changed = false;
    let replies = changes.iter().map(|(field, change, overflow)| {
        let before = field.get(&bytes);
        let wanted = match change {
            Change::Get => return Reply::Int(before as i64),
            // A negative number is a large one without its sign.
            Change::Set(to) if !field.signed => i128::from(*to as u64),
            Change::Set(to) => i128::from(*to),
            Change::Add(by) => before + i128::from(*by),
        };
        let Some(after) = field.fit(wanted, *overflow) else { return Reply::Nil };
        field.set(&mut bytes, after);
        is_changed |= grows || before != after;
        Reply::Int(if matches!(change, Change::Set(_)) { before as i64 } else { after as i64 })
    });
    let replies = replies.collect();
    if len.is_some() {
        *turn.edit_or_new::<Data>(key)? = bytes.into();
    }
    if is_changed {
        turn.changed(b'$', "setbit", key);
    }
    Ok(Reply::Array(replies))
}
