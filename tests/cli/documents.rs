//! What the documents say is so: links, names, programs, and what commands print.
//!
//! `UPDATE_EXPECT=1 cargo test --test cli documents` writes what commands print now into the pages.

use std::path::{Path, PathBuf};
use std::process::Command;

use expect_test::expect_file;

use super::command_line_common::{Folder, called_with, in_folder, overtake, ran, ran_test, this_test};

#[path = "../../examples/tutorial.rs"]
#[allow(dead_code, reason = "its main function")]
mod tutorial;

fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR"))
}

fn read(path: &Path) -> String {
    std::fs::read_to_string(path).unwrap_or_else(|error| panic!("{}: {error}", path.display()))
}

/// The pages that people read, the book's first.
fn pages() -> Vec<(PathBuf, String)> {
    let docs = std::fs::read_dir(root().join("docs")).expect("docs/").flatten().map(|file| file.path());
    let others = [
        "README.md",
        "REPORT.md",
        "ARCHITECTURE.md",
        "CONTRIBUTING.md",
        "CHANGELOG.md",
        "bench/README.md",
        "examples/redis-lock/README.md",
        "examples/your-recipe/README.md",
        "tests/checked-crates/findings/README.md",
    ];
    let pages = docs.filter(|path| path.extension().is_some_and(|extension| extension == "md"));
    pages.chain(others.map(|page| root().join(page))).map(|path| (path.clone(), read(&path))).collect()
}

/// What stands between two texts, wherever that is.
fn between<'a>(text: &'a str, before: &'a str, after: &'a str) -> impl Iterator<Item = &'a str> {
    text.split(before).skip(1).filter_map(move |rest| rest.split_once(after).map(|(inner, _)| inner))
}

#[test]
fn scenarios_that_are_named_exist() {
    let scenarios = [overtake::scenarios(), tutorial::scenarios()].concat();
    for (page, text) in pages() {
        let commands = between(&text, "check \"", "\"");
        let evidence = between(&text, "✓ `", "`").chain(between(&text, "✗ `", "`"));
        for name in commands.chain(evidence).filter(|name| *name != "NAME") {
            assert!(
                scenarios.iter().any(|scenario| scenario.name() == name),
                "{} names {name:?}, which is no scenario",
                page.display()
            );
        }
    }
}

/// The anchors of a page as GitHub and mdBook make them: one for each heading.
fn anchors(text: &str) -> Vec<String> {
    let heads = text.lines().filter(|line| line.starts_with('#')).map(|line| line.trim_start_matches('#').trim());
    let anchor = |head: &str| {
        let kept = head.to_lowercase().replace(' ', "-");
        kept.chars().filter(|c| c.is_alphanumeric() || matches!(c, '-' | '_')).collect()
    };
    heads.map(anchor).collect()
}

#[test]
fn links_lead_somewhere() {
    for (page, text) in pages() {
        let folder = page.parent().expect("a folder");
        for link in between(&text, "](", ")").filter(|link| !link.starts_with("http")) {
            let (file, anchor) = link.split_once('#').unwrap_or((link, ""));
            let to = if file.is_empty() { page.clone() } else { folder.join(file) };
            assert!(to.exists(), "{} links to {link}, which does not exist", page.display());
            let is_there = anchor.is_empty() || anchors(&read(&to)).iter().any(|there| there == anchor);
            assert!(is_there, "{} links to {link}, which has no such heading", page.display());
        }
    }
}

#[test]
fn the_book_has_every_page() {
    let contents = read(&root().join("docs/SUMMARY.md"));
    for (page, _) in pages().iter().filter(|(page, _)| page.parent() == Some(&root().join("docs"))) {
        let name = page.file_name().expect("a name").to_string_lossy();
        assert!(name == "SUMMARY.md" || contents.contains(&format!("({name})")), "docs/SUMMARY.md lacks {name}");
    }
}

/// Without indentation, by which an excerpt may differ from where it is taken.
fn flush(code: &str) -> String {
    code.lines().map(str::trim).collect::<Vec<_>>().join("\n")
}

/// Appends the files with this extension in a folder.
fn sources(folder: &str, extension: &str, all: &mut String) {
    for entry in std::fs::read_dir(root().join(folder)).expect(folder).flatten().map(|entry| entry.path()) {
        if entry.is_dir() && entry.file_name().is_some_and(|name| name != "target") {
            sources(&entry.display().to_string(), extension, all);
        } else if entry.extension().is_some_and(|other| other == extension) {
            *all += &read(&entry);
        }
    }
}

#[test]
fn programs_that_are_shown_are_real() {
    for (language, extension) in [("rust", "rs"), ("python", "py"), ("js", "js"), ("java", "java")] {
        let mut code = String::new();
        sources("examples", extension, &mut code);
        sources("packages/python/tests", extension, &mut code);
        let code = flush(&code);
        for (page, text) in pages() {
            for program in between(&text, &format!("```{language}\n"), "```") {
                let shown = flush(program.trim());
                assert!(code.contains(&shown), "{} shows what is in no example or test:\n{program}", page.display());
            }
        }
    }
}

#[test]
fn messages_that_are_explained_exist() {
    let mut code = String::new();
    for folder in ["crates/base/src", "crates/stores/src", "sim/src", "crates/checker/src", "src/cli"] {
        sources(folder, "rs", &mut code);
    }
    // A sentence may go on in the next line.
    let code: Vec<&str> = code.split("\\\n").map(str::trim_start).collect();
    let code = code.concat();
    let page = read(&root().join("docs/messages.md"));
    let (_, table) = page.split_once("## Names and traces").expect("the heading");
    let cells = table.lines().filter_map(|line| line.strip_prefix("| `")?.split(" | ").next());
    let messages: Vec<&str> = cells.flat_map(|cell| cell.split('`').step_by(2)).filter(|part| part.len() > 3).collect();
    assert!(!messages.is_empty(), "{messages:?}");
    for message in messages {
        assert!(code.contains(message), "docs/messages.md explains {message:?}, which nothing says");
    }
}

/// Not a test but the tutorial's command line, when this program is called as it.
#[test]
fn the_tutorial() {
    let Some(args) = called_with() else { return };
    let args = ["tutorial"].into_iter().chain(args.lines());
    let exit = overtake::CommandLine::new(tutorial::scenarios()).run_from(args);
    std::process::exit(i32::from(exit as u8));
}

/// The words of a command; what is quoted is one.
fn words(command: &str) -> Vec<&str> {
    let parts = command.split('"').enumerate();
    parts.flat_map(|(at, part)| if at % 2 == 1 { vec![part] } else { part.split_whitespace().collect() }).collect()
}

/// What the command prints, run in the folder.
fn printed(folder: &Folder, command: &str) -> String {
    let words = words(command);
    let ran = match words[0] {
        "overtake" => ran(overtake(folder).args(&words[1..])),
        "tutorial" => ran_test(&mut this_test("documents::the_tutorial", folder, &words[1..].join("\n"))),
        other => ran(in_folder(Command::new(other), folder).args(&words[1..])),
    };
    // A slow machine hears how far long searches are.
    let err = ran.err.lines().filter(|line| !line.contains(" states, depth "));
    ran.out + &err.collect::<Vec<_>>().join("\n")
}

/// The page with what its commands (`$ …` in blocks called `console`) print now.
fn printed_anew(text: &str) -> String {
    let (folder, mut parts) = (Folder::new(), text.split("```console\n"));
    let mut fresh = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        let (block, rest) = part.split_once("\n```").expect("the block ends");
        let runs = block.lines().filter_map(|line| line.strip_prefix("$ "));
        let shown: Vec<String> =
            runs.map(|command| format!("$ {command}\n{}", printed(&folder, command).trim_end())).collect();
        fresh += &format!("```console\n{}\n```{rest}", shown.join("\n\n"));
    }
    fresh
}

#[test]
fn commands_print_what_the_pages_show() {
    for (page, text) in pages().into_iter().filter(|(_, text)| text.contains("```console\n")) {
        expect_file![page].assert_eq(&printed_anew(&text));
    }
}

#[test]
fn exit_codes_are_documented() {
    let page = include_str!("../../docs/command-line.md");
    for (exit, meaning) in overtake::Exit::table() {
        let row = format!("| {} | {meaning} |", exit as u8);
        assert!(page.lines().any(|line| line == row), "docs/command-line.md lacks the row {row:?}");
    }
}
