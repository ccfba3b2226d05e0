//! Operations on shared objects, and their dependency relation for dynamic partial-order reduction (DPOR).

use super::execution::Task;

/// No object.
pub(crate) const NOTHING: u32 = u32::MAX;
/// The object that every spawn accesses, because spawn order determines thread IDs.
pub(crate) const STARTS: u32 = u32::MAX - 1;
/// The number of bits in an object ID that index the objects of its owner.
const COUNT_BITS: u32 = 18;
/// The object index that represents the thread itself.
const SELF: u32 = (1 << COUNT_BITS) - 1;
/// The object index that represents the thread's lifecycle: spawn, exit and join.
const LIFE: u32 = SELF - 1;
/// The first ID of a part.
const PARTS: u32 = 1 << 31;
/// The maximum number of parts per mutex.
const MOST_PARTS: u32 = 256;

/// The ID of a thread's object. It is independent of the schedule.
pub(crate) fn object(task: Task, count: usize) -> u32 {
    assert!(count < LIFE as usize && task < 1 << (31 - COUNT_BITS), "too many objects in an execution");
    (task as u32) << COUNT_BITS | count as u32
}

/// The object that park and unpark access.
pub(crate) fn token(task: Task) -> u32 {
    object(task, 0) | SELF
}

/// The object that spawn, exit and join access.
pub(crate) fn life(task: Task) -> u32 {
    object(task, 0) | LIFE
}

/// A part of what the mutex guards.
pub(crate) fn part(mutex: u32, number: u32) -> u32 {
    if mutex == NOTHING {
        // No search is running.
        return NOTHING;
    }
    assert!(
        number < MOST_PARTS && mutex < PARTS / MOST_PARTS,
        "too many parts, or a mutex that the main thread has not made"
    );
    PARTS | (mutex * MOST_PARTS) | number
}

/// The thread that created the object.
pub(crate) fn owner_of(object: u32) -> Task {
    (object >> COUNT_BITS) as usize
}

/// The object's index within its thread; `None` for the thread itself.
pub(crate) fn place_of(object: u32) -> Option<usize> {
    Some(object & SELF).filter(|at| *at < LIFE).map(|at| at as usize)
}

/// What a thread is about to do.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum What {
    Begin,
    Lock,
    Unlock,
    Wait,
    Wake,
    Notify,
    Read,
    Write,
    Park,
    Parked,
    Unpark,
    Spawn,
    Join,
    Yield,
    Pass,
}

impl What {
    /// Whether this is allowed while a mutex is locked by parts. Critical sections on disjoint parts are treated as
    /// independent, so they must share nothing else.
    pub fn may_stand_among_parts(self) -> bool {
        matches!(self, What::Unlock | What::Wait)
    }
}

/// How an access is ordered relative to other accesses to the same object.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Order {
    /// Unordered.
    Free,
    /// Unordered, and wakes waiters: a notification or an unpark.
    Lets,
    /// Always precedes the access that it enables: a spawn precedes the first step, and an exit precedes the join.
    First,
    /// Always follows the access that enabled it and is independent of others: a wake-up or a thread's first step.
    Follows,
    /// Ends a critical section, so no competing lock operation can immediately precede it.
    Releases,
}

/// A read or write access to an object.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Use {
    pub of: u32,
    pub writes: bool,
    pub order: Order,
}

impl Use {
    pub const NONE: Self = Self { of: NOTHING, writes: false, order: Order::Free };

    pub fn writes(of: u32) -> Self {
        Self { of, writes: true, order: Order::Free }
    }

    pub fn reads(of: u32) -> Self {
        Self { of, writes: false, order: Order::Free }
    }

    pub fn first(of: u32) -> Self {
        Self { of, writes: true, order: Order::First }
    }

    pub fn follows(of: u32) -> Self {
        Self { of, writes: true, order: Order::Follows }
    }

    /// The same access at the end of a critical section.
    pub fn released(self) -> Self {
        Self { order: Order::Releases, ..self }
    }

    /// Whether the two accesses are dependent.
    pub fn conflicts(self, other: Self) -> bool {
        let follows = self.order == Order::Follows || other.order == Order::Follows;
        self.is_of(other) && !follows && (self.writes || other.writes)
    }

    fn is_of(self, other: Self) -> bool {
        self.of == other.of && self.of != NOTHING
    }

    /// Whether the two accesses race: they are dependent and can occur in either order.
    pub fn races(self, other: Self) -> bool {
        let free = |order| matches!(order, Order::Free | Order::Lets);
        self.conflicts(other) && free(self.order) && free(other.order)
    }

    /// Whether this access can enable the other. The first candidate after the wait began does so.
    pub fn lets(self, other: Self) -> bool {
        self.is_of(other) && (self.order, other.order) == (Order::Lets, Order::Follows)
    }

    /// Whether this access can enable the other. The last candidate does so.
    pub fn is_first(self, other: Self) -> bool {
        self.is_of(other) && (self.order, other.order) == (Order::First, Order::Follows)
    }
}

/// The accesses of an operation.
pub(crate) type Uses = [Use; 5];

/// An operation on shared objects.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Op {
    pub what: What,
    pub uses: Uses,
}

impl Op {
    pub fn new(what: What) -> Self {
        Self { what, uses: [Use::NONE; 5] }
    }

    pub fn on(self) -> u32 {
        self.uses[0].of
    }

    /// An operation on one object. Anything but a read counts as a write.
    pub fn of(what: What, object: u32) -> Self {
        let order = match what {
            What::Wake | What::Parked | What::Join => Order::Follows,
            What::Notify | What::Unpark => Order::Lets,
            _ => Order::Free,
        };
        Self::new(what).and(Use { of: object, writes: what != What::Read, order })
    }

    /// Whether the operation is independent of other threads, so that the thread can proceed immediately. Notifications
    /// wake all waiters, so waking up consumes nothing.
    pub fn is_silent(self) -> bool {
        matches!(self.what, What::Begin | What::Wake | What::Parked)
    }

    /// Adds another access.
    pub fn and(mut self, other: Use) -> Self {
        if other.of != NOTHING {
            let free = self.uses.iter_mut().find(|used| used.of == NOTHING);
            *free.expect("an operation uses five things at most") = other;
        }
        self
    }
}
