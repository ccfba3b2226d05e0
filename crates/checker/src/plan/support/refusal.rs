//! Words the refusal of a combination that the table lacks.

use overtake_platform::Diagnostic;
use overtake_platform::advice::{Setting, Source};

use super::{Feature, Obstacle, RunnerKind};

/// A feature that the runner of some client lacks.
#[derive(Clone, Debug)]
pub(crate) struct Unsupported {
    feature: Feature,
    runner: RunnerKind,
    obstacle: Obstacle,
    /// What the user has written, if the feature has several spellings.
    spelling: Option<String>,
}

impl Unsupported {
    /// Finds the first of these runners that lacks the feature.
    pub fn find(feature: Feature, runners: impl IntoIterator<Item = RunnerKind>) -> Option<Self> {
        let refusal = |runner: RunnerKind| {
            let obstacle = runner.obstacle(feature)?;
            Some(Self { feature, runner, obstacle, spelling: None })
        };
        runners.into_iter().find_map(refusal)
    }

    /// Names the feature by this text, which includes its backticks.
    pub fn spelled(self, spelling: String) -> Self {
        Self { spelling: Some(spelling), ..self }
    }

    /// The cause, as a clause.
    pub fn reason(&self) -> &'static str {
        match (self.obstacle, self.runner) {
            (Obstacle::NoClock, _) => "its clients are models, whose steps may take any time",
            (Obstacle::OwnTimes, RunnerKind::Command) => "a command runs only under the shared clock",
            (Obstacle::OwnTimes, _) => "a closure in a process runs only under the shared clock",
            (Obstacle::NoCommand, _) => "its clients are not commands",
            (Obstacle::NoFollower, _) => "commands get a single ZooKeeper server, which has no follower",
            (Obstacle::NoQueue, _) => "commands cannot reach a queue of messages",
            (Obstacle::NoRow, _) => "the table of supported features has no row for it",
        }
    }

    /// The message for the scenario of this name.
    pub fn diagnostic(&self, scenario: &str, source: Source) -> Diagnostic {
        let name = self.spelling.clone().unwrap_or_else(|| self.feature.name(source));
        let reason = self.reason();
        match self.obstacle {
            Obstacle::NoClock => Diagnostic::new(
                "invalid scenario",
                format!("{name} applies only to production code, and not to {scenario:?}: {reason}"),
                self.instead_of_a_clock(&name, source),
            ),
            Obstacle::OwnTimes => Diagnostic::new(
                "unsupported operation",
                format!("{name} cannot run {scenario:?}, because it draws its own times: {reason}"),
                format!(
                    "use {}, {} or {}",
                    Feature::Check.name(source),
                    Feature::Margin.name(source),
                    Feature::RandomHunt.name(source)
                ),
            ),
            Obstacle::NoCommand => Diagnostic::new(
                "invalid scenario",
                format!("{name} cannot run {scenario:?}, whose clients are not commands"),
                "use a scenario of `overtake run` or overtake.toml",
            ),
            Obstacle::NoFollower | Obstacle::NoQueue => Diagnostic::new(
                "fault cannot occur",
                format!("{name} does not apply to {scenario:?}: {reason}"),
                "remove the fault from the bounds",
            ),
            Obstacle::NoRow => Diagnostic::internal_error(format!("{name} is not supported: {reason}")),
        }
    }

    fn instead_of_a_clock(&self, name: &str, source: Source) -> String {
        let server = source.name(Setting::Server("redis"));
        let production_code = format!("run production code with {server} or another server");
        match self.feature {
            Feature::Pauses => {
                "use `--expiries` or `--key-expiries` to let sessions or keys expire during a pause".into()
            }
            Feature::Margin => format!("use {}, or {production_code}", Feature::Check.name(source)),
            _ => format!("remove {name}, or {production_code}"),
        }
    }
}

impl Feature {
    /// The feature as the user of this source asks for it, in backticks.
    fn name(self, source: Source) -> String {
        // A scenario from any other source is run by a command line.
        let command = |in_library: &str, subcommand: &str| {
            format!("`{}`", if source == Source::Library { in_library } else { subcommand })
        };
        match self {
            Self::Check => command(".check()", "check"),
            Self::Frontier => command("frontier::frontier", "frontier"),
            Self::Margin => command(".margin()", "margin"),
            Self::RandomHunt => command("Strategy::Random", "hunt --search random"),
            Self::PctHunt => command("Strategy::Pct", "hunt --search pct"),
            Self::TimedHunt => command("Strategy::Timed", "hunt --search timed"),
            Self::Odds => command("Question::answer", "odds"),
            Self::Explore => command("explorer::explore", "explore"),
            Self::Replay => command("corpus::replay", "replay"),
            Self::RealReplay => "`--real`".into(),
            Self::Guard => command("corpus::guard", "replay --guard"),
            Self::Shrink => command("shrink::shrink", "shrink"),
            Self::TimeBound => "a bound on time".into(),
            Self::Pauses => Source::Flags.name(Setting::Fault("pauses")),
            Self::Setup => source.name(Setting::Setup),
            Self::FinalCheck => source.name(Setting::Check),
            Self::Serializable => source.name(Setting::Switch("serializable")),
            Self::Fault(fault) => source.name(Setting::Fault(fault.name())),
        }
    }
}
