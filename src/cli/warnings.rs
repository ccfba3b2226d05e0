//! The warnings of a pass in the terminal and in JSON.

use overtake_checker::Warning;
use serde_json::{Value, json};

use super::CommandLine;
use super::exit::Outcome;
use super::result::ScenarioResult;
use super::screen::{BAD, field, paragraph, quoted, say, styled};

/// A warning and the file of its trace.
pub(super) struct SavedWarning {
    pub warning: Warning,
    pub file: Option<String>,
}

impl SavedWarning {
    /// The message and its cure.
    pub fn text(&self) -> String {
        format!("{}\nhelp: {}", self.warning.message, self.warning.help)
    }

    /// The keys are part of the interface.
    pub fn json(&self) -> Value {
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

pub(super) fn print(line: &CommandLine, result: &ScenarioResult) -> Outcome<()> {
    for SavedWarning { warning, file } in &result.warnings {
        say("")?;
        paragraph(2, &format!("{} {}", styled(BAD, "warning:"), warning.message))?;
        field("help", warning.help)?;
        file.iter().try_for_each(|file| field("replay", format!("{} replay {}", line.program, quoted(file))))?;
    }
    if result.warnings.is_empty() { Ok(()) } else { say("") }
}
