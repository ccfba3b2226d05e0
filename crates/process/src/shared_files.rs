//! Refuses clients that coordinate through the file system, which all runs share and the search does not explore.
//!
//! A lock file, a cache and a temporary file are made with the same system calls, so they are told apart by experiment.
//! When a run rests with a path *taken*, that is, created or removed after a look at it, its turns are repeated:
//!
//! - by a *rival*, with other random numbers. A path is private if the rival takes another one instead;
//! - by a *twin*, with the same numbers. If it reacts differently, the client depends on the path.
//!
//! A client may act on what it has found much later. So a path that is not private gets another twin when the run is
//! done with it: at the end if it stays, and after its removal otherwise. A path that one run changes without a look,
//! and that another only looks at, is a flag.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use overtake_platform::Refusal;

use crate::instance::paths::{self, Path, Paths, Record};
use crate::instance::provenance::Redated;
use crate::instance::{Instance, Launch, refusals};
use crate::turn::{Identity, Reaction, Rest, Turn};

/// Who may take a path.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Scope {
    Private,
    Shared,
    /// Runs with this seed. The rival has not got as far, because the replies did not fit its requests.
    Seed(u64),
}

/// What is known about the paths that the runs of one command take.
#[derive(Default)]
pub struct Contention(Mutex<Known>);

#[derive(Default)]
struct Known {
    scopes: BTreeMap<Path, Scope>,
    /// A run has left these behind, and its twin has behaved the same.
    lasting: BTreeSet<Path>,
    /// A run has held and released these, and its twin has behaved the same.
    passing: BTreeSet<Path>,
    /// Shared paths that a run has created exclusively, and that may yet turn out to be locks.
    suspects: BTreeSet<Path>,
}

/// A run that has just finished a turn.
pub struct Run<'a> {
    pub launch: &'a Launch,
    /// That of the launch, unless the run is a copy of a template.
    pub identity: Identity,
    pub paths: &'a Paths,
    pub has_exited: bool,
    /// All of its turns so far.
    pub history: &'a dyn Fn() -> Vec<(Turn, Arc<Reaction>)>,
    /// Starts the same command again.
    pub start: &'a dyn Fn(&Launch) -> Result<Instance, Refusal>,
}

impl Contention {
    fn known(&self) -> MutexGuard<'_, Known> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Fails if the run's last turn shows that clients coordinate through a path.
    pub fn review(&self, run: &Run<'_>) -> Result<(), Refusal> {
        refuse_flags(run.paths)?;
        let scope = |path: &Path| self.known().scopes.get(path).copied();
        let is_new =
            |path: &Path| scope(path).is_none_or(|it| matches!(it, Scope::Seed(seed) if seed != run.identity.seed));
        let new: Vec<_> = run.paths.taken().map(|(path, _)| path).filter(|path| is_new(path)).collect();
        let mut scopes = BTreeMap::new();
        if !new.is_empty() {
            let rival = run.rival()?;
            let seen_again = |path: &Path| scope(path).map_or(Scope::Seed(run.identity.seed), |_| Scope::Shared);
            scopes.extend(
                new.into_iter().map(|path| (path.clone(), run.scope(path, &rival).unwrap_or(seen_again(path)))),
            );
        }
        let is_private = |path: &Path| scopes.get(path).copied().or(scope(path)) == Some(Scope::Private);
        let is_due = |path: &Path| scopes.contains_key(path) || run.has_exited && !self.known().lasting.contains(path);
        // The twin would collide with the run on a name that follows from their seed.
        let has_private = run.paths.taken().any(|(path, _)| is_private(path));
        let has_twin = run.paths.taken().any(|(path, _)| is_due(path)) && !has_private;
        let is_ready = run.has_exited || !has_private;
        if has_twin {
            let private = run.twin()?;
            scopes.extend(private.into_iter().map(|path| (path, Scope::Private)));
        }
        for path in run.paths.released().filter(|path| is_ready && scope(path) == Some(Scope::Shared)) {
            if !self.known().passing.contains(path) {
                run.twin_of_holder(path, |path| scope(path) == Some(Scope::Private))?;
                self.known().passing.insert(path.clone());
            }
        }
        let mut known = self.known();
        for (path, scope) in scopes {
            if scope == Scope::Shared && run.paths.get(&path).is_some_and(|record| record.is_exclusive) {
                known.suspects.insert(path.clone());
            }
            known.scopes.insert(path, scope);
        }
        for (path, _) in run.paths.taken().filter(|_| run.has_exited) {
            known.suspects.remove(path);
            known.lasting.extend(has_twin.then(|| path.clone()));
        }
        Ok(())
    }

    /// Removes what may be the lock files of runs that will never end.
    pub fn clean_up(&self) {
        std::mem::take(&mut self.known().suspects).iter().rev().for_each(|path| paths::remove(path));
    }
}

/// The first turn at which a repetition has reacted differently, in words.
type Difference = Option<String>;

impl Run<'_> {
    /// Gives a new process this run's turns, and then removes whatever only that one has created.
    fn repeat(&self, launch: &Launch) -> Result<(Paths, Difference), Refusal> {
        let (mut other, mut difference, is_twin) = ((self.start)(launch)?, None, launch == self.launch);
        let mut result = Ok(());
        for (mut turn, first) in (self.history)() {
            if let Some(identity) = turn.identity.as_mut().filter(|_| !is_twin) {
                identity.seed = !identity.seed;
            }
            match other.take_turn(&turn) {
                Ok(second) if is_twin && !second.matches(&first) => {
                    difference = Some(format!("{turn}; the first run {first}\nthe second run {second}"));
                }
                Ok(second) if !matches!(second.rest, Rest::Exited(_)) => continue,
                Ok(_) => {}
                // The rival may get replies that make no sense to it.
                Err(refusal) => result = if is_twin { Err(refusal) } else { Ok(()) },
            }
            break;
        }
        other.paths().undo(|path, _| !self.paths.get(path).is_some_and(|record| record.exists));
        result.map(|()| (other.paths().clone(), difference))
    }

    fn rival(&self) -> Result<Paths, Refusal> {
        Ok(self.repeat(&Launch { seed: !self.launch.seed, ..self.launch.clone() })?.0)
    }

    /// What another run shows about a path that this one has taken; `None` if it has not got as far.
    fn scope(&self, path: &Path, other: &Paths) -> Option<Scope> {
        let is_beside = |sibling: &Path| paths::as_path(sibling).parent() == paths::as_path(path).parent();
        let is_its_own = |(sibling, _): &(&Path, &Record)| {
            is_beside(sibling) && !self.paths.get(sibling).is_some_and(Record::is_taken)
        };
        let mut substitutes = other.taken().filter(is_its_own);
        if other.get(path).is_none() {
            return substitutes.next().map(|_| Scope::Private);
        }
        // As `mkstemp` does, it may have tried the next name.
        let unseen = self.paths.taken().filter(|(sibling, _)| is_beside(sibling) && other.get(sibling).is_none());
        let has_retried = substitutes.filter(|(_, record)| record.is_exclusive).count() > unseen.count();
        Some(if has_retried { Scope::Private } else { Scope::Shared })
    }

    /// Fails if a twin behaves differently while another run holds a path that this one has released.
    fn twin_of_holder(&self, path: &Path, is_private: impl Fn(&Path) -> bool) -> Result<(), Refusal> {
        let (mut holder, history) = ((self.start)(self.launch)?, (self.history)());
        let mut turns = history.iter().take_while(|_| !paths::exists(path));
        let started = turns.try_for_each(|(turn, _)| holder.take_turn(turn).map(drop));
        let held = holder.paths().clone();
        drop(holder);
        // The twin would collide with the holder on a name that follows from their seed.
        held.undo(|path, _| is_private(path));
        // By the simulated clock, a real file is so old that a client would take a lock for stale.
        let redated = Redated::new(paths::as_path(path), self.identity.wall_clock);
        let repeated = started.and_then(|()| self.repeat(self.launch));
        drop(redated);
        held.undo(|path, _| !self.paths.get(path).is_some_and(|record| record.exists));
        let (twin, difference) = repeated?;
        let how = match (difference, twin.get(path).zip(self.paths.get(path))) {
            (Some(difference), _) => format!("a client behaves differently while another has it\n{difference}"),
            (None, Some((twin, own))) if twin.is_broken(own) => "a client that cannot create it breaks it".into(),
            (None, _) => return Ok(()),
        };
        Err(refusals::shared_file(path, &format!("is used as a lock: {how}")))
    }

    /// Fails if a twin behaves differently. Returns the paths in place of which it has taken others.
    fn twin(&self) -> Result<Vec<Path>, Refusal> {
        let undo = || self.paths.undo(|_, record| record.is_taken());
        let (twin, difference) = self.repeat(self.launch).inspect_err(|_| undo())?;
        let met = || self.paths.taken().filter_map(|(path, _)| Some((path, twin.get(path)?)));
        let is_private = |path: &&Path| self.scope(path, &twin) == Some(Scope::Private);
        let private: Vec<_> = met().map(|(path, _)| path).filter(is_private).cloned().collect();
        // Another attempt at a name uses up random numbers, which a real client would not share.
        let Some(difference) = difference.filter(|_| private.is_empty()) else { return Ok(private) };
        // A cache is read, whereas most locks are only looked at.
        let Some((path, _)) = met().max_by_key(|(_, record)| (!record.is_opened, record.last)) else {
            return Err(refusals::not_deterministic(difference));
        };
        undo();
        // If the files are the cause, the first behaviour returns without them. A removed file cannot be put back.
        if self.paths.taken().all(|(path, record)| record.exists && !paths::exists(path)) {
            let (_, control) = self.repeat(self.launch).inspect(|(control, _)| control.undo(|_, it| it.is_taken()))?;
            if control.is_some() {
                return Err(refusals::not_deterministic(difference));
            }
        }
        let change = if self.paths.get(path).is_some_and(|record| record.exists) { "created" } else { "removed" };
        Err(refusals::shared_file(
            path,
            &format!("makes a client behave differently once another has {change} it\n{difference}"),
        ))
    }
}

/// The two sides of a flag may be different commands, so this covers all of them.
fn refuse_flags(paths: &Paths) -> Result<(), Refusal> {
    struct Flags {
        /// Whether each was created, as opposed to removed.
        signalled: BTreeMap<Path, bool>,
        watched: BTreeSet<Path>,
    }
    overtake_platform::internal_static! {
        static FLAGS: Mutex<Flags> = Mutex::new(Flags { signalled: BTreeMap::new(), watched: BTreeSet::new() });
    }
    let mut flags = FLAGS.lock().unwrap_or_else(PoisonError::into_inner);
    for (path, record) in paths.recent() {
        if record.is_signalled() {
            flags.signalled.insert(path.clone(), record.exists);
        } else if !record.is_used {
            flags.watched.insert(path.clone());
        } else {
            continue;
        }
        if let Some(was_created) = flags.signalled.get(path).filter(|_| flags.watched.contains(path)) {
            was_created.then(|| paths::remove(path));
            return Err(refusals::shared_file(
                path,
                "is used as a flag: one client creates or removes it, and another looks for it",
            ));
        }
    }
    Ok(())
}
