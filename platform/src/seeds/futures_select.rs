//! In which order a `select!` of futures looks at its branches: a draw from a generator that each thread has.
#![allow(unsafe_code, reason = "futures does not say where it keeps the generator")]

use std::cell::Cell;
use std::sync::OnceLock;

use futures_util::{FutureExt, select};

use super::thread_locals::ThreadLocals;
use crate::environment::{Perturbation, perturbation};

/// What the first two draws can come to, as far as two or three branches go; the first order is that in which they stand.
pub const ORDERS: u8 = 12;

internal_static! {
    /// Where the generator's word lies; `None` where it was not found. Then programs for which it matters are told to be random.
    static OFFSET: OnceLock<Option<usize>> = OnceLock::new();
}

thread_local! {
    /// What the generator was set to last, and whether anybody has drawn since the run began.
    static PINNED: Cell<(u64, bool)> = const { Cell::new((0, false)) };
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

/// From here on the `select!`s of this thread take that order. What more than two draws decide is different in each `way`.
#[inline]
fn pin(order: u8, way: u16) {
    if PINNED.get().0 == 0 {
        // The first draw of a thread makes its generator; and whoever drew since the last run was no program.
        draw_one();
    }
    set(state_for(order, way));
}

fn set(state: u64) {
    let Some(place) = *OFFSET.get_or_init(find) else { return };
    // SAFETY: the place of the generator's word, which only this thread uses, and not now.
    let was = unsafe { ThreadLocals::set(place, halves(state)) };
    let (pinned, has_drawn) = PINNED.get();
    PINNED.set((state, has_drawn || pinned != 0 && was != halves(pinned)));
}

/// A run begins.
pub(crate) fn begin() {
    PINNED.set((0, false));
}

/// Whether the last run of this thread has come to a `select!`, which may begin with any branch.
pub(crate) fn was_used() -> bool {
    let (pinned, _) = PINNED.get();
    if pinned != 0 {
        set(pinned);
    }
    PINNED.get().1
}

/// Whether orders can be chosen here.
pub fn can_pin() -> bool {
    OFFSET.get().is_some_and(Option::is_some)
}

fn halves(word: u64) -> [u32; 2] {
    [word as u32, (word >> 32) as u32]
}

/// Whether the first of two branches that are ready is taken.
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

/// Branches are shuffled from the last one on, each with one of those before it or itself.
#[inline]
fn state_for(order: u8, way: u16) -> u64 {
    let follows = |state: &u64| {
        let one = next(*state);
        drawn(one) % 6 == 5 - u64::from(order / 2) && drawn(next(one)) % 2 == 1 - u64::from(order % 2)
    };
    let states = (1u64..).map(|seed| seed.wrapping_mul(0x9E37_79B9_7F4A_7C15));
    states.into_iter().filter(follows).nth(way.into()).expect("one in twelve does")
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
    // It must do what is expected of it.
    let does = |order: u8, is_first: bool| {
        // SAFETY: a word that has just changed as the generator's does.
        unsafe { ThreadLocals::set(place, halves(state_for(order, 0))) };
        draw_one() == is_first
    };
    (does(0, true) && does(2, false) && does(0, true)).then_some(place)
}

#[cfg(all(test, glibc_x86_64))]
mod tests {
    use super::*;

    /// In which order the branches are looked at, which are not ready.
    fn looked_at<const N: usize>() -> Vec<usize> {
        let looks = std::cell::RefCell::new(Vec::new());
        let branch = |at: usize| {
            let looks = &looks;
            std::future::poll_fn(move |_| {
                looks.borrow_mut().push(at);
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
        looks.take()
    }

    #[test]
    fn the_search_can_choose_every_order_of_three_and_of_two_twice() {
        let each = |orders: &dyn Fn() -> Vec<usize>| -> Vec<Vec<usize>> {
            let all = (0..ORDERS).map(|order| {
                pin(order, 0);
                orders()
            });
            all.collect()
        };
        let three = each(&looked_at::<3>);
        assert_eq!(three[0], [0, 1, 2], "as they stand");
        assert_eq!(three, each(&looked_at::<3>), "each time the same");
        assert_eq!(three.iter().collect::<std::collections::BTreeSet<_>>().len(), 6);
        let two = each(&|| [looked_at::<2>(), looked_at::<2>()].concat());
        assert_eq!(two.iter().collect::<std::collections::BTreeSet<_>>().len(), 4);
    }
}
