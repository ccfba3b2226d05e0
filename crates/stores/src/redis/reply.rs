//! Redis replies, independent of the protocol version.

use std::fmt;
use std::hash::{Hash, Hasher};

use super::numbers::general;
use overtake_base::names::{Data, Id, VisitIds};

/// A reply.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Reply {
    /// There is nothing.
    Nil,
    /// A null array. Only RESP2 distinguishes it from other nulls.
    NoList,
    /// A word such as `OK`.
    Status(Data),
    /// An error message.
    Error(Data),
    /// A number.
    Int(i64),
    /// A number with a fraction.
    Double(Score),
    /// A string of bytes.
    Bulk(Data),
    /// A text for people.
    Verbatim(Data),
    /// Several replies.
    Array(Vec<Reply>),
    /// Several replies in no order.
    Set(Vec<Reply>),
    /// A map.
    Map(Vec<(Reply, Reply)>),
    /// Two by two; version 2 of the protocol has them in one list.
    Pairs(Vec<(Reply, Reply)>),
    /// Two by two; version 3 of the protocol has a map.
    Table(Vec<(Reply, Reply)>),
    /// An out-of-band message, such as one of a subscription.
    Push(Vec<Reply>),
    /// Several replies to one command.
    Many(Vec<Reply>),
}

/// The score of a member of a sorted set, never "not a number".
#[derive(Clone, Copy, Debug, Default)]
pub struct Score(pub f64);

impl Score {
    /// A bulk string.
    pub fn text(self) -> String {
        general(self.0)
    }
}

impl PartialEq for Score {
    fn eq(&self, other: &Self) -> bool {
        self.0 == other.0
    }
}

impl Eq for Score {}

impl PartialOrd for Score {
    fn partial_cmp(&self, other: &Self) -> Option<std::cmp::Ordering> {
        Some(self.cmp(other))
    }
}

impl Ord for Score {
    fn cmp(&self, other: &Self) -> std::cmp::Ordering {
        self.0.partial_cmp(&other.0).expect("a score is a number")
    }
}

impl Hash for Score {
    fn hash<H: Hasher>(&self, state: &mut H) {
        // Both zeros are equal.
        (self.0 + 0.0).to_bits().hash(state);
    }
}

impl Reply {
    /// The status `OK`.
    pub fn ok() -> Self {
        Self::Status("OK".into())
    }

    /// A text.
    pub fn text(text: &str) -> Self {
        Self::Bulk(text.into())
    }

    /// One reply for each.
    pub(super) fn list<T: Into<Self>>(items: impl IntoIterator<Item = T>) -> Self {
        Self::Array(items.into_iter().map(Into::into).collect())
    }

    /// Names with what belongs to them.
    pub(super) fn map<const N: usize>(fields: [(&str, Self); N]) -> Self {
        Self::Map(fields.into_iter().map(|(name, value)| (Self::text(name), value)).collect())
    }
}

impl From<i64> for Reply {
    fn from(number: i64) -> Self {
        Self::Int(number)
    }
}

impl From<usize> for Reply {
    fn from(number: usize) -> Self {
        Self::Int(number as i64)
    }
}

impl From<bool> for Reply {
    fn from(yes: bool) -> Self {
        Self::Int(yes.into())
    }
}

impl From<Data> for Reply {
    fn from(data: Data) -> Self {
        Self::Bulk(data)
    }
}

impl From<&Data> for Reply {
    fn from(data: &Data) -> Self {
        Self::Bulk(data.clone())
    }
}

impl From<Score> for Reply {
    fn from(score: Score) -> Self {
        Self::Double(score)
    }
}

impl<T: Into<Self>> From<Option<T>> for Reply {
    fn from(item: Option<T>) -> Self {
        item.map_or(Self::Nil, Into::into)
    }
}

impl VisitIds for Reply {
    fn names(&mut self, visit: &mut dyn FnMut(Id<'_>)) {
        match self {
            Self::Bulk(data) | Self::Status(data) | Self::Error(data) | Self::Verbatim(data) => data.names(visit),
            Self::Array(replies) | Self::Set(replies) | Self::Push(replies) | Self::Many(replies) => {
                replies.names(visit);
            }
            Self::Map(pairs) | Self::Pairs(pairs) | Self::Table(pairs) => pairs.names(visit),
            Self::Nil | Self::NoList | Self::Int(_) | Self::Double(_) => {}
        }
    }
}

/// Of a script, or the sum that stands for it, a few letters: nobody reads all of it in a line.
fn brief(mut word: String) -> String {
    let is_sum = word.len() == 40 && word.bytes().all(|byte| byte.is_ascii_hexdigit());
    let most = if is_sum { 7 } else { 40 };
    if is_sum || word.contains("redis.call(") && word.chars().count() > most {
        word = word.chars().take(most).chain(['…']).collect();
    }
    word
}

/// Writes a command with short names. Words with a space inside stand in quotes.
pub(super) fn words(f: &mut fmt::Formatter<'_>, command: &[Data]) -> fmt::Result {
    for (at, word) in command.iter().enumerate() {
        let (word, space) = (brief(word.short()), if at == 0 { "" } else { " " });
        match word.is_empty() || word.contains(|c: char| c.is_whitespace() || c.is_control()) {
            true => write!(f, "{space}{word:?}")?,
            false => write!(f, "{space}{word}")?,
        }
    }
    Ok(())
}

/// Writes replies one after another.
pub fn list(f: &mut fmt::Formatter<'_>, replies: &[Reply]) -> fmt::Result {
    for (at, reply) in replies.iter().enumerate() {
        write!(f, "{}{reply}", if at == 0 { "" } else { ", " })?;
    }
    Ok(())
}

impl fmt::Display for Reply {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Nil | Self::NoList => f.write_str("nil"),
            Self::Status(word) | Self::Error(word) => f.write_str(&word.short()),
            Self::Int(number) => write!(f, "{number}"),
            Self::Double(score) => f.write_str(&score.text()),
            Self::Bulk(data) | Self::Verbatim(data) => write!(f, "{:?}", brief(data.short())),
            Self::Many(replies) => list(f, replies),
            Self::Array(replies) | Self::Set(replies) | Self::Push(replies) => {
                f.write_str("[")?;
                list(f, replies)?;
                f.write_str("]")
            }
            Self::Map(pairs) | Self::Pairs(pairs) | Self::Table(pairs) => {
                f.write_str("{")?;
                for (at, (key, value)) in pairs.iter().enumerate() {
                    write!(f, "{}{key}: {value}", if at == 0 { "" } else { ", " })?;
                }
                f.write_str("}")
            }
        }
    }
}
