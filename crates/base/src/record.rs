//! Stored data in one form for all servers, without versions. Generated ids are made equal, or else
//! [identified](crate::identified).

use std::fmt::{self, Write};
use std::sync::Arc;

use super::glob;
use crate::identified::{GeneratedId, mask_ids};
use crate::names::{Data, Id, Text, VisitIds};
use crate::sort::Sort;

/// Owns the ids in the initial data. No client has this slot, so these ids are never renamed.
pub const INITIAL_SLOT: usize = 12;

/// Stands for an id that a client or a simulated server has generated.
pub const ANY_ID: &str = "<id>";

/// The end of each UUID that a real server has generated up to release 0.1.3. Nothing has it any more.
pub const UUID_TAIL: &str = "0f0e7a3e5eed";

/// A sequence of a real server. Advancing it reveals which numbers are its ids. All numbers are magnitudes, so the
/// signs of a negative sequence are reversed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Sequence {
    /// Its ids after the setup lie beyond this number.
    pub last: i128,
    /// How far it was advanced. No other sequence has the same shift.
    pub shift: i128,
}

impl Sequence {
    /// Whether the sequence can give this number after the setup.
    pub fn is_new(self, number: u64) -> bool {
        (i128::from(number) - self.last).signum() == self.shift.signum()
    }
}

/// A key, a document or a node.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Record {
    /// The key, the path, or the collection and `_id`. Records with generated ids may share a name.
    pub name: String,
    /// The collection of a document; otherwise the name.
    pub group: String,
    /// The stored value.
    pub value: Shape,
    /// How long it stays.
    pub life: Life,
    /// Whether the server may evict it.
    pub is_cached: bool,
}

/// How long a record stays.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Life {
    /// It lives until it is deleted.
    Lasting,
    /// It expires after this number of milliseconds.
    Expiring(i64),
    /// A node without data, which may be just a parent.
    EmptyNode {
        /// Whether it is a container, or has ever had a child.
        is_parent: bool,
    },
}

/// A value.
#[derive(Clone, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub enum Shape {
    /// A number, or a string with its quotes.
    Text(String),
    /// Elements whose order matters.
    List(Vec<Shape>),
    /// Elements whose order does not, sorted.
    Set(Vec<Shape>),
    /// A field with its value.
    Field(String, Box<Shape>),
}

impl Shape {
    pub fn string(text: &str) -> Self {
        Self::Text(format!("\"{text}\""))
    }

    pub fn set(elements: impl IntoIterator<Item = Self>) -> Self {
        let mut elements: Vec<_> = elements.into_iter().collect();
        elements.order();
        Self::Set(elements)
    }

    pub fn field(name: impl Into<String>, value: Self) -> Self {
        Self::Field(name.into(), Box::new(value))
    }
}

impl fmt::Display for Shape {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let joined = |elements: &[Self]| elements.iter().map(Self::to_string).collect::<Vec<_>>().join(", ");
        match self {
            Self::Text(text) => f.write_str(text),
            Self::List(elements) => write!(f, "[{}]", joined(elements)),
            Self::Set(elements) => write!(f, "{{{}}}", joined(elements)),
            Self::Field(name, value) => write!(f, "{name}: {value}"),
        }
    }
}

/// Glob patterns for the data that records leave out.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Ignored {
    patterns: Arc<[String]>,
    /// Whether ten digits in a value may be the sequence number of a node, which a search renumbers.
    renumbers: bool,
    /// Whether generated ids keep their identity.
    identifies: bool,
}

impl Ignored {
    /// `renumbers` says whether the world treats sequence numbers as ids.
    pub fn new(patterns: &[String], renumbers: bool) -> Self {
        Self { patterns: patterns.into(), renumbers, identifies: false }
    }

    /// The same, for records in which generated ids keep their identity.
    pub fn identifying(self) -> Self {
        Self { identifies: true, ..self }
    }

    /// The patterns.
    pub fn patterns(&self) -> &[String] {
        &self.patterns
    }

    pub fn covers(&self, name: &str) -> bool {
        if self.patterns.is_empty() {
            return false;
        }
        let name = mask_ids(name);
        self.patterns.iter().any(|pattern| *pattern == name || glob::matches(pattern.as_bytes(), name.as_bytes()))
    }

    /// The bytes as text, with [`ANY_ID`] for each generated id unless those are identified.
    pub fn data(&self, data: &Data) -> String {
        let mut data = data.clone();
        self.forget_numbers(&mut data);
        self.escaped(&data)
    }

    pub fn text(&self, mut text: Text) -> String {
        self.forget_numbers(&mut text);
        self.escaped(&text.to_bytes().into())
    }

    /// A path, whose sequence numbers are always left out.
    pub fn node(&self, path: Text) -> String {
        Self { renumbers: true, ..self.clone() }.text(path)
    }

    /// Like [`node`](Self::node), with all generated ids made equal.
    pub fn path(path: Text) -> String {
        Self::default().node(path)
    }

    fn forget_numbers(&self, value: &mut impl VisitIds) {
        value.names(&mut |name| match name {
            Id::Sequence(number) if self.renumbers => *number = 0,
            _ => {}
        });
    }

    /// Different bytes give different texts, even if they are not UTF-8.
    fn escaped(&self, data: &Data) -> String {
        let id = |id: GeneratedId| if self.identifies { id.to_string() } else { id.masked() };
        let mut text = String::new();
        for chunk in data.utf8_chunks() {
            let valid = if self.renumbers { chunk.valid().replace("0000000000", "<n>") } else { chunk.valid().into() };
            text += &Data::from(&*valid).render(escape_controls, id);
            chunk.invalid().iter().for_each(|byte| _ = write!(text, "\\x{byte:02x}"));
        }
        text
    }
}

fn escape_controls(plain: &str) -> String {
    let mut text = String::with_capacity(plain.len());
    for c in plain.chars() {
        if c.is_control() || c == '\\' { text.extend(c.escape_default()) } else { text.push(c) }
    }
    text
}
