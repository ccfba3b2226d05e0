//! The `overtake trace 1` text format: its fields, printer and parser.

use std::fmt;

use super::escape::{self, excerpt, unescape};
use super::extract;

/// First line of every trace.
pub(super) const HEAD: &str = "overtake trace 1";
/// The heading of the steps.
pub(super) const STEPS: &str = "steps:";
/// The heading of the cycle.
pub(super) const FOR_EVER: &str = "for ever:";

/// A counterexample: the scenario, the steps, and the property that they violate.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Trace {
    /// A one-line summary.
    pub title: String,
    /// The source of the scenario.
    pub source: String,
    /// Name of the scenario.
    pub scenario: String,
    /// Number of clients.
    pub clients: usize,
    /// The faults allowed: kind and number.
    pub faults: Vec<(String, u8)>,
    /// Name of the property that the last state violates.
    pub violates: String,
    /// A one-sentence explanation of the violation.
    pub because: String,
    /// The name of the scenario with the fixed program.
    pub fixed_by: String,
    /// The name of a scenario with smaller bounds, if only smaller bounds avoid the violation. `fixed_by` is then
    /// empty.
    pub holds_within: String,
    /// The text of each step.
    pub steps: Vec<String>,
    /// The cycle of a liveness counterexample.
    pub cycle: Vec<String>,
    /// The command that reproduces the finding; empty for an exhaustive search.
    pub found_by: String,
}

/// An error from parsing a trace.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Malformed {
    /// The 1-based line number.
    pub line: usize,
    /// The cause and the expected input.
    pub why: String,
}

impl fmt::Display for Malformed {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "line {}: {}", self.line, self.why)
    }
}

impl std::error::Error for Malformed {}

impl fmt::Display for Trace {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "{HEAD}")?;
        writeln!(f, "title: {}", escape::value(&self.title))?;
        if !self.source.is_empty() {
            writeln!(f, "source: {}", escape::value(&self.source))?;
        }
        writeln!(f, "scenario: {}", escape::value(&self.scenario))?;
        if self.clients > 0 {
            writeln!(f, "clients: {}", self.clients)?;
        }
        let faults: Vec<String> = self.faults.iter().map(|(kind, n)| format!("{kind} {n}")).collect();
        if !faults.is_empty() {
            writeln!(f, "faults: {}", faults.join(", "))?;
        } else if self.clients > 0 {
            // Threaded programs have no fault budget: their faults are ordinary steps.
            writeln!(f, "faults: none")?;
        }
        writeln!(f, "violates: {}", escape::value(&self.violates))?;
        writeln!(f, "because: {}", escape::value(&self.because))?;
        let optional =
            [("fixed by", &self.fixed_by), ("holds within", &self.holds_within), ("found by", &self.found_by)];
        for (key, value) in optional.into_iter().filter(|(_, value)| !value.is_empty()) {
            writeln!(f, "{key}: {}", escape::value(value))?;
        }
        writeln!(f, "\n{STEPS}")?;
        for step in &self.steps {
            writeln!(f, "  {}", escape::step(step))?;
        }
        if !self.cycle.is_empty() {
            writeln!(f, "\n{FOR_EVER}")?;
        }
        for step in &self.cycle {
            writeln!(f, "  {}", escape::step(step))?;
        }
        Ok(())
    }
}

impl Trace {
    /// The steps followed by one iteration of the cycle.
    pub fn all_steps(&self) -> Vec<String> {
        [self.steps.as_slice(), &self.cycle].concat()
    }
}

impl std::str::FromStr for Trace {
    type Err = Malformed;

    fn from_str(text: &str) -> Result<Self, Malformed> {
        let all = extract::split(text);
        let lines = extract::body(&all)?;
        let heading = lines.iter().position(|line| line.text == STEPS);
        let mut trace = Trace::default();
        let mut known: Vec<&str> = Vec::new();
        for line in &lines[..heading.unwrap_or(lines.len())] {
            let Some((key, value)) = line.text.split_once(':') else {
                let text = excerpt(line.text);
                return Err(line.error(format!(
                    "{text:?} is not of the form `key: value`; was a long line wrapped, or is `{STEPS}` missing?"
                )));
            };
            let key = key.trim_end();
            if known.contains(&key) {
                return Err(line.error(format!("{key:?} appears twice; remove one")));
            }
            known.push(key);
            trace.set(key, value.trim()).map_err(|why| line.error(why))?;
        }
        let Some(heading) = heading else {
            return Err(Malformed { line: all.len(), why: format!("the trace ends before the line `{STEPS}`") });
        };
        if let Some(missing) = ["scenario", "violates"].into_iter().find(|key| !known.contains(key)) {
            return Err(lines[heading].error(format!("the line `{missing}: NAME` is missing before the steps")));
        }
        let parts = lines[heading + 1..].splitn(2, |line| line.text == FOR_EVER);
        let mut parts = parts.map(|part| part.iter().map(|line| unescape(line.text)).collect());
        trace.steps = parts.next().unwrap_or_default();
        trace.cycle = parts.next().unwrap_or_default();
        Ok(trace)
    }
}

impl Trace {
    /// Parses one header field.
    fn set(&mut self, key: &str, value: &str) -> Result<(), String> {
        let text = || unescape(value);
        match key {
            "title" => self.title = text(),
            "source" => self.source = text(),
            "scenario" => self.scenario = text(),
            "violates" => self.violates = text(),
            "because" => self.because = text(),
            "fixed by" | "holds within" if value.is_empty() => {
                return Err(format!("`{key}` names a scenario; without one, leave it out"));
            }
            "fixed by" => self.fixed_by = text(),
            "holds within" => self.holds_within = text(),
            "found by" => self.found_by = text(),
            "clients" => {
                self.clients = match value.parse() {
                    Ok(0) => return Err("a scenario has at least 1 client".into()),
                    Ok(clients) => clients,
                    Err(_) => return Err(format!("{:?} is not a number of clients", excerpt(value))),
                };
            }
            "faults" => self.faults = faults(value)?,
            other => return Err(format!("there is no key {:?} in a trace", excerpt(other))),
        }
        Ok(())
    }
}

/// The kinds of faults, as traces name them.
pub const FAULTS: &[&str] = &overtake_sim::world::Fault::NAMES;

fn faults(text: &str) -> Result<Vec<(String, u8)>, String> {
    if text == "none" || text.is_empty() {
        return Ok(Vec::new());
    }
    let fault = |part: &str| {
        let (kind, number) = part
            .trim()
            .split_once(char::is_whitespace)
            .ok_or_else(|| format!("{:?} is not of the form `kind number`", excerpt(part)))?;
        if !FAULTS.contains(&kind) {
            return Err(format!("{:?} is not a kind of fault; the kinds are {}", excerpt(kind), FAULTS.join(", ")));
        }
        match number.trim().parse() {
            Ok(n) if n <= 15 => Ok((kind.to_owned(), n)),
            _ => Err(format!("{:?} is not a number of faults from 0 to 15", excerpt(number))),
        }
    };
    let mut all: Vec<(String, u8)> = Vec::new();
    for part in text.split(',') {
        let (kind, number) = fault(part)?;
        if all.iter().any(|(known, _)| *known == kind) {
            return Err(format!("{kind:?} is there twice"));
        }
        all.push((kind, number));
    }
    Ok(all)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn bad_lines_are_named() {
        for (text, line) in [
            ("", 1),
            ("overtake trace 9\n", 1),
            ("overtake trace 1\nscenario: a\nviolates: b\n", 3),
            ("overtake trace 1\nnonsense\n", 2),
            ("overtake trace 1\nfaults: floods 1\n", 2),
            ("overtake trace 1\nfaults: crashes 99\n", 2),
            ("overtake trace 1\nclients: many\n", 2),
            ("overtake trace 1\ncolour: red\n", 2),
            ("overtake trace 1\nsteps:\n", 2),
            ("overtake trace 1\nclients: 0\n", 2),
            ("overtake trace 1\nscenario: a\nscenario: b\n", 3),
            ("overtake trace 1\nfixed by:\n", 2),
            ("overtake trace 1\nfaults: crashes 1, crashes 2\n", 2),
        ] {
            assert_eq!(text.parse::<Trace>().unwrap_err().line, line, "{text:?}");
        }
    }
}
