//! Finds the mistakes in a finished scenario. Builder methods never fail, so that their order does not matter.

use overtake_platform::advice::{Setting, Source};
use overtake_sim::world::{Budget, MOST_CLIENTS};

use super::error::{Mistake, ScenarioError};
use super::{MOST_SERVERS, Scenario};
use crate::plan::support::{Feature, Unsupported};

impl Scenario {
    /// Validates the settings, and that the scenario makes a claim which a search can test.
    pub(crate) fn validate(&self) -> Result<(), ScenarioError> {
        self.validate_settings()?;
        self.reject(self.unsupported(Feature::Check).map(Mistake::Unsupported))?;
        self.reject(self.impossible_fault())?;
        self.reject((!self.judged).then_some(Mistake::NoProperty))
    }

    /// Validates what building the world relies on.
    pub(super) fn validate_settings(&self) -> Result<(), ScenarioError> {
        self.reject(self.misuse.clone())?;
        self.reject(self.invalid_count())?;
        self.reject(self.stores.invalid_count())?;
        self.reject(self.invalid_node())?;
        self.reject(self.excessive_fault())?;
        self.reject(self.invalid_time())?;
        self.reject(self.invalid_background())?;
        self.reject(self.unsupported_bound().or_else(|| self.unsupported_final_data()).map(Mistake::Unsupported))?;
        self.reject(self.inapplicable_property())
    }

    /// Looks the feature up in the table of `plan/support.rs`.
    ///
    /// # Errors
    /// If the runner of a client lacks the feature, or the feature would ignore a bound of the scenario.
    #[doc(hidden)]
    pub fn require(&self, feature: Feature) -> Result<(), String> {
        let ignored = self.time.first_stated().filter(|_| feature == Feature::TimedHunt).map(Mistake::BoundInTimedHunt);
        let has_own_times = matches!(feature, Feature::TimedHunt | Feature::Odds);
        let workers = (has_own_times && self.has_background()).then_some(Mistake::BackgroundWithOwnTimes);
        let mistake = self.unsupported(feature).map(Mistake::Unsupported).or(ignored).or(workers);
        self.reject(mistake).map_err(|error| error.to_string())
    }

    /// Like [`require`](Self::require), for a feature that this flag adds to the scenario.
    #[doc(hidden)]
    pub fn require_for_flag(&self, feature: Feature, flag: Setting) -> Result<(), String> {
        let unsupported = self.unsupported(feature).map(|it| it.spelled(Source::Flags.name(flag)));
        self.reject(unsupported.map(Mistake::Unsupported)).map_err(|error| error.to_string())
    }

    pub(super) fn unsupported(&self, feature: Feature) -> Option<Unsupported> {
        Unsupported::find(feature, self.runners())
    }

    fn unsupported_bound(&self) -> Option<Unsupported> {
        // A world without the shared clock reads no bound on time.
        let workers = self.has_background().then_some(Setting::Time("background"));
        let bound = self.time.first_stated().or(workers).filter(|_| !self.is_clockless)?;
        Some(self.unsupported(Feature::TimeBound)?.spelled(self.wording.name(bound)))
    }

    pub(super) fn reject(&self, mistake: Option<Mistake>) -> Result<(), ScenarioError> {
        mistake
            .map_or(Ok(()), |mistake| Err(ScenarioError { scenario: self.name.clone(), source: self.wording, mistake }))
    }

    /// Records that `modifier` was called before any call of `target`.
    pub(super) fn record_misuse(&mut self, modifier: &'static str, target: &'static str) {
        self.misuse.get_or_insert(Mistake::NothingToModify { modifier, target });
    }

    fn invalid_count(&self) -> Option<Mistake> {
        if !(1..=MOST_CLIENTS).contains(&self.size()) {
            return Some(Mistake::ClientCount(self.size()));
        }
        if !(1..=MOST_SERVERS).contains(&self.servers) {
            return Some(Mistake::ServerCount { method: "servers", count: self.servers, max: MOST_SERVERS });
        }
        let highest = self.groups.iter().filter(|group| group.count > 0).map(|group| group.setup.server).max()?;
        (usize::from(highest) >= self.servers).then_some(Mistake::AttachedToMissingServer(highest))
    }

    fn invalid_node(&self) -> Option<Mistake> {
        let paths = || self.tree.iter().map(|(path, ..)| path);
        paths().find_map(|path| {
            if path == "/" || paths().filter(|other| *other == path).count() > 1 {
                return Some(Mistake::DuplicateNode(path.clone()));
            }
            if path.strip_prefix('/').is_none_or(|names| names.split('/').any(str::is_empty)) {
                return Some(Mistake::MalformedPath(path.clone()));
            }
            let (parent, _) = path.rsplit_once('/')?;
            let has_parent = parent.is_empty() || paths().any(|other| other == parent);
            (!has_parent).then(|| Mistake::MissingParent { path: path.clone(), parent: parent.into() })
        })
    }

    fn excessive_fault(&self) -> Option<Mistake> {
        let (fault, count) = self.budget().iter().find(|(_, count)| *count > Budget::MOST)?;
        Some(Mistake::TooManyFaults { faults: self.fault_names(fault).1, count })
    }
}
