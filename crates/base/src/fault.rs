//! Kinds of fault, and budgets that are packed into four bits per kind.
//!
//! A new [`Fault`] needs a row in the table below, a step in `world/engine` that injects it, and, in the checker's
//! `scenario` module, a builder method and a diagnostic for scenarios in which it cannot occur.

use std::fmt::Debug;
use std::ops::SubAssign;

use overtake_platform::Refusal;

/// Defines `Fault`, and `Budget` with one field per kind.
macro_rules! faults {
    ($($kind:ident $field:ident $name:literal $one:literal $about:literal;)*) => {
        /// A kind of fault.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
        pub enum Fault {
            $(#[doc = $about] $kind,)*
        }

        /// How many faults of each kind may still be injected, each at most [`Budget::MOST`].
        #[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
        pub struct Budget {
            $(#[doc = $about] pub $field: u8,)*
        }

        impl Fault {
            /// All kinds, in packing order.
            pub const ALL: [Self; [$(Self::$kind),*].len()] = [$(Self::$kind),*];
            /// The names used in traces and options, in the same order.
            pub const NAMES: [&str; Self::ALL.len()] = [$($name),*];

            /// The singular name, for messages.
            pub fn singular(self) -> &'static str {
                match self { $(Self::$kind => $one),* }
            }

            /// A one-line description.
            pub fn about(self) -> &'static str {
                match self { $(Self::$kind => $about),* }
            }
        }

        impl Budget {
            /// No faults.
            pub const NONE: Self = Self { $($field: 0),* };

            #[inline]
            fn field(&mut self, fault: Fault) -> &mut u8 {
                match fault { $(Fault::$kind => &mut self.$field),* }
            }
        }
    };
}

faults! {
    Expiry      expiries      "expiries"      "expiry"       "ZooKeeper sessions that expire while their client is running";
    Disconnect  disconnects   "disconnects"   "disconnect"   "Broken ZooKeeper connections";
    Crash       crashes       "crashes"       "crash"        "Client crashes";
    Restart     restarts      "restarts"      "restart"      "Restarts of crashed clients, each with a new session";
    Interrupt   interrupts    "interrupts"    "interrupt"    "Calls that are interrupted while they wait";
    Sweep       sweeps        "sweeps"        "sweep"        "Empty container nodes that ZooKeeper deletes";
    Election    elections     "elections"     "election"     "ZooKeeper leader elections, or restarts of a single server";
    Resync      resyncs       "resyncs"       "resync"       "ZooKeeper followers that drop out and resynchronise";
    KeyExpiry   key_expiries  "key-expiries"  "key-expiry"   "Keys that expire at any moment before their TTL ends";
    Eviction    evictions     "evictions"     "eviction"     "Keys that memcached or a hash table evicts";
    Timeout     timeouts      "timeouts"      "timeout"      "Store calls that time out: the request is lost or delayed, or the reply is lost";
    Duplicate   duplicates    "duplicates"    "duplicate"    "Store requests that are delivered twice";
    NodeLoss    node_losses   "node-losses"   "node-loss"    "Failures of a memcached or hash table node, or of a Redis or MongoDB primary";
    NodeReturn  node_returns  "node-returns"  "node-return"  "Failed nodes that rejoin with their old data";
    NodeRestart node_restarts "node-restarts" "node-restart" "Restarts of a memcached or hash table node, which lose its data";
    Redelivery  redeliveries  "redeliveries"  "redelivery"   "Queue messages that are redelivered while their consumer is still working";
}

/// The number of kinds packed into the first word of a state. The rest are in a word of the services.
const INLINE_KINDS: u32 = u32::BITS / 4;
const _: () = assert!(Fault::ALL.len() <= (INLINE_KINDS + u64::BITS / 4) as usize, "the words of a budget are full");

impl Fault {
    /// The plural name, as used in traces and options.
    pub fn name(self) -> &'static str {
        Self::NAMES[self as usize]
    }

    /// The bit offset of this kind's counter in its word.
    #[inline]
    const fn shift(self) -> u32 {
        let place = self as u32;
        4 * if place < INLINE_KINDS { place } else { place - INLINE_KINDS }
    }

    /// The bit mask of this kind's counter in its word.
    #[doc(hidden)]
    pub const fn mask(self) -> u32 {
        15 << self.shift()
    }

    /// The remaining count, given the word that holds this kind.
    #[inline]
    #[doc(hidden)]
    pub fn left(self, word: impl Into<u64>) -> u8 {
        (word.into() >> self.shift() & 15) as u8
    }

    /// The remaining count, given both words of a packed budget.
    #[inline]
    #[doc(hidden)]
    pub fn left_in(self, words: (u32, u64)) -> u8 {
        if (self as u32) < INLINE_KINDS { self.left(words.0) } else { self.left(words.1) }
    }

    /// The kind that was injected between two packed budgets.
    #[doc(hidden)]
    pub fn spent(before: (u32, u64), after: (u32, u64)) -> Option<Self> {
        Self::ALL.into_iter().find(|fault| fault.left_in(before) != fault.left_in(after))
    }

    /// Decrements this kind's counter in the word that holds it.
    #[inline]
    #[doc(hidden)]
    pub fn spend<W: SubAssign + Copy + Into<u64> + TryFrom<u64, Error: Debug>>(self, word: &mut W) {
        assert!(self.left(*word) > 0, "no {} left", self.name());
        *word -= W::try_from(1 << self.shift()).expect("the word that the kind is in");
    }
}

impl Budget {
    /// The maximum number of faults of one kind.
    #[doc(alias = "MAX")]
    pub const MOST: u8 = 15;

    /// Number of faults of the kind.
    #[inline]
    pub fn get(&self, fault: Fault) -> u8 {
        let mut copy = *self;
        *copy.field(fault)
    }

    /// Returns the budget with the count of one kind replaced.
    #[inline]
    pub fn with(mut self, fault: Fault, n: u8) -> Self {
        *self.field(fault) = n;
        self
    }

    /// Iterates over the kinds and their counts.
    pub fn iter(self) -> impl Iterator<Item = (Fault, u8)> {
        Fault::ALL.into_iter().map(move |fault| (fault, self.get(fault)))
    }

    /// Packs the budget into the first word of a state and a word of its services.
    ///
    /// # Panics
    /// If a count exceeds [`Budget::MOST`].
    pub fn pack(self) -> (u32, u64) {
        let mut words = (0, 0);
        for (fault, n) in self.iter() {
            if n > Self::MOST {
                let evidence =
                    format!("{n} {} are allowed, but a fault budget is at most {}", fault.name(), Self::MOST);
                Refusal::invalid_scenario(evidence, "allow fewer").raise();
            }
            let part = u64::from(n) << fault.shift();
            if (fault as u32) < INLINE_KINDS { words.0 |= part as u32 } else { words.1 |= part }
        }
        words
    }

    /// The inverse of [`pack`](Self::pack).
    #[inline]
    pub fn unpack(words: (u32, u64)) -> Self {
        Fault::ALL.into_iter().fold(Self::default(), |budget, fault| budget.with(fault, fault.left_in(words)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn packed_counters_do_not_overlap() {
        for fault in Fault::ALL {
            let one = Budget::NONE.with(fault, Budget::MOST);
            assert_eq!(Budget::unpack(one.pack()), one);
            assert_eq!(Fault::spent(one.pack(), Budget::NONE.with(fault, 14).pack()), Some(fault));
        }
    }
}
