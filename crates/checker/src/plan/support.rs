//! What is supported: one table of commands, settings and faults against the runners of clients.
//!
//! Each entry point asks [`Scenario::require`](crate::Scenario::require) before a client runs, so a combination that
//! the table lacks is refused instead of answered wrongly. `refusal.rs` words that in the caller's terms.
//!
//! The table depends only on the runners. Whether a scenario has the server that a fault or a property needs is decided
//! in `scenario/faults.rs` and `scenario/requirements.rs`.

mod refusal;

use overtake_sim::program::Program;
use overtake_sim::world::Fault;

pub(crate) use self::refusal::Unsupported;

/// How a client runs. These are the columns of the table.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum RunnerKind {
    /// Code written against the `Context`.
    Model,
    /// A closure with production code, on a thread of the checker.
    Hosted,
    /// A closure with production code, in a forked process. It has asked for one, or an earlier check has moved it.
    Forked,
    /// An executable, from `run`, `overtake.toml` or a package.
    Command,
}

impl RunnerKind {
    pub(crate) fn of(program: &Program) -> Self {
        match program.profile() {
            profile if !profile.shared_clock => Self::Model,
            profile if !profile.is_process => Self::Hosted,
            _ if program.is_production_closure() => Self::Forked,
            _ => Self::Command,
        }
    }

    /// Whether the table allows this combination.
    pub fn supports(self, feature: Feature) -> bool {
        self.obstacle(feature).is_none()
    }

    fn obstacle(self, feature: Feature) -> Option<Obstacle> {
        TABLE.iter().find(|(row, _)| *row == feature).map_or(Some(Obstacle::NoRow), |(_, cells)| cells[self as usize])
    }
}

/// A command, a setting or a fault. These are the rows of the table.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Feature {
    /// `check` and `run`.
    Check,
    /// `frontier`.
    Frontier,
    /// `margin`.
    Margin,
    /// `hunt --search random`.
    RandomHunt,
    /// `hunt --search pct`.
    PctHunt,
    /// `hunt --search timed`.
    TimedHunt,
    /// `odds`.
    Odds,
    /// `explore`.
    Explore,
    /// `replay`.
    Replay,
    /// `replay --real`.
    RealReplay,
    /// `replay --guard`.
    Guard,
    /// `shrink`.
    Shrink,
    /// Any bound on time or on the depth of the search, such as `--longest-work`.
    TimeBound,
    /// The flag `--pauses`. For a model, the method of that name allows interrupts.
    Pauses,
    /// A program that creates the initial data.
    Setup,
    /// A program that judges the final data.
    FinalCheck,
    /// The comparison with serial orders.
    Serializable,
    /// A budget for this fault.
    Fault(Fault),
}

/// Why a runner lacks a feature.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Obstacle {
    /// The feature needs the shared clock, and the steps of a model take no particular time.
    NoClock,
    /// The feature draws its own times, and a process runs only under the shared clock.
    OwnTimes,
    /// Only a command can be started against real servers.
    NoCommand,
    /// No flag or key adds ZooKeeper followers.
    NoFollower,
    /// The queues have no wire protocol.
    NoQueue,
    /// The table does not list the feature.
    NoRow,
}

/// One cell for each [`RunnerKind`], in the order of its variants.
type Cells = [Option<Obstacle>; 4];

const YES: Option<Obstacle> = None;
const NO_CLOCK: Option<Obstacle> = Some(Obstacle::NoClock);
const OWN_TIMES: Option<Obstacle> = Some(Obstacle::OwnTimes);
const NO_COMMAND: Option<Obstacle> = Some(Obstacle::NoCommand);
const NO_FOLLOWER: Option<Obstacle> = Some(Obstacle::NoFollower);
const NO_QUEUE: Option<Obstacle> = Some(Obstacle::NoQueue);

#[rustfmt::skip]
const TABLE: &[(Feature, Cells)] = &[
    //                                    model       hosted      forked      command
    (Feature::Check,                     [YES,        YES,        YES,        YES]),
    (Feature::Frontier,                  [YES,        YES,        YES,        YES]),
    (Feature::Margin,                    [NO_CLOCK,   YES,        YES,        YES]),
    (Feature::RandomHunt,                [YES,        YES,        YES,        YES]),
    (Feature::PctHunt,                   [YES,        YES,        YES,        YES]),
    (Feature::TimedHunt,                 [YES,        YES,        OWN_TIMES,  OWN_TIMES]),
    (Feature::Odds,                      [YES,        YES,        OWN_TIMES,  OWN_TIMES]),
    (Feature::Explore,                   [YES,        YES,        YES,        YES]),
    (Feature::Replay,                    [YES,        YES,        YES,        YES]),
    (Feature::RealReplay,                [NO_COMMAND, NO_COMMAND, NO_COMMAND, YES]),
    (Feature::Guard,                     [YES,        YES,        YES,        YES]),
    (Feature::Shrink,                    [YES,        YES,        YES,        YES]),

    (Feature::TimeBound,                 [NO_CLOCK,   YES,        YES,        YES]),
    (Feature::Pauses,                    [NO_CLOCK,   YES,        YES,        YES]),
    (Feature::Setup,                     [NO_CLOCK,   YES,        YES,        YES]),
    (Feature::FinalCheck,                [NO_CLOCK,   YES,        YES,        YES]),
    (Feature::Serializable,              [NO_CLOCK,   YES,        YES,        YES]),

    (Feature::Fault(Fault::Expiry),      [YES,        YES,        YES,        YES]),
    (Feature::Fault(Fault::Disconnect),  [YES,        YES,        YES,        YES]),
    (Feature::Fault(Fault::Crash),       [YES,        YES,        YES,        YES]),
    (Feature::Fault(Fault::Restart),     [YES,        YES,        YES,        YES]),
    (Feature::Fault(Fault::Interrupt),   [YES,        YES,        YES,        YES]),
    (Feature::Fault(Fault::Sweep),       [YES,        YES,        YES,        YES]),
    (Feature::Fault(Fault::Election),    [YES,        YES,        YES,        YES]),
    (Feature::Fault(Fault::Resync),      [YES,        YES,        YES,        NO_FOLLOWER]),
    (Feature::Fault(Fault::KeyExpiry),   [YES,        YES,        YES,        YES]),
    (Feature::Fault(Fault::Eviction),    [YES,        YES,        YES,        YES]),
    (Feature::Fault(Fault::Timeout),     [YES,        YES,        YES,        YES]),
    (Feature::Fault(Fault::Duplicate),   [YES,        YES,        YES,        YES]),
    (Feature::Fault(Fault::NodeLoss),    [YES,        YES,        YES,        YES]),
    (Feature::Fault(Fault::NodeReturn),  [YES,        YES,        YES,        YES]),
    (Feature::Fault(Fault::NodeRestart), [YES,        YES,        YES,        YES]),
    // A forked closure has no handle to the queues, but another group of its scenario may still be hosted.
    (Feature::Fault(Fault::Redelivery),  [YES,        YES,        YES,        NO_QUEUE]),
];

#[cfg(test)]
mod tests {
    use overtake_platform::advice::Source;

    use super::*;

    const RUNNERS: [RunnerKind; 4] = [RunnerKind::Model, RunnerKind::Hosted, RunnerKind::Forked, RunnerKind::Command];

    #[test]
    fn each_feature_has_one_row() {
        let listed = TABLE.iter().map(|(feature, _)| *feature);
        for feature in listed.chain(Fault::ALL.map(Feature::Fault)) {
            assert_eq!(TABLE.iter().filter(|(row, _)| *row == feature).count(), 1, "{feature:?}");
        }
    }

    #[test]
    fn one_unsupported_runner_refuses_a_scenario() {
        assert!(Unsupported::find(Feature::Odds, [RunnerKind::Model, RunnerKind::Hosted]).is_none());
        assert!(Unsupported::find(Feature::Odds, [RunnerKind::Hosted, RunnerKind::Forked]).is_some());
    }

    #[test]
    fn no_refusal_of_a_command_names_anything_in_rust() {
        let refusals = TABLE.iter().filter_map(|(feature, _)| Unsupported::find(*feature, [RunnerKind::Command]));
        let sources = [Source::Flags, Source::File, Source::Python, Source::Node];
        let texts: Vec<_> =
            refusals.flat_map(|it| sources.map(|source| it.diagnostic("x", source).to_string())).collect();
        assert_eq!(texts.len(), 4 * sources.len());
        assert!(texts.iter().all(|text| !text.contains("`.") && !text.contains("::")), "{texts:#?}");
    }

    #[test]
    fn no_refusal_in_a_library_call_names_a_subcommand_or_a_flag() {
        // Only the command line has these two.
        let features = TABLE.iter().map(|row| row.0).filter(|it| ![Feature::Pauses, Feature::RealReplay].contains(it));
        for feature in features {
            for refusal in RUNNERS.into_iter().filter_map(|runner| Unsupported::find(feature, [runner])) {
                let text = refusal.diagnostic("x", Source::Library).to_string();
                let mut names = text.split('`').skip(1).step_by(2);
                assert!(names.all(|name| name.starts_with('.') || name.contains("::")), "{text}");
            }
        }
    }
}
