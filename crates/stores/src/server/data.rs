//! The values in which a server reports its data and its deadlines.

use overtake_base::names::OwnerId;
use overtake_base::record::Ignored;

use crate::Value;
use crate::value::short;

/// When something in a server expires, in milliseconds since 1970.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Deadline<W> {
    /// The first instant at which it can expire.
    pub earliest: i64,
    /// The instant at which it must.
    pub latest: i64,
    /// The process that set the deadline.
    pub holder: Option<OwnerId>,
    /// Whether a run waits for it after all clients have ended, and whether an infinite run must renew it.
    pub is_lease: bool,
    /// What expires.
    pub what: W,
}

impl<W> Deadline<W> {
    /// An exact deadline that belongs to no client.
    pub fn at(instant: i64, what: W) -> Self {
        Self { earliest: instant, latest: instant, holder: None, is_lease: false, what }
    }
}

/// What a server does only on request, because it distinguishes otherwise equal states.
#[derive(Clone, Copy, Debug, Default)]
pub struct Features {
    /// Track which client has set the expiration of each key.
    pub holders: bool,
    /// Track which keys clients have used as locks.
    pub locks: bool,
    /// Keep a replica to fail over to.
    pub replica: bool,
}

/// How records are named.
#[derive(Clone, Copy, Debug)]
pub struct RecordNames<'a> {
    /// What is left out, and how generated ids are written.
    pub ignored: &'a Ignored,
    /// Whether several kinds of server in the world have keys, so that a key alone is ambiguous.
    pub has_shared_keys: bool,
}

/// The instants that a number may stand for: it may count seconds, milliseconds, microseconds or nanoseconds.
pub(crate) fn in_millis(number: i64) -> [i64; 4] {
    [number.saturating_mul(1000), number, number / 1000, number / 1_000_000]
}

pub(crate) fn numbers_in_text(text: &str, numbers: &mut Vec<i64>) {
    numbers.extend(text.split(|c: char| !c.is_ascii_digit()).filter_map(|run| run.parse::<i64>().ok()));
}

pub(crate) fn numbers_in_value(value: &Value, numbers: &mut Vec<i64>) {
    match value {
        Value::Int(number) | Value::Long(number) | Value::Date(number) => numbers.push(*number),
        Value::List(list) => list.iter().for_each(|value| numbers_in_value(value, numbers)),
        Value::Doc(fields) => fields.iter().for_each(|(_, value)| numbers_in_value(value, numbers)),
        Value::Text(_) | Value::Double(_) => numbers_in_text(&short(value), numbers),
        _ => {}
    }
}
