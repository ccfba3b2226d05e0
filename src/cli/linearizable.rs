//! `linearizable`: checks a recorded history.

use std::path::PathBuf;

use overtake_checker::linearizability::{Argument, MAX_CONFIGURATIONS, Model, Outcome as Found, check_file};
use serde_json::json;

use super::exit::{Exit, Failure, Outcome};
use super::screen::{BAD, BUG, GOOD, grouped, say, styled};

#[derive(clap::Args, Debug)]
pub(super) struct Args {
    /// The history: lines of `PROCESS call WORDS` and `PROCESS return WORDS`, or JSON lines
    file: PathBuf,
    /// The object: register, cas (a register with versions), counter, set, kv (registers by key)
    #[arg(long)]
    model: Model,
    /// Configurations to try for each object before the verdict is "undecided"
    #[arg(long, value_name = "N", default_value_t = MAX_CONFIGURATIONS)]
    configurations: usize,
    /// Print JSON
    #[arg(long)]
    json: bool,
}

pub(super) fn run(args: &Args) -> Outcome {
    let Args { file, model, .. } = args;
    let verdict = check_file(file, *model, args.configurations).map_err(Failure::bad_input)?;
    let (exit, word) = match &verdict.outcome {
        Found::Holds => (Exit::AsExpected, "linearizable"),
        Found::Violated(_) => (Exit::Falsified, "not linearizable"),
        Found::Undecided => (Exit::Inconclusive, "undecided"),
    };
    if args.json {
        say(json!({
            "file": file.display().to_string(),
            "model": verdict.model.name(),
            "verdict": word,
            "calls": verdict.operations,
            "unanswered": verdict.unanswered,
            "objects": verdict.objects,
            "configurations": verdict.configurations,
            "argument": verdict.violation().map(argument),
            "exit": exit as u8,
        }))?;
        return Ok(exit);
    }
    let style = match exit {
        Exit::AsExpected => GOOD,
        Exit::Falsified => BUG,
        _ => BAD,
    };
    let mut counts = format!("{} calls", grouped(verdict.operations));
    if verdict.unanswered > 0 {
        counts += &format!(", {} of them without a reply", grouped(verdict.unanswered));
    }
    if verdict.objects > 1 {
        counts += &format!(", on {} keys", grouped(verdict.objects));
    }
    let configurations = grouped(verdict.configurations);
    say(format!("{} as a {}: {counts}; {configurations} configurations tried", styled(style, word), model.name()))?;
    match &verdict.outcome {
        Found::Holds => {}
        Found::Violated(argument) => say(argument)?,
        Found::Undecided => {
            say("  help: the search reached its limit; raise --configurations")?;
        }
    }
    Ok(exit)
}

fn argument(argument: &Argument) -> serde_json::Value {
    json!({
        "key": argument.key,
        "line": argument.line,
        "call": argument.call,
        "answer": argument.answer,
        "needs": argument.needs,
        "order": argument.order,
        "open": argument.open,
        "states": argument.finals,
        "more_states": argument.more,
    })
}
