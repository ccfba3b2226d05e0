//! What a program has beside its memory and the world: open files, and what it shares with others in the process.

use std::cell::Cell;
use std::sync::mpsc::{Receiver, Sender, channel};
use std::sync::{Mutex, PoisonError};

use crate::heap::{self, Room};

/// The number that a file would have that is opened now: a higher one than before if the program keeps one open.
#[cfg(unix)]
pub(crate) fn next_file() -> i32 {
    use std::os::fd::{AsFd, AsRawFd};
    // Others who ask take a number for a moment.
    static ONE: Mutex<()> = Mutex::new(());
    let _one = ONE.lock().unwrap_or_else(PoisonError::into_inner);
    heap::outside(|| std::io::stdin().as_fd().try_clone_to_owned().map_or(0, |file| file.as_raw_fd()))
}

#[cfg(not(unix))]
pub(crate) fn next_file() -> i32 {
    0
}

/// What to do when a run rests at its end: tell so, and wait until it may go on.
pub(crate) type Rests = Option<(Sender<()>, Receiver<()>)>;

thread_local! {
    /// For the next run of this thread.
    static AT_REST: Cell<Rests> = const { Cell::new(None) };
}

/// A machine runs on a thread of its own, to which this is carried over.
pub(crate) fn take() -> Rests {
    AT_REST.take()
}

pub(crate) fn set(rests: Rests) {
    AT_REST.set(rests);
}

/// A run has come to its end; its program still has all that it had.
pub(crate) fn rests() {
    if let Some((tell, go_on)) = AT_REST.take() {
        heap::outside(|| {
            _ = tell.send(());
            _ = go_on.recv();
        });
    }
}

/// Calls `then` while a run that `rest` makes, in a room of its own, is at its end.
pub(crate) fn while_one_rests(other: &Room, rest: impl Fn(&Room) + Sync, then: impl FnOnce()) {
    // Of two that did so at once, each might wait for the other's room.
    static ONE: Mutex<()> = Mutex::new(());
    let _one = ONE.lock().unwrap_or_else(PoisonError::into_inner);
    let room = std::iter::repeat_with(Room::new).find(|room| room != other).expect("there are several");
    let ((tell, told), (go_on, may_go_on)) = (channel(), channel());
    std::thread::scope(|scope| {
        scope.spawn(|| {
            set(Some((tell, may_go_on)));
            rest(&room);
            // A run that broke off has not told.
            take();
        });
        if told.recv().is_ok() {
            then();
        }
        drop(go_on);
    });
}
