//! Replays of hosted clients in a forked child, which may reset statics and install a logger.
//!
//! Hosted clients share the statics of this process. That stands for separate processes only as long as each history
//! has the same reports with fresh statics. A client for which it does not is moved into processes of its own.

use overtake_platform::refusal::Cause;
use overtake_platform::statics::ledger;
use overtake_platform::{Refusal, environment, fork};

use super::{Growth, Vertex, VertexId, inputs};
use crate::automaton::table::{Replay, Table};
use crate::runner::ProgramError;

/// These end a line and the lines of a vertex in the child's result.
const END_OF_LINE: char = '\0';
const END_OF_VERTEX: char = '\x01';

impl Table {
    fn shares_statics(&self, vertex: &Vertex) -> bool {
        self.profile(vertex.launch.program).shares_statics
    }

    /// Whether a closure has moved into processes since this table was created.
    pub fn has_moved(&self) -> bool {
        let setups = self.tree.iter().flat_map(|tree| &tree.setups);
        self.programs.iter().zip(setups).any(|(program, setup)| program.profile().is_process != setup.is_process)
    }

    /// Replays all leaves with fresh statics, and varies nothing else.
    pub fn verify_only_statics(&self) {
        let mut growth = self.tree().growth();
        growth.parked.clear();
        let leaves = (0..).zip(&growth.vertices).filter(|(_, vertex)| vertex.is_leaf());
        self.verify_statics(leaves.map(|(at, _)| growth.path(at)).collect()).unwrap_or_else(|error| self.fail(error));
    }

    /// Replays the histories with fresh statics, if any client has written one.
    pub(super) fn verify_statics(&self, mut paths: Vec<Vec<&Vertex>>) -> Result<(), ProgramError> {
        paths.retain(|path| self.shares_statics(path[0]));
        if paths.is_empty() || !ledger::any_claimed() {
            return Ok(());
        }
        let first_difference = || {
            let differs = |path: &Vec<&Vertex>| {
                ledger::reset();
                !matches!(self.repeats(path), Ok(true))
            };
            paths.iter().position(differs).iter().flat_map(|at| at.to_ne_bytes()).collect()
        };
        let found = fork::in_child(ledger::lock_for_fork, first_difference);
        self.ensure_running()?;
        let program = |path: &[&Vertex]| &self.programs[usize::from(path[0].launch.program)];
        let found = found.map_err(|_| ProgramError::statics_not_rechecked(program(&paths[0]).name()))?;
        let Ok(at) = found.try_into().map(usize::from_ne_bytes) else { return Ok(()) };
        let program = program(&paths[at]);
        Err(program.move_to_processes().unwrap_or_else(|| {
            let refusal = Refusal::new(
                Cause::Unsupported,
                "client depends on a static",
                "the client behaves differently with fresh statics, and cannot get a process of its own here",
                "move the static into the client's closure",
            );
            ProgramError::refused(program.name(), &refusal)
        }))
    }

    /// Moves a client into processes if this history, which does not repeat, writes a static.
    pub(super) fn blame_statics(&self, path: &[&Vertex]) -> Result<(), ProgramError> {
        let writes = || {
            ledger::reset();
            // The history is not followed to its end if the first run already saw another client's statics.
            drop(self.repeats(path));
            vec![ledger::any_written().into()]
        };
        let is_guilty = self.shares_statics(path[0])
            && ledger::any_claimed()
            && fork::in_child(ledger::lock_for_fork, writes).is_ok_and(|result| result == [1]);
        let program = &self.programs[usize::from(path[0].launch.program)];
        is_guilty.then(|| program.move_to_processes()).flatten().map_or(Ok(()), Err)
    }

    /// Adds what these histories write through the crate `log`. A process has one logger, which is the test's to set.
    pub(super) fn collect_logs(&self, growth: &mut Growth, ends: &[VertexId]) {
        let ends: Vec<_> = ends.iter().filter(|at| self.shares_statics(&growth.vertices[**at as usize])).collect();
        let replay = || {
            environment::capture_logs();
            let mut text = String::new();
            for path in ends.iter().map(|end| growth.path(**end)) {
                let history = self.history_of(&path);
                let client = self.spawn(path[0].launch, &history, Replay::Exact);
                let reports = client.map(|mut client| client.feed(inputs(&path, &history), path.len()).0);
                let mut logs = reports.unwrap_or_default().into_iter().map(|report| report.logged);
                for vertex in &path {
                    for line in logs.next().as_ref().unwrap_or(&vertex.logged) {
                        text.extend([line.replace([END_OF_LINE, END_OF_VERTEX], " "), END_OF_LINE.into()]);
                    }
                    text.push(END_OF_VERTEX);
                }
            }
            text.into_bytes()
        };
        let Some(Ok(text)) = (!ends.is_empty()).then(|| fork::in_child(fork::exclusive, replay)) else { return };
        let vertices: Vec<_> = ends.iter().flat_map(|end| growth.lineage(**end)).collect();
        for (vertex, lines) in vertices.into_iter().zip(String::from_utf8_lossy(&text).split(END_OF_VERTEX)) {
            growth.vertices[vertex as usize].logged = lines.split_terminator(END_OF_LINE).map(String::from).collect();
        }
    }
}
