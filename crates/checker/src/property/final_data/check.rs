//! Runs a program against the final data.

use overtake_platform::Refusal;
use overtake_sim::bounds::MAX_SOLO_STEPS;
use overtake_sim::program::{End, Outcome, Program, ProgramError};
use overtake_sim::world::{Ending, Ignored, Record, ServerData, Setup, Solo, View};
use rustc_hash::FxHashMap;

use super::{Judgement, timestamps};

/// How many of a program's last lines a message has.
const MAX_LINES: usize = 20;

pub(crate) struct FinalCheck {
    pub(super) program: Program,
    solo: Solo,
    known: FxHashMap<ServerData, Option<String>>,
    /// The first data that was searched for timestamps, and how many of its records have one.
    first: Option<(ServerData, usize)>,
}

impl FinalCheck {
    /// The setup's only client is the check.
    pub fn new(setup: Setup, end: Option<End>) -> Self {
        let program = setup.programs[0].clone();
        Self { program, solo: Solo::new(setup.into()).verifying().until(end), known: FxHashMap::default(), first: None }
    }

    pub(super) fn judge(&mut self, view: &View<'_>) -> Judgement {
        let data = ServerData::of(view);
        // A program that reads the clock is executed anew for each start time, so timeless data is tried at time 0.
        if data.now() > 0 && !self.has_timestamps(&data) && self.run(data.clone().rewound())?.is_none() {
            return Ok(None);
        }
        self.run(data)
    }

    /// Only reads in which the data differs from the first.
    fn has_timestamps(&mut self, data: &ServerData) -> bool {
        let is_timed = |record: &&Record| timestamps::occur_in(&format!("{} {}", record.name, record.value));
        let (count, all) = (|records: Vec<Record>| records.iter().filter(is_timed).count(), Ignored::default());
        let (first, in_first) = self.first.get_or_insert_with(|| (data.clone(), count(data.records(&all))));
        let [added, removed] = data.records_beside(first, &all).map(count);
        *in_first + added > removed
    }

    fn run(&mut self, data: ServerData) -> Judgement {
        if let Some(known) = self.known.get(&data) {
            return Ok(known.clone());
        }
        let run = self.solo.run(0, &data)?;
        let violation = match run.ending {
            Ending::Ended(Outcome::Finished) => None,
            Ending::Ended(Outcome::Failed(error)) => Some(format!("the check ended with the error “{error}”")),
            Ending::Ended(Outcome::Panicked(message)) => Some(format!("the check panicked: {message}")),
            Ending::Hangs(why) => Some(format!("the check never ends: {why}")),
            Ending::Cut => {
                let evidence = format!("the check has not ended within {} steps", MAX_SOLO_STEPS.get());
                let what = Refusal::limit(with_log(evidence, &run.logged), "bound the check's loops").to_string();
                return Err(ProgramError::Limit { program: self.program.name().into(), what });
            }
        };
        let violation = violation.map(|sentence| with_log(sentence, &run.logged));
        self.known.insert(data, violation.clone());
        Ok(violation)
    }
}

/// The sentence, followed by the last lines that a program has logged.
pub(crate) fn with_log(mut sentence: String, logged: &[String]) -> String {
    let lines: Vec<_> = logged.iter().flat_map(|entry| entry.lines()).collect();
    let omitted = lines.len().saturating_sub(MAX_LINES);
    if omitted > 0 {
        sentence += &format!("\n  | ({omitted} earlier lines)");
    }
    lines[omitted..].iter().fold(sentence, |text, line| text + "\n  | " + line)
}
