//! What a client tells its caller: declared results and effects, lines on standard output, and a thread's uncaught
//! exception.

use std::collections::BTreeMap;
use std::hash::{Hash, Hasher};
use std::sync::Arc;

use crate::names::{Data, Id, VisitIds, slot_of};
use overtake_base::identified::{GeneratedId, Identified};
use overtake_base::record::{INITIAL_SLOT, Ignored};

/// The output of one client. In a state, all generated ids in it are equal.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, PartialOrd, Ord)]
#[non_exhaustive]
pub struct Output {
    /// The declared results, in order.
    pub results: Vec<String>,
    /// The declared effects, in order.
    pub effects: Vec<String>,
    /// How often each line was printed. A state has these only once the client has ended.
    pub printed: BTreeMap<String, u32>,
    /// How the runtime has reported the first thread that died of an exception.
    pub uncaught: Option<String>,
    /// Whether a process has printed the mark `holds` together with its removal.
    #[doc(hidden)]
    pub has_hidden_mark: bool,
    /// Only a state has these. They have the ids of its node.
    pub(crate) declared: Declared,
}

/// The results and the effects of a client, with the identity of their generated ids.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct Declared {
    /// The results, in order.
    pub results: Vec<Identified>,
    /// The effects, in order.
    pub effects: Vec<Identified>,
}

impl VisitIds for Declared {
    fn names(&mut self, visit: &mut dyn FnMut(Id<'_>)) {
        self.results.iter_mut().chain(&mut self.effects).for_each(|text| text.names(visit));
    }
}

impl Output {
    fn has_only_lines(&self) -> bool {
        self.results.is_empty() && self.effects.is_empty() && self.uncaught.is_none() && !self.has_hidden_mark
    }
}

/// The output as a part of a client's state.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct SharedOutput(Option<Arc<Output>>);

/// Replays are compared by their hashes. Only results and effects must repeat, because other output may contain
/// addresses and durations. A client without either hashes as if it did not have this field.
impl Hash for SharedOutput {
    fn hash<H: Hasher>(&self, state: &mut H) {
        let Declared { results, effects } = &self.get().declared;
        results.iter().for_each(|result| result.hash(state));
        effects.iter().for_each(|effect| (effect, "effect").hash(state));
    }
}

impl VisitIds for SharedOutput {
    fn names(&mut self, visit: &mut dyn FnMut(Id<'_>)) {
        let has_ids = |text: &Identified| GeneratedId::find(&text.0).is_some();
        let declared = &self.get().declared;
        if declared.results.iter().chain(&declared.effects).any(has_ids) {
            self.0.iter_mut().for_each(|output| Arc::make_mut(output).declared.names(visit));
        }
    }
}

fn has_foreign_id(text: &str, slot: usize) -> bool {
    let mut found = false;
    Data::from(text).names(&mut |id| {
        found |= matches!(id, Id::Owner(owner) if ![slot, INITIAL_SLOT].contains(&slot_of(*owner)));
    });
    found
}

impl SharedOutput {
    /// The output of the client at `slot`. `renumbers` says whether the world treats sequence numbers as ids.
    pub fn new(output: &Output, slot: usize, has_ended: bool, renumbers: bool) -> Self {
        if output.has_only_lines() && (!has_ended || output.printed.is_empty()) {
            return Self(None);
        }
        let ids = Ignored::new(&[], renumbers);
        let anonymous = |text: &String| ids.data(&text.as_str().into());
        let mut printed = BTreeMap::new();
        for (line, count) in output.printed.iter().filter(|_| has_ended) {
            *printed.entry(anonymous(line)).or_default() += count;
        }
        // Two clients that each return their own id have not agreed on one.
        let result = |text: &String| anonymous(text) + if has_foreign_id(text, slot) { " (another's id)" } else { "" };
        let results = output.results.iter().map(result).collect();
        let (uncaught, has_hidden_mark) = (output.uncaught.clone(), output.has_hidden_mark);
        let effects = output.effects.iter().map(anonymous).collect();
        let identifying = ids.clone().identifying();
        let identified =
            |texts: &[String]| texts.iter().map(|text| Identified(identifying.data(&text.as_str().into()))).collect();
        let declared = Declared { results: identified(&output.results), effects: identified(&output.effects) };
        Self(Some(Arc::new(Output { results, effects, printed, uncaught, has_hidden_mark, declared })))
    }

    pub fn get(&self) -> &Output {
        static NONE: Output = Output {
            results: Vec::new(),
            effects: Vec::new(),
            printed: BTreeMap::new(),
            uncaught: None,
            has_hidden_mark: false,
            declared: Declared { results: Vec::new(), effects: Vec::new() },
        };
        self.0.as_deref().unwrap_or(&NONE)
    }

    /// Makes states equal that differ only in the printed lines.
    pub fn forget_printed(&mut self) {
        *self = match self.0.take() {
            Some(output) if !output.has_only_lines() => {
                Self(Some(Arc::new(Output { printed: BTreeMap::new(), ..Output::clone(&output) })))
            }
            _ => Self(None),
        };
    }
}
