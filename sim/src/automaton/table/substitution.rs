//! Decides whether two client states are equal up to a consistent substitution of their strings.
//!
//! A client that only stores a timestamp or a random token passes this test under a perturbed clock. A client that
//! branches on one does not.

use std::hash::{Hash, Hasher};

use rustc_hash::FxHashMap;

use crate::client::observation::Operation;
use crate::names::Text;
use crate::runner::state::{Outcome, ProgramState};
use crate::zookeeper::{Request, Write};

/// Whether replacing each string of `second` with one string of `first` makes the states equal.
///
/// The substitution need not be injective: timestamps that differ under one clock are equal under a frozen one.
pub(super) fn equal_up_to_strings(first: &ProgramState, second: &ProgramState) -> bool {
    let (first, second) = (Parts::of(first), Parts::of(second));
    let mut substitution = Substitution::default();
    first.structure == second.structure
        && first.strings.len() == second.strings.len()
        && first.strings.iter().zip(&second.strings).all(|(first, second)| substitution.strings(first, second))
}

/// A state, split into its strings and everything else.
#[derive(Default)]
struct Parts {
    structure: Vec<u64>,
    strings: Vec<String>,
}

impl Parts {
    fn of(key: &ProgramState) -> Self {
        let (mut parts, mut key) = (Self::default(), key.seen());
        for op in &mut key.ops {
            parts.take_from(op);
        }
        key.marks.iter_mut().flat_map(|(_, value)| value).for_each(|value| parts.take(value));
        if let Some(Outcome::Failed(message) | Outcome::Panicked(message)) = &mut key.outcome {
            parts.strings.push(std::mem::take(message));
        }
        let mut rest = std::hash::DefaultHasher::new();
        key.hash(&mut rest);
        parts.structure.push(rest.finish());
        parts
    }

    fn take(&mut self, text: &mut Text) {
        self.strings.push(std::mem::replace(text, Text::new("")).short());
    }

    fn take_from(&mut self, op: &mut Operation) {
        match op {
            Operation::Request(request, _) => self.take_from_request(request),
            Operation::Watch(_, path, _) => self.take(path),
            Operation::Effect(effect) => self.take(&mut effect.path),
            Operation::Call(call, is_dropped) => match call.take_strings(self) {
                Some(structure) => *call = structure,
                None => {
                    (call.kind().name, *is_dropped).hash(self);
                    *op = Operation::Interrupt;
                }
            },
            Operation::Ready(_)
            | Operation::Timer(_)
            | Operation::Work(_)
            | Operation::Choice(_)
            | Operation::Interrupt => {}
        }
    }

    fn take_from_request(&mut self, request: &mut Request) {
        let writes = match request {
            Request::Write(write) | Request::Create2(write) => std::slice::from_mut(write),
            Request::Multi(writes) => writes,
            Request::Exists { path, .. }
            | Request::GetData { path, .. }
            | Request::GetChildren { path, .. }
            | Request::GetChildren2 { path, .. }
            | Request::AddWatch { path, .. }
            | Request::RemoveWatches { path } => return self.take(path),
            Request::Sync | Request::OpenSession | Request::CloseSession => return,
        };
        for write in writes {
            match write {
                Write::Create { path, data, .. } | Write::SetData { path, data, .. } => {
                    self.take(path);
                    data.iter_mut().for_each(|data| self.take(data));
                }
                Write::Delete { path, .. } | Write::Check { path, .. } => self.take(path),
            }
        }
    }
}

macro_rules! numbers_are_structure {
    ($($method:ident($type:ty)),*) => {$(
        fn $method(&mut self, number: $type) {
            self.structure.push(number as u64);
        }
    )*};
}

/// A derived `Hash` is a traversal of a value: it writes each string as bytes, and each tag or length as a number.
impl Hasher for Parts {
    numbers_are_structure!(write_u8(u8), write_u16(u16), write_u32(u32), write_u64(u64), write_usize(usize));

    fn write(&mut self, string: &[u8]) {
        self.strings.push(String::from_utf8_lossy(string).into());
    }

    fn finish(&self) -> u64 {
        unreachable!("the parts are compared directly")
    }
}

/// For each token of the second state, the token of the first that it stands for.
#[derive(Default)]
struct Substitution(FxHashMap<String, String>);

impl Substitution {
    fn tokens(&mut self, first: &str, second: &str) -> bool {
        self.0.entry(second.into()).or_insert(first.into()) == first
    }

    /// A string with quotes is taken for JSON, whose strings and numbers are substituted one by one.
    fn strings(&mut self, first: &str, second: &str) -> bool {
        if ![first, second].iter().all(|text| text.contains(char::is_alphanumeric)) {
            return first == second;
        }
        if ![first, second].iter().all(|text| text.contains('"')) {
            return self.tokens(first, second);
        }
        let (first, second) = (split_at_quotes(first), split_at_quotes(second));
        let unescape = |text: &str| text.replace("\\\"", "\"").replace("\\\\", "\\");
        first.len() == second.len()
            && first.iter().zip(&second).enumerate().all(|(at, (first, second))| match at % 2 {
                0 => self.numbers(first, second),
                _ => self.strings(&unescape(first), &unescape(second)),
            })
    }

    fn numbers(&mut self, first: &str, second: &str) -> bool {
        let runs = |text: &str| -> Vec<String> {
            let runs = text.as_bytes().chunk_by(|a, b| a.is_ascii_digit() == b.is_ascii_digit());
            runs.map(|run| String::from_utf8_lossy(run).into()).collect()
        };
        let is_number = |run: &str| run.starts_with(|c: char| c.is_ascii_digit());
        let (first, second) = (runs(first), runs(second));
        first.len() == second.len()
            && first.iter().zip(&second).all(|(first, second)| match is_number(first) && is_number(second) {
                true => self.tokens(first, second),
                false => first == second,
            })
    }
}

/// The pieces at odd indices were quoted.
fn split_at_quotes(text: &str) -> Vec<&str> {
    let mut is_escaped = false;
    let is_quote = |c: char| {
        let is_quote = c == '"' && !is_escaped;
        is_escaped = c == '\\' && !is_escaped;
        is_quote
    };
    text.split(is_quote).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn writes(data: &[&str]) -> ProgramState {
        let write = |data: &&str| Write::SetData { path: Text::new("/a"), data: Some(Text::new(data)), version: None };
        let request = Request::Multi(data.iter().map(write).collect());
        ProgramState { ops: vec![Operation::Request(request, false)], ..ProgramState::exited(0) }
    }

    #[test]
    fn stored_values_may_differ_consistently() {
        assert!(equal_up_to_strings(&writes(&["17", r#"{"at":17}"#]), &writes(&["99", r#"{"at":99}"#])));
        assert!(!equal_up_to_strings(&writes(&["17", "18"]), &writes(&["99", "99"])));
        assert!(!equal_up_to_strings(&writes(&[r#"{"due":true}"#]), &writes(&[r#"{"due":false}"#])));
    }

    #[test]
    fn another_action_is_no_substitution() {
        let works = |label| ProgramState { ops: vec![Operation::Work(label)], ..ProgramState::exited(0) };
        assert!(!equal_up_to_strings(&works("charge"), &works("refund")));
        assert!(!equal_up_to_strings(&writes(&["17"]), &writes(&["17", "17"])));
    }
}
