//! Where the sandbox works, verdicts are the usual ones. Where it does not, no client code runs.

use std::io::{IoSlice, Read, Write};
use std::net::{TcpListener, TcpStream, UdpSocket};
use std::os::unix::net::{UnixListener, UnixStream};
use std::path::Path;
use std::process::Command;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::{Duration, Instant};

use overtake_checker::check::Assumption;
use overtake_checker::property::no_program_panics;
use overtake_checker::{Options, Scenario, check, scenario};
use overtake_sim::program::Context;

fn model<F: Future<Output = ()> + 'static>(program: impl Fn(Context) -> F + Send + Sync + 'static) -> Scenario {
    scenario("probe").clients(2, program).property(no_program_panics())
}

/// The verdict's name, or the headline of its reason.
fn outcome(scenario: Scenario) -> String {
    let verdict = scenario.check().verdict;
    verdict.why().map_or(verdict.word(), |why| why.lines().next().unwrap()).into()
}

async fn works(ctx: Context) {
    ctx.work("work").await;
}

#[test]
fn usual_verdicts() {
    assert_eq!(outcome(model(works)), "proved");
    assert_eq!(outcome(model(|ctx| async move { assert_eq!(ctx.choose(2).await, 0) })), "falsified");

    let has_a_deadline = |ctx: Context| async move {
        let start = Instant::now();
        ctx.work("work").await;
        assert!(start.elapsed() < Duration::from_secs(5));
    };
    assert_eq!(outcome(model(has_a_deadline)), "client depends on the system clock or the process id");
    let quick = || model(has_a_deadline).redis().longest_work(Duration::from_secs(4));
    assert_eq!(outcome(quick()), "proved");
    assert_eq!(outcome(quick().pauses(1)), "falsified");

    let sleeps = async |ctx| _ = tokio::join!(tokio::time::sleep(Duration::from_secs(3600)), works(ctx));
    assert_eq!(outcome(model(sleeps).redis()), "proved");

    async fn caches(ctx: Context, cache: &OnceLock<u8>, value: fn(u8) -> u8) {
        let choice = ctx.choose(2).await;
        ctx.work(["one", "two"][usize::from(*cache.get_or_init(|| value(choice)))]).await;
    }
    static CHOICE: OnceLock<u8> = OnceLock::new();
    static CONSTANT: OnceLock<u8> = OnceLock::new();
    assert_eq!(outcome(model(|ctx| caches(ctx, &CHOICE, |choice| choice))), "client is not deterministic");
    assert_eq!(outcome(model(|ctx| caches(ctx, &CONSTANT, |_| 1))), "proved");

    let flag = Arc::new(AtomicBool::new(false));
    let sets_a_flag = move |ctx| {
        flag.store(true, Ordering::Relaxed);
        works(ctx)
    };
    assert_eq!(outcome(model(sets_a_flag)), "client changes a captured value");
}

/// Runs one test of an executable in a new process, after a shell command.
fn run_test(executable: &Path, setup: &str, test: &str) -> String {
    let script = format!(r#"{setup} && exec "$0" --include-ignored --nocapture --exact fail_closed::{test}"#);
    let output = Command::new("sh").args(["-c", &script]).arg(executable).output().unwrap();
    let printed = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
    assert!(output.status.success() && printed.contains("1 passed"), "{printed}");
    printed
}

#[test]
fn a_stripped_executable_gives_the_usual_verdicts() {
    let folder = tempfile::tempdir().unwrap();
    let stripped = folder.path().join("stripped");
    assert!(
        Command::new("strip")
            .arg(std::env::current_exe().unwrap())
            .arg("-o")
            .arg(&stripped)
            .status()
            .unwrap()
            .success()
    );
    run_test(&stripped, "true", "usual_verdicts");
}

fn must_not_run() -> Scenario {
    model(|_| async { std::process::abort() })
}

#[test]
fn without_address_space_no_client_runs() {
    run_test(&std::env::current_exe().unwrap(), "ulimit -v 1500000", "only_under_ulimit");
}

#[test]
#[ignore = "run by without_address_space_no_client_runs"]
fn only_under_ulimit() {
    assert_eq!(outcome(must_not_run()), "not enough address space");
    assert_eq!(outcome(must_not_run().redis()), "not enough address space");
}

#[test]
#[ignore = "needs a build with OVERTAKE_PORTABLE=1"]
fn only_under_portable_build() {
    assert_eq!(outcome(must_not_run().redis()), "unsupported platform");
    let checked = model(works).check();
    assert!(matches!(checked.assumptions(), [Assumption::Undetectable(sources)] if sources.contains(&"statics")));
}

#[test]
fn no_client_reaches_a_real_server() {
    const REFUSED: &str = "connection outside the simulation";
    let folder = tempfile::tempdir().unwrap();
    let path: &'static Path = Box::leak(folder.path().join("redis.sock").into());
    let (tcp, udp) = (TcpListener::bind("127.0.0.1:0").unwrap(), UdpSocket::bind("127.0.0.1:0").unwrap());
    let unix = UnixListener::bind(path).unwrap();
    let (tcp_address, udp_address) = (tcp.local_addr().unwrap(), udp.local_addr().unwrap());

    let clients = [
        model(move |_| async move { _ = TcpStream::connect(tcp_address) }),
        model(move |_| async move { _ = UnixStream::connect(path) }),
        model(move |_| async move { _ = UdpSocket::bind("127.0.0.1:0").unwrap().send_to(b"x", udp_address) }),
    ];
    for client in clients {
        assert_eq!(outcome(client.clone()), REFUSED);
        assert_eq!(outcome(client.redis()), REFUSED);
    }
    assert_eq!(outcome(model(|_| async { _ = Command::new("true").status() }).redis()), "client starts a process");
    let removes = move |_| async move { _ = std::fs::remove_dir_all(path.parent().unwrap()) };
    assert_eq!(outcome(model(removes).redis()), "client changes a file");

    tcp.set_nonblocking(true).and(udp.set_nonblocking(true)).and(unix.set_nonblocking(true)).unwrap();
    assert!(tcp.accept().is_err() && udp.recv(&mut [0]).is_err() && unix.accept().is_err() && path.exists());
}

#[test]
fn a_connection_from_before_the_check_is_refused_too() {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let pooled: &TcpStream = Box::leak(TcpStream::connect(listener.local_addr().unwrap()).unwrap().into());
    let writes = model(move |_| async move { _ = (&mut &*pooled).write_all(b"DEL lock") });
    let gathers = model(move |_| async move { _ = (&mut &*pooled).write_vectored(&[IoSlice::new(b"DEL lock")]) });
    for client in [writes.clone(), writes.redis(), gathers.redis()] {
        assert_eq!(outcome(client), "connection outside the simulation");
    }
    pooled.shutdown(std::net::Shutdown::Write).unwrap();
    assert_eq!(listener.accept().unwrap().0.read(&mut [0]).unwrap(), 0);
}

#[test]
fn a_refusal_cannot_be_caught_and_a_missing_server_is_not_matched_by_text() {
    let catches = |ctx: Context| async move {
        _ = std::panic::catch_unwind(std::panic::AssertUnwindSafe(|| ctx.mongodb_url()));
    };
    assert_eq!(outcome(model(catches)), "missing server");
    assert_eq!(outcome(model(|_| async { panic!("absent: the order") })), "falsified");
}

#[test]
fn a_property_that_panics_is_not_a_limit() {
    let scenario = model(works).always("has a total", |_| panic!("no cart"));
    let error = check(&scenario, &Options::default()).unwrap_err();
    assert!(
        error.starts_with("property panicked\n  \"has a total\" panicked at ") && error.contains("no cart"),
        "{error}"
    );
}

#[test]
fn a_lease_is_proved() {
    let sets_a_ttl = |host: Context| async move {
        let mut redis = TcpStream::connect(host.redis_url().trim_start_matches("redis://")).unwrap();
        redis.write_all(b"*4\r\n$5\r\nSETEX\r\n$4\r\nlock\r\n$1\r\n5\r\n$1\r\nx\r\n").unwrap();
        host.work("work").await;
    };
    model(sets_a_ttl).redis().key_expiries(0).prove();
}

#[test]
fn prove_prints_its_assumptions() {
    let printed = run_test(&std::env::current_exe().unwrap(), "true", "a_lease_is_proved");
    assert!(printed.contains(&format!("assumes: {}", Assumption::NoEarlyExpiries)), "{printed}");
    assert!(printed.contains("assumes: no static"), "{printed}");
    assert!(printed.contains("within: 0 pauses") && printed.contains("within: work() of up to 5 s"), "{printed}");
}
