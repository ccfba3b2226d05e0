//! Every trace that Overtake writes replays, also in the forms in which people save it.

use overtake::data::{DataEnvironment, Expiration, HashTableClient, StoreError};
use overtake::traces::{Replayed, replay, slug};
use overtake::{Context, Scenario, Trace, Verdict, scenario};
use proptest::prelude::*;
use proptest::test_runner::RngSeed;

use crate::command_line_common::Folder;

/// A trace with faults and with steps that repeat.
const CLEAN: &str = include_str!("../compat/95dcd2ce/traces/a-moved-session-keeps-its-connection.trace");

fn each_line(change: impl Fn(usize, &str) -> String) -> String {
    CLEAN.lines().enumerate().map(|(at, line)| change(at + 1, line) + "\n").collect()
}

#[test]
fn saved_forms_give_the_clean_trace() {
    let clean: Trace = CLEAN.parse().unwrap();
    let log = each_line(|at, line| format!("test\tRun cargo\t2026-12-25T03:08:{at:02}.{}Z {line}", at * 77));
    for text in [
        CLEAN.into(),
        format!("\u{feff}{CLEAN}"),
        format!("\n# an overtake trace 1\n{CLEAN}"),
        format!("It fails:\n\n```text\n{CLEAN}```\nAny idea?\n"),
        format!("running 1 test\n{CLEAN}\nreproduce: cargo test\n"),
        format!("##[group]Run\n{log}test\tRun cargo\t2026-12-25T03:09:00.1Z ##[error]exit code 1\n"),
        CLEAN.replace('\n', "\r\n"),
        CLEAN.replace('\n', "\r"),
        each_line(|_, line| format!("    {line}")),
        each_line(|_, line| format!("{line} \t")),
        each_line(|_, line| format!("> {line}").trim_end().into()),
        each_line(|_, line| line.trim().into()),
        each_line(|_, line| format!("\x1b[1;31m{line}\x1b[0m")),
        each_line(|at, line| format!("{at:>6}\t{line}")),
    ] {
        let utf16 = |unit: fn(u16) -> [u8; 2]| text.encode_utf16().flat_map(unit).collect();
        for bytes in [text.as_bytes().to_vec(), utf16(u16::to_le_bytes), utf16(u16::to_be_bytes)] {
            assert_eq!(Trace::from_bytes(&bytes).as_ref(), Ok(&clean), "{text}");
        }
    }
}

#[test]
fn a_damaged_file_gets_its_line_and_the_cause() {
    let head = "overtake trace 1\nscenario: a\nviolates: b\n";
    for (bytes, line, cause) in [
        ([head.as_bytes(), b"because: gr\xF6\xDFe\n"].concat(), 4, "0xF6 is not valid UTF-8"),
        ([head.as_bytes(), b"steps:\n  a \xE2\x86"].concat(), 5, "ends in the middle of a character"),
        (head.into(), 3, "ends before the line `steps:`"),
        (format!("\n\n{head}and more\nsteps:\n").into(), 6, "was a long line wrapped"),
        (format!("{head}steps:\n{head}steps:\n").into(), 5, "a second trace"),
        (format!("log\n{head}steps:\n  one\ntest x ... ok\n  two\n").into(), 7, "interrupts the steps"),
        ("overtake trace 1\nscenario: a\nsteps:\n".into(), 3, "`violates: NAME` is missing"),
        ("<?xml?>".into(), 1, "starts with \"<?xml?>\""),
    ] {
        let malformed = Trace::from_bytes(&bytes).unwrap_err();
        assert!(malformed.line == line && malformed.why.contains(cause), "{cause}: {malformed}");
    }
}

#[test]
fn a_huge_line_gets_a_short_message() {
    let folder = Folder::new();
    let huge = "word ".repeat(1 << 20);
    for (before, code) in [("steps:\n", 4), ("scenario: ", 5), ("violates: ", 5), ("clients: ", 5), ("because: ", 9)] {
        folder.write("huge.trace", &CLEAN.replace(before, &format!("{before}{huge}")));
        let ended = folder.run(&["replay", "huge.trace"]);
        assert!(ended.out.len() + ended.err.len() < 10_000, "{before}");
        ended.is(code, " bytes)");
    }
}

#[test]
fn any_name_gives_a_file_name_of_its_own() {
    assert_eq!(slug("O01: wake-up, taken for “my turn”!"), "o01-wake-up-taken-for-my-turn");
    assert_eq!(slug("../订单锁"), "订单锁");
    let folder = Folder::new();
    let long = "锁".repeat(250);
    let names = ["订单锁", "库存锁", "🔒", "🔑", &format!("{long}a"), &format!("{long}b"), &"a".repeat(250)];
    for name in names {
        let trace = Trace { scenario: name.into(), violates: name.into(), ..Trace::default() };
        folder.write(&trace.file_name(""), "");
        folder.write(&trace.file_name("clients 3"), "");
    }
    assert_eq!(folder.files(".").len(), 2 * names.len());
}

/// A lock with a race, made of the given texts.
fn race([name, property, client, key, value, work, message]: [&'static str; 7]) -> Scenario {
    let program = move |ctx: Context| async move {
        let table = ctx.hash_table();
        if table.get(key).await?.is_none() {
            table.set(key, value.into(), Expiration::Never).await?;
            ctx.work(work).await;
            ctx.mark("holds");
        }
        Ok::<_, StoreError>(())
    };
    let two =
        scenario(name).source(message).hash_table([("other", 0)]).client(client, program).client("rival", program);
    two.always(property, move |view| match view.clients().all(|client| client.is_marked("holds")) {
        true => Err(message.into()),
        false => Ok(()),
    })
}

fn trace_of(scenario: &Scenario) -> Trace {
    match scenario.check().verdict {
        Verdict::Falsified(mut findings) => findings.remove(0).trace,
        other => panic!("the race was not found: {other:?}"),
    }
}

#[test]
fn line_breaks_that_earlier_releases_did_not_escape_replay() {
    let scenario = race(["race", "one holder", "first", "lock", "a\nb", "work", "two hold"]);
    let unescaped = trace_of(&scenario).to_string().replace('⏎', "\n");
    assert!(unescaped.contains("\nb"), "{unescaped}");
    assert!(matches!(replay(&[scenario], &unescaped.parse().unwrap()), Ok(Replayed::Violates(_))));
}

/// Any text, with many of the pieces that mean something in a trace.
fn text() -> impl Strategy<Value = String> {
    let syntax =
        "\n|\r|\t| |#|: | → |⏎|⟨U\\+0041⟩|⟨U\\+|\\\\n|\x1b\\[0m|\u{feff}|```|steps:|for ever:|overtake trace 1";
    let piece = prop_oneof![syntax, "[a-z0-9]{1,3}", any::<char>().prop_map(String::from)];
    proptest::collection::vec(piece, 1..4).prop_map(|pieces| pieces.concat())
}

proptest! {
    #![proptest_config(ProptestConfig {
        rng_seed: RngSeed::Fixed(1),
        failure_persistence: None,
        ..ProptestConfig::default()
    })]

    #[test]
    fn any_trace_is_read_as_it_was_written(
        [title, scenario, violates, because, fixed_by] in proptest::array::uniform5(text()),
        [steps, cycle] in proptest::array::uniform2(proptest::collection::vec(text(), 0..9)),
    ) {
        let trace = Trace { title, scenario, violates, because, fixed_by, steps, cycle, ..Trace::default() };
        prop_assert_eq!(trace.to_string().parse(), Ok(trace));
    }

    #[test]
    fn a_trace_replays_whatever_its_names_keys_and_values(texts in proptest::array::uniform7(text())) {
        let texts = texts.map(|text| &*text.leak());
        let written = trace_of(&race(texts));
        let read = Trace::from_bytes(written.to_string().as_bytes()).unwrap();
        prop_assert_eq!(&read, &written);
        prop_assert!(matches!(replay(&[race(texts)], &read), Ok(Replayed::Violates(_))));
    }
}
