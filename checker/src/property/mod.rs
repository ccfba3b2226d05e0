//! Properties: what must hold of a world.

pub(crate) mod final_data;
mod outcome;
mod requirement;

use std::fmt;
use std::sync::Arc;

pub use outcome::{everybody_is_done, no_program_fails, no_program_panics};
pub use requirement::Requirement;
pub(crate) use requirement::Unused;

use overtake_platform::panics::in_callback;
use overtake_sim::world::View;

type Check = dyn Fn(&View<'_>) -> Result<(), String> + Send + Sync;
type Reach = dyn Fn(&View<'_>) -> bool + Send + Sync;

/// When a property is worth looking at: fewer clients with one of the marks, and it holds anyway.
#[derive(Clone, Debug)]
pub struct Guard {
    /// Names of marks.
    pub marks: &'static [&'static str],
    /// Number of clients that must carry one of them.
    pub at_least: usize,
}

/// What kind of statement a property makes.
#[derive(Clone)]
pub enum Kind {
    /// Holds in every state; the error says in a sentence why it does not.
    Always(Arc<Check>),
    /// Holds in every state in which nothing but faults can happen any more.
    AtRest(Arc<Check>),
    /// Holds in some state, so that the rest does not pass vacuously.
    Sometimes(Arc<Reach>),
    /// No step that takes nodes away sends more watch events than this.
    AtMostNotified(usize),
    /// Every fair run reaches such a state: whatever is enabled for ever is done some time, faults excepted.
    Eventually(Arc<Reach>),
}

/// A property of a world.
#[derive(Clone)]
pub struct Property {
    /// The name in tables, traces and messages.
    pub name: &'static str,
    /// Where the rule comes from.
    pub source: &'static str,
    /// The statement.
    pub kind: Kind,
    /// A cheap test that spares the look.
    pub guard: Option<Guard>,
    /// The answer does not depend on *which* of several clients with the same program does what.
    pub symmetric: bool,
    /// Names of marks, nodes, collections and so on that need not be there in any state.
    pub even_without: &'static [&'static str],
    /// A wrong program was seen to violate it.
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

    /// A property of every state.
    pub fn always(
        name: &'static str,
        source: &'static str,
        check: impl Fn(&View<'_>) -> Result<(), String> + Send + Sync + 'static,
    ) -> Self {
        Self::new(name, source, Kind::Always(Arc::new(move |view| in_callback(name, || check(view)))))
    }

    /// A property of every state at rest.
    pub fn at_rest(
        name: &'static str,
        source: &'static str,
        check: impl Fn(&View<'_>) -> Result<(), String> + Send + Sync + 'static,
    ) -> Self {
        Self::new(name, source, Kind::AtRest(Arc::new(move |view| in_callback(name, || check(view)))))
    }

    /// No step that takes nodes away (a release, the end of a session) sends more watch events than that.
    pub fn at_most_notified(name: &'static str, source: &'static str, most: usize) -> Self {
        Self::new(name, source, Kind::AtMostNotified(most))
    }

    /// Something that must happen somewhere.
    pub fn sometimes(name: &'static str, reach: impl Fn(&View<'_>) -> bool + Send + Sync + 'static) -> Self {
        Self::new(
            name,
            "nothing may pass vacuously",
            Kind::Sometimes(Arc::new(move |view| in_callback(name, || reach(view)))),
        )
    }

    /// Something that every fair run reaches, faults or not.
    pub fn eventually(
        name: &'static str,
        source: &'static str,
        goal: impl Fn(&View<'_>) -> bool + Send + Sync + 'static,
    ) -> Self {
        Self::new(name, source, Kind::Eventually(Arc::new(move |view| in_callback(name, || goal(view)))))
    }

    /// Says that the answer does not depend on *which* of several clients with the same program does what: on their slots, names or
    /// order. A search visits one arrangement of such clients only, and asks a property about all of them, which takes time where there are
    /// many. One that says so is asked about them in the first states, and in a sample of the others.
    pub fn symmetric(mut self) -> Self {
        self.symmetric = true;
        self
    }

    /// Says that the property means something even where marks, nodes, collections, keys or queues of these names are never there.
    /// Without it a property that asks for what is never there is not proved: the name may be misspelt.
    pub fn even_without(mut self, names: &'static [&'static str]) -> Self {
        self.even_without = names;
        self
    }

    /// Says that a wrong program was seen to violate the property: a test beside it breaks the code on purpose. Without it a property is
    /// not proved that holds in made-up states, too, whatever the clients do and the data is: a name in it may be misspelt.
    pub fn seen_to_fail(mut self) -> Self {
        self.seen_to_fail = true;
        self
    }

    /// The same property, looked at only where that many clients carry one of the marks; elsewhere it holds (a
    /// `sometimes`: is not reached) by itself.
    pub fn where_marked(mut self, marks: &'static [&'static str], at_least: usize) -> Self {
        self.guard = Some(Guard { marks, at_least });
        self
    }

    /// Why the state (reached by a step that sent so many watch events) violates the property; `None` when it does not.
    pub fn violation(&self, view: &View<'_>, at_rest: bool, notified: usize) -> Option<String> {
        match &self.kind {
            Kind::Always(check) => check(view).err(),
            Kind::AtRest(check) if at_rest => check(view).err(),
            Kind::AtMostNotified(most) if notified > *most => Some(format!("one release wakes {notified} clients")),
            _ => None,
        }
    }

    /// The claim that what happens sometimes never does; `None` for other properties.
    pub fn never(&self) -> Option<Self> {
        let Kind::Sometimes(reach) = self.kind.clone() else { return None };
        let told = self.name.to_owned();
        let never = move |view: &View<'_>| if reach(view) { Err(told.clone()) } else { Ok(()) };
        Some(Self { kind: Kind::Always(Arc::new(never)), ..self.clone() })
    }

    /// Whether it is something to be reached rather than something to be kept.
    pub fn is_sometimes(&self) -> bool {
        matches!(self.kind, Kind::Sometimes(_))
    }
}
