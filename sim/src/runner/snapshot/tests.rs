use std::rc::Rc;

use overtake_platform::environment::Perturbation;
use overtake_platform::sandbox::*;

use super::*;
use crate::names::{OwnerId, session_number};

/// The image of what the code answers, as the memory of a run.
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
fn equal_values_at_equal_places_have_equal_images() {
    let list = |gone: u64, most: u64| {
        drop(vec![gone; 3]);
        (1..most).map(Box::new).collect::<Vec<_>>()
    };
    assert_eq!(plain(|| list(7, 4)), plain(|| list(8, 4)));
    assert_ne!(plain(|| list(7, 4)), plain(|| list(7, 5)));
}

#[test]
fn what_is_shared_is_told_from_what_is_equal() {
    let shared = plain(|| {
        let one = Rc::new(5u64);
        [one.clone(), one]
    });
    let equal = plain(|| [Rc::new(5u64), Rc::new(5u64)]);
    assert_ne!(shared, equal);
}

/// A small value may have taken some bytes of an old pointer, and the rest still looks like one.
#[test]
fn what_stands_in_the_rest_of_a_pointer_counts() {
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

/// It would stand in the padding of whatever the program makes there next, and tell equal states apart.
#[test]
#[cfg(all(target_arch = "x86_64", unix, not(miri)))]
fn what_the_simulator_has_used_of_the_stack_is_cleared() {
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
fn rings_end() {
    struct Ring(std::cell::RefCell<Option<Rc<Ring>>>);
    let image = plain(|| {
        let ring = Rc::new(Ring(std::cell::RefCell::default()));
        // Let go below, so that nothing is left behind.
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
fn names_are_kept_apart_from_what_they_stand_in() {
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
fn what_does_not_fit_is_not_taken_for_known() {
    assert_eq!(image_of(&Known::default(), || vec![1u8; 64 << 20]), None);
}

#[test]
fn a_run_may_leave_something_behind() {
    let kept = Sandbox::acquire().run(Perturbation::None, || call(|| vec![1u64, 2, 3]).expect("no panic"), drop).0;
    let other = Sandbox::acquire().run(Perturbation::None, || call(|| vec![4u64, 5, 6]).expect("no panic"), drop).0;
    assert_eq!((kept, other), (vec![1, 2, 3], vec![4, 5, 6]));
}

/// What the deep call leaves over would be found by the next one.
#[test]
#[cfg(all(target_arch = "x86_64", unix, not(miri)))]
fn a_run_that_goes_deeper_than_others_runs_again() {
    let (room, times) = (Sandbox::acquire(), std::cell::Cell::new(0));
    let goes_deep = || std::hint::black_box([7u8; 40 << 10]).iter().map(|&byte| u64::from(byte)).sum::<u64>();
    let run = |code: &dyn Fn() -> u64| {
        times.set(0);
        let counted = || {
            times.set(times.get() + 1);
            call(code).expect("no panic")
        };
        room.run(Perturbation::None, counted, drop);
        times.get()
    };
    assert_eq!([run(&|| 1), run(&|| 1)].last(), Some(&1));
    assert_eq!((run(&goes_deep), run(&goes_deep)), (2, 1));
}
