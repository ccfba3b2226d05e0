//! The texts of the clock's steps, and the selection under which a trace with these texts replays.

use std::fmt::Write;

use overtake_base::sort::Sort;

use super::idle::Poll;
use super::{ClockEvent, Phase, Scene, Selection, TimedStep};
use crate::world::state::Row;
use crate::world::{Action, Detail, World};

const ADVANCE: &str = "time passes until ";
const STALL: &str = "; nothing else ever happens";
const STOP: &str = "; the background workers are idle, and stop";
const SKEW: &str = ": its wall clock is ";
const REORDERING: &str = " in its next step";

/// Milliseconds as a decimal number of seconds, such as `20.001 s`.
pub fn seconds(millis: u64) -> String {
    let text = format!("{}.{:03}", millis / 1000, millis % 1000);
    format!("{} s", text.trim_end_matches('0').trim_end_matches('.'))
}

/// Reads what [`seconds`] has written at the start of a text, and returns the rest too.
fn parse_seconds(text: &str) -> Option<(u64, &str)> {
    let (number, rest) = text.split_once(" s")?;
    let nanos = crate::time::duration::parse(&format!("{number}s")).ok()?;
    Some((nanos / crate::time::duration::MILLISECOND, rest))
}

impl World {
    pub(in crate::world) fn clock_detail(&self, row: &[u32], step: TimedStep, event: ClockEvent) -> Detail {
        let (selection, slot) = (self.selection().expect("the world has a clock"), step.client().unwrap_or(0));
        let client = step.client().map_or("", |slot| &self.setup.clients[slot].name);
        let stores = &self.services.get(row.services()).stores;
        let text = match event {
            ClockEvent::Advance => self.describe_advance(&selection, row),
            ClockEvent::Expire(index) => {
                let what = &Scene::of(self, &selection, row).due()[usize::from(index)].what;
                format!("{} reaches the end of its TTL", stores.at(what.kind()).describe_expiring(what))
            }
            ClockEvent::Hold => format!("{client}: does not start yet"),
            ClockEvent::Start => format!("{client}: starts"),
            ClockEvent::Pause => format!("{client}: pauses"),
            ClockEvent::Resume => {
                let clock = self.clock(row).expect("the world has a clock");
                let Phase::Paused(since) = clock.clients[slot].phase else { unreachable!("the client is paused") };
                format!("{client}: resumes after {}", seconds(clock.now - since))
            }
            ClockEvent::Skew(index) => {
                let skew = selection.skews[usize::from(index)];
                format!("{client}{SKEW}{} {}", seconds(skew.unsigned_abs()), if skew > 0 { "ahead" } else { "behind" })
            }
            ClockEvent::Reorder(index) => {
                let reordering = ClockEvent::reordering(index);
                let which = if reordering.second { "second" } else { "last" };
                let what = if reordering.tasks { "ready task" } else { "branch of a select!" };
                format!("{client}: polls the {which} {what} first{REORDERING}")
            }
        };
        Detail { client: client.into(), action: Action::Store(text), order: 0, unpolled: false }
    }

    fn describe_advance(&self, selection: &Selection, row: &[u32]) -> String {
        let Some(advance) = self.advance(selection, row) else { return "time passes".into() };
        let mut text = format!("{ADVANCE}{}", seconds(advance.to.clock.now));
        for (slot, (poll, count)) in advance.polls.iter().cloned().enumerate() {
            let request = match poll {
                Some(Poll::Call(call)) => call.to_string(),
                Some(Poll::Request(mut request)) => {
                    self.own_names(&mut request, slot, false);
                    request.to_string()
                }
                None => continue,
            };
            let times = if count == 1 { "once".into() } else { format!("{count} times") };
            let _ = write!(text, "; {} repeats {request} {times}", self.setup.clients[slot].name);
        }
        let scene = advance.to.scene(self, selection);
        match scene.clock.is_stalled {
            true if scene.foreground().all(|slot| scene.is_over(slot)) && self.workers.any() => text + STOP,
            true => text + STALL,
            false => text,
        }
    }

    /// Makes new engines offer every step that the clock adds to this trace, whatever the bounds of the search were.
    #[doc(hidden)]
    pub fn select_for_trace(&self, steps: &[String]) {
        let Some(mut selection) = self.selection().map(|selection| Selection::unlimited(selection.bounds)) else {
            return;
        };
        let advances = steps.iter().filter(|step| !step.ends_with(STALL)).filter_map(|step| step.strip_prefix(ADVANCE));
        selection.trace_instants = advances.filter_map(|rest| Some(parse_seconds(rest)?.0)).collect();
        selection.trace_instants.order();
        let skews = steps.iter().filter_map(|step| parse_seconds(step.rsplit_once(SKEW)?.1));
        let skews = skews.map(|(skew, rest)| if rest == " ahead" { skew as i64 } else { -(skew as i64) });
        selection.skews = skews.take(1).chain(selection.skews).collect();
        selection.skews.dedup();
        selection.reorderings = steps.iter().filter(|step| step.ends_with(REORDERING)).count().min(15) as u8;
        selection.reorders_everywhere = true;
        selection.bounds.start_window = selection.bounds.start_window.filter(|window| *window > 0);
        self.select(selection);
    }

    /// Whether a trace with this step can only come from a world with a clock.
    #[doc(hidden)]
    pub fn is_timed_step(step: &str) -> bool {
        step.starts_with(ADVANCE) || step.ends_with(REORDERING) || step.contains(SKEW)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn seconds_are_read_as_they_are_written() {
        for (millis, text) in [(0, "0 s"), (30, "0.03 s"), (20_000, "20 s"), (20_001, "20.001 s"), (100_100, "100.1 s")]
        {
            assert_eq!(seconds(millis), text);
            assert_eq!(parse_seconds(&format!("{text} ahead")), Some((millis, " ahead")));
        }
    }
}
