//! `OVERTAKE_EXPLORE` opens the counterexample of a test in the explorer.

use std::io::{BufRead, BufReader, Read, Write};
use std::net::{TcpListener, TcpStream};
use std::process::{Command, Stdio};

use overtake::{Context, property, scenario};

use crate::command_line_common::{Folder, called_with, ran, this_test};

async fn takes_no_lock(ctx: Context) {
    ctx.work("arrival").await;
    ctx.mark("holds");
    ctx.work("work").await;
    ctx.unmark("holds");
}

/// The user's test, when this binary is called as it.
#[test]
fn the_test() {
    let Some(method) = called_with() else { return };
    let race = scenario("no lock").clients(2, takes_no_lock).property(property::at_most_one_believer());
    match method.as_str() {
        "falsify" => drop(race.falsify("at most one client believes it holds the lock")),
        _ => race.prove(),
    }
}

fn user_test(folder: &Folder, method: &str, explore: &str) -> Command {
    let mut command = this_test("command_line_own::explore_from_tests::the_test", folder, method);
    command.env("OVERTAKE_EXPLORE", explore).env("OVERTAKE_OUT", folder.path()).env_remove("GITHUB_ACTIONS");
    command
}

fn get(address: &str, path: &str) -> std::io::Result<String> {
    let (mut stream, mut page) = (TcpStream::connect(address)?, String::new());
    write!(stream, "GET /{path} HTTP/1.1\r\nHost: {address}\r\nConnection: close\r\n\r\n")?;
    stream.read_to_string(&mut page)?;
    Ok(page)
}

#[test]
fn the_link_leads_to_the_violation() {
    for method in ["prove", "falsify"] {
        let folder = Folder::new();
        let mut command = user_test(&folder, method, "1");
        let mut child = command.stdout(Stdio::null()).stderr(Stdio::piped()).spawn().expect("starts");
        let mut lines = BufReader::new(child.stderr.take().expect("piped")).lines().map_while(Result::ok);
        let link = lines.find(|line| line.contains("http://127.0.0.1:")).expect("a link");
        let (address, path) = link.trim().trim_start_matches("http://").split_once('/').expect("an address");
        let (end, start) = (get(address, path), get(address, ""));
        child.kill().expect("it runs");
        child.wait().expect("it ends");
        let (end, start) = (end.expect("a page"), start.expect("a page"));
        assert!(end.contains("” is violated after step 2"), "{method}: {end}");
        assert!(start.contains("Nothing is violated so far.") && start.contains("What can happen next"), "{start}");
    }
}

#[test]
fn without_an_explorer_the_test_fails_as_usual() {
    let taken = TcpListener::bind("127.0.0.1:0").expect("a port");
    let taken = taken.local_addr().expect("its address").port().to_string();
    let hint = "OVERTAKE_EXPLORE=1 cargo test";
    for (value, says) in [("", hint), ("0", hint), ("80", "set it to 1"), ("yes", "set it to 1"), (&taken, "free port")]
    {
        let ran = ran(&mut user_test(&Folder::new(), "prove", value));
        assert_eq!(ran.code, 101, "{value}: {ran:?}");
        assert!(ran.err.contains(says) && ran.err.contains("violates: at most one"), "{value}: {}", ran.err);
    }
}
