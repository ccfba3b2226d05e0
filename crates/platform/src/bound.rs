//! Named bounds and budgets, which an experiment can halve or double at run time.
//!
//! Each crate declares its bounds with [`bounds!`](crate::bounds!), and the checker's `plan::bounds` collects the
//! tables. Outside an experiment, [`Bound::get`] returns the declared value.

use std::fmt::Debug;
use std::sync::OnceLock;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

/// Declares bounds by subject, each with its reason, and a `TABLE` of their [entries](crate::bound::Entry).
///
/// The bounds are constants of type [`Bound`](crate::bound::Bound). After the head of a struct they are its fields
/// instead, and `Default` gives their values. Names must be unique across all tables.
#[macro_export]
macro_rules! bounds {
    ($($subject:literal { $($(#[doc = $reason:literal])+ $name:ident: $type:ty = $value:expr;)+ })+) => {
        $($(
            $(#[doc = $reason])+
            pub const $name: $crate::bound::Bound<$type> = $crate::bound::Bound::new(stringify!($name), $value);
        )+)+

        $crate::bounds!(@table $($($subject, $name: $type = $value, concat!($($reason),+);)+)+);
    };
    (
        $(#[$attribute:meta])* pub struct $struct:ident;
        $($subject:literal { $($(#[doc = $reason:literal])+ $name:ident: $type:ty = $value:expr;)+ })+
    ) => {
        $(#[$attribute])*
        pub struct $struct {
            $($($(#[doc = $reason])+ pub $name: $type,)+)+
        }

        impl Default for $struct {
            fn default() -> Self {
                Self { $($($name: $crate::bound::Bound::new(stringify!($name), $value).get(),)+)+ }
            }
        }

        $crate::bounds!(@table $($($subject, $name: $type = $value, concat!($($reason),+);)+)+);
    };
    (@table $($subject:literal, $name:ident: $type:ty = $value:expr, $reason:expr;)+) => {
        /// The bounds that this module declares.
        pub const TABLE: &[$crate::bound::Entry] = &[$($crate::bound::Entry {
            subject: $subject,
            name: stringify!($name),
            value: &{
                const VALUE: $type = $value;
                VALUE
            },
            reason: $reason.trim_ascii(),
        }),+];
    };
}

/// A constant that can affect a verdict.
#[derive(Clone, Copy, Debug)]
pub struct Bound<T> {
    name: &'static str,
    declared: T,
}

impl<T: Scalable> Bound<T> {
    /// Use [`bounds!`](crate::bounds!), which also lists the bound.
    pub const fn new(name: &'static str, declared: T) -> Self {
        Self { name, declared }
    }

    /// The value for a constant expression, which no experiment varies.
    pub const fn declared(self) -> T {
        self.declared
    }

    /// The value in force. This neither locks nor allocates, so it can be called on a client's thread.
    #[inline]
    pub fn get(self) -> T {
        match EXPERIMENT.get().and_then(|slots| consult(slots, self.name)) {
            Some(factor) => self.declared.scaled(factor),
            None => self.declared,
        }
    }
}

/// A row of a table of bounds.
#[derive(Clone, Copy, Debug)]
pub struct Entry {
    /// The heading under which the bound is declared.
    pub subject: &'static str,
    /// The name of the constant or field.
    pub name: &'static str,
    /// The declared value.
    pub value: &'static dyn Debug,
    /// Its doc comment.
    pub reason: &'static str,
}

/// How an experiment varies a bound.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Factor {
    /// Rounds up, so a divisor never becomes zero.
    Half,
    /// Saturates at the largest value of the type.
    Double,
}

/// The type of a bound.
pub trait Scalable: Copy {
    /// The value times the factor.
    fn scaled(self, factor: Factor) -> Self;
}

macro_rules! scalable_integers {
    ($($type:ty),+) => {$(
        impl Scalable for $type {
            fn scaled(self, factor: Factor) -> Self {
                match factor {
                    Factor::Half => self.div_ceil(2),
                    Factor::Double => self.saturating_mul(2),
                }
            }
        }
    )+};
}

scalable_integers!(u8, u16, u32, u64, usize);

impl Scalable for Duration {
    fn scaled(self, factor: Factor) -> Self {
        match factor {
            Factor::Half => self / 2,
            Factor::Double => self.saturating_mul(2),
        }
    }
}

impl<T: Scalable, const N: usize> Scalable for [T; N] {
    fn scaled(self, factor: Factor) -> Self {
        self.map(|value| value.scaled(factor))
    }
}

struct Slot {
    name: &'static str,
    factor: Option<Factor>,
    is_consulted: AtomicBool,
}

internal_static! {
    /// Sorted by name.
    static EXPERIMENT: OnceLock<Vec<Slot>> = OnceLock::new();
}

/// From now on, applies these factors in the whole process and records which bounds are read. Only the first call has
/// an effect.
pub fn start_experiment(bounds: impl Iterator<Item = (&'static str, Option<Factor>)>) {
    EXPERIMENT.get_or_init(|| {
        let slots = bounds.map(|(name, factor)| Slot { name, factor, is_consulted: AtomicBool::new(false) });
        let mut slots: Vec<Slot> = slots.collect();
        slots.sort_by_key(|slot| slot.name);
        slots
    });
}

/// Whether [`start_experiment`] has been called.
pub fn has_experiment_started() -> bool {
    EXPERIMENT.get().is_some()
}

/// The names of the bounds that were read since the start of the experiment.
pub fn consulted() -> impl Iterator<Item = &'static str> {
    let slots = EXPERIMENT.get().into_iter().flatten();
    slots.filter(|slot| slot.is_consulted.load(Ordering::Relaxed)).map(|slot| slot.name)
}

#[cold]
fn consult(slots: &[Slot], name: &str) -> Option<Factor> {
    let slot = &slots[slots.binary_search_by_key(&name, |slot| slot.name).ok()?];
    slot.is_consulted.store(true, Ordering::Relaxed);
    slot.factor
}

#[cfg(test)]
mod tests {
    use super::*;

    bounds! {
        "Tests" {
            /// A reason
            /// on two lines.
            HALVED: u8 = 1;
            /// Its second element saturates.
            DOUBLED: [u8; 2] = [2, 200];
            /// It is read, but not varied.
            UNVARIED: u64 = 7;
            /// It is varied, but not read.
            UNREAD: Duration = Duration::from_secs(3);
        }
    }

    #[test]
    fn an_experiment_scales_the_chosen_bounds_and_records_reads() {
        assert_eq!((TABLE[0].name, TABLE[0].reason), ("HALVED", "A reason on two lines."));
        assert_eq!(DOUBLED.get(), [2, 200]);
        let factors = [Some(Factor::Half), Some(Factor::Double), None, Some(Factor::Half)];
        start_experiment(TABLE.iter().map(|entry| entry.name).zip(factors));
        assert_eq!((HALVED.get(), DOUBLED.get(), UNVARIED.get()), (1, [4, 255], 7));
        assert_eq!(UNREAD.declared(), Duration::from_secs(3));
        assert_eq!(consulted().collect::<Vec<_>>(), ["DOUBLED", "HALVED", "UNVARIED"]);
    }
}
