//! Names and messages of the code under test stay text in logs, annotations, summaries and pages.

use overtake::{Context, Property, Scenario, scenario};

use super::command_line_common::{Folder, Ran, called_with, ran_test, this_test};

const ODD: &str = "a <zz> $(id)\n::error::injected\n```\n\x1b[2J\x07\r::error::injected ##[error]";

fn odd() -> Scenario {
    let client = |ctx: Context| async move {
        ctx.work(ODD).await;
        ctx.mark(ODD);
    };
    let unmarked = Property::always(ODD, "", |view| match view.clients().any(|client| client.is_marked(ODD)) {
        true => Err(ODD.into()),
        false => Ok(()),
    });
    scenario(ODD).client(ODD, client).property(unmarked)
}

fn assert_is_only_text(ran: &Ran) {
    let log = format!("{}\n{}", ran.out, ran.err);
    assert!(log.contains("\\u001b[2J"), "{log}");
    assert!(!log.contains(['\x1b', '\x07', '\r']) && !log.contains("##["), "{log:?}");
    assert!(!log.lines().any(|line| line.trim_start().starts_with("::error::")), "{log}");
}

#[test]
fn in_a_test() {
    if called_with().is_some() {
        return odd().prove();
    }
    let folder = Folder::new();
    let runner = [("GITHUB_ACTIONS", "true"), ("GITHUB_STEP_SUMMARY", "summary.md"), ("OVERTAKE_OUT", "out")];
    let ran = ran_test(this_test("user_text::in_a_test", &folder, "").envs(runner));
    assert_is_only_text(&ran);
    assert_eq!(ran.out.lines().filter(|line| line.starts_with("::error file=")).count(), 1, "{ran:?}");
    // This crate has a `src/main.rs`, which says nothing about what that program is.
    assert!(ran.err.contains("reproduce: cargo test") && !ran.err.contains("cargo run"), "{}", ran.err);
    assert!(!ran.err.contains("github.com"), "{}", ran.err);

    let summary = folder.read("summary.md");
    assert!(summary.starts_with(r#"### "a \<zz\> "#), "{summary}");
    assert!(summary.matches("````").count() == 2 && summary.ends_with("\n````\n"), "{summary}");
    let page = folder.read(&format!("out/{}", folder.files("out")[0]));
    assert!(page.contains("<svg") && !page.contains("<zz") && !page.contains(['\x1b', '\x07']), "{page}");
}

#[test]
fn on_the_command_line() {
    if let Some(args) = called_with() {
        std::process::exit(overtake::CommandLine::new(vec![odd()]).run_from(args.split(' ')) as i32);
    }
    let run = |args| ran_test(&mut this_test("user_text::on_the_command_line", &Folder::new(), args));
    for args in ["odd -v", "odd list", "odd check zz -v", "odd hunt zz --runs 1", "odd frontier zz --total 0"] {
        assert_is_only_text(&run(args));
    }
    assert_eq!(run("odd check zz --json").json()["scenarios"][0]["name"], ODD);
}
