//! The library's own descriptors. They have high numbers, and the client can neither close nor replace them.

use crate::control;
use crate::raw::Global;
use crate::raw::sys::{self, Fcntl};
use crate::wire::{MIN_DESCRIPTORS, Obstacle};

/// The channel to the checker.
pub const CHANNEL: usize = 766;
/// A pipe that kills the client's processes when the checker's end closes.
pub const LIFELINE: usize = 767;

/// The others, in ascending order.
static KEPT: Global<Vec<usize>> = Global::new(Vec::new());

pub fn contains(descriptor: usize) -> bool {
    descriptor >= CHANNEL && all().contains(&descriptor)
}

/// In ascending order.
pub fn all() -> Vec<usize> {
    KEPT.with(|kept| [&[CHANNEL, LIFELINE], &kept[..]].concat())
}

/// Moves a descriptor with `duplicate`, and raises the soft limit on open files if that is in the way.
fn relocate(descriptor: usize, duplicate: impl Fn() -> isize) -> usize {
    const RLIMIT_NOFILE: usize = 7;
    let number = usize::try_from(duplicate()).or_else(|_| {
        let mut limits = [0; 2];
        sys::get_limit(RLIMIT_NOFILE, &mut limits);
        let [soft, hard] = limits;
        sys::set_limit(RLIMIT_NOFILE, &[soft.saturating_mul(2).max(MIN_DESCRIPTORS).min(hard), hard]);
        usize::try_from(duplicate())
    });
    sys::close(descriptor);
    number.unwrap_or_else(|_| control::refuse(Obstacle::NoDescriptor, []))
}

/// Moves a descriptor to [`CHANNEL`] or [`LIFELINE`].
pub fn place(descriptor: usize, number: usize) {
    relocate(descriptor, || sys::dup3(descriptor, number, 0));
}

/// Moves a descriptor out of the client's way, and returns its new number. It is closed by `exec`.
pub fn keep(descriptor: usize) -> usize {
    let number = relocate(descriptor, || sys::fcntl(descriptor, Fcntl::Duplicate, LIFELINE + 1));
    KEPT.with(|kept| kept.insert(kept.partition_point(|other| *other < number), number));
    number
}

/// Closes a descriptor that [`keep`] has returned.
pub fn release(number: usize) {
    KEPT.with(|kept| kept.retain(|other| *other != number));
    sys::close(number);
}

/// In a forked child, leaves what was kept to the parent.
pub fn release_all_but(exception: Option<usize>) {
    let kept = KEPT.with(|kept| kept.clone());
    kept.into_iter().filter(|number| Some(*number) != exception).for_each(release);
}
