//! A write to the resource that a lock protects, with its fencing token.

use overtake_recipes::Token as Shown;

use crate::names::{Id, OwnerId, Text, VisitIds};

/// A fencing token, in a form whose ids can be renamed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub enum Token {
    /// No token.
    None,
    /// A lock node's sequence number.
    Suffix(i32),
    /// A lock node's czxid.
    Czxid(u32),
    /// A counter that the holders maintain.
    Counter(i64),
}

impl From<Shown> for Token {
    fn from(token: Shown) -> Self {
        match token {
            Shown::None => Token::None,
            Shown::Suffix(number) => Token::Suffix(number),
            Shown::Czxid(zxid) => Token::Czxid(zxid as u32),
            Shown::Counter(number) => Token::Counter(number),
        }
    }
}

/// A write by a lock holder.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Effect {
    /// The session in which the holder got the lock.
    pub session: OwnerId,
    /// The holder's lock node.
    pub path: Text,
    /// The token presented to the resource.
    pub token: Token,
}

impl std::fmt::Display for Token {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Token::None => write!(f, "no token"),
            Token::Suffix(number) => write!(f, "suffix {number}"),
            Token::Czxid(zxid) => write!(f, "czxid {zxid}"),
            Token::Counter(number) => write!(f, "counter {number}"),
        }
    }
}

impl VisitIds for Token {
    fn names(&mut self, visit: &mut dyn FnMut(Id<'_>)) {
        match self {
            Token::Suffix(number) => visit(Id::Sequence(number)),
            Token::Czxid(zxid) => visit(Id::Zxid(zxid)),
            Token::None | Token::Counter(_) => {}
        }
    }
}

impl VisitIds for Effect {
    fn names(&mut self, visit: &mut dyn FnMut(Id<'_>)) {
        if self.session != 0 {
            visit(Id::Owner(&mut self.session));
        }
        self.path.names(visit);
        self.token.names(visit);
    }
}
