//! What the tests of the command line share.

use std::process::Command;

use serde_json::Value;
use tempfile::TempDir;

/// A folder of the test's own, gone at its end.
pub struct Folder(TempDir);

impl Folder {
    pub fn new() -> Self {
        Self(tempfile::tempdir().expect("a folder"))
    }

    pub fn path(&self) -> &std::path::Path {
        self.0.path()
    }

    /// Runs the program here.
    pub fn run(&self, args: &[&str]) -> Ran {
        ran(overtake(self).args(args))
    }

    /// Runs a command on a scenario or a file, with flags that are separated by spaces.
    pub fn run_on(&self, command: &str, name: &str, flags: &str) -> Ran {
        ran(overtake(self).args([command, name]).args(flags.split_whitespace()))
    }

    pub fn write(&self, name: &str, text: &str) {
        std::fs::write(self.path().join(name), text).expect("a file");
    }

    pub fn read(&self, name: &str) -> String {
        std::fs::read_to_string(self.path().join(name)).expect("a file")
    }

    /// The names of the files below it, sorted.
    pub fn files(&self, below: &str) -> Vec<String> {
        let files = std::fs::read_dir(self.path().join(below)).into_iter().flatten().flatten();
        let mut names: Vec<String> = files.map(|f| f.file_name().to_string_lossy().into_owned()).collect();
        names.sort();
        names
    }
}

/// The program, to be run in the folder.
pub fn overtake(folder: &Folder) -> Command {
    in_folder(Command::new(env!("CARGO_BIN_EXE_overtake")), folder)
}

pub fn in_folder(mut command: Command, folder: &Folder) -> Command {
    // Many clients panic on purpose, and resolving their backtraces is expensive.
    command.current_dir(folder.path()).env_remove("RUST_BACKTRACE");
    command
}

/// What a run ended with.
#[derive(Debug)]
pub struct Ran {
    pub code: i32,
    pub out: String,
    pub err: String,
}

impl Ran {
    /// That it ended with the code, and told the sentence on standard error.
    #[track_caller]
    pub fn is(&self, code: i32, sentence: &str) {
        assert_eq!(self.code, code, "{self:?}");
        assert!(self.err.contains(sentence), "no {sentence:?} in {}", self.err);
        assert!(self.err.starts_with("error: "), "{}", self.err);
    }

    #[track_caller]
    pub fn json(&self) -> Value {
        serde_json::from_str(&self.out).unwrap_or_else(|error| panic!("{error}: {}", self.out))
    }
}

pub fn ran(command: &mut Command) -> Ran {
    let output = command.output().expect("the program starts");
    Ran {
        code: output.status.code().expect("an exit code"),
        out: String::from_utf8(output.stdout).expect("text"),
        err: String::from_utf8(output.stderr).expect("text"),
    }
}

const ARGS: &str = "OVERTAKE_TEST_ARGS";

/// This test binary as a program: its test of that name, which gets the arguments from [`called_with`].
pub fn this_test(name: &str, folder: &Folder, args: &str) -> Command {
    let mut command = Command::new(std::env::current_exe().expect("this program"));
    command.args([name, "--exact", "--nocapture", "--quiet", "--test-threads=1"]).env(ARGS, args);
    in_folder(command, folder)
}

/// The arguments, if this test binary was called by [`this_test`].
pub fn called_with() -> Option<String> {
    std::env::var(ARGS).ok()
}

/// What a run of [`this_test`] ended with.
pub fn ran_test(command: &mut Command) -> Ran {
    let mut ran = ran(command);
    // What the test harness says first is not the program's.
    if let Some((harness, rest)) = ran.out.split_once("running 1 test\n") {
        assert_eq!(harness.trim(), "");
        ran.out = rest.into();
    }
    ran
}
