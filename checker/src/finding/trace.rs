//! Traces as text: one file a finding, read and edited by people, replayed for ever.

use std::fmt;

/// First line of every trace.
const HEAD: &str = "overtake trace 1";
/// The line in front of the steps that repeat.
const FOR_EVER: &str = "for ever:";

/// A finding: what to run, the steps, and what they violate.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Trace {
    /// What was found, in a line.
    pub title: String,
    /// Where the scenario comes from.
    pub source: String,
    /// Name of the scenario.
    pub scenario: String,
    /// Number of clients.
    pub clients: usize,
    /// The faults allowed: kind and number.
    pub faults: Vec<(String, u8)>,
    /// Name of the property that the last state violates.
    pub violates: String,
    /// How it does, in a sentence.
    pub because: String,
    /// The scenario with the repaired program.
    pub fixed_by: String,
    /// The scenario with smaller bounds, where nothing but smaller bounds help; then `fixed_by` is empty.
    pub holds_within: String,
    /// The steps by name.
    pub steps: Vec<String>,
    /// The steps that then repeat for ever, for a property about what happens at last.
    pub cycle: Vec<String>,
    /// What must be typed to find it again; empty where it was found exhaustively.
    pub found_by: String,
}

impl Trace {
    /// The name of its file. `of` tells findings apart that are called the same; it is empty where there is only one.
    pub fn file_name(&self, of: &str) -> String {
        let of = if of.is_empty() { String::new() } else { format!("--{}", slug(of)) };
        format!("{}--{}{of}.trace", slug(&self.scenario), slug(&self.violates))
    }
}

/// Why a text is not a trace.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Malformed {
    /// Line, from 1.
    pub line: usize,
    /// What is wrong with it, and what would be right.
    pub why: String,
}

impl fmt::Display for Malformed {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "line {}: {}", self.line, self.why)
    }
}

impl std::error::Error for Malformed {}

/// Stands for a line break in a value, such as the message of `assert_eq!`.
const NEWLINE: &str = "⏎";

impl fmt::Display for Trace {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "{HEAD}")?;
        writeln!(f, "title: {}", self.title.replace('\n', NEWLINE))?;
        if !self.source.is_empty() {
            writeln!(f, "source: {}", self.source)?;
        }
        writeln!(f, "scenario: {}", self.scenario)?;
        if self.clients > 0 {
            writeln!(f, "clients: {}", self.clients)?;
        }
        let faults: Vec<String> = self.faults.iter().map(|(kind, n)| format!("{kind} {n}")).collect();
        if !faults.is_empty() {
            writeln!(f, "faults: {}", faults.join(", "))?;
        } else if self.clients > 0 {
            // Programs of threads have no budget: their faults are steps like others.
            writeln!(f, "faults: none")?;
        }
        writeln!(f, "violates: {}", self.violates)?;
        writeln!(f, "because: {}", self.because.replace('\n', NEWLINE))?;
        let optional =
            [("fixed by", &self.fixed_by), ("holds within", &self.holds_within), ("found by", &self.found_by)];
        for (key, value) in optional.into_iter().filter(|(_, value)| !value.is_empty()) {
            writeln!(f, "{key}: {value}")?;
        }
        writeln!(f, "\nsteps:")?;
        for step in &self.steps {
            writeln!(f, "  {step}")?;
        }
        if !self.cycle.is_empty() {
            writeln!(f, "\n{FOR_EVER}")?;
        }
        for step in &self.cycle {
            writeln!(f, "  {step}")?;
        }
        Ok(())
    }
}

impl Trace {
    /// The steps, and once those that repeat.
    pub fn all_steps(&self) -> Vec<String> {
        [self.steps.as_slice(), &self.cycle].concat()
    }
}

impl std::str::FromStr for Trace {
    type Err = Malformed;

    fn from_str(text: &str) -> Result<Self, Malformed> {
        let bad = |line: usize, why: String| Malformed { line: line + 1, why };
        let mut lines = text.lines().enumerate();
        match lines.next() {
            Some((_, HEAD)) => {}
            Some((_, other)) if other.starts_with("overtake trace") => {
                return Err(bad(
                    0,
                    format!("{other:?} is a version that this program does not read; it reads {HEAD:?}"),
                ));
            }
            _ => return Err(bad(0, format!("a trace starts with the line {HEAD:?}"))),
        }
        let mut trace = Trace::default();
        let (mut in_steps, mut in_cycle) = (false, false);
        let mut known: Vec<&str> = Vec::new();
        for (at, line) in lines {
            let trimmed = line.trim();
            if trimmed.is_empty() || trimmed.starts_with('#') {
                continue;
            }
            if in_steps && !in_cycle && trimmed == FOR_EVER {
                in_cycle = true;
            } else if in_cycle {
                trace.cycle.push(trimmed.to_owned());
            } else if in_steps {
                trace.steps.push(trimmed.to_owned());
            } else if trimmed == "steps:" {
                in_steps = true;
            } else {
                let Some((key, value)) = trimmed.split_once(':') else {
                    return Err(bad(at, format!("{trimmed:?} is not of the form `key: value`")));
                };
                if known.contains(&key) {
                    return Err(bad(at, format!("{key:?} is there twice; a trace says it once")));
                }
                known.push(key);
                trace.set(key, value.trim()).map_err(|why| bad(at, why))?;
            }
        }
        let last = text.lines().count().saturating_sub(1);
        if !known.contains(&"scenario") || !known.contains(&"violates") {
            return Err(bad(last, "a trace names its scenario and the property that it violates".into()));
        }
        if !in_steps {
            return Err(bad(last, "a trace ends with a line `steps:` and the steps".into()));
        }
        Ok(trace)
    }
}

impl Trace {
    /// Takes a line of the head.
    fn set(&mut self, key: &str, value: &str) -> Result<(), String> {
        let text = || value.replace(NEWLINE, "\n");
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
                    Ok(0) => return Err("a world has at least 1 client".into()),
                    Ok(clients) => clients,
                    Err(_) => return Err(format!("{value:?} is not a number of clients")),
                };
            }
            "faults" => self.faults = faults(value)?,
            other => return Err(format!("there is no key {other:?} in a trace")),
        }
        Ok(())
    }
}

/// A name as part of a file name, and as an anchor: letters and digits, the rest as single dashes.
pub fn slug(name: &str) -> String {
    let words: Vec<&str> = name.split(|c: char| !c.is_ascii_alphanumeric()).filter(|word| !word.is_empty()).collect();
    if words.is_empty() { "scenario".into() } else { words.join("-").to_lowercase() }
}

/// The kinds of faults, as traces name them.
pub const FAULTS: &[&str] = &overtake_sim::world::Fault::NAMES;

fn faults(text: &str) -> Result<Vec<(String, u8)>, String> {
    if text == "none" || text.is_empty() {
        return Ok(Vec::new());
    }
    let fault = |part: &str| {
        let (kind, number) = part.trim().split_once(' ').ok_or(format!("{part:?} is not of the form `kind number`"))?;
        if !FAULTS.contains(&kind) {
            return Err(format!("{kind:?} is no kind of fault; there are {}", FAULTS.join(", ")));
        }
        match number.trim().parse() {
            Ok(n) if n <= 15 => Ok((kind.to_owned(), n)),
            _ => Err(format!("{number:?} is not a number of faults from 0 to 15")),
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
    fn slugs() {
        assert_eq!(slug("O01: wake-up, taken for “my turn”!"), "o01-wake-up-taken-for-my-turn");
        assert_eq!(slug("…"), "scenario");
    }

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
