//! A Go program is recognised without its build id. `errors.rs` has one with that id.

use super::{command, compile, expect, folder};
use crate::command_line_common::ran;

/// Go's linker starts its record about the build like this, whatever its flags.
const SOURCE: &str = r#"
    #[unsafe(link_section = ".go.buildinfo")]
    static mut RECORD: [u8; 16] = *b"\xff Go buildinf:\x08\x02";
    fn main() { std::hint::black_box(&raw mut RECORD); }"#;

#[test]
fn a_go_program_without_a_build_id_never_runs() {
    let (folder, path) = (folder(), compile("run-go-client-without-id", SOURCE, &[]));
    expect(&folder.run(&["run", "--redis", "--", path.to_str().unwrap()]), 6, &["is a Go program"]);
    expect(&ran(command(&folder, "", "exec").arg(&path)), 6, &["is a Go program"]);

    // As `sstrip` does: `e_shoff`, and `e_shnum` with `e_shstrndx`.
    let mut bytes = std::fs::read(&path).unwrap();
    bytes[0x28..0x30].fill(0);
    bytes[0x3c..0x40].fill(0);
    std::fs::write(&path, bytes).unwrap();
    expect(&folder.run(&["run", "--redis", "--", path.to_str().unwrap()]), 6, &["is a Go program"]);
}
