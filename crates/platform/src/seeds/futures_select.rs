//! Controls the branch order of `futures::select!` by seeding its thread-local xorshift* generator.
#![allow(unsafe_code, reason = "futures has no API for seeding its generator")]

use std::cell::Cell;
use std::sync::OnceLock;

use futures_util::{FutureExt, select};

use super::thread_locals::ThreadLocals;
use crate::environment::{Perturbation, perturbation};

/// The number of outcomes of the first two draws, for two or three branches. Order 0 is the source order.
pub const ORDERS: u8 = 12;

internal_static! {
    /// The offset of the generator's state. If it is `None`, clients that depend on the order are reported as random.
    static OFFSET: OnceLock<Option<usize>> = OnceLock::new();
}

thread_local! {
    /// The last state that was set, and whether the generator was used since the run started.
    static PINNED: Cell<(u64, bool)> = const { Cell::new((0, false)) };
    /// The last order and variant that were asked for, with their state. Each poll of a run asks for the same.
    static LAST: Cell<Option<((u8, u16), u64)>> = const { Cell::new(None) };
}

/// Makes this thread's next `select!`s take the chosen order or, without a choice, that of the run's perturbation.
#[inline]
pub fn pin_order(chosen: Option<u8>) {
    match perturbation() {
        Perturbation::None | Perturbation::HashKeys(_) => pin(chosen.unwrap_or(0), 0),
        Perturbation::All { variant, .. } | Perturbation::SelectOrder(variant) => {
            // Variant 0 swaps every pair of branches.
            let perturbed = || 1 + ((variant * 5 + 9) % (u16::from(ORDERS) - 1)) as u8;
            pin(chosen.unwrap_or_else(perturbed), 1 + variant);
        }
    }
}

/// Sets the order of this thread's next `select!`s. Draws after the first two depend on `variant`.
#[inline]
fn pin(order: u8, variant: u16) {
    if PINNED.get().0 == 0 {
        // The first draw initialises the thread's generator. Draws between runs are not the client's.
        draw_one();
    }
    let known = LAST.get().filter(|(asked, _)| *asked == (order, variant));
    let state = known.map_or_else(|| state_for(order, variant), |(_, state)| state);
    LAST.set(Some(((order, variant), state)));
    set(state);
}

fn set(state: u64) {
    let Some(place) = *OFFSET.get_or_init(find) else { return };
    // SAFETY: `find` verified this offset. The state is thread-local and is not borrowed now.
    let was = unsafe { ThreadLocals::set(place, halves(state)) };
    let (pinned, has_drawn) = PINNED.get();
    PINNED.set((state, has_drawn || pinned != 0 && was != halves(pinned)));
}

/// Resets the record of use at the start of a run.
pub(crate) fn begin() {
    PINNED.set((0, false));
}

/// Whether this thread's last run executed an unbiased `select!`.
pub(crate) fn was_used() -> bool {
    let (pinned, _) = PINNED.get();
    if pinned != 0 {
        set(pinned);
    }
    PINNED.get().1
}

/// Whether the generator was found, so that the order can be chosen.
pub fn can_pin() -> bool {
    OFFSET.get().is_some_and(Option::is_some)
}

fn halves(word: u64) -> [u32; 2] {
    [word as u32, (word >> 32) as u32]
}

/// Selects between two ready branches, and returns whether the first one won.
fn draw_one() -> bool {
    let (mut one, mut two) = (std::future::ready(()).fuse(), std::future::ready(()).fuse());
    let either = async {
        select! { () = one => true, () = two => false }
    };
    either.now_or_never().expect("both are ready")
}

/// The generator's next state.
#[inline]
fn next(mut state: u64) -> u64 {
    state ^= state >> 12;
    state ^= state << 25;
    state ^ state >> 27
}

#[inline]
fn drawn(state: u64) -> u64 {
    state.wrapping_mul(0x2545_F491_4F6C_DD1D)
}

/// Searches for a state that yields the order under the macro's Fisher-Yates shuffle.
#[inline]
fn state_for(order: u8, variant: u16) -> u64 {
    let follows = |state: &u64| {
        let one = next(*state);
        drawn(one) % 6 == 5 - u64::from(order / 2) && drawn(next(one)) % 2 == 1 - u64::from(order % 2)
    };
    let states = (1u64..).map(|seed| seed.wrapping_mul(0x9E37_79B9_7F4A_7C15));
    states.into_iter().filter(follows).nth(variant.into()).expect("one in twelve does")
}

fn find() -> Option<usize> {
    let before = ThreadLocals::snapshot()?;
    draw_one();
    let after = ThreadLocals::snapshot()?;
    let word = |words: &[u32], at: usize| u64::from(words[at]) | u64::from(words[at + 1]) << 32;
    let is_drawn = |at: &usize| {
        let was = word(&before.words, *at);
        was != 0 && next(was) == word(&after.words, *at)
    };
    let place = before.offset((0..before.words.len() - 1).find(is_drawn)?);
    // Verify that the candidate controls the order.
    let does = |order: u8, is_first: bool| {
        // SAFETY: this word has just advanced exactly as the generator's state does.
        unsafe { ThreadLocals::set(place, halves(state_for(order, 0))) };
        draw_one() == is_first
    };
    (does(0, true) && does(2, false) && does(0, true)).then_some(place)
}

#[cfg(all(test, glibc_x86_64))]
mod tests {
    use super::*;

    /// The order in which `N` pending branches are polled.
    fn poll_order<const N: usize>() -> Vec<usize> {
        let polls = std::cell::RefCell::new(Vec::new());
        let branch = |at: usize| {
            let polls = &polls;
            std::future::poll_fn(move |_| {
                polls.borrow_mut().push(at);
                std::task::Poll::<()>::Pending
            })
            .fuse()
        };
        let (mut one, mut two, mut three) = (branch(0), branch(1), branch(2));
        let waits = async {
            match N {
                2 => select! { () = one => (), () = two => () },
                _ => select! { () = one => (), () = two => (), () = three => () },
            }
        };
        assert!(waits.now_or_never().is_none());
        polls.take()
    }

    #[test]
    fn every_branch_order_can_be_pinned() {
        let each = |orders: &dyn Fn() -> Vec<usize>| -> Vec<Vec<usize>> {
            let all = (0..ORDERS).map(|order| {
                pin(order, 0);
                orders()
            });
            all.collect()
        };
        let three = each(&poll_order::<3>);
        assert_eq!(three[0], [0, 1, 2], "as they stand");
        assert_eq!(three, each(&poll_order::<3>), "each time the same");
        assert_eq!(three.iter().collect::<std::collections::BTreeSet<_>>().len(), 6);
        let two = each(&|| [poll_order::<2>(), poll_order::<2>()].concat());
        assert_eq!(two.iter().collect::<std::collections::BTreeSet<_>>().len(), 4);
    }
}
