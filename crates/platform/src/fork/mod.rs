//! Forks the process at a moment when no hosted client runs in it.
//!
//! A child inherits the locks that other threads hold, and it keeps their connections open until it has closed its
//! copies. Hosted clients therefore run inside a [`client_section`], and a fork is made in an [`exclusive`] one.

#[cfg(elf)]
mod child;
#[cfg(target_os = "linux")]
mod deadlock;
#[cfg(not(elf))]
mod portable;

use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::sync::{Mutex, PoisonError, RwLock};

#[cfg(elf)]
pub use child::{become_child, in_child, trim_heap};
#[cfg(elf)]
pub(crate) use child::{extend_deadline, is_disposable};
#[cfg(target_os = "linux")]
pub use deadlock::{Silence, read_unless_deadlocked};
#[cfg(not(elf))]
pub use portable::{become_child, in_child, trim_heap};

internal_static! {
    static CLIENTS: RwLock<()> = RwLock::new(());
    /// A writer holds this while it waits. A busy client would otherwise take the lock again before the writer wakes.
    static TURNSTILE: Mutex<()> = Mutex::new(());
    static IS_CHILD: AtomicBool = AtomicBool::new(false);
    static UNSETTLED: AtomicUsize = AtomicUsize::new(0);
}

/// The forked child crashed or hung.
#[derive(Clone, Copy, Debug)]
pub struct ChildFailed;

/// Whether this is a forked child, in which the locks of other threads are never released.
#[inline]
pub fn is_child() -> bool {
    IS_CHILD.load(Ordering::Relaxed)
}

/// No fork happens until the result is dropped.
pub fn client_section() -> impl Sized {
    (!is_child()).then(|| {
        drop(TURNSTILE.lock());
        CLIENTS.read().unwrap_or_else(PoisonError::into_inner)
    })
}

/// No hosted client runs until the result is dropped.
pub fn exclusive() -> impl Sized {
    let _turnstile = TURNSTILE.lock();
    CLIENTS.write().unwrap_or_else(PoisonError::into_inner)
}

/// Like [`exclusive`], and it is also known which statics the clients have written so far.
pub fn settled() -> impl Sized {
    loop {
        let section = exclusive();
        if UNSETTLED.load(Ordering::SeqCst) == 0 {
            return section;
        }
        drop(section);
        std::thread::sleep(std::time::Duration::from_millis(1));
    }
}

/// Delays [`settled`] until it is dropped.
#[derive(Debug)]
pub(crate) struct Unsettled(());

impl Unsettled {
    #[cfg_attr(not(elf), expect(dead_code, reason = "statics cannot be found"))]
    pub fn new() -> Self {
        UNSETTLED.fetch_add(1, Ordering::SeqCst);
        Self(())
    }
}

impl Drop for Unsettled {
    fn drop(&mut self) {
        UNSETTLED.fetch_sub(1, Ordering::SeqCst);
    }
}
