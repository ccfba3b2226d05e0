//! With which branch a `select!` of tokio's begins: a draw from a generator that each thread has, made anew with each runtime.
#![allow(unsafe_code, reason = "tokio does not say where it keeps the generator")]

use std::sync::OnceLock;

use super::thread_locals::ThreadLocals;
use tokio::macros::support::thread_rng_n;

internal_static! {
    /// Where the generator's two words lie; `None` where they were not found. Then programs for which it matters are told to be random.
    static OFFSET: OnceLock<Option<usize>> = OnceLock::new();
}

/// From here on each `select!` begins with its first branch, or with one of the last.
///
/// Inside of a runtime.
pub fn pin(last: bool) {
    if let Some(place) = *OFFSET.get_or_init(find) {
        let state = if last { late() } else { [0, 0] };
        // SAFETY: the place of the generator's words, which only this thread uses, and not now.
        unsafe { ThreadLocals::set(place, state) };
    }
}

/// What the generator draws next, and its state afterwards.
fn draw([one, two]: [u32; 2]) -> (u32, [u32; 2]) {
    let mixed = one ^ one << 17;
    let next = mixed ^ two ^ mixed >> 7 ^ two >> 16;
    (two.wrapping_add(next), [two, next])
}

/// A state after which the next draws are all high.
fn late() -> [u32; 2] {
    static LATE: OnceLock<[u32; 2]> = OnceLock::new();
    let is_late = |one: &u32| {
        let mut state = [*one, !one];
        (0..12).all(|_| {
            let drawn;
            (drawn, state) = draw(state);
            drawn > u32::MAX / 2
        })
    };
    *LATE.get_or_init(|| (1..).find(is_late).map_or([1, 2], |one| [one, !one]))
}

fn find() -> Option<usize> {
    // The first draw makes the generator.
    thread_rng_n(2);
    let before = ThreadLocals::snapshot()?;
    thread_rng_n(2);
    let after = ThreadLocals::snapshot()?;
    let pair = |words: &[u32], at: usize| [words[at], words[at + 1]];
    let is_drawn = |at: &usize| {
        let was = pair(&before.words, *at);
        was != [0, 0] && draw(was).1 == pair(&after.words, *at)
    };
    let place = before.offset((0..before.words.len() - 1).find(is_drawn)?);
    // It must do what is expected of it.
    let state = [0x1234_5678, 0x9ABC_DEF0];
    // SAFETY: two words that have just changed as the generator's do.
    unsafe { ThreadLocals::set(place, state) };
    (thread_rng_n(1 << 16) == draw(state).0 >> 16).then_some(place)
}

#[cfg(all(test, glibc_x86_64))]
mod tests {
    use super::*;

    #[test]
    fn selects_begin_where_they_are_told_to() {
        let runtime = tokio::runtime::Builder::new_current_thread().build().unwrap();
        runtime.block_on(async {
            for last in [false, true, false] {
                pin(last);
                let first = tokio::select! { _ = std::future::ready(()) => true, _ = std::future::ready(()) => false };
                assert_eq!(first, !last);
            }
        });
    }
}
