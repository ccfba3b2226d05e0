//! What a closure may do in a process that it has not asked for, and the limits of any closure's process.
#![cfg(all(target_os = "linux", target_arch = "x86_64", target_env = "gnu"))]

use std::fs::Permissions;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::Mutex;
use std::time::Duration;

use overtake_checker::check::Assumption;
use overtake_checker::search::Limits;
use overtake_checker::{Scenario, Verdict, scenario};
use overtake_models::properties;
use overtake_sim::program::{Context, ProgramError};

async fn increment(host: &Context) {
    let mut redis = redis::Client::open(host.redis_url()).unwrap().get_multiplexed_async_connection().await.unwrap();
    redis::cmd("INCR").arg("count").exec_async(&mut redis).await.unwrap();
}

/// A client that acts on another thread, and so needs a process.
fn on_a_thread(path: &Path, action: fn(PathBuf)) -> Scenario {
    let path = path.to_owned();
    let client = move |host: Context| {
        let path = path.clone();
        async move {
            tokio::task::spawn_blocking(move || action(path)).await.unwrap();
            increment(&host).await;
        }
    };
    scenario("a thread").redis().clients(1, client).properties(properties::data())
}

#[test]
fn a_closure_that_moves_by_itself_changes_no_file_and_starts_no_program() {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("precious");
    std::fs::write(&path, "data").unwrap();
    let permissions = path.metadata().unwrap().permissions();
    let refuses = |headline: &str, action: fn(PathBuf)| {
        let verdict = on_a_thread(&path, action).check().verdict;
        assert!(verdict.why().is_some_and(|why| why.starts_with(headline)), "{verdict:?}");
        assert_eq!(std::fs::read_to_string(&path).unwrap(), "data");
        assert_eq!(path.metadata().unwrap().permissions(), permissions);
        assert_eq!(folder.path().read_dir().unwrap().count(), 1);
    };
    refuses("client changes a file", |path| _ = std::fs::remove_file(path));
    refuses("client changes a file", |path| _ = std::fs::write(path, ""));
    refuses("client changes a file", |path| _ = std::fs::rename(&path, path.with_extension("old")));
    refuses("client changes a file", |path| _ = std::fs::create_dir(path.with_extension("d")));
    refuses("client changes a file", |path| _ = std::fs::set_permissions(path, Permissions::from_mode(0o400)));
    refuses("client starts a process", |path| _ = Command::new("rm").arg(path).status());

    let reads = on_a_thread(&path, |path| assert_eq!(std::fs::read(path).unwrap(), b"data"));
    assert!(matches!(reads.check().verdict, Verdict::Proved));
    let asks = on_a_thread(&path, |path| std::fs::write(path, "changed").unwrap()).in_processes();
    assert!(matches!(asks.check().verdict, Verdict::Proved));
    assert_eq!(std::fs::read_to_string(&path).unwrap(), "changed");
}

#[test]
fn the_limits_of_a_check_apply_while_a_closure_starts() {
    async fn client(_: Context) {
        let kept = vec![1u8; 256 << 20];
        loop {
            std::hint::black_box(&kept);
        }
    }
    let error = |limits: Limits| {
        let world = limits.around(|| scenario("greedy").redis().in_processes().clients(1, client).world().unwrap());
        world.error().unwrap().clone()
    };
    assert_eq!(error(Limits { time: Some(Duration::from_millis(200)), ..Limits::default() }), ProgramError::Stopped);
    let error = error(Limits { memory: 256 << 20, ..Limits::default() }).to_string();
    assert!(error.contains("MiB of memory, and 128 MiB are left"), "{error}");
}

#[test]
fn a_process_never_gets_back_a_pointer_that_a_client_may_have_freed() {
    static NAME: Mutex<String> = Mutex::new(String::new());
    async fn replaces(host: Context) {
        String::leak(std::mem::replace(&mut *NAME.lock().unwrap(), "b".repeat(64)));
        increment(&host).await;
    }
    async fn reads(host: Context) {
        assert_eq!(NAME.lock().unwrap().as_bytes(), [b'b'; 64]);
        increment(&host).await;
    }
    *NAME.lock().unwrap() = "a".repeat(64);
    let base = || scenario("a name").redis().properties(properties::data());
    assert!(matches!(base().clients(1, replaces).check().verdict, Verdict::Proved));
    let checked = base().in_processes().clients(1, reads).check();
    assert!(matches!(checked.verdict, Verdict::Proved), "{:?}", checked.verdict);
    assert!(checked.assumptions().contains(&Assumption::SharedStatics));
}

#[test]
fn a_replay_never_gets_back_a_pointer_that_a_client_may_have_freed() {
    static BYTES: Mutex<Vec<u8>> = Mutex::new(Vec::new());
    async fn replaces(host: Context) {
        // Stands for the reuse of freed memory.
        let old = std::mem::replace(&mut *BYTES.lock().unwrap(), vec![1; 64]).leak();
        assert_eq!(old, [1; 64]);
        old.fill(0);
        increment(&host).await;
    }
    *BYTES.lock().unwrap() = vec![1; 64];
    let scenario = scenario("some bytes").redis().properties(properties::data()).clients(1, replaces);
    let checked = scenario.check();
    assert!(matches!(checked.verdict, Verdict::Proved), "{:?}", checked.verdict);
    assert!(!scenario.has_processes() && checked.assumptions().contains(&Assumption::SharedStatics));
}
