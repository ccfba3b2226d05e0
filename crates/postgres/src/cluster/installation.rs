//! Finds an installed PostgreSQL.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::OnceLock;

use overtake_platform::Refusal;
use overtake_platform::refusal::Cause;

const MIN_VERSION: u32 = 15;
/// Names the folder of the server's programs.
const VARIABLE: &str = "OVERTAKE_POSTGRES_BIN";
/// The folders with one installation for each version, on Debian and on Red Hat.
const PARENTS: [&str; 2] = ["/usr/lib/postgresql", "/usr"];

overtake_platform::internal_static! {
    static CHOSEN: OnceLock<PathBuf> = OnceLock::new();
}

/// Makes this process use the server's programs in this folder. Only the first call has an effect.
pub fn use_programs_in(folder: PathBuf) {
    CHOSEN.get_or_init(|| folder);
}

#[derive(Clone, Debug)]
pub struct Installation {
    pub folder: PathBuf,
    /// Such as `15.14`.
    pub version: String,
    pub major: u32,
}

impl Installation {
    pub fn find() -> Result<Self, Refusal> {
        let chosen = CHOSEN.get().cloned().or_else(|| std::env::var_os(VARIABLE).map(PathBuf::from));
        let mut too_old = None;
        let folders: Box<dyn Iterator<Item = PathBuf>> = match chosen.clone() {
            Some(folder) => Box::new(std::iter::once(folder)),
            None => Box::new(usual_folders()),
        };
        for installation in folders.filter_map(|folder| Self::at(&folder)) {
            if installation.major >= MIN_VERSION {
                return Ok(installation);
            }
            too_old.get_or_insert(installation);
        }
        let evidence = match (too_old, chosen) {
            (Some(Self { folder, version, .. }), _) => {
                format!("{} has PostgreSQL {version}, and a check needs {MIN_VERSION} or later", folder.display())
            }
            (None, Some(folder)) => format!("{} has no `initdb` and `postgres` that run", folder.display()),
            (None, None) => format!("there is no `initdb` on PATH, in `pg_config --bindir` or under {}", PARENTS[0]),
        };
        let help = format!(
            "install the package `postgresql` (Debian, Ubuntu, conda-forge) or `postgresql-server` (Fedora), or name \
             the folder of its programs with `--postgres-bin` or {VARIABLE}"
        );
        Err(Refusal::new(Cause::MissingServer, "PostgreSQL not found", evidence, help))
    }

    fn at(folder: &Path) -> Option<Self> {
        let folder = folder.join("initdb").canonicalize().ok()?.parent()?.to_owned();
        let line = output(Command::new(folder.join("postgres")).arg("--version"))?;
        let version = line.split_whitespace().nth(2)?.to_owned();
        let major = version.split(|c: char| !c.is_ascii_digit()).next()?.parse().ok()?;
        Some(Self { folder, version, major })
    }
}

fn output(command: &mut Command) -> Option<String> {
    let output = command.output().ok().filter(|output| output.status.success())?;
    Some(String::from_utf8(output.stdout).ok()?.trim().into())
}

fn usual_folders() -> impl Iterator<Item = PathBuf> {
    let path: Vec<_> = std::env::split_paths(&std::env::var_os("PATH").unwrap_or_default()).collect();
    let configured = std::iter::once_with(|| output(Command::new("pg_config").arg("--bindir"))).flatten();
    path.into_iter().chain(configured.map(PathBuf::from)).chain(std::iter::once_with(newest_first).flatten())
}

fn newest_first() -> Vec<PathBuf> {
    let entries = PARENTS.into_iter().flat_map(std::fs::read_dir).flatten().flatten();
    let version = |name: &str| name.trim_start_matches("pgsql-").parse::<u32>().ok();
    let mut found: Vec<_> = entries.filter_map(|it| Some((version(it.file_name().to_str()?)?, it.path()))).collect();
    found.sort();
    found.into_iter().rev().map(|(_, folder)| folder.join("bin")).collect()
}
