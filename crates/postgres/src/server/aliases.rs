//! The ids under which the server stores the ids that clients have generated.
//!
//! A search renames a client's ids, which it cannot do inside a real server. So each id gets an alias when the server
//! first sees it, and only this table is renamed. Aliases are handed out in ascending or in descending order, and a
//! search tries both.

use overtake_base::names::{Id, OwnerId, VisitIds};
use overtake_platform::Refusal;

/// No client has an id near this one.
const FIRST: OwnerId = 0xA000;
const MAX_COUNT: usize = 0x1000;

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Aliases {
    /// Each id with its alias, oldest first.
    known: Vec<(OwnerId, OwnerId)>,
    /// It is chosen when a run has the first id that can be compared with another.
    pub descends: Option<bool>,
}

impl Aliases {
    /// Replaces the ids with their aliases. `descends` is the choice if that is still open.
    pub fn apply(&mut self, value: &mut impl VisitIds, descends: bool) {
        value.names(&mut |name| {
            if let Id::Owner(id) = name {
                let known = self.known.iter().find(|(own, _)| own == id).map(|(_, alias)| *alias);
                *id = known.unwrap_or_else(|| self.add(*id, descends));
            }
        });
    }

    fn add(&mut self, id: OwnerId, descends: bool) -> OwnerId {
        if self.known.len() >= MAX_COUNT {
            Refusal::limit(format!("PostgreSQL has got more than {MAX_COUNT} generated ids"), "use fewer").raise();
        }
        let aliases = self.known.iter().map(|(_, alias)| *alias);
        let alias = match aliases.clone().min().zip(aliases.max()) {
            None => FIRST,
            Some((lowest, _)) if *self.descends.get_or_insert(descends) => lowest - 1,
            Some((_, highest)) => highest + 1,
        };
        self.known.push((id, alias));
        alias
    }

    /// Replaces the aliases with their ids.
    pub fn resolve(&self, value: &mut impl VisitIds) {
        if !self.known.is_empty() {
            value.names(&mut |name| {
                if let Id::Owner(alias) = name {
                    *alias = self.known.iter().find(|(_, own)| own == alias).map_or(*alias, |(id, _)| *id);
                }
            });
        }
    }

    pub fn len(&self) -> usize {
        self.known.len()
    }
}

impl VisitIds for Aliases {
    fn names(&mut self, visit: &mut dyn FnMut(Id<'_>)) {
        self.known.iter_mut().for_each(|(id, _)| visit(Id::Owner(id)));
    }
}
