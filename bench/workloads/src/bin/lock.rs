//! Searches the lock that the peers search. Usage: `lock CLIENTS EXPIRIES THREADS holders|believers`
//!
//! With `believers` it also checks a property that an expiry violates, and prints the counterexample.

use overtake::models::locks::peers::{AS_PEERS, peer_lock};
use overtake::search::Limits;
use overtake::{Options, Verdict, check, property};
use overtake_workloads::argument;

fn main() {
    let mut lock = peer_lock(argument(1, "the number of clients"), argument(2, "the number of expiries"));
    let mut limits = Limits { threads: argument(3, "the number of threads"), ..Limits::default() };
    if argument::<String>(4, "`holders` or `believers`") == "believers" {
        lock = lock.property(property::at_most_one_believer());
        // The search runs to its end, and so uses every thread.
        limits.every_property = true;
    }
    let checked = check(&lock, &Options { reductions: AS_PEERS, limits }).expect("the scenario is valid");
    match checked.verdict {
        Verdict::Proved => {}
        Verdict::Falsified(findings) => findings.iter().for_each(|it| println!("{}", it.trace.steps.join("\n"))),
        other => panic!("no verdict: {other:?}"),
    }
    println!("{} states, {} transitions", checked.seen.states, checked.seen.transitions);
}
