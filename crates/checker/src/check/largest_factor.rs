//! Names what has made a check of production code too expensive, and the setting that lowers it.

use overtake_platform::advice::Setting;
use overtake_sim::program::Branching;
use overtake_sim::world::{Cuts, Fault, Selection, World};

use crate::scenario::Scenario;

/// A cause with a smaller part in the histories, in percent, is not the largest factor.
const MIN_SHARE: usize = 50;

#[derive(Clone, Debug)]
pub(crate) struct Factor {
    /// A sentence in the user's terms.
    pub evidence: String,
    /// The change of a setting.
    pub help: String,
}

impl Factor {
    /// The largest factor of a search with this selection, which has spent more on states if `has_many_states`.
    pub(super) fn largest(scenario: &Scenario, world: &World, selection: &Selection, has_many_states: bool) -> Self {
        let common = world.automaton().most_common_branching().filter(|it| it.1 >= MIN_SHARE && !has_many_states);
        let of_histories = common.and_then(|(cause, share)| {
            let (what, help) = remedy(scenario, selection, cause)?;
            Some((format!("{what}, which {share}% of the clients' runs have"), help))
        });
        let (what, help) = of_histories.unwrap_or_else(|| of_interleaving(scenario, selection));
        Self { evidence: format!("the largest factor is {what}"), help }
    }

    /// Adds that the search with one preemption was complete, and how to accept that bound.
    pub(super) fn after_one_preemption(self, scenario: &Scenario, cuts: &Cuts) -> Self {
        let order = if cuts.overtakes { " and no overtaking request" } else { "" };
        let covered = format!("the search with at most 1 preemption{order} was complete, and has found no violation");
        let setting = scenario.wording().set(Setting::Time("preemptions"), 1);
        Self {
            evidence: format!("{}\n{covered}", self.evidence),
            help: format!("{setting}, which accepts that bound; or {}", self.help),
        }
    }
}

/// `None` if no setting lowers the cause.
fn remedy(scenario: &Scenario, selection: &Selection, cause: Branching) -> Option<(String, String)> {
    let source = scenario.wording();
    let set = |name, value: u8| source.set(Setting::Time(name), value);
    let fewer = |(fault, count): (Fault, u8)| {
        let plural = scenario.fault_names(fault).1;
        (plural.to_owned(), source.set(Setting::Fault(plural), count - 1))
    };
    let faults = || scenario.budget().iter().filter(|(_, count)| *count > 0);
    let pauses = faults().find(|(fault, _)| *fault == Fault::Interrupt);
    match cause {
        Branching::Fault => {
            let is_seen = |fault| !matches!(fault, Fault::Interrupt | Fault::Crash | Fault::KeyExpiry);
            faults().find(|(fault, _)| is_seen(*fault)).or(pauses).map(fewer)
        }
        Branching::Time if pauses.is_some() => {
            let (plural, help) = fewer(pauses?);
            Some((plural, format!("{help} or a shorter {}", source.name(Setting::Time("longest-pause")))))
        }
        Branching::Start | Branching::Time => {
            Some(("late starts and long work".into(), set("long-waits", selection.long_waits.checked_sub(1)?)))
        }
        Branching::OwnOrder => Some((
            "the order of a client's own requests".into(),
            set("overtakes", selection.overtakes?.checked_sub(1)?),
        )),
        Branching::Reordering => {
            Some(("the order of a client's threads".into(), set("reorderings", selection.reorderings.checked_sub(1)?)))
        }
        _ => None,
    }
}

fn of_interleaving(scenario: &Scenario, selection: &Selection) -> (String, String) {
    let (source, clients) = (scenario.wording(), scenario.size());
    if let Some(preemptions @ 2..) = selection.preemptions {
        return ("the number of preemptions".into(), source.set(Setting::Time("preemptions"), preemptions - 1));
    }
    if let clients @ 3.. = scenario.foreground_size() {
        return (format!("the interleaving of {clients} clients"), source.set(Setting::Clients, clients - 1));
    }
    let depth = (0..clients).map(|slot| selection.max_steps(slot)).max().unwrap_or_default();
    let help = match scenario.has_processes() {
        // A lower depth would cut off the end of each client, where the race usually is.
        true => "clients that send fewer requests; move what does not race, such as a login, into the setup".into(),
        false => format!("{}, or clients that send fewer requests", source.set(Setting::Depth, depth / 2)),
    };
    (format!("the length of the runs, of up to {depth} steps for each client"), help)
}
