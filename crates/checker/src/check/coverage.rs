//! The bounds within which a check of production code is complete.

use std::time::Duration;

use overtake_platform::advice::{self, Setting, Source};
use overtake_platform::self_test;
use overtake_sim::bounds::MAX_UNORDERED_CONNECTIONS;
use overtake_sim::world::{Cuts, Selection, World, seconds};

use super::alone::Alone;
use crate::scenario::Scenario;

/// The bounds that a pass on production code covers, besides the scenario's clients and faults.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Coverage {
    /// No run was cut, and no time, order or random number was selected. The verdict then reads "proved" instead of
    /// "holds".
    pub is_exhaustive: bool,
    /// The pauses in one run.
    pub pauses: u8,
    /// The longest of them.
    pub longest_pause: Duration,
    /// Whether any client calls `work()`.
    pub has_work: bool,
    /// The longest `work()`, if that is stated or if it was too expensive to follow until the end of the lease.
    pub longest_work: Option<Duration>,
    /// The longest `work()` that ended with its client's lease.
    pub leased_work: Option<Duration>,
    /// The stated start window. Otherwise a client starts while another is still running.
    pub start_window: Option<Duration>,
    /// How many clients start late in one run, and how many `work()` steps take time.
    pub long_waits: u8,
    /// Whether a run with a pause has those too.
    pub waits_beside_pauses: bool,
    /// By how much one client's wall clock is ahead or behind.
    pub clock_skew: Duration,
    /// The reorderings of ready tasks or `select!` branches in one run.
    pub reorderings: u8,
    /// The requests in one run that overtake an earlier one of their client, if a run could have had more.
    pub overtakes: Option<u8>,
    /// The preemptions in one run, if the scenario bounds them and a run could have had more.
    pub preemptions: Option<u8>,
    /// The sampled streams of random numbers; 0 if no client draws any.
    pub random_streams: usize,
    /// The observations after which a client was not followed, if one had more.
    pub depth: Option<u16>,
    /// The earliest time at which a run was cut.
    pub horizon: Option<Duration>,
    /// How far into a pause or a `work()` step the other clients were followed, if `depth` ended that before its bound.
    pub cut_in_wait: Option<Duration>,
    /// The earliest time after which idle clients were taken to stay idle forever.
    pub idle_after: Option<Duration>,
    /// The properties that no run has put to the test: a goal that every run was cut before, or a default property of
    /// commands about a mark that is never set. The comparisons of results and of output count as properties here.
    pub untested: Vec<&'static str>,
    /// The clients that do not end when they run alone, if a run was cut or has stayed idle.
    pub endless: Vec<String>,
    /// Whether every client has ended in at least one run.
    pub has_complete_run: bool,
    is_work_stated: bool,
    lines: Vec<String>,
    wording: Source,
}

/// The runs beyond the complete searches, for which a pass claims nothing.
#[derive(Clone, Copy)]
pub(super) struct FurtherRuns {
    pub has_tried_other_instants: bool,
    /// How many had a clock that moves with every request; `None` if nobody can tell the time.
    pub moving_runs: Option<usize>,
}

fn count(count: usize, noun: &str) -> String {
    format!("{count} {noun}{}", if count == 1 { "" } else { "s" })
}

impl Coverage {
    pub(super) fn new(
        scenario: &Scenario,
        world: &World,
        selection: &Selection,
        cuts: &Cuts,
        further: FurtherRuns,
    ) -> Self {
        let (bounds, setup, millis) = (selection.bounds, world.setup(), Duration::from_millis);
        let random_streams = match setup.programs.iter().any(|program| program.has_drawn() || program.draws_numbers()) {
            true if scenario.draws_numbers() => scenario.streams().len(),
            // Each history was verified with a second seed.
            true if scenario.has_processes() => 2,
            // The extremes were tried on each history, and made no difference.
            true => 3,
            // Each history was verified with other keys.
            false if setup.programs.iter().any(|program| program.has_drawn_keys()) => 2,
            false => 0,
        };
        let reads_wall_clock = setup.programs.iter().any(|program| program.reads_wall_clock());
        let may_start_late = setup.clients.len() > 1 && bounds.start_window != Some(0);
        let selects = cuts.has_selected
            || scenario.time().ticks.are_on()
            || cuts.long_waits
            || cuts.overtakes
            || cuts.preemptions
            || cuts.bursts
            || scenario.has_background()
            || may_start_late && (selection.long_waits == 0 || reads_wall_clock || world.ever_had_keys_that_expire())
            || bounds.skew > 0 && reads_wall_clock
            || random_streams > 0
            || selection.reorderings == 0
            || world.automaton().reordering_sites() > 0
            || world.automaton().has_sampled_orders()
            || !self_test::reorders_tasks();
        let mut coverage = Self {
            is_exhaustive: !selects && cuts.horizon.is_none() && cuts.stalled.is_none(),
            pauses: setup.budget.interrupts,
            longest_pause: millis(if setup.budget.interrupts == 0 { 0 } else { bounds.longest_pause() }),
            has_work: cuts.has_work,
            longest_work: bounds.work.or(cuts.capped_work).map(millis),
            leased_work: cuts.leased_work.filter(|_| bounds.work.is_none()).map(millis),
            start_window: bounds.start_window.map(millis),
            long_waits: selection.long_waits,
            waits_beside_pauses: selection.waits_beside_pauses,
            clock_skew: millis(bounds.skew),
            reorderings: selection.reorderings,
            overtakes: selection.overtakes.filter(|_| cuts.overtakes),
            preemptions: selection.preemptions.filter(|_| cuts.preemptions),
            random_streams,
            depth: cuts.steps,
            horizon: cuts.horizon.map(millis),
            cut_in_wait: cuts.short_wait(bounds, false).map(millis),
            idle_after: cuts.stalled.map(millis),
            untested: Vec::new(),
            endless: Vec::new(),
            has_complete_run: false,
            is_work_stated: bounds.work.is_some(),
            lines: Vec::new(),
            wording: scenario.wording(),
        };
        coverage.lines = coverage.describe(scenario, selection, cuts, further);
        coverage
    }

    pub(super) fn set_ends(&mut self, world: &World, alone: &Alone, has_complete_run: bool) {
        let is_cut = self.horizon.is_some() || self.idle_after.is_some();
        self.endless =
            alone.endless().filter(|_| is_cut).map(|slot| world.setup().clients[slot].name.clone()).collect();
        self.has_complete_run = has_complete_run;
    }

    /// What a verdict leads with: a bound on preemptions, and how far the runs were followed if clients are endless
    /// workers or no run has ended.
    pub fn reservation(&self) -> Option<String> {
        let schedules = self.preemptions.map(|max| format!("only with at most {}", count(max.into(), "preemption")));
        let all: Vec<_> = schedules.into_iter().chain(self.reservation_on_length()).collect();
        (!all.is_empty()).then(|| all.join("; "))
    }

    fn reservation_on_length(&self) -> Option<String> {
        let who = match &self.endless[..] {
            [] if self.has_complete_run => return None,
            [] => "no run has ended".into(),
            [client] => format!("{client} is an endless worker"),
            clients => format!("{} are endless workers", clients.join(", ")),
        };
        let time = |time: Duration| seconds(time.as_millis() as u64);
        Some(match (self.depth, self.horizon, self.idle_after) {
            (Some(depth), ..) => format!("only for the first {depth} steps: {who}"),
            (None, Some(horizon), _) => format!("only for the first {}: {who}", time(horizon)),
            (None, None, Some(_)) => format!("only until the clients are idle: {who}"),
            (None, None, None) => who,
        })
    }

    /// How far the runs were followed, in a few words.
    pub fn extent(&self) -> &'static str {
        match (self.has_complete_run, self.horizon, self.idle_after) {
            (false, ..) => "no run was followed to its end",
            (true, Some(_), _) => "some runs were cut before their end",
            (true, None, Some(_)) => "every run was followed until it ended or stayed idle",
            (true, None, None) => "every run was followed to its end",
        }
    }

    /// The bounds in words, one for each line.
    pub fn lines(&self) -> &[String] {
        &self.lines
    }

    /// Advice on a default bound that can hide a bug.
    pub fn help(&self) -> Option<&'static str> {
        let setting = self.wording.name(Setting::Time("longest-work"));
        let help = format!("to check that a lease is long enough, state how long work() takes with {setting}");
        (self.has_work && !self.is_work_stated).then(|| advice::intern(help))
    }

    /// Records that fewer streams of random numbers were searched than planned.
    pub(super) fn set_streams(&mut self, streams: usize) {
        let [planned, searched] = [self.random_streams, streams].map(|it| count(it, "sampled stream"));
        self.lines.iter_mut().for_each(|line| *line = line.replace(&planned, &searched));
        self.random_streams = streams;
    }

    /// Of two searches, the one with the lower value has covered less.
    pub(super) fn strength(&self) -> impl Ord + use<> {
        let reached = self.cut_in_wait.unwrap_or(Duration::MAX);
        let (depth, overtakes) = (self.depth.unwrap_or(u16::MAX), self.overtakes.unwrap_or(u8::MAX));
        (self.is_exhaustive, reached, overtakes, self.waits_beside_pauses, depth, self.long_waits)
    }

    fn describe(&self, scenario: &Scenario, selection: &Selection, cuts: &Cuts, further: FurtherRuns) -> Vec<String> {
        let clients = scenario.foreground_size();
        let time = |time: Duration| seconds(time.as_millis() as u64);
        let pauses = match self.pauses {
            0 if scenario.time().ticks.are_on() => "0 pauses".into(),
            0 => "0 pauses: requests and replies take no time".into(),
            pauses => {
                let alone = if self.waits_beside_pauses { "" } else { ", in runs without late starts and long work" };
                format!("{} of up to {}{alone}", count(pauses.into(), "pause"), time(self.longest_pause))
            }
        };
        let work = cuts.has_work.then(|| {
            let length = match (self.longest_work, self.leased_work) {
                _ if self.long_waits == 0 => "0 s".into(),
                (Some(stated), _) if selection.bounds.work.is_some() => format!("up to {}", time(stated)),
                (Some(capped), _) => format!("up to {}, and never longer than its client's lease", time(capped)),
                (None, Some(lease)) if cuts.unleased_work => {
                    format!("up to {}, its client's lease; without one, up to 60 s or any timer", time(lease))
                }
                (None, Some(lease)) => format!("up to {}, its client's lease", time(lease)),
                (None, None) => "up to 60 s or until any timer, and never longer than its client's lease".into(),
            };
            match cuts.long_waits && self.long_waits > 0 {
                true => {
                    format!("work() of {length}; in one run, {} can take time", count(self.long_waits.into(), "step"))
                }
                false => format!("work() of {length}"),
            }
        });
        let preemptions = self.preemptions.map(|max| {
            format!(
                "{} of a client that could proceed; a late or reordered start counts as one",
                count(max.into(), "preemption")
            )
        });
        let late = usize::from(self.long_waits.min(self.preemptions.unwrap_or(u8::MAX))).min(clients - 1);
        let starts = (clients > 1).then(|| match self.start_window {
            _ if late == 0 => "0 late starts".into(),
            Some(Duration::ZERO) => "0 late starts".into(),
            Some(window) => format!("{} within {}", count(late, "late start"), time(window)),
            None if cuts.has_work && selection.bounds.work.is_none() => {
                format!("{} while another client is running; during its work(), within 45 s", count(late, "late start"))
            }
            None => format!("{} while another client is running", count(late, "late start")),
        });
        let workers = scenario.has_background().then(|| {
            let idle_time = seconds(scenario.idle_millis());
            let then = "the clients start at one of their polls, or the run ends";
            format!("background workers are idle after {idle_time} without a change, and then {then}")
        });
        let reorderings = count(self.reorderings.into(), "reordering");
        let threads = scenario.has_processes().then(|| {
            format!("a process's threads run until they block, the oldest first; in {reorderings}, the newest first")
        });
        let others = [
            Some(format!("clock skew of {}", time(self.clock_skew))),
            threads.is_none().then(|| format!("{reorderings} of tasks or select! branches")),
            (self.random_streams > 0)
                .then(|| format!("{} of random numbers", count(self.random_streams, "sampled stream"))),
        ];
        let others = others.into_iter().flatten().collect::<Vec<_>>();
        let overtakes = self.overtakes.filter(|_| cuts.overtakes_by_calls).map(|most| {
            let exceptions = if most == 0 { String::new() } else { format!(", except for {most}") };
            format!("a client's concurrent requests are served in the order of sending{exceptions}")
        });
        let bursts = cuts.bursts.then(|| {
            let max = MAX_UNORDERED_CONNECTIONS.get();
            format!("while a client opens or closes more than {max} connections at once, they keep their order")
        });
        let turns = self.overtakes.filter(|_| !cuts.overtakes_by_sessions.is_empty()).map(|most| {
            format!("a client's sessions take turns in the order of sending, with {}", count(most.into(), "overtake"))
        });
        let cut = self.horizon.map(|horizon| match self.depth {
            Some(depth) => format!("the first {depth} steps of each client; some runs go on beyond that"),
            None => format!("the first {}; some runs go on beyond that", time(horizon)),
        });
        let usual = scenario.policy().depth + scenario.policy().min_process_length;
        let is_lowered = scenario.has_processes() && scenario.time().depth.is_none();
        let lowered = self.depth.filter(|depth| is_lowered && *depth < usual).map(|_| {
            format!("fewer steps than the usual {usual}, which were too expensive; a stated depth is never lowered")
        });
        let horizon = selection.bounds.horizon.filter(|_| self.depth.is_some());
        let horizon = horizon.map(|horizon| format!("the first {}", seconds(horizon)));
        let idle = self
            .idle_after
            .map(|after| format!("clients that still only poll or wait after {} stay idle", time(after)));
        let short = self.cut_in_wait.map(|reached| {
            format!("at most {} into a pause or work(), where another client runs out of steps", time(reached))
        });
        let capped = cuts.wait_idle.then(|| {
            format!("a wait without a stated bound spans at most {} polls or heartbeats", selection.wait_idle)
        });
        let late = cuts
            .late_requests
            .then(|| format!("an abandoned request arrives within {}", seconds(selection.bounds.longest_pause())));
        let selected = cuts.has_selected.then(|| {
            let others = if further.has_tried_other_instants { "; random runs tried others" } else { "" };
            format!("starts, work and pauses end at selected instants{others}")
        });
        let searched = match scenario.time().ticks.are_on() {
            true => Some("each change of a server takes 1 ms, and reads take no time"),
            false => further.moving_runs.map(|_| "the clock is frozen between requests"),
        };
        let ticks = searched.map(|searched| match further.moving_runs {
            Some(runs @ 1..) => format!("{searched}; in {}, each request took 1 ms", count(runs, "further run")),
            _ => searched.into(),
        });
        let bounds = [
            preemptions,
            Some(pauses),
            work,
            starts,
            workers,
            Some(others.join(", ")),
            threads,
            overtakes,
            bursts,
            turns,
        ];
        bounds
            .into_iter()
            .chain([cut, lowered, short, horizon, capped, idle, late, selected, ticks])
            .flatten()
            .collect()
    }
}
