//! Configurations, scripts and reports as other tools write and read them.

use std::os::unix::fs::PermissionsExt;

use super::config::{scenario, with_config};
use super::{command, expect, folder, run};
use crate::command_line_common::ran;

#[test]
fn a_configuration_may_be_in_utf16_and_have_numbers_as_variables() {
    let rest =
        "command = ['sh', '-c', 'exec ./client set $PORT']\ncheck = './client expect 6379'\nenv = { PORT = 6379 }";
    let (folder, text) = (folder(), format!("\u{feff}{}", scenario("port", rest)));
    let bytes: Vec<_> = text.encode_utf16().flat_map(u16::to_le_bytes).collect();
    std::fs::write(folder.path().join("overtake.toml"), bytes).unwrap();
    expect(&folder.run(&["check", "port"]), 0, &["the check passes"]);
}

#[test]
fn mistakes_in_a_configuration_have_their_own_help() {
    for (text, error) in [
        (scenario("", "command = 'true'"), "the name is empty"),
        (scenario("a", "command = 'true'").replace("[[scenario]]", "[scenario]"), "write `[[scenario]]`"),
        (scenario("a", "command = 'true'\nenv = { PORTS = [1] }"), "the variable PORTS must be a string"),
        (scenario("a", "command = 'true'\nclients = 0"), "`clients = 2`"),
    ] {
        expect(&with_config(&text).run(&["check", "a"]), 5, &[error]);
    }
    expect(&run("--clients 0", "atomic"), 5, &["`--clients 2`"]);
}

#[test]
fn a_script_with_crlf_is_named() {
    let folder = folder();
    for first_line in ["#!/bin/sh", "#!/usr/bin/env sh"] {
        folder.write("job", &format!("{first_line}\r\n./client atomic\r\n"));
        std::fs::set_permissions(folder.path().join("job"), PermissionsExt::from_mode(0o755)).unwrap();
        expect(&folder.run(&["run", "--redis", "--", "./job"]), 6, &["ends with CRLF", "dos2unix"]);
    }
}

#[test]
fn a_report_has_no_character_that_xml_forbids() {
    let folder = folder();
    expect(&ran(&mut command(&folder, "--junit report.xml --name a\u{ffff}b", "racy")), 1, &[]);
    let report = folder.read("report.xml");
    assert!(report.contains("a\\uffffb") && !report.contains('\u{ffff}'), "{report}");
}
