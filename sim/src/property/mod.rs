//! The definition of a property, as the searches evaluate it. `overtake_checker::property` re-exports it.

mod declarations;
mod requirement;

use std::fmt;
use std::sync::Arc;

use overtake_platform::panics::in_callback;

use crate::world::View;
pub use requirement::Requirement;

type Check = dyn Fn(&View<'_>) -> Result<(), String> + Send + Sync;
type Reach = dyn Fn(&View<'_>) -> bool + Send + Sync;

/// A cheap precondition: the property holds trivially unless enough clients carry one of the marks.
#[derive(Clone, Debug)]
pub struct Guard {
    /// The names of the marks.
    pub marks: &'static [&'static str],
    /// The number of clients that must carry one of them.
    pub at_least: usize,
}

/// The kind of a property.
#[derive(Clone)]
pub enum Kind {
    /// An invariant, which holds in every state. The error describes the violation.
    Always(Arc<Check>),
    /// Holds in every quiescent state, in which only faults can still happen.
    AtRest(Arc<Check>),
    /// Holds in at least one reachable state, so that other properties do not pass vacuously.
    Sometimes(Arc<Reach>),
    /// No step that deletes nodes sends more watch events than this.
    AtMostNotified(usize),
    /// Every fair run reaches such a state. In a fair run, a step that stays enabled is taken, unless it is a fault.
    Eventually(Arc<Reach>),
}

/// A named requirement on the states or runs of a scenario.
#[derive(Clone)]
pub struct Property {
    /// The name in tables, traces and messages.
    pub name: &'static str,
    /// The source of the rule.
    pub source: &'static str,
    /// The statement.
    pub kind: Kind,
    /// A precondition under which the property is evaluated.
    pub guard: Option<Guard>,
    /// See [`Property::symmetric()`].
    pub symmetric: bool,
    /// Names of marks, nodes, collections and so on that may be absent from every state.
    pub even_without: &'static [&'static str],
    /// A faulty program is known to violate the property.
    pub seen_to_fail: bool,
}

impl fmt::Debug for Property {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Property").field(&self.name).finish()
    }
}

impl Property {
    fn new(name: &'static str, source: &'static str, kind: Kind) -> Self {
        Self { name, source, kind, guard: None, symmetric: false, even_without: &[], seen_to_fail: false }
    }

    /// An invariant: `check` must succeed in every state. Its error describes the violation.
    pub fn always(
        name: &'static str,
        source: &'static str,
        check: impl Fn(&View<'_>) -> Result<(), String> + Send + Sync + 'static,
    ) -> Self {
        Self::new(name, source, Kind::Always(Arc::new(move |view| in_callback(name, || check(view)))))
    }

    /// A property that must hold in every quiescent state, that is, whenever only faults can still happen.
    pub fn at_rest(
        name: &'static str,
        source: &'static str,
        check: impl Fn(&View<'_>) -> Result<(), String> + Send + Sync + 'static,
    ) -> Self {
        Self::new(name, source, Kind::AtRest(Arc::new(move |view| in_callback(name, || check(view)))))
    }

    /// Limits the watch events sent by any step that deletes nodes, such as a release or the end of a session.
    pub fn at_most_notified(name: &'static str, source: &'static str, most: usize) -> Self {
        Self::new(name, source, Kind::AtMostNotified(most))
    }

    /// A reachability goal: at least one state must satisfy it, or the verdict is inconclusive. Use it to rule out a
    /// vacuous proof.
    pub fn sometimes(name: &'static str, reach: impl Fn(&View<'_>) -> bool + Send + Sync + 'static) -> Self {
        Self::new(
            name,
            "nothing may pass vacuously",
            Kind::Sometimes(Arc::new(move |view| in_callback(name, || reach(view)))),
        )
    }

    /// A liveness property: every fair run must reach the goal, with or without faults.
    pub fn eventually(
        name: &'static str,
        source: &'static str,
        goal: impl Fn(&View<'_>) -> bool + Send + Sync + 'static,
    ) -> Self {
        Self::new(name, source, Kind::Eventually(Arc::new(move |view| in_callback(name, || goal(view)))))
    }

    /// Declares that the result does not depend on the names or order of clients that run the same program. The search
    /// visits one permutation of such clients and normally evaluates a property on all of them, which is slow for many
    /// clients. For a symmetric property, it does so only in the first states and in a sample of the rest.
    pub fn symmetric(mut self) -> Self {
        self.symmetric = true;
        self
    }

    /// Declares that the property is meaningful even if marks, nodes, collections, keys or queues with these names
    /// never exist. Otherwise a property that reads such a name is not proved, because the name may be misspelt.
    pub fn even_without(mut self, names: &'static [&'static str]) -> Self {
        self.even_without = names;
        self
    }

    /// Declares that a faulty program is known to violate the property, for example in a test that breaks the code on
    /// purpose. Otherwise a property that also holds in randomised states is not proved, because it may be vacuous.
    pub fn seen_to_fail(mut self) -> Self {
        self.seen_to_fail = true;
        self
    }

    /// Evaluates the property only in states where enough clients carry one of the marks. In other states it holds
    /// trivially, and a `sometimes` goal counts as not reached.
    pub fn where_marked(mut self, marks: &'static [&'static str], at_least: usize) -> Self {
        self.guard = Some(Guard { marks, at_least });
        self
    }

    /// Describes how the state violates the property, or returns `None`. The last argument is the number of watch
    /// events sent by the step that led to the state.
    pub fn violation(&self, view: &View<'_>, at_rest: bool, notified: usize) -> Option<String> {
        match &self.kind {
            Kind::Always(check) => check(view).err(),
            Kind::AtRest(check) if at_rest => check(view).err(),
            Kind::AtMostNotified(most) if notified > *most => Some(format!("one release wakes {notified} clients")),
            _ => None,
        }
    }

    /// Turns a `sometimes` goal into the invariant that it is never reached. Returns `None` for other properties.
    pub fn never(&self) -> Option<Self> {
        let Kind::Sometimes(reach) = self.kind.clone() else { return None };
        let told = self.name.to_owned();
        let never = move |view: &View<'_>| if reach(view) { Err(told.clone()) } else { Ok(()) };
        Some(Self { kind: Kind::Always(Arc::new(never)), ..self.clone() })
    }

    /// Whether this is a `sometimes` goal.
    pub fn is_sometimes(&self) -> bool {
        matches!(self.kind, Kind::Sometimes(_))
    }
}
