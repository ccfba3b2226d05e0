//! What a property looks at while it judges a state.
//!
//! A search that leaves states out has to know what its properties look at, and a property that asks for something that is never there
//! proves nothing. Neither is left to whoever writes the property: what is asked notes it. A property is a plain function over plain
//! values and runs on one thread, so the notes are the thread's.

use std::cell::{Cell, RefCell};
use std::fmt;

use crate::names::{Text, VisitIds};

/// Something that a property asks for by its name.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Named {
    /// A mark of a client.
    Mark(String),
    /// A node of ZooKeeper.
    Node(Text),
    /// A collection of documents.
    Collection(String),
    /// A key of the hash table.
    Key(Text),
    /// A queue of messages.
    Queue(String),
    /// Writes of holders to what the lock protects.
    Writes,
}

impl Named {
    /// The name alone.
    pub fn name(&self) -> String {
        match self {
            Self::Mark(name) | Self::Collection(name) | Self::Queue(name) => name.clone(),
            Self::Node(name) | Self::Key(name) => name.full(),
            Self::Writes => String::new(),
        }
    }
}

impl fmt::Display for Named {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let what = match self {
            Self::Mark(_) => "mark",
            Self::Node(_) => "node",
            Self::Collection(_) => "collection",
            Self::Key(_) => "key",
            Self::Queue(_) => "queue",
            Self::Writes => {
                return f.write_str(
                    "write of a holder (say `.resource()`, and give every write the path of its lock node)",
                );
            }
        };
        write!(f, "{what} {:?}", self.name())
    }
}

/// What one property has looked at so far.
#[derive(Clone, Debug, Default)]
pub struct Looks {
    /// What it has asked for by a fixed name. Names that are made while the world runs are not among them.
    pub named: Vec<Named>,
    /// Whether it has looked at more of a client than marks, connection, and whether and how its program has ended: at what is on the
    /// wires, at what the program waits for or watches.
    pub details: bool,
}

thread_local! {
    static NOTING: Cell<bool> = const { Cell::new(false) };
    static DETAILS: Cell<bool> = const { Cell::new(false) };
    static NAMED: RefCell<Vec<Named>> = const { RefCell::new(Vec::new()) };
}

impl Looks {
    /// Calls `look` and notes what it looks at.
    pub fn note<T>(&mut self, look: impl FnOnce() -> T) -> T {
        // One that panicked may have left its notes behind.
        NAMED.set(std::mem::take(&mut self.named));
        DETAILS.set(self.details);
        NOTING.set(true);
        let answer = look();
        NOTING.set(false);
        self.details = DETAILS.get();
        self.named = NAMED.take();
        answer
    }
}

fn note(is_it: impl Fn(&Named) -> bool, named: impl FnOnce() -> Option<Named>) {
    NAMED.with_borrow_mut(|known| {
        if !known.iter().any(is_it) {
            known.extend(named());
        }
    });
}

/// More of a client is looked at than deliveries that go first leave as it is.
#[inline]
pub(crate) fn details() {
    DETAILS.set(true);
}

/// A mark is asked for.
#[inline]
pub(crate) fn mark(name: &str) {
    if NOTING.get() {
        note(|known| matches!(known, Named::Mark(mark) if mark == name), || Some(Named::Mark(name.to_owned())));
    }
}

/// A collection is asked for.
#[inline]
pub(crate) fn collection(name: &str) {
    if NOTING.get() {
        let is_it = |known: &Named| matches!(known, Named::Collection(collection) if collection == name);
        note(is_it, || Some(Named::Collection(name.to_owned())));
    }
}

/// A queue is asked for.
#[inline]
pub(crate) fn queue(name: &str) {
    if NOTING.get() {
        note(|known| matches!(known, Named::Queue(queue) if queue == name), || Some(Named::Queue(name.to_owned())));
    }
}

/// Writes of holders are asked for.
pub(crate) fn writes() {
    if NOTING.get() {
        note(|known| *known == Named::Writes, || Some(Named::Writes));
    }
}

/// A node is asked for.
#[inline]
pub(crate) fn node(path: Text) {
    if NOTING.get() && may_be_fixed(path) {
        note(|known| *known == Named::Node(path), || is_fixed(path).then_some(Named::Node(path)));
    }
}

/// A key is asked for.
#[inline]
pub(crate) fn key(key: Text) {
    if NOTING.get() && may_be_fixed(key) {
        note(|known| *known == Named::Key(key), || is_fixed(key).then_some(Named::Key(key)));
    }
}

/// Most texts with names inside are known at a glance.
fn may_be_fixed(text: Text) -> bool {
    text.seq[0] == 0 && text.who[0] == 0
}

fn is_fixed(mut text: Text) -> bool {
    let mut fixed = true;
    text.names(&mut |_| fixed = false);
    fixed
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn fixed_names_are_noted_once_and_made_ones_never() {
        let mut looks = Looks::default();
        let first = Text::new("/lock/n-0000000000");
        for _ in 0..2 {
            looks.note(|| {
                mark("holds");
                node(Text::new("/lock"));
                node(first);
                node(first.with_seq(3));
            });
        }
        mark("nobody notes");
        assert_eq!(looks.named, [Named::Mark("holds".into()), Named::Node(Text::new("/lock"))]);
        assert!(!looks.details);
        looks.note(details);
        assert!(looks.details);
    }
}
