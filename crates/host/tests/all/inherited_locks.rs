//! A client's process is forked while another thread holds one of the standard library's locks.
#![cfg(target_arch = "x86_64")]

use std::sync::mpsc::{Sender, channel};
use std::time::Duration;

use overtake_checker::{Verdict, scenario};
use overtake_models::properties;
use overtake_sim::program::Context;

fn passes() {
    async fn client(host: Context) {
        std::thread::spawn(|| drop(std::io::stderr().lock())).join().unwrap();
        host.work("work").await;
    }
    let scenario = scenario("a process").redis().in_processes().clients(1, client).properties(properties::data());
    let verdict = scenario.check().verdict;
    assert!(matches!(verdict, Verdict::Proved), "{verdict:?}");
}

/// Takes a while to format, and reports when that starts.
struct Slow(Sender<()>);

impl std::fmt::Display for Slow {
    fn fmt(&self, _: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let _ = self.0.send(());
        std::thread::sleep(Duration::from_millis(700));
        Ok(())
    }
}

fn passes_during(format: fn(Slow)) {
    // The first check installs the panic hook, and would wait for the other thread there.
    passes();
    let (sender, started) = channel();
    std::thread::spawn(move || format(Slow(sender)));
    started.recv().unwrap();
    passes();
}

#[test]
fn another_test_may_panic() {
    passes_during(|slow| panic!("{slow}"));
}

#[test]
fn another_test_may_print() {
    use std::io::Write;
    passes_during(|slow| write!(std::io::stderr(), "{slow}").unwrap());
}

/// Testing the locks starts a thread in the child, after which glibc frees the stacks of the parent's other threads.
#[test]
fn many_checks_may_fork_at_once() {
    std::thread::scope(|scope| (0..8).for_each(|_| _ = scope.spawn(passes)));
}
