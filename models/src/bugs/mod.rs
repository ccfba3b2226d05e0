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
    /// Where it can be seen.
    pub shown_by: Evidence,
}

/// The scenarios that reproduce a bug.
#[derive(Clone, Copy, Debug)]
pub enum Evidence {
    /// `root cause`, `root cause, repaired`, and `root cause, tempting repair: …` where one teaches something.
    Own(fn() -> Vec<Scenario>),
    /// An existing scenario or threaded program that has the bug and names its fix.
    Of(&'static str),
}

impl Bug {
    /// The scenario of the faulty program, which violates that property. `world` needs neither name nor source.
    pub fn faulty(&self, violated: &'static str, world: Scenario) -> Scenario {
        self.named("", world).expect_violation(violated).fixed_by(format!("{}, repaired", self.root_cause))
    }

    /// The scenario of the repaired program.
    pub fn repaired(&self, world: Scenario) -> Scenario {
        self.named(", repaired", world)
    }

    /// The scenario of a plausible fix that still violates this property.
    pub fn tempting(&self, repair: &str, violated: &'static str, world: Scenario) -> Scenario {
        let faulty = self.faulty(violated, world);
        self.named(&format!(", tempting repair: {repair}"), faulty)
    }

    /// A property of every state, as the first report has it.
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

    /// No client ever has the mark, which names an action of a client.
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
    /// Where it can be read.
    pub link: &'static str,
    /// How the mistake showed there, in a line.
    pub how: &'static str,
    /// Why the report's own fix or request differs from the one that is proved here.
    pub disputed: Option<&'static str>,
}

/// A report that nothing is disputed about.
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
    /// A former holder still writes, releases or is believed.
    FormerHolder,
    /// An acknowledged change is gone.
    LostUpdate,
    /// A check was true when it was made, and is no longer when its result is used.
    StaleCheck,
    /// Something is done or made twice.
    Duplicate,
    /// Old data is shown, cached or acted on.
    StaleRead,
    /// Events take effect in the wrong order.
    WrongOrder,
    /// A caller gets a result that contradicts what happened.
    WrongAnswer,
    /// Somebody waits forever, for a wake-up or for each other.
    Hang,
    /// A node, a key or half of a change is left behind.
    LeftBehind,
    /// Correct, but at the price of needless wake-ups, requests or elections.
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

/// Every known mistake, those in locks first.
pub fn known() -> impl Iterator<Item = &'static Bug> {
    locks::BUGS.iter().chain(data::BUGS).copied().chain(elsewhere::BUGS)
}

/// The scenarios of those that have their own.
pub fn all() -> Vec<Scenario> {
    let own = |bug: &Bug| match bug.shown_by {
        Evidence::Own(scenarios) => scenarios(),
        Evidence::Of(_) => Vec::new(),
    };
    known().flat_map(own).collect()
}
