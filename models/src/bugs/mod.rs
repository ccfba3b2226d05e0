//! Reproductions of public bug reports. Each root cause has one file, with a faulty program, a fixed one, and all
//! reports that share it. Those that another scenario already covers are in `elsewhere`.
//!
//! A bug counts as reproduced if the search violates the faulty program's named property unaided, and proves the fixed
//! program within the same bounds. A tempting fix that does not work is a scenario that still fails.

/// A report on GitHub: `github!("Netflix", "EVCache", 58, "how it showed there")`. A pull request's number leads to the
/// pull request.
macro_rules! github {
    ($owner:literal, $repo:literal, $number:literal, $how:literal) => {
        $crate::bugs::report(
            concat!($repo, "#", $number),
            concat!("https://github.com/", $owner, "/", $repo, "/issues/", $number),
            $how,
        )
    };
}

/// A report in the issue tracker of the Apache foundation: `apache!("CURATOR-604", "how it showed there")`.
macro_rules! apache {
    ($name:literal, $how:literal) => {
        $crate::bugs::report($name, concat!("https://issues.apache.org/jira/browse/", $name), $how)
    };
}

pub mod data;
mod elsewhere;
pub mod locks;

use std::fmt;

use overtake_checker::property::Property;
use overtake_checker::scenario::Scenario;
use overtake_sim::world::View;

/// One mistake that public bug reports share.
#[derive(Debug)]
pub struct Bug {
    /// The mistake in plain words. Unique; the names of its own scenarios begin with it.
    pub root_cause: &'static str,
    /// The consequence.
    pub class: Class,
    /// The reports of this bug.
    pub reports: &'static [Report],
    /// The scenarios that reproduce it.
    pub shown_by: Evidence,
}

/// The scenarios that reproduce a bug.
#[derive(Clone, Copy, Debug)]
pub enum Evidence {
    /// The bug's own scenarios: `root cause`, `root cause, repaired`, and possibly `root cause, tempting repair: …`.
    Own(fn() -> Vec<Scenario>),
    /// An existing scenario or threaded program that has the bug and names its fix.
    Of(&'static str),
}

impl Bug {
    /// Returns the scenario of the faulty program, which violates the named property. `world` needs no name or source.
    pub fn faulty(&self, violated: &'static str, world: Scenario) -> Scenario {
        self.named("", world).expect_violation(violated).fixed_by(format!("{}, repaired", self.root_cause))
    }

    /// Returns the scenario of the fixed program.
    pub fn repaired(&self, world: Scenario) -> Scenario {
        self.named(", repaired", world)
    }

    /// The scenario of a plausible fix that still violates this property.
    pub fn tempting(&self, repair: &str, violated: &'static str, world: Scenario) -> Scenario {
        let faulty = self.faulty(violated, world);
        self.named(&format!(", tempting repair: {repair}"), faulty)
    }

    /// An invariant, with the first report as its source.
    pub fn always(
        &self,
        name: &'static str,
        check: impl Fn(&View<'_>) -> Result<(), String> + Send + Sync + 'static,
    ) -> Property {
        Property::always(name, self.reports[0].name, check).seen_to_fail()
    }

    /// A property of every quiescent state, with the first report as its source.
    pub fn at_rest(
        &self,
        name: &'static str,
        check: impl Fn(&View<'_>) -> Result<(), String> + Send + Sync + 'static,
    ) -> Property {
        Property::at_rest(name, self.reports[0].name, check).seen_to_fail()
    }

    /// The invariant that no client carries the mark. The mark's name should describe a client's action.
    pub fn never(&self, name: &'static str, mark: &'static [&'static str; 1]) -> Property {
        let check = |view: &View<'_>| match view.clients().find(|client| client.is_marked(mark[0])) {
            None => Ok(()),
            Some(client) => Err(format!("{} {}", client.name(), mark[0])),
        };
        self.always(name, check).where_marked(mark, 1).even_without(mark)
    }

    fn named(&self, what: &str, world: Scenario) -> Scenario {
        world.called(format!("{}{what}", self.root_cause)).source(self.reports[0].link)
    }
}

/// A public bug report.
#[derive(Debug)]
pub struct Report {
    /// Its public name, such as `EVCache#58`.
    pub name: &'static str,
    /// The URL of the report.
    pub link: &'static str,
    /// The symptom in this report, in one line.
    pub how: &'static str,
    /// Why the report's own fix or request differs from the one that is proved here.
    pub disputed: Option<&'static str>,
}

/// Creates a report whose own fix is not disputed.
pub const fn report(name: &'static str, link: &'static str, how: &'static str) -> Report {
    Report { name, link, how, disputed: None }
}

impl Report {
    /// Records why the report's own fix or request differs from the one that is proved here.
    pub const fn disputed(mut self, why: &'static str) -> Self {
        self.disputed = Some(why);
        self
    }
}

/// The consequence of a bug.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Class {
    /// A lock, a lease or a leadership has two holders.
    TwoHolders,
    /// A former holder still writes or releases, or is still trusted.
    FormerHolder,
    /// An acknowledged change is gone.
    LostUpdate,
    /// A condition was true when it was checked, but is false when the result is used.
    StaleCheck,
    /// An effect happens twice.
    Duplicate,
    /// Old data is shown, cached or acted on.
    StaleRead,
    /// Events take effect in the wrong order.
    WrongOrder,
    /// A caller gets a result that contradicts what happened.
    WrongAnswer,
    /// A client waits forever, because of a lost wake-up or a deadlock.
    Hang,
    /// A node, a key or half of a change is left behind.
    LeftBehind,
    /// The result is correct, but costs needless wake-ups, requests or elections.
    NeedlessWork,
}

impl fmt::Display for Class {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::TwoHolders => "two holders",
            Self::FormerHolder => "former holder still acts",
            Self::LostUpdate => "lost update",
            Self::StaleCheck => "check out of date when used",
            Self::Duplicate => "duplicate",
            Self::StaleRead => "stale read",
            Self::WrongOrder => "wrong order",
            Self::WrongAnswer => "wrong answer to the caller",
            Self::Hang => "waits forever",
            Self::LeftBehind => "left behind",
            Self::NeedlessWork => "needless work",
        })
    }
}

/// Iterates over all known bugs, starting with those in locks.
pub fn known() -> impl Iterator<Item = &'static Bug> {
    locks::BUGS.iter().chain(data::BUGS).copied().chain(elsewhere::BUGS)
}

/// Returns the scenarios of the bugs that have their own.
pub fn all() -> Vec<Scenario> {
    let own = |bug: &Bug| match bug.shown_by {
        Evidence::Own(scenarios) => scenarios(),
        Evidence::Of(_) => Vec::new(),
    };
    known().flat_map(own).collect()
}
