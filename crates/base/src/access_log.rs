//! Records the read set of a property while it is evaluated.
//!
//! Partial-order reduction must know which state the properties read, and a property that reads a name that never
//! exists is vacuous. The accessors record each read, so users declare nothing. A property runs on one thread, so the
//! log is thread-local.

use std::cell::{Cell, RefCell};
use std::fmt;

use crate::names::{Text, VisitIds};

/// An item that a property reads by name.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Named {
    /// A mark of a client.
    Mark(String),
    /// A znode.
    Node(Text),
    /// A collection of documents.
    Collection(String),
    /// A key in the key-value store.
    Key(Text),
    /// A queue of messages.
    Queue(String),
    /// The writes to the resource that the lock protects.
    Writes,
}

impl Named {
    /// The name, without its kind.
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

/// The read set of one property.
#[derive(Clone, Debug, Default)]
#[doc(alias = "ReadSet")]
pub struct Looks {
    /// The items read by a constant name. Names that contain generated ids are excluded.
    pub named: Vec<Named>,
    /// Whether the property read more of a client than its marks, connection and outcome: for example its messages in
    /// flight, pending operations or watches.
    pub details: bool,
}

thread_local! {
    static RECORDING: Cell<bool> = const { Cell::new(false) };
    static DETAILS: Cell<bool> = const { Cell::new(false) };
    static NAMED: RefCell<Vec<Named>> = const { RefCell::new(Vec::new()) };
}

impl Looks {
    /// Calls `look` and records its reads. An enclosing call records none of them.
    pub fn note<T>(&mut self, look: impl FnOnce() -> T) -> T {
        // The second swap restores any entries left by a property that panicked, which nothing reads.
        NAMED.with_borrow_mut(|named| std::mem::swap(named, &mut self.named));
        let outer = (DETAILS.replace(self.details), RECORDING.replace(true));
        let answer = look();
        self.details = DETAILS.replace(outer.0);
        RECORDING.set(outer.1);
        NAMED.with_borrow_mut(|named| std::mem::swap(named, &mut self.named));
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

/// Records a read of client state that partial-order reduction does not preserve.
#[inline]
#[doc(hidden)]
pub fn details() {
    DETAILS.set(true);
}

/// Records a read of a mark.
#[inline]
#[doc(hidden)]
pub fn mark(name: &str) {
    if RECORDING.get() {
        note(|known| matches!(known, Named::Mark(mark) if mark == name), || Some(Named::Mark(name.to_owned())));
    }
}

/// Records a read of a collection.
#[inline]
#[doc(hidden)]
pub fn collection(name: &str) {
    if RECORDING.get() {
        let is_it = |known: &Named| matches!(known, Named::Collection(collection) if collection == name);
        note(is_it, || Some(Named::Collection(name.to_owned())));
    }
}

/// Records a read of a queue.
#[inline]
#[doc(hidden)]
pub fn queue(name: &str) {
    if RECORDING.get() {
        note(|known| matches!(known, Named::Queue(queue) if queue == name), || Some(Named::Queue(name.to_owned())));
    }
}

/// Records a read of the resource's writes.
#[doc(hidden)]
pub fn writes() {
    if RECORDING.get() {
        note(|known| *known == Named::Writes, || Some(Named::Writes));
    }
}

/// Records a read of a znode.
#[inline]
#[doc(hidden)]
pub fn node(path: Text) {
    if RECORDING.get() && may_be_fixed(path) {
        note(|known| *known == Named::Node(path), || is_fixed(path).then_some(Named::Node(path)));
    }
}

/// Records a read of a key.
#[inline]
#[doc(hidden)]
pub fn key(key: Text) {
    if RECORDING.get() && may_be_fixed(key) {
        note(|known| *known == Named::Key(key), || is_fixed(key).then_some(Named::Key(key)));
    }
}

/// A fast test that rejects most texts that contain ids.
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
    fn only_constant_names_are_recorded_once() {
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

    #[test]
    fn a_nested_log_neither_adds_to_the_outer_one_nor_ends_it() {
        let mut outer = Looks::default();
        outer.note(|| {
            Looks::default().note(details);
            mark("holds");
        });
        assert_eq!((outer.details, outer.named), (false, vec![Named::Mark("holds".into())]));
    }
}
