//! What `prove` prints about a pass on production code: what ran, and its notices.
#![cfg(feature = "host")]

use overtake::{Context, Scenario, scenario};
use redis::{AsyncCommands, RedisResult};

use crate::command_line_common::{Folder, Ran, called_with, ran_test, this_test};

/// Both clients may take the job, and neither the data nor the results show it.
async fn takes_the_job(host: Context) -> RedisResult<()> {
    let mut redis = redis::Client::open(host.redis_url())?.get_multiplexed_async_connection().await?;
    if !redis.exists("job").await? {
        let () = redis.set("job", "taken").await?;
    }
    host.result("idle");
    Ok(())
}

fn workers() -> Scenario {
    scenario("workers").redis().clients(2, takes_the_job).serializable().deny_warnings()
}

/// The user's test, when this binary is called as it.
#[test]
fn the_test() {
    match called_with().as_deref() {
        Some("denied") => workers().deny_notices().prove(),
        Some(_) => workers().prove(),
        None => assert_eq!(workers().check().tested().written, ["job"]),
    }
}

fn proving(name: &str) -> Ran {
    let folder = Folder::new();
    let mut command = this_test("proving_notices::the_test", &folder, name);
    ran_test(command.env("OVERTAKE_OUT", "out").env("GITHUB_ACTIONS", "true").env_remove("GITHUB_STEP_SUMMARY"))
}

#[test]
fn a_pass_shows_what_ran_and_its_notice() {
    let passed = proving("shown");
    assert_eq!(passed.code, 0, "{passed:?}");
    assert!(["results: 'idle'", "written: job"].iter().all(|it| passed.out.contains(it)), "{}", passed.out);
    let parts = ["notice: workers: ", "out/warnings/", "::notice file="];
    assert!(parts.iter().all(|it| passed.err.contains(it)), "{}", passed.err);
}

#[test]
fn a_denied_notice_fails_the_test() {
    let failed = proving("denied");
    assert!(failed.code == 101 && failed.err.contains("is a notice that the scenario denies"), "{failed:?}");
}
