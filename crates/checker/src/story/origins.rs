//! Finds the line of the user's code that has sent each request of a run.
//!
//! The hooks that report those lines could change what a client does, so the search runs without them. They are loaded
//! only in one more replay, whose result is dropped unless it takes the same steps.

use std::fmt;
use std::path::{Path, PathBuf};

use overtake_sim::program::machine::Pending;
use overtake_sim::world::{Action, ClientView, Engine, Reductions, StepKind, World};

use crate::finding::replay::Taken;
use crate::finding::shape::Shape;

/// A line of the user's code.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub struct Origin {
    /// An absolute path.
    pub file: PathBuf,
    /// Counted from 1.
    pub line: usize,
}

impl Origin {
    fn parse(text: &str) -> Option<Self> {
        let (file, line) = text.rsplit_once(':')?;
        Some(Self { file: file.into(), line: line.parse().ok()? })
    }

    /// The name of the file without its directory, and the line.
    pub(super) fn short(&self) -> String {
        format!("{}:{}", self.file.file_name().unwrap_or_default().display(), self.line)
    }

    /// The code in the line, if the file can be read.
    pub(super) fn code(&self) -> Option<String> {
        let bytes = self.file.is_file().then(|| std::fs::read(&self.file))?.ok()?;
        Some(String::from_utf8_lossy(&bytes).lines().nth(self.line.checked_sub(1)?)?.trim().into())
    }

    /// The path of the file from this directory, if it lies below that.
    pub fn path_from(&self, directory: &Path) -> &Path {
        self.file.strip_prefix(directory).unwrap_or(&self.file)
    }
}

impl fmt::Display for Origin {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:{}", self.path_from(&std::env::current_dir().unwrap_or_default()).display(), self.line)
    }
}

/// The lines that have sent the requests of a run.
#[derive(Clone, Debug, Default)]
pub struct Origins(Vec<Vec<Origin>>);

impl Origins {
    /// Replays the run with the hooks. The result is empty for models.
    pub fn of(world: &World, taken: &[Taken]) -> Self {
        Self(world.reporting_origins().and_then(|twin| replay(&twin, taken)).unwrap_or_default())
    }

    /// The sentence of the step with this number, followed by its origins.
    pub fn after(&self, number: usize, sentence: &str) -> String {
        let origins: Vec<_> = self.at(number).iter().map(ToString::to_string).collect();
        if origins.is_empty() { sentence.into() } else { format!("{sentence} [{}]", origins.join(", ")) }
    }

    /// The origins of the request that the step with this number, counted from 1, executes or loses.
    pub fn at(&self, number: usize) -> &[Origin] {
        self.0.get(number - 1).map_or(&[], Vec::as_slice)
    }
}

/// The last report in what a client has logged.
fn reported(logged: &[String]) -> Option<Vec<Pending>> {
    logged.iter().rev().find_map(|line| Pending::parse(line))
}

fn replay(world: &World, taken: &[Taken]) -> Option<Vec<Vec<Origin>>> {
    let mut engine = Engine::new(world, Reductions::NONE);
    let mut state = engine.initial();
    let first = |client: ClientView<'_>| reported(&client.logged_since(None)).unwrap_or_default();
    let at_start: Vec<_> = world.view(&state).clients().map(first).collect();
    let (mut pending, mut origins, mut enabled) = (at_start.clone(), Vec::new(), Vec::new());
    for (at, Taken { step, detail, .. }) in taken.iter().enumerate() {
        enabled.clear();
        engine.enabled(&state, &mut enabled);
        let is_same = || Shape::of(&world.describe(&state, *step)).has_operation_of(&Shape::of(&detail.to_string()));
        if world.error().is_some() || !enabled.contains(step) || !is_same() {
            return None;
        }
        origins.push(match (&detail.action, step.client()) {
            (Action::Call { call, late: true, .. }, _) => of_abandoned(&taken[..at], &origins, &detail.client, call),
            (_, Some(slot)) => of_step(&world.view(&state).client(slot), &pending[slot], &taken[at]),
            _ => Vec::new(),
        });
        let before = state.clone();
        engine.take(&mut state, *step);
        for (slot, pending) in pending.iter_mut().enumerate() {
            let logged = world.view(&state).client(slot).logged_since(Some(&world.view(&before).client(slot)));
            let restarts = step.kind == StepKind::Restart && step.client() == Some(slot);
            if let Some(now) = if restarts { Some(at_start[slot].clone()) } else { reported(&logged) } {
                *pending = now;
            }
        }
    }
    world.error().is_none().then_some(origins)
}

fn of_step(client: &ClientView<'_>, pending: &[Pending], Taken { step, detail, .. }: &Taken) -> Vec<Origin> {
    let on = |connection| pending.iter().filter(move |it| it.connection == connection);
    let request = match detail.action {
        Action::Call { .. } | Action::NoAnswer { .. } if on(None).count() == client.statuses().len() => {
            on(None).nth(usize::from(step.arg & 0xFF))
        }
        // The requests that are not served yet are the newest.
        Action::Request { .. } => {
            on(Some(step.connection())).nth_back(client.on(step.connection()).outgoing().len() - 1)
        }
        _ => None,
    };
    request.iter().flat_map(|it| &it.origins).filter_map(|it| Origin::parse(it)).collect()
}

/// The origins of a call that arrives after its client has stopped waiting for it.
fn of_abandoned(earlier: &[Taken], origins: &[Vec<Origin>], client: &str, call: &str) -> Vec<Origin> {
    let abandons = |it: &Taken| {
        it.detail.client == client && matches!(&it.detail.action, Action::NoAnswer { call: own, .. } if own == call)
    };
    earlier.iter().rposition(abandons).map(|at| origins[at].clone()).unwrap_or_default()
}
