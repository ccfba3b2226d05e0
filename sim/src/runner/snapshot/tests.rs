use std::rc::Rc;

use overtake_platform::environment::Perturbation;
use overtake_platform::sandbox::*;

use super::*;
use crate::names::{OwnerId, session_number};

/// Runs the code in a sandbox, and takes a snapshot of its result.
fn image_of<T>(known: &Known, code: impl Fn() -> T) -> Option<Image> {
    let run = || {
        let kept = call(|| Box::new(code())).unwrap_or_else(|_| panic!("the code panics"));
        let root = std::ptr::from_ref(&*kept) as usize;
        outside(|| image([(0, root)].into_iter(), known))
    };
    Sandbox::acquire().run(Perturbation::None, run, drop).0
}

fn plain<T>(code: impl Fn() -> T) -> Image {
    image_of(&Known::default(), code).expect("the memory is known")
}

#[test]
fn equal_heaps_have_equal_snapshots() {
    let list = |gone: u64, end: u64| {
        drop(vec![gone; 3]);
        (1..end).map(Box::new).collect::<Vec<_>>()
    };
    assert_eq!(plain(|| list(7, 4)), plain(|| list(8, 4)));
    assert_ne!(plain(|| list(7, 4)), plain(|| list(7, 5)));
}

#[test]
fn aliasing_differs_from_equality() {
    let shared = plain(|| {
        let one = Rc::new(5u64);
        [one.clone(), one]
    });
    let equal = plain(|| [Rc::new(5u64), Rc::new(5u64)]);
    assert_ne!(shared, equal);
}

/// A stale pointer still looks like a pointer after a small value overwrites part of it.
#[test]
fn partly_overwritten_pointers_count_in_full() {
    let gone: [fn() -> usize; 2] = [
        || std::ptr::from_ref(&*Box::new(0u64)) as usize,
        || simulator(|| std::ptr::from_ref(Box::leak(Box::new(0u64))) as usize),
    ];
    for gone in gone {
        let image = |value: usize| plain(move || gone() & !0xFF | value);
        assert_ne!(image(1), image(2));
        assert_eq!(image(1), image(1));
    }
}

/// Stale bytes would end up in the model's padding and make equal states differ.
#[test]
#[cfg(all(target_arch = "x86_64", unix, not(miri)))]
fn simulator_stack_frames_are_cleared() {
    use std::hint::black_box;
    use std::mem::MaybeUninit;
    let image = |left: u64, is_cleared: bool| {
        plain(move || {
            let code = || _ = black_box([left; 500]);
            if is_cleared {
                wiped(code)
            } else {
                code()
            }
            let mut unwritten = MaybeUninit::<[u64; 400]>::uninit();
            black_box(&mut unwritten);
            unwritten
        })
    };
    assert_eq!(image(0xAB, true), image(0xCD, true));
    assert_ne!(image(0xAB, false), image(0xCD, false), "the test looks at the right place");
}

#[test]
fn tracing_terminates_on_cycles() {
    struct Ring(std::cell::RefCell<Option<Rc<Ring>>>);
    let image = plain(|| {
        let ring = Rc::new(Ring(std::cell::RefCell::default()));
        // The guard below breaks the cycle, so that nothing leaks.
        ring.0.replace(Some(ring.clone()));
        struct Opens(Rc<Ring>);
        impl Drop for Opens {
            fn drop(&mut self) {
                self.0.0.take();
            }
        }
        Opens(ring)
    });
    assert!(image.words.len() < 20, "{image:?}");
}

#[test]
fn ids_are_recorded_separately() {
    let known = |seq: i32| Known { seq: vec![(seq, true)], zxid: vec![], owners: vec![(3, true)] };
    let memory = |seq: i32, session: OwnerId| {
        let text = format!("/lock/n-{seq:010}");
        image_of(&known(seq), move || (text.clone(), i64::from(seq), session_number(session))).expect("known")
    };
    let (one, two) = (memory(FIRST_SEQ + 1, 48), memory(FIRST_SEQ + 500, 49));
    assert_eq!(one.words, two.words);
    let values = |image: &Image| image.names.iter().map(|name| name.1).collect::<Vec<_>>();
    assert!(values(&one).contains(&Value::OwnerId(48)) && values(&two).contains(&Value::OwnerId(49)));
    assert_eq!(values(&one).iter().filter(|name| **name == Value::Seq(FIRST_SEQ + 1)).count(), 2);
}

#[test]
fn arena_overflow_gives_no_snapshot() {
    assert_eq!(image_of(&Known::default(), || vec![1u8; 64 << 20]), None);
}

#[test]
fn allocations_can_outlive_their_run() {
    let kept = Sandbox::acquire().run(Perturbation::None, || call(|| vec![1u64, 2, 3]).expect("no panic"), drop).0;
    let other = Sandbox::acquire().run(Perturbation::None, || call(|| vec![4u64, 5, 6]).expect("no panic"), drop).0;
    assert_eq!((kept, other), (vec![1, 2, 3], vec![4, 5, 6]));
}

/// Otherwise the next call would see the deep call's stale frames.
#[test]
#[cfg(all(target_arch = "x86_64", unix, not(miri)))]
fn run_past_the_high_water_mark_is_repeated() {
    let (sandbox, times) = (Sandbox::acquire(), std::cell::Cell::new(0));
    let goes_deep = || std::hint::black_box([7u8; 40 << 10]).iter().map(|&byte| u64::from(byte)).sum::<u64>();
    let run = |code: &dyn Fn() -> u64| {
        times.set(0);
        let counted = || {
            times.set(times.get() + 1);
            call(code).expect("no panic")
        };
        sandbox.run(Perturbation::None, counted, drop);
        times.get()
    };
    assert_eq!([run(&|| 1), run(&|| 1)].last(), Some(&1));
    sandbox.run_uninspected(Perturbation::None, goes_deep);
    assert_eq!(run(&|| 1), 1, "what an uninspected run leaves is cleared first");
    assert_eq!((run(&goes_deep), run(&goes_deep)), (2, 1));
}
