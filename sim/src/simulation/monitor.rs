//! Evaluates the properties during simulated runs.

use crate::world::{Engine, World};
use rustc_hash::FxHashMap;

use crate::property::{Kind, Property};
use crate::search::space::MOST_PROPERTIES;
use crate::search::space::PropertyId;
use crate::search::table::fingerprint;

/// Most states that a monitor remembers; then it starts afresh.
const MOST_KNOWN: usize = 1 << 21;

/// Checks the properties in each state of one thread's runs.
///
/// A property depends only on the state, so its result is cached by the state's 64-bit fingerprint. Two states with the
/// same fingerprint would share a result. For n states, the probability of that is about n²/2⁶⁵.
#[derive(Debug)]
pub struct Monitor<'w> {
    world: &'w World,
    properties: &'w [Property],
    /// For each property the bits of its marks, and how many clients must carry one of them.
    guards: Vec<Option<(u32, usize)>>,
    /// For each state one bit a property: violated, reached or met there.
    known: FxHashMap<u64, u64>,
    /// Bits of the properties that a state may violate, of the `sometimes` and of the `eventually` properties.
    states: u64,
    sometimes: u64,
    eventually: u64,
    reached: u64,
    /// Bits of the `eventually` properties whose goal the run has not met so far.
    #[doc(hidden)]
    pub missed: u64,
}

impl<'w> Monitor<'w> {
    /// Creates a monitor for the runs of this engine.
    ///
    /// # Panics
    /// If there are more than 64 properties.
    pub fn new(engine: &mut Engine<'w>, properties: &'w [Property]) -> Self {
        assert!(properties.len() <= MOST_PROPERTIES, "more properties than a word has bits");
        let guards = properties.iter().map(|p| {
            let guard = p.guard.as_ref()?;
            Some((guard.marks.iter().map(|mark| engine.mark_bit(mark)).fold(0, |a, b| a | b), guard.at_least))
        });
        let guards = guards.collect();
        let bits = |wanted: fn(&Kind) -> bool| {
            let those = properties.iter().enumerate().filter(|(_, p)| wanted(&p.kind));
            those.fold(0u64, |bits, (id, _)| bits | 1 << id)
        };
        Self {
            world: engine.world(),
            properties,
            guards,
            known: FxHashMap::default(),
            states: bits(|kind| matches!(kind, Kind::Always(_) | Kind::AtRest(_))),
            sometimes: bits(|kind| matches!(kind, Kind::Sometimes(_))),
            eventually: bits(|kind| matches!(kind, Kind::Eventually(_))),
            reached: 0,
            missed: 0,
        }
    }

    /// A run begins.
    #[doc(hidden)]
    pub fn begin(&mut self) {
        self.missed = self.eventually;
    }

    /// The `sometimes` properties that any run has reached, as a bit set of their indices.
    pub fn reached(&self) -> u64 {
        self.reached
    }

    /// Looks at a state. The step that led to it sent `notified` watch events, and it is at rest when nothing but faults can
    /// happen. Answers the violated property; of several, the first.
    #[doc(hidden)]
    pub fn look(&mut self, engine: &mut Engine<'w>, state: &[u32], notified: u8, at_rest: bool) -> Option<PropertyId> {
        let print = fingerprint(state);
        let bits = match self.known.get(&print) {
            Some(&bits) => bits,
            None => self.look_at_new(engine, state, print, at_rest),
        };
        self.missed &= !bits;
        let mut violated = bits & self.states;
        if at_rest {
            violated |= self.missed;
        }
        if notified > 0 {
            for (id, property) in self.properties.iter().enumerate() {
                if matches!(property.kind, Kind::AtMostNotified(most) if usize::from(notified) > most) {
                    violated |= 1 << id;
                }
            }
        }
        (violated != 0).then(|| violated.trailing_zeros() as PropertyId)
    }

    #[cold]
    fn look_at_new(&mut self, engine: &mut Engine<'w>, state: &[u32], print: u64, at_rest: bool) -> u64 {
        let view = self.world.view(state);
        let mut bits = 0u64;
        for (id, property) in self.properties.iter().enumerate() {
            if let Some((marks, at_least)) = self.guards[id]
                && engine.marked(state, marks) < at_least
            {
                continue;
            }
            let holds = match &property.kind {
                Kind::Always(check) => check(&view).is_err(),
                Kind::AtRest(check) => at_rest && check(&view).is_err(),
                Kind::Sometimes(check) | Kind::Eventually(check) => check(&view),
                Kind::AtMostNotified(_) => false,
            };
            bits |= u64::from(holds) << id;
        }
        if self.known.len() == MOST_KNOWN {
            self.known.clear();
        }
        self.known.insert(print, bits);
        self.reached |= bits & self.sometimes;
        bits
    }
}
