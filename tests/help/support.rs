//! Assertions on messages, and the small clients that several tests use.

use std::sync::{Mutex, MutexGuard, PoisonError};

use overtake_checker::property::no_program_panics;
use overtake_checker::search::Limits;
use overtake_checker::{Options, Property, Scenario, check, scenario};
use overtake_recipes::client::stores::{Expiration, HashTableClient};
use overtake_recipes::{DataEnvironment, Environment, ZooKeeper};
use overtake_sim::program::Context;

pub const SECOND: std::time::Duration = std::time::Duration::from_secs(1);

/// Open files and wake-ups from other threads are detected per process, so clients of different tests must not overlap.
pub fn exclusive() -> MutexGuard<'static, ()> {
    static LOCK: Mutex<()> = Mutex::new(());
    LOCK.lock().unwrap_or_else(PoisonError::into_inner)
}

/// The message of a check, or else the name of its verdict.
fn outcome(scenario: &Scenario, limits: Limits) -> String {
    let _guard = exclusive();
    match check(scenario, &Options { limits, ..Options::default() }) {
        Ok(checked) => checked.verdict.why().unwrap_or(checked.verdict.word()).into(),
        Err(error) => error,
    }
}

pub struct Message(String);

#[track_caller]
pub fn provoke(headline: &str, scenario: Scenario) -> Message {
    provoke_within(headline, scenario, Limits::default())
}

#[track_caller]
pub fn provoke_within(headline: &str, scenario: Scenario, limits: Limits) -> Message {
    Message::new(headline, outcome(&scenario, limits))
}

impl Message {
    #[track_caller]
    pub fn new(headline: &str, text: String) -> Self {
        assert_eq!(text.lines().next(), Some(headline), "{text}");
        Self(text)
    }

    #[track_caller]
    pub fn advises(&self, advice: &str) {
        let help = self.0.lines().find_map(|line| line.strip_prefix("  help: "));
        assert!(help.is_some_and(|help| help.contains(advice)), "the help lacks {advice:?}:\n{}", self.0);
    }

    /// Asserts that the help gives this advice, and that the scenario which follows it is proved.
    #[track_caller]
    pub fn proved_by(self, advice: &str, scenario: Scenario) -> Self {
        self.follow(advice, &scenario, "proved")
    }

    #[track_caller]
    pub fn falsified_by(self, advice: &str, scenario: Scenario) -> Self {
        self.follow(advice, &scenario, "falsified")
    }

    #[track_caller]
    fn follow(self, advice: &str, scenario: &Scenario, verdict: &str) -> Self {
        self.advises(advice);
        assert_eq!(outcome(scenario, Limits::default()), verdict, "after {advice:?} for:\n{}", self.0);
        self
    }
}

/// A scenario of one client that must not panic.
pub fn one<F: Future<Output = ()> + 'static>(program: impl Fn(Context) -> F + Send + Sync + 'static) -> Scenario {
    scenario("example").clients(1, program).property(no_program_panics())
}

pub fn ensure(condition: bool) -> Result<(), String> {
    if condition { Ok(()) } else { Err("the condition is false".into()) }
}

pub fn mutual_exclusion() -> Property {
    Property::always("mutual exclusion", "", |view| {
        ensure(view.clients().filter(|it| it.is_marked("holds")).count() < 2)
    })
    .where_marked(&["holds"], 2)
}

pub fn key_is_at_most_1(key: &'static str) -> Property {
    Property::always("at most 1", "", move |view| ensure(view.item(key) <= Some(1.into())))
}

pub async fn works(ctx: Context) {
    ctx.work("work").await;
}

pub async fn holds(ctx: Context) {
    ctx.work("acquire").await;
    ctx.mark("holds");
}

pub async fn writes_node(ctx: Context) {
    _ = ctx.zookeeper().set_data("/", b"1", None).await;
}

pub async fn writes_key(ctx: Context) {
    _ = ctx.hash_table().set("key", 1.into(), Expiration::Never).await;
}
