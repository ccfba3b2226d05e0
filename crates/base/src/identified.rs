//! Text in which the generated ids of a world keep their identity, for the comparison with serial orders.
//!
//! Such an id stands between two control characters. The control characters of users' data are escaped, so no data can
//! be mistaken for one.

use std::fmt;
use std::ops::Range;

use crate::names::{Id, OwnerId, PER_CLIENT, VisitIds, slot_of};
use crate::record::{ANY_ID, INITIAL_SLOT};

const START: char = '\u{2}';
const END: char = '\u{3}';
const SESSION: char = 's';

/// A session or a unique id. A client counts each kind by itself.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct GeneratedId {
    pub owner: OwnerId,
    pub is_session: bool,
}

impl GeneratedId {
    /// The first id in the text, and its place.
    pub fn find(text: &str) -> Option<(Self, Range<usize>)> {
        let start = text.find(START)?;
        let end = start + text[start..].find(END)?;
        let inner = &text[start + 1..end];
        let id = Self { owner: inner.trim_end_matches(SESSION).parse().ok()?, is_session: inner.ends_with(SESSION) };
        Some((id, start..end + 1))
    }

    /// Whether it belongs to the initial data, and so is the same in every run.
    pub fn is_initial(self) -> bool {
        slot_of(self.owner) == INITIAL_SLOT
    }

    /// The name that traces use, such as `<2.0>`.
    pub fn short(self) -> String {
        format!("<{}.{}>", slot_of(self.owner) + 1, self.owner % PER_CLIENT)
    }

    /// [`ANY_ID`], unless it is initial.
    pub fn masked(self) -> String {
        if self.is_initial() { self.short() } else { ANY_ID.into() }
    }
}

impl fmt::Display for GeneratedId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.is_session {
            true => write!(f, "{START}{}{SESSION}{END}", self.owner),
            false => write!(f, "{START}{}{END}", self.owner),
        }
    }
}

/// Replaces each id in the text.
pub fn replace_ids(mut text: &str, mut replacement: impl FnMut(GeneratedId) -> String) -> String {
    let mut replaced = String::new();
    while let Some((id, place)) = GeneratedId::find(text) {
        replaced += &text[..place.start];
        replaced += &replacement(id);
        text = &text[place.end..];
    }
    replaced + text
}

/// The text with all new ids made equal.
pub fn mask_ids(text: &str) -> String {
    replace_ids(text, GeneratedId::masked)
}

/// A text whose ids are renamed with the state that contains it.
#[derive(Clone, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct Identified(pub String);

impl VisitIds for Identified {
    fn names(&mut self, visit: &mut dyn FnMut(Id<'_>)) {
        if self.0.contains(START) {
            self.0 = replace_ids(&self.0, |mut id| {
                visit(Id::Owner(&mut id.owner));
                id.to_string()
            });
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::names::unique_id;
    use crate::record::Ignored;

    #[test]
    fn an_id_keeps_its_identity_and_data_cannot_imitate_one() {
        let data = format!("{} {} {START}16{END}", unique_id(16), unique_id(33));
        let mut text = Identified(Ignored::default().identifying().data(&data.as_str().into()));
        assert_eq!(mask_ids(&text.0), Ignored::default().data(&data.as_str().into()));
        text.names(&mut |id| {
            if let Id::Owner(owner) = id {
                *owner += PER_CLIENT;
            }
        });
        assert_eq!(replace_ids(&text.0, GeneratedId::short), r"<3.0> <4.1> \u{2}16\u{3}");
    }
}
