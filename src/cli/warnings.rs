//! The warnings and notices of a pass in the terminal and in JSON.

use overtake_checker::{Checked, Warning};
use serde_json::{Value, json};

use super::CommandLine;
use super::exit::Outcome;
use super::result::ScenarioResult;
use super::screen::{BAD, BUG, counted, field, paragraph, quoted, say, styled};

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Level {
    Warning,
    Notice,
}

impl Level {
    /// Its name in the terminal, in JUnit and in GitHub's annotations.
    pub fn word(self) -> &'static str {
        match self {
            Self::Warning => "warning",
            Self::Notice => "notice",
        }
    }
}

/// A warning or a notice, and the file of its trace.
pub(super) struct SavedWarning {
    pub level: Level,
    pub warning: Warning,
    pub file: Option<String>,
}

impl SavedWarning {
    /// The warnings of a check and then its notices, as yet without files.
    pub fn all_of(checked: &Checked) -> Vec<Self> {
        let levels = [(Level::Warning, checked.warnings()), (Level::Notice, checked.notices())];
        let unsaved = |level, warning: &Warning| Self { level, warning: warning.clone(), file: None };
        levels.into_iter().flat_map(|(level, all)| all.iter().map(move |it| unsaved(level, it))).collect()
    }

    /// The message and its cure.
    pub fn text(&self) -> String {
        format!("{}\nhelp: {}", self.warning.message, self.warning.help)
    }

    /// The keys are part of the interface.
    fn json(&self) -> Value {
        let Warning { kind, property, message, help, trace, .. } = &self.warning;
        json!({
            "kind": kind,
            "property": property,
            "message": message,
            "help": help,
            "steps": trace.as_ref().map(|trace| trace.all_steps()),
            "file": self.file,
        })
    }
}

/// The JSON of those at this level.
pub(super) fn json(all: &[SavedWarning], level: Level) -> Value {
    all.iter().filter(|it| it.level == level).map(SavedWarning::json).collect()
}

/// `1 warning` and `2 notices`, for the levels that occur.
pub(super) fn counts<'a>(all: impl Iterator<Item = &'a SavedWarning> + Clone) -> Vec<String> {
    let counts =
        [Level::Warning, Level::Notice].map(|level| (level, all.clone().filter(|it| it.level == level).count()));
    counts.into_iter().filter(|(_, count)| *count > 0).map(|(level, count)| counted(count, level.word())).collect()
}

pub(super) fn print(line: &CommandLine, result: &ScenarioResult) -> Outcome<()> {
    for SavedWarning { level, warning, file } in &result.warnings {
        say("")?;
        let label = styled(if *level == Level::Warning { BAD } else { BUG }, format!("{}:", level.word()));
        paragraph(2, &format!("{label} {}", warning.message))?;
        field("help", warning.help)?;
        file.iter().try_for_each(|file| field("replay", format!("{} replay {}", line.program, quoted(file))))?;
    }
    if result.warnings.is_empty() { Ok(()) } else { say("") }
}
