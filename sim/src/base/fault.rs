//! The faults that may still happen.
//!
//! A kind of fault is a row of [the table](Fault) below. What else it needs: a step that spends it (`engine/`), a reason where it can never
//! strike and a method of scenarios (`scenario/faults.rs` of the checker).

use std::fmt::Debug;
use std::ops::SubAssign;

use overtake_platform::Refusal;

/// Makes the kinds of faults, and a budget with a number for each.
macro_rules! faults {
    ($($kind:ident $field:ident $name:literal $one:literal $about:literal;)*) => {
        /// A kind of fault.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
        pub enum Fault {
            $(#[doc = $about] $kind,)*
        }

        /// How many faults of each kind may still happen, each at most [`Budget::MOST`].
        #[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
        pub struct Budget {
            $(#[doc = $about] pub $field: u8,)*
        }

        impl Fault {
            /// All kinds, in the order of their places in a state.
            pub const ALL: [Self; [$(Self::$kind),*].len()] = [$(Self::$kind),*];
            /// As traces and options name the kinds, in the same order.
            pub const NAMES: [&str; Self::ALL.len()] = [$($name),*];

            /// One of it, for sentences.
            pub fn singular(self) -> &'static str {
                match self { $(Self::$kind => $one),* }
            }

            /// What happens.
            pub fn about(self) -> &'static str {
                match self { $(Self::$kind => $about),* }
            }
        }

        impl Budget {
            /// No faults.
            pub const NONE: Self = Self { $($field: 0),* };

            fn field(&mut self, fault: Fault) -> &mut u8 {
                match fault { $(Fault::$kind => &mut self.$field),* }
            }
        }
    };
}

faults! {
    Expiry      expiries      "expiries"      "expiry"       "Sessions of living clients that may expire";
    Disconnect  disconnects   "disconnects"   "disconnect"   "Connections that may break";
    Crash       crashes       "crashes"       "crash"        "Processes that may die";
    Restart     restarts      "restarts"      "restart"      "Dead processes that may start again, with a new session";
    Interrupt   interrupts    "interrupts"    "interrupt"    "Calls that may be interrupted";
    Sweep       sweeps        "sweeps"        "sweep"        "Empty containers that ZooKeeper may delete";
    Election    elections     "elections"     "election"     "Changes of the leader; with one server, its restarts";
    Resync      resyncs       "resyncs"       "resync"       "Followers that may fall out and synchronise again";
    KeyExpiry   key_expiries  "key-expiries"  "key-expiry"   "Keys with an expiration that may expire";
    Eviction    evictions     "evictions"     "eviction"     "Keys that may be evicted before they expire";
    Timeout     timeouts      "timeouts"      "timeout"      "Calls to a store that may get no answer: lost, late, or done and not answered";
    Duplicate   duplicates    "duplicates"    "duplicate"    "Calls to a store that may arrive twice";
    NodeLoss    node_losses   "node-losses"   "node-loss"    "Nodes of a hash table, or primaries of a document store or of Redis, that may be lost";
    NodeReturn  node_returns  "node-returns"  "node-return"  "Lost nodes that may come back with what they had";
    NodeRestart node_restarts "node-restarts" "node-restart" "Nodes of a hash table that may start again, empty";
    Redelivery  redeliveries  "redeliveries"  "redelivery"   "Messages that may be delivered again while their consumer is at work on them";
}

/// Kinds that are counted in the first word of a state, where they are at hand; the others are in a word of the services.
const AT_HAND: u32 = u32::BITS / 4;
const _: () = assert!(Fault::ALL.len() <= (AT_HAND + u64::BITS / 4) as usize, "the words of a budget are full");

impl Fault {
    /// As traces and options name it: the plural.
    pub fn name(self) -> &'static str {
        Self::NAMES[self as usize]
    }

    /// The lowest bit of its number in its word.
    #[inline]
    const fn shift(self) -> u32 {
        let place = self as u32;
        4 * if place < AT_HAND { place } else { place - AT_HAND }
    }

    /// The bits of its number in its word.
    pub(crate) const fn mask(self) -> u32 {
        15 << self.shift()
    }

    /// How many are left in the word that it is in.
    #[inline]
    pub(crate) fn left(self, word: impl Into<u64>) -> u8 {
        (word.into() >> self.shift() & 15) as u8
    }

    /// How many are left in the first word of a state and the word of its services.
    #[inline]
    pub(crate) fn left_in(self, words: (u32, u64)) -> u8 {
        if (self as u32) < AT_HAND { self.left(words.0) } else { self.left(words.1) }
    }

    /// The kind of which the second pair of packed budgets has one less than the first.
    pub(crate) fn spent(before: (u32, u64), after: (u32, u64)) -> Option<Self> {
        Self::ALL.into_iter().find(|fault| fault.left_in(before) != fault.left_in(after))
    }

    /// Takes one off the word that it is in.
    #[inline]
    pub(crate) fn spend<W: SubAssign + Copy + Into<u64> + TryFrom<u64, Error: Debug>>(self, word: &mut W) {
        debug_assert!(self.left(*word) > 0, "no {} left", self.name());
        *word -= W::try_from(1 << self.shift()).expect("the word that the kind is in");
    }
}

impl Budget {
    /// Most faults of one kind.
    pub const MOST: u8 = 15;

    /// Number of faults of the kind.
    pub fn get(&self, fault: Fault) -> u8 {
        let mut copy = *self;
        *copy.field(fault)
    }

    /// The same with another number of faults of the kind.
    pub fn with(mut self, fault: Fault, n: u8) -> Self {
        *self.field(fault) = n;
        self
    }

    /// Each kind with its number.
    pub fn iter(self) -> impl Iterator<Item = (Fault, u8)> {
        Fault::ALL.into_iter().map(move |fault| (fault, self.get(fault)))
    }

    /// As the first word of a state, and a word of its services.
    ///
    /// # Panics
    /// When a kind is above [`Budget::MOST`].
    pub fn pack(self) -> (u32, u64) {
        let mut words = (0, 0);
        for (fault, n) in self.iter() {
            if n > Self::MOST {
                let evidence =
                    format!("{n} {} are allowed, but a fault budget is at most {}", fault.name(), Self::MOST);
                Refusal::invalid_scenario(evidence, "allow fewer").raise();
            }
            let part = u64::from(n) << fault.shift();
            if (fault as u32) < AT_HAND { words.0 |= part as u32 } else { words.1 |= part }
        }
        words
    }

    /// From the first word of a state and the word of its services.
    pub fn unpack(words: (u32, u64)) -> Self {
        Fault::ALL.into_iter().fold(Self::default(), |budget, fault| budget.with(fault, fault.left_in(words)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_kind_has_bits_of_its_own() {
        for fault in Fault::ALL {
            let one = Budget::NONE.with(fault, Budget::MOST);
            assert_eq!(Budget::unpack(one.pack()), one);
            assert_eq!(Fault::spent(one.pack(), Budget::NONE.with(fault, 14).pack()), Some(fault));
        }
    }
}
