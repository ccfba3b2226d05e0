//! Facts about properties that do not fit into their struct.
//!
//! Users can build a `Property` with a struct literal, so it cannot gain a field. The facts are stored by the address
//! of its closure instead. Each entry keeps its closure alive, which prevents the address from being reused.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};

use super::{Kind, Property, Requirement};

#[derive(Clone, Copy, Default)]
struct Declared {
    requirement: Option<Requirement>,
    is_monotone: bool,
}

static DECLARED: Mutex<BTreeMap<usize, (Kind, Declared)>> = Mutex::new(BTreeMap::new());

impl Kind {
    /// The address and the reference count of the closure.
    fn closure(&self) -> Option<(usize, usize)> {
        match self {
            Self::Always(check) | Self::AtRest(check) => Some((Arc::as_ptr(check).addr(), Arc::strong_count(check))),
            Self::Sometimes(goal) | Self::Eventually(goal) => Some((Arc::as_ptr(goal).addr(), Arc::strong_count(goal))),
            Self::AtMostNotified(_) => None,
        }
    }
}

impl Property {
    fn declare(self, change: impl FnOnce(&mut Declared)) -> Self {
        if let Some((address, _)) = self.kind.closure() {
            let mut all = DECLARED.lock().unwrap_or_else(PoisonError::into_inner);
            if all.len().is_power_of_two() {
                all.retain(|_, (kind, _)| kind.closure().is_some_and(|(_, references)| references > 1));
            }
            change(&mut all.entry(address).or_insert_with(|| (self.kind.clone(), Declared::default())).1);
        }
        self
    }

    fn declared(&self) -> Declared {
        let all = DECLARED.lock().unwrap_or_else(PoisonError::into_inner);
        self.kind.closure().and_then(|(address, _)| all.get(&address)).map(|entry| entry.1).unwrap_or_default()
    }

    /// Declares what the property and its clones read, replacing any earlier declaration.
    ///
    /// A scenario that lacks it is refused with an error. [`at_most_notified`](Self::at_most_notified) always requires
    /// ZooKeeper.
    pub fn requires(self, requirement: Requirement) -> Self {
        self.declare(|declared| declared.requirement = Some(requirement))
    }

    #[doc(hidden)]
    pub fn requirement(&self) -> Option<Requirement> {
        if matches!(self.kind, Kind::AtMostNotified(_)) {
            Some(Requirement::ZooKeeper)
        } else {
            self.declared().requirement
        }
    }

    /// Declares that a violated invariant stays violated, and a reached goal stays reached, if a client without marks
    /// gets its reply earlier, and so ends, sets a mark or changes its session. The same must hold for a fault that
    /// hits a reply earlier. If all properties are monotone, a search of production code takes those steps at once.
    #[doc(hidden)]
    pub fn monotone(self) -> Self {
        self.declare(|declared| declared.is_monotone = true)
    }

    /// The reduction keeps every quiescent state and every step of a server, whatever the property reads.
    #[doc(hidden)]
    pub fn is_monotone(&self) -> bool {
        matches!(self.kind, Kind::AtRest(_) | Kind::AtMostNotified(_)) || self.declared().is_monotone
    }
}
