//! What `prove` and `falsify` print in a user's test.

use overtake::property::no_program_fails;
use overtake::{Context, Property, Scenario, scenario};

use crate::command_line_common::{Folder, Ran, called_with, ran_test, this_test};

fn at_most_one_holder() -> Property {
    Property::always("at most one holder", "", |view| {
        let holders = view.clients().filter(|client| client.is_marked("holds")).count();
        if holders < 2 { Ok(()) } else { Err(format!("{holders} hold")) }
    })
}

fn somebody_holds() -> Property {
    Property::sometimes("somebody holds", |view| view.clients().any(|client| client.is_marked("holds")))
}

async fn takes_it(ctx: Context) {
    ctx.work("arrival").await;
    ctx.mark("holds");
    ctx.work("work").await;
    ctx.unmark("holds");
}

fn no_lock() -> Scenario {
    scenario("no lock").clients(2, takes_it).properties([at_most_one_holder(), no_program_fails(), somebody_holds()])
}

/// The line of `the_test` that proves `no_lock`.
const LINE: u32 = line!() + 7;

/// The user's test, when this binary is called as it.
#[test]
fn the_test() {
    match called_with().as_deref() {
        None => {}
        Some("no lock") => no_lock().prove(),
        Some(_) => scenario("idle")
            .clients(1, |_: Context| async {})
            .properties([no_program_fails(), somebody_holds()])
            .prove(),
    }
}

fn failure(folder: &Folder, name: &str, out: &str) -> Ran {
    let mut command = this_test("proving::the_test", folder, name);
    command.env("OVERTAKE_OUT", out).env("GITHUB_ACTIONS", "true").env_remove("GITHUB_STEP_SUMMARY");
    let ran = ran_test(&mut command);
    assert_eq!(ran.code, 101, "{ran:?}");
    ran
}

#[test]
fn a_failure_says_what_how_and_how_to_go_on() {
    let folder = Folder::new();
    let message = failure(&folder, "no lock", "out").err;
    for part in [
        "fails for 2 clients",
        "violates: at most one holder",
        "client 1",
        "┃ holds the lock",
        "1. Client 1 finishes “arrival”. Client 1 now holds the lock.",
        "no-lock--at-most-one-holder--",
        "\nreproduce: cargo test",
    ] {
        assert!(message.contains(part), "{part:?} is missing in\n{message}");
    }
    let page = message.lines().find_map(|line| line.split_once("in a browser: ")).expect("the path of the page").1;
    let page = folder.read(page);
    assert!(page.contains("<svg") && page.contains("now holds the lock"));
}

#[test]
fn a_pull_request_shows_the_line_of_the_test() {
    let out = failure(&Folder::new(), "no lock", "out").out;
    let start = format!("::error file={},line={LINE},title=no lock::“at most one holder” does not hold: ", file!());
    assert_eq!(out.lines().filter(|line| line.starts_with(&start)).count(), 1, "{out}");
}

#[test]
fn a_trace_that_cannot_be_saved_is_printed() {
    let message = failure(&Folder::new(), "no lock", "/dev/null/nowhere").err;
    assert!(message.contains("could not be saved") && message.contains("overtake trace 1"), "{message}");
}

#[test]
fn what_never_happened_is_no_proof() {
    let message = failure(&Folder::new(), "idle", "out").err;
    assert!(message.contains("not proved: "), "{message}");
}

#[test]
#[should_panic = "it has \"no program panics\", \"no program fails\", \"at most one holder\""]
fn only_properties_that_there_are_can_be_falsified() {
    no_lock().falsify("at most one");
}

#[test]
#[should_panic = "\"no program fails\" was expected to be violated"]
fn what_holds_is_not_falsified() {
    no_lock().falsify("no program fails");
}
