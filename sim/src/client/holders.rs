//! Several holders in one process. Its tasks share one set of marks, so each further holder gets a mark of its own.

use overtake_platform::sandbox;

use super::operations::Inner;

/// The marks of the first holder in a process, of the second, and so on. Any further holder shares the last one.
pub const HOLDER_MARKS: [&str; 8] =
    ["holds", "holds (2)", "holds (3)", "holds (4)", "holds (5)", "holds (6)", "holds (7)", "holds (8)"];

/// An unmark does not say which of several holders has left. These marks keep the nodes that the others may hold by.
pub(crate) const CANDIDATE_MARKS: [&str; 4] = ["may hold", "may hold (2)", "may hold (3)", "may hold (4)"];

impl Inner {
    /// The name under which a mark is set. A model may set `holds` again to change its value.
    pub(super) fn name_to_mark(&mut self, name: &'static str) -> &'static str {
        if name != HOLDER_MARKS[0] || self.clock.is_none() {
            return name;
        }
        self.holders += 1;
        HOLDER_MARKS[self.holders.min(HOLDER_MARKS.len()) - 1]
    }

    /// Removes a mark, or that of one holder.
    pub(super) fn unmark(&mut self, name: &'static str) {
        if name != HOLDER_MARKS[0] || self.clock.is_none() {
            self.marks.remove(name);
            return;
        }
        self.holders = self.holders.saturating_sub(1);
        let value = HOLDER_MARKS.get(self.holders).and_then(|name| self.marks.remove(name)).flatten();
        if self.holders == 0 {
            self.marks.retain(|name, _| !CANDIDATE_MARKS.contains(name));
        } else if sandbox::simulator(|| value.is_some_and(|path| path.parent().is_some())) {
            let free = CANDIDATE_MARKS.into_iter().find(|name| !self.marks.contains_key(name));
            sandbox::simulator(|| self.marks.insert(free.unwrap_or(CANDIDATE_MARKS[0]), value));
        }
    }
}
