//! Finds out by experiment whether a command acquires a lock: it creates a key, and leaves an existing one alone.

use super::Redis;
use super::numbers::{float, int};
use super::turn::{Done, Spec, Turn, Within};
use super::writes::Key;
use crate::locks::Locks;
use overtake_base::names::Data;

impl Redis {
    /// Executes a command of the connection at this place. A script counts as one command.
    pub(super) fn carry_out(&mut self, me: usize, spec: &Spec, words: &[Data], within: Within) -> Done {
        self.note_command(me, words, within);
        let done = (spec.run)(&mut Turn { redis: self, me, words, within, ready: None });
        if within != Within::Script {
            for key in std::mem::take(&mut self.transient.created) {
                if !self.locks.contains(&key.1) && self.acquires(me, spec, words, &key) {
                    self.locks.insert(&key.1);
                }
            }
        }
        done
    }

    fn acquires(&self, me: usize, spec: &Spec, words: &[Data], key: &Key) -> bool {
        let writes = |words: &[Data], is_present: bool| {
            let mut copy = Self { locks: Locks::default(), ..self.clone() };
            if !is_present {
                copy.databases[key.0].remove(&key.1);
            }
            copy.track_writes();
            _ = (spec.run)(&mut Turn { redis: &mut copy, me, words, within: Within::Exec, ready: None });
            copy.take_writes().accepted.contains(key)
        };
        let excludes = |words: &[Data]| !writes(words, true) && writes(words, false);
        excludes(words) || of_another_owner(spec, words).is_some_and(|words| excludes(&words))
    }
}

/// The call of a script with other texts as arguments. A reentrant lock excludes only another owner.
fn of_another_owner(spec: &Spec, words: &[Data]) -> Option<Vec<Data>> {
    let keys = usize::try_from(int(words.get(2).filter(|_| spec.name.starts_with("eval"))?)?).ok()?;
    let mut words = words.to_vec();
    let texts = words.iter_mut().skip(3 + keys).filter(|word| float(word).is_none());
    texts.for_each(|word| word.edit(|bytes| bytes.push(b'~')));
    Some(words)
}
