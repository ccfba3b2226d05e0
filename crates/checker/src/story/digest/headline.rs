//! The headline of a violation: the error instead of an exit code, and values cut to their difference.

use overtake_sim::program::Outcome;
use overtake_sim::world::World;

use super::super::moment::Moment;
use crate::output::values::{clipped, contrast, readable};
use crate::property::final_data::effects::{NOT_TOGETHER, TOO_OFTEN};

/// Precedes each line of a check's output in the reason.
const QUOTE: &str = "\n  | ";
const MAX_MESSAGE: usize = 400;
const MAX_LINE: usize = 600;

pub fn headline(world: &World, moments: &[Moment<'_>], because: &str) -> String {
    let headline = super::super::headline(because);
    let (first, quoted) = headline.split_once(QUOTE).unwrap_or((&headline, ""));
    let Some((who, status)) = first.strip_suffix('”').and_then(|it| it.split_once(" ended with the error “"))
    else {
        return headline.lines().map(difference).collect::<Vec<_>>().join("\n");
    };
    let logged = match quoted {
        "" => logged_by_failed(world, moments, who),
        quoted => quoted.split(QUOTE).map(String::from).collect(),
    };
    match error(&logged) {
        Some(error) => {
            let place = place(&logged).map(|place| format!("{place}, ")).unwrap_or_default();
            format!("{who} failed: {} ({place}{status})", clipped(&readable(&error), MAX_MESSAGE))
        }
        None => headline,
    }
}

/// The headline, unless it is only about results or effects, whose words may be the names of records by chance.
pub fn about_data(headline: &str) -> &str {
    let is_about_effects = [TOO_OFTEN, NOT_TOGETHER].iter().any(|start| headline.starts_with(start));
    if is_about_effects || headline.contains("only the results differ") { "" } else { headline }
}

/// A line of the form `NAME is A, and would be B`, with only the parts of the values that differ.
fn difference(line: &str) -> String {
    let parts = line.split_once(" is ").and_then(|(name, rest)| Some((name, rest.split_once(", and would be ")?)));
    let Some((name, (actual, serial))) = parts else { return clipped(&readable(line), MAX_LINE) };
    let [actual, serial] = match [actual, serial] {
        both if both.contains(&"absent") || both.iter().any(|it| it.contains("} and {")) => both.map(readable),
        _ => contrast(actual, serial),
    };
    format!("{} is {actual}, and would be {serial}", readable(name))
}

fn logged_by_failed(world: &World, moments: &[Moment<'_>], name: &str) -> Vec<String> {
    let Some(slot) = world.setup().clients.iter().position(|client| client.name == name) else { return Vec::new() };
    let has_failed = |moment: &&Moment<'_>| matches!(moment.after.client(slot).outcome(), Some(Outcome::Failed(_)));
    let until = moments.iter().find(has_failed).map_or(0, |moment| moment.number);
    let later =
        moments[..until].iter().flat_map(|it| it.after.client(slot).logged_since(Some(&it.before.client(slot))));
    world.view(world.initial()).client(slot).logged_since(None).into_iter().chain(later).collect()
}

/// The message of the error with which a program has ended, or else the last line that it has printed.
fn error(logged: &[String]) -> Option<String> {
    let names_error = |line: &&String| {
        let head = line.split(": ").next().unwrap_or_default();
        !line.starts_with([' ', '\t'])
            && !line.starts_with("Traceback")
            && (head.contains("Error") || head.contains("Exception"))
    };
    let is_python = logged.iter().any(|line| line.starts_with("Traceback"));
    let after = |found: Option<usize>| logged[found? + 1..].iter().find(|line| !line.starts_with(' '));
    let of_python = after(logged.iter().rposition(|line| line.starts_with("  File \""))).filter(|_| is_python);
    let of_rust = after(logged.iter().rposition(|line| line.contains(" panicked at ")));
    let last = || logged.iter().rfind(|line| !line.starts_with([' ', '\t', '}']) && !line.starts_with("Node.js v"));
    of_python.or(of_rust).or_else(|| logged.iter().rfind(names_error)).or_else(last).cloned()
}

/// The innermost frame of the user's code in a stack trace of Python or Node, as `FILE:LINE`.
fn place(logged: &[String]) -> Option<String> {
    const LIBRARIES: [&str; 5] = ["-packages/", "/lib/python", "node_modules/", "node:", "<"];
    let of_python = |line: &String| {
        let (file, rest) = line.trim_start().strip_prefix("File \"")?.split_once("\", line ")?;
        Some(format!("{file}:{}", rest.split(',').next()?))
    };
    let of_node = |line: &String| {
        let frame = line.strip_prefix("    at ")?.trim_end_matches([')', '{', ' ']).rsplit(['(', ' ']).next()?;
        Some(frame.trim_start_matches("file://").rsplit_once(':')?.0.to_owned()).filter(|it| it.contains(':'))
    };
    let mut frames = logged.iter().rev().filter_map(of_python).chain(logged.iter().filter_map(of_node));
    frames.find(|frame| !LIBRARIES.iter().any(|library| frame.contains(library)))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn error_and_place(log: &str) -> (String, Option<String>) {
        let lines: Vec<_> = log.lines().map(String::from).collect();
        (error(&lines).unwrap(), place(&lines))
    }

    #[test]
    fn the_error_and_the_users_frame_are_taken_from_a_stack_trace() {
        let python = "Traceback (most recent call last):\n  File \"app.py\", line 7, in pay\n    save()\n  \
                      File \"/x/site-packages/db.py\", line 9, in save\n    raise Taken\ndb.Taken: seat 4\nDETAIL: x";
        assert_eq!(error_and_place(python), ("db.Taken: seat 4".into(), Some("app.py:7".into())));
        let node = "app.js:3\n  throw new Error(1);\nError: ran twice\n    at f (node_modules/db.js:1:2)\n    \
                    at async main (app.js:16:51)\nNode.js v20.20.2";
        assert_eq!(error_and_place(node), ("Error: ran twice".into(), Some("app.js:16".into())));
        assert_eq!(error_and_place("starting\nout of stock"), ("out of stock".into(), None));
    }
}
