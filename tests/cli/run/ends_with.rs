//! `OVERTAKE_ENDS_WITH` ties the checker to a test runner.

use std::io::{BufRead, BufReader};
use std::process::{Command, Stdio};

use super::{command, expect, folder};
use crate::command_line_common::{overtake, ran};

const VARIABLE: &str = "OVERTAKE_ENDS_WITH";

#[test]
fn the_command_ends_when_one_of_its_owners_is_killed() {
    let folder = folder();
    let mut owner = Command::new("cat").stdin(Stdio::piped()).spawn().unwrap();
    let owners = format!("{},{}", std::process::id(), owner.id());
    expect(&ran(command(&folder, "", "atomic").env(VARIABLE, &owners)), 0, &["holds"]);

    // The explorer never ends by itself.
    let mut explore = overtake(&folder);
    explore.args(["explore", "wake-up taken for my turn", "--port", "0"]).env(VARIABLE, &owners);
    let mut explorer = explore.stdout(Stdio::piped()).spawn().unwrap();
    BufReader::new(explorer.stdout.as_mut().unwrap()).read_line(&mut String::new()).unwrap();
    owner.kill().unwrap();
    assert_eq!(explorer.wait().unwrap().code(), Some(130));

    owner.wait().unwrap();
    assert_eq!(ran(command(&folder, "", "atomic").env(VARIABLE, &owners)).code, 130);
}

#[test]
fn anything_but_process_ids_is_an_error() {
    for text in ["pytest", "0", "-1", "1,"] {
        expect(&ran(command(&folder(), "", "atomic").env(VARIABLE, text)), 2, &["give process ids"]);
    }
}
