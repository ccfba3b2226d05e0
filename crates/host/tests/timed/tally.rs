//! Runs a comparison on a range of seeds, and counts how each went.
//!
//! `OVERTAKE_ORACLE_SCALE` multiplies the number of seeds, and `OVERTAKE_ORACLE_FROM` sets the first one.

use std::collections::BTreeMap;

use overtake_checker::{Checked, Scenario};

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Judgement {
    /// The verdict is right, and of this kind.
    Right(&'static str),
    /// Nothing was compared, for this reason.
    Skipped(String),
    Wrong(&'static str),
}

impl Judgement {
    pub fn no_verdict(checked: &Checked) -> Self {
        Self::Skipped(checked.verdict.why().unwrap_or_default().into())
    }
}

#[derive(Clone, Copy, Debug)]
pub enum Runner {
    Hosted,
    #[cfg(target_arch = "x86_64")]
    Processes,
}

impl Runner {
    pub fn of(self, scenario: Scenario) -> Scenario {
        match self {
            Self::Hosted => scenario,
            #[cfg(target_arch = "x86_64")]
            Self::Processes => scenario.in_processes(),
        }
    }
}

/// Fails on a wrong verdict, if more than one seed in 100 is skipped, or if a kind in `required` never occurs.
///
/// `judge` also describes its program, for the message.
pub fn compare(name: &str, count: u64, required: &[&str], judge: impl Fn(u64) -> (Judgement, String)) {
    let setting = |name, default: u64| std::env::var(name).map_or(default, |value| value.parse().unwrap());
    let (from, count) = (setting("OVERTAKE_ORACLE_FROM", 0), count * setting("OVERTAKE_ORACLE_SCALE", 1));
    let (mut right, mut skipped, mut wrong) = (BTreeMap::<_, u64>::new(), Vec::new(), Vec::new());
    for seed in from..from + count {
        let (judgement, program) = judge(seed);
        match judgement {
            Judgement::Right(kind) => *right.entry(kind).or_default() += 1,
            Judgement::Skipped(why) => {
                println!("seed {seed} is skipped: {why}\n{program}");
                skipped.push(seed);
            }
            Judgement::Wrong(how) => {
                println!("seed {seed} is wrong: {how}\n{program}");
                wrong.push(seed);
            }
        }
    }
    let kinds: Vec<_> = right.iter().map(|(kind, count)| format!("{count} {kind}")).collect();
    println!("{name}: {count} programs ({}), {} skipped, {} wrong", kinds.join(", "), skipped.len(), wrong.len());
    assert!(wrong.is_empty(), "wrong verdicts for the seeds {wrong:?}");
    assert!(skipped.len() as u64 <= count / 100, "no verdict for the seeds {skipped:?}");
    assert!(required.iter().all(|kind| right.contains_key(kind)), "the programs lack one of {required:?}");
}

/// Fails unless some seed makes the comparison reject a mutant of the checker in this way.
#[track_caller]
pub fn catches(mutant: &str, how: &'static str, judge: impl Fn(u64) -> Option<Judgement>) {
    let seed = (0..500).find(|seed| judge(*seed) == Some(Judgement::Wrong(how)));
    println!("{mutant}: caught by seed {}", seed.unwrap_or_else(|| panic!("{mutant}: not caught")));
}
