//! The limits of a check hold while PostgreSQL works on a statement, and a server that dies ends the check.

use std::os::unix::fs::PermissionsExt;
use std::process::{Command, Stdio};

use super::postgres::{check, command, installation, installed, wait_until};
use super::real_postgres::{READ, folder};
use crate::command_line_common::{overtake, ran};

const ENDLESS: &str = "do 'begin loop end loop; end'";

#[test]
#[ignore = "needs postgresql"]
fn the_time_limit_ends_a_statement() {
    check("--time 5s", &[ENDLESS], 3, &["search stopped: time limit"]);
}

#[test]
#[ignore = "needs postgresql"]
fn the_memory_limit_covers_a_reply_and_a_backend() {
    let rows = "repeat('x', 10000) from generate_series(1, 40000)";
    for query in [format!("select {rows}"), format!("select cardinality(array(select {rows}))")] {
        check("--memory 150MiB", &[&query], 6, &["a statement of PostgreSQL and its rows need more than 150 MiB"]);
    }
}

#[test]
#[ignore = "needs postgresql"]
fn a_statement_cannot_start_a_program() {
    let help = "send its rows with `COPY … FROM STDIN`";
    check("", &["copy c from program 'true'"], 6, &["PostgreSQL reaches outside the check", help]);
}

/// Sends a signal to the checker or to its backend during a statement. Returns the exit code, the output, and how many
/// clusters there were.
fn signalled(signal: &str, hits_backend: bool) -> (Option<i32>, String, usize) {
    let (folder, shared) = (folder(), tempfile::tempdir_in("/tmp").unwrap());
    std::fs::set_permissions(shared.path(), PermissionsExt::from_mode(0o777)).unwrap();
    let [clusters, backend] = ["clusters", "backend"].map(|name| shared.path().join(name));
    let initdb = format!("'{}' \"$@\" && echo >>'{}'", installed("initdb").display(), clusters.display());
    let counting = installation(&[("initdb", &initdb)]);
    std::os::unix::fs::symlink(installed("postgres"), counting.path().join("postgres")).unwrap();

    let query = format!("copy (select pg_backend_pid()) to '{}'; {ENDLESS}", backend.display());
    let mut run = command(&folder, "", &[&query]);
    let checker = run.env("OVERTAKE_POSTGRES_BIN", counting.path()).stdout(Stdio::piped()).spawn().unwrap();
    let process = || std::fs::read_to_string(&backend).unwrap_or_default();
    wait_until(|| process().ends_with('\n'));
    let target = if hits_backend { process() } else { checker.id().to_string() };
    assert!(Command::new("sh").args(["-c", &format!("kill -s {signal} {target}")]).status().unwrap().success());
    let output = checker.wait_with_output().unwrap();
    let count = std::fs::read_to_string(clusters).unwrap().lines().count();
    (output.status.code(), String::from_utf8(output.stdout).unwrap(), count)
}

#[test]
#[ignore = "needs postgresql"]
fn the_first_ctrl_c_ends_a_statement() {
    let (code, output, clusters) = signalled("INT", false);
    assert!(
        code == Some(130) && output.contains("search stopped: interrupted") && clusters == 1,
        "{clusters} {output}"
    );
}

#[test]
#[ignore = "needs postgresql"]
fn a_killed_backend_ends_the_check_without_another_cluster() {
    let (code, output, clusters) = signalled("KILL", true);
    assert!(code == Some(6) && output.contains("was killed, or has crashed") && clusters == 1, "{clusters} {output}");
}

#[test]
fn a_ctrl_c_that_also_ends_a_program_of_the_server_is_no_error() {
    // The checker ends itself at a second signal, so only the first call sends one.
    let interrupted = "mkdir \"$0.once\" && kill -s INT $PPID && sleep 2; exit 130";
    for has_setup in [false, true] {
        let (folder, server) = (folder(), installation(&[("initdb", ""), ("postgres", interrupted)]));
        let mut run = overtake(&folder);
        run.args(["run", "--postgres", "--postgres-bin"]).arg(server.path());
        run.args(has_setup.then_some("--setup=./client")).args(["--", "./client", READ]);
        let ran = ran(&mut run);
        assert_eq!(ran.code, 130, "{ran:?}");
    }
}
