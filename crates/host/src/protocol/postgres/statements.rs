//! Makes each request independent of the prepared statements of its session, as a connection pooler does.
//!
//! A request prepares every statement that it uses again, and has its portals described, so that a trace can show its
//! SQL and its rows. The client does not get the replies to those messages.

use std::collections::{BTreeMap, VecDeque};

use overtake_postgres::wire::{self, Fields, message};

#[derive(Default)]
pub struct Statements {
    /// By name, the rest of the `Parse` message.
    known: BTreeMap<Vec<u8>, Vec<u8>>,
    /// The messages without a reply yet, oldest first.
    pending: VecDeque<Pending>,
    /// Something has run since the last `Sync`.
    is_in_pipeline: bool,
}

/// A message with exactly one reply, unless an error comes first.
enum Pending {
    /// The name and the rest of a statement of the client's own.
    Parse(Option<(Vec<u8>, Vec<u8>)>),
    Close {
        is_hidden: bool,
    },
    /// With the name of the statement, if it is no portal.
    Describe {
        is_hidden: bool,
        statement: Option<Vec<u8>>,
    },
    Sync {
        is_hidden: bool,
    },
}

fn named(name: &[u8], rest: &[u8]) -> Vec<u8> {
    [name, b"\0", rest].concat()
}

impl Statements {
    /// The messages for the server.
    pub fn expand(&mut self, request: &[u8]) -> Vec<u8> {
        let (mut out, mut prepared) = (Vec::new(), Vec::new());
        for (kind, body) in wire::split(request) {
            let mut fields = Fields(body);
            let (first, is_statement) = (fields.string().unwrap_or_default(), body.first() == Some(&b'S'));
            match kind {
                b'P' => {
                    // Even a `Parse` that fails ends the unnamed statement.
                    self.known.retain(|name, _| !name.is_empty() || !first.is_empty());
                    self.close(first, &mut out);
                    prepared.push(first.to_vec());
                    self.pending.push_back(Pending::Parse(Some((first.into(), fields.0.into()))));
                }
                b'B' => self.prepare(fields.string().unwrap_or_default(), &mut prepared, &mut out),
                b'D' => {
                    let statement = is_statement.then(|| first[1..].to_vec());
                    statement.iter().for_each(|name| self.prepare(name, &mut prepared, &mut out));
                    self.pending.push_back(Pending::Describe { is_hidden: false, statement });
                }
                b'E' => {
                    out.extend(message(b'D', &named(&[b"P", first].concat(), &[])));
                    self.pending.push_back(Pending::Describe { is_hidden: true, statement: None });
                }
                b'C' => {
                    self.known.retain(|name, _| !is_statement || *name != first[1..]);
                    self.pending.push_back(Pending::Close { is_hidden: false });
                }
                // `DEALLOCATE` and `EXECUTE` can name a statement of the protocol.
                b'Q' => {
                    let words = first.split(|byte| !byte.is_ascii_alphanumeric() && *byte != b'_');
                    let is_naming =
                        |word: &[u8]| [&b"deallocate"[..], b"execute"].iter().any(|it| word.eq_ignore_ascii_case(it));
                    let names = words.skip_while(|word| !is_naming(word)).filter(|word| !word.is_empty());
                    names.for_each(|name| self.prepare(name, &mut prepared, &mut out));
                }
                _ => {}
            }
            self.is_in_pipeline = matches!(kind, b'B' | b'E') || self.is_in_pipeline && !matches!(kind, b'S' | b'Q');
            // Preparing a statement then leaves no transaction open.
            let is_hidden = kind == b'H' && !self.is_in_pipeline && !self.pending.is_empty();
            if is_hidden || matches!(kind, b'S' | b'Q' | b'F') {
                self.pending.push_back(Pending::Sync { is_hidden });
            }
            out.extend(message(if is_hidden { b'S' } else { kind }, body));
        }
        out
    }

    /// A reused backend may still have a statement with this name.
    fn close(&mut self, name: &[u8], out: &mut Vec<u8>) {
        if !name.is_empty() {
            out.extend(message(b'C', &named(&[b"S", name].concat(), &[])));
            self.pending.push_back(Pending::Close { is_hidden: true });
        }
    }

    fn prepare(&mut self, name: &[u8], prepared: &mut Vec<Vec<u8>>, out: &mut Vec<u8>) {
        if let Some(rest) = self.known.get(name).filter(|_| prepared.iter().all(|other| other != name)).cloned() {
            self.close(name, out);
            out.extend(message(b'P', &named(name, &rest)));
            self.pending.push_back(Pending::Parse(None));
            prepared.push(name.into());
        }
    }

    /// The messages for the client.
    pub fn filter(&mut self, reply: &[u8]) -> Vec<u8> {
        let shown = wire::split(reply).filter(|(kind, body)| !self.is_hidden(*kind, body));
        shown.flat_map(|(kind, body)| message(kind, body)).collect()
    }

    fn is_hidden(&mut self, kind: u8, body: &[u8]) -> bool {
        if kind == b'Z' {
            // After an error, the server has skipped the messages before the `Sync`.
            while self.pending.front().is_some_and(|it| !matches!(it, Pending::Sync { .. })) {
                self.pending.pop_front();
            }
        }
        let is_hidden = match (kind, self.pending.front()) {
            (b'1', Some(Pending::Parse(own))) => {
                self.known.extend(own.clone());
                own.is_none()
            }
            (b't', Some(Pending::Describe { statement: Some(name), .. })) => {
                // The types that the server has inferred, in the format of `Parse`.
                if let Some(rest) = self.known.get_mut(name) {
                    *rest = named(Fields(rest).string().unwrap_or_default(), body);
                }
                return false;
            }
            (b'3', Some(Pending::Close { is_hidden }))
            | (b'T' | b'n', Some(Pending::Describe { is_hidden, .. }))
            | (b'Z', Some(Pending::Sync { is_hidden })) => *is_hidden,
            (b'G', _) => {
                // The server ignores a `Sync` during a `COPY` of the extended protocol, and the client sends another.
                self.pending.clear();
                return false;
            }
            _ => return false,
        };
        self.pending.pop_front();
        is_hidden
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn messages(list: &[(u8, &[u8])]) -> Vec<u8> {
        list.iter().flat_map(|(kind, body)| message(*kind, body)).collect()
    }

    fn kinds(bytes: &[u8]) -> String {
        wire::split(bytes).map(|(kind, _)| char::from(kind)).collect()
    }

    fn replies(kinds: &str) -> Vec<u8> {
        kinds.bytes().flat_map(|kind| message(kind, b"\0\0")).collect()
    }

    #[test]
    fn a_statement_is_prepared_again_without_the_client_noticing() {
        let mut statements = Statements::default();
        let prepare = messages(&[(b'P', b"s\0select 1\0\0\0"), (b'D', b"Ss\0"), (b'H', b"")]);
        assert_eq!(kinds(&statements.expand(&prepare)), "CPDS");
        assert_eq!(kinds(&statements.filter(&replies("31tTZ"))), "1tT");

        let execute = messages(&[(b'B', b"\0s\0\0\0\0\0\0\0"), (b'E', b"\0\0\0\0\0"), (b'S', b"")]);
        assert_eq!(kinds(&statements.expand(&execute)), "CPBDES");
        assert_eq!(kinds(&statements.filter(&replies("3EZ"))), "EZ");
        statements.expand(&execute);
        assert_eq!(kinds(&statements.filter(&replies("312TDCZ"))), "2DCZ");
    }
}
