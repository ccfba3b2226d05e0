//! Several holders in one process. Its tasks share one set of marks, so each further holder gets a mark of its own.

use super::operations::Inner;

/// The marks of the first holder in a process, of the second, and so on. Any further holder shares the last one.
pub const HOLDER_MARKS: [&str; 8] =
    ["holds", "holds (2)", "holds (3)", "holds (4)", "holds (5)", "holds (6)", "holds (7)", "holds (8)"];

impl Inner {
    /// The name under which a mark is set. A model may set `holds` again to change its value.
    pub(super) fn name_to_mark(&mut self, name: &'static str) -> &'static str {
        if name != HOLDER_MARKS[0] || self.clock.is_none() {
            return name;
        }
        self.holders += 1;
        HOLDER_MARKS[self.holders.min(HOLDER_MARKS.len()) - 1]
    }

    /// The name of the mark to remove, if there is one.
    pub(super) fn name_to_unmark(&mut self, name: &'static str) -> Option<&'static str> {
        if name != HOLDER_MARKS[0] || self.clock.is_none() {
            return Some(name);
        }
        self.holders = self.holders.checked_sub(1)?;
        HOLDER_MARKS.get(self.holders).copied()
    }
}
