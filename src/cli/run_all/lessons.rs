//! The end of the main job: the central conclusions of the built-in scenarios, with this run's evidence for each.

use overtake_checker::story::headline;

use crate::cli::exit::Outcome;
use crate::cli::result::ScenarioResult;
use crate::cli::screen::{BUG, FAINT, GOOD, STRONG, paragraph, say, styled};

/// A conclusion, and the two scenarios that support it.
struct Lesson {
    topic: &'static str,
    conclusion: &'static str,
    falsified: &'static str,
    proved: &'static str,
}

const LESSONS: [Lesson; 5] = [
    Lesson {
        topic: "Locks",
        conclusion: "A ZooKeeper lock survives lost connections and sessions, if a woken waiter checks its turn again.",
        falsified: "wake-up taken for my turn",
        proved: "predecessor lock, 1 disconnect and 1 expiry",
    },
    Lesson {
        topic: "Herds",
        conclusion: "If waiters watch the parent node, a release wakes them all. Watch the predecessor instead.",
        falsified: "watches the parent",
        proved: "watches the predecessor",
    },
    Lesson {
        topic: "Full GCs",
        conclusion: "A pause can outlast the session, so a lock alone does not protect data. Use a fencing token.",
        falsified: "a write without a token",
        proved: "fenced by czxid",
    },
    Lesson {
        topic: "Lost updates",
        conclusion: "Reading a document and writing it back loses updates. Use an atomic update such as $inc.",
        falsified: "find, add one, replace",
        proved: "find, add one, replace, repaired",
    },
    Lesson {
        topic: "Lost keys",
        conclusion: "Adding to a list with GET and SET loses entries. Use a compare-and-set loop.",
        falsified: "group by plain SET",
        proved: "group by compare-and-set",
    },
];

/// Prints each lesson for which the results have both the counterexample and the proof. Returns whether any did.
pub(super) fn print(results: &[&ScenarioResult]) -> Outcome<bool> {
    let named = |name: &str| results.iter().find(|result| result.name == name);
    let mut any = false;
    for lesson in &LESSONS {
        let finding = named(lesson.falsified).and_then(|result| result.findings.first());
        let proof = named(lesson.proved).filter(|result| result.verdict == "proved");
        let (Some(finding), Some(proof)) = (finding, proof) else { continue };
        any = true;
        say("")?;
        paragraph(0, &format!("{} {}", styled(STRONG, format!("{}:", lesson.topic)), lesson.conclusion))?;
        paragraph(2, &format!("{} {}: {}", styled(BUG, "✗"), lesson.falsified, headline(&finding.trace.because)))?;
        if let Some(file) = &finding.file {
            say(format!("    {}", styled(FAINT, file)))?;
        }
        paragraph(2, &format!("{} {}: proved for {}", styled(GOOD, "✓"), proof.name, proof.bounds))?;
    }
    Ok(any)
}
