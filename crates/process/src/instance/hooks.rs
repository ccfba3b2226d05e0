//! The files that make Python and Node report the source line of each request.

use std::fs::{self, DirBuilder};
use std::io;
use std::os::unix::fs::DirBuilderExt;
use std::path::PathBuf;

const PYTHON: &str = include_str!("../../hooks/sitecustomize.py");
const NODE: &str = include_str!("../../hooks/origins.cjs");

/// A temporary directory with the files.
pub struct Hooks(PathBuf);

impl Hooks {
    /// No other running client of this checker has the same `number`.
    pub fn write(number: u64) -> io::Result<Self> {
        let directory = std::path::absolute(std::env::temp_dir())?;
        let directory = directory.join(format!("overtake-hooks-{}-{number}", std::process::id()));
        DirBuilder::new().mode(0o700).create(&directory)?;
        let hooks = Self(directory);
        fs::write(hooks.0.join("sitecustomize.py"), PYTHON)?;
        fs::write(hooks.0.join("origins.cjs"), NODE)?;
        Ok(hooks)
    }

    /// The variables that load the files: a name, what goes before its value, and the separator.
    pub fn variables(&self) -> [(&'static str, String, &'static str); 2] {
        let directory = self.0.display().to_string();
        let quoted = directory.replace('\\', "\\\\").replace('"', "\\\"");
        [("PYTHONPATH", directory, ":"), ("NODE_OPTIONS", format!("--require \"{quoted}/origins.cjs\""), " ")]
    }
}

impl Drop for Hooks {
    fn drop(&mut self) {
        let _ = fs::remove_dir_all(&self.0);
    }
}
