//! Changes to a program or a budget that cannot fix a bug must never turn a violation into a pass.

use overtake_checker::scenario::Policy;
use overtake_checker::{Scenario, Verdict};

use super::counters::{Counters, Op};
use super::every_order::is_serializable;
use super::tally::{Judgement, Runner, catches, compare};

const PASSES: &str = "the violation has become a pass";
const UNEXPLAINED: &str = "there is no verdict, and the budget is not the cause";

/// Names that suggest a lock, a time, an id or a log.
const KEYS: [[&str; 2]; 8] = [
    ["lock", "lock:owner"],
    ["updated_at", "expires"],
    ["session:9f86d081884c7d65", "session:2c26b46b68ffc68f"],
    ["{user}:1830297599", "{user}:1830297600"],
    ["stats:attempts", "log"],
    ["zähler", "a.b*[c]"],
    ["6f1c2b9e-58d4-4a07-b3c1-92e0d7a45f18", "user:01aa25f9-7bff-7a07-b3c1-92e0d7a45f18"],
    ["day:2027-12-31", "cart:0d7a45f1858d4407ab3c192e6f1c2b9e"],
];

/// Runs start at the Unix time 1,830,297,599.999 s. Most of these look like a time near that, in some unit.
const OFFSETS: [i64; 10] = [
    1_830_000_000,
    1_830_000_000_000,
    1_830_000_000_000_000,
    1_830_000_000_000_000_000,
    1_830_297_599,
    1_830_297_600_000,
    1_830_297_630_000_000,
    1_000_000_000,
    99_999_999,
    -2,
];

fn is_violated(program: &Counters) -> bool {
    matches!(program.scenario().check().verdict, Verdict::Falsified(_))
}

/// A random program that has a violation after `prepare`. Every fourth declares results.
fn violated(clients: usize, seed: u64, prepare: impl Fn(Counters) -> Counters) -> Counters {
    let programs = (0..1000).map(|attempt| Counters::random(clients, seed % 4 == 3, 1000 * seed + attempt));
    programs.filter(|it| !is_serializable(it)).map(prepare).find(is_violated).expect("some program has a violation")
}

/// `larger` is a budget that must suffice if that of the scenario does not.
fn judge(scenario: Scenario, larger: u64) -> Judgement {
    let finds = |scenario: Scenario| matches!(scenario.check().verdict, Verdict::Falsified(_));
    match scenario.check().verdict {
        Verdict::Falsified(_) => Judgement::Right("violations"),
        Verdict::Proved => Judgement::Wrong(PASSES),
        Verdict::Inconclusive(why) if why.contains("budget spent") && finds(scenario.with_policy(budget(larger))) => {
            Judgement::Right("over budget")
        }
        _ => Judgement::Wrong(UNEXPLAINED),
    }
}

fn judge_by_default(scenario: Scenario) -> Judgement {
    judge(scenario, 4 * Policy::default().required_budget)
}

/// The default bounds get this much, and nothing is spent on raising them.
fn budget(required: u64) -> Policy {
    let mut policy = Policy::default();
    policy.required_budget = required;
    (policy.depth_budget, policy.stage_budget, policy.side_budget, policy.optional_budget) = (0, 0, 0, 0);
    policy
}

/// The reads come before, between or after the operations, by turns.
///
/// The states are the product of the clients' lengths, so only the first `readers` clients get any.
fn with_reads(mut program: Counters, readers: usize, reads: usize, seed: u64) -> Counters {
    for client in program.clients.iter_mut().take(readers) {
        let at = [0, 1, client.ops.len()][seed as usize % 3];
        client.ops.insert(at, Op::HarmlessReads(reads));
    }
    program
}

/// Each client sleeps after its first request.
fn with_sleep(mut program: Counters) -> Counters {
    program.clients.iter_mut().for_each(|client| client.ops.insert(1, Op::Sleep));
    program
}

fn renamed(seed: u64) -> Counters {
    Counters { keys: KEYS[seed as usize % KEYS.len()], ..violated(2, seed, |it| it) }
}

/// Each offset comes without a sleep, and then with one.
fn shifted(seed: u64) -> Counters {
    let (offset, sleeps) = (OFFSETS[seed as usize / 2 % OFFSETS.len()], seed % 2 == 1);
    Counters { offset, ..violated(2, seed / 2, |it| if sleeps { with_sleep(it) } else { it }) }
}

fn compare_variants(name: &str, runner: Runner, count: u64, variant: impl Fn(u64) -> Counters) {
    compare(&format!("{name}, {runner:?}"), count, &["violations"], |seed| {
        let program = variant(seed);
        (judge_by_default(runner.of(program.scenario())), format!("{program:?}"))
    });
}

/// Each number of `reads` takes three seeds, so a quick run has only the first.
fn compare_reads(runner: Runner, clients: usize, readers: usize, reads: &[usize]) {
    compare_variants(&format!("reads in {readers} of {clients} clients"), runner, 3, |seed| {
        with_reads(violated(clients, seed, |it| it), readers, reads[seed as usize / 3 % reads.len()], seed)
    });
}

#[test]
fn harmless_reads_in_two_clients() {
    compare_reads(Runner::Hosted, 2, 1, &[200, 15, 33, 64, 130]);
    compare_reads(Runner::Hosted, 2, 2, &[34, 200, 1, 16, 65]);
}

#[test]
fn harmless_reads_in_three_clients() {
    compare_reads(Runner::Hosted, 3, 1, &[17, 200, 1, 8, 34]);
    compare_reads(Runner::Hosted, 3, 3, &[1, 6, 2, 3, 4]);
}

#[test]
#[cfg(target_arch = "x86_64")]
fn harmless_reads_in_processes() {
    compare_reads(Runner::Processes, 2, 1, &[50, 200, 1, 32, 65]);
}

#[test]
fn other_key_names() {
    compare_variants("other keys", Runner::Hosted, 8, renamed);
}

#[test]
fn an_offset_on_the_counters() {
    compare_variants("offsets", Runner::Hosted, 20, shifted);
}

#[test]
#[cfg(target_arch = "x86_64")]
fn other_keys_and_an_offset_in_processes() {
    let variant = |seed| Counters { keys: KEYS[seed as usize % KEYS.len()], ..shifted(seed) };
    compare_variants("other keys and offsets", Runner::Processes, 4, variant);
}

/// Whether a check reports a violation, a warning or a notice.
fn has_finding(scenario: Scenario) -> bool {
    matches!(scenario.deny_warnings().deny_notices().check().verdict, Verdict::Falsified(_))
}

fn judge_constant_result(seed: u64, change: fn(Scenario) -> Scenario) -> (Judgement, String) {
    let plain = Counters::random(2, false, seed);
    let program = Counters { constant_result: Some("ok"), ..plain.clone() };
    let judgement = match () {
        () if !has_finding(plain.scenario()) => Judgement::Right("no findings"),
        () if has_finding(change(program.scenario())) => Judgement::Right("findings"),
        () => Judgement::Wrong(PASSES),
    };
    (judgement, format!("{program:?}"))
}

#[test]
fn a_constant_result_silences_no_finding() {
    compare("constant results", 60, &["findings"], |seed| judge_constant_result(seed, |it| it));
    catches("results replace the data", PASSES, |seed| Some(judge_constant_result(seed, |it| it.ignoring("x")).0));
}

fn starved(runner: Runner, seed: u64) -> (Scenario, String) {
    let (program, required) = (with_reads(violated(2, seed, |it| it), 1, 20, seed), 1 << (seed * 7 % 16));
    (runner.of(program.scenario()).with_policy(budget(required)), format!("a budget of {required} for {program:?}"))
}

fn compare_budgets(runner: Runner, count: u64) {
    compare(&format!("small budgets, {runner:?}"), count, &["violations", "over budget"], |seed| {
        let (scenario, description) = starved(runner, seed);
        (judge(scenario, Policy::default().required_budget), description)
    });
}

#[test]
fn too_small_a_budget_is_inconclusive() {
    compare_budgets(Runner::Hosted, 8);
}

#[test]
#[cfg(target_arch = "x86_64")]
fn too_small_a_budget_for_processes_is_inconclusive() {
    compare_budgets(Runner::Processes, 3);
}

#[test]
fn a_checker_that_guesses_is_caught() {
    catches("a fixed depth", PASSES, |seed| {
        Some(judge_by_default(with_reads(violated(2, seed, |it| it), 2, 20, seed).scenario().depth(16)))
    });
    catches("locks are known by name", PASSES, |seed| {
        Some(judge_by_default(renamed(seed).scenario().ignoring("lock*")))
    });
    catches("large numbers are not compared", PASSES, |seed| {
        Some(judge_by_default(shifted(seed).scenario().ignoring("x")))
    });
    catches("no budget suffices", UNEXPLAINED, |seed| Some(judge(starved(Runner::Hosted, seed).0, 1)));
}
