//! Controls the first branch of `tokio::select!` by seeding its thread-local xorshift generator, which every runtime
//! reseeds.
#![allow(unsafe_code, reason = "tokio has no stable API for seeding its generator")]

use std::ops::RangeInclusive;
use std::sync::OnceLock;

use super::thread_locals::ThreadLocals;
use tokio::macros::support::thread_rng_n;

internal_static! {
    /// The offset of the generator's state. If it is `None`, clients that depend on the order are reported as random.
    static OFFSET: OnceLock<Option<usize>> = OnceLock::new();
}

/// The branch with which a `select!` starts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Branch {
    /// The first.
    First,
    /// The second of three or four.
    Middle,
    /// The last of up to six.
    Last,
    /// One in the second half.
    Late,
}

/// Makes the next `select!`s start with that branch. Call this inside a runtime.
pub fn pin(branch: Branch) {
    const SIXTH: u32 = u32::MAX / 6;
    internal_static! {
        static STATES: [OnceLock<[u32; 2]>; 3] = [const { OnceLock::new() }; 3];
    }
    if let Some(place) = *OFFSET.get_or_init(find) {
        let state = match branch {
            Branch::First => [0, 0],
            Branch::Middle => *STATES[0].get_or_init(|| state_with(7, 2 * SIXTH + 2..=3 * SIXTH)),
            Branch::Last => *STATES[1].get_or_init(|| state_with(7, 5 * SIXTH + 5..=u32::MAX)),
            Branch::Late => *STATES[2].get_or_init(|| state_with(12, u32::MAX / 2 + 1..=u32::MAX)),
        };
        // SAFETY: `find` verified this offset. The state is thread-local and is not borrowed now.
        unsafe { ThreadLocals::set(place, state) };
    }
}

/// The generator's next output and state.
fn draw([one, two]: [u32; 2]) -> (u32, [u32; 2]) {
    let mixed = one ^ one << 17;
    let next = mixed ^ two ^ mixed >> 7 ^ two >> 16;
    (two.wrapping_add(next), [two, next])
}

/// A state whose next `count` outputs are in the range.
fn state_with(count: usize, range: RangeInclusive<u32>) -> [u32; 2] {
    let fits = |one: &u32| {
        let mut state = [*one, !one];
        (0..count).all(|_| {
            let drawn;
            (drawn, state) = draw(state);
            range.contains(&drawn)
        })
    };
    (1..u32::MAX).find(fits).map_or([1, 2], |one| [one, !one])
}

fn find() -> Option<usize> {
    // The first draw initialises the generator.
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
    // Verify that the candidate controls the output.
    let state = [0x1234_5678, 0x9ABC_DEF0];
    // SAFETY: these two words have just advanced exactly as the generator's state does.
    unsafe { ThreadLocals::set(place, state) };
    (thread_rng_n(1 << 16) == draw(state).0 >> 16).then_some(place)
}

#[cfg(all(test, glibc_x86_64))]
mod tests {
    use super::*;

    #[test]
    fn select_starts_with_the_pinned_branch() {
        let runtime = tokio::runtime::Builder::new_current_thread().build().unwrap();
        runtime.block_on(async {
            for (branch, expected) in [(Branch::First, 0), (Branch::Last, 2), (Branch::Middle, 1), (Branch::First, 0)] {
                pin(branch);
                let ready = || std::future::ready(());
                let taken = tokio::select! { () = ready() => 0, () = ready() => 1, () = ready() => 2 };
                assert_eq!(taken, expected);
            }
        });
    }
}
