//! From the probability that one run fails to incidents per month.

use overtake_checker::odds::{Estimate, at_least_one, usual_months};
use serde_json::{Value, json};

use crate::cli::exit::{Exit, Outcome};
use crate::cli::screen::{field, grouped, say};

/// How many runs a month has.
#[derive(Clone, Copy)]
pub(super) struct Traffic {
    pub things: f64,
    pub cases: f64,
    /// Runs per month for each thing and case.
    pub runs: f64,
}

impl Traffic {
    /// The expected number of incidents per month.
    pub fn incidents(self, probability: f64) -> f64 {
        self.things * self.cases * self.runs * probability
    }

    pub fn print(self, probability: &Estimate) -> Outcome<()> {
        let [expected, low, high] = [probability.value, probability.low, probability.high].map(|p| self.incidents(p));
        let interval = if low < high { format!(" ({} to {})", number(low), number(high)) } else { String::new() };
        let months = number(100.0 * at_least_one(expected));
        field(
            "incidents",
            format!("{}{interval} per month; {months} % of all months have at least one", number(expected)),
        )
    }

    pub fn json(self, probability: &Estimate) -> Value {
        let expected = self.incidents(probability.value);
        json!({
            "things": self.things,
            "runs_a_month": self.runs,
            "cases": self.cases,
            "expected": expected,
            "low": self.incidents(probability.low),
            "high": self.incidents(probability.high),
            "at_least_one": at_least_one(expected),
            "months": usual_months(expected),
        })
    }
}

/// Formats a number for reading.
pub(super) fn number(x: f64) -> String {
    match x {
        0.0 => "0".into(),
        x if x >= 1_000.0 => grouped(x.round() as usize),
        x if x >= 0.01 => format!("{x:.2}"),
        x => format!("{x:.1e}"),
    }
}

/// `--slide`: checks the worked example on Murphy's law from Marco Schumacher's talk
/// "Race conditions in distributed systems".
pub(super) fn slide(as_json: bool) -> Outcome {
    let (chance, more_carts, claimed) = (1e-9, 100_000.0, 20.0);
    let traffic @ Traffic { things, cases, runs } = Traffic { things: 500_000.0, cases: 100.0, runs: 20.0 };
    let incidents = traffic.incidents(chance);
    let more = Traffic { things: more_carts, ..traffic }.incidents(chance);
    let lines = [
        format!("{cases} cases × {} carts × {runs} events × {chance:e} = {incidents:.1} a month", number(things)),
        format!("{} more carts add {more:.1} a month, where the slide claims {claimed}", number(more_carts)),
    ];
    if as_json {
        say(json!({
            "chance": chance,
            "cases": cases,
            "carts": things,
            "events_a_cart": runs,
            "incidents_a_month": incidents,
            "more_carts": more_carts,
            "claimed_more": claimed,
            "more": more,
            "off_by": claimed / more,
            "lines": lines,
            "exit": 0,
        }))?;
    } else {
        lines.iter().try_for_each(say)?;
    }
    Ok(Exit::AsExpected)
}
